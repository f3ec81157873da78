apiVersion: v1
kind: Namespace
metadata:
  name: k0smotron
  labels:
    control-plane: controller-manager
    pod-security.kubernetes.io/warn: restricted
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: crd
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
  name: clusters.k0smotron.io
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
spec:
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: k0smotron-webhook-service
          namespace: k0smotron
          path: /convert
      conversionReviewVersions:
      - v1
      - v1beta1
  group: k0smotron.io
  names:
    categories:
    - k0smotron
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    shortNames:
    - kmc
    singular: cluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.version
      name: Version
      type: string
    - jsonPath: .status.replicas
      name: Replicas
      type: integer
    - jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - jsonPath: .status.conditions[?(@.type=='Available')].status
      name: Available
      type: string
    - jsonPath: .status.endpoint.host
      name: Endpoint
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=='Available')].reason
      name: State
      type: string
    - jsonPath: .status.conditions[?(@.type=='Stalled')].reason
      name: Stalled
      type: string
    - jsonPath: .status.conditions[?(@.type=='BackupReady')].reason
      name: Backup
      type: string
    - jsonPath: .status.conditions[?(@.type=='Reconciled')].message
      name: Message
      type: string
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: "A hosted control plane: a k0s control plane that runs in pods."
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            default:
              service:
                type: NodePort
            description: Desired state of a hosted control plane.
            properties:
              audit:
                description: Audit log, printed by the container `audit`. A change restarts the pods.
                properties:
                  enabled:
                    description: Whether requests are logged.
                    type: boolean
                  rules:
                    description: |-
                      Rules of an `audit.k8s.io/v1` Policy, at most 16 KiB as JSON. Default: metadata of all requests except health
                      checks and the system's lease renewals.
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                required:
                - enabled
                type: object
              backup:
                description: Encrypted snapshots of the database in S3. A change restarts nothing.
                properties:
                  before:
                    description: |-
                      What waits until a Snapshot is stored: `MinorUpgrade` of k0s or of a hosted etcd, and `Deletion` of the control
                      plane. These Snapshots do not count towards `keep`. With `[]`, nothing waits. Default: both, unless the cluster
                      has a time to live or cannot be backed up; a deletion then goes on if its Snapshot keeps failing.
                    items:
                      description: What cannot be taken back without a Snapshot.
                      enum:
                      - MinorUpgrade
                      - Deletion
                      type: string
                    type: array
                  encryptionSecretName:
                    description: |-
                      A Secret in this namespace whose key `identity` holds the output of `age-keygen`. Of several identities, the
                      first encrypts and all decrypt. Keep a copy elsewhere: no snapshot can be restored without it.
                    type: string
                  keep:
                    description: >-
                      How many scheduled and final Snapshots are kept. Older ones are deleted with
                      their files. Default 14.
                    format: int32
                    minimum: 1.0
                    type: integer
                  s3:
                    description: The bucket.
                    properties:
                      bucket:
                        description: Name of the bucket, which must exist.
                        type: string
                      endpoint:
                        description: "URL of the store, e.g. `https://s3.example.com`, without the bucket. A bare host name means HTTPS. Default: AWS."
                        type: string
                      prefix:
                        description: "Files are stored under `<prefix>/<namespace>/<cluster>/`. Default: no prefix."
                        type: string
                      region:
                        description: "Region of the bucket. Default: the one in an endpoint of AWS, else `us-east-1`."
                        type: string
                      secretName:
                        description: |-
                          A Secret in this namespace with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or with `AWS_ROLE_ARN`.
                          Optional keys say how to connect: `AWS_SESSION_TOKEN`, `sessionMinutes`, `ca.crt`, `addressing` (`path` or
                          `virtual`), `proxy`, `machineProxy` and `conditionalWrites`.
                        type: string
                    required:
                    - bucket
                    - secretName
                    type: object
                  schedule:
                    description: |-
                      When Snapshots are taken, as for a CronJob, e.g. `0 */6 * * *`. The first is taken at once, and later
                      ones up to five minutes after their time. Default `@daily`; `""` means on request only.
                    type: string
                  timeZone:
                    description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                    type: string
                required:
                - encryptionSecretName
                - s3
                type: object
              certificateRefs:
                description: Secrets with your own CAs. CAs that are not listed here are generated.
                items:
                  description: A Secret with your own CA or certificate.
                  properties:
                    name:
                      description: >-
                        Name of the Secret (keys `tls.crt` and `tls.key`) in the same namespace.
                        Default `<name>-<type>`.
                      type: string
                    type:
                      description: Purpose of the CA or certificate.
                      enum:
                      - ca
                      - sa
                      - proxy
                      - etcd
                      - apiserver-etcd-client
                      - etcd-peer
                      - etcd-server
                      type: string
                  required:
                  - type
                  type: object
                type: array
              controlPlaneFlags:
                description: |-
                  Additional flags of `k0s controller`. Each item is split into words as a shell does it, but nothing is
                  expanded.
                items:
                  type: string
                type: array
              externalAddress:
                description: >-
                  Host name or IP address at which workers and users reach the API. If empty, it
                  is determined from the Service.
                type: string
              gateway:
                description: |-
                  Access to the API through TLSRoutes of the Gateway API. Cannot be combined with `ingress`. Needs k0s v1.34.1
                  or newer.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations of the routes.
                    type: object
                  apiHost:
                    description: Host name of the API.
                    type: string
                  konnectivityHost:
                    description: Host name of konnectivity.
                    type: string
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels of the routes.
                    type: object
                  parentRefs:
                    description: Gateways to which the routes are attached.
                    items:
                      description: A Gateway to which a route is attached.
                      properties:
                        group:
                          description: Its API group. Default `gateway.networking.k8s.io`.
                          type: string
                        kind:
                          description: Its kind. Default `Gateway`.
                          type: string
                        name:
                          description: Its name.
                          minLength: 1
                          type: string
                        namespace:
                          description: "Its namespace. Default: the namespace of this object."
                          type: string
                        port:
                          description: "The port of one of its listeners. Default: all listeners that fit."
                          format: int32
                          maximum: 65535.0
                          minimum: 1.0
                          type: integer
                        sectionName:
                          description: "The name of one of its listeners. Default: all listeners that fit."
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 32
                    minItems: 1
                    type: array
                  port:
                    description: Port on which the Gateway listens. Default 443.
                    format: int64
                    maximum: 65535.0
                    minimum: 1.0
                    type: integer
                  proxy:
                    description: The proxy on worker nodes through which pods reach the API.
                    properties:
                      image:
                        description: Its image, with HAProxy 2.6 or newer. Default `docker.io/library/haproxy:2.8`.
                        type: string
                      resources:
                        description: "Its resources. Default: requests of 10m CPU and 32Mi memory."
                        properties:
                          claims:
                            description: >-
                              Claims lists the names of resources, defined in spec.resourceClaims, that are
                              used by this container.
                            items:
                              description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                              properties:
                                name:
                                  description: >-
                                    Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                                    where this field is used.
                                  type: string
                                request:
                                  description: Request is the name chosen for a request in the referenced claim.
                                  type: string
                              required:
                              - name
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: Limits describes the maximum amount of compute resources allowed.
                            type: object
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: Requests describes the minimum amount of compute resources required.
                            type: object
                        type: object
                      tolerations:
                        description: "Its tolerations. Default: every taint."
                        items:
                          description: >-
                            The pod this Toleration is attached to tolerates any taint that matches the
                            triple <key,value,effect> using the matching operator <operator>.
                          properties:
                            effect:
                              description: Effect indicates the taint effect to match.
                              type: string
                            key:
                              description: Key is the taint key that the toleration applies to.
                              type: string
                            operator:
                              description: Operator represents a key's relationship to the value.
                              type: string
                            tolerationSeconds:
                              description: >-
                                TolerationSeconds represents the period of time the toleration (which must be
                                of effect NoExecute, otherwise this field is ignored) tolerates the taint.
                              format: int64
                              type: integer
                            value:
                              description: Value is the taint value the toleration matches to.
                              type: string
                          type: object
                        type: array
                    type: object
                required:
                - parentRefs
                - apiHost
                - konnectivityHost
                type: object
              hibernate:
                description: >-
                  Scales all pods to zero. Data, address and CAs stay. Not possible with sqlite
                  on an emptyDir. Default false.
                type: boolean
              image:
                default: quay.io/k0sproject/k0s
                description: |-
                  Image of k0s without a tag; the tag is made from `version`. It may end with a digest (`@sha256:...`), which
                  must then change together with `version`. Default `quay.io/k0sproject/k0s`.
                type: string
              ingress:
                description: |-
                  Access to the API through an Ingress that passes TLS through. Cannot be combined with `gateway`. Needs k0s
                  v1.34.1 or newer.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: >-
                      Annotations of the Ingress; they must tell your ingress controller to pass TLS
                      through.
                    type: object
                  apiHost:
                    description: Host name of the API.
                    type: string
                  className:
                    description: Class of the Ingress.
                    type: string
                  deploy:
                    description: >-
                      Whether the Ingress object is created. Default true; with false you create it
                      yourself.
                    type: boolean
                  konnectivityHost:
                    description: Host name of konnectivity.
                    type: string
                  port:
                    default: 443
                    description: Port on which the ingress controller listens. Default 443.
                    format: int64
                    type: integer
                  proxy:
                    description: The proxy on worker nodes through which pods reach the API.
                    properties:
                      image:
                        description: Its image, with HAProxy 2.6 or newer. Default `docker.io/library/haproxy:2.8`.
                        type: string
                      resources:
                        description: "Its resources. Default: requests of 10m CPU and 32Mi memory."
                        properties:
                          claims:
                            description: >-
                              Claims lists the names of resources, defined in spec.resourceClaims, that are
                              used by this container.
                            items:
                              description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                              properties:
                                name:
                                  description: >-
                                    Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                                    where this field is used.
                                  type: string
                                request:
                                  description: Request is the name chosen for a request in the referenced claim.
                                  type: string
                              required:
                              - name
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: Limits describes the maximum amount of compute resources allowed.
                            type: object
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: Requests describes the minimum amount of compute resources required.
                            type: object
                        type: object
                      tolerations:
                        description: "Its tolerations. Default: every taint."
                        items:
                          description: >-
                            The pod this Toleration is attached to tolerates any taint that matches the
                            triple <key,value,effect> using the matching operator <operator>.
                          properties:
                            effect:
                              description: Effect indicates the taint effect to match.
                              type: string
                            key:
                              description: Key is the taint key that the toleration applies to.
                              type: string
                            operator:
                              description: Operator represents a key's relationship to the value.
                              type: string
                            tolerationSeconds:
                              description: >-
                                TolerationSeconds represents the period of time the toleration (which must be
                                of effect NoExecute, otherwise this field is ignored) tolerates the taint.
                              format: int64
                              type: integer
                            value:
                              description: Value is the taint value the toleration matches to.
                              type: string
                          type: object
                        type: array
                    type: object
                required:
                - apiHost
                - konnectivityHost
                type: object
              joinTokenRequests:
                description: "Which JoinTokenRequests of other namespaces get a token for this cluster. Default: none."
                properties:
                  allowedNamespaces:
                    description: |-
                      Namespaces whose JoinTokenRequests get a token; `*` means all. The namespace of this object need not be
                      listed.
                    items:
                      type: string
                    type: array
                type: object
              k0sConfig:
                description: |-
                  A k0s ClusterConfig, or part of one. It is merged with generated values (addresses, storage, ports). Changes
                  of what k0s reads only at startup (`api`, `storage`, `konnectivity`, parts of `network`) restart the pods;
                  other changes are applied in the running cluster.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              kubeconfig:
                description: The user in the generated kubeconfig.
                properties:
                  groups:
                    description: Groups in the client certificate. Default `system:masters`.
                    items:
                      type: string
                    type: array
                  user:
                    description: User name in the client certificate. Default `kubernetes-admin`.
                    maxLength: 64
                    minLength: 1
                    type: string
                  validityDays:
                    description: >-
                      Days for which the client certificate is valid. It is renewed when half of this
                      time has passed. Default 365.
                    format: int32
                    maximum: 3650.0
                    minimum: 1.0
                    type: integer
                type: object
              kubeconfigSecretMetadata:
                description: Labels and annotations of the Secret `<name>-kubeconfig`.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations to set.
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels to set.
                    type: object
                type: object
              manifests:
                description: >-
                  Volumes with manifests that k0s applies in the cluster. They are mounted at
                  `/var/lib/k0s/manifests/<name>`.
                items:
                  description: >-
                    Volume represents a named volume in a pod that may be accessed by any container
                    in the pod.
                  properties:
                    awsElasticBlockStore:
                      description: >-
                        awsElasticBlockStore represents an AWS Disk resource that is attached to a
                        kubelet's host machine and then exposed to the pod.
                      properties:
                        fsType:
                          description: fsType is the filesystem type of the volume that you want to mount.
                          type: string
                        partition:
                          description: partition is the partition in the volume that you want to mount.
                          format: int32
                          type: integer
                        readOnly:
                          description: readOnly value true will force the readOnly setting in VolumeMounts.
                          type: boolean
                        volumeID:
                          description: >-
                            volumeID is unique ID of the persistent disk resource in AWS (Amazon EBS
                            volume).
                          type: string
                      required:
                      - volumeID
                      type: object
                    azureDisk:
                      description: >-
                        azureDisk represents an Azure Data Disk mount on the host and bind mount to the
                        pod.
                      properties:
                        cachingMode:
                          description: "cachingMode is the Host Caching mode: None, Read Only, Read Write."
                          type: string
                        diskName:
                          description: diskName is the Name of the data disk in the blob storage
                          type: string
                        diskURI:
                          description: diskURI is the URI of data disk in the blob storage
                          type: string
                        fsType:
                          default: ext4
                          description: fsType is Filesystem type to mount.
                          type: string
                        kind:
                          description: "kind expected values are Shared: multiple blob disks per storage account  Dedicated: single blob disk per storage account  Managed: azure managed data disk (only in managed availability set)."
                          type: string
                        readOnly:
                          default: false
                          description: readOnly Defaults to false (read/write).
                          type: boolean
                      required:
                      - diskName
                      - diskURI
                      type: object
                    azureFile:
                      description: >-
                        azureFile represents an Azure File Service mount on the host and bind mount to
                        the pod.
                      properties:
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        secretName:
                          description: >-
                            secretName is the  name of secret that contains Azure Storage Account Name and
                            Key
                          type: string
                        shareName:
                          description: shareName is the azure share Name
                          type: string
                      required:
                      - secretName
                      - shareName
                      type: object
                    cephfs:
                      description: cephFS represents a Ceph FS mount on the host that shares a pod's lifetime.
                      properties:
                        monitors:
                          description: "monitors is Required: Monitors is a collection of Ceph monitors More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                          items:
                            type: string
                          type: array
                        path:
                          description: "path is Optional: Used as the mounted root, rather than the full Ceph tree, default is /"
                          type: string
                        readOnly:
                          description: "readOnly is Optional: Defaults to false (read/write)."
                          type: boolean
                        secretFile:
                          description: "secretFile is Optional: SecretFile is the path to key ring for User, default is /etc/ceph/user.secret More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                          type: string
                        secretRef:
                          description: "secretRef is Optional: SecretRef is reference to the authentication secret for User, default is empty."
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          description: "user is optional: User is the rados user name, default is admin More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                          type: string
                      required:
                      - monitors
                      type: object
                    cinder:
                      description: cinder represents a cinder volume attached and mounted on kubelets host machine.
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        secretRef:
                          description: "secretRef is optional: points to a secret object containing parameters used to connect to OpenStack."
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeID:
                          description: volumeID used to identify the volume in cinder.
                          type: string
                      required:
                      - volumeID
                      type: object
                    configMap:
                      description: configMap represents a configMap that should populate this volume
                      properties:
                        defaultMode:
                          description: "defaultMode is optional: mode bits used to set permissions on created files by default."
                          format: int32
                          type: integer
                        items:
                          description: >-
                            items if unspecified, each key-value pair in the Data field of the referenced
                            ConfigMap will be projected into the volume as a file whose name is the key and
                            content is the value.
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                description: key is the key to project.
                                type: string
                              mode:
                                description: "mode is Optional: mode bits used to set permissions on this file."
                                format: int32
                                type: integer
                              path:
                                description: path is the relative path of the file to map the key to.
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        name:
                          default: ""
                          description: Name of the referent.
                          type: string
                        optional:
                          description: optional specify whether the ConfigMap or its keys must be defined
                          type: boolean
                      type: object
                      x-kubernetes-map-type: atomic
                    csi:
                      description: >-
                        csi (Container Storage Interface) represents ephemeral storage that is handled
                        by certain external CSI drivers.
                      properties:
                        driver:
                          description: driver is the name of the CSI driver that handles this volume.
                          type: string
                        fsType:
                          description: fsType to mount.
                          type: string
                        nodePublishSecretRef:
                          description: >-
                            nodePublishSecretRef is a reference to the secret object containing sensitive
                            information to pass to the CSI driver to complete the CSI NodePublishVolume and
                            NodeUnpublishVolume calls.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        readOnly:
                          description: readOnly specifies a read-only configuration for the volume.
                          type: boolean
                        volumeAttributes:
                          additionalProperties:
                            type: string
                          description: >-
                            volumeAttributes stores driver-specific properties that are passed to the CSI
                            driver.
                          type: object
                      required:
                      - driver
                      type: object
                    downwardAPI:
                      description: >-
                        downwardAPI represents downward API about the pod that should populate this
                        volume
                      properties:
                        defaultMode:
                          description: "Optional: mode bits to use on created files by default."
                          format: int32
                          type: integer
                        items:
                          description: Items is a list of downward API volume file
                          items:
                            description: >-
                              DownwardAPIVolumeFile represents information to create the file containing the
                              pod field
                            properties:
                              fieldRef:
                                description: "Required: Selects a field of the pod: only annotations, labels, name, namespace and uid are supported."
                                properties:
                                  apiVersion:
                                    description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                    type: string
                                  fieldPath:
                                    description: Path of the field to select in the specified API version.
                                    type: string
                                required:
                                - fieldPath
                                type: object
                                x-kubernetes-map-type: atomic
                              mode:
                                description: "Optional: mode bits used to set permissions on this file, must be an octal value between 0000 and 0777 or a decimal value between 0 and 511."
                                format: int32
                                type: integer
                              path:
                                description: "Required: Path is  the relative path name of the file to be created."
                                type: string
                              resourceFieldRef:
                                description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, requests.cpu and requests.memory) are currently supported."
                                properties:
                                  containerName:
                                    description: "Container name: required for volumes, optional for env vars"
                                    type: string
                                  divisor:
                                    anyOf:
                                    - type: integer
                                    - type: string
                                    description: Specifies the output format of the exposed resources, defaults to "1"
                                    pattern: >-
                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    x-kubernetes-int-or-string: true
                                  resource:
                                    description: "Required: resource to select"
                                    type: string
                                required:
                                - resource
                                type: object
                                x-kubernetes-map-type: atomic
                            required:
                            - path
                            type: object
                          type: array
                      type: object
                    emptyDir:
                      description: emptyDir represents a temporary directory that shares a pod's lifetime.
                      properties:
                        medium:
                          description: medium represents what type of storage medium should back this directory.
                          type: string
                        sizeLimit:
                          anyOf:
                          - type: integer
                          - type: string
                          description: >-
                            sizeLimit is the total amount of local storage required for this EmptyDir
                            volume.
                          pattern: >-
                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      type: object
                    ephemeral:
                      description: ephemeral represents a volume that is handled by a cluster storage driver.
                      properties:
                        volumeClaimTemplate:
                          description: Will be used to create a stand-alone PVC to provision the volume.
                          properties:
                            metadata:
                              description: >-
                                May contain labels and annotations that will be copied into the PVC when
                                creating it.
                              properties:
                                annotations:
                                  additionalProperties:
                                    type: string
                                  type: object
                                finalizers:
                                  items:
                                    type: string
                                  type: array
                                labels:
                                  additionalProperties:
                                    type: string
                                  type: object
                                name:
                                  type: string
                                namespace:
                                  type: string
                              type: object
                            spec:
                              description: The specification for the PersistentVolumeClaim.
                              properties:
                                accessModes:
                                  description: accessModes contains the desired access modes the volume should have.
                                  items:
                                    type: string
                                  type: array
                                dataSource:
                                  description: "dataSource field can be used to specify either: * An existing VolumeSnapshot object (snapshot.storage.k8s.io/VolumeSnapshot) * An existing PVC (PersistentVolumeClaim) If the provisioner or an external controller can support the specified data source, it will create a new volume based on the contents of the specified data source."
                                  properties:
                                    apiGroup:
                                      description: APIGroup is the group for the resource being referenced.
                                      type: string
                                    kind:
                                      description: Kind is the type of resource being referenced
                                      type: string
                                    name:
                                      description: Name is the name of resource being referenced
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                  x-kubernetes-map-type: atomic
                                dataSourceRef:
                                  description: >-
                                    dataSourceRef specifies the object from which to populate the volume with data,
                                    if a non-empty volume is desired.
                                  properties:
                                    apiGroup:
                                      description: APIGroup is the group for the resource being referenced.
                                      type: string
                                    kind:
                                      description: Kind is the type of resource being referenced
                                      type: string
                                    name:
                                      description: Name is the name of resource being referenced
                                      type: string
                                    namespace:
                                      description: >-
                                        Namespace is the namespace of resource being referenced Note that when a
                                        namespace is specified, a gateway.networking.k8s.io/ReferenceGrant object is required
                                        in the referent namespace to allow that namespace's owner to accept the reference.
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                resources:
                                  description: resources represents the minimum resources the volume should have.
                                  properties:
                                    limits:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      description: Limits describes the maximum amount of compute resources allowed.
                                      type: object
                                    requests:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      description: Requests describes the minimum amount of compute resources required.
                                      type: object
                                  type: object
                                selector:
                                  description: selector is a label query over volumes to consider for binding.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label selector requirements.
                                      items:
                                        description: >-
                                          A label selector requirement is a selector that contains values, a key, and an
                                          operator that relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that the selector applies to.
                                            type: string
                                          operator:
                                            description: operator represents a key's relationship to a set of values.
                                            type: string
                                          values:
                                            description: values is an array of string values.
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: matchLabels is a map of {key,value} pairs.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                storageClassName:
                                  description: storageClassName is the name of the StorageClass required by the claim.
                                  type: string
                                volumeAttributesClassName:
                                  description: >-
                                    volumeAttributesClassName may be used to set the VolumeAttributesClass used by
                                    this claim.
                                  type: string
                                volumeMode:
                                  description: volumeMode defines what type of volume is required by the claim.
                                  type: string
                                volumeName:
                                  description: volumeName is the binding reference to the PersistentVolume backing this claim.
                                  type: string
                              type: object
                          required:
                          - spec
                          type: object
                      type: object
                    fc:
                      description: >-
                        fc represents a Fibre Channel resource that is attached to a kubelet's host
                        machine and then exposed to the pod.
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        lun:
                          description: "lun is Optional: FC target lun number"
                          format: int32
                          type: integer
                        readOnly:
                          description: "readOnly is Optional: Defaults to false (read/write)."
                          type: boolean
                        targetWWNs:
                          description: "targetWWNs is Optional: FC target worldwide names (WWNs)"
                          items:
                            type: string
                          type: array
                        wwids:
                          description: "wwids Optional: FC volume world wide identifiers (wwids) Either wwids or combination of targetWWNs and lun must be set, but not both simultaneously."
                          items:
                            type: string
                          type: array
                      type: object
                    flexVolume:
                      description: >-
                        flexVolume represents a generic volume resource that is provisioned/attached
                        using an exec based plugin.
                      properties:
                        driver:
                          description: driver is the name of the driver to use for this volume.
                          type: string
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        options:
                          additionalProperties:
                            type: string
                          description: "options is Optional: this field holds extra command options if any."
                          type: object
                        readOnly:
                          description: "readOnly is Optional: defaults to false (read/write)."
                          type: boolean
                        secretRef:
                          description: "secretRef is Optional: secretRef is reference to the secret object containing sensitive information to pass to the plugin scripts."
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                      required:
                      - driver
                      type: object
                    flocker:
                      description: flocker represents a Flocker volume attached to a kubelet's host machine.
                      properties:
                        datasetName:
                          description: >-
                            datasetName is Name of the dataset stored as metadata -> name on the dataset
                            for Flocker should be considered as deprecated
                          type: string
                        datasetUUID:
                          description: datasetUUID is the UUID of the dataset.
                          type: string
                      type: object
                    gcePersistentDisk:
                      description: >-
                        gcePersistentDisk represents a GCE Disk resource that is attached to a
                        kubelet's host machine and then exposed to the pod.
                      properties:
                        fsType:
                          description: fsType is filesystem type of the volume that you want to mount.
                          type: string
                        partition:
                          description: partition is the partition in the volume that you want to mount.
                          format: int32
                          type: integer
                        pdName:
                          description: pdName is unique name of the PD resource in GCE.
                          type: string
                        readOnly:
                          description: readOnly here will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                      required:
                      - pdName
                      type: object
                    gitRepo:
                      description: gitRepo represents a git repository at a particular revision.
                      properties:
                        directory:
                          description: directory is the target directory name.
                          type: string
                        repository:
                          description: repository is the URL
                          type: string
                        revision:
                          description: revision is the commit hash for the specified revision.
                          type: string
                      required:
                      - repository
                      type: object
                    glusterfs:
                      description: glusterfs represents a Glusterfs mount on the host that shares a pod's lifetime.
                      properties:
                        endpoints:
                          description: endpoints is the endpoint name that details Glusterfs topology.
                          type: string
                        path:
                          description: path is the Glusterfs volume path.
                          type: string
                        readOnly:
                          description: >-
                            readOnly here will force the Glusterfs volume to be mounted with read-only
                            permissions.
                          type: boolean
                      required:
                      - endpoints
                      - path
                      type: object
                    hostPath:
                      description: >-
                        hostPath represents a pre-existing file or directory on the host machine that
                        is directly exposed to the container.
                      properties:
                        path:
                          description: path of the directory on the host.
                          type: string
                        type:
                          description: "type for HostPath Volume Defaults to \"\" More info: https://kubernetes.io/docs/concepts/storage/volumes#hostpath"
                          type: string
                      required:
                      - path
                      type: object
                    image:
                      description: >-
                        image represents an OCI object (a container image or artifact) pulled and
                        mounted on the kubelet's host machine.
                      properties:
                        pullPolicy:
                          description: Policy for pulling OCI objects.
                          type: string
                        reference:
                          description: "Required: Image or artifact reference to be used."
                          type: string
                      type: object
                    iscsi:
                      description: >-
                        iscsi represents an ISCSI Disk resource that is attached to a kubelet's host
                        machine and then exposed to the pod.
                      properties:
                        chapAuthDiscovery:
                          description: chapAuthDiscovery defines whether support iSCSI Discovery CHAP authentication
                          type: boolean
                        chapAuthSession:
                          description: chapAuthSession defines whether support iSCSI Session CHAP authentication
                          type: boolean
                        fsType:
                          description: fsType is the filesystem type of the volume that you want to mount.
                          type: string
                        initiatorName:
                          description: initiatorName is the custom iSCSI Initiator Name.
                          type: string
                        iqn:
                          description: iqn is the target iSCSI Qualified Name.
                          type: string
                        iscsiInterface:
                          default: default
                          description: iscsiInterface is the interface Name that uses an iSCSI transport.
                          type: string
                        lun:
                          description: lun represents iSCSI Target Lun number.
                          format: int32
                          type: integer
                        portals:
                          description: portals is the iSCSI Target Portal List.
                          items:
                            type: string
                          type: array
                        readOnly:
                          description: readOnly here will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                        secretRef:
                          description: secretRef is the CHAP Secret for iSCSI target and initiator authentication
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        targetPortal:
                          description: targetPortal is iSCSI Target Portal.
                          type: string
                      required:
                      - iqn
                      - lun
                      - targetPortal
                      type: object
                    name:
                      description: name of the volume.
                      type: string
                    nfs:
                      description: "nfs represents an NFS mount on the host that shares a pod's lifetime More info: https://kubernetes.io/docs/concepts/storage/volumes#nfs"
                      properties:
                        path:
                          description: path that is exported by the NFS server.
                          type: string
                        readOnly:
                          description: >-
                            readOnly here will force the NFS export to be mounted with read-only
                            permissions.
                          type: boolean
                        server:
                          description: server is the hostname or IP address of the NFS server.
                          type: string
                      required:
                      - path
                      - server
                      type: object
                    persistentVolumeClaim:
                      description: >-
                        persistentVolumeClaimVolumeSource represents a reference to a
                        PersistentVolumeClaim in the same namespace.
                      properties:
                        claimName:
                          description: >-
                            claimName is the name of a PersistentVolumeClaim in the same namespace as the
                            pod using this volume.
                          type: string
                        readOnly:
                          description: readOnly Will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                      required:
                      - claimName
                      type: object
                    photonPersistentDisk:
                      description: >-
                        photonPersistentDisk represents a PhotonController persistent disk attached and
                        mounted on kubelets host machine.
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        pdID:
                          description: pdID is the ID that identifies Photon Controller persistent disk
                          type: string
                      required:
                      - pdID
                      type: object
                    portworxVolume:
                      description: >-
                        portworxVolume represents a portworx volume attached and mounted on kubelets
                        host machine.
                      properties:
                        fsType:
                          description: >-
                            fSType represents the filesystem type to mount Must be a filesystem type
                            supported by the host operating system.
                          type: string
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        volumeID:
                          description: volumeID uniquely identifies a Portworx volume
                          type: string
                      required:
                      - volumeID
                      type: object
                    projected:
                      description: projected items for all in one resources secrets, configmaps, and downward API
                      properties:
                        defaultMode:
                          description: >-
                            defaultMode are the mode bits used to set permissions on created files by
                            default.
                          format: int32
                          type: integer
                        sources:
                          description: sources is the list of volume projections.
                          items:
                            description: Projection that may be projected along with other supported volume types.
                            properties:
                              clusterTrustBundle:
                                description: >-
                                  ClusterTrustBundle allows a pod to access the `.spec.trustBundle` field of
                                  ClusterTrustBundle objects in an auto-updating file.
                                properties:
                                  labelSelector:
                                    description: Select all ClusterTrustBundles that match this label selector.
                                    properties:
                                      matchExpressions:
                                        description: matchExpressions is a list of label selector requirements.
                                        items:
                                          description: >-
                                            A label selector requirement is a selector that contains values, a key, and an
                                            operator that relates the key and values.
                                          properties:
                                            key:
                                              description: key is the label key that the selector applies to.
                                              type: string
                                            operator:
                                              description: operator represents a key's relationship to a set of values.
                                              type: string
                                            values:
                                              description: values is an array of string values.
                                              items:
                                                type: string
                                              type: array
                                          required:
                                          - key
                                          - operator
                                          type: object
                                        type: array
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        description: matchLabels is a map of {key,value} pairs.
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  name:
                                    description: Select a single ClusterTrustBundle by object name.
                                    type: string
                                  optional:
                                    description: >-
                                      If true, don't block pod startup if the referenced ClusterTrustBundle(s) aren't
                                      available.
                                    type: boolean
                                  path:
                                    description: Relative path from the volume root to write the bundle.
                                    type: string
                                  signerName:
                                    description: Select all ClusterTrustBundles that match this signer name.
                                    type: string
                                required:
                                - path
                                type: object
                              configMap:
                                description: configMap information about the configMap data to project
                                properties:
                                  items:
                                    description: >-
                                      items if unspecified, each key-value pair in the Data field of the referenced
                                      ConfigMap will be projected into the volume as a file whose name is the key and
                                      content is the value.
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          description: key is the key to project.
                                          type: string
                                        mode:
                                          description: "mode is Optional: mode bits used to set permissions on this file."
                                          format: int32
                                          type: integer
                                        path:
                                          description: path is the relative path of the file to map the key to.
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    description: Name of the referent.
                                    type: string
                                  optional:
                                    description: optional specify whether the ConfigMap or its keys must be defined
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              downwardAPI:
                                description: downwardAPI information about the downwardAPI data to project
                                properties:
                                  items:
                                    description: Items is a list of DownwardAPIVolume file
                                    items:
                                      description: >-
                                        DownwardAPIVolumeFile represents information to create the file containing the
                                        pod field
                                      properties:
                                        fieldRef:
                                          description: "Required: Selects a field of the pod: only annotations, labels, name, namespace and uid are supported."
                                          properties:
                                            apiVersion:
                                              description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                              type: string
                                            fieldPath:
                                              description: Path of the field to select in the specified API version.
                                              type: string
                                          required:
                                          - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        mode:
                                          description: "Optional: mode bits used to set permissions on this file, must be an octal value between 0000 and 0777 or a decimal value between 0 and 511."
                                          format: int32
                                          type: integer
                                        path:
                                          description: "Required: Path is  the relative path name of the file to be created."
                                          type: string
                                        resourceFieldRef:
                                          description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, requests.cpu and requests.memory) are currently supported."
                                          properties:
                                            containerName:
                                              description: "Container name: required for volumes, optional for env vars"
                                              type: string
                                            divisor:
                                              anyOf:
                                              - type: integer
                                              - type: string
                                              description: Specifies the output format of the exposed resources, defaults to "1"
                                              pattern: >-
                                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              description: "Required: resource to select"
                                              type: string
                                          required:
                                          - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      required:
                                      - path
                                      type: object
                                    type: array
                                type: object
                              podCertificate:
                                description: >-
                                  Projects an auto-rotating credential bundle (private key and certificate chain)
                                  that the pod can use either as a TLS client or server.
                                properties:
                                  certificateChainPath:
                                    description: Write the certificate chain at this path in the projected volume.
                                    type: string
                                  credentialBundlePath:
                                    description: Write the credential bundle at this path in the projected volume.
                                    type: string
                                  keyPath:
                                    description: Write the key at this path in the projected volume.
                                    type: string
                                  keyType:
                                    description: The type of keypair Kubelet will generate for the pod.
                                    type: string
                                  maxExpirationSeconds:
                                    description: maxExpirationSeconds is the maximum lifetime permitted for the certificate.
                                    format: int32
                                    type: integer
                                  signerName:
                                    description: Kubelet's generated CSRs will be addressed to this signer.
                                    type: string
                                  userAnnotations:
                                    additionalProperties:
                                      type: string
                                    description: >-
                                      userAnnotations allow pod authors to pass additional information to the signer
                                      implementation.
                                    type: object
                                required:
                                - keyType
                                - signerName
                                type: object
                              secret:
                                description: secret information about the secret data to project
                                properties:
                                  items:
                                    description: >-
                                      items if unspecified, each key-value pair in the Data field of the referenced
                                      Secret will be projected into the volume as a file whose name is the key and
                                      content is the value.
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          description: key is the key to project.
                                          type: string
                                        mode:
                                          description: "mode is Optional: mode bits used to set permissions on this file."
                                          format: int32
                                          type: integer
                                        path:
                                          description: path is the relative path of the file to map the key to.
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    description: Name of the referent.
                                    type: string
                                  optional:
                                    description: optional field specify whether the Secret or its key must be defined
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              serviceAccountToken:
                                description: serviceAccountToken is information about the serviceAccountToken data to project
                                properties:
                                  audience:
                                    description: audience is the intended audience of the token.
                                    type: string
                                  expirationSeconds:
                                    description: >-
                                      expirationSeconds is the requested duration of validity of the service account
                                      token.
                                    format: int64
                                    type: integer
                                  path:
                                    description: >-
                                      path is the path relative to the mount point of the file to project the token
                                      into.
                                    type: string
                                required:
                                - path
                                type: object
                            type: object
                          type: array
                      type: object
                    quobyte:
                      description: quobyte represents a Quobyte mount on the host that shares a pod's lifetime.
                      properties:
                        group:
                          description: group to map volume access to Default is no group
                          type: string
                        readOnly:
                          description: >-
                            readOnly here will force the Quobyte volume to be mounted with read-only
                            permissions.
                          type: boolean
                        registry:
                          description: >-
                            registry represents a single or multiple Quobyte Registry services specified as
                            a string as host:port pair (multiple entries are separated with commas) which
                            acts as the central registry for volumes
                          type: string
                        tenant:
                          description: >-
                            tenant owning the given Quobyte volume in the Backend Used with dynamically
                            provisioned Quobyte volumes, value is set by the plugin
                          type: string
                        user:
                          description: user to map volume access to Defaults to serivceaccount user
                          type: string
                        volume:
                          description: volume is a string that references an already created Quobyte volume by name.
                          type: string
                      required:
                      - registry
                      - volume
                      type: object
                    rbd:
                      description: >-
                        rbd represents a Rados Block Device mount on the host that shares a pod's
                        lifetime.
                      properties:
                        fsType:
                          description: fsType is the filesystem type of the volume that you want to mount.
                          type: string
                        image:
                          description: image is the rados image name.
                          type: string
                        keyring:
                          default: /etc/ceph/keyring
                          description: keyring is the path to key ring for RBDUser.
                          type: string
                        monitors:
                          description: monitors is a collection of Ceph monitors.
                          items:
                            type: string
                          type: array
                        pool:
                          default: rbd
                          description: pool is the rados pool name.
                          type: string
                        readOnly:
                          description: readOnly here will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                        secretRef:
                          description: secretRef is name of the authentication secret for RBDUser.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          default: admin
                          description: user is the rados user name.
                          type: string
                      required:
                      - image
                      - monitors
                      type: object
                    scaleIO:
                      description: >-
                        scaleIO represents a ScaleIO persistent volume attached and mounted on
                        Kubernetes nodes.
                      properties:
                        fsType:
                          default: xfs
                          description: fsType is the filesystem type to mount.
                          type: string
                        gateway:
                          description: gateway is the host address of the ScaleIO API Gateway.
                          type: string
                        protectionDomain:
                          description: >-
                            protectionDomain is the name of the ScaleIO Protection Domain for the
                            configured storage.
                          type: string
                        readOnly:
                          description: readOnly Defaults to false (read/write).
                          type: boolean
                        secretRef:
                          description: >-
                            secretRef references to the secret for ScaleIO user and other sensitive
                            information.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        sslEnabled:
                          description: sslEnabled Flag enable/disable SSL communication with Gateway, default false
                          type: boolean
                        storageMode:
                          default: ThinProvisioned
                          description: >-
                            storageMode indicates whether the storage for a volume should be
                            ThickProvisioned or ThinProvisioned.
                          type: string
                        storagePool:
                          description: storagePool is the ScaleIO Storage Pool associated with the protection domain.
                          type: string
                        system:
                          description: system is the name of the storage system as configured in ScaleIO.
                          type: string
                        volumeName:
                          description: >-
                            volumeName is the name of a volume already created in the ScaleIO system that
                            is associated with this volume source.
                          type: string
                      required:
                      - gateway
                      - secretRef
                      - system
                      type: object
                    secret:
                      description: secret represents a secret that should populate this volume.
                      properties:
                        defaultMode:
                          description: "defaultMode is Optional: mode bits used to set permissions on created files by default."
                          format: int32
                          type: integer
                        items:
                          description: >-
                            items If unspecified, each key-value pair in the Data field of the referenced
                            Secret will be projected into the volume as a file whose name is the key and
                            content is the value.
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                description: key is the key to project.
                                type: string
                              mode:
                                description: "mode is Optional: mode bits used to set permissions on this file."
                                format: int32
                                type: integer
                              path:
                                description: path is the relative path of the file to map the key to.
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        optional:
                          description: optional field specify whether the Secret or its keys must be defined
                          type: boolean
                        secretName:
                          description: secretName is the name of the secret in the pod's namespace to use.
                          type: string
                      type: object
                    storageos:
                      description: >-
                        storageOS represents a StorageOS volume attached and mounted on Kubernetes
                        nodes.
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        secretRef:
                          description: >-
                            secretRef specifies the secret to use for obtaining the StorageOS API
                            credentials.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeName:
                          description: volumeName is the human-readable name of the StorageOS volume.
                          type: string
                        volumeNamespace:
                          description: volumeNamespace specifies the scope of the volume within StorageOS.
                          type: string
                      type: object
                    vsphereVolume:
                      description: >-
                        vsphereVolume represents a vSphere volume attached and mounted on kubelets host
                        machine.
                      properties:
                        fsType:
                          description: fsType is filesystem type to mount.
                          type: string
                        storagePolicyID:
                          description: >-
                            storagePolicyID is the storage Policy Based Management (SPBM) profile ID
                            associated with the StoragePolicyName.
                          type: string
                        storagePolicyName:
                          description: storagePolicyName is the storage Policy Based Management (SPBM) profile name.
                          type: string
                        volumePath:
                          description: volumePath is the path that identifies vSphere volume vmdk
                          type: string
                      required:
                      - volumePath
                      type: object
                  required:
                  - name
                  type: object
                type: array
              monitoring:
                description: >-
                  Collects metrics of API server, scheduler, controller manager and etcd in
                  sidecars, and serves them on port 8090.
                properties:
                  enabled:
                    description: Whether the sidecars run.
                    type: boolean
                  prometheusImage:
                    default: quay.io/k0sproject/prometheus:v2.44.0
                    description: Image of Prometheus. Default `quay.io/k0sproject/prometheus:v2.44.0`.
                    type: string
                  proxyImage:
                    default: nginx:1.19.10
                    description: Image of the proxy in front of it. Default `nginx:1.19.10`.
                    type: string
                required:
                - enabled
                type: object
              mounts:
                description: |-
                  Additional volumes of the control plane pods. A changed ConfigMap or Secret restarts no pod, and the API server
                  reads most files only when it starts, so set the annotation `k0smotron.io/restart-at` afterwards. For an audit
                  policy, use `audit`.
                items:
                  description: A volume that is mounted into the control plane pods.
                  properties:
                    awsElasticBlockStore:
                      description: "awsElasticBlockStore represents an AWS Disk resource that is attached to a kubelet's host machine and then exposed to the pod. Deprecated: AWSElasticBlockStore is deprecated. All operations for the in-tree awsElasticBlockStore type are redirected to the ebs.csi.aws.com CSI driver. More info: https://kubernetes.io/docs/concepts/storage/volumes#awselasticblockstore"
                      properties:
                        fsType:
                          description: fsType is the filesystem type of the volume that you want to mount.
                          type: string
                        partition:
                          description: partition is the partition in the volume that you want to mount.
                          format: int32
                          type: integer
                        readOnly:
                          description: readOnly value true will force the readOnly setting in VolumeMounts.
                          type: boolean
                        volumeID:
                          description: >-
                            volumeID is unique ID of the persistent disk resource in AWS (Amazon EBS
                            volume).
                          type: string
                      required:
                      - volumeID
                      type: object
                    azureDisk:
                      description: "azureDisk represents an Azure Data Disk mount on the host and bind mount to the pod. Deprecated: AzureDisk is deprecated. All operations for the in-tree azureDisk type are redirected to the disk.csi.azure.com CSI driver."
                      properties:
                        cachingMode:
                          description: "cachingMode is the Host Caching mode: None, Read Only, Read Write."
                          type: string
                        diskName:
                          description: diskName is the Name of the data disk in the blob storage
                          type: string
                        diskURI:
                          description: diskURI is the URI of data disk in the blob storage
                          type: string
                        fsType:
                          default: ext4
                          description: fsType is Filesystem type to mount.
                          type: string
                        kind:
                          description: "kind expected values are Shared: multiple blob disks per storage account  Dedicated: single blob disk per storage account  Managed: azure managed data disk (only in managed availability set)."
                          type: string
                        readOnly:
                          default: false
                          description: readOnly Defaults to false (read/write).
                          type: boolean
                      required:
                      - diskName
                      - diskURI
                      type: object
                    azureFile:
                      description: "azureFile represents an Azure File Service mount on the host and bind mount to the pod. Deprecated: AzureFile is deprecated. All operations for the in-tree azureFile type are redirected to the file.csi.azure.com CSI driver."
                      properties:
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        secretName:
                          description: >-
                            secretName is the  name of secret that contains Azure Storage Account Name and
                            Key
                          type: string
                        shareName:
                          description: shareName is the azure share Name
                          type: string
                      required:
                      - secretName
                      - shareName
                      type: object
                    cephfs:
                      description: "cephFS represents a Ceph FS mount on the host that shares a pod's lifetime. Deprecated: CephFS is deprecated and the in-tree cephfs type is no longer supported."
                      properties:
                        monitors:
                          description: "monitors is Required: Monitors is a collection of Ceph monitors More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                          items:
                            type: string
                          type: array
                        path:
                          description: "path is Optional: Used as the mounted root, rather than the full Ceph tree, default is /"
                          type: string
                        readOnly:
                          description: "readOnly is Optional: Defaults to false (read/write)."
                          type: boolean
                        secretFile:
                          description: "secretFile is Optional: SecretFile is the path to key ring for User, default is /etc/ceph/user.secret More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                          type: string
                        secretRef:
                          description: "secretRef is Optional: SecretRef is reference to the authentication secret for User, default is empty."
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          description: "user is optional: User is the rados user name, default is admin More info: https://examples.k8s.io/volumes/cephfs/README.md#how-to-use-it"
                          type: string
                      required:
                      - monitors
                      type: object
                    cinder:
                      description: "cinder represents a cinder volume attached and mounted on kubelets host machine. Deprecated: Cinder is deprecated. All operations for the in-tree cinder type are redirected to the cinder.csi.openstack.org CSI driver. More info: https://examples.k8s.io/mysql-cinder-pd/README.md"
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        secretRef:
                          description: "secretRef is optional: points to a secret object containing parameters used to connect to OpenStack."
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeID:
                          description: volumeID used to identify the volume in cinder.
                          type: string
                      required:
                      - volumeID
                      type: object
                    configMap:
                      description: configMap represents a configMap that should populate this volume
                      properties:
                        defaultMode:
                          description: "defaultMode is optional: mode bits used to set permissions on created files by default."
                          format: int32
                          type: integer
                        items:
                          description: >-
                            items if unspecified, each key-value pair in the Data field of the referenced
                            ConfigMap will be projected into the volume as a file whose name is the key and
                            content is the value.
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                description: key is the key to project.
                                type: string
                              mode:
                                description: "mode is Optional: mode bits used to set permissions on this file."
                                format: int32
                                type: integer
                              path:
                                description: path is the relative path of the file to map the key to.
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        name:
                          default: ""
                          description: Name of the referent.
                          type: string
                        optional:
                          description: optional specify whether the ConfigMap or its keys must be defined
                          type: boolean
                      type: object
                      x-kubernetes-map-type: atomic
                    csi:
                      description: >-
                        csi (Container Storage Interface) represents ephemeral storage that is handled
                        by certain external CSI drivers.
                      properties:
                        driver:
                          description: driver is the name of the CSI driver that handles this volume.
                          type: string
                        fsType:
                          description: fsType to mount.
                          type: string
                        nodePublishSecretRef:
                          description: >-
                            nodePublishSecretRef is a reference to the secret object containing sensitive
                            information to pass to the CSI driver to complete the CSI NodePublishVolume and
                            NodeUnpublishVolume calls.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        readOnly:
                          description: readOnly specifies a read-only configuration for the volume.
                          type: boolean
                        volumeAttributes:
                          additionalProperties:
                            type: string
                          description: >-
                            volumeAttributes stores driver-specific properties that are passed to the CSI
                            driver.
                          type: object
                      required:
                      - driver
                      type: object
                    downwardAPI:
                      description: >-
                        downwardAPI represents downward API about the pod that should populate this
                        volume
                      properties:
                        defaultMode:
                          description: "Optional: mode bits to use on created files by default."
                          format: int32
                          type: integer
                        items:
                          description: Items is a list of downward API volume file
                          items:
                            description: >-
                              DownwardAPIVolumeFile represents information to create the file containing the
                              pod field
                            properties:
                              fieldRef:
                                description: "Required: Selects a field of the pod: only annotations, labels, name, namespace and uid are supported."
                                properties:
                                  apiVersion:
                                    description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                    type: string
                                  fieldPath:
                                    description: Path of the field to select in the specified API version.
                                    type: string
                                required:
                                - fieldPath
                                type: object
                                x-kubernetes-map-type: atomic
                              mode:
                                description: "Optional: mode bits used to set permissions on this file, must be an octal value between 0000 and 0777 or a decimal value between 0 and 511."
                                format: int32
                                type: integer
                              path:
                                description: "Required: Path is  the relative path name of the file to be created."
                                type: string
                              resourceFieldRef:
                                description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, requests.cpu and requests.memory) are currently supported."
                                properties:
                                  containerName:
                                    description: "Container name: required for volumes, optional for env vars"
                                    type: string
                                  divisor:
                                    anyOf:
                                    - type: integer
                                    - type: string
                                    description: Specifies the output format of the exposed resources, defaults to "1"
                                    pattern: >-
                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    x-kubernetes-int-or-string: true
                                  resource:
                                    description: "Required: resource to select"
                                    type: string
                                required:
                                - resource
                                type: object
                                x-kubernetes-map-type: atomic
                            required:
                            - path
                            type: object
                          type: array
                      type: object
                    emptyDir:
                      description: "emptyDir represents a temporary directory that shares a pod's lifetime. More info: https://kubernetes.io/docs/concepts/storage/volumes#emptydir"
                      properties:
                        medium:
                          description: medium represents what type of storage medium should back this directory.
                          type: string
                        sizeLimit:
                          anyOf:
                          - type: integer
                          - type: string
                          description: >-
                            sizeLimit is the total amount of local storage required for this EmptyDir
                            volume.
                          pattern: >-
                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      type: object
                    ephemeral:
                      description: |-
                        ephemeral represents a volume that is handled by a cluster storage driver. The volume's lifecycle is tied to the pod that defines it - it will be created before the pod starts, and deleted when the pod is removed.

                        Use this if: a) the volume is only needed while the pod runs, b) features of normal volumes like restoring from snapshot or capacity
                           tracking are needed,
                        c) the storage driver is specified through a storage class, and d) the storage driver supports dynamic volume provisioning through
                           a PersistentVolumeClaim (see EphemeralVolumeSource for more
                           information on the connection between this volume type
                           and PersistentVolumeClaim).

                        Use PersistentVolumeClaim or one of the vendor-specific APIs for volumes that persist for longer than the lifecycle of an individual pod.

                        Use CSI for light-weight local ephemeral volumes if the CSI driver is meant to be used that way - see the documentation of the driver for more information.

                        A pod can use both types of ephemeral volumes and persistent volumes at the same time.
                      properties:
                        volumeClaimTemplate:
                          description: Will be used to create a stand-alone PVC to provision the volume.
                          properties:
                            metadata:
                              description: >-
                                May contain labels and annotations that will be copied into the PVC when
                                creating it.
                              properties:
                                annotations:
                                  additionalProperties:
                                    type: string
                                  type: object
                                finalizers:
                                  items:
                                    type: string
                                  type: array
                                labels:
                                  additionalProperties:
                                    type: string
                                  type: object
                                name:
                                  type: string
                                namespace:
                                  type: string
                              type: object
                            spec:
                              description: The specification for the PersistentVolumeClaim.
                              properties:
                                accessModes:
                                  description: accessModes contains the desired access modes the volume should have.
                                  items:
                                    type: string
                                  type: array
                                dataSource:
                                  description: "dataSource field can be used to specify either: * An existing VolumeSnapshot object (snapshot.storage.k8s.io/VolumeSnapshot) * An existing PVC (PersistentVolumeClaim) If the provisioner or an external controller can support the specified data source, it will create a new volume based on the contents of the specified data source."
                                  properties:
                                    apiGroup:
                                      description: APIGroup is the group for the resource being referenced.
                                      type: string
                                    kind:
                                      description: Kind is the type of resource being referenced
                                      type: string
                                    name:
                                      description: Name is the name of resource being referenced
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                  x-kubernetes-map-type: atomic
                                dataSourceRef:
                                  description: >-
                                    dataSourceRef specifies the object from which to populate the volume with data,
                                    if a non-empty volume is desired.
                                  properties:
                                    apiGroup:
                                      description: APIGroup is the group for the resource being referenced.
                                      type: string
                                    kind:
                                      description: Kind is the type of resource being referenced
                                      type: string
                                    name:
                                      description: Name is the name of resource being referenced
                                      type: string
                                    namespace:
                                      description: >-
                                        Namespace is the namespace of resource being referenced Note that when a
                                        namespace is specified, a gateway.networking.k8s.io/ReferenceGrant object is required
                                        in the referent namespace to allow that namespace's owner to accept the reference.
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                resources:
                                  description: resources represents the minimum resources the volume should have.
                                  properties:
                                    limits:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      description: Limits describes the maximum amount of compute resources allowed.
                                      type: object
                                    requests:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      description: Requests describes the minimum amount of compute resources required.
                                      type: object
                                  type: object
                                selector:
                                  description: selector is a label query over volumes to consider for binding.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label selector requirements.
                                      items:
                                        description: >-
                                          A label selector requirement is a selector that contains values, a key, and an
                                          operator that relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that the selector applies to.
                                            type: string
                                          operator:
                                            description: operator represents a key's relationship to a set of values.
                                            type: string
                                          values:
                                            description: values is an array of string values.
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: matchLabels is a map of {key,value} pairs.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                storageClassName:
                                  description: storageClassName is the name of the StorageClass required by the claim.
                                  type: string
                                volumeAttributesClassName:
                                  description: >-
                                    volumeAttributesClassName may be used to set the VolumeAttributesClass used by
                                    this claim.
                                  type: string
                                volumeMode:
                                  description: volumeMode defines what type of volume is required by the claim.
                                  type: string
                                volumeName:
                                  description: volumeName is the binding reference to the PersistentVolume backing this claim.
                                  type: string
                              type: object
                          required:
                          - spec
                          type: object
                      type: object
                    fc:
                      description: >-
                        fc represents a Fibre Channel resource that is attached to a kubelet's host
                        machine and then exposed to the pod.
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        lun:
                          description: "lun is Optional: FC target lun number"
                          format: int32
                          type: integer
                        readOnly:
                          description: "readOnly is Optional: Defaults to false (read/write)."
                          type: boolean
                        targetWWNs:
                          description: "targetWWNs is Optional: FC target worldwide names (WWNs)"
                          items:
                            type: string
                          type: array
                        wwids:
                          description: "wwids Optional: FC volume world wide identifiers (wwids) Either wwids or combination of targetWWNs and lun must be set, but not both simultaneously."
                          items:
                            type: string
                          type: array
                      type: object
                    flexVolume:
                      description: "flexVolume represents a generic volume resource that is provisioned/attached using an exec based plugin. Deprecated: FlexVolume is deprecated. Consider using a CSIDriver instead."
                      properties:
                        driver:
                          description: driver is the name of the driver to use for this volume.
                          type: string
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        options:
                          additionalProperties:
                            type: string
                          description: "options is Optional: this field holds extra command options if any."
                          type: object
                        readOnly:
                          description: "readOnly is Optional: defaults to false (read/write)."
                          type: boolean
                        secretRef:
                          description: "secretRef is Optional: secretRef is reference to the secret object containing sensitive information to pass to the plugin scripts."
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                      required:
                      - driver
                      type: object
                    flocker:
                      description: "flocker represents a Flocker volume attached to a kubelet's host machine. This depends on the Flocker control service being running. Deprecated: Flocker is deprecated and the in-tree flocker type is no longer supported."
                      properties:
                        datasetName:
                          description: >-
                            datasetName is Name of the dataset stored as metadata -> name on the dataset
                            for Flocker should be considered as deprecated
                          type: string
                        datasetUUID:
                          description: datasetUUID is the UUID of the dataset.
                          type: string
                      type: object
                    gcePersistentDisk:
                      description: "gcePersistentDisk represents a GCE Disk resource that is attached to a kubelet's host machine and then exposed to the pod. Deprecated: GCEPersistentDisk is deprecated. All operations for the in-tree gcePersistentDisk type are redirected to the pd.csi.storage.gke.io CSI driver. More info: https://kubernetes.io/docs/concepts/storage/volumes#gcepersistentdisk"
                      properties:
                        fsType:
                          description: fsType is filesystem type of the volume that you want to mount.
                          type: string
                        partition:
                          description: partition is the partition in the volume that you want to mount.
                          format: int32
                          type: integer
                        pdName:
                          description: pdName is unique name of the PD resource in GCE.
                          type: string
                        readOnly:
                          description: readOnly here will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                      required:
                      - pdName
                      type: object
                    gitRepo:
                      description: "gitRepo represents a git repository at a particular revision. Deprecated: GitRepo is deprecated. To provision a container with a git repo, mount an EmptyDir into an InitContainer that clones the repo using git, then mount the EmptyDir into the Pod's container."
                      properties:
                        directory:
                          description: directory is the target directory name.
                          type: string
                        repository:
                          description: repository is the URL
                          type: string
                        revision:
                          description: revision is the commit hash for the specified revision.
                          type: string
                      required:
                      - repository
                      type: object
                    glusterfs:
                      description: "glusterfs represents a Glusterfs mount on the host that shares a pod's lifetime. Deprecated: Glusterfs is deprecated and the in-tree glusterfs type is no longer supported."
                      properties:
                        endpoints:
                          description: endpoints is the endpoint name that details Glusterfs topology.
                          type: string
                        path:
                          description: path is the Glusterfs volume path.
                          type: string
                        readOnly:
                          description: >-
                            readOnly here will force the Glusterfs volume to be mounted with read-only
                            permissions.
                          type: boolean
                      required:
                      - endpoints
                      - path
                      type: object
                    hostPath:
                      description: "hostPath represents a pre-existing file or directory on the host machine that is directly exposed to the container. This is generally used for system agents or other privileged things that are allowed to see the host machine. Most containers will NOT need this. More info: https://kubernetes.io/docs/concepts/storage/volumes#hostpath"
                      properties:
                        path:
                          description: path of the directory on the host.
                          type: string
                        type:
                          description: "type for HostPath Volume Defaults to \"\" More info: https://kubernetes.io/docs/concepts/storage/volumes#hostpath"
                          type: string
                      required:
                      - path
                      type: object
                    image:
                      description: |-
                        image represents an OCI object (a container image or artifact) pulled and mounted on the kubelet's host machine. The volume is resolved at pod startup depending on which PullPolicy value is provided:

                        - Always: the kubelet always attempts to pull the reference. Container creation will fail If the pull fails. - Never: the kubelet never pulls the reference and only uses a local image or artifact. Container creation will fail if the reference isn't present. - IfNotPresent: the kubelet pulls if the reference isn't already present on disk. Container creation will fail if the reference isn't present and the pull fails.

                        The volume gets re-resolved if the pod gets deleted and recreated, which means that new remote content will become available on pod recreation. A failure to resolve or pull the image during pod startup will block containers from starting and may add significant latency. Failures will be retried using normal volume backoff and will be reported on the pod reason and message. The types of objects that may be mounted by this volume are defined by the container runtime implementation on a host machine and at minimum must include all valid types supported by the container image field. The OCI object gets mounted in a single directory (spec.containers[*].volumeMounts.mountPath) by merging the manifest layers in the same way as for container images. The volume will be mounted read-only (ro) and non-executable files (noexec). Sub path mounts for containers are not supported (spec.containers[*].volumeMounts.subpath) before 1.33. The field spec.securityContext.fsGroupChangePolicy has no effect on this volume type.
                      properties:
                        pullPolicy:
                          description: Policy for pulling OCI objects.
                          type: string
                        reference:
                          description: "Required: Image or artifact reference to be used."
                          type: string
                      type: object
                    iscsi:
                      description: "iscsi represents an ISCSI Disk resource that is attached to a kubelet's host machine and then exposed to the pod. More info: https://kubernetes.io/docs/concepts/storage/volumes/#iscsi"
                      properties:
                        chapAuthDiscovery:
                          description: chapAuthDiscovery defines whether support iSCSI Discovery CHAP authentication
                          type: boolean
                        chapAuthSession:
                          description: chapAuthSession defines whether support iSCSI Session CHAP authentication
                          type: boolean
                        fsType:
                          description: fsType is the filesystem type of the volume that you want to mount.
                          type: string
                        initiatorName:
                          description: initiatorName is the custom iSCSI Initiator Name.
                          type: string
                        iqn:
                          description: iqn is the target iSCSI Qualified Name.
                          type: string
                        iscsiInterface:
                          default: default
                          description: iscsiInterface is the interface Name that uses an iSCSI transport.
                          type: string
                        lun:
                          description: lun represents iSCSI Target Lun number.
                          format: int32
                          type: integer
                        portals:
                          description: portals is the iSCSI Target Portal List.
                          items:
                            type: string
                          type: array
                        readOnly:
                          description: readOnly here will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                        secretRef:
                          description: secretRef is the CHAP Secret for iSCSI target and initiator authentication
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        targetPortal:
                          description: targetPortal is iSCSI Target Portal.
                          type: string
                      required:
                      - iqn
                      - lun
                      - targetPortal
                      type: object
                    nfs:
                      description: "nfs represents an NFS mount on the host that shares a pod's lifetime More info: https://kubernetes.io/docs/concepts/storage/volumes#nfs"
                      properties:
                        path:
                          description: path that is exported by the NFS server.
                          type: string
                        readOnly:
                          description: >-
                            readOnly here will force the NFS export to be mounted with read-only
                            permissions.
                          type: boolean
                        server:
                          description: server is the hostname or IP address of the NFS server.
                          type: string
                      required:
                      - path
                      - server
                      type: object
                    path:
                      description: Where the volume is mounted.
                      type: string
                    persistentVolumeClaim:
                      description: "persistentVolumeClaimVolumeSource represents a reference to a PersistentVolumeClaim in the same namespace. More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#persistentvolumeclaims"
                      properties:
                        claimName:
                          description: >-
                            claimName is the name of a PersistentVolumeClaim in the same namespace as the
                            pod using this volume.
                          type: string
                        readOnly:
                          description: readOnly Will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                      required:
                      - claimName
                      type: object
                    photonPersistentDisk:
                      description: "photonPersistentDisk represents a PhotonController persistent disk attached and mounted on kubelets host machine. Deprecated: PhotonPersistentDisk is deprecated and the in-tree photonPersistentDisk type is no longer supported."
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        pdID:
                          description: pdID is the ID that identifies Photon Controller persistent disk
                          type: string
                      required:
                      - pdID
                      type: object
                    portworxVolume:
                      description: "portworxVolume represents a portworx volume attached and mounted on kubelets host machine. Deprecated: PortworxVolume is deprecated. All operations for the in-tree portworxVolume type are redirected to the pxd.portworx.com CSI driver when the CSIMigrationPortworx feature-gate is on."
                      properties:
                        fsType:
                          description: >-
                            fSType represents the filesystem type to mount Must be a filesystem type
                            supported by the host operating system.
                          type: string
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        volumeID:
                          description: volumeID uniquely identifies a Portworx volume
                          type: string
                      required:
                      - volumeID
                      type: object
                    projected:
                      description: projected items for all in one resources secrets, configmaps, and downward API
                      properties:
                        defaultMode:
                          description: >-
                            defaultMode are the mode bits used to set permissions on created files by
                            default.
                          format: int32
                          type: integer
                        sources:
                          description: sources is the list of volume projections.
                          items:
                            description: Projection that may be projected along with other supported volume types.
                            properties:
                              clusterTrustBundle:
                                description: >-
                                  ClusterTrustBundle allows a pod to access the `.spec.trustBundle` field of
                                  ClusterTrustBundle objects in an auto-updating file.
                                properties:
                                  labelSelector:
                                    description: Select all ClusterTrustBundles that match this label selector.
                                    properties:
                                      matchExpressions:
                                        description: matchExpressions is a list of label selector requirements.
                                        items:
                                          description: >-
                                            A label selector requirement is a selector that contains values, a key, and an
                                            operator that relates the key and values.
                                          properties:
                                            key:
                                              description: key is the label key that the selector applies to.
                                              type: string
                                            operator:
                                              description: operator represents a key's relationship to a set of values.
                                              type: string
                                            values:
                                              description: values is an array of string values.
                                              items:
                                                type: string
                                              type: array
                                          required:
                                          - key
                                          - operator
                                          type: object
                                        type: array
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        description: matchLabels is a map of {key,value} pairs.
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  name:
                                    description: Select a single ClusterTrustBundle by object name.
                                    type: string
                                  optional:
                                    description: >-
                                      If true, don't block pod startup if the referenced ClusterTrustBundle(s) aren't
                                      available.
                                    type: boolean
                                  path:
                                    description: Relative path from the volume root to write the bundle.
                                    type: string
                                  signerName:
                                    description: Select all ClusterTrustBundles that match this signer name.
                                    type: string
                                required:
                                - path
                                type: object
                              configMap:
                                description: configMap information about the configMap data to project
                                properties:
                                  items:
                                    description: >-
                                      items if unspecified, each key-value pair in the Data field of the referenced
                                      ConfigMap will be projected into the volume as a file whose name is the key and
                                      content is the value.
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          description: key is the key to project.
                                          type: string
                                        mode:
                                          description: "mode is Optional: mode bits used to set permissions on this file."
                                          format: int32
                                          type: integer
                                        path:
                                          description: path is the relative path of the file to map the key to.
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    description: Name of the referent.
                                    type: string
                                  optional:
                                    description: optional specify whether the ConfigMap or its keys must be defined
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              downwardAPI:
                                description: downwardAPI information about the downwardAPI data to project
                                properties:
                                  items:
                                    description: Items is a list of DownwardAPIVolume file
                                    items:
                                      description: >-
                                        DownwardAPIVolumeFile represents information to create the file containing the
                                        pod field
                                      properties:
                                        fieldRef:
                                          description: "Required: Selects a field of the pod: only annotations, labels, name, namespace and uid are supported."
                                          properties:
                                            apiVersion:
                                              description: Version of the schema the FieldPath is written in terms of, defaults to "v1".
                                              type: string
                                            fieldPath:
                                              description: Path of the field to select in the specified API version.
                                              type: string
                                          required:
                                          - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        mode:
                                          description: "Optional: mode bits used to set permissions on this file, must be an octal value between 0000 and 0777 or a decimal value between 0 and 511."
                                          format: int32
                                          type: integer
                                        path:
                                          description: "Required: Path is  the relative path name of the file to be created."
                                          type: string
                                        resourceFieldRef:
                                          description: "Selects a resource of the container: only resources limits and requests (limits.cpu, limits.memory, requests.cpu and requests.memory) are currently supported."
                                          properties:
                                            containerName:
                                              description: "Container name: required for volumes, optional for env vars"
                                              type: string
                                            divisor:
                                              anyOf:
                                              - type: integer
                                              - type: string
                                              description: Specifies the output format of the exposed resources, defaults to "1"
                                              pattern: >-
                                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              description: "Required: resource to select"
                                              type: string
                                          required:
                                          - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      required:
                                      - path
                                      type: object
                                    type: array
                                type: object
                              podCertificate:
                                description: >-
                                  Projects an auto-rotating credential bundle (private key and certificate chain)
                                  that the pod can use either as a TLS client or server.
                                properties:
                                  certificateChainPath:
                                    description: Write the certificate chain at this path in the projected volume.
                                    type: string
                                  credentialBundlePath:
                                    description: Write the credential bundle at this path in the projected volume.
                                    type: string
                                  keyPath:
                                    description: Write the key at this path in the projected volume.
                                    type: string
                                  keyType:
                                    description: The type of keypair Kubelet will generate for the pod.
                                    type: string
                                  maxExpirationSeconds:
                                    description: maxExpirationSeconds is the maximum lifetime permitted for the certificate.
                                    format: int32
                                    type: integer
                                  signerName:
                                    description: Kubelet's generated CSRs will be addressed to this signer.
                                    type: string
                                  userAnnotations:
                                    additionalProperties:
                                      type: string
                                    description: >-
                                      userAnnotations allow pod authors to pass additional information to the signer
                                      implementation.
                                    type: object
                                required:
                                - keyType
                                - signerName
                                type: object
                              secret:
                                description: secret information about the secret data to project
                                properties:
                                  items:
                                    description: >-
                                      items if unspecified, each key-value pair in the Data field of the referenced
                                      Secret will be projected into the volume as a file whose name is the key and
                                      content is the value.
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          description: key is the key to project.
                                          type: string
                                        mode:
                                          description: "mode is Optional: mode bits used to set permissions on this file."
                                          format: int32
                                          type: integer
                                        path:
                                          description: path is the relative path of the file to map the key to.
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    description: Name of the referent.
                                    type: string
                                  optional:
                                    description: optional field specify whether the Secret or its key must be defined
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              serviceAccountToken:
                                description: serviceAccountToken is information about the serviceAccountToken data to project
                                properties:
                                  audience:
                                    description: audience is the intended audience of the token.
                                    type: string
                                  expirationSeconds:
                                    description: >-
                                      expirationSeconds is the requested duration of validity of the service account
                                      token.
                                    format: int64
                                    type: integer
                                  path:
                                    description: >-
                                      path is the path relative to the mount point of the file to project the token
                                      into.
                                    type: string
                                required:
                                - path
                                type: object
                            type: object
                          type: array
                      type: object
                    quobyte:
                      description: "quobyte represents a Quobyte mount on the host that shares a pod's lifetime. Deprecated: Quobyte is deprecated and the in-tree quobyte type is no longer supported."
                      properties:
                        group:
                          description: group to map volume access to Default is no group
                          type: string
                        readOnly:
                          description: >-
                            readOnly here will force the Quobyte volume to be mounted with read-only
                            permissions.
                          type: boolean
                        registry:
                          description: >-
                            registry represents a single or multiple Quobyte Registry services specified as
                            a string as host:port pair (multiple entries are separated with commas) which
                            acts as the central registry for volumes
                          type: string
                        tenant:
                          description: >-
                            tenant owning the given Quobyte volume in the Backend Used with dynamically
                            provisioned Quobyte volumes, value is set by the plugin
                          type: string
                        user:
                          description: user to map volume access to Defaults to serivceaccount user
                          type: string
                        volume:
                          description: volume is a string that references an already created Quobyte volume by name.
                          type: string
                      required:
                      - registry
                      - volume
                      type: object
                    rbd:
                      description: "rbd represents a Rados Block Device mount on the host that shares a pod's lifetime. Deprecated: RBD is deprecated and the in-tree rbd type is no longer supported."
                      properties:
                        fsType:
                          description: fsType is the filesystem type of the volume that you want to mount.
                          type: string
                        image:
                          description: image is the rados image name.
                          type: string
                        keyring:
                          default: /etc/ceph/keyring
                          description: keyring is the path to key ring for RBDUser.
                          type: string
                        monitors:
                          description: monitors is a collection of Ceph monitors.
                          items:
                            type: string
                          type: array
                        pool:
                          default: rbd
                          description: pool is the rados pool name.
                          type: string
                        readOnly:
                          description: readOnly here will force the ReadOnly setting in VolumeMounts.
                          type: boolean
                        secretRef:
                          description: secretRef is name of the authentication secret for RBDUser.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          default: admin
                          description: user is the rados user name.
                          type: string
                      required:
                      - image
                      - monitors
                      type: object
                    readOnly:
                      description: >-
                        Whether the volume is mounted read-only. ConfigMaps and Secrets always are.
                        Default false.
                      type: boolean
                    scaleIO:
                      description: "scaleIO represents a ScaleIO persistent volume attached and mounted on Kubernetes nodes. Deprecated: ScaleIO is deprecated and the in-tree scaleIO type is no longer supported."
                      properties:
                        fsType:
                          default: xfs
                          description: fsType is the filesystem type to mount.
                          type: string
                        gateway:
                          description: gateway is the host address of the ScaleIO API Gateway.
                          type: string
                        protectionDomain:
                          description: >-
                            protectionDomain is the name of the ScaleIO Protection Domain for the
                            configured storage.
                          type: string
                        readOnly:
                          description: readOnly Defaults to false (read/write).
                          type: boolean
                        secretRef:
                          description: >-
                            secretRef references to the secret for ScaleIO user and other sensitive
                            information.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        sslEnabled:
                          description: sslEnabled Flag enable/disable SSL communication with Gateway, default false
                          type: boolean
                        storageMode:
                          default: ThinProvisioned
                          description: >-
                            storageMode indicates whether the storage for a volume should be
                            ThickProvisioned or ThinProvisioned.
                          type: string
                        storagePool:
                          description: storagePool is the ScaleIO Storage Pool associated with the protection domain.
                          type: string
                        system:
                          description: system is the name of the storage system as configured in ScaleIO.
                          type: string
                        volumeName:
                          description: >-
                            volumeName is the name of a volume already created in the ScaleIO system that
                            is associated with this volume source.
                          type: string
                      required:
                      - gateway
                      - secretRef
                      - system
                      type: object
                    secret:
                      description: "secret represents a secret that should populate this volume. More info: https://kubernetes.io/docs/concepts/storage/volumes#secret"
                      properties:
                        defaultMode:
                          description: "defaultMode is Optional: mode bits used to set permissions on created files by default."
                          format: int32
                          type: integer
                        items:
                          description: >-
                            items If unspecified, each key-value pair in the Data field of the referenced
                            Secret will be projected into the volume as a file whose name is the key and
                            content is the value.
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                description: key is the key to project.
                                type: string
                              mode:
                                description: "mode is Optional: mode bits used to set permissions on this file."
                                format: int32
                                type: integer
                              path:
                                description: path is the relative path of the file to map the key to.
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        optional:
                          description: optional field specify whether the Secret or its keys must be defined
                          type: boolean
                        secretName:
                          description: secretName is the name of the secret in the pod's namespace to use.
                          type: string
                      type: object
                    storageos:
                      description: "storageOS represents a StorageOS volume attached and mounted on Kubernetes nodes. Deprecated: StorageOS is deprecated and the in-tree storageos type is no longer supported."
                      properties:
                        fsType:
                          description: fsType is the filesystem type to mount.
                          type: string
                        readOnly:
                          description: readOnly defaults to false (read/write).
                          type: boolean
                        secretRef:
                          description: >-
                            secretRef specifies the secret to use for obtaining the StorageOS API
                            credentials.
                          properties:
                            name:
                              default: ""
                              description: Name of the referent.
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeName:
                          description: volumeName is the human-readable name of the StorageOS volume.
                          type: string
                        volumeNamespace:
                          description: volumeNamespace specifies the scope of the volume within StorageOS.
                          type: string
                      type: object
                    vsphereVolume:
                      description: "vsphereVolume represents a vSphere volume attached and mounted on kubelets host machine. Deprecated: VsphereVolume is deprecated. All operations for the in-tree vsphereVolume type are redirected to the csi.vsphere.vmware.com CSI driver."
                      properties:
                        fsType:
                          description: fsType is filesystem type to mount.
                          type: string
                        storagePolicyID:
                          description: >-
                            storagePolicyID is the storage Policy Based Management (SPBM) profile ID
                            associated with the StoragePolicyName.
                          type: string
                        storagePolicyName:
                          description: storagePolicyName is the storage Policy Based Management (SPBM) profile name.
                          type: string
                        volumePath:
                          description: volumePath is the path that identifies vSphere volume vmdk
                          type: string
                      required:
                      - volumePath
                      type: object
                  required:
                  - path
                  type: object
                type: array
              networkPolicy:
                description: NetworkPolicies that limit who connects to control plane and etcd pods.
                properties:
                  apiFrom:
                    description: |-
                      Peers that may connect to the API and to konnectivity, besides the managers of k0smotron and Cluster API. Workers and an
                      ingress controller must be among them. Node ports and many load balancers hide the address of the client, unless
                      `service.externalTrafficPolicy` is `Local`; Cluster API then needs the addresses of its nodes here. Default: all.
                    items:
                      description: NetworkPolicyPeer describes a peer to allow traffic to/from.
                      properties:
                        ipBlock:
                          description: ipBlock defines policy on a particular IPBlock.
                          properties:
                            cidr:
                              description: >-
                                cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24"
                                or "2001:db8::/64"
                              type: string
                            except:
                              description: >-
                                except is a slice of CIDRs that should not be included within an IPBlock Valid
                                examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected
                                if they are outside the cidr range
                              items:
                                type: string
                              type: array
                          required:
                          - cidr
                          type: object
                        namespaceSelector:
                          description: namespaceSelector selects namespaces using cluster-scoped labels.
                          properties:
                            matchExpressions:
                              description: matchExpressions is a list of label selector requirements.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: operator represents a key's relationship to a set of values.
                                    type: string
                                  values:
                                    description: values is an array of string values.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: matchLabels is a map of {key,value} pairs.
                              type: object
                          type: object
                          x-kubernetes-map-type: atomic
                        podSelector:
                          description: podSelector is a label selector which selects pods.
                          properties:
                            matchExpressions:
                              description: matchExpressions is a list of label selector requirements.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: operator represents a key's relationship to a set of values.
                                    type: string
                                  values:
                                    description: values is an array of string values.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: matchLabels is a map of {key,value} pairs.
                              type: object
                          type: object
                          x-kubernetes-map-type: atomic
                      type: object
                    type: array
                  enabled:
                    description: Whether they are created. Default false.
                    type: boolean
                type: object
              patches:
                description: Patches for generated objects. They are applied last, in this order.
                items:
                  description: A patch for generated objects.
                  properties:
                    patch:
                      description: The patch.
                      properties:
                        content:
                          description: The patch, in YAML or JSON.
                          type: string
                        type:
                          description: "`json` (RFC 6902), `merge` (RFC 7386) or `strategic`."
                          enum:
                          - json
                          - strategic
                          - merge
                          type: string
                      required:
                      - type
                      - content
                      type: object
                    target:
                      description: The objects to patch.
                      properties:
                        component:
                          description: >-
                            Value of its label `app.kubernetes.io/component`, e.g. `control-plane` or
                            `etcd`.
                          type: string
                        kind:
                          description: Kind of the object, e.g. `StatefulSet`.
                          type: string
                      required:
                      - kind
                      - component
                      type: object
                  required:
                  - target
                  - patch
                  type: object
                type: array
              persistence:
                description: |-
                  The data volume of the control plane pods. Default: a PVC if it holds sqlite and the cluster has no time to
                  live, and otherwise an emptyDir, whose data is lost when the pod is deleted.
                properties:
                  autoDeletePVCs:
                    default: false
                    description: "Whether the PVCs are deleted together with this object. Default false: they stay."
                    type: boolean
                  hostPath:
                    description: Directory of the node, for type `hostPath`.
                    type: string
                  maxSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      The PVC with sqlite doubles by itself, up to this size, whenever the database has used half of its space. Default `7Gi`.
                      Its storage class must allow expansion. Has no effect with other storage.
                    pattern: >-
                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  persistentVolumeClaim:
                    description: |-
                      Template for the PVC of each pod, for type `pvc`. Its name defaults to `kmc-<name>`. Without `type`, the default is
                      1Gi of the default storage class, or 4Gi if that class cannot expand volumes.
                    properties:
                      apiVersion:
                        description: APIVersion defines the versioned schema of this representation of an object.
                        type: string
                      kind:
                        description: Kind is a string value representing the REST resource this object represents.
                        type: string
                      metadata:
                        description: Standard object's metadata.
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            type: object
                          finalizers:
                            items:
                              type: string
                            type: array
                          labels:
                            additionalProperties:
                              type: string
                            type: object
                          name:
                            type: string
                          namespace:
                            type: string
                        type: object
                      spec:
                        description: spec defines the desired characteristics of a volume requested by a pod author.
                        properties:
                          accessModes:
                            description: accessModes contains the desired access modes the volume should have.
                            items:
                              type: string
                            type: array
                          dataSource:
                            description: "dataSource field can be used to specify either: * An existing VolumeSnapshot object (snapshot.storage.k8s.io/VolumeSnapshot) * An existing PVC (PersistentVolumeClaim) If the provisioner or an external controller can support the specified data source, it will create a new volume based on the contents of the specified data source."
                            properties:
                              apiGroup:
                                description: APIGroup is the group for the resource being referenced.
                                type: string
                              kind:
                                description: Kind is the type of resource being referenced
                                type: string
                              name:
                                description: Name is the name of resource being referenced
                                type: string
                            required:
                            - kind
                            - name
                            type: object
                            x-kubernetes-map-type: atomic
                          dataSourceRef:
                            description: >-
                              dataSourceRef specifies the object from which to populate the volume with data,
                              if a non-empty volume is desired.
                            properties:
                              apiGroup:
                                description: APIGroup is the group for the resource being referenced.
                                type: string
                              kind:
                                description: Kind is the type of resource being referenced
                                type: string
                              name:
                                description: Name is the name of resource being referenced
                                type: string
                              namespace:
                                description: >-
                                  Namespace is the namespace of resource being referenced Note that when a
                                  namespace is specified, a gateway.networking.k8s.io/ReferenceGrant object is required
                                  in the referent namespace to allow that namespace's owner to accept the reference.
                                type: string
                            required:
                            - kind
                            - name
                            type: object
                          resources:
                            description: resources represents the minimum resources the volume should have.
                            properties:
                              limits:
                                additionalProperties:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  pattern: >-
                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                                description: Limits describes the maximum amount of compute resources allowed.
                                type: object
                              requests:
                                additionalProperties:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  pattern: >-
                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                                description: Requests describes the minimum amount of compute resources required.
                                type: object
                            type: object
                          selector:
                            description: selector is a label query over volumes to consider for binding.
                            properties:
                              matchExpressions:
                                description: matchExpressions is a list of label selector requirements.
                                items:
                                  description: >-
                                    A label selector requirement is a selector that contains values, a key, and an
                                    operator that relates the key and values.
                                  properties:
                                    key:
                                      description: key is the label key that the selector applies to.
                                      type: string
                                    operator:
                                      description: operator represents a key's relationship to a set of values.
                                      type: string
                                    values:
                                      description: values is an array of string values.
                                      items:
                                        type: string
                                      type: array
                                  required:
                                  - key
                                  - operator
                                  type: object
                                type: array
                              matchLabels:
                                additionalProperties:
                                  type: string
                                description: matchLabels is a map of {key,value} pairs.
                                type: object
                            type: object
                            x-kubernetes-map-type: atomic
                          storageClassName:
                            description: storageClassName is the name of the StorageClass required by the claim.
                            type: string
                          volumeAttributesClassName:
                            description: >-
                              volumeAttributesClassName may be used to set the VolumeAttributesClass used by
                              this claim.
                            type: string
                          volumeMode:
                            description: volumeMode defines what type of volume is required by the claim.
                            type: string
                          volumeName:
                            description: volumeName is the binding reference to the PersistentVolume backing this claim.
                            type: string
                        type: object
                      status:
                        description: status represents the current information/status of a persistent volume claim.
                        properties:
                          accessModes:
                            description: accessModes contains the actual access modes the volume backing the PVC has.
                            items:
                              type: string
                            type: array
                          allocatedResourceStatuses:
                            additionalProperties:
                              type: string
                            description: >-
                              allocatedResourceStatuses stores status of resource being resized for the given
                              PVC.
                            type: object
                          allocatedResources:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: >-
                              allocatedResources tracks the resources allocated to a PVC including its
                              capacity.
                            type: object
                          capacity:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: capacity represents the actual resources of the underlying volume.
                            type: object
                          conditions:
                            description: conditions is the current Condition of persistent volume claim.
                            items:
                              description: PersistentVolumeClaimCondition contains details about state of pvc
                              properties:
                                lastProbeTime:
                                  description: lastProbeTime is the time we probed the condition.
                                  format: date-time
                                  type: string
                                lastTransitionTime:
                                  description: >-
                                    lastTransitionTime is the time the condition transitioned from one status to
                                    another.
                                  format: date-time
                                  type: string
                                message:
                                  description: message is the human-readable message indicating details about last transition.
                                  type: string
                                reason:
                                  description: >-
                                    reason is a unique, this should be a short, machine understandable string that
                                    gives the reason for condition's last transition.
                                  type: string
                                status:
                                  description: Status is the status of the condition.
                                  type: string
                                type:
                                  description: Type is the type of the condition.
                                  type: string
                              required:
                              - status
                              - type
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                            - type
                            x-kubernetes-list-type: map
                          currentVolumeAttributesClassName:
                            description: >-
                              currentVolumeAttributesClassName is the current name of the
                              VolumeAttributesClass the PVC is using.
                            type: string
                          modifyVolumeStatus:
                            description: >-
                              ModifyVolumeStatus represents the status object of ControllerModifyVolume
                              operation.
                            properties:
                              status:
                                description: status is the status of the ControllerModifyVolume operation.
                                type: string
                              targetVolumeAttributesClassName:
                                description: >-
                                  targetVolumeAttributesClassName is the name of the VolumeAttributesClass the
                                  PVC currently being reconciled
                                type: string
                            required:
                            - status
                            type: object
                          phase:
                            description: phase represents the current phase of PersistentVolumeClaim.
                            type: string
                        type: object
                    type: object
                  type:
                    description: |-
                      `pvc`: a PVC for each pod, created from `persistentVolumeClaim`. `emptyDir`: its content ends with the pod. `hostPath`: a
                      directory of the node. Default: `pvc` for a new cluster with sqlite and no time to live, else `emptyDir`. An existing
                      cluster keeps its volume.
                    type: string
                    x-kubernetes-validations:
                    - message: persistence.type must be emptyDir, hostPath or pvc
                      rule: self in ['', 'emptyDir', 'hostPath', 'pvc']
                type: object
                x-kubernetes-validations:
                - message: persistence.type pvc requires persistence.persistentVolumeClaim
                  rule: "!has(self.type) || self.type != 'pvc' || has(self.persistentVolumeClaim)"
                - message: persistence.type hostPath requires an absolute path in persistence.hostPath
                  rule: "!has(self.type) || self.type != 'hostPath' || (has(self.hostPath) && self.hostPath.startsWith('/'))"
              podDisruptionBudget:
                description: PodDisruptionBudgets for control plane and etcd pods.
                properties:
                  enabled:
                    description: |-
                      Whether they are created. Default: for each StatefulSet with more than one replica, and for the only copy of
                      the data if that cannot leave its node.
                    type: boolean
                type: object
              podSecurity:
                description: |-
                  The Pod Security level that all pods and Jobs pass. `Restricted` runs them as one user that is not root: the one
                  that OpenShift assigns to the namespace, or else 65532. It needs k0s 1.36 or later, the image with shared binaries,
                  and volumes that honour `fsGroup`. A change restarts the pods. Default `Baseline`.
                enum:
                - Baseline
                - Restricted
                type: string
              podTemplate:
                description: |-
                  Part of a pod template that is merged into the control plane pods: priority class, affinity, tolerations, node
                  selector, security context, pull secrets, sidecars.
                properties:
                  metadata:
                    description: Labels and annotations of the pods.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to set.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to set.
                        type: object
                    type: object
                  spec:
                    description: "A partial PodSpec. It is merged as a strategic merge patch: containers and volumes are matched by name."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
              remoteHostCluster:
                description: >-
                  Runs the pods in another cluster, in the namespace of the same name. It cannot
                  be added or removed later.
                properties:
                  kubeconfigRef:
                    description: The Secret with the kubeconfig of that cluster.
                    properties:
                      key:
                        default: value
                        description: Key in the Secret. Default `value`.
                        type: string
                      name:
                        description: Name of the Secret.
                        type: string
                      namespace:
                        description: |-
                          Namespace of the Secret. If it is not the namespace of this object, the Secret must allow the use by the
                          annotation `k0smotron.io/allow-use-from`.
                        type: string
                    required:
                    - name
                    - namespace
                    type: object
                type: object
              replicas:
                default: 1
                description: |-
                  Number of control plane pods. Default 1. With storage `kine` more than 1 requires a data source, because each
                  pod would otherwise have its own database. For the number of etcd members see `storage.etcd.replicas`.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: replicas must not be negative
                  rule: self >= 0
              resources:
                description: Resources of the container `controller`.
                properties:
                  claims:
                    description: >-
                      Claims lists the names of resources, defined in spec.resourceClaims, that are
                      used by this container.
                    items:
                      description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                      properties:
                        name:
                          description: >-
                            Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                            where this field is used.
                          type: string
                        request:
                          description: Request is the name chosen for a request in the referenced claim.
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  limits:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: >-
                        ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    description: Limits describes the maximum amount of compute resources allowed.
                    type: object
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: >-
                        ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    description: Requests describes the minimum amount of compute resources required.
                    type: object
                type: object
              restore:
                description: |-
                  The Snapshot from which a new cluster starts. A cluster that has served is restored only after the annotation
                  `k0smotron.io/reinitialize` is set to the value that the condition `Restoring` shows.
                properties:
                  snapshot:
                    description: Name of a Snapshot in this namespace.
                    type: string
                type: object
              rollout:
                description: How changes reach the pods.
                properties:
                  after:
                    description: >-
                      Control plane pods that are older than this time are restarted once it has
                      passed, one at a time.
                    format: date-time
                    type: string
                  progressDeadlineSeconds:
                    description: >-
                      Seconds that a pod of a new revision has to become Ready. After that the
                      rollout stops. Default 600.
                    format: int32
                    minimum: 1.0
                    type: integer
                  surge:
                    description: |-
                      Whether a control plane with a single replica gets a second one while the first is restarted. By default it
                      does for a changed pod template, if there is room. Not possible with sqlite, NATS in the pods or a hostPath.
                    type: boolean
                  window:
                    description: |-
                      When pods may be restarted for other reasons than a repair, a new address, or certificates that expire within
                      15 days. Default: always.
                    properties:
                      durationMinutes:
                        description: Minutes for which the window stays open.
                        format: int32
                        minimum: 1.0
                        type: integer
                      schedule:
                        description: When the window opens, as for a CronJob.
                        minLength: 1
                        type: string
                      timeZone:
                        description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                        type: string
                    required:
                    - schedule
                    - durationMinutes
                    type: object
                type: object
              secretsEncryption:
                description: >-
                  Encrypts the cluster's Secrets at rest, with keys in the Secret
                  `<cluster>-encryption`. It cannot be removed.
                properties:
                  keyGeneration:
                    default: 1
                    description: Raise it to rotate the key. It cannot be lowered. Default 1.
                    format: int32
                    minimum: 1.0
                    type: integer
                type: object
              service:
                default:
                  apiPort: 30443
                  konnectivityPort: 30132
                  type: ClusterIP
                description: "The Service in front of the control plane pods. Default: type `ClusterIP` with the ports 30443 and 30132."
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations of the Service, e.g. to configure a load balancer.
                    type: object
                  apiPort:
                    default: 30443
                    description: Port of the API. With type `NodePort` it is the node port, too. Default 30443.
                    type: integer
                    x-kubernetes-validations:
                    - message: apiPort must be between 1 and 65535
                      rule: self >= 0 && self <= 65535
                  externalTrafficPolicy:
                    description: |-
                      `Local` keeps the client's address and sends traffic only to nodes that run a control plane pod. Default:
                      `Cluster`, the default of Kubernetes.
                    enum:
                    - Cluster
                    - Local
                    type: string
                  ipFamilies:
                    description: "Address families of the Service. Default: chosen by Kubernetes."
                    items:
                      description: An address family.
                      enum:
                      - IPv4
                      - IPv6
                      type: string
                    maxItems: 2
                    type: array
                  ipFamilyPolicy:
                    description: "Whether the Service has one or two address families. Default: chosen by Kubernetes."
                    enum:
                    - SingleStack
                    - PreferDualStack
                    - RequireDualStack
                    type: string
                  konnectivityPort:
                    default: 30132
                    description: |-
                      Port of konnectivity, through which the control plane reaches nodes and pods. With type `NodePort` it is the
                      node port, too. Default 30132.
                    type: integer
                    x-kubernetes-validations:
                    - message: konnectivityPort must be between 1 and 65535
                      rule: self >= 0 && self <= 65535
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels of the Service.
                    type: object
                  loadBalancerClass:
                    description: >-
                      Class of the load balancer, for type `LoadBalancer`. It cannot be changed once
                      the Service exists.
                    type: string
                  loadBalancerSourceRanges:
                    description: "Address ranges from which the load balancer accepts connections, for type `LoadBalancer`. Default: all."
                    items:
                      type: string
                    type: array
                  portAllocation:
                    description: |-
                      `Fixed` (default): the node ports are `apiPort` and `konnectivityPort`. `Auto`, for type `NodePort`:
                      Kubernetes chooses free ports.
                    enum:
                    - Fixed
                    - Auto
                    type: string
                  type:
                    default: ClusterIP
                    description: "Type of the Service. Default `ClusterIP`: the API can be reached from within this cluster only."
                    enum:
                    - ClusterIP
                    - NodePort
                    - LoadBalancer
                    type: string
                type: object
                x-kubernetes-validations:
                - message: apiPort and konnectivityPort must differ
                  rule: "!has(self.apiPort) || !has(self.konnectivityPort) || self.apiPort == 0 || self.apiPort != self.konnectivityPort"
                - message: portAllocation Auto requires type NodePort
                  rule: "!has(self.portAllocation) || self.portAllocation != 'Auto' || (has(self.type) && self.type == 'NodePort')"
              serviceAccount:
                description: >-
                  ServiceAccount of the control plane and etcd pods, in the same namespace. Its
                  token is not mounted.
                type: string
              storage:
                description: "Where the state of the cluster is stored. Default: etcd in separate pods. The type cannot be changed later."
                properties:
                  etcd:
                    default:
                      image: quay.io/k0sproject/etcd:v3.7.1
                      persistence: {}
                    description: Settings of etcd.
                    properties:
                      args:
                        description: Additional arguments of etcd.
                        items:
                          type: string
                        type: array
                      autoDeletePVCs:
                        default: false
                        description: "Whether the PVCs are deleted together with this object. Default false: they stay."
                        type: boolean
                      defragJob:
                        description: >-
                          Defragments the members regularly. The manager does that itself, one member at
                          a time.
                        properties:
                          enabled:
                            default: false
                            description: Whether it is enabled. Default false.
                            type: boolean
                          image:
                            default: ghcr.io/ahrtr/etcd-defrag:v0.16.0
                            description: Has no effect, because no Job runs.
                            type: string
                          rule:
                            default: dbQuotaUsage > 0.8 || dbSize - dbSizeInUse > 200*1024*1024
                            description: |-
                              A member is defragmented if this expression is true for it. It may use `dbSize`, `dbSizeInUse`, `dbSizeFree`,
                              `dbQuota` and `dbQuotaUsage`.
                            type: string
                          schedule:
                            default: 0 12 * * *
                            description: >-
                              When it runs, as for a CronJob. Each cluster adds a fixed delay of less than an
                              hour. Default `0 12 * * *`.
                            type: string
                          timeZone:
                            description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                            type: string
                        type: object
                      external:
                        description: |-
                          An etcd that exists, instead of one in pods. The other settings of etcd have no effect then. Cannot be added or
                          removed later.
                        properties:
                          endpoints:
                            description: >-
                              URLs of its members, such as `https://etcd.example.com:2379`. When they change,
                              at least one must stay.
                            items:
                              maxLength: 280
                              type: string
                            maxItems: 16
                            minItems: 1
                            type: array
                            x-kubernetes-validations:
                            - message: >-
                                one of the endpoints must stay, because another etcd would not have the data;
                                add the new ones first
                              rule: self.exists(url, url in oldSelf)
                          prefix:
                            description: |-
                              Prefix of all keys of this cluster, which no other cluster may use. Default `<namespace>/<name>`. Cannot be
                              changed later. A new cluster takes over the keys that a deleted one has left there.
                            maxLength: 256
                            type: string
                          secretName:
                            description: |-
                              Secret in the same namespace with the keys `ca.crt`, `tls.crt` and `tls.key`. Required with `https`. When it
                              changes, the pods restart one at a time.
                            type: string
                        required:
                        - endpoints
                        type: object
                      image:
                        default: quay.io/k0sproject/etcd:v3.7.1
                        description: |-
                          Image of etcd, with a tag. It must contain `sh`, `etcd` and `etcdctl`. A change restarts the members one at a
                          time. Default `quay.io/k0sproject/etcd:v3.7.1`.
                        type: string
                      persistence:
                        description: The volume of each member.
                        properties:
                          maxSize:
                            anyOf:
                            - type: integer
                            - type: string
                            description: |-
                              The volumes of etcd double by themselves, up to this size, whenever the database has used half of its space. Default `7Gi`.
                              Members then restart one at a time. Their storage class must allow expansion. Has no effect for NATS.
                            pattern: >-
                              ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          size:
                            anyOf:
                            - type: integer
                            - type: string
                            description: |-
                              Size. Volumes that exist grow if their storage class allows it, and never shrink. Default `1Gi`; for etcd `4Gi` if the
                              class cannot expand volumes.
                            pattern: >-
                              ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          storageClass:
                            description: "Storage class. Default: the default class of the cluster."
                            type: string
                        type: object
                      podTemplate:
                        description: |-
                          Part of a pod template that is merged into the etcd pods. The default of its `spec.imagePullSecrets` is
                          that of the control plane pods.
                        properties:
                          metadata:
                            description: Labels and annotations of the pods.
                            properties:
                              annotations:
                                additionalProperties:
                                  type: string
                                description: Annotations to set.
                                type: object
                              labels:
                                additionalProperties:
                                  type: string
                                description: Labels to set.
                                type: object
                            type: object
                          spec:
                            description: "A partial PodSpec. It is merged as a strategic merge patch: containers and volumes are matched by name."
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                      replicas:
                        description: |-
                          Number of members: 1, 3, 5 or 7. Default: 1 for one control plane replica, otherwise the number of replicas,
                          rounded up to an odd number.
                        format: int32
                        maximum: 7.0
                        minimum: 1.0
                        type: integer
                        x-kubernetes-validations:
                        - message: storage.etcd.replicas must be 1, 3, 5 or 7
                          rule: self in [1, 3, 5, 7]
                      resources:
                        description: Resources of the container `etcd`.
                        properties:
                          claims:
                            description: >-
                              Claims lists the names of resources, defined in spec.resourceClaims, that are
                              used by this container.
                            items:
                              description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                              properties:
                                name:
                                  description: >-
                                    Name must match the name of one entry in pod.spec.resourceClaims of the Pod
                                    where this field is used.
                                  type: string
                                request:
                                  description: Request is the name chosen for a request in the referenced claim.
                                  type: string
                              required:
                              - name
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: Limits describes the maximum amount of compute resources allowed.
                            type: object
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: Requests describes the minimum amount of compute resources required.
                            type: object
                        type: object
                      scaleDownDelaySeconds:
                        description: >-
                          Seconds for which a smaller number of members must have been wanted before a
                          member is removed. Default 300.
                        format: int32
                        minimum: 0.0
                        type: integer
                    type: object
                  kine:
                    description: >-
                      Settings of kine. Without a data source it uses sqlite on the data volume,
                      which allows one replica only.
                    properties:
                      dataSourceSecretName:
                        description: >-
                          Secret in the same namespace whose key `K0SMOTRON_KINE_DATASOURCE_URL` contains
                          the address of the database.
                        type: string
                      dataSourceURL:
                        description: |-
                          Address of the database, with user and password. `dataSourceSecretName` is safer, because everybody who may
                          read this object can read the password.
                        type: string
                    type: object
                  nats:
                    description: Settings of NATS.
                    properties:
                      persistence:
                        description: The volume of each replica.
                        properties:
                          maxSize:
                            anyOf:
                            - type: integer
                            - type: string
                            description: |-
                              The volumes of etcd double by themselves, up to this size, whenever the database has used half of its space. Default `7Gi`.
                              Members then restart one at a time. Their storage class must allow expansion. Has no effect for NATS.
                            pattern: >-
                              ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          size:
                            anyOf:
                            - type: integer
                            - type: string
                            description: |-
                              Size. Volumes that exist grow if their storage class allows it, and never shrink. Default `1Gi`; for etcd `4Gi` if the
                              class cannot expand volumes.
                            pattern: >-
                              ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          storageClass:
                            description: "Storage class. Default: the default class of the cluster."
                            type: string
                        type: object
                    type: object
                  type:
                    default: etcd
                    description: |-
                      `etcd` (default): etcd in separate pods, or one that exists. `kine`: an SQL database, a NATS server, or sqlite on
                      the data volume. `nats`: NATS in the control plane pods, whose number is then fixed. Cannot be changed later.
                    enum:
                    - etcd
                    - kine
                    - nats
                    type: string
                type: object
              topologySpreadConstraints:
                description: |-
                  Constraints for spreading control plane and etcd pods. Even without any, pods are spread over zones and nodes
                  if possible. One without a `labelSelector` counts the pods of the same StatefulSet.
                items:
                  description: >-
                    TopologySpreadConstraint specifies how to spread matching pods among the given
                    topology.
                  properties:
                    labelSelector:
                      description: LabelSelector is used to find matching pods.
                      properties:
                        matchExpressions:
                          description: matchExpressions is a list of label selector requirements.
                          items:
                            description: >-
                              A label selector requirement is a selector that contains values, a key, and an
                              operator that relates the key and values.
                            properties:
                              key:
                                description: key is the label key that the selector applies to.
                                type: string
                              operator:
                                description: operator represents a key's relationship to a set of values.
                                type: string
                              values:
                                description: values is an array of string values.
                                items:
                                  type: string
                                type: array
                            required:
                            - key
                            - operator
                            type: object
                          type: array
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: matchLabels is a map of {key,value} pairs.
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    matchLabelKeys:
                      description: >-
                        MatchLabelKeys is a set of pod label keys to select the pods over which
                        spreading will be calculated.
                      items:
                        type: string
                      type: array
                    maxSkew:
                      description: MaxSkew describes the degree to which pods may be unevenly distributed.
                      format: int32
                      type: integer
                    minDomains:
                      description: MinDomains indicates a minimum number of eligible domains.
                      format: int32
                      type: integer
                    nodeAffinityPolicy:
                      description: >-
                        NodeAffinityPolicy indicates how we will treat Pod's nodeAffinity/nodeSelector
                        when calculating pod topology spread skew.
                      type: string
                    nodeTaintsPolicy:
                      description: >-
                        NodeTaintsPolicy indicates how we will treat node taints when calculating pod
                        topology spread skew.
                      type: string
                    topologyKey:
                      description: TopologyKey is the key of node labels.
                      type: string
                    whenUnsatisfiable:
                      description: >-
                        WhenUnsatisfiable indicates how to deal with a pod if it doesn't satisfy the
                        spread constraint.
                      type: string
                  required:
                  - maxSkew
                  - topologyKey
                  - whenUnsatisfiable
                  type: object
                type: array
              version:
                description: |-
                  Version of k0s, e.g. `v1.34.1+k0s.0` or `v1.34.1-k0s.0`. If empty, a running control plane keeps its version,
                  and a new one gets the newest version that this release was tested with. A change restarts the pods one at a
                  time. Upgrades must not skip a minor version, and downgrades are not supported.
                type: string
                x-kubernetes-validations:
                - message: version must look like v1.34.1+k0s.0 or v1.34.1-k0s.0
                  rule: >-
                    self == '' ||
                    self.matches('^v?[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.]+)?([-+]k0s(\\.[0-9]+)?)?$')
                - message: version cannot be changed to another major version
                  rule: "!self.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || !oldSelf.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || self.split('.')[0].replace('v', '') == oldSelf.split('.')[0].replace('v', '')"
                - message: >-
                    upgrading more than one minor version at a time is not allowed by the
                    Kubernetes skew policy
                  rule: "!self.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || !oldSelf.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || int(self.split('.')[1]) <= int(oldSelf.split('.')[1]) + 1"
            type: object
            x-kubernetes-validations:
            - message: >-
                storage.type cannot be changed, because the data is not migrated; create a new
                cluster, or restore the type and storage.kine.dataSourceSecretName or
                storage.kine.dataSourceURL
              rule: "(has(self.storage) && has(self.storage.type) ? self.storage.type : 'etcd') == (has(oldSelf.storage) && has(oldSelf.storage.type) ? oldSelf.storage.type : 'etcd')"
            - message: >-
                storage.kine cannot switch between sqlite and a data source, because the data
                is not migrated; create a new cluster
              rule: "(has(self.storage) && has(self.storage.type) ? self.storage.type : 'etcd') != 'kine' || (has(self.storage) && has(self.storage.kine) && ((has(self.storage.kine.dataSourceSecretName) && self.storage.kine.dataSourceSecretName != '') || (has(self.storage.kine.dataSourceURL) && self.storage.kine.dataSourceURL != '' && self.storage.kine.dataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__'))) == (has(oldSelf.storage) && has(oldSelf.storage.kine) && ((has(oldSelf.storage.kine.dataSourceSecretName) && oldSelf.storage.kine.dataSourceSecretName != '') || (has(oldSelf.storage.kine.dataSourceURL) && oldSelf.storage.kine.dataSourceURL != '' && oldSelf.storage.kine.dataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__')))"
            - message: replicas cannot be changed with storage nats; create a new cluster
              rule: "(has(self.storage) && has(self.storage.type) ? self.storage.type : 'etcd') != 'nats' || (has(self.replicas) ? self.replicas : 1) == (has(oldSelf.replicas) ? oldSelf.replicas : 1)"
            - message: >-
                an external etcd cannot be added or removed, and its prefix cannot be changed,
                because the data is not migrated; create a new cluster
              rule: "(has(self.storage) && has(self.storage.etcd) && has(self.storage.etcd.external) ? [self.storage.etcd.external.?prefix.orValue('')] : []) == (has(oldSelf.storage) && has(oldSelf.storage.etcd) && has(oldSelf.storage.etcd.external) ? [oldSelf.storage.etcd.external.?prefix.orValue('')] : [])"
            - message: >-
                kubeconfigRef cannot be added or removed, because the data is not moved; create
                a new cluster
              rule: >-
                (has(self.remoteHostCluster) && has(self.remoteHostCluster.kubeconfigRef)) ==
                (has(oldSelf.remoteHostCluster) && has(oldSelf.remoteHostCluster.kubeconfigRef))
            - message: >-
                replicas must be 1 with storage kine and no data source, because each pod would
                have its own database; set storage.kine.dataSourceSecretName
              optionalOldSelf: true
              rule: "(oldSelf.hasValue() && ((has(self.storage) && has(self.storage.type) ? self.storage.type : 'etcd') == (has(oldSelf.value().storage) && has(oldSelf.value().storage.type) ? oldSelf.value().storage.type : 'etcd') && (has(self.replicas) ? self.replicas : 1) == (has(oldSelf.value().replicas) ? oldSelf.value().replicas : 1) && (has(self.storage) && has(self.storage.kine) && ((has(self.storage.kine.dataSourceSecretName) && self.storage.kine.dataSourceSecretName != '') || (has(self.storage.kine.dataSourceURL) && self.storage.kine.dataSourceURL != '' && self.storage.kine.dataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__'))) == (has(oldSelf.value().storage) && has(oldSelf.value().storage.kine) && ((has(oldSelf.value().storage.kine.dataSourceSecretName) && oldSelf.value().storage.kine.dataSourceSecretName != '') || (has(oldSelf.value().storage.kine.dataSourceURL) && oldSelf.value().storage.kine.dataSourceURL != '' && oldSelf.value().storage.kine.dataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__'))))) || ((has(self.storage) && has(self.storage.type) ? self.storage.type : 'etcd') != 'kine' || (has(self.storage) && has(self.storage.kine) && ((has(self.storage.kine.dataSourceSecretName) && self.storage.kine.dataSourceSecretName != '') || (has(self.storage.kine.dataSourceURL) && self.storage.kine.dataSourceURL != '' && self.storage.kine.dataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__'))) || (has(self.replicas) ? self.replicas : 1) <= 1)"
            - message: ingress and gateway cannot both be set; remove one of them
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (has(self.ingress) == has(oldSelf.value().ingress) &&
                has(self.gateway) == has(oldSelf.value().gateway))) || (!has(self.ingress) ||
                !has(self.gateway))
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The controller has not reported on this spec yet.
                reason: NotObserved
                status: "True"
                type: Reconciling
            description: Observed state of a hosted control plane.
            properties:
              certificates:
                description: Certificates and when they expire.
                items:
                  description: A certificate and when it expires.
                  properties:
                    authority:
                      description: Whether it is a CA.
                      type: boolean
                    notAfter:
                      description: When it expires.
                      format: date-time
                      type: string
                    secret:
                      description: The Secret that holds it.
                      type: string
                  required:
                  - secret
                  - notAfter
                  type: object
                type: array
              conditions:
                description: Conditions of the control plane.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another.
                      format: date-time
                      type: string
                    message:
                      description: message is a human readable message indicating details about the transition.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon.
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              databaseSize:
                description: >-
                  Size in bytes of the database, to within a tenth. It is present for etcd in
                  pods and for sqlite on a PVC, from 32 MiB on.
                format: int64
                type: integer
              deprecated:
                description: Fields that exist only for clients of older API versions.
                properties:
                  v1beta1:
                    description: Fields of v1beta1.
                    properties:
                      ready:
                        description: Whether all replicas are Ready.
                        type: boolean
                      reconciliationStatus:
                        description: The state in a sentence.
                        type: string
                    type: object
                type: object
              dynamicConfig:
                description: The part of the k0s configuration that was applied in the running cluster.
                properties:
                  agentPort:
                    description: "The node port that the konnectivity agents were given. Only hosted clusters with `portAllocation: Auto` have it."
                    format: int32
                    type: integer
                  childUID:
                    description: UID of the namespace `kube-system` of the cluster in which it was applied.
                    type: string
                  digest:
                    description: Digest of the configuration that was applied.
                    type: string
                required:
                - digest
                type: object
              endpoint:
                description: Host and port of the API.
                properties:
                  host:
                    description: Host name or IP address.
                    type: string
                  node:
                    description: The node that has this address, for Service type `NodePort`.
                    type: string
                  port:
                    description: Port.
                    format: int32
                    type: integer
                required:
                - host
                - port
                type: object
              etcd:
                description: The etcd cluster, for storage `etcd`.
                properties:
                  lastDefragmentation:
                    description: >-
                      When the members were last checked by the rule of `defragJob`, and defragmented
                      if necessary.
                    format: date-time
                    type: string
                  members:
                    description: The members.
                    items:
                      description: A member of the etcd cluster.
                      properties:
                        id:
                          description: Its ID in hexadecimal digits.
                          type: string
                        learner:
                          description: Whether it is a learner, which receives the data but has no vote yet.
                          type: boolean
                        name:
                          description: Its name, which is also the name of its pod.
                          type: string
                        ready:
                          description: Whether its pod is Ready.
                          type: boolean
                      required:
                      - name
                      type: object
                    type: array
                  recovery:
                    description: "While the quorum is lost: how far each member has got, and from which one etcd can restart."
                    properties:
                      confirmation:
                        description: >-
                          The value of the annotation `k0smotron.io/recover-etcd` that starts the
                          recovery. It changes with the survivor's data.
                        type: string
                      members:
                        description: The voting members.
                        items:
                          description: How far a member of etcd has got.
                          properties:
                            name:
                              description: The name of its pod.
                              type: string
                            problem:
                              description: Why etcd cannot restart from it.
                              type: string
                            readyUntil:
                              description: >-
                                When its pod stopped being Ready, which is up to a minute after its last
                                contact with a quorum.
                              format: date-time
                              type: string
                            revision:
                              description: The revision of its last write.
                              format: int64
                              type: integer
                          required:
                          - name
                          type: object
                        type: array
                      refusal:
                        description: Why there is no recovery now, and what to do.
                        type: string
                      survivor:
                        description: "The member from which etcd would restart: the most advanced one that answers."
                        type: string
                    type: object
                  replicas:
                    description: Number of members.
                    format: int32
                    type: integer
                  shrinkingSince:
                    description: Since when fewer members than these are wanted.
                    format: date-time
                    type: string
                type: object
              externalAddress:
                description: Address at which workers and users reach the API.
                type: string
              formerExternalAddresses:
                description: >-
                  Up to three former external addresses, newest first. Certificates stay valid
                  for them.
                items:
                  type: string
                type: array
              health:
                description: What the health checks remember.
                properties:
                  failingSince:
                    description: Since when the scheduler or the controller manager has been failing.
                    format: date-time
                    type: string
                  ignored:
                    description: A configuration that k0s rejects.
                    properties:
                      cause:
                        description: The error that k0s reported.
                        type: string
                      digest:
                        description: Its digest.
                        type: string
                    required:
                    - digest
                    - cause
                    type: object
                  lastGoodSettings:
                    description: |-
                      The sections `scheduler`, `controllerManager` and `featureGates` of the k0s configuration with which the components
                      last worked, as JSON.
                    type: string
                  reachedEndpoint:
                    description: The published address at which the manager last reached this cluster.
                    type: string
                  rolledBack:
                    description: Settings that were taken back because they broke a component.
                    properties:
                      cause:
                        description: How the component failed.
                        type: string
                      digest:
                        description: Digest of these settings.
                        type: string
                      hasHelped:
                        description: Whether the components have worked since.
                        type: boolean
                      replacement:
                        description: The settings that are applied in their place, as JSON.
                        type: string
                      revisions:
                        description: The revisions of the replicas on which they failed.
                        items:
                          type: string
                        type: array
                    required:
                    - digest
                    - revisions
                    - hasHelped
                    - cause
                    - replacement
                    type: object
                type: object
              highestVersion:
                description: A higher version that has served during an upgrade which has not ended.
                type: string
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              readyReplicas:
                description: Number of control plane pods that are Ready.
                format: int32
                type: integer
              replicas:
                description: Number of control plane pods.
                format: int32
                type: integer
              restore:
                description: What a restore asks of the user. It is present with the condition `Restoring`.
                properties:
                  awaitedDeletions:
                    description: >-
                      The PVCs, pods or controller Machines that the user must delete before the
                      restore continues.
                    items:
                      description: An object in the namespace of the control plane.
                      properties:
                        name:
                          description: Its name.
                          type: string
                        uid:
                          description: Its UID.
                          type: string
                      required:
                      - name
                      - uid
                      type: object
                    type: array
                  confirmation:
                    description: >-
                      The value of the annotation `k0smotron.io/reinitialize` that starts a restore
                      of `spec.restore.snapshot`.
                    type: string
                  confirmationToKeepIdentity:
                    description: |-
                      The value that starts it as a migration instead of a copy: the cluster gets the CAs and Nodes of an original that
                      still exists.
                    type: string
                  observedGeneration:
                    description: The `metadata.generation` of the spec that this is based on.
                    format: int64
                    type: integer
                type: object
              routing:
                description: The routes of `ingress` or `gateway`.
                properties:
                  checked:
                    description: >-
                      A digest of the settings with which the manager has last tried a TLS handshake
                      through the routes.
                    type: string
                  formerUnusedSince:
                    description: >-
                      Since when no pod has needed the routes or host names that the spec no longer
                      has. They are removed ten minutes later.
                    format: date-time
                    type: string
                  hostNames:
                    description: The host names that belong to this cluster. No other cluster can have them.
                    items:
                      type: string
                    type: array
                  verified:
                    description: Whether that handshake has reached this cluster.
                    type: boolean
                type: object
              selector:
                description: Label selector of the control plane pods, as a string.
                type: string
              template:
                description: The pod template in use.
                properties:
                  inputs:
                    description: Digest of the settings from which it was made.
                    type: string
                  layout:
                    description: "The version of its layout: `go`, or a number."
                    type: string
                required:
                - layout
                - inputs
                type: object
              updatedReplicas:
                description: Number of control plane pods that run the latest revision.
                format: int32
                type: integer
              upgradeBlockedBy:
                description: "Why a new version is not followed: `OldKubelets`, `WakingUp` or `Other`."
                type: string
              version:
                description: Version of k0s that runs. During an upgrade, the lowest one.
                type: string
              volumeResize:
                description: A change of the size of volumes that is in progress.
                properties:
                  claim:
                    description: The PVC template whose size changes.
                    type: string
                  recordDigest:
                    description: Digest of the Secret from which the StatefulSet is created again.
                    type: string
                  step:
                    description: "The current step: `Requesting`, `GrowingVolumes`, `GrowingFileSystems` or `ReplacingStatefulSet`."
                    type: string
                required:
                - claim
                - step
                type: object
            type: object
        type: object
        x-kubernetes-validations:
        - message: >-
            metadata.name must be a DNS label of at most 63 characters without dots,
            because Services are named after it
          optionalOldSelf: true
          rule: >-
            oldSelf.hasValue() || (self.metadata.name.size() <= 63 &&
            !self.metadata.name.contains('.'))
        - fieldPath: .spec.secretsEncryption.keyGeneration
          message: >-
            keyGeneration cannot be lowered or removed; keep it, or raise it to rotate the
            key
          rule: >-
            self.?spec.?secretsEncryption.?keyGeneration.orValue(0) >=
            oldSelf.?spec.?secretsEncryption.?keyGeneration.orValue(0) || (has(oldSelf.status) &&
            has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.reason == 'InvalidSpec'
            || c.reason == 'ChangeRefused'))
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .status.version
      name: Version
      type: string
    - jsonPath: .status.replicas
      name: Replicas
      type: integer
    - jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - jsonPath: .status.conditions[?(@.type=='Available')].status
      name: Available
      type: string
    - jsonPath: .status.endpoint.host
      name: Endpoint
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=='Available')].reason
      name: State
      type: string
    - jsonPath: .status.conditions[?(@.type=='Stalled')].reason
      name: Stalled
      type: string
    - jsonPath: .status.conditions[?(@.type=='BackupReady')].reason
      name: Backup
      type: string
    - jsonPath: .status.conditions[?(@.type=='Reconciled')].message
      name: Message
      type: string
    deprecated: true
    deprecationWarning: k0smotron.io/v1beta1 Cluster is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: "A hosted control plane: a k0s control plane that runs in pods."
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            default:
              service:
                type: NodePort
            description: Desired state of a hosted control plane.
            properties:
              audit:
                description: Audit log, printed by the container `audit`. A change restarts the pods.
                properties:
                  enabled:
                    description: Whether requests are logged.
                    type: boolean
                  rules:
                    description: |-
                      Rules of an `audit.k8s.io/v1` Policy, at most 16 KiB as JSON. Default: metadata of all requests except health
                      checks and the system's lease renewals.
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                required:
                - enabled
                type: object
              backup:
                description: Encrypted snapshots of the database in S3. A change restarts nothing.
                properties:
                  before:
                    description: |-
                      What waits until a Snapshot is stored: `MinorUpgrade` of k0s or of a hosted etcd, and `Deletion` of the control
                      plane. These Snapshots do not count towards `keep`. With `[]`, nothing waits. Default: both, unless the cluster
                      has a time to live or cannot be backed up; a deletion then goes on if its Snapshot keeps failing.
                    items:
                      description: What cannot be taken back without a Snapshot.
                      enum:
                      - MinorUpgrade
                      - Deletion
                      type: string
                    type: array
                  encryptionSecretName:
                    description: |-
                      A Secret in this namespace whose key `identity` holds the output of `age-keygen`. Of several identities, the
                      first encrypts and all decrypt. Keep a copy elsewhere: no snapshot can be restored without it.
                    type: string
                  keep:
                    description: >-
                      How many scheduled and final Snapshots are kept. Older ones are deleted with
                      their files. Default 14.
                    format: int32
                    minimum: 1.0
                    type: integer
                  s3:
                    description: The bucket.
                    properties:
                      bucket:
                        description: Name of the bucket, which must exist.
                        type: string
                      endpoint:
                        description: "URL of the store, e.g. `https://s3.example.com`, without the bucket. A bare host name means HTTPS. Default: AWS."
                        type: string
                      prefix:
                        description: "Files are stored under `<prefix>/<namespace>/<cluster>/`. Default: no prefix."
                        type: string
                      region:
                        description: "Region of the bucket. Default: the one in an endpoint of AWS, else `us-east-1`."
                        type: string
                      secretName:
                        description: |-
                          A Secret in this namespace with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or with `AWS_ROLE_ARN`.
                          Optional keys say how to connect: `AWS_SESSION_TOKEN`, `sessionMinutes`, `ca.crt`, `addressing` (`path` or
                          `virtual`), `proxy`, `machineProxy` and `conditionalWrites`.
                        type: string
                    required:
                    - bucket
                    - secretName
                    type: object
                  schedule:
                    description: |-
                      When Snapshots are taken, as for a CronJob, e.g. `0 */6 * * *`. The first is taken at once, and later
                      ones up to five minutes after their time. Default `@daily`; `""` means on request only.
                    type: string
                  timeZone:
                    description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                    type: string
                required:
                - encryptionSecretName
                - s3
                type: object
              certificateRefs:
                description: Secrets with your own CAs. CAs that are not listed here are generated.
                items:
                  description: A Secret with your own CA or certificate.
                  properties:
                    name:
                      description: >-
                        Name of the Secret (keys `tls.crt` and `tls.key`) in the same namespace.
                        Default `<name>-<type>`.
                      type: string
                    type:
                      description: Purpose of the CA or certificate.
                      enum:
                      - ca
                      - sa
                      - proxy
                      - etcd
                      - apiserver-etcd-client
                      - etcd-peer
                      - etcd-server
                      type: string
                  required:
                  - type
                  type: object
                type: array
              controllerPlaneFlags:
                description: |-
                  Additional flags of `k0s controller`. Each item is split into words as a shell does it, but nothing is
                  expanded.
                items:
                  type: string
                type: array
              etcd:
                default:
                  image: quay.io/k0sproject/etcd:v3.7.1
                  persistence: {}
                description: Settings of etcd.
                properties:
                  args:
                    description: Additional arguments of etcd.
                    items:
                      type: string
                    type: array
                  autoDeletePVCs:
                    default: false
                    description: "Whether the PVCs are deleted together with this object. Default false: they stay."
                    type: boolean
                  defragJob:
                    description: >-
                      Defragments the members regularly. The manager does that itself, one member at
                      a time.
                    properties:
                      enabled:
                        default: false
                        description: Whether it is enabled. Default false.
                        type: boolean
                      image:
                        default: ghcr.io/ahrtr/etcd-defrag:v0.16.0
                        description: Has no effect, because no Job runs.
                        type: string
                      rule:
                        default: dbQuotaUsage > 0.8 || dbSize - dbSizeInUse > 200*1024*1024
                        description: |-
                          A member is defragmented if this expression is true for it. It may use `dbSize`, `dbSizeInUse`, `dbSizeFree`,
                          `dbQuota` and `dbQuotaUsage`.
                        type: string
                      schedule:
                        default: 0 12 * * *
                        description: >-
                          When it runs, as for a CronJob. Each cluster adds a fixed delay of less than an
                          hour. Default `0 12 * * *`.
                        type: string
                      timeZone:
                        description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                        type: string
                    type: object
                  external:
                    description: |-
                      An etcd that exists, instead of one in pods. The other settings of etcd have no effect then. Cannot be added or
                      removed later.
                    properties:
                      endpoints:
                        description: >-
                          URLs of its members, such as `https://etcd.example.com:2379`. When they change,
                          at least one must stay.
                        items:
                          maxLength: 280
                          type: string
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-validations:
                        - message: >-
                            one of the endpoints must stay, because another etcd would not have the data;
                            add the new ones first
                          rule: self.exists(url, url in oldSelf)
                      prefix:
                        description: |-
                          Prefix of all keys of this cluster, which no other cluster may use. Default `<namespace>/<name>`. Cannot be
                          changed later. A new cluster takes over the keys that a deleted one has left there.
                        maxLength: 256
                        type: string
                      secretName:
                        description: |-
                          Secret in the same namespace with the keys `ca.crt`, `tls.crt` and `tls.key`. Required with `https`. When it
                          changes, the pods restart one at a time.
                        type: string
                    required:
                    - endpoints
                    type: object
                  image:
                    default: quay.io/k0sproject/etcd:v3.7.1
                    description: |-
                      Image of etcd, with a tag. It must contain `sh`, `etcd` and `etcdctl`. A change restarts the members one at a
                      time. Default `quay.io/k0sproject/etcd:v3.7.1`.
                    type: string
                  persistence:
                    description: The volume of each member.
                    properties:
                      maxSize:
                        anyOf:
                        - type: integer
                        - type: string
                        description: |-
                          The volumes of etcd double by themselves, up to this size, whenever the database has used half of its space. Default `7Gi`.
                          Members then restart one at a time. Their storage class must allow expansion. Has no effect for NATS.
                        pattern: >-
                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                      size:
                        anyOf:
                        - type: integer
                        - type: string
                        description: |-
                          Size. Volumes that exist grow if their storage class allows it, and never shrink. Default `1Gi`; for etcd `4Gi` if the
                          class cannot expand volumes.
                        pattern: >-
                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                      storageClass:
                        description: "Storage class. Default: the default class of the cluster."
                        type: string
                    type: object
                  podTemplate:
                    description: |-
                      Part of a pod template that is merged into the etcd pods. The default of its `spec.imagePullSecrets` is
                      that of the control plane pods.
                    properties:
                      metadata:
                        description: Labels and annotations of the pods.
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            description: Annotations to set.
                            type: object
                          labels:
                            additionalProperties:
                              type: string
                            description: Labels to set.
                            type: object
                        type: object
                      spec:
                        description: "A partial PodSpec. It is merged as a strategic merge patch: containers and volumes are matched by name."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                    type: object
                  replicas:
                    description: |-
                      Number of members: 1, 3, 5 or 7. Default: 1 for one control plane replica, otherwise the number of replicas,
                      rounded up to an odd number.
                    format: int32
                    maximum: 7.0
                    minimum: 1.0
                    type: integer
                    x-kubernetes-validations:
                    - message: etcd.replicas must be 1, 3, 5 or 7
                      rule: self in [1, 3, 5, 7]
                  resources:
                    description: Resources of the container `etcd`.
                    properties:
                      claims:
                        items:
                          description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                          properties:
                            name:
                              type: string
                            request:
                              type: string
                          required:
                          - name
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      limits:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: >-
                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: >-
                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                        type: object
                    type: object
                  scaleDownDelaySeconds:
                    description: >-
                      Seconds for which a smaller number of members must have been wanted before a
                      member is removed. Default 300.
                    format: int32
                    minimum: 0.0
                    type: integer
                type: object
              externalAddress:
                description: >-
                  Host name or IP address at which workers and users reach the API. If empty, it
                  is determined from the Service.
                type: string
              gateway:
                description: |-
                  Access to the API through TLSRoutes of the Gateway API. Cannot be combined with `ingress`. Needs k0s v1.34.1
                  or newer.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations of the routes.
                    type: object
                  apiHost:
                    description: Host name of the API.
                    type: string
                  konnectivityHost:
                    description: Host name of konnectivity.
                    type: string
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels of the routes.
                    type: object
                  parentRefs:
                    description: Gateways to which the routes are attached.
                    items:
                      description: A Gateway to which a route is attached.
                      properties:
                        group:
                          description: Its API group. Default `gateway.networking.k8s.io`.
                          type: string
                        kind:
                          description: Its kind. Default `Gateway`.
                          type: string
                        name:
                          description: Its name.
                          minLength: 1
                          type: string
                        namespace:
                          description: "Its namespace. Default: the namespace of this object."
                          type: string
                        port:
                          description: "The port of one of its listeners. Default: all listeners that fit."
                          format: int32
                          maximum: 65535.0
                          minimum: 1.0
                          type: integer
                        sectionName:
                          description: "The name of one of its listeners. Default: all listeners that fit."
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 32
                    minItems: 1
                    type: array
                  port:
                    description: Port on which the Gateway listens. Default 443.
                    format: int64
                    maximum: 65535.0
                    minimum: 1.0
                    type: integer
                  proxy:
                    description: The proxy on worker nodes through which pods reach the API.
                    properties:
                      image:
                        description: Its image, with HAProxy 2.6 or newer. Default `docker.io/library/haproxy:2.8`.
                        type: string
                      resources:
                        description: "Its resources. Default: requests of 10m CPU and 32Mi memory."
                        properties:
                          claims:
                            items:
                              description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                              properties:
                                name:
                                  type: string
                                request:
                                  type: string
                              required:
                              - name
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            type: object
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            type: object
                        type: object
                      tolerations:
                        description: "Its tolerations. Default: every taint."
                        items:
                          description: >-
                            The pod this Toleration is attached to tolerates any taint that matches the
                            triple <key,value,effect> using the matching operator <operator>.
                          properties:
                            effect:
                              type: string
                            key:
                              type: string
                            operator:
                              type: string
                            tolerationSeconds:
                              format: int64
                              type: integer
                            value:
                              type: string
                          type: object
                        type: array
                    type: object
                required:
                - parentRefs
                - apiHost
                - konnectivityHost
                type: object
              hibernate:
                description: >-
                  Scales all pods to zero. Data, address and CAs stay. Not possible with sqlite
                  on an emptyDir. Default false.
                type: boolean
              image:
                default: quay.io/k0sproject/k0s
                description: |-
                  Image of k0s without a tag; the tag is made from `version`. It may end with a digest (`@sha256:...`), which
                  must then change together with `version`. Default `quay.io/k0sproject/k0s`.
                type: string
              ingress:
                description: |-
                  Access to the API through an Ingress that passes TLS through. Cannot be combined with `gateway`. Needs k0s
                  v1.34.1 or newer.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: >-
                      Annotations of the Ingress; they must tell your ingress controller to pass TLS
                      through.
                    type: object
                  apiHost:
                    description: Host name of the API.
                    type: string
                  className:
                    description: Class of the Ingress.
                    type: string
                  deploy:
                    description: >-
                      Whether the Ingress object is created. Default true; with false you create it
                      yourself.
                    type: boolean
                  konnectivityHost:
                    description: Host name of konnectivity.
                    type: string
                  port:
                    default: 443
                    description: Port on which the ingress controller listens. Default 443.
                    format: int64
                    type: integer
                  proxy:
                    description: The proxy on worker nodes through which pods reach the API.
                    properties:
                      image:
                        description: Its image, with HAProxy 2.6 or newer. Default `docker.io/library/haproxy:2.8`.
                        type: string
                      resources:
                        description: "Its resources. Default: requests of 10m CPU and 32Mi memory."
                        properties:
                          claims:
                            items:
                              description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                              properties:
                                name:
                                  type: string
                                request:
                                  type: string
                              required:
                              - name
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                            - name
                            x-kubernetes-list-type: map
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            type: object
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            type: object
                        type: object
                      tolerations:
                        description: "Its tolerations. Default: every taint."
                        items:
                          description: >-
                            The pod this Toleration is attached to tolerates any taint that matches the
                            triple <key,value,effect> using the matching operator <operator>.
                          properties:
                            effect:
                              type: string
                            key:
                              type: string
                            operator:
                              type: string
                            tolerationSeconds:
                              format: int64
                              type: integer
                            value:
                              type: string
                          type: object
                        type: array
                    type: object
                required:
                - apiHost
                - konnectivityHost
                type: object
              joinTokenRequests:
                description: "Which JoinTokenRequests of other namespaces get a token for this cluster. Default: none."
                properties:
                  allowedNamespaces:
                    description: |-
                      Namespaces whose JoinTokenRequests get a token; `*` means all. The namespace of this object need not be
                      listed.
                    items:
                      type: string
                    type: array
                type: object
              k0sConfig:
                description: |-
                  A k0s ClusterConfig, or part of one. It is merged with generated values (addresses, storage, ports). Changes
                  of what k0s reads only at startup (`api`, `storage`, `konnectivity`, parts of `network`) restart the pods;
                  other changes are applied in the running cluster.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              kineDataSourceSecretName:
                description: >-
                  Secret in the same namespace whose key `K0SMOTRON_KINE_DATASOURCE_URL` contains
                  the address of the database.
                type: string
              kineDataSourceURL:
                description: |-
                  Address of the database, with user and password. `dataSourceSecretName` is safer, because everybody who may
                  read this object can read the password.
                type: string
              kubeconfig:
                description: The user in the generated kubeconfig.
                properties:
                  groups:
                    description: Groups in the client certificate. Default `system:masters`.
                    items:
                      type: string
                    type: array
                  user:
                    description: User name in the client certificate. Default `kubernetes-admin`.
                    maxLength: 64
                    minLength: 1
                    type: string
                  validityDays:
                    description: >-
                      Days for which the client certificate is valid. It is renewed when half of this
                      time has passed. Default 365.
                    format: int32
                    maximum: 3650.0
                    minimum: 1.0
                    type: integer
                type: object
              kubeconfigRef:
                description: The Secret with the kubeconfig of that cluster.
                properties:
                  key:
                    default: value
                    description: Key in the Secret. Default `value`.
                    type: string
                  name:
                    description: Name of the Secret.
                    type: string
                  namespace:
                    description: |-
                      Namespace of the Secret. If it is not the namespace of this object, the Secret must allow the use by the
                      annotation `k0smotron.io/allow-use-from`.
                    type: string
                required:
                - name
                - namespace
                type: object
              kubeconfigSecretMetadata:
                description: Labels and annotations of the Secret `<name>-kubeconfig`.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations to set.
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels to set.
                    type: object
                type: object
              manifests:
                description: >-
                  Volumes with manifests that k0s applies in the cluster. They are mounted at
                  `/var/lib/k0s/manifests/<name>`.
                items:
                  description: >-
                    Volume represents a named volume in a pod that may be accessed by any container
                    in the pod.
                  properties:
                    awsElasticBlockStore:
                      properties:
                        fsType:
                          type: string
                        partition:
                          format: int32
                          type: integer
                        readOnly:
                          type: boolean
                        volumeID:
                          type: string
                      required:
                      - volumeID
                      type: object
                    azureDisk:
                      properties:
                        cachingMode:
                          type: string
                        diskName:
                          type: string
                        diskURI:
                          type: string
                        fsType:
                          default: ext4
                          type: string
                        kind:
                          type: string
                        readOnly:
                          default: false
                          type: boolean
                      required:
                      - diskName
                      - diskURI
                      type: object
                    azureFile:
                      properties:
                        readOnly:
                          type: boolean
                        secretName:
                          type: string
                        shareName:
                          type: string
                      required:
                      - secretName
                      - shareName
                      type: object
                    cephfs:
                      properties:
                        monitors:
                          items:
                            type: string
                          type: array
                        path:
                          type: string
                        readOnly:
                          type: boolean
                        secretFile:
                          type: string
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          type: string
                      required:
                      - monitors
                      type: object
                    cinder:
                      properties:
                        fsType:
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeID:
                          type: string
                      required:
                      - volumeID
                      type: object
                    configMap:
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        items:
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                type: string
                              mode:
                                format: int32
                                type: integer
                              path:
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        name:
                          default: ""
                          type: string
                        optional:
                          type: boolean
                      type: object
                      x-kubernetes-map-type: atomic
                    csi:
                      properties:
                        driver:
                          type: string
                        fsType:
                          type: string
                        nodePublishSecretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        readOnly:
                          type: boolean
                        volumeAttributes:
                          additionalProperties:
                            type: string
                          type: object
                      required:
                      - driver
                      type: object
                    downwardAPI:
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        items:
                          items:
                            description: >-
                              DownwardAPIVolumeFile represents information to create the file containing the
                              pod field
                            properties:
                              fieldRef:
                                properties:
                                  apiVersion:
                                    type: string
                                  fieldPath:
                                    type: string
                                required:
                                - fieldPath
                                type: object
                                x-kubernetes-map-type: atomic
                              mode:
                                format: int32
                                type: integer
                              path:
                                type: string
                              resourceFieldRef:
                                properties:
                                  containerName:
                                    type: string
                                  divisor:
                                    anyOf:
                                    - type: integer
                                    - type: string
                                    pattern: >-
                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    x-kubernetes-int-or-string: true
                                  resource:
                                    type: string
                                required:
                                - resource
                                type: object
                                x-kubernetes-map-type: atomic
                            required:
                            - path
                            type: object
                          type: array
                      type: object
                    emptyDir:
                      properties:
                        medium:
                          type: string
                        sizeLimit:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: >-
                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      type: object
                    ephemeral:
                      properties:
                        volumeClaimTemplate:
                          properties:
                            metadata:
                              properties:
                                annotations:
                                  additionalProperties:
                                    type: string
                                  type: object
                                finalizers:
                                  items:
                                    type: string
                                  type: array
                                labels:
                                  additionalProperties:
                                    type: string
                                  type: object
                                name:
                                  type: string
                                namespace:
                                  type: string
                              type: object
                            spec:
                              properties:
                                accessModes:
                                  items:
                                    type: string
                                  type: array
                                dataSource:
                                  properties:
                                    apiGroup:
                                      type: string
                                    kind:
                                      type: string
                                    name:
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                  x-kubernetes-map-type: atomic
                                dataSourceRef:
                                  properties:
                                    apiGroup:
                                      type: string
                                    kind:
                                      type: string
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                resources:
                                  properties:
                                    limits:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      type: object
                                    requests:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                selector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        description: >-
                                          A label selector requirement is a selector that contains values, a key, and an
                                          operator that relates the key and values.
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                storageClassName:
                                  type: string
                                volumeAttributesClassName:
                                  type: string
                                volumeMode:
                                  type: string
                                volumeName:
                                  type: string
                              type: object
                          required:
                          - spec
                          type: object
                      type: object
                    fc:
                      properties:
                        fsType:
                          type: string
                        lun:
                          format: int32
                          type: integer
                        readOnly:
                          type: boolean
                        targetWWNs:
                          items:
                            type: string
                          type: array
                        wwids:
                          items:
                            type: string
                          type: array
                      type: object
                    flexVolume:
                      properties:
                        driver:
                          type: string
                        fsType:
                          type: string
                        options:
                          additionalProperties:
                            type: string
                          type: object
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                      required:
                      - driver
                      type: object
                    flocker:
                      properties:
                        datasetName:
                          type: string
                        datasetUUID:
                          type: string
                      type: object
                    gcePersistentDisk:
                      properties:
                        fsType:
                          type: string
                        partition:
                          format: int32
                          type: integer
                        pdName:
                          type: string
                        readOnly:
                          type: boolean
                      required:
                      - pdName
                      type: object
                    gitRepo:
                      properties:
                        directory:
                          type: string
                        repository:
                          type: string
                        revision:
                          type: string
                      required:
                      - repository
                      type: object
                    glusterfs:
                      properties:
                        endpoints:
                          type: string
                        path:
                          type: string
                        readOnly:
                          type: boolean
                      required:
                      - endpoints
                      - path
                      type: object
                    hostPath:
                      properties:
                        path:
                          type: string
                        type:
                          type: string
                      required:
                      - path
                      type: object
                    image:
                      properties:
                        pullPolicy:
                          type: string
                        reference:
                          type: string
                      type: object
                    iscsi:
                      properties:
                        chapAuthDiscovery:
                          type: boolean
                        chapAuthSession:
                          type: boolean
                        fsType:
                          type: string
                        initiatorName:
                          type: string
                        iqn:
                          type: string
                        iscsiInterface:
                          default: default
                          type: string
                        lun:
                          format: int32
                          type: integer
                        portals:
                          items:
                            type: string
                          type: array
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        targetPortal:
                          type: string
                      required:
                      - iqn
                      - lun
                      - targetPortal
                      type: object
                    name:
                      type: string
                    nfs:
                      properties:
                        path:
                          type: string
                        readOnly:
                          type: boolean
                        server:
                          type: string
                      required:
                      - path
                      - server
                      type: object
                    persistentVolumeClaim:
                      properties:
                        claimName:
                          type: string
                        readOnly:
                          type: boolean
                      required:
                      - claimName
                      type: object
                    photonPersistentDisk:
                      properties:
                        fsType:
                          type: string
                        pdID:
                          type: string
                      required:
                      - pdID
                      type: object
                    portworxVolume:
                      properties:
                        fsType:
                          type: string
                        readOnly:
                          type: boolean
                        volumeID:
                          type: string
                      required:
                      - volumeID
                      type: object
                    projected:
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        sources:
                          items:
                            description: Projection that may be projected along with other supported volume types.
                            properties:
                              clusterTrustBundle:
                                properties:
                                  labelSelector:
                                    properties:
                                      matchExpressions:
                                        items:
                                          description: >-
                                            A label selector requirement is a selector that contains values, a key, and an
                                            operator that relates the key and values.
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              items:
                                                type: string
                                              type: array
                                          required:
                                          - key
                                          - operator
                                          type: object
                                        type: array
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  name:
                                    type: string
                                  optional:
                                    type: boolean
                                  path:
                                    type: string
                                  signerName:
                                    type: string
                                required:
                                - path
                                type: object
                              configMap:
                                properties:
                                  items:
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    type: string
                                  optional:
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              downwardAPI:
                                properties:
                                  items:
                                    items:
                                      description: >-
                                        DownwardAPIVolumeFile represents information to create the file containing the
                                        pod field
                                      properties:
                                        fieldRef:
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          required:
                                          - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                        resourceFieldRef:
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              anyOf:
                                              - type: integer
                                              - type: string
                                              pattern: >-
                                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              type: string
                                          required:
                                          - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      required:
                                      - path
                                      type: object
                                    type: array
                                type: object
                              podCertificate:
                                properties:
                                  certificateChainPath:
                                    type: string
                                  credentialBundlePath:
                                    type: string
                                  keyPath:
                                    type: string
                                  keyType:
                                    type: string
                                  maxExpirationSeconds:
                                    format: int32
                                    type: integer
                                  signerName:
                                    type: string
                                  userAnnotations:
                                    additionalProperties:
                                      type: string
                                    type: object
                                required:
                                - keyType
                                - signerName
                                type: object
                              secret:
                                properties:
                                  items:
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    type: string
                                  optional:
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              serviceAccountToken:
                                properties:
                                  audience:
                                    type: string
                                  expirationSeconds:
                                    format: int64
                                    type: integer
                                  path:
                                    type: string
                                required:
                                - path
                                type: object
                            type: object
                          type: array
                      type: object
                    quobyte:
                      properties:
                        group:
                          type: string
                        readOnly:
                          type: boolean
                        registry:
                          type: string
                        tenant:
                          type: string
                        user:
                          type: string
                        volume:
                          type: string
                      required:
                      - registry
                      - volume
                      type: object
                    rbd:
                      properties:
                        fsType:
                          type: string
                        image:
                          type: string
                        keyring:
                          default: /etc/ceph/keyring
                          type: string
                        monitors:
                          items:
                            type: string
                          type: array
                        pool:
                          default: rbd
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          default: admin
                          type: string
                      required:
                      - image
                      - monitors
                      type: object
                    scaleIO:
                      properties:
                        fsType:
                          default: xfs
                          type: string
                        gateway:
                          type: string
                        protectionDomain:
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        sslEnabled:
                          type: boolean
                        storageMode:
                          default: ThinProvisioned
                          type: string
                        storagePool:
                          type: string
                        system:
                          type: string
                        volumeName:
                          type: string
                      required:
                      - gateway
                      - secretRef
                      - system
                      type: object
                    secret:
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        items:
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                type: string
                              mode:
                                format: int32
                                type: integer
                              path:
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        optional:
                          type: boolean
                        secretName:
                          type: string
                      type: object
                    storageos:
                      properties:
                        fsType:
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeName:
                          type: string
                        volumeNamespace:
                          type: string
                      type: object
                    vsphereVolume:
                      properties:
                        fsType:
                          type: string
                        storagePolicyID:
                          type: string
                        storagePolicyName:
                          type: string
                        volumePath:
                          type: string
                      required:
                      - volumePath
                      type: object
                  required:
                  - name
                  type: object
                type: array
              monitoring:
                description: >-
                  Collects metrics of API server, scheduler, controller manager and etcd in
                  sidecars, and serves them on port 8090.
                properties:
                  enabled:
                    description: Whether the sidecars run.
                    type: boolean
                  prometheusImage:
                    default: quay.io/k0sproject/prometheus:v2.44.0
                    description: Image of Prometheus. Default `quay.io/k0sproject/prometheus:v2.44.0`.
                    type: string
                  proxyImage:
                    default: nginx:1.19.10
                    description: Image of the proxy in front of it. Default `nginx:1.19.10`.
                    type: string
                required:
                - enabled
                type: object
              mounts:
                description: |-
                  Additional volumes of the control plane pods. A changed ConfigMap or Secret restarts no pod, and the API server
                  reads most files only when it starts, so set the annotation `k0smotron.io/restart-at` afterwards. For an audit
                  policy, use `audit`.
                items:
                  description: A volume that is mounted into the control plane pods.
                  properties:
                    awsElasticBlockStore:
                      description: "awsElasticBlockStore represents an AWS Disk resource that is attached to a kubelet's host machine and then exposed to the pod. Deprecated: AWSElasticBlockStore is deprecated. All operations for the in-tree awsElasticBlockStore type are redirected to the ebs.csi.aws.com CSI driver. More info: https://kubernetes.io/docs/concepts/storage/volumes#awselasticblockstore"
                      properties:
                        fsType:
                          type: string
                        partition:
                          format: int32
                          type: integer
                        readOnly:
                          type: boolean
                        volumeID:
                          type: string
                      required:
                      - volumeID
                      type: object
                    azureDisk:
                      description: "azureDisk represents an Azure Data Disk mount on the host and bind mount to the pod. Deprecated: AzureDisk is deprecated. All operations for the in-tree azureDisk type are redirected to the disk.csi.azure.com CSI driver."
                      properties:
                        cachingMode:
                          type: string
                        diskName:
                          type: string
                        diskURI:
                          type: string
                        fsType:
                          default: ext4
                          type: string
                        kind:
                          type: string
                        readOnly:
                          default: false
                          type: boolean
                      required:
                      - diskName
                      - diskURI
                      type: object
                    azureFile:
                      description: "azureFile represents an Azure File Service mount on the host and bind mount to the pod. Deprecated: AzureFile is deprecated. All operations for the in-tree azureFile type are redirected to the file.csi.azure.com CSI driver."
                      properties:
                        readOnly:
                          type: boolean
                        secretName:
                          type: string
                        shareName:
                          type: string
                      required:
                      - secretName
                      - shareName
                      type: object
                    cephfs:
                      description: "cephFS represents a Ceph FS mount on the host that shares a pod's lifetime. Deprecated: CephFS is deprecated and the in-tree cephfs type is no longer supported."
                      properties:
                        monitors:
                          items:
                            type: string
                          type: array
                        path:
                          type: string
                        readOnly:
                          type: boolean
                        secretFile:
                          type: string
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          type: string
                      required:
                      - monitors
                      type: object
                    cinder:
                      description: "cinder represents a cinder volume attached and mounted on kubelets host machine. Deprecated: Cinder is deprecated. All operations for the in-tree cinder type are redirected to the cinder.csi.openstack.org CSI driver. More info: https://examples.k8s.io/mysql-cinder-pd/README.md"
                      properties:
                        fsType:
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeID:
                          type: string
                      required:
                      - volumeID
                      type: object
                    configMap:
                      description: configMap represents a configMap that should populate this volume
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        items:
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                type: string
                              mode:
                                format: int32
                                type: integer
                              path:
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        name:
                          default: ""
                          type: string
                        optional:
                          type: boolean
                      type: object
                      x-kubernetes-map-type: atomic
                    csi:
                      description: >-
                        csi (Container Storage Interface) represents ephemeral storage that is handled
                        by certain external CSI drivers.
                      properties:
                        driver:
                          type: string
                        fsType:
                          type: string
                        nodePublishSecretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        readOnly:
                          type: boolean
                        volumeAttributes:
                          additionalProperties:
                            type: string
                          type: object
                      required:
                      - driver
                      type: object
                    downwardAPI:
                      description: >-
                        downwardAPI represents downward API about the pod that should populate this
                        volume
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        items:
                          items:
                            description: >-
                              DownwardAPIVolumeFile represents information to create the file containing the
                              pod field
                            properties:
                              fieldRef:
                                properties:
                                  apiVersion:
                                    type: string
                                  fieldPath:
                                    type: string
                                required:
                                - fieldPath
                                type: object
                                x-kubernetes-map-type: atomic
                              mode:
                                format: int32
                                type: integer
                              path:
                                type: string
                              resourceFieldRef:
                                properties:
                                  containerName:
                                    type: string
                                  divisor:
                                    anyOf:
                                    - type: integer
                                    - type: string
                                    pattern: >-
                                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                    x-kubernetes-int-or-string: true
                                  resource:
                                    type: string
                                required:
                                - resource
                                type: object
                                x-kubernetes-map-type: atomic
                            required:
                            - path
                            type: object
                          type: array
                      type: object
                    emptyDir:
                      description: "emptyDir represents a temporary directory that shares a pod's lifetime. More info: https://kubernetes.io/docs/concepts/storage/volumes#emptydir"
                      properties:
                        medium:
                          type: string
                        sizeLimit:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: >-
                            ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                          x-kubernetes-int-or-string: true
                      type: object
                    ephemeral:
                      description: |-
                        ephemeral represents a volume that is handled by a cluster storage driver. The volume's lifecycle is tied to the pod that defines it - it will be created before the pod starts, and deleted when the pod is removed.

                        Use this if: a) the volume is only needed while the pod runs, b) features of normal volumes like restoring from snapshot or capacity
                           tracking are needed,
                        c) the storage driver is specified through a storage class, and d) the storage driver supports dynamic volume provisioning through
                           a PersistentVolumeClaim (see EphemeralVolumeSource for more
                           information on the connection between this volume type
                           and PersistentVolumeClaim).

                        Use PersistentVolumeClaim or one of the vendor-specific APIs for volumes that persist for longer than the lifecycle of an individual pod.

                        Use CSI for light-weight local ephemeral volumes if the CSI driver is meant to be used that way - see the documentation of the driver for more information.

                        A pod can use both types of ephemeral volumes and persistent volumes at the same time.
                      properties:
                        volumeClaimTemplate:
                          properties:
                            metadata:
                              properties:
                                annotations:
                                  additionalProperties:
                                    type: string
                                  type: object
                                finalizers:
                                  items:
                                    type: string
                                  type: array
                                labels:
                                  additionalProperties:
                                    type: string
                                  type: object
                                name:
                                  type: string
                                namespace:
                                  type: string
                              type: object
                            spec:
                              properties:
                                accessModes:
                                  items:
                                    type: string
                                  type: array
                                dataSource:
                                  properties:
                                    apiGroup:
                                      type: string
                                    kind:
                                      type: string
                                    name:
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                  x-kubernetes-map-type: atomic
                                dataSourceRef:
                                  properties:
                                    apiGroup:
                                      type: string
                                    kind:
                                      type: string
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                  required:
                                  - kind
                                  - name
                                  type: object
                                resources:
                                  properties:
                                    limits:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      type: object
                                    requests:
                                      additionalProperties:
                                        anyOf:
                                        - type: integer
                                        - type: string
                                        pattern: >-
                                          ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                        x-kubernetes-int-or-string: true
                                      type: object
                                  type: object
                                selector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        description: >-
                                          A label selector requirement is a selector that contains values, a key, and an
                                          operator that relates the key and values.
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                storageClassName:
                                  type: string
                                volumeAttributesClassName:
                                  type: string
                                volumeMode:
                                  type: string
                                volumeName:
                                  type: string
                              type: object
                          required:
                          - spec
                          type: object
                      type: object
                    fc:
                      description: >-
                        fc represents a Fibre Channel resource that is attached to a kubelet's host
                        machine and then exposed to the pod.
                      properties:
                        fsType:
                          type: string
                        lun:
                          format: int32
                          type: integer
                        readOnly:
                          type: boolean
                        targetWWNs:
                          items:
                            type: string
                          type: array
                        wwids:
                          items:
                            type: string
                          type: array
                      type: object
                    flexVolume:
                      description: "flexVolume represents a generic volume resource that is provisioned/attached using an exec based plugin. Deprecated: FlexVolume is deprecated. Consider using a CSIDriver instead."
                      properties:
                        driver:
                          type: string
                        fsType:
                          type: string
                        options:
                          additionalProperties:
                            type: string
                          type: object
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                      required:
                      - driver
                      type: object
                    flocker:
                      description: "flocker represents a Flocker volume attached to a kubelet's host machine. This depends on the Flocker control service being running. Deprecated: Flocker is deprecated and the in-tree flocker type is no longer supported."
                      properties:
                        datasetName:
                          type: string
                        datasetUUID:
                          type: string
                      type: object
                    gcePersistentDisk:
                      description: "gcePersistentDisk represents a GCE Disk resource that is attached to a kubelet's host machine and then exposed to the pod. Deprecated: GCEPersistentDisk is deprecated. All operations for the in-tree gcePersistentDisk type are redirected to the pd.csi.storage.gke.io CSI driver. More info: https://kubernetes.io/docs/concepts/storage/volumes#gcepersistentdisk"
                      properties:
                        fsType:
                          type: string
                        partition:
                          format: int32
                          type: integer
                        pdName:
                          type: string
                        readOnly:
                          type: boolean
                      required:
                      - pdName
                      type: object
                    gitRepo:
                      description: "gitRepo represents a git repository at a particular revision. Deprecated: GitRepo is deprecated. To provision a container with a git repo, mount an EmptyDir into an InitContainer that clones the repo using git, then mount the EmptyDir into the Pod's container."
                      properties:
                        directory:
                          type: string
                        repository:
                          type: string
                        revision:
                          type: string
                      required:
                      - repository
                      type: object
                    glusterfs:
                      description: "glusterfs represents a Glusterfs mount on the host that shares a pod's lifetime. Deprecated: Glusterfs is deprecated and the in-tree glusterfs type is no longer supported."
                      properties:
                        endpoints:
                          type: string
                        path:
                          type: string
                        readOnly:
                          type: boolean
                      required:
                      - endpoints
                      - path
                      type: object
                    hostPath:
                      description: "hostPath represents a pre-existing file or directory on the host machine that is directly exposed to the container. This is generally used for system agents or other privileged things that are allowed to see the host machine. Most containers will NOT need this. More info: https://kubernetes.io/docs/concepts/storage/volumes#hostpath"
                      properties:
                        path:
                          type: string
                        type:
                          type: string
                      required:
                      - path
                      type: object
                    image:
                      description: |-
                        image represents an OCI object (a container image or artifact) pulled and mounted on the kubelet's host machine. The volume is resolved at pod startup depending on which PullPolicy value is provided:

                        - Always: the kubelet always attempts to pull the reference. Container creation will fail If the pull fails. - Never: the kubelet never pulls the reference and only uses a local image or artifact. Container creation will fail if the reference isn't present. - IfNotPresent: the kubelet pulls if the reference isn't already present on disk. Container creation will fail if the reference isn't present and the pull fails.

                        The volume gets re-resolved if the pod gets deleted and recreated, which means that new remote content will become available on pod recreation. A failure to resolve or pull the image during pod startup will block containers from starting and may add significant latency. Failures will be retried using normal volume backoff and will be reported on the pod reason and message. The types of objects that may be mounted by this volume are defined by the container runtime implementation on a host machine and at minimum must include all valid types supported by the container image field. The OCI object gets mounted in a single directory (spec.containers[*].volumeMounts.mountPath) by merging the manifest layers in the same way as for container images. The volume will be mounted read-only (ro) and non-executable files (noexec). Sub path mounts for containers are not supported (spec.containers[*].volumeMounts.subpath) before 1.33. The field spec.securityContext.fsGroupChangePolicy has no effect on this volume type.
                      properties:
                        pullPolicy:
                          type: string
                        reference:
                          type: string
                      type: object
                    iscsi:
                      description: "iscsi represents an ISCSI Disk resource that is attached to a kubelet's host machine and then exposed to the pod. More info: https://kubernetes.io/docs/concepts/storage/volumes/#iscsi"
                      properties:
                        chapAuthDiscovery:
                          type: boolean
                        chapAuthSession:
                          type: boolean
                        fsType:
                          type: string
                        initiatorName:
                          type: string
                        iqn:
                          type: string
                        iscsiInterface:
                          default: default
                          type: string
                        lun:
                          format: int32
                          type: integer
                        portals:
                          items:
                            type: string
                          type: array
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        targetPortal:
                          type: string
                      required:
                      - iqn
                      - lun
                      - targetPortal
                      type: object
                    nfs:
                      description: "nfs represents an NFS mount on the host that shares a pod's lifetime More info: https://kubernetes.io/docs/concepts/storage/volumes#nfs"
                      properties:
                        path:
                          type: string
                        readOnly:
                          type: boolean
                        server:
                          type: string
                      required:
                      - path
                      - server
                      type: object
                    path:
                      description: Where the volume is mounted.
                      type: string
                    persistentVolumeClaim:
                      description: "persistentVolumeClaimVolumeSource represents a reference to a PersistentVolumeClaim in the same namespace. More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#persistentvolumeclaims"
                      properties:
                        claimName:
                          type: string
                        readOnly:
                          type: boolean
                      required:
                      - claimName
                      type: object
                    photonPersistentDisk:
                      description: "photonPersistentDisk represents a PhotonController persistent disk attached and mounted on kubelets host machine. Deprecated: PhotonPersistentDisk is deprecated and the in-tree photonPersistentDisk type is no longer supported."
                      properties:
                        fsType:
                          type: string
                        pdID:
                          type: string
                      required:
                      - pdID
                      type: object
                    portworxVolume:
                      description: "portworxVolume represents a portworx volume attached and mounted on kubelets host machine. Deprecated: PortworxVolume is deprecated. All operations for the in-tree portworxVolume type are redirected to the pxd.portworx.com CSI driver when the CSIMigrationPortworx feature-gate is on."
                      properties:
                        fsType:
                          type: string
                        readOnly:
                          type: boolean
                        volumeID:
                          type: string
                      required:
                      - volumeID
                      type: object
                    projected:
                      description: projected items for all in one resources secrets, configmaps, and downward API
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        sources:
                          items:
                            description: Projection that may be projected along with other supported volume types.
                            properties:
                              clusterTrustBundle:
                                properties:
                                  labelSelector:
                                    properties:
                                      matchExpressions:
                                        items:
                                          description: >-
                                            A label selector requirement is a selector that contains values, a key, and an
                                            operator that relates the key and values.
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              items:
                                                type: string
                                              type: array
                                          required:
                                          - key
                                          - operator
                                          type: object
                                        type: array
                                      matchLabels:
                                        additionalProperties:
                                          type: string
                                        type: object
                                    type: object
                                    x-kubernetes-map-type: atomic
                                  name:
                                    type: string
                                  optional:
                                    type: boolean
                                  path:
                                    type: string
                                  signerName:
                                    type: string
                                required:
                                - path
                                type: object
                              configMap:
                                properties:
                                  items:
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    type: string
                                  optional:
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              downwardAPI:
                                properties:
                                  items:
                                    items:
                                      description: >-
                                        DownwardAPIVolumeFile represents information to create the file containing the
                                        pod field
                                      properties:
                                        fieldRef:
                                          properties:
                                            apiVersion:
                                              type: string
                                            fieldPath:
                                              type: string
                                          required:
                                          - fieldPath
                                          type: object
                                          x-kubernetes-map-type: atomic
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                        resourceFieldRef:
                                          properties:
                                            containerName:
                                              type: string
                                            divisor:
                                              anyOf:
                                              - type: integer
                                              - type: string
                                              pattern: >-
                                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                              x-kubernetes-int-or-string: true
                                            resource:
                                              type: string
                                          required:
                                          - resource
                                          type: object
                                          x-kubernetes-map-type: atomic
                                      required:
                                      - path
                                      type: object
                                    type: array
                                type: object
                              podCertificate:
                                properties:
                                  certificateChainPath:
                                    type: string
                                  credentialBundlePath:
                                    type: string
                                  keyPath:
                                    type: string
                                  keyType:
                                    type: string
                                  maxExpirationSeconds:
                                    format: int32
                                    type: integer
                                  signerName:
                                    type: string
                                  userAnnotations:
                                    additionalProperties:
                                      type: string
                                    type: object
                                required:
                                - keyType
                                - signerName
                                type: object
                              secret:
                                properties:
                                  items:
                                    items:
                                      description: Maps a string key to a path within a volume.
                                      properties:
                                        key:
                                          type: string
                                        mode:
                                          format: int32
                                          type: integer
                                        path:
                                          type: string
                                      required:
                                      - key
                                      - path
                                      type: object
                                    type: array
                                  name:
                                    default: ""
                                    type: string
                                  optional:
                                    type: boolean
                                type: object
                                x-kubernetes-map-type: atomic
                              serviceAccountToken:
                                properties:
                                  audience:
                                    type: string
                                  expirationSeconds:
                                    format: int64
                                    type: integer
                                  path:
                                    type: string
                                required:
                                - path
                                type: object
                            type: object
                          type: array
                      type: object
                    quobyte:
                      description: "quobyte represents a Quobyte mount on the host that shares a pod's lifetime. Deprecated: Quobyte is deprecated and the in-tree quobyte type is no longer supported."
                      properties:
                        group:
                          type: string
                        readOnly:
                          type: boolean
                        registry:
                          type: string
                        tenant:
                          type: string
                        user:
                          type: string
                        volume:
                          type: string
                      required:
                      - registry
                      - volume
                      type: object
                    rbd:
                      description: "rbd represents a Rados Block Device mount on the host that shares a pod's lifetime. Deprecated: RBD is deprecated and the in-tree rbd type is no longer supported."
                      properties:
                        fsType:
                          type: string
                        image:
                          type: string
                        keyring:
                          default: /etc/ceph/keyring
                          type: string
                        monitors:
                          items:
                            type: string
                          type: array
                        pool:
                          default: rbd
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        user:
                          default: admin
                          type: string
                      required:
                      - image
                      - monitors
                      type: object
                    readOnly:
                      description: >-
                        Whether the volume is mounted read-only. ConfigMaps and Secrets always are.
                        Default false.
                      type: boolean
                    scaleIO:
                      description: "scaleIO represents a ScaleIO persistent volume attached and mounted on Kubernetes nodes. Deprecated: ScaleIO is deprecated and the in-tree scaleIO type is no longer supported."
                      properties:
                        fsType:
                          default: xfs
                          type: string
                        gateway:
                          type: string
                        protectionDomain:
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        sslEnabled:
                          type: boolean
                        storageMode:
                          default: ThinProvisioned
                          type: string
                        storagePool:
                          type: string
                        system:
                          type: string
                        volumeName:
                          type: string
                      required:
                      - gateway
                      - secretRef
                      - system
                      type: object
                    secret:
                      description: "secret represents a secret that should populate this volume. More info: https://kubernetes.io/docs/concepts/storage/volumes#secret"
                      properties:
                        defaultMode:
                          format: int32
                          type: integer
                        items:
                          items:
                            description: Maps a string key to a path within a volume.
                            properties:
                              key:
                                type: string
                              mode:
                                format: int32
                                type: integer
                              path:
                                type: string
                            required:
                            - key
                            - path
                            type: object
                          type: array
                        optional:
                          type: boolean
                        secretName:
                          type: string
                      type: object
                    storageos:
                      description: "storageOS represents a StorageOS volume attached and mounted on Kubernetes nodes. Deprecated: StorageOS is deprecated and the in-tree storageos type is no longer supported."
                      properties:
                        fsType:
                          type: string
                        readOnly:
                          type: boolean
                        secretRef:
                          properties:
                            name:
                              default: ""
                              type: string
                          type: object
                          x-kubernetes-map-type: atomic
                        volumeName:
                          type: string
                        volumeNamespace:
                          type: string
                      type: object
                    vsphereVolume:
                      description: "vsphereVolume represents a vSphere volume attached and mounted on kubelets host machine. Deprecated: VsphereVolume is deprecated. All operations for the in-tree vsphereVolume type are redirected to the csi.vsphere.vmware.com CSI driver."
                      properties:
                        fsType:
                          type: string
                        storagePolicyID:
                          type: string
                        storagePolicyName:
                          type: string
                        volumePath:
                          type: string
                      required:
                      - volumePath
                      type: object
                  required:
                  - path
                  type: object
                type: array
              networkPolicy:
                description: NetworkPolicies that limit who connects to control plane and etcd pods.
                properties:
                  apiFrom:
                    description: |-
                      Peers that may connect to the API and to konnectivity, besides the managers of k0smotron and Cluster API. Workers and an
                      ingress controller must be among them. Node ports and many load balancers hide the address of the client, unless
                      `service.externalTrafficPolicy` is `Local`; Cluster API then needs the addresses of its nodes here. Default: all.
                    items:
                      description: NetworkPolicyPeer describes a peer to allow traffic to/from.
                      properties:
                        ipBlock:
                          properties:
                            cidr:
                              type: string
                            except:
                              items:
                                type: string
                              type: array
                          required:
                          - cidr
                          type: object
                        namespaceSelector:
                          properties:
                            matchExpressions:
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                          x-kubernetes-map-type: atomic
                        podSelector:
                          properties:
                            matchExpressions:
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                          x-kubernetes-map-type: atomic
                      type: object
                    type: array
                  enabled:
                    description: Whether they are created. Default false.
                    type: boolean
                type: object
              patches:
                description: Patches for generated objects. They are applied last, in this order.
                items:
                  description: A patch for generated objects.
                  properties:
                    patch:
                      description: The patch.
                      properties:
                        content:
                          description: The patch, in YAML or JSON.
                          type: string
                        type:
                          description: "`json` (RFC 6902), `merge` (RFC 7386) or `strategic`."
                          enum:
                          - json
                          - strategic
                          - merge
                          type: string
                      required:
                      - type
                      - content
                      type: object
                    target:
                      description: The objects to patch.
                      properties:
                        component:
                          description: >-
                            Value of its label `app.kubernetes.io/component`, e.g. `control-plane` or
                            `etcd`.
                          type: string
                        kind:
                          description: Kind of the object, e.g. `StatefulSet`.
                          type: string
                      required:
                      - kind
                      - component
                      type: object
                  required:
                  - target
                  - patch
                  type: object
                type: array
              persistence:
                description: |-
                  The data volume of the control plane pods. Default: a PVC if it holds sqlite and the cluster has no time to
                  live, and otherwise an emptyDir, whose data is lost when the pod is deleted.
                properties:
                  autoDeletePVCs:
                    default: false
                    description: "Whether the PVCs are deleted together with this object. Default false: they stay."
                    type: boolean
                  hostPath:
                    description: Directory of the node, for type `hostPath`.
                    type: string
                  maxSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      The PVC with sqlite doubles by itself, up to this size, whenever the database has used half of its space. Default `7Gi`.
                      Its storage class must allow expansion. Has no effect with other storage.
                    pattern: >-
                      ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                  persistentVolumeClaim:
                    description: |-
                      Template for the PVC of each pod, for type `pvc`. Its name defaults to `kmc-<name>`. Without `type`, the default is
                      1Gi of the default storage class, or 4Gi if that class cannot expand volumes.
                    properties:
                      apiVersion:
                        type: string
                      kind:
                        type: string
                      metadata:
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            type: object
                          finalizers:
                            items:
                              type: string
                            type: array
                          labels:
                            additionalProperties:
                              type: string
                            type: object
                          name:
                            type: string
                          namespace:
                            type: string
                        type: object
                      spec:
                        properties:
                          accessModes:
                            items:
                              type: string
                            type: array
                          dataSource:
                            properties:
                              apiGroup:
                                type: string
                              kind:
                                type: string
                              name:
                                type: string
                            required:
                            - kind
                            - name
                            type: object
                            x-kubernetes-map-type: atomic
                          dataSourceRef:
                            properties:
                              apiGroup:
                                type: string
                              kind:
                                type: string
                              name:
                                type: string
                              namespace:
                                type: string
                            required:
                            - kind
                            - name
                            type: object
                          resources:
                            properties:
                              limits:
                                additionalProperties:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  pattern: >-
                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                                type: object
                              requests:
                                additionalProperties:
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  pattern: >-
                                    ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                  x-kubernetes-int-or-string: true
                                type: object
                            type: object
                          selector:
                            properties:
                              matchExpressions:
                                items:
                                  description: >-
                                    A label selector requirement is a selector that contains values, a key, and an
                                    operator that relates the key and values.
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                    values:
                                      items:
                                        type: string
                                      type: array
                                  required:
                                  - key
                                  - operator
                                  type: object
                                type: array
                              matchLabels:
                                additionalProperties:
                                  type: string
                                type: object
                            type: object
                            x-kubernetes-map-type: atomic
                          storageClassName:
                            type: string
                          volumeAttributesClassName:
                            type: string
                          volumeMode:
                            type: string
                          volumeName:
                            type: string
                        type: object
                      status:
                        properties:
                          accessModes:
                            items:
                              type: string
                            type: array
                          allocatedResourceStatuses:
                            additionalProperties:
                              type: string
                            type: object
                          allocatedResources:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            type: object
                          capacity:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: >-
                                ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            type: object
                          conditions:
                            items:
                              description: PersistentVolumeClaimCondition contains details about state of pvc
                              properties:
                                lastProbeTime:
                                  format: date-time
                                  type: string
                                lastTransitionTime:
                                  format: date-time
                                  type: string
                                message:
                                  type: string
                                reason:
                                  type: string
                                status:
                                  type: string
                                type:
                                  type: string
                              required:
                              - status
                              - type
                              type: object
                            type: array
                            x-kubernetes-list-map-keys:
                            - type
                            x-kubernetes-list-type: map
                          currentVolumeAttributesClassName:
                            type: string
                          modifyVolumeStatus:
                            properties:
                              status:
                                type: string
                              targetVolumeAttributesClassName:
                                type: string
                            required:
                            - status
                            type: object
                          phase:
                            type: string
                        type: object
                    type: object
                  type:
                    description: |-
                      `pvc`: a PVC for each pod, created from `persistentVolumeClaim`. `emptyDir`: its content ends with the pod. `hostPath`: a
                      directory of the node. Default: `pvc` for a new cluster with sqlite and no time to live, else `emptyDir`. An existing
                      cluster keeps its volume.
                    type: string
                    x-kubernetes-validations:
                    - message: persistence.type must be emptyDir, hostPath or pvc
                      rule: self in ['', 'emptyDir', 'hostPath', 'pvc']
                type: object
                x-kubernetes-validations:
                - message: persistence.type pvc requires persistence.persistentVolumeClaim
                  rule: "!has(self.type) || self.type != 'pvc' || has(self.persistentVolumeClaim)"
                - message: persistence.type hostPath requires an absolute path in persistence.hostPath
                  rule: "!has(self.type) || self.type != 'hostPath' || (has(self.hostPath) && self.hostPath.startsWith('/'))"
              podDisruptionBudget:
                description: PodDisruptionBudgets for control plane and etcd pods.
                properties:
                  enabled:
                    description: |-
                      Whether they are created. Default: for each StatefulSet with more than one replica, and for the only copy of
                      the data if that cannot leave its node.
                    type: boolean
                type: object
              podSecurity:
                description: |-
                  The Pod Security level that all pods and Jobs pass. `Restricted` runs them as one user that is not root: the one
                  that OpenShift assigns to the namespace, or else 65532. It needs k0s 1.36 or later, the image with shared binaries,
                  and volumes that honour `fsGroup`. A change restarts the pods. Default `Baseline`.
                enum:
                - Baseline
                - Restricted
                type: string
              podTemplate:
                description: |-
                  Part of a pod template that is merged into the control plane pods: priority class, affinity, tolerations, node
                  selector, security context, pull secrets, sidecars.
                properties:
                  metadata:
                    description: Labels and annotations of the pods.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to set.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to set.
                        type: object
                    type: object
                  spec:
                    description: "A partial PodSpec. It is merged as a strategic merge patch: containers and volumes are matched by name."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
              remoteHostCluster:
                description: >-
                  Runs the pods in another cluster, in the namespace of the same name. It cannot
                  be added or removed later.
                properties: {}
                type: object
              replicas:
                default: 1
                description: |-
                  Number of control plane pods. Default 1. With storage `kine` more than 1 requires a data source, because each
                  pod would otherwise have its own database. For the number of etcd members see `etcd.replicas`.
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: replicas must not be negative
                  rule: self >= 0
              resources:
                description: Resources of the container `controller`.
                properties:
                  claims:
                    items:
                      description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                      properties:
                        name:
                          type: string
                        request:
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  limits:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: >-
                        ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    type: object
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: >-
                        ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    type: object
                type: object
              restore:
                description: |-
                  The Snapshot from which a new cluster starts. A cluster that has served is restored only after the annotation
                  `k0smotron.io/reinitialize` is set to the value that the condition `Restoring` shows.
                properties:
                  snapshot:
                    description: Name of a Snapshot in this namespace.
                    type: string
                type: object
              rollout:
                description: How changes reach the pods.
                properties:
                  after:
                    description: >-
                      Control plane pods that are older than this time are restarted once it has
                      passed, one at a time.
                    format: date-time
                    type: string
                  progressDeadlineSeconds:
                    description: >-
                      Seconds that a pod of a new revision has to become Ready. After that the
                      rollout stops. Default 600.
                    format: int32
                    minimum: 1.0
                    type: integer
                  surge:
                    description: |-
                      Whether a control plane with a single replica gets a second one while the first is restarted. By default it
                      does for a changed pod template, if there is room. Not possible with sqlite, NATS in the pods or a hostPath.
                    type: boolean
                  window:
                    description: |-
                      When pods may be restarted for other reasons than a repair, a new address, or certificates that expire within
                      15 days. Default: always.
                    properties:
                      durationMinutes:
                        description: Minutes for which the window stays open.
                        format: int32
                        minimum: 1.0
                        type: integer
                      schedule:
                        description: When the window opens, as for a CronJob.
                        minLength: 1
                        type: string
                      timeZone:
                        description: The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
                        type: string
                    required:
                    - schedule
                    - durationMinutes
                    type: object
                type: object
              secretsEncryption:
                description: >-
                  Encrypts the cluster's Secrets at rest, with keys in the Secret
                  `<cluster>-encryption`. It cannot be removed.
                properties:
                  keyGeneration:
                    default: 1
                    description: Raise it to rotate the key. It cannot be lowered. Default 1.
                    format: int32
                    minimum: 1.0
                    type: integer
                type: object
              service:
                default:
                  apiPort: 30443
                  konnectivityPort: 30132
                  type: ClusterIP
                description: "The Service in front of the control plane pods. Default: type `ClusterIP` with the ports 30443 and 30132."
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations of the Service, e.g. to configure a load balancer.
                    type: object
                  apiPort:
                    default: 30443
                    description: Port of the API. With type `NodePort` it is the node port, too. Default 30443.
                    type: integer
                    x-kubernetes-validations:
                    - message: apiPort must be between 1 and 65535
                      rule: self >= 0 && self <= 65535
                  externalTrafficPolicy:
                    description: |-
                      `Local` keeps the client's address and sends traffic only to nodes that run a control plane pod. Default:
                      `Cluster`, the default of Kubernetes.
                    enum:
                    - Cluster
                    - Local
                    type: string
                  ipFamilies:
                    description: "Address families of the Service. Default: chosen by Kubernetes."
                    items:
                      description: An address family.
                      enum:
                      - IPv4
                      - IPv6
                      type: string
                    maxItems: 2
                    type: array
                  ipFamilyPolicy:
                    description: "Whether the Service has one or two address families. Default: chosen by Kubernetes."
                    enum:
                    - SingleStack
                    - PreferDualStack
                    - RequireDualStack
                    type: string
                  konnectivityPort:
                    default: 30132
                    description: |-
                      Port of konnectivity, through which the control plane reaches nodes and pods. With type `NodePort` it is the
                      node port, too. Default 30132.
                    type: integer
                    x-kubernetes-validations:
                    - message: konnectivityPort must be between 1 and 65535
                      rule: self >= 0 && self <= 65535
                  labels:
                    additionalProperties:
                      type: string
                    description: Labels of the Service.
                    type: object
                  loadBalancerClass:
                    description: >-
                      Class of the load balancer, for type `LoadBalancer`. It cannot be changed once
                      the Service exists.
                    type: string
                  loadBalancerSourceRanges:
                    description: "Address ranges from which the load balancer accepts connections, for type `LoadBalancer`. Default: all."
                    items:
                      type: string
                    type: array
                  portAllocation:
                    description: |-
                      `Fixed` (default): the node ports are `apiPort` and `konnectivityPort`. `Auto`, for type `NodePort`:
                      Kubernetes chooses free ports.
                    enum:
                    - Fixed
                    - Auto
                    type: string
                  type:
                    default: ClusterIP
                    description: "Type of the Service. Default `ClusterIP`: the API can be reached from within this cluster only."
                    enum:
                    - ClusterIP
                    - NodePort
                    - LoadBalancer
                    type: string
                type: object
                x-kubernetes-validations:
                - message: apiPort and konnectivityPort must differ
                  rule: "!has(self.apiPort) || !has(self.konnectivityPort) || self.apiPort == 0 || self.apiPort != self.konnectivityPort"
                - message: portAllocation Auto requires type NodePort
                  rule: "!has(self.portAllocation) || self.portAllocation != 'Auto' || (has(self.type) && self.type == 'NodePort')"
              serviceAccount:
                description: >-
                  ServiceAccount of the control plane and etcd pods, in the same namespace. Its
                  token is not mounted.
                type: string
              storage:
                description: "Where the state of the cluster is stored. Default: etcd in separate pods. The type cannot be changed later."
                properties:
                  kine:
                    description: >-
                      Settings of kine. Without a data source it uses sqlite on the data volume,
                      which allows one replica only.
                    properties: {}
                    type: object
                  nats:
                    description: Settings of NATS.
                    properties:
                      persistence:
                        description: The volume of each replica.
                        properties:
                          maxSize:
                            anyOf:
                            - type: integer
                            - type: string
                            description: |-
                              The volumes of etcd double by themselves, up to this size, whenever the database has used half of its space. Default `7Gi`.
                              Members then restart one at a time. Their storage class must allow expansion. Has no effect for NATS.
                            pattern: >-
                              ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          size:
                            anyOf:
                            - type: integer
                            - type: string
                            description: |-
                              Size. Volumes that exist grow if their storage class allows it, and never shrink. Default `1Gi`; for etcd `4Gi` if the
                              class cannot expand volumes.
                            pattern: >-
                              ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                            x-kubernetes-int-or-string: true
                          storageClass:
                            description: "Storage class. Default: the default class of the cluster."
                            type: string
                        type: object
                    type: object
                  type:
                    description: "`etcd`, `kine` or `nats`. Default: `kine` if a data source is set, otherwise `etcd`. Needed only for sqlite (`kine` without a data source) and NATS. Cannot be changed later."
                    enum:
                    - etcd
                    - kine
                    - nats
                    type: string
                type: object
              topologySpreadConstraints:
                description: |-
                  Constraints for spreading control plane and etcd pods. Even without any, pods are spread over zones and nodes
                  if possible. One without a `labelSelector` counts the pods of the same StatefulSet.
                items:
                  description: >-
                    TopologySpreadConstraint specifies how to spread matching pods among the given
                    topology.
                  properties:
                    labelSelector:
                      properties:
                        matchExpressions:
                          items:
                            description: >-
                              A label selector requirement is a selector that contains values, a key, and an
                              operator that relates the key and values.
                            properties:
                              key:
                                type: string
                              operator:
                                type: string
                              values:
                                items:
                                  type: string
                                type: array
                            required:
                            - key
                            - operator
                            type: object
                          type: array
                        matchLabels:
                          additionalProperties:
                            type: string
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    matchLabelKeys:
                      items:
                        type: string
                      type: array
                    maxSkew:
                      format: int32
                      type: integer
                    minDomains:
                      format: int32
                      type: integer
                    nodeAffinityPolicy:
                      type: string
                    nodeTaintsPolicy:
                      type: string
                    topologyKey:
                      type: string
                    whenUnsatisfiable:
                      type: string
                  required:
                  - maxSkew
                  - topologyKey
                  - whenUnsatisfiable
                  type: object
                type: array
              version:
                description: |-
                  Version of k0s, e.g. `v1.34.1+k0s.0` or `v1.34.1-k0s.0`. If empty, a running control plane keeps its version,
                  and a new one gets the newest version that this release was tested with. A change restarts the pods one at a
                  time. Upgrades must not skip a minor version, and downgrades are not supported.
                type: string
                x-kubernetes-validations:
                - message: version must look like v1.34.1+k0s.0 or v1.34.1-k0s.0
                  rule: >-
                    self == '' ||
                    self.matches('^v?[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.]+)?([-+]k0s(\\.[0-9]+)?)?$')
                - message: version cannot be changed to another major version
                  rule: "!self.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || !oldSelf.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || self.split('.')[0].replace('v', '') == oldSelf.split('.')[0].replace('v', '')"
                - message: >-
                    upgrading more than one minor version at a time is not allowed by the
                    Kubernetes skew policy
                  rule: "!self.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || !oldSelf.matches('^v?[0-9]+\\\\.[0-9]+\\\\.') || int(self.split('.')[1]) <= int(oldSelf.split('.')[1]) + 1"
            type: object
            x-kubernetes-validations:
            - message: >-
                storage.type cannot be changed, because the data is not migrated; create a new
                cluster, or restore the type and kineDataSourceSecretName or kineDataSourceURL
              rule: "(has(self.storage) && has(self.storage.type) ? self.storage.type : (has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '') ? 'kine' : 'etcd') == (has(oldSelf.storage) && has(oldSelf.storage.type) ? oldSelf.storage.type : (has(oldSelf.kineDataSourceSecretName) && oldSelf.kineDataSourceSecretName != '') || (has(oldSelf.kineDataSourceURL) && oldSelf.kineDataSourceURL != '') ? 'kine' : 'etcd')"
            - message: >-
                storage.kine cannot switch between sqlite and a data source, because the data
                is not migrated; create a new cluster
              rule: "(has(self.storage) && has(self.storage.type) ? self.storage.type : (has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '') ? 'kine' : 'etcd') != 'kine' || ((has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '' && self.kineDataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__')) == ((has(oldSelf.kineDataSourceSecretName) && oldSelf.kineDataSourceSecretName != '') || (has(oldSelf.kineDataSourceURL) && oldSelf.kineDataSourceURL != '' && oldSelf.kineDataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__'))"
            - message: replicas cannot be changed with storage nats; create a new cluster
              rule: "(has(self.storage) && has(self.storage.type) ? self.storage.type : (has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '') ? 'kine' : 'etcd') != 'nats' || (has(self.replicas) ? self.replicas : 1) == (has(oldSelf.replicas) ? oldSelf.replicas : 1)"
            - message: >-
                an external etcd cannot be added or removed, and its prefix cannot be changed,
                because the data is not migrated; create a new cluster
              rule: "(has(self.etcd) && has(self.etcd.external) ? [self.etcd.external.?prefix.orValue('')] : []) == (has(oldSelf.etcd) && has(oldSelf.etcd.external) ? [oldSelf.etcd.external.?prefix.orValue('')] : [])"
            - message: >-
                kubeconfigRef cannot be added or removed, because the data is not moved; create
                a new cluster
              rule: has(self.kubeconfigRef) == has(oldSelf.kubeconfigRef)
            - message: >-
                replicas must be 1 with storage kine and no data source, because each pod would
                have its own database; set kineDataSourceSecretName
              optionalOldSelf: true
              rule: "(oldSelf.hasValue() && ((has(self.storage) && has(self.storage.type) ? self.storage.type : (has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '') ? 'kine' : 'etcd') == (has(oldSelf.value().storage) && has(oldSelf.value().storage.type) ? oldSelf.value().storage.type : (has(oldSelf.value().kineDataSourceSecretName) && oldSelf.value().kineDataSourceSecretName != '') || (has(oldSelf.value().kineDataSourceURL) && oldSelf.value().kineDataSourceURL != '') ? 'kine' : 'etcd') && (has(self.replicas) ? self.replicas : 1) == (has(oldSelf.value().replicas) ? oldSelf.value().replicas : 1) && ((has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '' && self.kineDataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__')) == ((has(oldSelf.value().kineDataSourceSecretName) && oldSelf.value().kineDataSourceSecretName != '') || (has(oldSelf.value().kineDataSourceURL) && oldSelf.value().kineDataSourceURL != '' && oldSelf.value().kineDataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__')))) || ((has(self.storage) && has(self.storage.type) ? self.storage.type : (has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '') ? 'kine' : 'etcd') != 'kine' || ((has(self.kineDataSourceSecretName) && self.kineDataSourceSecretName != '') || (has(self.kineDataSourceURL) && self.kineDataSourceURL != '' && self.kineDataSourceURL != '__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__')) || (has(self.replicas) ? self.replicas : 1) <= 1)"
            - message: ingress and gateway cannot both be set; remove one of them
              optionalOldSelf: true
              rule: >-
                (oldSelf.hasValue() && (has(self.ingress) == has(oldSelf.value().ingress) &&
                has(self.gateway) == has(oldSelf.value().gateway))) || (!has(self.ingress) ||
                !has(self.gateway))
          status:
            description: Observed state of a hosted control plane.
            properties:
              certificates:
                description: Certificates and when they expire.
                items:
                  description: A certificate and when it expires.
                  properties:
                    authority:
                      description: Whether it is a CA.
                      type: boolean
                    notAfter:
                      description: When it expires.
                      format: date-time
                      type: string
                    secret:
                      description: The Secret that holds it.
                      type: string
                  required:
                  - secret
                  - notAfter
                  type: object
                type: array
              conditions:
                description: Conditions of the control plane.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              databaseSize:
                description: >-
                  Size in bytes of the database, to within a tenth. It is present for etcd in
                  pods and for sqlite on a PVC, from 32 MiB on.
                format: int64
                type: integer
              deprecated:
                description: Fields that exist only for clients of older API versions.
                properties:
                  v1beta1:
                    description: Fields of v1beta1.
                    properties: {}
                    type: object
                type: object
              dynamicConfig:
                description: The part of the k0s configuration that was applied in the running cluster.
                properties:
                  agentPort:
                    description: "The node port that the konnectivity agents were given. Only hosted clusters with `portAllocation: Auto` have it."
                    format: int32
                    type: integer
                  childUID:
                    description: UID of the namespace `kube-system` of the cluster in which it was applied.
                    type: string
                  digest:
                    description: Digest of the configuration that was applied.
                    type: string
                required:
                - digest
                type: object
              endpoint:
                description: Host and port of the API.
                properties:
                  host:
                    description: Host name or IP address.
                    type: string
                  node:
                    description: The node that has this address, for Service type `NodePort`.
                    type: string
                  port:
                    description: Port.
                    format: int32
                    type: integer
                required:
                - host
                - port
                type: object
              etcd:
                description: The etcd cluster, for storage `etcd`.
                properties:
                  lastDefragmentation:
                    description: >-
                      When the members were last checked by the rule of `defragJob`, and defragmented
                      if necessary.
                    format: date-time
                    type: string
                  members:
                    description: The members.
                    items:
                      description: A member of the etcd cluster.
                      properties:
                        id:
                          description: Its ID in hexadecimal digits.
                          type: string
                        learner:
                          description: Whether it is a learner, which receives the data but has no vote yet.
                          type: boolean
                        name:
                          description: Its name, which is also the name of its pod.
                          type: string
                        ready:
                          description: Whether its pod is Ready.
                          type: boolean
                      required:
                      - name
                      type: object
                    type: array
                  recovery:
                    description: "While the quorum is lost: how far each member has got, and from which one etcd can restart."
                    properties:
                      confirmation:
                        description: >-
                          The value of the annotation `k0smotron.io/recover-etcd` that starts the
                          recovery. It changes with the survivor's data.
                        type: string
                      members:
                        description: The voting members.
                        items:
                          description: How far a member of etcd has got.
                          properties:
                            name:
                              description: The name of its pod.
                              type: string
                            problem:
                              description: Why etcd cannot restart from it.
                              type: string
                            readyUntil:
                              description: >-
                                When its pod stopped being Ready, which is up to a minute after its last
                                contact with a quorum.
                              format: date-time
                              type: string
                            revision:
                              description: The revision of its last write.
                              format: int64
                              type: integer
                          required:
                          - name
                          type: object
                        type: array
                      refusal:
                        description: Why there is no recovery now, and what to do.
                        type: string
                      survivor:
                        description: "The member from which etcd would restart: the most advanced one that answers."
                        type: string
                    type: object
                  replicas:
                    description: Number of members.
                    format: int32
                    type: integer
                  shrinkingSince:
                    description: Since when fewer members than these are wanted.
                    format: date-time
                    type: string
                type: object
              externalAddress:
                description: Address at which workers and users reach the API.
                type: string
              formerExternalAddresses:
                description: >-
                  Up to three former external addresses, newest first. Certificates stay valid
                  for them.
                items:
                  type: string
                type: array
              health:
                description: What the health checks remember.
                properties:
                  failingSince:
                    description: Since when the scheduler or the controller manager has been failing.
                    format: date-time
                    type: string
                  ignored:
                    description: A configuration that k0s rejects.
                    properties:
                      cause:
                        description: The error that k0s reported.
                        type: string
                      digest:
                        description: Its digest.
                        type: string
                    required:
                    - digest
                    - cause
                    type: object
                  lastGoodSettings:
                    description: |-
                      The sections `scheduler`, `controllerManager` and `featureGates` of the k0s configuration with which the components
                      last worked, as JSON.
                    type: string
                  reachedEndpoint:
                    description: The published address at which the manager last reached this cluster.
                    type: string
                  rolledBack:
                    description: Settings that were taken back because they broke a component.
                    properties:
                      cause:
                        description: How the component failed.
                        type: string
                      digest:
                        description: Digest of these settings.
                        type: string
                      hasHelped:
                        description: Whether the components have worked since.
                        type: boolean
                      replacement:
                        description: The settings that are applied in their place, as JSON.
                        type: string
                      revisions:
                        description: The revisions of the replicas on which they failed.
                        items:
                          type: string
                        type: array
                    required:
                    - digest
                    - revisions
                    - hasHelped
                    - cause
                    - replacement
                    type: object
                type: object
              highestVersion:
                description: A higher version that has served during an upgrade which has not ended.
                type: string
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              ready:
                description: Whether all replicas are Ready.
                type: boolean
              readyReplicas:
                description: Number of control plane pods that are Ready.
                format: int32
                type: integer
              reconciliationStatus:
                description: The state in a sentence.
                type: string
              replicas:
                description: Number of control plane pods.
                format: int32
                type: integer
              restore:
                description: What a restore asks of the user. It is present with the condition `Restoring`.
                properties:
                  awaitedDeletions:
                    description: >-
                      The PVCs, pods or controller Machines that the user must delete before the
                      restore continues.
                    items:
                      description: An object in the namespace of the control plane.
                      properties:
                        name:
                          description: Its name.
                          type: string
                        uid:
                          description: Its UID.
                          type: string
                      required:
                      - name
                      - uid
                      type: object
                    type: array
                  confirmation:
                    description: >-
                      The value of the annotation `k0smotron.io/reinitialize` that starts a restore
                      of `spec.restore.snapshot`.
                    type: string
                  confirmationToKeepIdentity:
                    description: |-
                      The value that starts it as a migration instead of a copy: the cluster gets the CAs and Nodes of an original that
                      still exists.
                    type: string
                  observedGeneration:
                    description: The `metadata.generation` of the spec that this is based on.
                    format: int64
                    type: integer
                type: object
              routing:
                description: The routes of `ingress` or `gateway`.
                properties:
                  checked:
                    description: >-
                      A digest of the settings with which the manager has last tried a TLS handshake
                      through the routes.
                    type: string
                  formerUnusedSince:
                    description: >-
                      Since when no pod has needed the routes or host names that the spec no longer
                      has. They are removed ten minutes later.
                    format: date-time
                    type: string
                  hostNames:
                    description: The host names that belong to this cluster. No other cluster can have them.
                    items:
                      type: string
                    type: array
                  verified:
                    description: Whether that handshake has reached this cluster.
                    type: boolean
                type: object
              selector:
                description: Label selector of the control plane pods, as a string.
                type: string
              template:
                description: The pod template in use.
                properties:
                  inputs:
                    description: Digest of the settings from which it was made.
                    type: string
                  layout:
                    description: "The version of its layout: `go`, or a number."
                    type: string
                required:
                - layout
                - inputs
                type: object
              updatedReplicas:
                description: Number of control plane pods that run the latest revision.
                format: int32
                type: integer
              upgradeBlockedBy:
                description: "Why a new version is not followed: `OldKubelets`, `WakingUp` or `Other`."
                type: string
              version:
                description: Version of k0s that runs. During an upgrade, the lowest one.
                type: string
              volumeResize:
                description: A change of the size of volumes that is in progress.
                properties:
                  claim:
                    description: The PVC template whose size changes.
                    type: string
                  recordDigest:
                    description: Digest of the Secret from which the StatefulSet is created again.
                    type: string
                  step:
                    description: "The current step: `Requesting`, `GrowingVolumes`, `GrowingFileSystems` or `ReplacingStatefulSet`."
                    type: string
                required:
                - claim
                - step
                type: object
            type: object
        type: object
        x-kubernetes-validations:
        - message: >-
            metadata.name must be a DNS label of at most 63 characters without dots,
            because Services are named after it
          optionalOldSelf: true
          rule: >-
            oldSelf.hasValue() || (self.metadata.name.size() <= 63 &&
            !self.metadata.name.contains('.'))
        - fieldPath: .spec.secretsEncryption.keyGeneration
          message: >-
            keyGeneration cannot be lowered or removed; keep it, or raise it to rotate the
            key
          rule: >-
            self.?spec.?secretsEncryption.?keyGeneration.orValue(0) >=
            oldSelf.?spec.?secretsEncryption.?keyGeneration.orValue(0) || (has(oldSelf.status) &&
            has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.reason == 'InvalidSpec'
            || c.reason == 'ChangeRefused'))
    served: true
    storage: false
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: crd
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
  name: jointokenrequests.k0smotron.io
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
spec:
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: k0smotron-webhook-service
          namespace: k0smotron
          path: /convert
      conversionReviewVersions:
      - v1
      - v1beta1
  group: k0smotron.io
  names:
    categories:
    - k0smotron
    kind: JoinTokenRequest
    listKind: JoinTokenRequestList
    plural: jointokenrequests
    shortNames:
    - jtr
    singular: jointokenrequest
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - jsonPath: .spec.role
      name: Role
      type: string
    - jsonPath: .status.conditions[?(@.type=='JoinTokenSecretCreated')].status
      name: Ready
      type: string
    - jsonPath: .status.expiresAt
      name: Expires
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: >-
          Requests a token with which nodes join the cluster of a hosted control plane.
          The token is stored in a Secret of the same name.
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            description: >-
              Desired properties of the token. They cannot be changed once the token is
              issued.
            properties:
              clusterName:
                description: Name of the `k0smotron.io` Cluster, in the same namespace.
                maxLength: 63
                minLength: 1
                type: string
              expiry:
                description: |-
                  How long the token is valid, e.g. `1h30m`; with `0s` it never expires. Default `24h` for a worker, and `1h` for a
                  controller.
                type: string
                x-kubernetes-validations:
                - message: expiry must be a duration such as 90m or 1h30m; 0s means never
                  rule: >-
                    self == '' ||
                    self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
              role:
                default: worker
                description: |-
                  What joins with the token: a `worker` (default) or a `controller`. A controller token gives access to the
                  private key of the CA, and must be requested in the namespace of the Cluster.
                enum:
                - worker
                - controller
                type: string
            required:
            - clusterName
            type: object
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The controller has not reported on this spec yet.
                reason: NotObserved
                status: "True"
                type: Reconciling
            description: Observed state of a JoinTokenRequest.
            properties:
              conditions:
                description: Conditions of the JoinTokenRequest.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another.
                      format: date-time
                      type: string
                    message:
                      description: message is a human readable message indicating details about the transition.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon.
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              deprecated:
                description: Fields that exist only for clients of older API versions.
                properties:
                  v1beta1:
                    description: Fields of v1beta1.
                    properties:
                      clusterUID:
                        description: UID of the Cluster.
                        type: string
                      reconciliationStatus:
                        description: The state in a sentence.
                        type: string
                    type: object
                type: object
              expiresAt:
                description: When the token expires (RFC 3339), or `never`.
                type: string
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              tokenID:
                description: "ID of the token: the part before the dot."
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: spec cannot be changed once the token is issued; create a new JoinTokenRequest
          optionalOldSelf: true
          rule: "!oldSelf.hasValue() || !has(oldSelf.value().status) || !has(oldSelf.value().status.tokenID) || oldSelf.value().status.tokenID == '' || self.spec == oldSelf.value().spec || (self.spec.?expiry.orValue('0s') == '0s' && (oldSelf.value().spec.?expiry.orValue('') == '0s' || (!has(oldSelf.value().spec.expiry) && oldSelf.value().status.?expiresAt.orValue('') == 'never')) && self.spec.role == oldSelf.value().spec.role && self.spec.clusterName == oldSelf.value().spec.clusterName)"
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterRef.name
      name: Cluster
      type: string
    - jsonPath: .spec.role
      name: Role
      type: string
    - jsonPath: .status.conditions[?(@.type=='JoinTokenSecretCreated')].status
      name: Ready
      type: string
    - jsonPath: .status.expiresAt
      name: Expires
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: k0smotron.io/v1beta1 JoinTokenRequest is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: >-
          Requests a token with which nodes join the cluster of a hosted control plane.
          The token is stored in a Secret of the same name.
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            description: >-
              Desired properties of the token. They cannot be changed once the token is
              issued.
            properties:
              clusterRef:
                description: The `k0smotron.io` Cluster.
                properties:
                  name:
                    description: Its name.
                    type: string
                  namespace:
                    description: "Its namespace. Default: that of the request. A Cluster in another one must allow requests from here."
                    type: string
                required:
                - name
                type: object
              expiry:
                description: |-
                  How long the token is valid, e.g. `1h30m`; with `0s` it never expires. Default `24h` for a worker, and `1h` for a
                  controller.
                type: string
                x-kubernetes-validations:
                - message: expiry must be a duration such as 90m or 1h30m; 0s means never
                  rule: >-
                    self == '' ||
                    self.matches('^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)([nuµμm]?s|m|h))+)$')
              role:
                default: worker
                description: |-
                  What joins with the token: a `worker` (default) or a `controller`. A controller token gives access to the
                  private key of the CA, and must be requested in the namespace of the Cluster.
                enum:
                - worker
                - controller
                type: string
            required:
            - clusterRef
            type: object
          status:
            description: Observed state of a JoinTokenRequest.
            properties:
              clusterUID:
                description: UID of the Cluster.
                type: string
              conditions:
                description: Conditions of the JoinTokenRequest.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              deprecated:
                description: Fields that exist only for clients of older API versions.
                properties:
                  v1beta1:
                    description: Fields of v1beta1.
                    properties: {}
                    type: object
                type: object
              expiresAt:
                description: When the token expires (RFC 3339), or `never`.
                type: string
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
              reconciliationStatus:
                description: The state in a sentence.
                type: string
              tokenID:
                description: "ID of the token: the part before the dot."
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: spec cannot be changed once the token is issued; create a new JoinTokenRequest
          optionalOldSelf: true
          rule: "!oldSelf.hasValue() || !has(oldSelf.value().status) || !has(oldSelf.value().status.tokenID) || oldSelf.value().status.tokenID == '' || self.spec == oldSelf.value().spec || (self.spec.?expiry.orValue('0s') == '0s' && (oldSelf.value().spec.?expiry.orValue('') == '0s' || (!has(oldSelf.value().spec.expiry) && oldSelf.value().status.?expiresAt.orValue('') == 'never')) && self.spec.role == oldSelf.value().spec.role && self.spec.clusterRef == oldSelf.value().spec.clusterRef)"
    served: true
    storage: false
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    cluster.x-k8s.io/provider: k0sproject-k0smotron
    clusterctl.cluster.x-k8s.io/move: ""
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: crd
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
  name: snapshots.k0smotron.io
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
spec:
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: k0smotron-webhook-service
          namespace: k0smotron
          path: /convert
      conversionReviewVersions:
      - v1
      - v1beta1
  group: k0smotron.io
  names:
    categories:
    - k0smotron
    kind: Snapshot
    listKind: SnapshotList
    plural: snapshots
    singular: snapshot
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .spec.stored.size
      name: Size
      type: integer
    - jsonPath: .spec.stored.takenAt
      name: Taken
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.stored.version
      name: Version
      priority: 10
      type: string
    - jsonPath: .spec.stored.path
      name: Path
      priority: 10
      type: string
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: >-
          An encrypted copy of a cluster's database in a bucket. Deleting it leaves the
          bucket alone.
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            description: Which cluster is copied, and where the copy is.
            properties:
              clusterName:
                description: >-
                  Name of a Cluster of `k0smotron.io` or Cluster API in this namespace. Its
                  control plane needs `spec.backup`.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: clusterName cannot be changed; create a new Snapshot
                  rule: self == oldSelf
              stored:
                description: |-
                  The copy. The manager writes this once, after the file was read back and checked. It is in the spec so that it
                  survives `clusterctl move` and can be applied in another management cluster.
                properties:
                  dataID:
                    description: >-
                      Identifies the data across restores and moves. A new cluster of the same name
                      has another one.
                    maxLength: 256
                    type: string
                  encryptionSecretName:
                    description: The Secret in this namespace with the identity that opens `sealedKeys`.
                    maxLength: 253
                    type: string
                  endpoint:
                    description: Host and port at which workers reached the API.
                    maxLength: 1024
                    type: string
                  etcdPrefix:
                    description: >-
                      Prefix of the keys in the etcd of a hosted control plane. Absent for sqlite and
                      for controllers on machines.
                    maxLength: 1024
                    type: string
                  etcdVersion:
                    description: >-
                      Version of etcd, if it is known. It ends with `+NOSPACE` if etcd had reached
                      its quota.
                    maxLength: 256
                    type: string
                  format:
                    description: "Version of the snapshot format: 2 if it has the keys of `spec.secretsEncryption`, or else 1."
                    format: int32
                    type: integer
                  network:
                    description: The network of a hosted cluster, which a restore must not change.
                    properties:
                      podCIDR:
                        description: The range of pods.
                        maxLength: 256
                        type: string
                      provider:
                        description: The network provider.
                        maxLength: 256
                        type: string
                      serviceCIDR:
                        description: The range of Services.
                        maxLength: 256
                        type: string
                    required:
                    - podCIDR
                    - serviceCIDR
                    - provider
                    type: object
                  path:
                    description: Path of the file in the bucket, including the prefix.
                    maxLength: 1024
                    type: string
                  s3:
                    description: The bucket.
                    properties:
                      bucket:
                        description: Name of the bucket, which must exist.
                        type: string
                      endpoint:
                        description: "URL of the store, e.g. `https://s3.example.com`, without the bucket. A bare host name means HTTPS. Default: AWS."
                        type: string
                      prefix:
                        description: "Files are stored under `<prefix>/<namespace>/<cluster>/`. Default: no prefix."
                        type: string
                      region:
                        description: "Region of the bucket. Default: the one in an endpoint of AWS, else `us-east-1`."
                        type: string
                      secretName:
                        description: |-
                          A Secret in this namespace with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or with `AWS_ROLE_ARN`.
                          Optional keys say how to connect: `AWS_SESSION_TOKEN`, `sessionMinutes`, `ca.crt`, `addressing` (`path` or
                          `virtual`), `proxy`, `machineProxy` and `conditionalWrites`.
                        type: string
                    required:
                    - bucket
                    - secretName
                    type: object
                  sealedKeys:
                    description: >-
                      The key of the file, the CAs, the service account key and any keys of Secrets,
                      encrypted with age.
                    maxLength: 262144
                    type: string
                  sha256:
                    description: SHA-256 of the encrypted file, in hexadecimal.
                    maxLength: 64
                    type: string
                  size:
                    description: Size of the encrypted file in bytes.
                    format: int64
                    type: integer
                  storage:
                    description: The kind of database.
                    enum:
                    - etcd
                    - sqlite
                    type: string
                  takenAt:
                    description: When the copy was begun.
                    format: date-time
                    type: string
                  version:
                    description: Version of k0s.
                    maxLength: 256
                    type: string
                required:
                - format
                - s3
                - encryptionSecretName
                - path
                - sha256
                - size
                - storage
                - version
                - dataID
                - sealedKeys
                type: object
            required:
            - clusterName
            type: object
            x-kubernetes-validations:
            - message: >-
                stored cannot be changed or removed; if the file has moved, delete this
                Snapshot and apply an edited copy
              rule: "!has(oldSelf.stored) || (has(self.stored) && self.stored == oldSelf.stored)"
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The controller has not reported on this spec yet.
                reason: NotObserved
                status: "True"
                type: Reconciling
            description: Observed state of a Snapshot.
            properties:
              conditions:
                description: Conditions of the Snapshot.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another.
                      format: date-time
                      type: string
                    message:
                      description: message is a human readable message indicating details about the transition.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon.
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=='Ready')].reason
      name: Reason
      type: string
    - jsonPath: .spec.stored.size
      name: Size
      type: integer
    - jsonPath: .spec.stored.takenAt
      name: Taken
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.stored.version
      name: Version
      priority: 10
      type: string
    - jsonPath: .spec.stored.path
      name: Path
      priority: 10
      type: string
    deprecated: true
    deprecationWarning: k0smotron.io/v1beta1 Snapshot is deprecated; use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: >-
          An encrypted copy of a cluster's database in a bucket. Deleting it leaves the
          bucket alone.
        properties:
          apiVersion:
            description: The version of the schema of this object.
            type: string
          kind:
            description: The kind of this object.
            type: string
          metadata:
            type: object
          spec:
            description: Which cluster is copied, and where the copy is.
            properties:
              clusterName:
                description: >-
                  Name of a Cluster of `k0smotron.io` or Cluster API in this namespace. Its
                  control plane needs `spec.backup`.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: clusterName cannot be changed; create a new Snapshot
                  rule: self == oldSelf
              stored:
                description: |-
                  The copy. The manager writes this once, after the file was read back and checked. It is in the spec so that it
                  survives `clusterctl move` and can be applied in another management cluster.
                properties:
                  dataID:
                    description: >-
                      Identifies the data across restores and moves. A new cluster of the same name
                      has another one.
                    maxLength: 256
                    type: string
                  encryptionSecretName:
                    description: The Secret in this namespace with the identity that opens `sealedKeys`.
                    maxLength: 253
                    type: string
                  endpoint:
                    description: Host and port at which workers reached the API.
                    maxLength: 1024
                    type: string
                  etcdPrefix:
                    description: >-
                      Prefix of the keys in the etcd of a hosted control plane. Absent for sqlite and
                      for controllers on machines.
                    maxLength: 1024
                    type: string
                  etcdVersion:
                    description: >-
                      Version of etcd, if it is known. It ends with `+NOSPACE` if etcd had reached
                      its quota.
                    maxLength: 256
                    type: string
                  format:
                    description: "Version of the snapshot format: 2 if it has the keys of `spec.secretsEncryption`, or else 1."
                    format: int32
                    type: integer
                  network:
                    description: The network of a hosted cluster, which a restore must not change.
                    properties:
                      podCIDR:
                        description: The range of pods.
                        maxLength: 256
                        type: string
                      provider:
                        description: The network provider.
                        maxLength: 256
                        type: string
                      serviceCIDR:
                        description: The range of Services.
                        maxLength: 256
                        type: string
                    required:
                    - podCIDR
                    - serviceCIDR
                    - provider
                    type: object
                  path:
                    description: Path of the file in the bucket, including the prefix.
                    maxLength: 1024
                    type: string
                  s3:
                    description: The bucket.
                    properties:
                      bucket:
                        description: Name of the bucket, which must exist.
                        type: string
                      endpoint:
                        description: "URL of the store, e.g. `https://s3.example.com`, without the bucket. A bare host name means HTTPS. Default: AWS."
                        type: string
                      prefix:
                        description: "Files are stored under `<prefix>/<namespace>/<cluster>/`. Default: no prefix."
                        type: string
                      region:
                        description: "Region of the bucket. Default: the one in an endpoint of AWS, else `us-east-1`."
                        type: string
                      secretName:
                        description: |-
                          A Secret in this namespace with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or with `AWS_ROLE_ARN`.
                          Optional keys say how to connect: `AWS_SESSION_TOKEN`, `sessionMinutes`, `ca.crt`, `addressing` (`path` or
                          `virtual`), `proxy`, `machineProxy` and `conditionalWrites`.
                        type: string
                    required:
                    - bucket
                    - secretName
                    type: object
                  sealedKeys:
                    description: >-
                      The key of the file, the CAs, the service account key and any keys of Secrets,
                      encrypted with age.
                    maxLength: 262144
                    type: string
                  sha256:
                    description: SHA-256 of the encrypted file, in hexadecimal.
                    maxLength: 64
                    type: string
                  size:
                    description: Size of the encrypted file in bytes.
                    format: int64
                    type: integer
                  storage:
                    description: The kind of database.
                    enum:
                    - etcd
                    - sqlite
                    type: string
                  takenAt:
                    description: When the copy was begun.
                    format: date-time
                    type: string
                  version:
                    description: Version of k0s.
                    maxLength: 256
                    type: string
                required:
                - format
                - s3
                - encryptionSecretName
                - path
                - sha256
                - size
                - storage
                - version
                - dataID
                - sealedKeys
                type: object
            required:
            - clusterName
            type: object
            x-kubernetes-validations:
            - message: >-
                stored cannot be changed or removed; if the file has moved, delete this
                Snapshot and apply an edited copy
              rule: "!has(oldSelf.stored) || (has(self.stored) && self.stored == oldSelf.stored)"
          status:
            description: Observed state of a Snapshot.
            properties:
              conditions:
                description: Conditions of the Snapshot.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      format: int64
                      minimum: 0.0
                      type: integer
                    reason:
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      maxLength: 316
                      pattern: >-
                        ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
              observedGeneration:
                description: The `metadata.generation` of the spec that this status is based on.
                format: int64
                type: integer
            type: object
        type: object
    served: true
    storage: false
    subresources:
      status: {}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: k0smotron-controller-manager
  namespace: k0smotron
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: k0smotron-leader-election-role
  namespace: k0smotron
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - create
  - update
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - list
  - watch
  - update
  resourceNames:
  - k0smotron-webhook-tls
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: k0smotron-leader-election-rolebinding
  namespace: k0smotron
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: k0smotron-leader-election-role
subjects:
- kind: ServiceAccount
  name: k0smotron-controller-manager
  namespace: k0smotron
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-manager-role
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
rules:
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - authorization.k8s.io
  resources:
  - subjectaccessreviews
  verbs:
  - create
