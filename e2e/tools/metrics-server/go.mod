module k0smotron.io/e2e/tools/metrics-server

go 1.26.0

require sigs.k8s.io/metrics-server v0.8.1
