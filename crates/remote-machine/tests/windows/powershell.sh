#!/bin/sh
# Stands in for powershell.exe: real PowerShell with profile.ps1.
for word; do
  shift
  case $word in
    -NoProfile) ;;
    'C:\bootstrap\k0s_install.ps1') set -- "$@" /opt/c/bootstrap/k0s_install.ps1 ;;
    *) set -- "$@" "$word" ;;
  esac
done
XDG_CONFIG_HOME=/opt/config exec /opt/powershell/pwsh "$@"
