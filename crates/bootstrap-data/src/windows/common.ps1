# Shared by the user data, the install script and the SSH session. All of them must run on PowerShell 5.1.
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'

# .NET knows neither the drives nor the current directory of PowerShell.
function Resolve-K0sPath($path) { $ExecutionContext.SessionState.Path.GetUnresolvedProviderPathFromPSPath($path) }

# Leaves access to SYSTEM and Administrators. Any user may have created a folder in C:\, so its owner changes too.
function Protect-K0sPath($path, $inherit) {
  $acl = Get-Acl -LiteralPath $path
  $acl.SetSecurityDescriptorSddlForm("O:BAD:P(A;$inherit;FA;;;SY)(A;$inherit;FA;;;BA)", 'Owner, Access')
  Set-Acl -LiteralPath $path -AclObject $acl
}

function New-K0sFolder($path) {
  $null = [IO.Directory]::CreateDirectory((Resolve-K0sPath $path))
  Protect-K0sPath $path OICI
}

function Write-K0sFile($path, $base64, [switch]$Private) {
  $file = Resolve-K0sPath $path
  $null = [IO.Directory]::CreateDirectory([IO.Path]::GetDirectoryName($file))
  if ($Private) {
    [IO.File]::Delete($file)
    [IO.File]::WriteAllText($file, '')
    Protect-K0sPath $path
  }
  [IO.File]::WriteAllBytes($file, [Convert]::FromBase64String($base64))
}
