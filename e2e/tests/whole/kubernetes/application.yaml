apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
      # httpd ignores SIGTERM as process 1, so it serves until kube-proxy has dropped it.
      terminationGracePeriodSeconds: 10
      containers:
      - name: web
        image: testbed.local/curl:1
        command: [sh, -c, "hostname >/tmp/index.html; exec httpd -f -h /tmp"]
        readinessProbe: {httpGet: {port: 80}, periodSeconds: 2, timeoutSeconds: 5}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: web}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80}]
---
# Each client records the time and status of its requests on its host, where they outlive the Machine.
apiVersion: apps/v1
kind: Deployment
metadata: {name: client}
spec:
  replicas: 2
  selector: {matchLabels: {app: client}}
  template:
    metadata: {labels: {app: client}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: client}}}
      terminationGracePeriodSeconds: 1
      dnsConfig: {options: [{name: timeout, value: "1"}]}
      volumes: [{name: requests, hostPath: {path: /srv/requests, type: DirectoryOrCreate}}]
      containers:
      - name: client
        image: testbed.local/curl:1
        command:
        - sh
        - -c
        - |
          until curl -sf -m 2 -o /tmp/ready http://web; do sleep 1; done
          while sleep 0.5; do
            status=$(curl -s -m 5 -o /dev/null -w '%{http_code} %{errormsg}' http://web)
            echo "$HOSTNAME $(date +%s) $status" >>/requests/log
          done
        startupProbe: {exec: {command: [test, -e, /tmp/ready]}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150}
        volumeMounts: [{name: requests, mountPath: /requests}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: client}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: client}}
