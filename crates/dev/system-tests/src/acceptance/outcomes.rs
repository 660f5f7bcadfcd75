//! Whether a phase has ended as its row says.

use grader::{Check, Kind, Service, Span, Truth};
use serde_json::Value;

use super::table::{Outcome, Role, Term};

/// The resources of `service add`.
pub const SERVER: &str = "Website";
pub const ADDRESS: &str = "Website-address";

/// The client counts as served if its last answer is not older, in milliseconds.
const FRESH: u64 = 1500;

/// The nodes when a row began, the active one first.
pub struct Roles(pub Vec<String>);

impl Roles {
    pub fn nodes(&self, role: Role) -> &[String] {
        match role {
            Role::Active => &self.0[..1],
            Role::Standby => &self.0[1..2],
            Role::Third => &self.0[2..3],
            Role::Standbys => &self.0[1..],
            Role::All => &self.0,
        }
    }
}

/// What is known about a phase so far.
pub struct Evidence<'a> {
    pub truth: &'a Truth,
    pub roles: &'a Roles,
    pub period: Span,
    pub last_answer: Option<u64>,
    /// `status --json` of a node.
    pub status: &'a dyn Fn(&str) -> Value,
}

impl Evidence<'_> {
    /// The check that judges an outcome, and what is wrong, if anything.
    pub fn judge(&self, outcome: &Outcome) -> (Check, Option<String>) {
        let copies = self.truth.service(SERVER).into_iter().flat_map(Service::serving);
        let hosts = Vec::from_iter(copies.filter(|it| it.span.overlaps(self.period)).map(|it| &*it.host));
        let fault = match outcome {
            Outcome::Served => self
                .last_answer
                .is_none_or(|it| it + FRESH < self.period.until)
                .then(|| "the client is not served".to_owned()),
            Outcome::Undisturbed => {
                let runs = self.truth.service(SERVER).is_some_and(|it| it.down(self.period).is_empty());
                (!runs || hosts.len() != 1).then(|| format!("the server was stopped; it ran on {hosts:?}"))
            }
            Outcome::Moves(least, most) => {
                let moves = hosts.windows(2).filter(|it| it[0] != it[1]).count();
                (!(least..=most).contains(&&moves))
                    .then(|| format!("the server moved {moves} times: {hosts:?}"))
            }
            Outcome::Fenced => {
                let fencings = self.truth.faults.iter().filter(|it| it.kind == Kind::Fenced);
                let count = fencings.filter(|it| self.period.contains(it.span.from)).count();
                (count != 1).then(|| format!("there were {count} fencings instead of one"))
            }
            Outcome::Says(role, terms) => {
                let fault = self.roles.nodes(*role).iter().find_map(|node| self.lacks_cause(node, terms));
                return (Check::UnnamedCause, fault);
            }
            Outcome::Word(_) | Outcome::Silent | Outcome::Reported(_) => {
                Some("only a site has this outcome".to_owned())
            }
        };
        (Check::WrongOutcome, fault)
    }

    fn lacks_cause(&self, node: &str, terms: &[Term]) -> Option<String> {
        let status = (self.status)(node);
        let has = |text: &str, term: &Term| match term {
            Term::Node(role) => self.roles.nodes(*role).iter().any(|it| text.contains(it)),
            Term::AnyOf(words) => words.iter().any(|it| text.contains(it)),
        };
        let is_named = findings(&status).any(|text| terms.iter().all(|it| has(&text, it)));
        (!is_named || status["level"] == "ok")
            .then(|| format!("status on {node} lacks {terms:?}: {}", status["verdict"]))
    }
}

/// The verdict, and each problem of the screen with its nodes and details, in lower case. Advice does not count.
fn findings(status: &Value) -> impl Iterator<Item = String> {
    let problems = status["root_causes"].as_array().into_iter().flatten();
    let problems = problems.map(|it| format!("{} {} {}", it["text"], it["nodes"], it["details"]));
    problems.chain([status["verdict"].to_string()]).map(|it| it.to_lowercase())
}

#[cfg(test)]
mod tests {
    use grader::{Copy, Fault};
    use serde_json::json;

    use super::*;
    use crate::acceptance::table;

    /// From 10 s to 60 s. The server ran on these hosts, for 20 s each.
    fn holds(outcomes: &str, hosts: &[&str], last_answer: u64, status: &Value) -> bool {
        let copy = |(host, number): (&&str, u64)| {
            let until = if number + 1 == hosts.len() as u64 { Span::OPEN } else { number * 20_000 + 19_000 };
            Copy { host: (*host).to_owned(), span: Span::new(number * 20_000, until), is_replica: false }
        };
        let copies = hosts.iter().zip(0..).map(copy).collect();
        let fenced = |host: &&str| Fault {
            kind: Kind::Fenced,
            node: Some((*host).to_owned()),
            service: None,
            span: Span::since(19_000),
        };
        let truth = Truth {
            nodes: Vec::new(),
            services: vec![Service { id: SERVER.to_owned(), copies, ..Service::default() }],
            faults: hosts[1..].iter().map(fenced).collect(),
        };
        let evidence = Evidence {
            truth: &truth,
            roles: &Roles(vec!["n1".to_owned(), "n2".to_owned()]),
            period: Span::new(10_000, 60_000),
            last_answer: Some(last_answer),
            status: &|_| status.clone(),
        };
        let groups = table::parse(&format!("test t two\nr | undo | {outcomes}")).unwrap();
        groups[0].rows[0].phases[0].outcomes.iter().all(|it| evidence.judge(it).1.is_none())
    }

    #[test]
    fn each_outcome_of_the_server_can_fail() {
        let histories = [&["n1"][..], &["n1", "n1"], &["n1", "n2"], &["n1", "n2", "n1"]];
        for (outcome, expected) in [
            ("stays", [true, false, false, false]),
            ("same host", [true, true, false, false]),
            ("moves", [false, false, true, false]),
            ("moves at most once", [true, true, true, false]),
            ("served; one fenced", [false, true, true, false]),
        ] {
            assert_eq!(histories.map(|it| holds(outcome, it, 60_000, &Value::Null)), expected, "{outcome}");
            assert!(histories.iter().all(|it| !holds(outcome, it, 50_000, &Value::Null)), "{outcome}");
        }
    }

    #[test]
    fn one_finding_must_name_both_the_cause_and_the_node() {
        let says = |level: &str, causes: Value| {
            let status = json!({ "level": level, "root_causes": causes });
            holds("active says standby, carrier/link", &["n1"], 0, &status)
        };
        let right = json!([{ "text": "No carrier", "nodes": ["n2"] }]);
        assert!(says("warning", right.clone()) && !says("ok", right));
        assert!(!says("warning", json!([{ "text": "no carrier on n1" }, { "text": "n2 is slow" }])));
        assert!(!says("warning", json!([{ "text": "n2 is slow", "command": "check its link" }])));
    }
}
