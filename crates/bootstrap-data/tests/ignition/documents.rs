//! Generates valid Butane documents. It follows Butane's documentation, and shares no table with the translation.

use serde_json::{Map, Value, json};

/// A text that begins with this is written without quotes, so that YAML could take it for something else.
const PLAIN: &str = "plain:";

const TEXTS: [&str; 16] = [
    "plain:0644",
    "plain:1.10",
    "plain:1e3",
    "plain:yes",
    "plain:0x1F",
    "plain:2026-01-01",
    "plain:two words",
    "plain:.inf",
    "",
    "null",
    "100% + a&b=c?#",
    "grüße 😀 \u{1}\t\\ \"'",
    "{{ ds.meta_data }} $HOME",
    "one\n  two\n\n# three\n",
    "#!/bin/sh\necho \"a: b\"\n",
    "data:,x",
];

pub fn generate(seed: u64, variant: &'static str, version: &str, spec: u8) -> String {
    let mut generator = Generator { random: fastrand::Rng::with_seed(seed), variant, spec };
    let mut text = format!("variant: {variant}\nversion: {version}");
    let mut document = generator.document();
    if variant == "openshift" {
        document["metadata"] =
            json!({"name": "a", "labels": {"machineconfiguration.openshift.io/role": "worker"}});
    }
    generator.write(&mut text, &document, 0, false);
    text + "\n"
}

struct Generator {
    random: fastrand::Rng,
    variant: &'static str,
    spec: u8,
}

impl Generator {
    fn one_of(&mut self, texts: &[&str]) -> Value {
        json!(texts[self.random.usize(..texts.len())])
    }

    fn boolean(&mut self) -> Value {
        self.one_of(&["plain:true", "plain:false", "plain:yes", "plain:no", "plain:True", "plain:off"])
    }

    /// The required fields, and some of the optional ones that are not `null`.
    fn with_some(&mut self, mut required: Value, optional: Value) -> Value {
        let Value::Object(optional) = optional else { panic!("{optional}") };
        let chosen = optional.into_iter().filter(|(_, value)| !value.is_null() && self.random.bool());
        required.as_object_mut().unwrap().extend(chosen.collect::<Map<_, _>>());
        required
    }

    fn list(&mut self, item: impl Fn(&mut Self, usize) -> Value) -> Value {
        (0..self.random.usize(..3)).map(|index| item(self, index)).collect()
    }

    fn since(&self, spec: u8, value: Value) -> Value {
        if self.spec >= spec { value } else { Value::Null }
    }

    fn boolean_since(&mut self, spec: u8) -> Value {
        let value = self.boolean();
        self.since(spec, value)
    }

    /// Butane refuses for openshift what a MachineConfig cannot hold.
    fn unless(&self, variants: &[&str], value: Value) -> Value {
        if variants.contains(&self.variant) { Value::Null } else { value }
    }

    fn document(&mut self) -> Value {
        let arguments =
            json!({"should_exist": ["quiet", "plain:1"], "should_not_exist": ["mitigations=off"]});
        let arguments = self.with_some(json!({}), arguments);
        let groups = self.list(Self::group);
        let passwd = json!({"users": self.list(Self::user), "groups": self.unless(&["openshift"], groups)});
        let optional = json!({
            "ignition": self.ignition(),
            "systemd": {"units": self.list(Self::unit)},
            "passwd": self.with_some(json!({}), passwd),
            "kernel_arguments": self.unless(&["r4e", "fiot", "openshift"], self.since(3, arguments)),
        });
        let required = json!({"storage": self.storage()});
        self.with_some(required, optional)
    }

