//! The condition `ControlPlaneExposed`.

condition! {
    "ControlPlaneExposed"
    tells: "Whether the address of the API is known, and whether its routes work.",

    IN_CLUSTER_SERVICE "InClusterService" {
        meaning: "The API is reached through a Service of type ClusterIP, which works inside the \
                  management cluster only.",
        next: "There is nothing to do.",
        remedy: "",
    }
    CLUSTER_WITH_EXTERNAL_ADDRESS "ClusterWithExternalAddress" {
        meaning: "The API is reached at the address in the message.",
        next: "There is nothing to do.",
        remedy: "",
    }
    INGRESS_HOST "IngressHost" {
        meaning: "The API is reached through an Ingress, at the address in the message.",
        next: "There is nothing to do.",
        remedy: "",
    }
    GATEWAY_HOST "GatewayHost" {
        meaning: "The API is reached through a Gateway, at the address in the message.",
        next: "There is nothing to do.",
        remedy: "",
    }
    WAITING_FOR_ROUTE "WaitingForRoute" {
        meaning: "The ingress controller or the Gateway does not serve the host names yet.",
        next: "The controller waits until the host names lead to this cluster.",
        remedy: "If this lasts, check that the DNS records of the host names lead to the ingress \
                 controller or the Gateway, and that spec.ingress.className or spec.gateway.parentRefs \
                 names one that exists.",
    }
    ROUTE_NOT_ACCEPTED "RouteNotAccepted" {
        meaning: "The Gateway refuses a TLSRoute of the cluster.",
        next: "The controller waits until a Gateway accepts it.",
        remedy: "Give the Gateway a TLS listener in mode Passthrough whose hostname and allowedRoutes \
                 admit the route.",
    }
    TLS_NOT_PASSED_THROUGH "TLSNotPassedThrough" {
        meaning: "The API's host name answers with a certificate that is not this cluster's, usually the \
                  ingress controller's own.",
        next: "The controller tries again at least once a minute.",
        remedy: "Enable TLS passthrough in the ingress controller, or set the TLS mode of the Gateway's \
                 listener to Passthrough. See docs/hosted/networking.md#one-address-for-many-clusters.",
    }
    WAITING_FOR_ADDRESS "WaitingForAddress" {
        meaning: "The Service of the API has no address yet.",
        next: "The controller waits for the address before it creates pods.",
        remedy: "If spec.service.type is LoadBalancer, check that the management cluster provides load \
                 balancers.",
    }
    NO_READY_NODE "NoReadyNode" {
        meaning: "No node of the management cluster can be used as the address of a Service of type \
                  NodePort.",
        next: "The controller waits for a node that is Ready, schedulable, and has an address of the \
               right IP family.",
        remedy: "Set spec.externalAddress, or make a node of the management cluster Ready and \
                 schedulable.",
    }
    NODE_NOT_READY "NodeNotReady" {
        meaning: "The API is published at the address of one node, and that node is not Ready or has \
                  been deleted.",
        next: "The API moves to another node's address after ten minutes, or as soon as the Node is \
               deleted.",
        remedy: "Bring the node back. If the address has already changed, join the workers again. To \
                 prevent this, set spec.externalAddress to a name that leads to all nodes.",
    }
    NODE_PORT_TAKEN "NodePortTaken" {
        meaning: "Another Service uses a node port that the spec asks for.",
        next: "The controller tries again until the port is free.",
        remedy: "Choose another port in spec.service, set spec.service.portAllocation to Auto, or delete the \
                 Service that uses this port.",
    }
}
