//! Go pastes `args` and `downloadURL` into a shell command. Clusters that are taken over keep that meaning (T-23).

use api::defaults::HostSpec;
use api::worker_config::Platform;
use k0s::Word;

/// Annotation on a Cluster API Cluster: `true` if a shell reads the arguments of configs that do not set
/// `shellExpansion`. It is not a field, because a changed spec would replace the Machines.
pub const MARK: &str = "k0smotron.io/shell-arguments";

/// Both implementations join its values themselves.
const KUBELET: &str = "--kubelet-extra-args";

/// The arguments that k0s gets. Unlike in [`k0s::read_args`], `--flag=value` loses its quotes and may be followed by
/// more flags.
pub fn read(items: &[String]) -> Vec<Word> {
    let mut words: Vec<Word> = Vec::new();
    for word in k0s::read_args(items) {
        let is_whole_item = items.iter().any(|item| item.trim_start() == word.text);
        let is_flag = is_whole_item && words.last().is_none_or(|flag| flag.text != KUBELET);
        words.extend(split(&word.text).filter(|_| is_flag).unwrap_or_else(|| vec![word]));
    }
    words
}

/// `None` for items that k0s would have rejected under Go. They keep our meaning.
fn split(item: &str) -> Option<Vec<Word>> {
    let (flag, _) = item.split_once('=').filter(|(flag, _)| flag.starts_with('-') && *flag != KUBELET)?;
    let is_own_flag = |next: &Word| next.text.starts_with(['-', '$', '`']) && !flag.ends_with("-extra-args");
    k0s::shell_words(item).filter(|words| words.get(1).is_none_or(is_own_flag))
}

/// The fields, such as `args[1]`, that would mean something else in a cluster that Go has not created.
pub(crate) fn relying_on_shell(spec: HostSpec<'_>) -> Vec<String> {
    if spec.shell_expansion.is_some() {
        return Vec::new();
    }
    let differs = |item: &String| {
        let alone = std::slice::from_ref(item);
        let is_split = read(alone).into_iter().map(|word| word.text).ne(k0s::arg_words(alone));
        k0s::has_expansion(item) || (is_split && spec.platform() == Platform::Linux)
    };
    let items = spec.args.iter().enumerate().filter(|(_, item)| differs(item));
    let url = spec.download_url.is_some_and(k0s::has_expansion).then(|| "downloadURL".to_owned());
    items.map(|(index, _)| format!("args[{index}]")).chain(url).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn t23_items_are_split_as_a_shell_splits_them() {
        for (item, words, relies) in [
            ("--labels=a=b --debug", "--labels=a=b|--debug", true),
            ("--env=A=\"b c\"", "--env=A=b c", true),
            ("--labels=a=$(uname -m)", "--labels=a=$(uname -m)", true),
            ("--labels=\"a=b\"", "--labels=a=b", false),
            ("--env=A=b c", "--env=A=b c", false),
            ("--env=A=it's", "--env=A=it's", false),
            ("--kubelet-extra-args=--v=2 --a=b", "--kubelet-extra-args=--v=2 --a=b", false),
        ] {
            let spec = api::K0sConfigSpec { args: vec![item.to_owned()], ..api::K0sConfigSpec::default() };
            let found: Vec<_> = read(&spec.args).into_iter().map(|word| word.text).collect();
            assert_eq!((&*found.join("|"), relying_on_shell(spec.host()) == ["args[0]"]), (words, relies));
        }
    }
}
