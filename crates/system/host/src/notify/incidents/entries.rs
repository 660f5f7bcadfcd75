//! The words of a message. The past comes from the [`Story`] of `systole incidents`, and the present from `systole status`.

use super::{Case, Condition, Entry, FAILURE, History, MAX_KEYS, MEMORY, Observed, Story, Trouble, is_task};

const NO_STORY: &str = "not known yet";
const SEE_INCIDENTS: &str = "'systole incidents' shows what has happened";

/// The task that is down while a roll has stopped.
pub const ROLL: &str = "cluster/roll";

impl Case<'_> {
    fn entry(&self, event: &str, summary: String, story: Story) -> Entry {
        let Observed { name, hosts, .. } = self.seen;
        let Story { cause, recovery, downtime, error, advice, .. } = story;
        let (service, event, nodes) = (name.clone(), event.to_owned(), hosts.clone());
        Entry { service, event, nodes, summary, cause, advice, recovery, downtime, error }
    }

    fn times(&self) -> String {
        match self.pending.interruptions {
            0 | 1 => String::new(),
            count => format!(" (it has failed {count} times since the last message)"),
        }
    }

    /// Adds what is wrong now, and what to do about it.
    fn with_present(&self, story: Option<Story>, needs_story: bool) -> Story {
        let cause = if needs_story { NO_STORY.to_owned() } else { String::new() };
        let mut story = story.unwrap_or(Story { cause, ..Story::default() });
        let present = self.seen.trouble.as_ref().or(self.fault_of_old_host());
        let is_told = |it: &Trouble| {
            story.cause.contains(&it.text) || it.key == FAILURE && story.cause.contains(" failed on ")
        };
        if let Some(it) = present.filter(|it| !is_told(it)) {
            let past = if story.cause.is_empty() { String::new() } else { format!("{}; now: ", story.cause) };
            story.cause = past + &it.text;
        }
        let failure = self.seen.failure.as_ref().filter(|it| it.at > self.record.known_until);
        story.advice = match (present, failure) {
            (Some(present), _) if present.advice.starts_with("pcs resource cleanup") => {
                format!("fix the cause, then run: {}", present.advice)
            }
            (Some(present), _) => present.advice.clone(),
            (None, Some(it)) => {
                format!(
                    "'systole incidents' shows why; after the repair, run 'pcs resource cleanup {}'",
                    it.resource
                )
            }
            (None, None) if story.advice.is_empty() => SEE_INCIDENTS.to_owned(),
            (None, None) => story.advice,
        };
        story
    }

    fn headline(&self, story: Option<&Story>) -> (&'static str, String) {
        let (Observed { name, condition, .. }, hosts) = (self.seen, self.seen.hosts.join(", "));
        let was_out = matches!(self.record.condition, Condition::Down | Condition::Unknown);
        let (event, what) = match condition {
            Condition::Down if name == ROLL => return ("down", "A roll has stopped".to_owned()),
            Condition::Down => ("down", "is down".to_owned()),
            Condition::Unknown => ("unknown", "may be down".to_owned()),
            _ if self.has_moved() => {
                ("moved", format!("has moved from {} to {hosts}", self.record.hosts.join(", ")))
            }
            _ if hosts.is_empty() => ("down", "has failed, and is now stopped on purpose".to_owned()),
            _ if was_out => ("up", format!("is up again on {hosts}")),
            _ if self.pending.interruptions > 0 => match story.is_some_and(|it| it.downtime.is_empty()) {
                // such as that of a standby
                true => ("restarted", format!("has had a failure, and runs on {hosts}")),
                false => ("restarted", format!("was interrupted, and runs again on {hosts}")),
            },
            Condition::NoFailover => ("no-failover", format!("runs on {hosts}")),
            _ => ("up", format!("is up on {hosts}")),
        };
        let caveat = if *condition == Condition::NoFailover { ", but cannot fail over" } else { "" };
        (event, format!("{name} {what}{caveat}{}", self.times()))
    }

    pub(super) fn announce(&mut self, history: &mut dyn History) -> Entry {
        let (seen, condition) = (self.seen, self.seen.condition);
        let untold = self.record.incident.as_ref().and_then(|it| it.untold_since);
        let since = untold.unwrap_or(self.since());
        let is_outage = self.is_interrupted() || condition == Condition::Down || untold.is_some();
        let needs_story = is_outage && !is_task(&seen.name);
        let own = needs_story.then(|| history.story(&seen.parts, &[], since)).flatten();
        let (event, summary) = self.headline(own.as_ref());
        // the loss of a standby's node blocks a failover, and for a moment the commits of a database
        let keys = [self.pending.fault.as_ref(), seen.trouble.as_ref().map(|it| &it.key)];
        let blamed = self.nodes.faults.iter().filter(|it| keys.contains(&Some(&it.1.key)));
        let blamed = Vec::from_iter(blamed.map(|it| it.0.clone()));
        let story = own.or_else(|| (!blamed.is_empty()).then(|| history.story(&[], &blamed, since))?);
        let is_untold = needs_story && story.as_ref().is_none_or(|it| it.is_open);
        let entry = self.entry(event, summary, self.with_present(story, needs_story && !seen.is_blocked));
        let (keys, sent) = ([Some(self.key()), self.key_of_move()], self.recent_messages());
        let left = self.record.hosts.first().filter(|_| self.has_moved()).cloned();
        let incident = self.record.incident.get_or_insert_default();
        incident.needs_end |= event != "restarted" || condition != Condition::Up;
        incident.untold_since = is_untold.then_some(since);
        (incident.sent, incident.last_sent, incident.left) =
            (sent + 1, self.now, left.or(incident.left.take()));
        for key in keys.into_iter().flatten() {
            if !incident.keys.contains(&key) && incident.keys.len() < MAX_KEYS {
                incident.keys.push(key);
            }
        }
        self.settle();
        entry
    }

    pub(super) fn close(&mut self, history: &mut dyn History) -> Option<Entry> {
        let (incident, now) = (self.record.incident.take()?, self.now);
        self.record.past.retain(|it| now - it.1 < MEMORY);
        self.record.past.extend(incident.keys.into_iter().take(1).map(|it| (it, now)));
        let (name, hosts) = (&self.seen.name, self.seen.hosts.join(", "));
        let state = match (hosts.is_empty(), self.seen.is_ready) {
            _ if name == ROLL => "the roll is no longer stopped".to_owned(),
            _ if is_task(name) => format!("{name} works again"),
            (true, _) => format!("{name} is stopped on purpose"),
            (false, true) => format!("{name} is up on {hosts}, and can fail over"),
            (false, false) => format!("{name} is up on {hosts}"),
        };
        let since = incident.untold_since.or(self.is_interrupted().then(|| self.since()));
        let story = since.and_then(|it| history.story(&self.seen.parts, &[], it));
        let is_worth_it = incident.needs_end || self.pending.interruptions > 0 || story.is_some();
        let story = Story { advice: String::new(), ..story.unwrap_or_default() };
        let entry = self.entry("resolved", format!("Resolved: {state}{}", self.times()), story);
        self.settle();
        is_worth_it.then_some(entry)
    }
}
