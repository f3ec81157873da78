//! Hosts whose sshd or sudo follows a hardening guide.

use super::*;

const ED25519: &[&str] = &["-t", "ed25519"];
const RSA: &[&str] = &["-t", "rsa", "-b", "2048"];

/// A bootstrap with every byte in a file, one that is stopped, which takes most sessions, and their clean-ups.
async fn works(host: &Host, access: &Access) {
    let file =
        File::new("/opt/bytes", Permissions::PRIVATE, (0..=255).cycle().take(200_000).collect::<Vec<u8>>());
    let whole = job(payload(vec![file], &[SENTINEL]));
    run(access, &whole).await.unwrap();
    assert_eq!(host.sh("stat -c %U:%s /opt/bytes"), "root:200000\n");
    let failing = CleanUp { commands: Some(vec!["echo why >&2; exit 3".into()]), ..undo(&whole) };
    let failure = clean_up(access, &failing).await.unwrap_err();
    assert!(failure.message.contains("exit code 3 (why)"), "{failure}");
    assert!(matches!(clean_up(access, &undo(&whole)).await.unwrap(), CleanedUp::Clean(_)));
    let slow = Job { command_limit: Duration::from_secs(1), ..job(payload(vec![], &["sleep 1000"])) };
    let failure = run(access, &slow).await.unwrap_err();
    assert!(failure.message.contains("commandSeconds"), "{failure}");
    host.nothing_left().await;
}

fn with_sudo(host: &Host, defaults: &str) -> Access {
    host.add_user("ops", true);
    host.sh(&format!("echo 'Defaults {defaults}' > /etc/sudoers.d/hardening"));
    let mut access = Access { privileged: true, ..access(host, host.port) };
    "ops".clone_into(&mut access.target.user);
    access
}

#[tokio::test]
async fn r38_rsa_host_keys_and_the_algorithms_of_fips_profiles_work() {
    for (key, settings) in [
        (RSA, ""),
        (RSA, "HostKeyAlgorithms rsa-sha2-256"),
        (ED25519, "KexAlgorithms ecdh-sha2-nistp256\nCiphers aes128-gcm@openssh.com"),
        (ED25519, "KexAlgorithms ecdh-sha2-nistp384\nCiphers aes256-ctr\nMACs hmac-sha2-512"),
        (&["-t", "ecdsa", "-b", "521"], "KexAlgorithms ecdh-sha2-nistp521\nHostKey OTHER_KEY"),
    ] {
        let host = Host::with(key, settings);
        assert_eq!(log_in(&access(&host, host.port), "/etc/k", &[]).await, Ok(()), "{settings}");
    }
}

#[tokio::test]
async fn r38_a_setting_that_cannot_work_is_named() {
    for (key, settings) in [
        (RSA, "HostKeyAlgorithms ssh-rsa"),
        (ED25519, "KexAlgorithms diffie-hellman-group14-sha1"),
        (ED25519, "Ciphers aes256-cbc"),
        (ED25519, "MACs hmac-sha1\nCiphers aes256-ctr"),
        (ED25519, "MaxSessions 0"),
    ] {
        let host = Host::with(key, settings);
        let failure = log_in(&access(&host, host.port), "/etc/k", &[]).await.unwrap_err();
        assert!(failure.message.contains(settings.split(' ').next().unwrap()), "{settings}: {failure}");
    }
}

#[tokio::test]
async fn r38_a_refused_login_names_the_settings_that_can_cause_it() {
    for settings in [
        "AuthenticationMethods publickey,password",
        "PubkeyAcceptedAlgorithms rsa-sha2-512",
        "AllowUsers other",
    ] {
        let host = Host::with(ED25519, settings);
        let failure = log_in(&access(&host, host.port), "/etc/k", &[]).await.unwrap_err();
        assert!(failure.message.contains(settings.split(' ').next().unwrap()), "{settings}: {failure}");
    }
}

#[tokio::test]
async fn r38_one_session_is_enough_also_with_a_pinned_rsa_key_beside_another() {
    let host = Host::with(RSA, "MaxSessions 1\nHostKey OTHER_KEY");
    works(&host, &access(&host, host.port)).await;
}

#[tokio::test]
async fn r38_two_sessions_with_a_banner_and_frequent_key_exchanges_work() {
    let host = Host::with(ED25519, "MaxSessions 2\nBanner /etc/os-release\nRekeyLimit 64K\nMaxAuthTries 1");
    works(&host, &access(&host, host.port)).await;
}

#[tokio::test]
async fn r38_sudo_gets_the_terminal_that_it_requires_or_the_message_names_the_setting() {
    let host = Host::start();
    let access = with_sudo(&host, "requiretty, use_pty");
    works(&host, &access).await;
    host.sh("echo 'ops ALL=(ALL) ALL' > /etc/sudoers.d/ops");
    let failure = log_in(&access, "/etc/k", &[]).await.unwrap_err();
    assert!(failure.message.contains("NOPASSWD"), "{failure}");
    host.sh("mount --bind /dev/null /usr/bin/script");
    let failure = log_in(&access, "/etc/k", &[]).await.unwrap_err();
    assert!(failure.message.contains("Defaults:ops !requiretty"), "{failure}");
}

#[tokio::test]
async fn r38_sudo_may_record_its_sessions() {
    let host = Host::start();
    works(&host, &with_sudo(&host, "requiretty, log_input, log_output")).await;
}

#[tokio::test]
async fn r38_commands_that_sudo_started_with_a_terminal_outlive_their_connection() {
    let host = Host::with(ED25519, "MaxSessions 1");
    let access = with_sudo(&host, "requiretty, use_pty");
    let job = abandoned_run(&host, &access).await;
    until("the end of all sessions", || !host.test("grep -qsx script /proc/[0-9]*/comm")).await;
    host.sh("touch /opt/go");
    run(&access, &job).await.unwrap();
    assert_eq!(host.sh("cat /opt/runs"), "\n");
}