- apiGroups:
  - ""
  resources:
  - secrets
  - configmaps
  - services
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - persistentvolumeclaims
  verbs:
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - get
  - list
  - watch
  - create
  - delete
- apiGroups:
  - batch
  resources:
  - cronjobs
  verbs:
  - get
  - delete
- apiGroups:
  - k0smotron.io
  resources:
  - snapshots
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - k0smotron.io
  resources:
  - snapshots/status
  verbs:
  - patch
- apiGroups:
  - ""
  resources:
  - serviceaccounts
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - namespaces
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - persistentvolumes
  verbs:
  - get
- apiGroups:
  - storage.k8s.io
  resources:
  - csidrivers
  verbs:
  - get
- apiGroups:
  - storage.k8s.io
  resources:
  - storageclasses
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - list
  - watch
  - create
  - delete
- apiGroups:
  - ""
  resources:
  - pods/log
  verbs:
  - get
- apiGroups:
  - apps
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - networking.k8s.io
  resources:
  - ingresses
  - networkpolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - tlsroutes
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - k0smotron.io
  resources:
  - clusters
  - jointokenrequests
  verbs:
  - get
  - list
  - watch
  - patch
  - delete
- apiGroups:
  - k0smotron.io
  resources:
  - clusters/status
  - jointokenrequests/status
  verbs:
  - patch
