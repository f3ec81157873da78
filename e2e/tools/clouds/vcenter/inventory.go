package main

import (
	"context"
	"fmt"
	"net/url"

	"github.com/vmware/govmomi/find"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vapi/rest"
	"github.com/vmware/govmomi/vapi/tags"
	"github.com/vmware/govmomi/vim25"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
)

const (
	region   = "region-1"
	template = "linux-with-cloud-init"
)

// The tags of the compute clusters DC0_C0, DC0_C1 and DC0_C2.
var zones = []string{"zone-a", "zone-b", "zone-c"}

// furnish tags the datacenter and its compute clusters, and leaves a template as the only VM. It returns the zone of
// each resource pool.
func furnish(ctx context.Context, client *vim25.Client, login *url.Userinfo) (map[types.ManagedObjectReference]string, error) {
	finder := find.NewFinder(client)
	datacenter, err := finder.DefaultDatacenter(ctx)
	if err != nil {
		return nil, err
	}
	finder.SetDatacenter(datacenter)
	session := rest.NewClient(client)
	if err := session.Login(ctx, login); err != nil {
		return nil, err
	}
	manager := tags.NewManager(session)
	if err := tag(ctx, manager, "k8s-region", map[string]mo.Reference{region: datacenter}); err != nil {
		return nil, err
	}
	clusters, zoneOfPool := map[string]mo.Reference{}, map[types.ManagedObjectReference]string{}
	for number, zone := range zones {
		cluster, err := finder.ClusterComputeResource(ctx, fmt.Sprintf("DC0_C%d", number))
		if err != nil {
			return nil, err
		}
		pool, err := cluster.ResourcePool(ctx)
		if err != nil {
			return nil, err
		}
		clusters[zone], zoneOfPool[pool.Reference()] = cluster, zone
	}
	if err := tag(ctx, manager, "k8s-zone", clusters); err != nil {
		return nil, err
	}
	return zoneOfPool, keepOnlyATemplate(ctx, finder)
}

func tag(ctx context.Context, manager *tags.Manager, category string, objects map[string]mo.Reference) error {
	categoryID, err := manager.CreateCategory(ctx, &tags.Category{Name: category, Cardinality: "SINGLE"})
	if err != nil {
		return err
	}
	for name, tagged := range objects {
		id, err := manager.CreateTag(ctx, &tags.Tag{Name: name, CategoryID: categoryID})
		if err != nil {
			return err
		}
		if err := manager.AttachTag(ctx, id, tagged); err != nil {
			return err
		}
	}
	return nil
}

func keepOnlyATemplate(ctx context.Context, finder *find.Finder) error {
	all, err := finder.VirtualMachineList(ctx, "*")
	if err != nil {
		return err
	}
	for _, vm := range all[1:] {
		if err := complete(ctx, vm.Destroy); err != nil {
			return err
		}
	}
	rename := func(ctx context.Context) (*object.Task, error) { return all[0].Rename(ctx, template) }
	if err := complete(ctx, rename); err != nil {
		return err
	}
	return all[0].MarkAsTemplate(ctx)
}

// complete starts a task and waits for its end.
func complete(ctx context.Context, start func(context.Context) (*object.Task, error)) error {
	task, err := start(ctx)
	if err != nil {
		return err
	}
	return task.Wait(ctx)
}
