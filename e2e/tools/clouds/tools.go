//go:build tools

// Package tools names the providers' managers, so that go.mod keeps them.
package tools

import (
	_ "sigs.k8s.io/cluster-api-provider-aws/v2"
	_ "sigs.k8s.io/cluster-api-provider-kubevirt"
	_ "sigs.k8s.io/cluster-api-provider-vsphere"
)
