# Health checks for Argo CD. This is a patch:
#   kubectl patch configmap argocd-cm -n argocd --type merge --patch-file install/argocd-health.yaml
data:
  resource.customizations.health.k0smotron.io_Cluster: &check |
    local status = obj.status or {}
    local holds, fails = {}, {}
    for _, it in ipairs(status.conditions or {}) do
      if it.status == "True" then holds[it.type] = it else fails[it.type] = it end
    end
    local function verdict(health, cause)
      return {status = health, message = cause.reason .. ": " .. (cause.message or "")}
    end
    if holds.Paused then return verdict("Suspended", holds.Paused) end
    if status.observedGeneration and status.observedGeneration ~= obj.metadata.generation then
      return verdict("Progressing", holds.Reconciling or {reason = "NotObserved", message = "the spec has changed"})
    end
    if holds.Stalled then return verdict("Degraded", holds.Stalled) end
    local open = holds.Reconciling or fails.Ready
    if open then return verdict("Progressing", open) end
    if fails.Available then return verdict("Suspended", fails.Available) end
    return {status = "Healthy"}
  resource.customizations.health.k0smotron.io_JoinTokenRequest: *check
  resource.customizations.health.k0smotron.io_Snapshot: *check
  resource.customizations.health.controlplane.cluster.x-k8s.io_K0smotronControlPlane: *check
  resource.customizations.health.controlplane.cluster.x-k8s.io_K0sControlPlane: *check
  resource.customizations.health.bootstrap.cluster.x-k8s.io_K0sControllerConfig: *check
  resource.customizations.health.bootstrap.cluster.x-k8s.io_K0sWorkerConfig: *check
  resource.customizations.health.infrastructure.cluster.x-k8s.io_RemoteCluster: *check
  resource.customizations.health.infrastructure.cluster.x-k8s.io_RemoteMachine: *check
  resource.customizations.health.infrastructure.cluster.x-k8s.io_PooledRemoteMachine: *check
