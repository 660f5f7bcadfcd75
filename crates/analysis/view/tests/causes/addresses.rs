//! The address of a replicated database, after an administrator has changed what it belongs to.

use view::findings::Problem;
use view::health::{Health, Level, State};
use view::why::{Facts, Readiness};

use crate::cluster::{Case, dummy, meta};
use crate::health::running;

/// A healthy pair whose address runs, or does not. `change` gets the address's XML, and returns what replaces it.
fn pair(has_address: bool, change: impl Fn(&str) -> String) -> (Health, Vec<Problem>) {
    assess(&pair_text(has_address, change))
}

fn pair_text(has_address: bool, change: impl Fn(&str) -> String) -> String {
    let mut text = include_str!("../../../../dev/test-data/reference/database-pair-port-blocked.xml")
        .replace("commits=blocked", "commits=replicated")
        .replace("waiting votes stands-alone", "streaming votes stands-alone");
    let mut replace = |from: &str, to: &str, change: &dyn Fn(&str) -> String| {
        let start = text.find(from).unwrap();
        let range = start..start + text[start..].find(to).unwrap() + to.len();
        let changed = change(&text[range.clone()]);
        text.replace_range(range, &changed);
    };
    replace(r#"<primitive id="postgresql-address""#, "</primitive>", &change);
    if !has_address {
        replace(r#"<lrm_resource id="postgresql-address""#, "</lrm_resource>", &|_| String::new());
    }
    text
}

fn assess(text: &str) -> (Health, Vec<Problem>) {
    let document = xml::Document::parse(text).unwrap();
    let (cib, now) = (&cib::Cib::from_document(&document).0, cib::iso8601::Zone::UTC.at(0).into());
    let health = view::health::assess(cib, now, &Facts::default());
    let configuration = &change::Configuration::new(document);
    let cluster = view::findings::Cluster { configuration, cib, health: &health, now, has_status: true };
    let problems = view::findings::problems(cluster);
    (health, problems)
}

fn stopped(id: &str) -> String {
    meta(id, &[("target-role", "Stopped")])
}

fn warning(problems: &[Problem]) -> Option<&view::findings::Finding> {
    problems.iter().map(|it| &it.root).find(|it| it.number == 82)
}

#[test]
fn a_database_is_not_ok_while_its_address_is_stopped_with_another_service() {
    let (cache, stopped_cache) = (dummy("cache", ""), dummy("cache", &stopped("cache")));
    // the group is disabled, or a member before the address
    for (before, after) in [(stopped("shared"), &*cache), (stopped_cache, "")] {
        let (health, problems) =
            pair(false, |it| format!(r#"<group id="shared">{before}{it}{after}</group>"#));
        assert_eq!(health.service("postgresql").unwrap().state, State::Up);
        assert!(health.level() >= Level::Warning, "{}", health.verdict());
        let found = warning(&problems).unwrap();
        assert_eq!(
            found.what,
            "clients cannot reach postgresql through postgresql-address, which is stopped in shared"
        );
        assert_eq!(found.resources, ["postgresql"]);
    }
}

#[test]
fn there_is_no_such_warning_while_the_address_runs_or_is_shown_with_its_database() {
    let stopped_cache = dummy("cache", &stopped("cache"));
    for (has_address, group) in [(true, stopped_cache), (false, stopped("shared")), (false, String::new())] {
        let (health, problems) = pair(has_address, |it| format!(r#"<group id="shared">{it}{group}</group>"#));
        assert_eq!(health.service("postgresql-address").unwrap().is_up(), has_address);
        assert_eq!(warning(&problems), None, "{group}");
    }
}

#[test]
fn the_preview_of_a_switchover_does_not_move_the_primary_and_its_address_back() {
    use change::moves::{Way, Wish};
    let document = xml::Document::parse(&pair_text(true, str::to_owned)).unwrap();
    let (health, _) = assess(&document.to_string());
    let database = health.service("postgresql").unwrap().database.as_ref().unwrap();
    let (old, new) = (&database.primary().unwrap().node, &database.standbys().next().unwrap().node);
    for (way, node) in [(Way::Prefer, new), (Way::Ban, old)] {
        let mut trial = view::preview::Trial::new(document.clone(), cib::iso8601::Zone::UTC.at(0).into());
        let mut configuration = change::Configuration::new(document.clone());
        Wish {
            way,
            resource: "postgresql-clone".to_owned(),
            node: node.clone(),
            promoted: true,
            until: None,
        }
        .write_temporary(&mut configuration);
        trial.replace(configuration.document);
        let text = view::preview::text(&trial.finish());
        assert!(text.contains(&format!("it is promoted on {new} instead of {old}")), "{text}");
        assert!(text.contains(&format!("postgresql-address moves from {old} to {new}")), "{text}");
    }
}

/// `systole database remove` leaves the address like this, with the rule for its link.
#[test]
fn only_constraints_with_exclusive_discovery_allow_a_node() {
    let on = |node: &str, score: &str, discovery: &str| {
        format!(
            r#"<rsc_location id="on-{node}" rsc="A" node="{node}" score="{score}" resource-discovery="{discovery}"/>"#
        )
    };
    let rule = r#"<rsc_location id="link" rsc="A"><rule id="link-rule" score="50000">
        <expression id="link-unset" attribute="link" operation="not_defined"/></rule></rsc_location>"#;
    for (other, is_bound) in [
        (rule.to_owned(), true),
        (on("node2", "100", "always"), true),
        (on("node2", "0", "never"), true),
        (on("node2", "0", "exclusive") + rule, false),
    ] {
        let health = Case { constraints: on("node1", "0", "exclusive") + &other, ..running() }.health();
        let service = health.service("A").unwrap();
        assert_eq!(service.bound_to.as_deref(), is_bound.then_some("node1"), "{other}");
        assert_eq!(service.failover == Readiness::Ready, !is_bound, "{other}");
        assert_eq!(health.level(), Level::Ok, "{other}");
    }
}

#[test]
fn a_database_cannot_fail_over_while_its_address_is_tied_to_one_node() {
    let whole = pair_text(true, str::to_owned);
    // an abandoned removal has deleted the colocation
    let loose = Vec::from_iter(whole.lines().filter(|it| !it.contains("<rsc_colocation"))).join("\n");
    for text in [whole, loose] {
        for tie in
            [r#"node="node1" score="0" resource-discovery="exclusive""#, r#"node="node2" score="-INFINITY""#]
        {
            let location =
                format!(r#"<rsc_location id="tie" rsc="postgresql-address" {tie}/></constraints>"#);
            let (health, _) = assess(&text.replace("</constraints>", &location));
            let address = health.service("postgresql-address").unwrap();
            assert!(matches!(address.failover, Readiness::Blocked(_)), "{tie}: {:?}", address.failover);
            assert_eq!(health.can_fail_over(), Some(false), "{tie}");
        }
    }
}