- apiGroups:
  - k0smotron.io
  resources:
  - clusters/finalizers
  verbs:
  - update
- apiGroups:
  - ""
  resources:
  - serviceaccounts
  verbs:
  - get
  - patch
  resourceNames:
  - k0smotron-backup
- apiGroups:
  - ""
  resources:
  - serviceaccounts/token
  verbs:
  - create
  resourceNames:
  - k0smotron-backup
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - get
  - patch
  resourceNames:
  - clusters.k0smotron.io
  - jointokenrequests.k0smotron.io
  - snapshots.k0smotron.io
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions/status
  verbs:
  - patch
  resourceNames:
  - clusters.k0smotron.io
  - jointokenrequests.k0smotron.io
  - snapshots.k0smotron.io
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingwebhookconfigurations
  verbs:
  - list
  - watch
  - patch
  resourceNames:
  - k0smotron-validating-webhook-configuration
- apiGroups:
  - k0smotron.io
  resources:
  - clusters
  verbs:
  - get
  - list
  - patch
- apiGroups:
  - k0smotron.io
  resources:
  - jointokenrequests
  verbs:
  - get
  - list
  - patch
- apiGroups:
  - k0smotron.io
  resources:
  - snapshots
  verbs:
  - get
  - list
  - patch
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingadmissionpolicies
  - validatingadmissionpolicybindings
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
  resourceNames:
  - k0smotron-in-use
