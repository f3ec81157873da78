//go:build tools

// Package tools names the programs, so that go.mod keeps what they need.
package tools

import (
	_ "github.com/fluxcd/kustomize-controller"
	_ "github.com/fluxcd/source-controller"
	_ "github.com/vmware-tanzu/velero-plugin-for-aws/velero-plugin-for-aws"
	_ "github.com/vmware-tanzu/velero/cmd/velero"
	_ "sigs.k8s.io/cluster-api-operator/cmd"
)
