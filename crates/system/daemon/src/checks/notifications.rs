//! The receivers of `systole notify` that this host could not reach. The host service sends the messages, and leaves its findings in a file.

use api::HostIssue;
use platform::Paths;

pub(super) async fn issues(paths: &Paths) -> Vec<HostIssue> {
    let path = paths.notification_issues();
    let text = super::on_disk(move || std::fs::read(path).ok()).await.flatten();
    text.and_then(|it| serde_json::from_slice(&it).ok()).unwrap_or_default()
}
