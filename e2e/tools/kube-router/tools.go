//go:build tools

// Package tools names the programs of this group, so that go.mod keeps them.
package tools

import (
	_ "github.com/cloudnativelabs/kube-router/v2/cmd/kube-router"
)
