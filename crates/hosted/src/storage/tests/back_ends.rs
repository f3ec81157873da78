//! Each question about the storage, for each back end on each kind of volume.

use api::hosted::CertificateType;
use hosted_storage::Location::{Claims, External, Node, Pod, Unknown};
use hosted_storage::{Credentials, Source};
use serde_json::json;

use crate::observed::Observed;
use crate::preflight::mode;
use crate::tests::world::with_spec;

#[test]
fn each_back_end_answers_each_question_on_each_volume() {
    const SECRET: &str = "{type: kine, kine: {dataSourceSecretName: db}}";
    const EXTERNAL: &str = "{etcd: {external: {endpoints: ['https://e']}}}";
    let source = |text: &str| Source::of(Some(&Credentials::DataSource(text.into())));
    let (missing, local) = (Source::Missing(String::new()), [Pod, Node, Claims]);
    for (back_end, source, locations, hibernates, expected) in [
        ("{type: etcd}", Source::None, [Claims; 3], [true; 3], "scales stays etcd etcd-ca"),
        ("{type: nats}", Source::None, [Claims; 3], [true; 3], "scales stays nats"),
        ("{type: kine}", Source::None, local, [false, false, true], "stays in-pod"),
        (EXTERNAL, Source::None, [External; 3], [true; 3], "scales external-etcd"),
        (EXTERNAL, missing.clone(), [External; 3], [false; 3], "scales external-etcd"),
        (SECRET, source("postgres://db"), [External; 3], [true; 3], "scales source"),
        (SECRET, source("nats://a?noEmbed"), [External; 3], [true; 3], "scales source"),
        (SECRET, source("sqlite:///db"), local, [false; 3], "stays source in-pod"),
        (SECRET, source("nats://a,nats://b?&noEmbed"), local, [false; 3], "stays source in-pod"),
        (SECRET, missing, [Unknown; 3], [false; 3], "stays source"),
    ] {
        for (at, volume) in ["emptyDir", "hostPath", "pvc"].into_iter().enumerate() {
            let spec = format!("hibernate: true\nstorage: {back_end}\npersistence: {{type: {volume}}}");
            let observed = Observed { source: source.clone(), ..with_spec(&spec) };
            let storage = observed.storage();
            let answers = [
                ("scales", storage.allows_second_pod()),
                ("stays", storage.blocks_move()),
                ("source", storage.has_data_source()),
                ("in-pod", storage.is_in_pod()),
                ("etcd", storage.runs_etcd()),
                ("etcd-ca", storage.cas().contains(&CertificateType::Etcd)),
                ("nats", storage.runs_nats()),
                ("external-etcd", storage.external_etcd().is_some()),
            ];
            let yes: Vec<_> = answers.iter().filter(|it| it.1).map(|it| it.0).collect();
            assert_eq!(
                (storage.location(), mode::is_down(&observed), &*yes.join(" ")),
                (locations[at], hibernates[at], expected),
                "{spec}\n{source:?}"
            );
        }
    }
}

#[test]
fn hosts_and_pods_agree_on_which_data_sources_are_local() {
    for source in ["nats://a,nats://b?&noEmbed", "nats://noEmbed", "nats://a?noEmbed,nats://b", "mysql://a"] {
        let config = json!({"spec": {"storage": {"type": "kine", "kine": {"dataSource": source}}}});
        let on_hosts = k0s::Storage::of(&k0s::ClusterConfig::from_user(Some(&config)).unwrap(), &[""; 0]);
        let in_pods = Source::of(Some(&Credentials::DataSource(source.into())));
        assert_eq!(on_hosts == k0s::Storage::Local, matches!(in_pods, Source::InPod(_)), "{source}");
    }
}
