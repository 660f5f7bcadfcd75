//! What `systole incidents` tells about one service, shortened for a message.

use std::time::Duration;

use change::Configuration;
use client::Client;
use host::notify::incidents::{Origin, Story};
use view::incidents::{Context, Incident, Kind, Outage};

use super::plain;
use crate::clock;
use crate::past::Past;

/// So many steps of a recovery are told, and so many characters of a failed start's output: the last ones.
const MAX_STEPS: usize = 6;
const MAX_ERROR: usize = 600;

/// A node that is just rejoining may not answer for a while. This node's own record then has to do.
const OTHER_RECORDS: Duration = Duration::from_secs(3);

/// All incidents on record, oldest first. Their texts are masked.
pub(super) fn incidents(mut client: Client) -> Option<Vec<Incident>> {
    let cib = Configuration::new(xml::Document::parse(&client.cib(&api::CibQuery::default()).ok()?).ok()?);
    let context = Context {
        end_ms: clock::now_ms(),
        detection_ms: client.status().ok()?.failover.map(|it| it.token_ms + it.consensus_ms),
        changes: client.changes(&api::ChangesQuery::default()).unwrap_or_default().into(),
        ..Context::default()
    };
    client.set_timeout(OTHER_RECORDS);
    let own = || Some(super::connect()?.past_events().ok()?.0);
    let events = client.cluster_events().ok().map(|it| it.events).or_else(own)?;
    Some(Past::of_events_in(context, &events, Some(&cib.document)).incidents(&(0..=u64::MAX)))
}

/// The steps and causes of incidents begin with their subject.
fn is_about(text: &str, names: &[String]) -> bool {
    text.split(' ').next().is_some_and(|word| names.iter().any(|it| it == word))
}

fn origin(incident: &Incident) -> Origin {
    match incident.kind {
        _ if incident.failure || incident.steps.iter().any(|it| it.failure) => Origin::Unplanned,
        Kind::Change | Kind::Request | Kind::Shutdown => Origin::Request,
        Kind::Attribute if incident.cause.starts_with("the attribute standby ") => Origin::Request,
        Kind::Join => Origin::Join,
        _ => Origin::Unplanned,
    }
}

/// See [`host::notify::incidents::History::story`].
pub(super) fn of(all: &[Incident], resources: &[String], nodes: &[String], since_ms: u64) -> Option<Story> {
    let is_own =
        |it: &&Outage| resources.contains(&it.service) && it.ended_ms.is_none_or(|end| end > since_ms);
    let names_node = |it: &Incident| {
        matches!(it.kind, Kind::LostNode | Kind::Split | Kind::Fencing)
            && it.cause.split([' ', ',', ':']).any(|word| nodes.iter().any(|node| node == word))
    };
    let concerns = |it: &&Incident| {
        it.outages.iter().any(|it| is_own(&it))
            || it.failure && it.time_ms > since_ms && (is_about(&it.cause, resources) || names_node(it))
    };
    let own = Vec::from_iter(all.iter().filter(concerns));
    // a failure that has interrupted nothing, such as a standby's, is not the cause of a later outage
    let unplanned = || own.iter().filter(|it| origin(it) == Origin::Unplanned);
    let first = unplanned().find(|it| it.outages.iter().any(|it| is_own(&it)));
    let first = first.or(unplanned().next()).or(own.first())?;
    let later = own.iter().filter(|it| it.time_ms >= first.time_ms);
    // a planned outage counts only if the first failure has come during it
    let outages = own.iter().flat_map(|it| it.outages.iter().filter(is_own));
    let outages = Vec::from_iter(outages.filter(|it| it.ended_ms.is_none_or(|end| end >= first.time_ms)));
    let is_open = outages.iter().any(|it| it.ended_ms.is_none());
    let has_join = own.iter().any(|it| origin(it) == Origin::Join);
    Some(Story {
        origin: if origin(first) == Origin::Request && has_join { Origin::Join } else { origin(first) },
        cause: plain(&cause(first)),
        recovery: plain(&recovery(&own, first, resources, is_open)),
        downtime: downtime(&outages),
        error: later.rev().find_map(|it| start_error(it, resources)).unwrap_or_default(),
        advice: plain(first.prevention.first().map_or("", String::as_str)),
        is_open,
    })
}

/// With the request that the failed action has carried out, such as a change with a typo.
fn cause(incident: &Incident) -> String {
    let request = incident.steps.iter().find(|it| it.text.contains(" had followed from this: "));
    request.map_or_else(|| incident.cause.clone(), |it| format!("{}; {}", incident.cause, it.text))
}

/// The fencings, the further failures, and the promotion and start that have ended the outage.
fn recovery(own: &[&Incident], first: &Incident, resources: &[String], is_open: bool) -> String {
    let steps = own.iter().flat_map(|it| &it.steps).filter(|it| it.changes.is_empty());
    let later = own.iter().filter(|it| it.failure).map(|it| (it.time_ms, &*it.cause, true));
    let mut all = Vec::from_iter(steps.map(|it| (it.time_ms, &*it.text, it.failure)).chain(later));
    all.retain(|(time, text, _)| *time >= first.time_ms && !text.starts_with(&first.cause));
    all.sort_by_key(|it| it.0);
    let has_word = |text: &str, words: &[&str]| text.split(' ').take(2).any(|it| words.contains(&it));
    let last = |words| all.iter().rposition(|it| is_about(it.1, resources) && has_word(it.1, words));
    let ends = [last(&["promoted"]), last(&["started", "promoted"])];
    let mut told: Vec<&str> = Vec::new();
    for (index, (_, text, is_failure)) in all.into_iter().enumerate() {
        let is_own_failure =
            is_failure && (is_about(text, resources) || own.iter().any(|it| it.cause == text));
        let matters = is_own_failure
            || has_word(text, &["fenced", "fencing"])
            || !is_open && ends.contains(&Some(index));
        if matters && !told.iter().any(|it| text.starts_with(it) || it.starts_with(text)) {
            told.push(text);
        }
    }
    told[told.len().saturating_sub(MAX_STEPS)..].join("; ")
}

