# Three zones for vsphere-machines.yaml, each a compute cluster of one datacenter. They have no namespace, and serve all
# clusters on their vCenter. The tags must be attached already. docs/providers/vsphere.md is the guide.
#
#   clusterctl generate yaml --from vsphere-zones.yaml
#
# Each variable for zone A also exists for B and C.
#
# Variables without a default:
#   VSPHERE_SERVER          written exactly as for the clusters
#   VSPHERE_DATACENTER      name or inventory path
#   VSPHERE_DATASTORE       unless each zone has its own
#   VSPHERE_ZONE_A_CLUSTER  name or inventory path of the compute cluster
# Variables with a default:
#   VSPHERE_ZONE_A                zone-a; the zone's name, and the tag on its compute cluster
#   VSPHERE_ZONE_A_DATASTORE      VSPHERE_DATASTORE; zones that share a datastore fail with it
#   VSPHERE_ZONE_A_RESOURCE_POOL  the root pool of the compute cluster
#   VSPHERE_ZONE_CATEGORY         k8s-zone; the category of the zones' tags
#   VSPHERE_REGION                region-1; the tag on the datacenter
#   VSPHERE_REGION_CATEGORY       k8s-region; its category
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereFailureDomain
metadata:
  name: "${VSPHERE_ZONE_A:=zone-a}"
spec:
  region:
    type: Datacenter
    tagCategory: "${VSPHERE_REGION_CATEGORY:=k8s-region}"
    name: "${VSPHERE_REGION:=region-1}"
  zone:
    type: ComputeCluster
    tagCategory: "${VSPHERE_ZONE_CATEGORY:=k8s-zone}"
    name: "${VSPHERE_ZONE_A:=zone-a}"
  topology:
    datacenter: "${VSPHERE_DATACENTER}"
    computeCluster: "${VSPHERE_ZONE_A_CLUSTER}"
    datastore: "${VSPHERE_ZONE_A_DATASTORE:=${VSPHERE_DATASTORE}}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereDeploymentZone
metadata:
  name: "${VSPHERE_ZONE_A:=zone-a}"
spec:
  server: "${VSPHERE_SERVER}"
  failureDomain: "${VSPHERE_ZONE_A:=zone-a}"
  controlPlane: true
  placementConstraint:
    resourcePool: "${VSPHERE_ZONE_A_RESOURCE_POOL:=${VSPHERE_ZONE_A_CLUSTER}/Resources}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereFailureDomain
metadata:
  name: "${VSPHERE_ZONE_B:=zone-b}"
spec:
  region:
    type: Datacenter
    tagCategory: "${VSPHERE_REGION_CATEGORY:=k8s-region}"
    name: "${VSPHERE_REGION:=region-1}"
  zone:
    type: ComputeCluster
    tagCategory: "${VSPHERE_ZONE_CATEGORY:=k8s-zone}"
    name: "${VSPHERE_ZONE_B:=zone-b}"
  topology:
    datacenter: "${VSPHERE_DATACENTER}"
    computeCluster: "${VSPHERE_ZONE_B_CLUSTER}"
    datastore: "${VSPHERE_ZONE_B_DATASTORE:=${VSPHERE_DATASTORE}}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereDeploymentZone
metadata:
  name: "${VSPHERE_ZONE_B:=zone-b}"
spec:
  server: "${VSPHERE_SERVER}"
  failureDomain: "${VSPHERE_ZONE_B:=zone-b}"
  controlPlane: true
  placementConstraint:
    resourcePool: "${VSPHERE_ZONE_B_RESOURCE_POOL:=${VSPHERE_ZONE_B_CLUSTER}/Resources}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereFailureDomain
metadata:
  name: "${VSPHERE_ZONE_C:=zone-c}"
spec:
  region:
    type: Datacenter
    tagCategory: "${VSPHERE_REGION_CATEGORY:=k8s-region}"
    name: "${VSPHERE_REGION:=region-1}"
  zone:
    type: ComputeCluster
    tagCategory: "${VSPHERE_ZONE_CATEGORY:=k8s-zone}"
    name: "${VSPHERE_ZONE_C:=zone-c}"
  topology:
    datacenter: "${VSPHERE_DATACENTER}"
    computeCluster: "${VSPHERE_ZONE_C_CLUSTER}"
    datastore: "${VSPHERE_ZONE_C_DATASTORE:=${VSPHERE_DATASTORE}}"
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: VSphereDeploymentZone
metadata:
  name: "${VSPHERE_ZONE_C:=zone-c}"
spec:
  server: "${VSPHERE_SERVER}"
  failureDomain: "${VSPHERE_ZONE_C:=zone-c}"
  controlPlane: true
  placementConstraint:
    resourcePool: "${VSPHERE_ZONE_C_RESOURCE_POOL:=${VSPHERE_ZONE_C_CLUSTER}/Resources}"
