//! The condition `TunnelReady`.

condition! {
    "TunnelReady"
    tells: "Whether the API can be reached through the tunnel. Without a tunnel there is no such condition.",

    CONNECTED "Connected" {
        meaning: "A client in the workload cluster is connected to the server.",
        next: "There is nothing to do.",
        remedy: "",
    }
    PENDING "Pending" {
        meaning: "The tunnel is being set up or removed.",
        next: "The manager waits.",
        remedy: "",
    }
    PORT_CONFLICT "PortConflict" {
        meaning: "Another Service uses one of the tunnel's node ports.",
        next: "The manager tries again every few seconds.",
        remedy: "Choose another serverNodePort or tunnelingNodePort in spec.k0sConfigSpec.tunneling. \
                 With 0, Kubernetes chooses a free port.",
    }
    PORT_REFUSED "PortRefused" {
        meaning: "A port of the tunnel is outside the range of node ports, or tunnel clients still \
                  connect to it.",
        next: "The manager tries again every few seconds.",
        remedy: "Choose another serverNodePort or tunnelingNodePort in spec.k0sConfigSpec.tunneling. \
                 With 0, Kubernetes chooses a free port.",
    }
    NAME_TAKEN "NameTaken" {
        meaning: "An object that does not belong to this control plane has a name that the tunnel needs.",
        next: "The manager creates no Machine until the name is free.",
        remedy: "If nothing needs that object, delete it. Otherwise, create this cluster under another name.",
    }
    NOT_TAKEN_OVER "NotTakenOver" {
        meaning: "The Go implementation created the tunnel, and it has not been taken over.",
        next: "The manager leaves its objects alone, and creates no Machine while the tunnel is enabled.",
        remedy: "Read why in the condition Reconciled, and see \"Tunnels\" in \
                 docs/install/from-go.md. If nothing uses the tunnel, delete the objects that the \
                 message names.",
    }
    KEPT "Kept" {
        meaning: "The tunnel runs as the Go implementation created it.",
        next: "The manager renews its kubeconfig and changes nothing else.",
        remedy: "",
    }
    CHANGE_REFUSED "ChangeRefused" {
        meaning: "The spec asks for a change that a tunnel of the Go implementation cannot follow.",
        next: "The tunnel stays as it is, and no Machine is created.",
        remedy: "Revert the change in spec.k0sConfigSpec.tunneling.",
    }
    CREDENTIALS_LOST "CredentialsLost" {
        meaning: "The tunnel's Secret has lost the token or the certificates that the controllers use.",
        next: "The manager creates no Machine until the Secret is restored.",
        remedy: "Restore the tunnel's Secret from a backup of the management cluster.",
    }
    STILL_NEEDED "StillNeeded" {
        meaning: "The tunnel is disabled, but the kubeconfig of Cluster API leads through it.",
        next: "The manager keeps the tunnel, and creates no Machine.",
        remedy: "Set spec.k0sConfigSpec.tunneling.enabled to true again. To do without the tunnel, let \
                 the management cluster reach the endpoint, and then delete the Secret \
                 CLUSTER-kubeconfig.",
    }
    NEEDS_NODE "NeedsNode" {
        meaning: "The workload cluster has no Node that can run the tunnel client's pod.",
        next: "The manager waits.",
        remedy: "Add --enable-worker to spec.k0sConfigSpec.args.",
    }
    ENDPOINT_CHANGED "EndpointChanged" {
        meaning: "The endpoint of a Cluster that is managed through the tunnel has changed.",
        next: "The clients keep the former endpoint, and the controller creates no Machine.",
        remedy: "Revert spec.controlPlaneEndpoint of the Cluster, or confirm the new endpoint by setting \
                 the annotation k0smotron.io/tunnel-endpoint to the value in the message.",
    }
    NOT_REACHED "NotReached" {
        meaning: "No tunnel client has connected to the tunnel server's current address and port in time.",
        next: "The manager waits, and keeps former ports open.",
        remedy: "Let the workload cluster's hosts reach the tunnel server through your firewalls, or \
                 correct spec.k0sConfigSpec.tunneling.serverAddress.",
    }
}
