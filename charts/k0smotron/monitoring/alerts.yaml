# Prometheus rules for k0smotron. Each alert has a section in docs/recover/alerts.md.
# Only the leader reports on clusters, so `max by` keeps an alert running when another manager takes over.
# Other operators have the controller-runtime metrics too; k0smotron_build_info tells ours apart.
groups:
- name: k0smotron
  rules:
  # Clusters that are down on purpose, or whose status is not kept current.
  - record: cluster:k0smotron_resting:max
    expr: |
      max by (namespace, cluster) (
        k0smotron_object_condition{reason="Hibernated"}
        or k0smotron_object_condition{type=~"Deleting|Paused", status="True"}
      )

  - alert: K0smotronNoLeader
    # Leases are remembered for a day, because a provider whose managers are all gone reports none.
    expr: |
      (
        max by (name) (
          last_over_time(leader_election_master_status[1d]) and on (job, instance) last_over_time(k0smotron_build_info[1d])
        )
        unless on (name) leader_election_master_status == 1
      )
      or on () absent(k0smotron_build_info)
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: A k0smotron provider has no working manager, so its clusters are not repaired or changed.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronnoleader

  - alert: K0smotronReconcileErrors
    # A failing object is retried every five minutes, so a shorter range would have gaps.
    expr: |
      sum by (controller) (rate(controller_runtime_reconcile_errors_total[10m]) and on (job, instance) k0smotron_build_info)
      / sum by (controller) (rate(controller_runtime_reconcile_total[10m]) and on (job, instance) k0smotron_build_info)
      > 0.1
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: More than 10% of the {{ $labels.controller }} controller's reconciles fail.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronreconcileerrors

  - alert: K0smotronWebhookFailing
    expr: |
      sum by (job) (rate(controller_runtime_webhook_requests_total{code=~"5.."}[5m]) and on (job, instance) k0smotron_build_info) > 0
      or min by (job) (k0smotron_webhook_certificate_expiry_timestamp_seconds > 0) < time()
      or max by (job) (k0smotron_conversion_works) == 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: The API server cannot use the webhooks of {{ $labels.job }}.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronwebhookfailing

  - alert: K0smotronControlPlaneUnavailable
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{type="Available", status!="True"})
      unless on (namespace, cluster) k0smotron_object_condition{type="Initialized", status="False"}
      unless on (namespace, cluster) cluster:k0smotron_resting:max
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The API of {{ $labels.namespace }}/{{ $labels.cluster }} is unavailable.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotroncontrolplaneunavailable

  - alert: K0smotronComponentUnhealthy
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{reason=~"(Scheduler|ControllerManager|Konnectivity|AddOn)Unhealthy"})
      unless on (namespace, cluster) cluster:k0smotron_resting:max
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The scheduler, controller manager, konnectivity, CoreDNS or kube-proxy of {{ $labels.namespace }}/{{ $labels.cluster }} does not work.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotroncomponentunhealthy

  - alert: K0smotronConfigWithoutEffect
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{reason=~"ConfigRolledBack|ConfigIgnored"})
      unless on (namespace, cluster) cluster:k0smotron_resting:max
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A change to the k0s configuration of {{ $labels.namespace }}/{{ $labels.cluster }} was taken back or is ignored.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronconfigwithouteffect

  - alert: K0smotronEndpointLost
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{reason="EndpointLost"})
      unless on (namespace, cluster) cluster:k0smotron_resting:max
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The published address of {{ $labels.namespace }}/{{ $labels.cluster }} no longer leads to its API.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronendpointlost

  - alert: K0smotronRolloutStuck
    expr: |
      max by (namespace, cluster) (
        k0smotron_object_condition{type="RollingOut", status="True"}
        or k0smotron_object_condition{type=~"ControlPlaneUpToDate|Initialized", status="False", reason!="OutsideWindow"}
      )
      unless on (namespace, cluster) cluster:k0smotron_resting:max
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: The control plane of {{ $labels.namespace }}/{{ $labels.cluster }} has not reached its spec for an hour.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronrolloutstuck

  - alert: K0smotronEtcdQuorumAtRisk
    expr: |
      max by (namespace, cluster) (
        k0smotron_etcd_healthy_members < (k0smotron_etcd_members > 1)
        and k0smotron_etcd_healthy_members <= floor(k0smotron_etcd_members / 2) + 1
      )
      unless on (namespace, cluster) cluster:k0smotron_resting:max
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: The etcd of {{ $labels.namespace }}/{{ $labels.cluster }} cannot lose another member.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronetcdquorumatrisk

  - alert: K0smotronVolumesDeleted
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{reason="VolumesDeleted"})
      unless on (namespace, cluster) k0smotron_object_condition{type="Deleting", status="True"}
    for: 3m
    labels: {severity: critical}
    annotations:
      summary: PVCs of {{ $labels.namespace }}/{{ $labels.cluster }} have been deleted, and their data ends with their pods.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronvolumesdeleted

  - alert: K0smotronNotResilient
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{type="Resilient", status="False", reason!="VolumesDeleted"})
      unless on (namespace, cluster) cluster:k0smotron_resting:max
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: The control plane of {{ $labels.namespace }}/{{ $labels.cluster }} depends on one node or zone.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronnotresilient

  - alert: K0smotronUnknownFeature
    # The second part is for single workers, hosts and Snapshots, and for control planes that the manager cannot read.
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{reason=~"UnknownFeature|FeaturePruned"})
      or on () sum(k0smotron_waiting_objects{reason="HeldByFeature"}) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: After a rollback, k0smotron leaves {{ with $labels.cluster }}{{ $labels.namespace }}/{{ . }}{{ else }}objects{{ end }} alone, so nothing is repaired or backed up.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronunknownfeature

  - alert: K0smotronPausedTooLong
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{type="Paused", reason="Paused"})
      unless on (namespace, cluster) k0smotron_object_condition{reason="Hibernated"}
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: The cluster {{ $labels.namespace }}/{{ $labels.cluster }} has been paused for an hour, so it is not repaired and most alerts are muted.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronpausedtoolong

  - alert: K0smotronDatabaseAlmostFull
    expr: max by (namespace, cluster) (k0smotron_database_size_bytes / k0smotron_database_limit_bytes) > 0.7
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The database of {{ $labels.namespace }}/{{ $labels.cluster }} has used over 70% of its space.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotrondatabasealmostfull

  - alert: K0smotronCertificatesNotRenewed
    expr: |
      max by (namespace, cluster) (k0smotron_object_condition{type="CertificatesRenewed", status="False"})
      unless on (namespace, cluster) k0smotron_object_condition{type="Deleting", status="True"}
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: The controllers of {{ $labels.namespace }}/{{ $labels.cluster }} must be restarted or replaced before their certificates expire.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotroncertificatesnotrenewed

  - alert: K0smotronCertificateExpiring
    expr: |
      min by (namespace, cluster) (k0smotron_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
      unless on (namespace, cluster) k0smotron_object_condition{reason="Hibernated"}
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A certificate of {{ $labels.namespace }}/{{ $labels.cluster }} expires within 14 days.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotroncertificateexpiring

  - alert: K0smotronBackupStale
    expr: |
      max by (namespace, cluster) (k0smotron_backup_due_timestamp_seconds) < time() - 3600
      unless on (namespace, cluster) k0smotron_object_condition{reason="Hibernated"}
    # A cluster that wakes up needs time to catch up.
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A scheduled snapshot of {{ $labels.namespace }}/{{ $labels.cluster }} is more than an hour overdue.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronbackupstale

  - alert: K0smotronHostDirty
    expr: max by (namespace, pool) (k0smotron_pool_hosts{state="NotClean"}) > 0
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: Pool {{ $labels.namespace }}/{{ $labels.pool }} has hosts that were not cleaned.
      runbook_url: https://github.com/example.invalid/k0smotron/blob/main/docs/recover/alerts.md#k0smotronhostdirty
