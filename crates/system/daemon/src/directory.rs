//! Users and groups that this host's own tables do not have: those of LDAP, SSSD and the like. `id` is asked for them, a
//! process of its own, since what answers it may be far away and hang.

use std::ffi::OsString;
use std::time::Duration;

use agents::process::{self, Control, End, Environment, Spec};

/// How long a directory may take to answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// The name of the user with this number.
pub(crate) async fn name(id: u32) -> Option<String> {
    ask("-un", &id.to_string()).await.into_iter().next()
}

/// Names of the groups that a user is in.
pub(crate) async fn groups(user: &str) -> Vec<String> {
    // names of groups may have blanks
    ask("-nGz", user).await
}

async fn ask(what: &str, user: &str) -> Vec<String> {
    let spec = Spec {
        program: "/usr/bin/id".into(),
        arguments: [what, "--", user].map(OsString::from).to_vec(),
        environment: Environment::inherited(),
        input: None,
        timeout: PATIENCE,
        spare_group: false,
        identity: None,
    };
    let ended = process::execute(&spec, Control::default()).await;
    if !matches!(ended.end, End::Exited(0)) {
        let said = String::from_utf8_lossy(&ended.stderr);
        tracing::debug!(user, end = ?ended.end, said = said.trim(), "unknown user");
        return Vec::new();
    }
    let text = String::from_utf8_lossy(&ended.stdout);
    text.split(['\0', '\n']).filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn users_are_found_by_number_and_name() {
        assert_eq!(name(0).await.as_deref(), Some("root"));
        assert!(groups("root").await.contains(&"root".to_owned()));
        assert_eq!((name(4_000_000).await, groups("--help").await), (None, Vec::new()));
    }
}
