//! Reads the file of a kubeconfig.

use std::path::Path;

use anyhow::Context as _;
use kube::config::Kubeconfig;

/// The paths in the result do not depend on the folder of the file.
pub fn read(path: &Path) -> anyhow::Result<Kubeconfig> {
    let text = pki::secret_document(&std::fs::read(path)?).context("it is not text; save it as UTF-8")?;
    let (mut file, folder) = (kubectl_yaml::kubeconfig::<Kubeconfig>(&text)?, path.parent().unwrap_or(path));
    let clusters = file.clusters.iter_mut().filter_map(|it| it.cluster.as_mut());
    let mut paths: Vec<_> = clusters.map(|it| &mut it.certificate_authority).collect();
    for user in file.auth_infos.iter_mut().filter_map(|it| it.auth_info.as_mut()) {
        paths.extend([&mut user.client_certificate, &mut user.client_key, &mut user.token_file]);
        // A command without a folder is searched in PATH.
        let command = user.exec.as_mut().map(|it| &mut it.command);
        paths.extend(
            command.filter(|it| it.as_ref().is_some_and(|it| it.contains(std::path::MAIN_SEPARATOR))),
        );
    }
    for path in paths.into_iter().flatten().filter(|it| !it.is_empty()) {
        *path = folder.join(&*path).to_string_lossy().into_owned();
    }
    Ok(file)
}