    fn ignition(&mut self) -> Value {
        let reference = |this: &mut Self, index: usize| match this.spec {
            1.. if this.random.bool() => {
                json!({"inline": format!(r#"{{"ignition": {{"version": "3.{index}.0"}}}}"#)})
            }
            _ => this.download(index, this.spec >= 1),
        };
        let config = json!({"merge": self.list(reference), "replace": reference(self, 0)});
        let proxy = json!({"http_proxy": "http://p:3128", "https_proxy": "https://p", "no_proxy": [".a", "plain:10.0"]});
        let proxy = self.with_some(json!({}), proxy);
        let optional = json!({
            "config": self.with_some(json!({}), config),
            "timeouts": self.with_some(json!({}), json!({"http_total": "plain:1_000", "http_response_headers": 0})),
            "security": {"tls": {"certificate_authorities": self.list(reference)}},
            "proxy": self.since(1, proxy),
        });
        self.with_some(json!({}), optional)
    }

    fn download(&mut self, index: usize, may_be_compressed: bool) -> Value {
        let hash = if self.spec >= 1 && self.random.bool() { ("sha256", 32) } else { ("sha512", 64) };
        let headers = json!([{"name": "Authorization", "value": "Basic eDp5"}, {"name": "Accept"}]);
        let optional = json!({
            "compression": may_be_compressed.then_some("gzip"),
            "verification": {"hash": format!("{}-{}", hash.0, "0f".repeat(hash.1))},
            "http_headers": self.since(1, headers),
        });
        self.with_some(json!({"source": format!("https://example.com/{index}?a=b")}), optional)
    }

    fn contents(&mut self, index: usize) -> Value {
        match self.random.u8(..5) {
            0 if self.variant != "openshift" => self.download(index, true),
            1 => json!({"source": "data:,a%20b"}),
            _ => json!({"inline": self.one_of(&TEXTS)}),
        }
    }

    fn storage(&mut self) -> Value {
        let (small, machine_config) = (["r4e", "fiot"], ["openshift"]);
        let [disks, raid, filesystems, luks] = [
            self.list(Self::disk),
            self.list(Self::raid),
            self.list(Self::filesystem),
            self.list(Self::luks),
        ];
        let [directories, links] = [self.list(Self::directory), self.list(Self::link)];
        let optional = json!({
            "files": self.list(Self::file),
            "directories": self.unless(&machine_config, directories),
            "links": self.unless(&machine_config, links),
            "disks": self.unless(&small, disks),
            "raid": self.unless(&small, raid),
            "filesystems": self.unless(&small, filesystems),
            "luks": self.unless(&small, self.since(2, luks)),
        });
        self.with_some(json!({}), optional)
    }

    fn node(&mut self, path: &str, mut optional: Value) -> Value {
        for key in ["user", "group"] {
            optional[key] =
                if self.random.bool() { json!({"id": self.random.u8(..2)}) } else { json!({"name": "core"}) };
        }
        self.with_some(json!({"path": path}), optional)
    }

    fn mode(&mut self) -> Value {
        self.one_of(&["plain:0644", "plain:0o755", "plain:420", "plain:0", "plain:00600", "plain:0x1a4"])
    }

    fn file(&mut self, index: usize) -> Value {
        let append = self.list(Self::contents);
        let optional = json!({"mode": self.mode(), "append": self.unless(&["openshift"], append)});
        let mut file = self.node(&format!("/etc/ü {index}"), optional);
        if self.random.u8(..5) > 0 {
            file["contents"] = self.contents(index);
            let optional = json!({"overwrite": self.boolean()});
            file = self.with_some(file, optional);
        }
        file
    }

    fn directory(&mut self, index: usize) -> Value {
        let optional = json!({"mode": self.mode(), "overwrite": self.boolean()});
        self.node(&format!("/var/d{index}"), optional)
    }

    fn link(&mut self, index: usize) -> Value {
        let (path, optional) = (format!("/etc/l{index}"), json!({"overwrite": self.boolean()}));
        let mut link =
            if self.random.bool() { self.node(&path, optional) } else { json!({"path": path, "hard": true}) };
        link["target"] = self.one_of(&["../a", "/usr/share/zoneinfo/UTC"]);
        link
    }

    fn disk(&mut self, index: usize) -> Value {
        let partitions = self.list(|this, index| {
            let optional = json!({
                "label": format!("plain:01{index}"), "size_mib": 100 * index, "start_mib": 1000 * index,
                "type_guid": "0FC63DAF-8483-4772-8E79-3D69D8477DE4", "guid": "a19d880f-05fc-4d3b-a006-743f0f84911e",
                "wipe_partition_entry": this.boolean(), "should_exist": true, "resize": this.boolean_since(2),
            });
            this.with_some(json!({"number": index + 5}), optional)
        });
        let optional = json!({"wipe_table": self.boolean(), "partitions": partitions});
        self.with_some(json!({"device": format!("/dev/nvme{index}n1")}), optional)
    }

    fn raid(&mut self, index: usize) -> Value {
        let level = self.one_of(&["raid1", "plain:5", "mirror", "plain:10"]);
        let required =
            json!({"name": format!("md{index}"), "level": level, "devices": ["/dev/sdx", "/dev/sdy"]});
        self.with_some(required, json!({"spares": 1, "options": ["--chunk", "plain:512"]}))
    }

    fn filesystem(&mut self, index: usize) -> Value {
        let devices = ["/dev/mapper/v", "/dev/disk/by-id/dm-name-v", "/dev/disk/by-label/é_a.b:", "/dev/md/"];
        let device = format!("{}{index}", self.one_of(&devices).as_str().unwrap());
        let mut required = json!({"device": device, "format": self.one_of(&["ext4", "xfs", "vfat"])});
        if self.spec >= 3 && self.random.u8(..4) == 0 {
            required["format"] = json!("swap");
        } else {
            required["path"] = json!(["/var/lib/k0s", "/var/my-data/.a b"][index]);
        }
        let optional = json!({
            "wipe_filesystem": self.boolean(), "label": "data", "uuid": "1234-5678", "options": ["-m", "plain:0"],
            "mount_options": self.since(1, json!(["noatime", "ro"])),
        });
        if self.spec >= 1 && self.random.u8(..4) > 0 {
            required["with_mount_unit"] = json!(self.random.u8(..4) > 0);
        }
        self.with_some(required, optional)
    }

    fn luks(&mut self, index: usize) -> Value {
        let required = json!({"name": format!("v{index}"), "device": format!("/dev/sdb{index}")});
        let mut optional = json!({
            "label": "secret", "uuid": "1", "options": ["--cipher", "aes"], "wipe_volume": self.boolean(),
            "discard": self.boolean_since(4), "open_options": self.since(4, json!(["--perf-no_read_workqueue"])),
        });
        let tang = json!({"url": "http://tang", "thumbprint": "x"});
        let tang = self.with_some(tang, json!({"advertisement": self.since(4, json!("{}"))}));
        let (key, value) = match self.random.u8(..5) {
            0 => ("key_file", self.contents(index)),
            1 => ("cex", self.unless(&["openshift"], self.since(5, json!({"enabled": true})))),
            2 => {
                ("clevis", json!({"custom": {"pin": "sss", "config": "{}", "needs_network": self.boolean()}}))
            }
            _ => ("clevis", self.with_some(json!({"tang": [tang]}), json!({"tpm2": true, "threshold": 1}))),
        };
        optional[key] = if key == "clevis" { self.unless(&["flatcar"], value) } else { value };
        self.with_some(required, optional)
    }

    /// Some have the name of a unit that `with_mount_unit` makes.
    fn unit(&mut self, index: usize) -> Value {
        let name = self.one_of(&[["a.service", "var-lib-k0s.mount"], ["b@c.timer", "docker.socket"]][index]);
        let dropins = self.list(|this, index| {
            this.with_some(
                json!({"name": format!("{index}.conf")}),
                json!({"contents": "[Unit]\nAfter=%i\n"}),
            )
        });
        let optional = json!({
            "enabled": self.boolean(), "mask": self.boolean(), "dropins": dropins,
            "contents": "[Unit]\nDescription=a: \"b\"\n[Install]\nWantedBy=multi-user.target\n",
        });
        self.with_some(json!({"name": name}), optional)
    }

    fn user(&mut self, index: usize) -> Value {
        let keys = json!(["ssh-ed25519 AAAA a@b", "ssh-rsa BBBB"]);
        if self.variant == "openshift" {
            return json!((index == 0).then(|| json!({"name": "core", "ssh_authorized_keys": keys})));
        }
        let optional = json!({
            "password_hash": "$y$j9T$a/b", "ssh_authorized_keys": keys, "uid": 1000 + index, "gecos": self.one_of(&TEXTS),
            "home_dir": "/var/home/a", "no_create_home": self.boolean(), "primary_group": "plain:100",
            "groups": ["wheel", "plain:010"], "no_user_group": self.boolean(), "no_log_init": self.boolean(),
            "shell": "/bin/bash", "should_exist": self.boolean_since(2), "system": self.boolean(),
        });
        self.with_some(json!({"name": format!("user{index}")}), optional)
    }

    fn group(&mut self, index: usize) -> Value {
        let optional = json!({"gid": index, "password_hash": "*", "should_exist": self.boolean_since(2), "system": self.boolean()});
        self.with_some(json!({"name": format!("group{index}")}), optional)
    }

    /// Writes a value behind its key or dash, in block or in flow style.
    fn write(&mut self, yaml: &mut String, value: &Value, depth: usize, in_flow: bool) {
        let indent = format!("\n{}", "  ".repeat(depth));
        let (children, [open, close]): (Vec<_>, _) = match value {
            Value::Object(fields) => {
                (fields.iter().map(|(key, it)| (format!("{key}: "), it)).collect(), ['{', '}'])
            }
            Value::Array(items) => (items.iter().map(|it| (String::new(), it)).collect(), ['[', ']']),
            Value::String(text) if text.starts_with(PLAIN) => return yaml.push_str(&text[PLAIN.len()..]),
            Value::String(text) if text.ends_with('\n') && !in_flow => {
                yaml.push('|');
                return yaml.extend(text.lines().flat_map(|line| [&indent, line]));
            }
            scalar => return yaml.push_str(&scalar.to_string()),
        };
        let in_flow = in_flow || children.is_empty() || (depth > 0 && self.random.u8(..8) == 0);
        yaml.extend(in_flow.then_some(open));
        for (index, (key, child)) in children.into_iter().enumerate() {
            match (in_flow, key.is_empty()) {
                (true, _) => yaml.push_str(if index > 0 { ", " } else { "" }),
                (false, is_item) => yaml.extend([indent.as_str(), if is_item { "- " } else { "" }]),
            }
            yaml.push_str(&key);
            self.write(yaml, child, depth + 1, in_flow);
        }
        yaml.extend(in_flow.then_some(close));
    }
}
