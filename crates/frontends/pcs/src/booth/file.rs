//! The configuration file of booth: peers, and tickets with their options (rule 5d.7).

use change::Pair;

/// Options of the whole file, which no ticket has.
const GLOBAL: [&str; 13] = [
    "arbitrator",
    "arbitrator-group",
    "arbitrator-user",
    "authfile",
    "debug",
    "maxtimeskew",
    "name",
    "port",
    "site",
    "site-group",
    "site-user",
    "ticket",
    "transport",
];

/// Options of a ticket.
pub const OF_TICKET: [&str; 9] = [
    "acquire-after",
    "attr-prereq",
    "before-acquire-handler",
    "expire",
    "mode",
    "renewal-freq",
    "retries",
    "timeout",
    "weights",
];

pub fn is_global(name: &str) -> bool {
    GLOBAL.contains(&name)
}

/// A new file.
pub fn new(key: &str, sites: &[String], arbitrators: &[String]) -> String {
    let sites = sites.iter().map(|site| format!("site = {site}\n"));
    let arbitrators = arbitrators.iter().map(|arbitrator| format!("arbitrator = {arbitrator}\n"));
    std::iter::once(format!("authfile = {key}\n")).chain(sites).chain(arbitrators).collect()
}

/// The ticket that a line begins.
fn ticket_of(line: &str) -> Option<&str> {
    let (name, value) = line.split_once('=')?;
    (name.trim() == "ticket").then(|| value.trim().trim_matches('"'))
}

pub fn has_ticket(text: &str, ticket: &str) -> bool {
    text.lines().filter_map(ticket_of).any(|known| known == ticket)
}

pub fn with_ticket(text: &str, ticket: &str, options: &[Pair]) -> String {
    let end = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
    let options: String = options.iter().map(|(name, value)| format!("  {name} = {value}\n")).collect();
    format!("{text}{end}ticket = \"{ticket}\"\n{options}")
}

/// What stands below a ticket goes with it.
pub fn without_ticket(text: &str, ticket: &str) -> String {
    let mut is_its = false;
    let mut kept = String::new();
    for line in text.lines() {
        is_its = ticket_of(line).map_or(is_its, |known| known == ticket);
        if !is_its {
            kept.push_str(line);
            kept.push('\n');
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tickets_come_and_go_with_their_options() {
        let plain = new("k", &["192.0.2.1".to_owned(), "192.0.2.2".to_owned()], &["192.0.2.3".to_owned()]);
        assert_eq!(plain, "authfile = k\nsite = 192.0.2.1\nsite = 192.0.2.2\narbitrator = 192.0.2.3\n");
        let one = with_ticket(&plain, "A", &[("expire".to_owned(), "30".to_owned())]);
        assert!(one.ends_with("ticket = \"A\"\n  expire = 30\n"));
        let two = with_ticket(&one, "B", &[]);
        assert!(has_ticket(&two, "A") && !has_ticket(&two, "C"));
        assert_eq!(without_ticket(&two, "A"), with_ticket(&plain, "B", &[]));
    }
}
