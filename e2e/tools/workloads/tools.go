//go:build tools

// Package tools names the programs, so that go.mod keeps their modules.
package tools

import (
	_ "github.com/cloudnativelabs/kube-router/v2/cmd/kube-router"
	_ "github.com/onsi/ginkgo/v2/ginkgo"
	_ "k8s.io/kubernetes/test/e2e"
	_ "k8s.io/kubernetes/test/images/agnhost"
	_ "k8s.io/sample-apiserver"
	_ "sigs.k8s.io/metrics-server/cmd/metrics-server"
)
