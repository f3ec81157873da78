//go:build tools

// Package tools names a package of the module, so that go.mod keeps it; only the module's folder config/crd is used.
package tools

import (
	_ "sigs.k8s.io/gateway-api/pkg/consts"
)
