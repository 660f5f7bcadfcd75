//! The body that each kind of receiver accepts.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::url::Url;
use crate::notify::Message;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Format {
    Json,
    Slack,
    Mattermost,
    Teams,
    Discord,
    GoogleChat,
}

const OMISSION: &str = "...\n'systole status' shows the rest.";

impl Format {
    /// In the order of the variants.
    pub const NAMES: [&str; 6] = ["json", "slack", "mattermost", "teams", "discord", "google-chat"];

    pub fn named(name: &str) -> Option<Format> {
        serde_json::from_value(name.into()).ok()
    }

    pub fn name(self) -> &'static str {
        Format::NAMES[self as usize]
    }

    /// By the vendors' own host names.
    pub(super) fn of(url: &Url) -> Format {
        let host = format!(".{}", url.host.trim_end_matches('.'));
        let is_in = |domains: &[&str]| domains.iter().any(|it| host.ends_with(&format!(".{it}")));
        let path = url.path.split('?').next().unwrap_or_default().trim_end_matches('/');
        // Slack's workflows take flat variables, and Discord has a second endpoint that takes `text`
        if is_in(&["hooks.slack.com", "hooks.slack-gov.com"])
            && !path.starts_with("/triggers/")
            && !path.starts_with("/workflows/")
        {
            Format::Slack
        } else if is_in(&["discord.com", "discordapp.com"]) && !path.ends_with("/slack") {
            Format::Discord
        } else if is_in(&["webhook.office.com", "api.powerplatform.com", "logic.azure.com"]) {
            Format::Teams
        } else if is_in(&["chat.googleapis.com"]) {
            Format::GoogleChat
        } else if is_in(&["cloud.mattermost.com"]) {
            Format::Mattermost
        } else {
            Format::Json
        }
    }

    /// The lengths are the vendors' limits, or below them.
    pub(super) fn body(self, message: &Message) -> Value {
        let (title, text) = (inert(&message.subject()), inert(&message.text()));
        // nothing in a code block is markup
        let block = |limit: usize| format!("```\n{}\n```", shortened(&text.replace('`', "'"), limit - 8));
        match self {
            Format::Json => {
                let Message { id, cluster, node, entries, .. } = message;
                json!({
                    "text": text, "title": title, "event": entries.first().map(|it| &it.event), "id": id,
                    "time": message.time(), "cluster": cluster, "node": node, "services": entries,
                })
            }
            Format::Slack => {
                let plain = json!({ "type": "plain_text", "text": shortened(&text, 3000), "emoji": false });
                let title =
                    shortened(&title, 500).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
                json!({ "text": title, "blocks": [{ "type": "section", "text": plain }] })
            }
            Format::Mattermost | Format::GoogleChat => json!({ "text": block(4000) }),
            Format::Discord => json!({ "content": block(2000), "allowed_mentions": { "parse": [] } }),
            Format::Teams => {
                // unlike a TextBlock, a TextRun has no Markdown
                let line = |text| json!({ "type": "RichTextBlock", "inlines": [{ "type": "TextRun", "text": text }] });
                let text = shortened(&text, 4000);
                let card = json!({
                    "$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard",
                    "version": "1.2", "body": Vec::from_iter(text.lines().filter(|it| !it.is_empty()).map(line)),
                });
                let attachment = json!({ "contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": null, "content": card });
                json!({ "type": "message", "attachments": [attachment] })
            }
        }
    }
}

/// Breaks the syntax of mentions and links, visibly. A unit such as `postgresql@15-main` stays as it is.
fn inert(text: &str) -> String {
    let mut result = String::new();
    for (index, it) in text.char_indices() {
        let (before, after) = (&text[..index], &text[index + it.len_utf8()..]);
        let is_www =
            || before.get(index.saturating_sub(3)..).is_some_and(|it| it.eq_ignore_ascii_case("www"));
        match it {
            '<' if !after.starts_with(' ') => result.push('‹'),
            '@' if !before.ends_with(|it: char| it.is_ascii_alphanumeric()) => result.push('＠'),
            '(' if before.ends_with(']') => result.push_str(" ("),
            ':' if after.starts_with("//") => result.push_str("[:]"),
            '.' if is_www() => result.push_str("[.]"),
            _ => result.push(it),
        }
    }
    result
}

/// At most so many bytes.
fn shortened(text: &str, limit: usize) -> String {
    if text.len() <= limit {
        return text.to_owned();
    }
    let end = (0..=limit - OMISSION.len()).rfind(|it| text.is_char_boundary(*it)).unwrap_or(0);
    format!("{}{OMISSION}", &text[..end])
}
