//! Pods of hosted control planes. Kubernetes reports their problems under many names, which `kubectl k0smotron` sorts
//! into these.

reasons! {
    "Pod"

    condition ready "Ready" {
        tells: "Whether a pod of a hosted control plane or of its etcd serves.",

        UNSCHEDULABLE "Unschedulable" {
            meaning: "No node of the management cluster can take the pod.",
            next: "The pod starts by itself as soon as a node fits.",
            remedy: "Add a node, or lower the requests in spec.resources (for etcd: \
                     spec.storage.etcd.resources), or pass fewer --workers to `kubectl k0smotron up`. If a \
                     volume is missing, provide a default StorageClass or name one in the spec.",
        }
        IMAGE_NOT_PULLED "ImageNotPulled" {
            meaning: "The node cannot pull the image.",
            next: "The node tries again, less and less often, up to every five minutes.",
            remedy: "Set spec.version to a version that k0s has released, or spec.image to an image that the \
                     nodes can pull.",
        }
        INPUT_MISSING "InputMissing" {
            meaning: "A Secret, a ConfigMap or a volume that the pod needs is missing or cannot be mounted.",
            next: "The node tries again, at least every two minutes.",
            remedy: "Create the missing Secret, ConfigMap or volume in the pod's namespace, or remove the \
                     reference to it from the spec.",
        }
        NO_SANDBOX "NoSandbox" {
            meaning: "The node cannot set up the pod, for example its network.",
            next: "The node tries again.",
            remedy: "Repair the node or its network plug-in, or drain the node.",
        }
        CRASHING "Crashing" {
            meaning: "A container has ended with an error.",
            next: "The node restarts it, less and less often, up to every five minutes.",
            remedy: "Read the container's log with `kubectl logs --previous`. If it was OOMKilled, raise its \
                     memory limit.",
        }
        TOO_LITTLE_MEMORY "TooLittleMemory" {
            meaning: "The memory limit of a control plane pod is below what k0s needs, so its API server is killed or stalls.",
            next: "It is started again and again, by k0s or by the node.",
            remedy: "Raise the memory limit in spec.resources to 1Gi or more.",
        }
        STARTING "Starting" {
            meaning: "The node pulls the image, or the container runs and is not Ready yet.",
            next: "The pod becomes Ready when its API or its member of etcd answers, or when its worker has joined.",
            remedy: "",
        }
        NODE_SILENT "NodeSilent" {
            meaning: "The node has stopped reporting on the pod.",
            next: "A pod without data moves to another node. A pod that holds data waits for its node.",
            remedy: "Bring the node back. If it is lost, power it off and delete the Node. Read \"A node is \
                     down\" in docs/hosted/availability.md first, because that can erase data.",
            rank: Failure,
        }
        NOT_CREATED "NotCreated" {
            meaning: "The API server refuses to create the pod.",
            next: "Kubernetes tries again, less and less often.",
            remedy: "Allow the pod in the namespace's quota, Pod Security level or admission policy. See \
                     docs/hosted/restricted.md#a-namespace-with-policies.",
        }
    }

    events {}
}
