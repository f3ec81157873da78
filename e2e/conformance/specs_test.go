//go:build e2e

package conformance

import (
	. "github.com/onsi/ginkgo/v2"
	"sigs.k8s.io/cluster-api/test/e2e"
)

// controlPlane holds what the specs must know about a kind of control plane.
type controlPlane struct {
	// flavor is the plain flavor, and the prefix of the others.
	flavor string
	hosted bool
	// rollout is a change that replaces its pods or Machines.
	rollout  map[string]any
	deletion e2e.ClusterDeletionPhase
}

var _ = Describe("Hosted control plane:", Label("hosted"), func() {
	commonSpecs(controlPlane{
		flavor:   "hosted",
		hosted:   true,
		rollout:  map[string]any{"spec.resources.requests.cpu": "10m"},
		deletion: phase(ownedBy("K0smotronControlPlane", "Cluster"), "K0smotronControlPlane"),
	})
})

var _ = Describe("Control plane on machines:", Label("machines"), func() {
	commonSpecs(controlPlane{
		flavor:   "machines",
		rollout:  map[string]any{"spec.k0sConfigSpec.postK0sCommands": []any{"touch /run/changed"}},
		deletion: phase(ownedBy("K0sControlPlane", "Machine"), "K0sControlPlane"),
	})

	Describe("KCPRemediation", Label("kcp-remediation"), func() {
		e2e.KCPRemediationSpec(ctx, func() e2e.KCPRemediationSpecInput {
			return e2e.KCPRemediationSpecInput{
				E2EConfig:              config,
				ClusterctlConfigPath:   clusterctlConfig,
				BootstrapClusterProxy:  management,
				ArtifactFolder:         artifacts,
				InfrastructureProvider: new(provider),
				Flavor:                 new("machines-kcp-remediation"),
				PostNamespaceCreated:   publishClusterInfo,
			}
		})
	})
})

func commonSpecs(plane controlPlane) {
	Describe("QuickStart", Label("quick-start"), func() {
		e2e.QuickStartSpec(ctx, func() e2e.QuickStartSpecInput {
			return e2e.QuickStartSpecInput{
				E2EConfig:               config,
				ClusterctlConfigPath:    clusterctlConfig,
				BootstrapClusterProxy:   management,
				ArtifactFolder:          artifacts,
				InfrastructureProvider:  new(provider),
				ControlPlaneWaiters:     waiters,
				Flavor:                  new(plane.flavor),
				PostMachinesProvisioned: plane.checkSettledCluster,
			}
		})
	})

	Describe("QuickStart with a ClusterClass", Label("quick-start-topology"), func() {
		e2e.QuickStartSpec(ctx, func() e2e.QuickStartSpecInput {
			return e2e.QuickStartSpecInput{
				E2EConfig:               config,
				ClusterctlConfigPath:    clusterctlConfig,
				BootstrapClusterProxy:   management,
				ArtifactFolder:          artifacts,
				InfrastructureProvider:  new(provider),
				ControlPlaneWaiters:     waiters,
				Flavor:                  new(plane.flavor + "-topology"),
				PostMachinesProvisioned: plane.checkSettledCluster,
			}
		})
	})

	Describe("MachineDeploymentScale", Label("md-scale"), func() {
		e2e.MachineDeploymentScaleSpec(ctx, func() e2e.MachineDeploymentScaleSpecInput {
			return e2e.MachineDeploymentScaleSpecInput{
				E2EConfig:              config,
				ClusterctlConfigPath:   clusterctlConfig,
				BootstrapClusterProxy:  management,
				ArtifactFolder:         artifacts,
				InfrastructureProvider: new(provider),
				ControlPlaneWaiters:    waiters,
				Flavor:                 plane.flavor,
			}
		})
	})

	Describe("MachineDeploymentRemediation", Label("md-remediation"), func() {
		e2e.MachineDeploymentRemediationSpec(ctx, func() e2e.MachineDeploymentRemediationSpecInput {
			return e2e.MachineDeploymentRemediationSpecInput{
				E2EConfig:              config,
				ClusterctlConfigPath:   clusterctlConfig,
				BootstrapClusterProxy:  management,
				ArtifactFolder:         artifacts,
				InfrastructureProvider: new(provider),
				ControlPlaneWaiters:    waiters,
				Flavor:                 new(plane.flavor + "-md-remediation"),
			}
		})
	})

	Describe("MachinePool", Label("machine-pool"), func() {
		e2e.MachinePoolSpec(ctx, func() e2e.MachinePoolInput {
			return e2e.MachinePoolInput{
				E2EConfig:              config,
				ClusterctlConfigPath:   clusterctlConfig,
				BootstrapClusterProxy:  management,
				ArtifactFolder:         artifacts,
				InfrastructureProvider: new(provider),
				ControlPlaneWaiters:    waiters,
				Flavor:                 new(plane.flavor + "-machine-pool"),
			}
		})
	})

	Describe("ClusterDeletion", Label("cluster-deletion"), func() {
		phases := []e2e.ClusterDeletionPhase{
			phase(ownedBy("MachineSet", "Machine"), "MachineSet", "MachineDeployment"),
			plane.deletion,
			phase(ownedBy("Cluster", "DevCluster")),
		}
		e2e.ClusterDeletionSpec(ctx, func() e2e.ClusterDeletionSpecInput {
			return e2e.ClusterDeletionSpecInput{
				E2EConfig:               config,
				ClusterctlConfigPath:    clusterctlConfig,
				BootstrapClusterProxy:   management,
				ArtifactFolder:          artifacts,
				InfrastructureProvider:  new(provider),
				ControlPlaneWaiters:     waiters,
				Flavor:                  new(plane.flavor + "-topology"),
				ClusterDeletionPhases:   phases,
				PostMachinesProvisioned: checkPhasesBlock(phases),
			}
		})
	})

	Describe("ClusterClassChanges", Label("clusterclass-changes"), func() {
		e2e.ClusterClassChangesSpec(ctx, func() e2e.ClusterClassChangesSpecInput {
			proxy := management
			if plane.hosted {
				proxy = placeholderProxy{management}
			}
			return e2e.ClusterClassChangesSpecInput{
				E2EConfig:                config,
				ClusterctlConfigPath:     clusterctlConfig,
				BootstrapClusterProxy:    proxy,
				ArtifactFolder:           artifacts,
				InfrastructureProvider:   new(provider),
				ControlPlaneWaiters:      waiters,
				Flavor:                   plane.flavor + "-topology",
				ModifyControlPlaneFields: plane.rollout,
				ModifyMachineDeploymentBootstrapConfigTemplateFields: map[string]any{
					"spec.template.spec.postK0sCommands": []any{"touch /run/changed"},
				},
				ModifyMachineDeploymentInfrastructureMachineTemplateFields: map[string]any{
					"spec.template.spec.backend.docker.bootstrapTimeout": "10m0s",
				},
			}
		})
	})
}