- apiGroups:
  - admissionregistration.k8s.io
  resources:
  - validatingadmissionpolicybindings
  verbs:
  - get
- apiGroups:
  - k0smotron.io
  resources:
  - clusters
  verbs:
  - list
  - watch
- apiGroups:
  - k0smotron.io
  resources:
  - jointokenrequests
  verbs:
  - list
  - watch
- apiGroups:
  - k0smotron.io
  resources:
  - snapshots
  verbs:
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: k0smotron-manager-rolebinding
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: k0smotron-manager-role
subjects:
- kind: ServiceAccount
  name: k0smotron-controller-manager
  namespace: k0smotron
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-metrics-reader
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
rules:
- nonResourceURLs:
  - /metrics
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
rules:
- apiGroups:
  - k0smotron.io
  resources:
  - jointokenrequests
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - remoteclusters
  - remoteclustertemplates
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-reader
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
rules:
- apiGroups:
  - k0smotron.io
  resources:
  - clusters
  - jointokenrequests
  - snapshots
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - k0scontrollerconfigs
  - k0sworkerconfigs
  - k0sworkerconfigtemplates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - controlplane.cluster.x-k8s.io
  resources:
  - k0scontrolplanes
  - k0scontrolplanetemplates
  - k0smotroncontrolplanes
  - k0smotroncontrolplanetemplates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - poolgrants
  - pooledremotemachines
  - remoteclusters
  - remoteclustertemplates
  - remotemachines
  - remotemachinetemplates
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusters
  - machinedeployments
  - machinepools
  - machines
  - machinesets
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
rules:
- apiGroups:
  - k0smotron.io
  resources:
  - clusters
  - jointokenrequests
  - snapshots
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - k0scontrollerconfigs
  - k0sworkerconfigs
  - k0sworkerconfigtemplates
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
- apiGroups:
  - controlplane.cluster.x-k8s.io
  resources:
  - k0scontrolplanes
  - k0scontrolplanetemplates
  - k0smotroncontrolplanes
  - k0smotroncontrolplanetemplates
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - poolgrants
  - pooledremotemachines
  - remoteclusters
  - remoteclustertemplates
  - remotemachines
  - remotemachinetemplates
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: k0smotron-admin
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
rules:
- apiGroups:
  - k0smotron.io
  resources:
  - clusters
  - jointokenrequests
  - snapshots
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - k0scontrollerconfigs
  - k0sworkerconfigs
  - k0sworkerconfigtemplates
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
- apiGroups:
  - controlplane.cluster.x-k8s.io
  resources:
  - k0scontrolplanes
  - k0scontrolplanetemplates
  - k0smotroncontrolplanes
  - k0smotroncontrolplanetemplates
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - poolgrants
  - pooledremotemachines
  - remoteclusters
  - remoteclustertemplates
  - remotemachines
  - remotemachinetemplates
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
  - deletecollection
