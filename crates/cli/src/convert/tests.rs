//! What is printed for a manifest, and what becomes of a replaced file.

use serde_json::{Value, json};

use super::*;

const FOREIGN: &str = "# A comment.\napiVersion: cluster.x-k8s.io/v1beta1\nkind:   Cluster\n--- # next\n";
const OURS: &str = r#"apiVersion: k0smotron.io/v1beta1
kind: Cluster
metadata: {name: a, finalizers: [f], labels: {x: "no", "y": "0644"}}
spec:
  kineDataSourceSecretName: database
  manifests: [{name: m, secret: {secretName: s, defaultMode: 0644}}]
status: {ready: true}
"#;

#[test]
fn our_documents_are_converted_and_all_others_keep_their_text() {
    let text = documents(&format!("{FOREIGN}{OURS}"), false).unwrap();
    let options = serde_saphyr::options! { legacy_octal_numbers: true };
    let ours: Value =
        serde_saphyr::from_str_with_options(text.strip_prefix(FOREIGN).unwrap(), options).unwrap();
    let expected = json!({
        "apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster",
        "metadata": {"name": "a", "finalizers": ["f"], "labels": {"x": "no", "y": "0644"}},
        "spec": {
            "storage": {"type": "kine", "kine": {"dataSourceSecretName": "database"}},
            "manifests": [{"name": "m", "secret": {"secretName": "s", "defaultMode": 420}}],
        },
    });
    assert_eq!(ours, expected);
    assert_eq!(documents(&text, false).unwrap(), text);
}

