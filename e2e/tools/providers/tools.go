//go:build tools

// Package tools names a package of each module, so that go.mod keeps them; only their manifests are used.
package tools

import (
	_ "github.com/metal3-io/cluster-api-provider-metal3/baremetal"
	_ "sigs.k8s.io/cluster-api-provider-aws/v2/version"
	_ "sigs.k8s.io/cluster-api-provider-kubevirt/api/v1alpha1"
	_ "sigs.k8s.io/cluster-api-provider-openstack/version"
	_ "sigs.k8s.io/cluster-api-provider-vsphere/pkg/version"
	_ "sigs.k8s.io/cluster-api/test/infrastructure/kind"
)
