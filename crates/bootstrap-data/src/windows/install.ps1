# The frame of the install script. The generated lines above it set $k0smotronId and $k0smotronSteps.

# A binary with a wrong checksum must never be where the service would start it.
function Save-K0sProgram($url, $sha256, $path) {
  if ((Test-Path -LiteralPath $path) -and (Read-K0sText C:\bootstrap\k0smotron-downloaded) -eq $k0smotronId) { return }
  $part = Resolve-K0sPath C:\bootstrap\k0smotron-download
  foreach ($left in 4..0) {
    try { Invoke-WebRequest -UseBasicParsing -Uri $url -OutFile $part; break }
    catch { if (!$left) { throw $_.Exception.Message }; Start-Sleep 5 }
  }
  if ($sha256 -and (Get-FileHash -LiteralPath $part).Hash -ne $sha256) {
    throw 'the checksum differs; correct downloadURL or downloadSHA256'
  }
  $file = Resolve-K0sPath $path
  $folder = [IO.Path]::GetDirectoryName($file)
  if (!(Test-Path -LiteralPath $folder)) { New-K0sFolder $folder }
  [IO.File]::Delete($file)
  [IO.File]::Move($part, $file)
  Protect-K0sPath $path
  Write-K0sText C:\bootstrap\k0smotron-downloaded $k0smotronId
}

New-K0sFolder C:\bootstrap
# After the reboot, the cloud's agent may run the user data again beside the task.
foreach ($k0smotronLeft in 7200..0) {
  try { $k0smotronLock = [IO.File]::Open((Resolve-K0sPath C:\bootstrap\k0smotron-lock), 'OpenOrCreate', 'Write', 'None'); break }
  catch [IO.IOException] { if (!$k0smotronLeft) { throw }; Start-Sleep 1 }
}
$k0smotronPhase = 'phase prepare'
try {
  if ((Read-K0sText $k0smotronSentinel) -and (Read-K0sText C:\bootstrap\k0smotron-done) -eq $k0smotronId) { Remove-K0sTask; exit 0 }
  [IO.File]::Delete((Resolve-K0sPath C:\bootstrap\k0smotron-failed))
  $null = Start-Transcript -LiteralPath (Resolve-K0sPath C:\bootstrap.log) -Append
  # Cloudbase-Init sets no ACL on the files that it writes.
  foreach ($k0smotronFile in $k0smotronPrivate) {
    if (Test-Path -LiteralPath $k0smotronFile) { Protect-K0sPath $k0smotronFile }
  }
  Add-K0sTask
  # The output of DISM is localised, so only its exit code counts.
  dism.exe /online /enable-feature /featurename:Containers /all /norestart /quiet | Out-Host
  if ($LASTEXITCODE -eq 3010) { Restart-Computer -Force; exit 0 }
  if ($LASTEXITCODE) { throw "DISM cannot enable the feature Containers (exit code $LASTEXITCODE); enable it in the image" }
  foreach ($k0smotronLeft in 60..0) {
    if (Get-NetAdapter | Where-Object Status -eq Up) { break }
    Start-Sleep 2
  }
  . $k0smotronSteps
  Write-K0sText C:\bootstrap\k0smotron-done $k0smotronId
  Write-K0sText $k0smotronSentinel success
  Remove-K0sTask
} catch {
  Write-Host "$k0smotronPhase failed: $_"
  Write-K0sText C:\bootstrap\k0smotron-failed "$k0smotronPhase failed: $_"
  exit 1
} finally {
  try { $null = Stop-Transcript } catch {}
  $k0smotronLock.Dispose()
}
exit 0
