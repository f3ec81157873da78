# One member of the etcd that Kamaji's chart installs by default: the same quota, compaction and authentication.
apiVersion: v1
kind: Service
metadata: {name: etcd, namespace: kamaji-system}
spec:
  clusterIP: None
  selector: {app: etcd}
  ports: [{port: 2379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd, namespace: kamaji-system}
spec:
  serviceName: etcd
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      securityContext: {fsGroup: 1001}
      containers:
      - name: etcd
        image: IMAGE
        command:
        - etcd
        - --data-dir=/data/etcd
        - --listen-client-urls=https://0.0.0.0:2379
        - --advertise-client-urls=https://etcd-0.etcd.kamaji-system.svc.cluster.local:2379
        - --client-cert-auth
        - --trusted-ca-file=/keys/ca.crt
        - --cert-file=/keys/server.crt
        - --key-file=/keys/server.key
        - --auto-compaction-mode=periodic
        - --auto-compaction-retention=5m
        - --snapshot-count=10000
        - --quota-backend-bytes=8589934592
        readinessProbe: {tcpSocket: {port: 2379}, periodSeconds: 2}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: keys, mountPath: /keys}
      volumes:
      - {name: keys, secret: {secretName: etcd}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
