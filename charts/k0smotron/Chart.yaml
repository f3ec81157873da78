# hack/release adds the version and the objects.
apiVersion: v2
name: k0smotron
description: k0s control planes in pods, and the k0s providers of Cluster API. Install the chart k0smotron-crds first.
