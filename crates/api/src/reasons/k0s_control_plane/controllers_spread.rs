//! The condition `ControllersSpread`.

condition! {
    "ControllersSpread"
    tells: "Whether the controllers are spread evenly over the Cluster's failure domains, if it has several.",

    SPREAD "Spread" {
        meaning: "No failure domain has two controllers more than another.",
        next: "There is nothing to do.",
        remedy: "",
    }
    UNEVENLY_SPREAD "UnevenlySpread" {
        meaning: "A failure domain has at least two controllers more than another, as after an outage.",
        next: "No Machine moves by itself.",
        remedy: "Once the emptier failure domain can provide a host, delete the Machine that the message \
                 names, so that it is replaced there.",
        rank: Remark,
    }
}