---
apiVersion: v1
kind: Service
metadata:
  name: k0smotron-metrics-service
  namespace: k0smotron
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  selector:
    control-plane: controller-manager
  ports:
  - name: metrics
    port: 8080
    protocol: TCP
    targetPort: metrics
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: k0smotron-controller-manager
  namespace: k0smotron
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  podSelector:
    matchLabels:
      control-plane: controller-manager
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: 9443
      protocol: TCP
    - port: 8080
      protocol: TCP
    - port: 8081
      protocol: TCP
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: k0smotron-controller-manager
  namespace: k0smotron
  labels:
    control-plane: controller-manager
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  replicas: 1
  minReadySeconds: 5
  selector:
    matchLabels:
      control-plane: controller-manager
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  template:
    metadata:
      labels:
        control-plane: controller-manager
      annotations:
        kubectl.kubernetes.io/default-container: manager
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
    spec:
      serviceAccountName: k0smotron-controller-manager
      terminationGracePeriodSeconds: 10
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - key: node-role.kubernetes.io/control-plane
        effect: NoSchedule
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 10
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: manager
        image: ghcr.io/example.invalid/k0smotron:v3.0.0
        imagePullPolicy: IfNotPresent
        command:
        - /manager
        args:
        - --health-probe-bind-address=:8081
        - --diagnostics-address=:8080
        - --leader-elect
        - --enable-controller=standalone
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        ports:
        - name: webhook-server
          containerPort: 9443
          protocol: TCP
        - name: metrics
          containerPort: 8080
          protocol: TCP
        - name: health
          containerPort: 8081
          protocol: TCP
        livenessProbe:
          httpGet:
            path: /healthz
            port: 8081
          initialDelaySeconds: 15
          periodSeconds: 20
        readinessProbe:
          httpGet:
            path: /readyz
            port: 8081
          periodSeconds: 2
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - name: tmp
          mountPath: /tmp
        - name: cert
          mountPath: /tmp/k8s-webhook-server/serving-certs
          readOnly: true
      volumes:
      - name: tmp
        emptyDir:
          sizeLimit: 64Mi
      - name: cert
        secret:
          secretName: k0smotron-webhook-server-cert
          optional: true
