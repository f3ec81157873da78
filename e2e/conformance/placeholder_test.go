//go:build e2e

package conformance

import (
	"context"

	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/cluster-api/test/framework"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// placeholderProxy lets ClusterClassChanges copy a class whose control plane has no Machines. The spec clones
// controlPlane.machineInfrastructure without asking whether there is one, and asserts nothing about it. So the classes
// that it reads name an unused template there, and the reference is removed from those that it creates.
type placeholderProxy struct{ framework.ClusterProxy }

func (p placeholderProxy) GetClient() client.Client {
	return placeholderClient{p.ClusterProxy.GetClient()}
}

type placeholderClient struct{ client.Client }

func (c placeholderClient) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if err := c.Client.Get(ctx, key, object, options...); err != nil {
		return err
	}
	if class, ok := object.(*clusterv1.ClusterClass); ok {
		class.Spec.ControlPlane.MachineInfrastructure.TemplateRef = clusterv1.ClusterClassTemplateReference{
			APIVersion: clusterv1.GroupVersionInfrastructure.String(),
			Kind:       "DevMachineTemplate",
			Name:       "placeholder",
		}
	}
	return nil
}

func (c placeholderClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	if class, ok := object.(*clusterv1.ClusterClass); ok {
		class.Spec.ControlPlane.MachineInfrastructure.TemplateRef = clusterv1.ClusterClassTemplateReference{}
	}
	return c.Client.Create(ctx, object, options...)
}
