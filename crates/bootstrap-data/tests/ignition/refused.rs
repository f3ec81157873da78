//! Butane documents that we refuse, one on each line.

/// Butane translates these, if it is given the local files or with a warning.
pub const ONLY_BY_US: &str = r"
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{number: 1, size_mb: 100}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, wipeTable: true}]}
fcos 1.3.0 kernel_arguments: {should_exist: [quiet]}
flatcar 1.1.0 storage: {luks: [{name: a, device: /dev/sdb, cex: {enabled: true}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {local: a}}]}
fcos 1.5.0 storage: {trees: [{local: a}]}
fcos 1.5.0 systemd: {units: [{name: a.service, contents_local: a}]}
fcos 1.5.0 passwd: {users: [{name: core, ssh_authorized_keys_local: [a]}]}
fcos 1.5.0 boot_device: {mirror: {devices: [/dev/sda, /dev/sdb]}}
fcos 1.5.0 grub: {users: [{name: root, password_hash: SECRET}]}
openshift 4.19.0 openshift: {fips: true}
fcos 1.7.0-experimental storage: {}
fcos 1.5.0 passwd: {users: [{password_hash: SECRET}]}
";

/// Butane refuses these too.
pub const BY_BOTH: &str = r"
fcos 3.4.0 storage: {}
ubuntu 1.0.0 storage: {}
fcos 1.5.0 passwd: {users: [{name: a, password_hash: SECRET}
fcos 1.5.0 storage: {files: [{path: /a, path: /b}]}
fcos 1.5.0 storage: {files: {path: /a}}
fcos 1.5.0 storage: {files: [{path: /a, contents: SECRET}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {inline: [SECRET]}}]}
fcos 1.5.0 storage: {files: [{path: /a, mode: rw, overwrite: maybe}]}
fcos 1.5.0 storage: {files: [{path: /a, mode: 7777}]}
fcos 1.5.0 storage: {files: [{path: a}], directories: [{path: /a//b/}]}
fcos 1.5.0 storage: {files: [{path: /a}], links: [{path: /a, target: /b}]}
fcos 1.5.0 storage: {files: [{path: /a/b}], links: [{path: /a, target: /c}]}
fcos 1.5.0 storage: {links: [{path: /a}]}
fcos 1.5.0 storage: {files: [{path: /a, overwrite: true}]}
fcos 1.5.0 storage: {files: [{path: /a, user: {id: 0, name: root}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {inline: a, source: 'https://h'}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {source: 'ftp://u:SECRET@h'}}]}
fcos 1.1.0 storage: {files: [{path: /a, contents: {source: 'gs://b/a'}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {source: 'https://h', compression: xz}}]}
fcos 1.5.0 storage: {files: [{path: /a, contents: {source: 'https://h', verification: {hash: md5-0}}}]}
fcos 1.5.0 storage: {files: [{path: /a, append: [{inline: a, http_headers: [{name: a, value: SECRET}]}]}]}
fcos 1.5.0 storage: {disks: [{device: sdb}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{size_mib: 1}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{number: 5}, {number: 5}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{label: 'a:b', type_guid: 8300}]}]}
fcos 1.5.0 storage: {disks: [{device: /dev/sdb, partitions: [{number: 5, should_exist: false, size_mib: 1}]}]}
fcos 1.5.0 storage: {filesystems: [{device: /dev/sdb, format: zfs}]}
fcos 1.5.0 storage: {filesystems: [{device: /dev/sdb, format: xfs, label: kubernetes-data}]}
fcos 1.5.0 storage: {filesystems: [{device: /dev/sdb, format: xfs, with_mount_unit: true}]}
fcos 1.6.0 storage: {filesystems: [{device: /dev/sdb, format: xfs, path: /data, with_mount_unit: true}]}
fcos 1.5.0 storage: {raid: [{name: a, level: raid2}]}
fcos 1.5.0 storage: {raid: [{name: a, level: raid0, devices: [/dev/sdb], spares: 1}]}
fcos 1.5.0 storage: {luks: [{name: a, device: /dev/sdb, clevis: {tang: [{url: tang}]}}]}
flatcar 1.1.0 storage: {luks: [{name: a, device: /dev/sdb, clevis: {tpm2: true}}]}
r4e 1.1.0 storage: {disks: [{device: /dev/sdb}]}
fiot 1.0.0 kernel_arguments: {should_exist: [quiet]}
fcos 1.5.0 kernel_arguments: {should_exist: [quiet], should_not_exist: [quiet]}
fcos 1.5.0 systemd: {units: [{name: docker, dropins: [{name: proxy}]}]}
fcos 1.5.0 systemd: {units: [{name: a.service}, {name: a.service}]}
fcos 1.5.0 passwd: {users: [{name: core, groups: [wheel, wheel]}]}
fcos 1.5.0 ignition: {proxy: {https_proxy: 'u:SECRET@proxy:3128'}}
fcos 1.5.0 ignition: {proxy: {no_proxy: [a, a]}}
fcos 1.5.0 storage: {raid: [{name: a, level: raid1, devices: [/dev/sdb, /dev/sdb]}]}
fcos 1.5.0 ignition: {config: {merge: [{inline: 'variant: fcos'}]}}
fcos 1.5.0 ignition: {security: {tls: {certificate_authorities: [{}]}}}
";

pub fn document(line: &str) -> String {
    let [variant, version, rest] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
    format!("variant: {variant}\nversion: {version}\n{rest}\n")
}
