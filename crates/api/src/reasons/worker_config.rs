//! The kind `K0sWorkerConfig`. A `K0sControllerConfig` has most of these reasons too.

reasons! {
    "K0sWorkerConfig"

    condition data_secret_available "DataSecretAvailable" {
        tells: "Whether the Secret with the bootstrap data exists and, for a MachinePool, is up to date.",

        AVAILABLE "Available" {
            meaning: "The bootstrap data exists. Above 16 KiB the message gives its size, and a remedy if EC2 will refuse it.",
            next: "The controller extends the join token in it until the Machine has joined, and then \
                   deletes the token.",
            remedy: "",
        }
        JOINED "Joined" {
            meaning: "The bootstrap data no longer exists, and is not needed, because the Machine has joined.",
            next: "There is nothing to do.",
            remedy: "",
        }
        GENERATING "Generating" {
            meaning: "The bootstrap data is being created.",
            next: "The controller writes it to a Secret with the name of the config.",
            remedy: "",
        }
        DATA_SECRET_GENERATION_FAILED "DataSecretGenerationFailed" {
            meaning: "A Secret with the name of the config exists and belongs to another object.",
            next: "The controller leaves that Secret alone.",
            remedy: "Create the config with another name.",
        }
        WAITING_FOR_CLUSTER "WaitingForCluster" {
            meaning: "The Cluster of the Machine does not exist.",
            next: "The controller waits for it.",
            remedy: "Create the Cluster, or correct spec.clusterName of the Machine.",
        }
        WAITING_FOR_INFRASTRUCTURE "WaitingForInfrastructure" {
            meaning: "The infrastructure of the Cluster is not provisioned yet.",
            next: "The controller waits for it.",
            remedy: "If this lasts, run `kubectl describe` on the object in the Cluster's \
                     spec.infrastructureRef, and read its conditions.",
        }
        WAITING_FOR_ENDPOINT "WaitingForEndpoint" {
            meaning: "The Cluster has no spec.controlPlaneEndpoint yet.",
            next: "The controller waits for it.",
            remedy: "If this lasts, find out what the control plane waits for with `kubectl k0smotron \
                     describe CLUSTER`.",
        }
        WAITING_FOR_CONTROL_PLANE_INITIALIZATION "WaitingForControlPlaneInitialization" {
            meaning: "The control plane does not accept requests yet.",
            next: "The controller waits until it does.",
            remedy: "If this lasts, find out what the control plane waits for with `kubectl k0smotron \
                     describe CLUSTER`.",
        }
        ADDRESS_NEEDED "AddressNeeded" {
            meaning: "The worker would reach the API at the address of one of several management nodes.",
            next: "The controller creates the bootstrap data when the address is set.",
            remedy: "Set spec.externalAddress of the control plane to a name that leads to all nodes, or to \
                     that node's address to accept the risk.",
        }
        HIBERNATED "Hibernated" {
            meaning: "The control plane of the Cluster is hibernated.",
            next: "The controller creates the bootstrap data when the control plane is running again.",
            remedy: "Set spec.hibernate of the control plane to false.",
            rank: Cause,
        }
        WAITING_FOR_CA "WaitingForCA" {
            meaning: "The Secret with the CA of the Cluster does not exist, or has no certificate.",
            next: "The controller looks again every 15 seconds.",
            remedy: "If you provide the CA yourself, create its Secret with the certificate as tls.crt. \
                     Otherwise, read the control plane's condition CertificatesAvailable.",
        }
        WAITING_FOR_CONTENT "WaitingForContent" {
            meaning: "Secrets or ConfigMaps that the spec refers to do not exist, or lack a key.",
            next: "The controller looks again every 15 seconds.",
            remedy: "Create the missing Secret, ConfigMap or key in the config's namespace, or correct the \
                     reference to it.",
        }
        CONTENT_TOO_LARGE "ContentTooLarge" {
            meaning: "The content that the spec refers to exceeds the 1 MiB that a Secret can hold.",
            next: "The controller looks again every 15 seconds.",
            remedy: "Put large files into the host's image, or download them in preK0sCommands.",
        }
        LEGACY_JINJA "LegacyJinja" {
            meaning: "The Cluster has the annotation k0smotron.io/legacy-jinja, whose rules for Jinja no longer exist.",
            next: "No bootstrap data that has a Jinja tag is generated, so new hosts with such data wait.",
            remedy: "In the configs, their templates and the control plane, remove `| indent(6)`, and set rendering to \
                     Literal for files in which a tag such as `{{ machine }}` is text. Then remove the annotation.",
        }
        WORKLOAD_CLUSTER_UNREACHABLE "WorkloadClusterUnreachable" {
            meaning: "The workload cluster does not answer, so no join token can be created.",
            next: "The controller asks it again every 15 seconds.",
            remedy: "If this lasts, find out why the API is down with `kubectl k0smotron describe CLUSTER`. \
                     If the API is up, check the network between the manager and the API.",
            rank: Symptom,
        }
        WAITING_FOR_WORKER_CONFIGURATION "WaitingForWorkerConfiguration" {
            meaning: "The workload cluster has no configuration for workers yet, because k0s has just \
                      started.",
            next: "The controller looks again every five seconds.",
            remedy: "",
        }
        WORKER_MINOR_NOT_SERVED "WorkerMinorNotServed" {
            meaning: "The control plane does not serve the minor version or the worker profile that the spec \
                      asks for.",
            next: "The controller looks again every minute.",
            remedy: "Use the minor version of the control plane, and a worker profile that it defines.",
        }
    }

    condition ready "Ready" {
        tells: "Repeats whether the bootstrap data exists, with the message of DataSecretAvailable, except for the size.",

        READY "Ready" {
            meaning: "The bootstrap data exists, or is no longer needed.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_READY "NotReady" {
            meaning: "The bootstrap data does not exist yet, or that of a MachinePool is outdated.",
            next: "The condition DataSecretAvailable tells what is missing.",
            remedy: "",
        }
    }

    condition join_token_valid "JoinTokenValid" {
        tells: "Whether the join token in the bootstrap data is valid.",

        VALID "Valid" {
            meaning: "Hosts can join with the token.",
            next: "The controller extends the token until the Machine has joined.",
            remedy: "",
        }
        EXPIRED "Expired" {
            meaning: "The token has expired, because the workload cluster did not answer when it was to be \
                      extended.",
            next: "The controller extends the token as soon as the workload cluster answers.",
            remedy: "",
        }
        ENDPOINT_CHANGED "EndpointChanged" {
            meaning: "The token of a worker leads to a former endpoint of the Cluster, and the worker has not joined.",
            next: "A host joins only if the previous address still works. A MachinePool gets the new one with its next \
                   token.",
            remedy: "Replace the Machine. For a MachinePool, annotate the Secret of the bootstrap data with \
                     k0smotron.io/bootstrap-inputs=outdated, so that the data is generated again.",
        }
    }

    condition version_matches "VersionMatches" {
        tells: "Exists only while a worker's config or kubelet has another version than its Machine or MachinePool.",

        CONFIG_DIFFERS "ConfigDiffers" {
            meaning: "The config's spec.version differs from the Machine's version, and takes precedence.",
            next: "The host gets the version of the config.",
            remedy: "Remove version from the config's template, and replace the Machine.",
        }
        KUBELET_DIFFERS "KubeletDiffers" {
            meaning: "The host runs a different k0s version than its Machine specifies, such as a \
                      pre-installed one.",
            next: "Cluster API counts the Machine as not up to date, and refuses to upgrade a topology.",
            remedy: "Install the Machine's version on the host, or replace the Machine.",
        }
        NOTATION_DIFFERS "NotationDiffers" {
            meaning: "The kubelet has the right version, but writes it differently.",
            next: "Cluster API counts the Machine as not up to date, and refuses to upgrade a topology.",
            remedy: "Replace the Machine. If that does not help, scale the workers to 0 and write the \
                     version as the kubelet reports it.",
        }
    }

    events {
        OLD_DROP_IN "OldDropIn" {
            meaning: "The field files has a drop-in for containerd 1.",
            next: "From 1.36 on, k0s does not start with it.",
            remedy: "Rewrite the drop-in for containerd 2, in the same edit that raises the k0s version to \
                     1.36.",
        }
        DATA_SECRET_CREATED "DataSecretCreated" {
            meaning: "The bootstrap data exists now, or that of a MachinePool was replaced.",
            next: "The infrastructure provider passes it to the host.",
            remedy: "",
        }
        NO_PROXY_ON_WINDOWS "NoProxyOnWindows" {
            meaning: "The control plane is behind an ingress or a Gateway, whose proxy runs only on Linux workers.",
            next: "The Windows worker joins, but its pods may not reach the Service kubernetes.",
            remedy: "Point those pods at apiHost, or expose the control plane through a LoadBalancer or NodePort Service.",
        }
        NOT_EXPANDED "NotExpanded" {
            meaning: "An item of args, or downloadURL, has a variable or a command substitution that stays text.",
            next: "The host gets the text as it is.",
            remedy: "Set shellExpansion to true and replace the Machine, or set it to false if you mean the text.",
        }
        LABEL_REFUSED "LabelRefused" {
            meaning: "The field args gives the kubelet a label that it may not set, or a malformed one.",
            next: "The kubelet exits, so no Node appears.",
            remedy: "Correct the label in spec.args, or move a node-role label to the Machine's labels, from \
                     which Cluster API copies it to the Node. Then replace the Machine.",
        }
        ARGUMENT_REFUSED "ArgumentRefused" {
            meaning: "The field args has a flag, a value or a taint that k0s or the kubelet refuses.",
            next: "No Node appears.",
            remedy: "Correct spec.args as the message says, and replace the Machine.",
        }
        USER_DATA_INVALID "UserDataInvalid" {
            meaning: "The cloud-config in customUserDataRef is not YAML that the host can read.",
            next: "A host with cloud-init skips it, and a RemoteMachine refuses the bootstrap data.",
            remedy: "Correct the YAML in the Secret or ConfigMap that customUserDataRef names, and replace \
                     the Machine.",
        }
        USER_DATA_TOO_LARGE "UserDataTooLarge" {
            meaning: "The bootstrap data exceeds 16 KiB, and the AWS provider passes it to EC2 as it is.",
            next: "EC2 refuses the instance or the launch template.",
            remedy: "For a Machine with cloud-config, set uncompressedUserData to false in the \
                     AWSMachineTemplate. For other cases, see \"Size\" in docs/machines/bootstrap.md.",
        }
        NODE_ADDRESS_MISSING "NodeAddressMissing" {
            meaning: "The Cluster has two address families, and nothing gives the kubelet an address of each.",
            next: "Unless DNS has both addresses for the name of the Machine, k0s does not start.",
            remedy: "Set nodeAddress.ipv4 and nodeAddress.ipv6, for example to the name of the interface.",
        }
        JOIN_TOKEN_REMOVED "JoinTokenRemoved" {
            meaning: "The Machine no longer needs its join token, so the token was deleted.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }
}
