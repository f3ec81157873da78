# Stands in for the parts of Windows that PowerShell on Linux lacks. C: is /opt/c, and all other state is in /opt/state.
$PSNativeCommandArgumentPassing = 'Legacy'
$null = New-PSDrive C FileSystem /opt/c -Scope Global
$env:PROCESSOR_ARCHITECTURE = 'AMD64'

function Test-State($name) { [IO.File]::Exists("/opt/state/$name") }
function Add-State($name, $line) { [IO.File]::AppendAllText("/opt/state/$name", "$line`n") }

function whoami.exe { if (Test-State guest) { 'S-1-16-8192' } else { 'S-1-1-0', 'S-1-16-12288' } }
function dism.exe { $global:LASTEXITCODE = if (Test-State reboots) { 0 } else { 3010 } }
function Restart-Computer { Add-State reboots once }
function Get-NetAdapter { [pscustomobject]@{ Status = 'Up' } }
function Get-NetIPAddress {
  [pscustomobject]@{ IPAddress = '127.0.0.1'; PrefixOrigin = 'WellKnown' }
  [pscustomobject]@{ IPAddress = '192.0.2.7'; PrefixOrigin = 'Dhcp' }
}

function Get-Acl($LiteralPath) {
  $null = Get-Item -LiteralPath $LiteralPath
  [pscustomobject]@{ Sddl = 'O:BA' } | Add-Member ScriptMethod SetSecurityDescriptorSddlForm { $this.Sddl = $args[0] } -PassThru
}
function Set-Acl($LiteralPath, $AclObject) {
  Add-State acls "$LiteralPath $($AclObject.Sddl)"
  if ($LiteralPath -like '*.exe') { chmod +x (Convert-Path -LiteralPath $LiteralPath) }
}

function Get-Service { if (Test-State service) { @{ Status = if (Test-State running) { 'Running' } else { 'Stopped' } } } }
function Stop-Service { [IO.File]::Delete('/opt/state/running') }

function New-ScheduledTaskAction($Execute, $Argument) { "exec $Execute $($Argument.Replace('\', '\\'))" }
function New-ScheduledTaskTrigger {}
function New-ScheduledTaskPrincipal {}
function New-ScheduledTaskSettingsSet {}
function Register-ScheduledTask($TaskName, $Action) { Add-State task $Action }
function Unregister-ScheduledTask { Remove-Item /opt/state/task }
function Get-ScheduledTask { if (Test-State task) { @{ State = 'Ready' } } }
function Start-ScheduledTask { sh -c 'setsid sh /opt/state/task </dev/null >>/opt/state/output 2>&1 &' }
function Stop-ScheduledTask { Add-State stops task }
