//! The kind `JoinTokenRequest`.

reasons! {
    "JoinTokenRequest"

    condition join_token_secret_created "JoinTokenSecretCreated" {
        tells: "Whether the Secret with the join token exists.",

        CREATED "Created" {
            meaning: "The token is valid, and its Secret exists.",
            next: "The controller keeps the address and the CA in the Secret up to date, and deletes both \
                   when the token expires.",
            remedy: "",
        }
        ISSUING "Issuing" {
            meaning: "The token is being created.",
            next: "The controller writes the Secret as soon as the token is valid.",
            remedy: "",
        }
        EXPIRED "Expired" {
            meaning: "The token has expired.",
            next: "The controller deletes the token and its Secret, and issues no other one.",
            remedy: "Create another JoinTokenRequest if a token is still needed.",
        }
        NOT_ALLOWED "NotAllowed" {
            meaning: "The Cluster does not exist, or does not allow requests from this namespace.",
            next: "The controller issues no token; one that was issued before stays valid until it expires.",
            remedy: "Ask the owner of the Cluster to add the namespace to \
                     spec.joinTokenRequests.allowedNamespaces.",
        }
        ROLE_NOT_ALLOWED "RoleNotAllowed" {
            meaning: "A controller token is requested from another namespace, or for storage that no other \
                      controller can reach.",
            next: "The controller issues no token; one that was issued before stays valid until it expires.",
            remedy: "Create the request in the namespace of a Cluster with etcd or an external database, or \
                     request a worker token.",
        }
        CLUSTER_CHANGED "ClusterChanged" {
            meaning: "The request names another Cluster than the one for which its token was issued.",
            next: "The token stays valid until it expires, and the controller issues no other one.",
            remedy: "Restore the annotation k0smotron.io/cluster-ref-namespace, or create another \
                     JoinTokenRequest.",
        }
        CLUSTER_NOT_FOUND "ClusterNotFound" {
            meaning: "The `k0smotron.io` Cluster does not exist, or is being deleted.",
            next: "The controller waits for a Cluster of that name.",
            remedy: "Create the Cluster that spec.clusterName names, or create a JoinTokenRequest for an \
                     existing one.",
        }
        CLUSTER_PAUSED "ClusterPaused" {
            meaning: "The `k0smotron.io` Cluster is paused.",
            next: "The controller continues when the Cluster is resumed.",
            remedy: "Remove the annotation cluster.x-k8s.io/paused from that Cluster. With Cluster API, also \
                     set spec.paused of its Cluster to false.",
        }
        WAITING_FOR_ENDPOINT "WaitingForEndpoint" {
            meaning: "The address of the API is not known yet.",
            next: "The controller issues the token when the address is known.",
            remedy: "If that takes long, look for the cause in the condition ControlPlaneExposed of the \
                     Cluster.",
        }
        ADDRESS_NEEDED "AddressNeeded" {
            meaning: "The worker would reach the API at the address of one of several management nodes.",
            next: "The controller issues the token when the address is set.",
            remedy: "Set spec.externalAddress of the control plane to a name that leads to all nodes, or to \
                     that node's address to accept the risk.",
        }
        HIBERNATED "Hibernated" {
            meaning: "The control plane of the Cluster is hibernated.",
            next: "The controller issues or revokes the token when it is awake.",
            remedy: "Set spec.hibernate of the control plane to false.",
            rank: Cause,
        }
        WAITING_FOR_CA "WaitingForCA" {
            meaning: "The CA of the Cluster does not exist yet.",
            next: "The controller issues the token when the CA exists.",
            remedy: "If that takes long, look for the cause in the condition CertificatesAvailable of the \
                     Cluster.",
        }
        WORKLOAD_CLUSTER_UNREACHABLE "WorkloadClusterUnreachable" {
            meaning: "The workload cluster does not answer.",
            next: "The controller asks it again every 15 seconds.",
            remedy: "If this lasts, find out why the API is down with `kubectl k0smotron describe CLUSTER`. \
                     If the API is up, check the network between the manager and the API.",
            rank: Symptom,
        }
        NOT_OURS "NotOurs" {
            meaning: "A Secret with the name of the request exists and belongs to somebody else.",
            next: "The controller leaves that Secret alone, and looks again every 15 seconds.",
            remedy: "Create a JoinTokenRequest with another name.",
        }
    }

    condition expired "Expired" {
        tells: "Exists only when the token has expired.",

        EXPIRED "Expired" {
            meaning: "The token has expired.",
            next: "The controller deletes the token and its Secret, and issues no other one.",
            remedy: "Create another JoinTokenRequest if a token is still needed.",
        }
    }

    events {
        TOKEN_ISSUED "TokenIssued" {
            meaning: "The token is valid, and its Secret exists.",
            next: "The controller deletes both when the token expires.",
            remedy: "",
        }
        JOIN_PORT_CLOSED "JoinPortClosed" {
            meaning: "A controller token names the port of the k0s join API, which the Service does not expose.",
            next: "The port stays closed.",
            remedy: "Forward that port to the control plane pods, only for the hosts that join. See \
                     \"Reaching the join API\" in docs/hosted/README.md.",
        }
        TOKEN_EXPIRED "TokenExpired" {
            meaning: "The token has expired.",
            next: "The controller deletes the token and its Secret.",
            remedy: "Create another JoinTokenRequest if a token is still needed.",
        }
        TOKEN_REVOKED "TokenRevoked" {
            meaning: "The request was deleted, and its token is no longer valid.",
            next: "There is nothing to do.",
            remedy: "",
        }
        ABANDONED "Abandoned" {
            meaning: "The request was deleted, but its token still exists, because the workload cluster did \
                      not answer for ten minutes.",
            next: "The controller does not try again.",
            remedy: "In the workload cluster, run `kubectl delete secret -n kube-system bootstrap-token-ID` \
                     with the token's ID.",
        }
    }
}