---
apiVersion: v1
kind: Service
metadata:
  name: k0smotron-webhook-service
  namespace: k0smotron
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  selector:
    control-plane: controller-manager
  ports:
  - port: 443
    protocol: TCP
    targetPort: 9443
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: k0smotron-validating-webhook-configuration
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
webhooks:
- name: validate-k0smotron-cluster-v1beta2.k0smotron.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      namespace: k0smotron
      name: k0smotron-webhook-service
      path: /validate-k0smotron-io-v1beta2-cluster
  rules:
  - apiGroups:
    - k0smotron.io
    apiVersions:
    - v1beta2
    resources:
    - clusters
    operations:
    - CREATE
    - UPDATE
  matchPolicy: Equivalent
  matchConditions:
  - name: spec-changes
    expression: >-
      oldObject == null || !has(object.spec) || !has(oldObject.spec) || object.spec
      != oldObject.spec
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 5
- name: validate-jointokenrequest-v1beta2.k0smotron.io
  admissionReviewVersions:
  - v1
  clientConfig:
    service:
      namespace: k0smotron
      name: k0smotron-webhook-service
      path: /validate-k0smotron-io-v1beta2-jointokenrequest
  rules:
  - apiGroups:
    - k0smotron.io
    apiVersions:
    - v1beta2
    resources:
    - jointokenrequests
    operations:
    - CREATE
    - UPDATE
  matchPolicy: Equivalent
  matchConditions:
  - name: spec-changes
    expression: >-
      oldObject == null || !has(object.spec) || !has(oldObject.spec) || object.spec
      != oldObject.spec
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 5
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: k0smotron-mutating-webhook-configuration
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-deletion-protection
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: k0smotron.io/deletion-protection
        operator: Exists
      - key: k0smotron.io/deletion-protection
        operator: NotIn
        values:
        - "false"
    resourceRules:
    - apiGroups:
      - cluster.x-k8s.io
      - bootstrap.cluster.x-k8s.io
      - controlplane.cluster.x-k8s.io
      - infrastructure.cluster.x-k8s.io
      - k0smotron.io
      apiVersions:
      - "*"
      resources:
      - "*"
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - configmaps
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - persistentvolumeclaims
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - secrets
      operations:
      - DELETE
      scope: Namespaced
  validations:
  - expression: >-
      has(oldObject.metadata.deletionTimestamp) ||
      'clusterctl.cluster.x-k8s.io/delete-for-move' in oldObject.metadata.?annotations.orValue({}) ||
      request.userInfo.username == 'system:serviceaccount:kube-system:namespace-controller' ||
      request.resource.resource != 'clusters' &&
      (request.userInfo.username.matches('^system:serviceaccount:[^:]+:(capi-manager|capv-manager|k0smotron-controller-manager)') ||
      request.userInfo.username in ['system:kube-controller-manager',
      'system:serviceaccount:kube-system:generic-garbage-collector'] &&
      (oldObject.metadata.?ownerReferences.orValue([]).all(it,
      it.apiVersion.matches('^([^/]+[.])?(k0smotron[.]io|cluster[.]x-k8s[.]io)/')) || request.resource.resource != 'namespaces' &&
      has(namespaceObject.metadata.deletionTimestamp)))
    reason: Forbidden
    messageExpression: "'it is protected from deletion; to lift that, run `' + 'kubectl label ' + request.resource.resource + (request.resource.group == '' ? '' : '.' + request.resource.group) + ' ' + string(oldObject.metadata.name) + ' -n ' + string(oldObject.metadata.namespace) + ' k0smotron.io/deletion-protection-`'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-deletion-protection
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  policyName: k0smotron-deletion-protection
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-deletion-protection-secrets
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: v1
    kind: Secret
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      resources:
      - namespaces
      operations:
      - DELETE
  validations:
  - expression: >-
      has(oldObject.metadata.deletionTimestamp) ||
      'clusterctl.cluster.x-k8s.io/delete-for-move' in oldObject.metadata.?annotations.orValue({}) ||
      request.userInfo.username == 'system:serviceaccount:kube-system:namespace-controller' ||
      has(params.metadata.deletionTimestamp)
    reason: Forbidden
    messageExpression: "'Secret ' + string(params.metadata.name) + ' is protected from deletion; to lift that, run `kubectl label secrets ' + string(params.metadata.name) + ' -n ' + string(params.metadata.namespace) + ' k0smotron.io/deletion-protection-`'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-deletion-protection-secrets
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  paramRef:
    selector:
      matchExpressions:
      - key: k0smotron.io/deletion-protection
        operator: Exists
      - key: k0smotron.io/deletion-protection
        operator: NotIn
        values:
        - "false"
    parameterNotFoundAction: Allow
  policyName: k0smotron-deletion-protection-secrets
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-deletion-protection-hosted
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: k0smotron.io/v1beta2
    kind: Cluster
  matchConstraints:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: Exists
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      resources:
      - namespaces
      operations:
      - DELETE
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - secrets
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - persistentvolumeclaims
      operations:
      - DELETE
      scope: Namespaced
  variables:
  - name: cluster
    expression: params.metadata.name
  - name: controlPlane
    expression: dyn(oldObject).?spec.?controlPlaneRef.orValue({})
  - name: isItsCluster
    expression: >-
      request.resource.resource == 'clusters' && has(variables.controlPlane.kind) &&
      (variables.controlPlane.kind == params.kind && variables.controlPlane.name ==
      params.metadata.name || params.metadata.?ownerReferences.orValue([]).exists(it,
      it.kind == variables.controlPlane.kind && it.name == variables.controlPlane.name))
  - name: labels
    expression: oldObject.metadata.?labels.orValue({})
  - name: owners
    expression: oldObject.metadata.?ownerReferences.orValue([])
  - name: isPart
    expression: "request.resource.resource == 'namespaces' ? true : request.resource.resource == 'secrets' ? ['ca', 'etcd', 'proxy', 'sa', 'encryption', 'ssh-key'].exists(it, oldObject.metadata.name == variables.cluster + '-' + it) : request.resource.resource == 'persistentvolumeclaims' ? variables.labels[?'cluster'].orValue('') == variables.cluster : request.resource.resource == 'pooledremotemachines' ? oldObject.metadata.?annotations[?'k0smotron.io/used-by'].orValue('').startsWith(variables.cluster + '-') : (variables.labels[?'cluster.x-k8s.io/cluster-name'].orValue('') == variables.cluster || dyn(oldObject).?spec.?clusterName.orValue('') == variables.cluster || variables.owners.exists(it, it.uid == params.metadata.uid || it.kind == 'Cluster' && it.name == variables.cluster)) && (request.resource.group != 'k0smotron.io' || request.resource.resource == 'clusters') && variables.owners.all(it, it.kind == 'Cluster' || request.resource.resource != 'machines' && it.kind in ['K0smotronControlPlane', 'Machine', 'MachinePool'])"
  validations:
  - expression: >-
      has(oldObject.metadata.deletionTimestamp) ||
      'clusterctl.cluster.x-k8s.io/delete-for-move' in oldObject.metadata.?annotations.orValue({}) ||
      request.userInfo.username == 'system:serviceaccount:kube-system:namespace-controller' ||
      has(params.metadata.deletionTimestamp) || oldObject.metadata.uid == params.metadata.uid ||
      !variables.isItsCluster &&
      (request.userInfo.username.matches('^system:serviceaccount:[^:]+:(capi-manager|capv-manager|k0smotron-controller-manager)') ||
      request.userInfo.username in ['system:kube-controller-manager',
      'system:serviceaccount:kube-system:generic-garbage-collector'] &&
      (oldObject.metadata.?ownerReferences.orValue([]).all(it,
      it.apiVersion.matches('^([^/]+[.])?(k0smotron[.]io|cluster[.]x-k8s[.]io)/')) || request.resource.resource != 'namespaces' &&
      has(namespaceObject.metadata.deletionTimestamp)) ||
      variables.labels[?'k0smotron.io/deletion-protection'].orValue('') == 'false' || !variables.isPart)
    reason: Forbidden
    messageExpression: "'cluster ' + string(variables.cluster) + ' is protected from deletion; to lift that, run `kubectl label clusters.k0smotron.io ' + string(params.metadata.name) + ' -n ' + string(params.metadata.namespace) + ' k0smotron.io/deletion-protection-`' + (request.resource.resource == 'namespaces' || variables.isItsCluster ? '' : ', or for this object alone `' + 'kubectl label ' + request.resource.resource + (request.resource.group == '' ? '' : '.' + request.resource.group) + ' ' + string(oldObject.metadata.name) + ' -n ' + string(oldObject.metadata.namespace) + ' k0smotron.io/deletion-protection=false --overwrite`')"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-deletion-protection-hosted
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  paramRef:
    selector:
      matchExpressions:
      - key: k0smotron.io/deletion-protection
        operator: Exists
      - key: k0smotron.io/deletion-protection
        operator: NotIn
        values:
        - "false"
    parameterNotFoundAction: Allow
  matchResources:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      resources:
      - namespaces
      operations:
      - DELETE
    objectSelector: {}
  policyName: k0smotron-deletion-protection-hosted
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-deletion-protection-hosted-keys
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  paramRef:
    selector:
      matchExpressions:
      - key: k0smotron.io/deletion-protection
        operator: Exists
      - key: k0smotron.io/deletion-protection
        operator: NotIn
        values:
        - "false"
    parameterNotFoundAction: Allow
  matchResources:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - secrets
      operations:
      - DELETE
      scope: Namespaced
    objectSelector:
      matchExpressions:
      - key: cluster.x-k8s.io/cluster-name
        operator: Exists
  policyName: k0smotron-deletion-protection-hosted
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-deletion-protection-hosted-volumes
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  paramRef:
    selector:
      matchExpressions:
      - key: k0smotron.io/deletion-protection
        operator: Exists
      - key: k0smotron.io/deletion-protection
        operator: NotIn
        values:
        - "false"
    parameterNotFoundAction: Allow
  matchResources:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - persistentvolumeclaims
      operations:
      - DELETE
      scope: Namespaced
    objectSelector:
      matchLabels:
        app: k0smotron
  policyName: k0smotron-deletion-protection-hosted
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-deletion-protection-annotation
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups:
      - cluster.x-k8s.io
      - k0smotron.io
      apiVersions:
      - "*"
      resources:
      - clusters
      operations:
      - CREATE
      - UPDATE
      scope: Namespaced
    - apiGroups:
      - controlplane.cluster.x-k8s.io
      apiVersions:
      - "*"
      resources:
      - k0scontrolplanes
      - k0smotroncontrolplanes
      operations:
      - CREATE
      - UPDATE
      scope: Namespaced
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - secrets
      operations:
      - CREATE
      - UPDATE
      scope: Namespaced
  matchConditions:
  - name: annotated
    expression: object.metadata.?annotations[?'k0smotron.io/deletion-protection'].hasValue()
  validations:
  - expression: "object.metadata.?labels[?'k0smotron.io/deletion-protection'].hasValue() || (oldObject == null ? has(object.metadata.finalizers) || object.metadata.?labels[?'velero.io/restore-name'].hasValue() : oldObject.metadata.?annotations[?'k0smotron.io/deletion-protection'].hasValue()) || request.userInfo.username.matches('^system:serviceaccount:[^:]+:(capi-manager|capv-manager|k0smotron-controller-manager)')"
    message: >-
      k0smotron.io/deletion-protection protects nothing as an annotation; move it to
      metadata.labels
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-deletion-protection-annotation
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  policyName: k0smotron-deletion-protection-annotation
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-delete-after
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups:
      - cluster.x-k8s.io
      - k0smotron.io
      apiVersions:
      - "*"
      resources:
      - clusters
      operations:
      - UPDATE
      scope: Namespaced
  matchConditions:
  - name: changes
    expression: >-
      object.metadata.?annotations[?'k0smotron.io/delete-after'].orValue('0s') !=
      oldObject.metadata.?annotations[?'k0smotron.io/delete-after'].orValue('0s')
  variables:
  - name: text
    expression: object.metadata.?annotations[?'k0smotron.io/delete-after'].orValue('0s')
  - name: time
    expression: duration(variables.text)
  - name: age
    expression: >-
      dyn(object.metadata).managedFields.filter(it, has(it.time)).map(it,
      timestamp(it.time)).max() - timestamp(dyn(object.metadata).creationTimestamp)
  - name: minutes
    expression: (variables.age + variables.time).getMinutes() + 1
  validations:
  - expression: variables.time <= duration('0s') || variables.age < variables.time
    messageExpression: "'annotation k0smotron.io/delete-after counts from the creation of the cluster, so ' + string(variables.text) + ' is over and would delete it at once; for ' + string(variables.text) + ' from now, set ' + string(variables.minutes / 60) + 'h' + string(variables.minutes % 60) + 'm'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-delete-after-deny
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  policyName: k0smotron-delete-after
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-snapshot-before-deletion-hosted
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: k0smotron.io/v1beta2
    kind: Cluster
  matchConstraints:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: Exists
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - secrets
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - configmaps
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      resources:
      - services
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      resources:
      - statefulsets
      operations:
      - DELETE
      scope: Namespaced
    - apiGroups:
      - networking.k8s.io
      apiVersions:
      - "*"
      resources:
      - networkpolicies
      operations:
      - DELETE
      scope: Namespaced
  matchConditions:
  - name: garbage-collection
    expression: >-
      request.userInfo.username in ['system:kube-controller-manager',
      'system:serviceaccount:kube-system:generic-garbage-collector']
  validations:
  - expression: "!('k0smotron.io/finalizer' in params.metadata.?finalizers.orValue([])) || !oldObject.metadata.?ownerReferences.orValue([]).exists(owner, owner.uid == params.metadata.uid || params.metadata.?ownerReferences.orValue([]).exists(it, it.uid == owner.uid && it.kind in ['Cluster', 'K0smotronControlPlane']))"
    reason: Forbidden
    message: it stays until its control plane has taken the Snapshot before its deletion
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-snapshot-before-deletion-hosted
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  paramRef:
    selector:
      matchExpressions:
      - key: k0smotron.io/snapshot-before-deletion
        operator: Exists
    parameterNotFoundAction: Allow
  policyName: k0smotron-snapshot-before-deletion-hosted
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: k0smotron-keeps-pod
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: k0smotron.io/v1beta2
    kind: Cluster
  matchConstraints:
    objectSelector:
      matchLabels:
        app: k0smotron
        component: cluster
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      resources:
      - pods
      operations:
      - CREATE
  matchConditions:
  - name: stateful-set
    expression: >-
      request.userInfo.username in ['system:kube-controller-manager',
      'system:serviceaccount:kube-system:statefulset-controller']
  validations:
  - expression: object.metadata.labels[?'cluster'].orValue('') != params.metadata.name
    reason: Forbidden
    message: >-
      the cluster would start empty, because its database was on the emptyDir of its
      former pod; see `kubectl k0smotron describe`
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: k0smotron-keeps-pod
  labels:
    app.kubernetes.io/name: k0smotron
    app.kubernetes.io/instance: k0smotron
    app.kubernetes.io/component: manager
    app.kubernetes.io/created-by: k0smotron
    app.kubernetes.io/part-of: k0smotron
    app.kubernetes.io/managed-by: kustomize
    app.kubernetes.io/version: "3.0.0"
spec:
  paramRef:
    selector:
      matchExpressions:
      - key: k0smotron.io/keeps-pod
        operator: Exists
    parameterNotFoundAction: Allow
  policyName: k0smotron-keeps-pod
  validationActions:
  - Deny
