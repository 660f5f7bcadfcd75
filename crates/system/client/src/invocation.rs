//! Tells the history which writes belong to one command, and whether an agent runs it.

use std::sync::{Mutex, PoisonError};
use std::time::{SystemTime, UNIX_EPOCH};

const VARIABLE: &str = "SYSTOLE_INVOCATION";

static CURRENT: Mutex<Option<String>> = Mutex::new(None);

/// The writes from now on are one entry of the history. Servers never call this, so each of their writes is an entry.
pub fn begin() {
    let id = std::env::var(VARIABLE).unwrap_or_else(|_| new_id());
    *CURRENT.lock().unwrap_or_else(PoisonError::into_inner) = Some(id);
    crate::unstored::reset();
}

pub(crate) fn new_id() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
    format!("{:x}-{now:x}", std::process::id())
}

/// Makes a child process a part of the present command.
pub fn share(child: &mut std::process::Command) {
    child.envs(current().map(|id| (VARIABLE, id)));
}

fn current() -> Option<String> {
    CURRENT.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

/// The agent or hook that runs this process, named so that it fits in a sentence.
pub fn agent() -> Option<String> {
    let variable = |name| std::env::var(name).ok().filter(|it| !it.is_empty());
    let resource = variable("OCF_RESOURCE_INSTANCE").map(|id| format!("the agent of {id}"));
    let drbd = || variable("DRBD_RESOURCE").map(|_| api::DRBD_HANDLER.to_owned());
    resource.or_else(|| variable("CRM_alert_kind").map(|_| "an alert agent".to_owned())).or_else(drbd)
}

/// The name and value of the header for a write. `own` is the id of a connection that combines its writes.
pub(crate) fn header(own: Option<String>) -> Option<(&'static str, String)> {
    match agent() {
        Some(agent) => Some((api::AGENT_HEADER, api::encoded(&agent))),
        None => Some((api::INVOCATION_HEADER, api::encoded(&current().or(own)?))),
    }
}
