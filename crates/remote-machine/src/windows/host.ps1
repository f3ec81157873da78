# What the manager calls on a Windows host. Its records are the files C:\bootstrap\k0smotron-*.

function Test-K0sAdministrator { [bool]((whoami.exe /groups) -match 'S-1-16-(12288|16384)') }

# The lock ends with this process at the latest.
function Lock-K0sHost {
  try {
    $path = Resolve-K0sPath C:\k0smotron.lock
    $global:k0smotronHeld = [IO.FileStream]::new($path, 'OpenOrCreate', [IO.FileAccess]::Write, 'None', 1, [IO.FileOptions]::DeleteOnClose)
    $true
  } catch [IO.IOException] { $false }
}

# Any user can create C:\bootstrap, so only records that belong to Administrators count.
function Read-K0sRecord($name) {
  $path = "C:\bootstrap\k0smotron-$name"
  if ((Test-Path -LiteralPath $path) -and (Get-Acl -LiteralPath $path).Sddl -like 'O:BA*') { Read-K0sText $path } else { '' }
}

function Get-K0sOutcome { @{ done = Test-Path -LiteralPath $k0smotronSentinel; failed = Read-K0sRecord failed } }

function Get-K0sHost($data) {
  $found = Get-K0sOutcome
  foreach ($name in 'owner', 'since', 'run', 'facts') { $found[$name] = Read-K0sRecord $name }
  $found.service = [bool](Get-K0sService)
  $found.joined = Test-Path -LiteralPath "$data\kubelet.conf"
  $found.data = [bool](Get-ChildItem -LiteralPath $data -Force -Recurse -File -ErrorAction Ignore | Select-Object -First 1)
  $found.host = @{
    operating_system = 'windows'
    architecture = "$env:PROCESSOR_ARCHITECTURE".ToLowerInvariant()
    hostname = [Net.Dns]::GetHostName()
    addresses = [string[]]@(Get-NetIPAddress | Where-Object PrefixOrigin -ne WellKnown | ForEach-Object IPAddress)
  }
  $found
}

function Remove-K0sFile($path) { if (Test-Path -LiteralPath $path) { Remove-Item -LiteralPath $path -Force } }

# The mark goes last, so that an interrupted clean-up can be repeated.
function Remove-K0sRecords {
  Remove-K0sFile $k0smotronSentinel
  Get-ChildItem C:\bootstrap -Filter k0smotron-* -Force | Sort-Object { $_.Name -eq 'k0smotron-owner' } | Remove-Item -Force
}

function Set-K0sOwner($owner, $facts) {
  New-K0sFolder C:\bootstrap
  Remove-K0sRecords
  Write-K0sText C:\bootstrap\k0smotron-owner $owner
  Write-K0sText C:\bootstrap\k0smotron-since ([string][DateTime]::UtcNow.Ticks)
  Write-K0sText C:\bootstrap\k0smotron-facts $facts
}

# Sets aside what a file of the bootstrap replaces, with its ACL.
function Backup-K0sFile($index, $path, $sha256) {
  if (Test-Path -LiteralPath $path) {
    Write-K0sText "C:\bootstrap\k0smotron-sum-$index" $sha256
    [IO.File]::Move((Resolve-K0sPath $path), (Resolve-K0sPath "C:\bootstrap\k0smotron-kept-$index"))
  } else { Write-K0sFile "C:\bootstrap\k0smotron-new-$index" '' }
}

function Restore-K0sFiles([string[]]$paths, $removeNew) {
  for ($index = $paths.Count - 1; $index -ge 0; $index--) {
    $kept = Resolve-K0sPath "C:\bootstrap\k0smotron-kept-$index"
    $file = Resolve-K0sPath $paths[$index]
    if (Test-Path -LiteralPath $kept) {
      # A later edit may have revoked a key, so the former content must neither apply again nor be lost.
      if ((Test-Path -LiteralPath $file) -and (Get-FileHash -LiteralPath $file).Hash -ne (Read-K0sRecord "sum-$index")) {
        $file += '.before-k0smotron'
      }
      Remove-K0sFile $file
      $null = [IO.Directory]::CreateDirectory([IO.Path]::GetDirectoryName($file))
      [IO.File]::Move($kept, $file)
    } elseif ($removeNew -and (Test-Path "C:\bootstrap\k0smotron-new-$index")) { Remove-K0sFile $file }
  }
}

# sshd ends the processes of a lost connection, but not a task. Starting one that runs does nothing.
function Start-K0sBootstrap {
  Remove-K0sFile C:\bootstrap\k0smotron-failed
  Add-K0sTask
  Start-ScheduledTask -TaskName k0s-bootstrap
  $k0smotronHeld.Dispose()
}

function Stop-K0sBootstrap {
  if (Get-K0sTask) { Stop-ScheduledTask -TaskName k0s-bootstrap }
  while ((Get-K0sTask).State -eq 'Running') { Start-Sleep 1 }
  Remove-K0sTask
}

function Reset-K0s($program, [string[]]$words) {
  if (Get-K0sService) { Stop-Service k0sworker -Force }
  if ((Test-Path -LiteralPath $program) -or (Get-Command $program -ErrorAction Ignore)) {
    # A k0s.exe without this command leaves its data, which the manager reports.
    try { Invoke-K0sProgram $program $words } catch { if ("$_" -notmatch 'unknown command') { throw } }
  }
  # A deleted service stays listed while a handle to it is open, and then sc.exe ends with 1072.
  if (Get-K0sService) {
    $null = sc.exe delete k0sworker
    if ($LASTEXITCODE -notin 0, 1060, 1072) { throw "sc.exe cannot delete the service k0sworker (exit code $LASTEXITCODE)" }
  }
}

function Clear-K0sHost($program, [string[]]$paths, $removeNew) {
  Restore-K0sFiles $paths $removeNew
  if ((Read-K0sRecord downloaded) -and !(Get-K0sService)) { Remove-K0sFile $program }
  Remove-K0sFile C:\bootstrap.log
  Remove-K0sRecords
  if (!(Get-ChildItem C:\bootstrap -Force)) { Remove-Item C:\bootstrap }
}
