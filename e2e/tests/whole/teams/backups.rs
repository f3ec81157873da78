//! Each team has its own credentials for the store, and its own key.

use anyhow::{Context, Result, ensure};
use testbed::s3::REGION;

use super::user::Team;
use super::{BUCKETS, Company};

impl Company {
    /// Returns the access key and the secret key of a user who reaches only the team's prefix.
    pub(super) fn create_credentials(&self, team: &Team) -> Result<(String, String)> {
        let name = team.name();
        let (key, secret) = (name.to_uppercase(), format!("secret-of-{name}"));
        let places = BUCKETS.map(|bucket| format!("{bucket}/{name}/*")).join(",");
        self.store.shell(&format!(
            "s3.configure -user={name} -access_key={key} -secret_key={secret} -buckets={places} -actions=Read,Write -apply\n"
        ))?;
        Ok((key, secret))
    }

    /// The files of a cluster in these buckets, as `BUCKET/KEY`.
    pub(super) fn files(&self, buckets: &[&str], team: &Team, cluster: &str) -> Result<Vec<String>> {
        let (folder, mut all) = (format!("{}/{cluster}/", team.name()), Vec::new());
        for bucket in buckets {
            let keys = self.store.list(bucket)?.into_iter().filter(|key| key.starts_with(&folder));
            all.extend(keys.map(|key| format!("{bucket}/{key}")));
        }
        Ok(all)
    }

    pub(super) async fn neither_team_opens_the_snapshots_of_the_other(&self) -> Result<()> {
        for owner in self.teams() {
            let mut files = self.files(&BUCKETS, owner, owner.cluster)?;
            files.retain(|it| it.rsplit('.').next() == Some("age"));
            let file = files.last().with_context(|| format!("{} has no Snapshot", owner.name()))?;
            let (bucket, key) = file.split_once('/').context("it has no bucket")?;
            std::fs::write(owner.home.join("leaked.age"), self.store.get(bucket, key)?)?;
            let script = format!(
                r#"value() {{ kubectl get secret "$1" -o "jsonpath={{.data.$2}}" | base64 -d; }}
                curl --silent --noproxy '*' --output /dev/null --write-out 'the store answers %{{http_code}}\n' \
                  --aws-sigv4 aws:amz:{REGION}:s3 --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
                  --user "$(value backup-store AWS_ACCESS_KEY_ID):$(value backup-store AWS_SECRET_ACCESS_KEY)" {store}/{file}
                if value backup-key identity | age --decrypt --identity - leaked.age > /dev/null; then echo it opens; fi"#,
                store = self.store.endpoint()
            );
            for reader in self.teams() {
                let printed = reader.types(&script).await?;
                let expected = if reader.name() == owner.name() {
                    ["answers 200", "it opens"]
                } else {
                    ["answers 403", "no identity matched"]
                };
                ensure!(
                    expected.iter().all(|it| printed.contains(it)),
                    "{} and {file}: {printed}",
                    reader.name()
                );
            }
        }
        Ok(())
    }
}
