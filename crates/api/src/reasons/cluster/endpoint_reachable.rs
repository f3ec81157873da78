//! The condition `EndpointReachable`.

condition! {
    "EndpointReachable"
    tells: "Whether a TLS handshake from the manager reaches this cluster at its published address; it holds up nothing.",

    REACHABLE "Reachable" {
        meaning: "The address answers with a certificate of the cluster's CA.",
        next: "The controller checks again every minute.",
        remedy: "",
    }
    ENDPOINT_UNREACHABLE "EndpointUnreachable" {
        meaning: "The manager has never been able to connect to the API's published address.",
        next: "The controller checks again every minute.",
        remedy: "Correct the address, its DNS record or its load balancer. If the address works for \
                 clients and only the manager has no route to it, set the annotation \
                 k0smotron.io/check-endpoint to false.",
        rank: Endpoint,
    }
    ENDPOINT_FOREIGN "EndpointForeign" {
        meaning: "A server without this cluster's certificate answers at the API's published address.",
        next: "The controller checks again every minute.",
        remedy: "Correct the address or its DNS record, or make its load balancer pass TLS through.",
    }
    ENDPOINT_LOST "EndpointLost" {
        meaning: "The API's published address used to lead to this cluster, and no longer does.",
        next: "The controller checks again every minute.",
        remedy: "Repair the load balancer or the DNS record of the address.",
        rank: Endpoint,
    }
    NOT_CHECKED "NotChecked" {
        meaning: "The address is a loopback or link-local one, which the manager does not dial.",
        next: "There is nothing to do.",
        remedy: "",
    }
}