#[test]
fn a_variable_of_clusterctl_in_a_block_or_beside_escapes_stays_a_string() {
    for (source, written) in [
        ("|-\n    ${V}", r#""${V}""#),
        (">-\n    ${V}", r#""${V}""#),
        ("'it''s ${V}'", r#""it's ${V}""#),
        (r#""say \"${V}\"""#, r#""say \"${V}\"""#),
    ] {
        let text =
            documents(&OURS.replace("spec:\n", &format!("spec:\n  version: {source}\n")), false).unwrap();
        assert!(text.contains(&format!("version: {written}\n")), "{source}: {text}");
    }
}

#[test]
fn variables_of_clusterctl_keep_their_quotes_and_get_none() {
    let flags = format!("controllerPlaneFlags: ${{FLAGS:=[{}b]}}\n", "a, ".repeat(50));
    let fields = format!("spec:\n  replicas: ${{COUNT:=1}}\n  version: \"${{VERSION}}\"\n  {flags}");
    let text = documents(&OURS.replace("spec:\n", &fields), false).unwrap();
    for line in
        ["replicas: ${COUNT:=1}\n", "version: \"${VERSION}\"\n", &flags.replace("controller", "control")]
    {
        assert!(text.contains(line), "{line}{text}");
    }
}

#[test]
fn an_unknown_field_is_named_and_no_file_is_changed() {
    let folder = tempfile::tempdir().unwrap();
    let files = vec![folder.path().join("good"), folder.path().join("bad")];
    std::fs::write(&files[0], OURS).unwrap();
    std::fs::write(&files[1], format!("{FOREIGN}{}", OURS.replace("secretName: s", "secretNam: s"))).unwrap();
    let mut options = Options { files, in_place: true, lenient: false };
    let error = format!("{:#}", run(&options).unwrap_err());
    assert!(error.contains("line 5") && error.contains("spec.manifests[0].secret.secretNam"), "{error}");
    assert_eq!(std::fs::read_to_string(&options.files[0]).unwrap(), OURS);
    options.lenient = true;
    run(&options).unwrap();
    assert!(
        options
            .files
            .iter()
            .all(|file| std::fs::read_to_string(file).unwrap().contains("k0smotron.io/v1beta2"))
    );
}

fn documents(text: &str, lenient: bool) -> Result<String> {
    let options = Options { files: Vec::new(), in_place: false, lenient };
    documents::convert(text, &options)
}

fn values(text: &str) -> Vec<Value> {
    kubectl_yaml::read(&documents(text, false).unwrap(), 10_000).unwrap().values
}

/// Also checks that an error leaves the file as it was, and that no other file is left.
fn replaced(bytes: &[u8]) -> Result<Vec<u8>, String> {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("manifest");
    std::fs::write(&file, bytes).unwrap();
    let result = run(&Options { files: vec![file.clone()], in_place: true, lenient: false });
    let after = std::fs::read(file).unwrap();
    assert!((result.is_ok() || after == bytes) && folder.path().read_dir().unwrap().count() == 1);
    result.map(|()| after).map_err(|error| format!("{error:#}"))
}

const HEAD: &str = "apiVersion: k0smotron.io/v1beta1\nkind: Cluster\n";

fn cluster(version: &str, name: &str) -> Value {
    let spec = match version {
        "v1beta1" => json!({"kineDataSourceSecretName": "db"}),
        _ => json!({"storage": {"type": "kine", "kine": {"dataSourceSecretName": "db"}}}),
    };
    json!({"apiVersion": format!("k0smotron.io/{version}"), "kind": "Cluster", "metadata": {"name": name}, "spec": spec})
}

#[test]
fn values_are_those_that_kubectl_reads() {
    for (source, expected) in [
        ("8e41234", json!("8e41234")),
        ("\"x\ny\"", json!("x y")),
        ("|\n      unended", json!("unended\n")),
        ("{a: 1, a: 2}", json!({"a": 2})),
        ("{on: 2.0}", json!({"true": 2})),
        (&format!("[&r {{a: 1}}{}]", ", *r".repeat(120)), json!(vec![json!({"a": 1}); 121])),
    ] {
        let found = values(&format!("{HEAD}metadata: {{name: a}}\nspec:\n  k0sConfig:\n    it: {source}"));
        assert_eq!(found[0]["apiVersion"], "k0smotron.io/v1beta2");
        assert_eq!(found[0]["spec"]["k0sConfig"]["it"], expected, "{source}");
    }
}

#[test]
fn a_text_that_begins_with_a_tab_is_no_block() {
    let text = documents(
        &format!("{HEAD}metadata:\n  annotations: {{a: \"\\tb\\n\", c: \"d\\n\\te\\n\"}}\n"),
        false,
    );
    let text = text.unwrap();
    assert!(text.contains("a: \"\\tb\\n\"\n") && text.contains("c: |\n"), "{text}");
}

#[test]
fn the_items_of_all_lists_are_converted() {
    let list = |version: &str, second: Value| json!({"apiVersion": format!("k0smotron.io/{version}"), "kind": "ClusterList", "items": [cluster(version, "a"), second]});
    let former =
        list("v1beta1", json!({"metadata": {"name": "b"}, "spec": {"kineDataSourceSecretName": "db"}}));
    let converted = list("v1beta2", cluster("v1beta2", "b"));
    let nested = |it: &Value| json!({"apiVersion": "v1", "kind": "List", "items": [it]});
    for (former, converted) in [(nested(&former), nested(&converted)), (former, converted)] {
        assert_eq!(values(&kubectl_yaml::write(&former).unwrap()), [converted]);
    }
}

#[test]
fn no_flaw_of_another_document_matters() {
    for flaw in [
        "a: 1\na: 2\n",
        "a: {{ .Values.b }}: [\n",
        "ref: {apiVersion: k0smotron.io/v1beta1, kind: Cluster}\nref: 1\n",
    ] {
        let other = format!("apiVersion: cluster.x-k8s.io/v1beta1\nkind: Cluster\n{flaw}---\n");
        let text = replaced(format!("{other}{OURS}").as_bytes()).unwrap();
        assert_eq!(text, (other + &documents(OURS, false).unwrap()).as_bytes());
    }
}

#[test]
fn json_is_printed_as_yaml_and_stays_json_in_its_file() {
    let [former, converted] = ["v1beta1", "v1beta2"].map(|it| [cluster(it, "a"), cluster(it, "b")]);
    assert_eq!(values(&format!("{}\n{}\n", former[0], former[1])), converted);
    for (text, count, is_compact) in
        [(format!("{}\n{}", former[0], former[1]), 2, true), (format!("{:#}", former[0]), 1, false)]
    {
        let text = String::from_utf8(replaced(text.as_bytes()).unwrap()).unwrap();
        let found = serde_json::Deserializer::from_str(&text).into_iter::<Value>().map(Result::unwrap);
        assert_eq!(
            (&found.collect::<Vec<_>>()[..], text.lines().count() == count),
            (&converted[..count], is_compact)
        );
    }
}

#[test]
fn a_replaced_file_keeps_its_encoding_and_line_ends() {
    let (former, converted) = (format!("---\n# Größe\n---\n{OURS}"), documents(OURS, false).unwrap());
    let forms: [fn(&str) -> Vec<u8>; 3] = [
        |text| format!("\u{feff}{text}").into(),
        |text| {
            format!("\u{feff}{text}")
                .replace('\n', "\r\n")
                .encode_utf16()
                .flat_map(u16::to_le_bytes)
                .collect()
        },
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];
    for form in forms {
        assert_eq!(replaced(&form(&former)), Ok(form(&former.replace(OURS, &converted))));
        assert_eq!(replaced(&form(&format!("# Größe\n{OURS}"))), Ok(form(&converted)));
    }
}

#[test]
fn no_file_is_replaced_that_would_lose_content() {
    for (bytes, phrase) in [
        (format!("{FOREIGN}{OURS}{OURS}").into_bytes(), "line 12 repeats a key"),
        (
            cluster("v1beta1", "a").to_string().replace("\"a\"", "\"a\",\"name\":\"b\"").into(),
            "line 1 repeats a key",
        ),
        (
            [HEAD.as_bytes(), b"metadata: {annotations: {a: Gr\xf6\xdfe}}\n"].concat(),
            "line 3 has letters that are not UTF-8",
        ),
        (format!("{OURS}...\nkind: Secret\n").into(), "second document"),
        (
            format!("{FOREIGN}{HEAD}metadata:\n  name: {{{{ .Values.name }}}}\n").into(),
            "line 8: a key is not a text",
        ),
        ([b"# Gr\xf6\xdfe\n", OURS.as_bytes()].concat(), "line 1 has letters that are not UTF-8"),
    ] {
        let error = replaced(&bytes).unwrap_err();
        assert!(error.contains(phrase), "{error}");
    }
}

#[test]
fn a_kind_that_does_not_exist_gets_a_warning_unless_it_may_be_another_providers() {
    for (group, kind, warns) in [
        ("k0smotron.io", "CLUSTER", true),
        ("k0smotron.io", "ClusterList", false),
        ("bootstrap.cluster.x-k8s.io", "K0sWorkerConfg", true),
        ("infrastructure.cluster.x-k8s.io", "remotemachine", true),
        ("infrastructure.cluster.x-k8s.io", "AWSMachine", false),
    ] {
        let warning = objects::unknown_kind(&json!({"apiVersion": format!("{group}/v1beta1"), "kind": kind}));
        assert_eq!(warning.is_some_and(|it| it.contains(group) && it.contains(kind)), warns, "{kind}");
    }
    let flawed = "apiVersion: infrastructure.cluster.x-k8s.io/v1beta1\nkind: {{ .kind\n";
    assert_eq!(documents(flawed, false).unwrap(), flawed);
}
