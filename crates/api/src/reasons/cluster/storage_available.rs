//! The condition `StorageAvailable`.

condition! {
    "StorageAvailable"
    tells: "Present only while the database is short of space; a K0smotronControlPlane repeats it.",

    ALMOST_FULL "AlmostFull" {
        meaning: "The database has used more than 70% of its space.",
        next: "Writes will fail when the database is full.",
        remedy: "Enlarge the database's volume, or raise etcd's --quota-backend-bytes if that is the \
                 limit. With etcd, you can delete objects in the workload cluster instead. See \"A full \
                 database\" in docs/hosted/storage.md.",
        rank: Remark,
    }
    FULL "Full" {
        meaning: "The etcd database has reached its quota, and refuses writes.",
        next: "The controller reclaims free space every minute, and clears etcd's alarm when there is \
               room.",
        remedy: "Raise spec.storage.etcd.persistence.size, or etcd's --quota-backend-bytes if that is \
                 the limit. If you cannot add space, delete objects in the workload cluster. See \"etcd \
                 is full\" in docs/recover/troubleshooting.md.",
    }
}
