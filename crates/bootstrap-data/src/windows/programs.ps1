# Shared by the install script and the SSH session.
$k0smotronSentinel = 'C:\run\cluster-api\bootstrap-success.complete'

function Read-K0sText($path) {
  if (Test-Path -LiteralPath $path) { [IO.File]::ReadAllText((Resolve-K0sPath $path)) } else { '' }
}

function Write-K0sText($path, $text) {
  Write-K0sFile $path ([Convert]::ToBase64String([Text.Encoding]::UTF8.GetBytes($text))) -Private
}

function Get-K0sService { Get-Service k0sworker -ErrorAction Ignore }
function Get-K0sTask { Get-ScheduledTask -TaskName k0s-bootstrap -ErrorAction SilentlyContinue }
function Remove-K0sTask { if (Get-K0sTask) { Unregister-ScheduledTask -TaskName k0s-bootstrap -Confirm:$false } }

function Add-K0sTask {
  if (Get-K0sTask) { return }
  $line = '-NoProfile -NonInteractive -ExecutionPolicy Bypass -File C:\bootstrap\k0s_install.ps1'
  $task = @{
    Action = New-ScheduledTaskAction -Execute powershell.exe -Argument $line
    Trigger = New-ScheduledTaskTrigger -AtStartup
    Principal = New-ScheduledTaskPrincipal -UserId S-1-5-18 -LogonType ServiceAccount -RunLevel Highest
    Settings = New-ScheduledTaskSettingsSet -ExecutionTimeLimit (New-TimeSpan -Hours 2)
  }
  $null = Register-ScheduledTask -TaskName k0s-bootstrap @task
}

function Find-K0sProgram($name) {
  if ($name.Contains('\')) { return Resolve-K0sPath $name }
  @(Get-Command $name -CommandType Application)[0].Path
}

# PowerShell 5.1 drops inner double quotes and empty arguments, so this writes the command line itself.
function Invoke-K0sProgram($name, [string[]]$words) {
  $line = foreach ($word in $words) { '"' + ($word -replace '(\\*)"', '$1$1\"' -replace '(\\+)\z', '$1$1') + '"' }
  $start = [Diagnostics.ProcessStartInfo]::new((Find-K0sProgram $name), ($line -join ' '))
  $start.UseShellExecute = $false
  $start.RedirectStandardOutput = $start.RedirectStandardError = $true
  $start.StandardOutputEncoding = $start.StandardErrorEncoding = [Text.Encoding]::UTF8
  $process = [Diagnostics.Process]::Start($start)
  $errors = $process.StandardError.ReadToEndAsync()
  $output = ($process.StandardOutput.ReadToEnd() + $errors.Result).Trim()
  $process.WaitForExit()
  Write-Host $output
  if ($process.ExitCode) { throw "exit code $($process.ExitCode): $($output.Split("`n") | Select-Object -Last 3)" }
}

# Runs a command of the user, and returns why it has failed. In a file of its own, `exit` and syntax errors end only
# that command. Callers dot-source this function to keep the command's variables.
function Invoke-K0sCommand($k0smotronText) {
  Write-K0sText C:\bootstrap\k0smotron-command.ps1 ([string][char]0xfeff + $k0smotronText)
  $global:LASTEXITCODE = 0
  try {
    . C:\bootstrap\k0smotron-command.ps1 | Out-Host
    if ($LASTEXITCODE) { "exit code $LASTEXITCODE" }
  } catch { "error: $_" }
  $ErrorActionPreference = 'Stop'
}
