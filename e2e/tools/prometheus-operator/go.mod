// Only the CRDs in example/prometheus-operator-crd are used, by the tests of the Helm charts.
module k0smotron.io/e2e/tools/prometheus-operator

go 1.26.0

require github.com/prometheus-operator/prometheus-operator v0.90.1