/// The resources of a service are down together, so the longest outage is that of its clients.
fn downtime(outages: &[&Outage]) -> String {
    let Some(longest) = outages.iter().max_by_key(|it| (it.ended_ms.is_none(), it.at_least_ms)) else {
        return String::new();
    };
    let length = match longest.ended_ms {
        None if !longest.length.starts_with("still down after") => "not over yet",
        _ => longest.length.strip_prefix("down for ").unwrap_or(&longest.length),
    };
    match outages.iter().filter(|it| it.service == longest.service).count() {
        1 => length.to_owned(),
        count => format!("{count} outages; the longest: {length}"),
    }
}

fn start_error(incident: &Incident, resources: &[String]) -> Option<String> {
    let mut texts = incident.steps.iter().map(|it| &it.text).chain([&incident.cause]);
    let failed = texts.find(|it| is_about(it, resources) && it.contains(" (start"))?;
    let is_meant = |id: &String| is_about(failed, &[cib::base_name(id).to_owned()]);
    let quote = incident.quotes.iter().rfind(|it| it.resource.as_ref().is_some_and(is_meant))?;
    // the first line is a title, unless it is the only one
    let lines = quote.text.split_once('\n').map_or(&*quote.text, |it| it.1);
    let text = Vec::from_iter(lines.lines().map(|it| plain(it.trim()))).join(" | ");
    let skipped = text.chars().count().saturating_sub(MAX_ERROR);
    let dots = if skipped > 0 { "..." } else { "" };
    Some(format!("{dots}{}", String::from_iter(text.chars().skip(skipped))))
}

#[cfg(test)]
mod tests {
    use api::events::from_text;

    use super::*;

    /// `start web n1` is short for the result of that operation. The service consists of `web`.
    fn story(journal: &str, since_ms: u64) -> Option<Story> {
        let expand = |line: &str| match Vec::from_iter(line.split_whitespace())[..] {
            [time, action @ ("start" | "stop" | "promote" | "monitor"), id, node, ref more @ ..] => {
                format!(
                    "{time} operation_done action={action} resource={id} node={node} {}\n",
                    more.join(" ")
                )
            }
            _ => format!("{line}\n"),
        };
        let events = from_text(&String::from_iter(journal.lines().map(expand)));
        let all = Past::of_events(events, None, 900_000).incidents(&(0..=u64::MAX));
        of(&all, &["web".to_owned()], &[], since_ms)
    }

    const LOSS: &str = "1 start web node2
        1000 view lost=node2
        1100 fence_started target=node2 client=systole
        4000 fence_done target=node2 devices=pdu
        6000 start web node1";

    #[test]
    fn a_lost_host_is_the_cause_until_a_message_has_covered_it() {
        let told = story(LOSS, 0).unwrap();
        assert_eq!((told.origin, &*told.cause, told.is_open), (Origin::Unplanned, "node2 was lost", false));
        assert!(told.recovery.starts_with("node2 fenced by pdu"), "{told:?}");
        assert!(
            told.recovery.ends_with("; web started on node1") && told.downtime.contains("2.0 s"),
            "{told:?}"
        );
        assert!(story(LOSS, 7000).is_none());
    }

    #[test]
    fn the_failure_of_a_standby_is_not_the_cause_of_a_later_outage() {
        let standby = "1 start web node1
            2 start web node2
            3 promote web node2
            500 monitor web node1 interval=1000 failed=true
            600 stop web node1";
        assert!(story(standby, 0).unwrap().cause.starts_with("web failed on node1"));
        let loss = LOSS.split_once('\n').unwrap().1;
        let told = story(&format!("{standby}\n{loss}\n7000 promote web node1"), 0).unwrap();
        assert_eq!(told.cause, "node2 was lost");
        let told = story(&format!("{standby}\n{loss}\n7000 promote web node1\n8000 start web node2"), 0);
        assert!(told.unwrap().recovery.contains("web promoted on node1"));
    }

    #[test]
    fn the_cause_of_a_second_outage_is_told_too() {
        let crash = "1 start web node2
            500 monitor web node2 interval=1000 failed=true
            600 stop web node2
            700 start web node2
            800 settled";
        let told = story(&format!("{crash}\n{}", LOSS.split_once('\n').unwrap().1), 0).unwrap();
        assert!(
            told.cause.starts_with("web failed") && told.recovery.starts_with("node2 was lost; "),
            "{told:?}"
        );
    }

    #[test]
    fn the_failure_of_another_service_is_no_cause() {
        let failure = "1 start web node1\n2 start db node1\n9000 monitor db node1 interval=1000 failed=true";
        assert!(story(failure, 0).is_none());
    }

    #[test]
    fn a_failed_start_has_the_last_of_its_output() {
        let failure =
            Incident { cause: "web failed on n1 (start: failed)".to_owned(), ..Incident::default() };
        let of = |text: String| {
            let quote =
                view::incidents::record::Quote { resource: Some("web".into()), text, ..Default::default() };
            start_error(&Incident { quotes: vec![quote], ..failure.clone() }, &["web".to_owned()]).unwrap()
        };
        assert_eq!(of("its log:\n  no port\n  exit 1".to_owned()), "no port | exit 1");
        assert_eq!(of(format!("its log:\n{}", "ü".repeat(700))), format!("...{}", "ü".repeat(MAX_ERROR)));
    }
}
