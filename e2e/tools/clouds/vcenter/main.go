// Program vcenter is govmomi's simulator with three zones and a VM template. Below /testbed/ it tells the test which
// VMs run, and lets it destroy a VM or take a zone down.
package main

import (
	"context"
	"crypto/tls"
	"flag"
	"log"
	"net/http"
	"net/netip"
	"net/url"
	"os"

	"github.com/vmware/govmomi"
	_ "github.com/vmware/govmomi/pbm/simulator"
	"github.com/vmware/govmomi/simulator"
	_ "github.com/vmware/govmomi/vapi/cluster/simulator"
	_ "github.com/vmware/govmomi/vapi/simulator"
)

func main() {
	listen := flag.String("listen", "", "address and port of the vSphere API")
	control := flag.String("control", "", "address and port of the API for the test")
	first := flag.String("first-address", "", "the first address that a VM gets")
	flag.Parse()
	if err := serve(context.Background(), *listen, *control, *first); err != nil {
		log.Fatal(err)
	}
}

func serve(ctx context.Context, listen, control, firstAddress string) error {
	next, err := netip.ParseAddr(firstAddress)
	if err != nil {
		return err
	}
	model := simulator.VPX()
	model.Host, model.Cluster, model.ClusterHost, model.Machine, model.Autostart = 0, len(zones), 1, 1, false
	if err := model.Create(); err != nil {
		return err
	}
	defer model.Remove()
	login := url.UserPassword(os.Getenv("VSPHERE_USERNAME"), os.Getenv("VSPHERE_PASSWORD"))
	model.Service.Listen = &url.URL{Host: listen, User: login}
	model.Service.TLS = new(tls.Config)
	model.Service.RegisterEndpoints = true
	server := model.Service.NewServer()
	defer server.Close()

	client, err := govmomi.NewClient(ctx, server.URL, true)
	if err != nil {
		return err
	}
	zoneOfPool, err := furnish(ctx, client.Client, login)
	if err != nil {
		return err
	}
	vms := &machines{
		client:     client.Client,
		thumbprint: server.CertificateInfo().ThumbprintSHA1,
		zoneOfPool: zoneOfPool,
		next:       next,
		userData:   map[string]string{},
		down:       map[string]bool{},
	}
	model.Map().Handler = vms.intercept
	return http.ListenAndServe(control, vms.routes())
}
