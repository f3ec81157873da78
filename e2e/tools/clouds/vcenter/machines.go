package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"sync"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/view"
	"github.com/vmware/govmomi/vim25"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
)

// machines follows the VMs that the provider clones.
type machines struct {
	client     *vim25.Client
	thumbprint string
	zoneOfPool map[types.ManagedObjectReference]string

	// lock guards the fields below. It is never held during a call of the simulator.
	lock sync.Mutex
	next netip.Addr
	// By the name of the VM. The simulator drops the extra configuration of a clone.
	userData map[string]string
	down     map[string]bool
}

type instance struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Address  string `json:"address"`
	Zone     string `json:"zone"`
	UserData string `json:"userData"`
}

type state struct {
	Image      string     `json:"image"`
	Thumbprint string     `json:"thumbprint"`
	Instances  []instance `json:"instances"`
	Leftovers  []string   `json:"leftovers"`
}

// intercept records the user data of clones, and refuses what needs the ESXi hosts of a zone that is down.
func (m *machines) intercept(ctx *simulator.Context, method *simulator.Method) (mo.Reference, types.BaseMethodFault) {
	var pool *types.ManagedObjectReference
	m.lock.Lock()
	defer m.lock.Unlock()
	switch request := method.Body.(type) {
	case *types.CloneVM_Task:
		pool = request.Spec.Location.Pool
		encoded, _ := object.OptionValueList(request.Spec.Config.ExtraConfig).GetString("guestinfo.userdata")
		text, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, &types.InvalidArgument{InvalidProperty: "guestinfo.userdata"}
		}
		m.userData[request.Name] = string(text)
	case *types.PowerOnVM_Task, *types.Destroy_Task:
		if vm, ok := ctx.Map.Get(method.This).(*simulator.VirtualMachine); ok {
			pool = vm.ResourcePool
		}
	}
	if pool != nil && m.down[m.zoneOfPool[*pool]] {
		return nil, &types.HostNotConnected{}
	}
	return nil, nil
}

func (m *machines) routes() http.Handler {
	routes := http.NewServeMux()
	handle := func(pattern string, answer func(*http.Request) (any, error)) {
		routes.HandleFunc(pattern, func(writer http.ResponseWriter, request *http.Request) {
			body, err := answer(request)
			if err == nil {
				err = json.NewEncoder(writer).Encode(body)
			}
			if err != nil {
				http.Error(writer, err.Error(), http.StatusInternalServerError)
			}
		})
	}
	handle("GET /testbed/state", func(request *http.Request) (any, error) { return m.state(request.Context()) })
	handle("POST /testbed/instances/{id}/terminate", func(request *http.Request) (any, error) {
		vm := m.vm(types.ManagedObjectReference{Type: "VirtualMachine", Value: request.PathValue("id")})
		if err := complete(request.Context(), vm.PowerOff); err != nil {
			return nil, err
		}
		return nil, complete(request.Context(), vm.Destroy)
	})
	handle("POST /testbed/zones/{zone}/fail", func(request *http.Request) (any, error) {
		return nil, m.fail(request.Context(), request.PathValue("zone"))
	})
	handle("POST /testbed/zones/{zone}/recover", func(request *http.Request) (any, error) {
		m.setDown(request.PathValue("zone"), false)
		return nil, nil
	})
	return routes
}

func (m *machines) state(ctx context.Context) (*state, error) {
	all, err := m.list(ctx)
	if err != nil {
		return nil, err
	}
	found := &state{Image: template, Thumbprint: m.thumbprint, Instances: []instance{}, Leftovers: []string{}}
	for _, vm := range all {
		found.Leftovers = append(found.Leftovers, "vm "+vm.Name)
		if vm.Runtime.PowerState != types.VirtualMachinePowerStatePoweredOn {
			continue
		}
		address, err := m.address(ctx, vm)
		if err != nil {
			return nil, err
		}
		m.lock.Lock()
		userData := m.userData[vm.Name]
		m.lock.Unlock()
		zone := m.zoneOfPool[*vm.ResourcePool]
		found.Instances = append(found.Instances, instance{vm.Self.Value, vm.Name, address, zone, userData})
	}
	return found, nil
}

// address does the work of DHCP and VMware Tools: the provider waits until the guest reports an address.
func (m *machines) address(ctx context.Context, vm mo.VirtualMachine) (string, error) {
	if vm.Guest != nil && vm.Guest.IpAddress != "" {
		return vm.Guest.IpAddress, nil
	}
	m.lock.Lock()
	address := m.next.String()
	m.next = m.next.Next()
	m.lock.Unlock()
	option := &types.OptionValue{Key: "SET.guest.ipAddress", Value: address}
	return address, complete(ctx, func(ctx context.Context) (*object.Task, error) {
		return m.vm(vm.Self).Reconfigure(ctx, types.VirtualMachineConfigSpec{ExtraConfig: []types.BaseOptionValue{option}})
	})
}

func (m *machines) fail(ctx context.Context, zone string) error {
	m.setDown(zone, true)
	all, err := m.list(ctx)
	if err != nil {
		return err
	}
	for _, vm := range all {
		if m.zoneOfPool[*vm.ResourcePool] == zone && vm.Runtime.PowerState == types.VirtualMachinePowerStatePoweredOn {
			if err := complete(ctx, m.vm(vm.Self).PowerOff); err != nil {
				return fmt.Errorf("cannot power off %s: %w", vm.Name, err)
			}
		}
	}
	return nil
}

func (m *machines) setDown(zone string, down bool) {
	m.lock.Lock()
	defer m.lock.Unlock()
	m.down[zone] = down
}

func (m *machines) vm(reference types.ManagedObjectReference) *object.VirtualMachine {
	return object.NewVirtualMachine(m.client, reference)
}

// list returns the VMs without the template, which is in no resource pool.
func (m *machines) list(ctx context.Context) ([]mo.VirtualMachine, error) {
	kinds := []string{"VirtualMachine"}
	container, err := view.NewManager(m.client).CreateContainerView(ctx, m.client.ServiceContent.RootFolder, kinds, true)
	if err != nil {
		return nil, err
	}
	defer func() { _ = container.Destroy(ctx) }()
	var all, cloned []mo.VirtualMachine
	properties := []string{"name", "resourcePool", "runtime.powerState", "guest.ipAddress"}
	if err := container.Retrieve(ctx, kinds, properties, &all); err != nil {
		return nil, err
	}
	for _, vm := range all {
		if vm.Name != template && vm.ResourcePool != nil {
			cloned = append(cloned, vm)
		}
	}
	return cloned, nil
}
