apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata:
  name: k0s-docker
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevClusterTemplate, name: k0s-docker}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: K0sControlPlaneTemplate, name: k0s-docker}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: k0s-docker-controller}
  workers:
    machineDeployments:
    - class: worker
      bootstrap:
        templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfigTemplate, name: k0s-docker-worker}
      infrastructure:
        templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: k0s-docker-worker}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevClusterTemplate
metadata:
  name: k0s-docker
spec:
  template:
    spec:
      backend:
        docker:
          loadBalancer:
            customHAProxyConfigTemplateRef: {name: load-balancer}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0sControlPlaneTemplate
metadata:
  name: k0s-docker
spec:
  template:
    spec:
      k0sConfigSpec:
        preInstalledK0s: true
        args: ${CONTROLLER_WITH_KUBELET_ARGS}
        k0s: ${K0S_CONFIG}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata:
  name: k0s-docker-controller
spec:
  template:
    spec:
      backend:
        docker: {customImage: "${NODE_IMAGE}"}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfigTemplate
metadata:
  name: k0s-docker-worker
spec:
  template:
    spec:
      preInstalledK0s: true
      args: ${K0S_WORKER_ARGS}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevMachineTemplate
metadata:
  name: k0s-docker-worker
spec:
  template:
    spec:
      backend:
        docker: {customImage: "${NODE_IMAGE}"}
