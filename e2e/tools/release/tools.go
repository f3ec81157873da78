//go:build tools

// Package tools names the programs of this group, so that go.mod keeps them.
package tools

import (
	_ "github.com/rhysd/actionlint/cmd/actionlint"
	_ "helm.sh/helm/v4/cmd/helm"
)
