// This is no Go module. clusterctl asks the Go module proxy for the versions of a provider, and the proxy lists the tags
// of major version 3 only if this file names that version.
module github.com/example.invalid/k0smotron/v3

go 1.27.0
