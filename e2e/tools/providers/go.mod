module k0smotron.io/e2e/tools/providers

go 1.26.0

require (
	sigs.k8s.io/cluster-api-provider-aws/v2 v2.13.0
	sigs.k8s.io/cluster-api/test v1.14.2
)
