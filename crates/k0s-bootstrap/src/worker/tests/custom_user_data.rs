//! The user's own cloud-config beside the generated one (C-13, C-93).

use super::*;

#[test]
fn c13_custom_user_data_is_merged_with_the_generated_data() {
    let spec = json!({
        "provisioner": {"customUserDataRef": {"secretRef": {"name": "s", "key": "k"}}},
        "files": [{"path": "/etc/one", "content": "1"}, {"path": "/etc/two", "content": ""}],
    });
    let (setup, _) = commands(&spec, true);
    let text = cloud_config(&setup).unwrap();
    let text = text.expose_str().unwrap();
    assert!(text.starts_with("## template: jinja\n#cloud-config\n"), "{text}");
    let read: Value = serde_saphyr::from_str(text).unwrap();
    assert_eq!(read["packages"], json!(["c"]));
    assert_eq!(read["runcmd"], json!(["/bin/sh /etc/k0s/k0smotron-bootstrap.sh"]));
    let paths: Vec<_> =
        read["write_files"].as_array().unwrap().iter().map(|file| file["path"].clone()).collect();
    assert_eq!(paths, ["/etc/k0s.token", "/etc/one", "/etc/two", "/etc/k0s/k0smotron-bootstrap.sh"]);
}

#[test]
fn c93_user_data_that_cannot_be_read_gets_a_warning_and_holds_nothing_up() {
    let observed = with(json!({"userDataFlaw": "line 5 is not valid YAML"}));
    assert_eq!(decide(&observed), Step::MakeData);
    let events = plan(&observed).events;
    assert!(
        events.iter().any(|it| it.warning && it.reason == "UserDataInvalid" && it.message.contains("line 5"))
    );
}
