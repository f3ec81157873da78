//go:build tools

// Package tools names a package of each module, so that go.mod keeps them; only their CustomResourceDefinitions are used.
package tools

import (
	_ "sigs.k8s.io/cluster-api-provider-aws/v2/version"
	_ "sigs.k8s.io/cluster-api/test/infrastructure/kind"
)
