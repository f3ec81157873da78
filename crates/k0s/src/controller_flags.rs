//! The command line of a control plane in a pod.

use crate::{Flag, SplitError, flags, is_workerish, names, split_words};

const DISABLE: &str = "--disable-components";
const DYNAMIC: &str = "--enable-dynamic-config";

/// Why `controlPlaneFlags` cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FlagError {
    /// An item cannot be split into words.
    #[error("controlPlaneFlags[{index}] {item:?}: {why}")]
    Words {
        /// The flag's place in the list.
        index: usize,
        item: String,
        /// What is wrong with it.
        why: SplitError,
    },
    /// The flag would make the control plane a node too.
    #[error(
        "controlPlaneFlags: {flag} would make the control plane a node, which is impossible in a pod; remove it"
    )]
    Worker {
        /// The flag that would start a kubelet.
        flag: String,
    },
}

/// The arguments of `k0s controller`: first those of the user, then ours, unless the user has given the same flag. The
/// components in `disable` are added to those that the user disables.
pub fn controller_flags<S: AsRef<str>>(items: &[S], disable: &[&str]) -> Result<Vec<String>, FlagError> {
    let mut arguments = Vec::new();
    for (index, item) in items.iter().map(AsRef::as_ref).enumerate() {
        let words = split_words(item);
        arguments.extend(words.map_err(|why| FlagError::Words { index, item: item.to_owned(), why })?);
    }
    if is_workerish(&arguments) {
        let given = flags(&arguments)
            .into_iter()
            .find(|flag| (flag.name == "--enable-worker" || flag.name == "--single") && flag.is_true());
        return Err(FlagError::Worker { flag: given.map_or("--enable-worker", |flag| flag.name).to_owned() });
    }
    let given = |names: &[&str]| flags(&arguments).iter().any(|flag| names.contains(&flag.name));
    let config = (!given(&["--config", "-c"])).then(|| format!("--config={}", names::CONFIG_PATH));
    let dynamic = (!given(&[DYNAMIC])).then(|| DYNAMIC.to_owned());
    disable_components(&mut arguments, disable);
    arguments.extend(config);
    arguments.extend(dynamic);
    Ok(arguments)
}

/// Whether k0s reads the ClusterConfig object in the workload cluster, besides its file (H-16).
pub fn dynamic_config_enabled<S: AsRef<str>>(arguments: &[S]) -> bool {
    flags(arguments).iter().rfind(|flag| flag.name == DYNAMIC).is_some_and(Flag::is_true)
}

/// Whether these arguments turn off a component.
pub fn is_disabled<S: AsRef<str>>(arguments: &[S], component: &str) -> bool {
    let lists = flags(arguments).into_iter().filter(|flag| flag.name == DISABLE);
    lists.flat_map(|flag| flag.value.unwrap_or_default().split(',')).any(|listed| listed == component)
}

/// Adds components to the last list of the user, or adds a list.
fn disable_components(arguments: &mut Vec<String>, desired: &[&str]) {
    let missing: Vec<_> = desired.iter().copied().filter(|name| !is_disabled(arguments, name)).collect();
    if missing.is_empty() {
        return;
    }
    let missing = missing.join(",");
    let joined = format!("{DISABLE}=");
    if let Some(own) = arguments.iter_mut().rfind(|argument| argument.starts_with(&joined)) {
        own.push(',');
        own.push_str(&missing);
    } else {
        // A list in an argument of its own is not changed, because k0s accepts several lists.
        arguments.push(joined + &missing);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ok(items: &[&str], disable: &[&str]) -> Vec<String> {
        controller_flags(items, disable).unwrap()
    }

    #[test]
    fn our_flags_follow_those_of_the_user_unless_the_user_has_given_them() {
        assert_eq!(ok(&[], &[]), ["--config=/etc/k0s/k0s.yaml", "--enable-dynamic-config"]);
        assert_eq!(
            ok(&["--debug --config /x", "--enable-dynamic-config=false"], &[]),
            ["--debug", "--config", "/x", "--enable-dynamic-config=false"]
        );
        assert_eq!(ok(&["-c=/x"], &[]), ["-c=/x", "--enable-dynamic-config"]);
    }

    #[test]
    fn disabled_components_are_added_to_the_list_of_the_user_once() {
        let ours = ["endpoint-reconciler"];
        let first = |items: &[&str]| ok(items, &ours)[0].clone();
        assert_eq!(first(&[]), "--disable-components=endpoint-reconciler");
        assert_eq!(
            first(&["--disable-components=coredns"]),
            "--disable-components=coredns,endpoint-reconciler"
        );
        assert_eq!(
            first(&["--disable-components=endpoint-reconciler,coredns"]),
            "--disable-components=endpoint-reconciler,coredns"
        );
        assert!(
            ok(&["--disable-components coredns"], &ours)
                .contains(&"--disable-components=endpoint-reconciler".to_owned())
        );
    }

    #[test]
    fn flags_that_make_a_node_and_unquoted_shell_characters_are_refused() {
        let refusal = controller_flags(&["--debug", "--enable-worker"], &[]).unwrap_err();
        assert_eq!(refusal, FlagError::Worker { flag: "--enable-worker".into() });
        let refusal = controller_flags(&["--debug", "--labels=$(id)"], &[]).unwrap_err();
        assert!(
            refusal.to_string().starts_with("controlPlaneFlags[1] \"--labels=$(id)\": unquoted '$'"),
            "{refusal}"
        );
        assert!(controller_flags(&["--enable-worker=false"], &[]).is_ok());
    }

    #[test]
    fn the_last_flag_decides_about_dynamic_configuration() {
        assert!(dynamic_config_enabled(&["--enable-dynamic-config"]));
        assert!(!dynamic_config_enabled(&["--enable-dynamic-config=false"]));
        assert!(!dynamic_config_enabled::<&str>(&[]));
    }
}
