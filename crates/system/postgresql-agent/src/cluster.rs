//! What the agent tells the cluster manager, and asks of it.

use std::io;
use std::thread;
use std::time::Duration;

use postgresql_types::{Report, attribute};
use xml::{Document, Element};

use crate::instance::Instance;
use crate::notes::Volatile;
use crate::process::{self, as_root, seconds};

/// An attribute that has not changed is written again after this time, in case somebody has deleted it.
const REFRESH: Duration = seconds(60);

const TIMEOUT: Duration = seconds(5);

/// How the cluster shows another member.
#[derive(Debug, PartialEq, Eq)]
pub enum Shown {
    /// Its node has left, or was fenced.
    Gone,
    Reports(Report),
    Unknown,
}

fn attrd_updater(name: &str, words: &[&str]) -> io::Result<String> {
    process::text(as_root("attrd_updater").args(["-n", name]).args(words), TIMEOUT)
}

impl Instance {
    fn attributes(&self) -> [(Volatile, String); 2] {
        let resource = &self.database.resource;
        [(Volatile::Score, format!("master-{resource}")), (Volatile::Report, attribute(resource))]
    }

    /// Without a score, this member is not promoted. A cluster manager that is restarting gets both at the next call.
    pub fn publish(&self, report: &Report, score: Option<i32>) {
        let [(note, name), _] = self.attributes();
        let score = self.score_with_flaws(report, score);
        let score = score.map_or_else(|| "-INFINITY".to_owned(), |it| it.to_string());
        thread::scope(|scope| {
            scope.spawn(|| self.write_attribute(note, &name, &score));
            self.publish_report(report);
        });
    }

    /// Leaves the score as it is.
    pub fn publish_report(&self, report: &Report) {
        let report = &self.with_flaws(report);
        let ([_, (note, name)], text) = (self.attributes(), report.to_string());
        if report.problem.is_some() && self.volatile.get(note).as_ref() != Some(&text) {
            self.log(&text);
        }
        self.write_attribute(note, &name, &text);
    }

    fn write_attribute(&self, note: Volatile, name: &str, value: &str) {
        let is_fresh = self.volatile.age(note).is_some_and(|it| it < REFRESH);
        if (!is_fresh || self.volatile.get(note).as_deref() != Some(value))
            && self.volatile.clear(note).is_ok()
        {
            let _ = attrd_updater(name, &["-U", value]).and_then(|_| self.volatile.set(note, value));
        }
    }

    /// The cluster deletes a node's attributes when the node leaves.
    pub fn is_published(&self) -> bool {
        let said = attrd_updater(&attribute(&self.database.resource), &["-Q"]);
        said.is_ok_and(|it| it.contains("value=\"") && !it.contains("value=\"\""))
    }

    pub fn forget_published(&self) -> io::Result<()> {
        self.attributes().into_iter().try_for_each(|it| self.volatile.clear(it.0))
    }

    /// The cluster manager may not be running.
    pub fn unpublish(&self) -> io::Result<()> {
        self.attributes().into_iter().for_each(|it| drop(attrd_updater(&it.1, &["-D"])));
        self.forget_published()
    }

    fn look<T>(&self, read: impl Fn(Element<'_>) -> T) -> Option<T> {
        let text = process::text(as_root("crm_mon").args(["--output-as=xml", "--inactive"]), TIMEOUT).ok()?;
        Some(read(Document::parse(&text).ok()?.root_element()))
    }

    /// Repairs pause while it is not, and while the cluster manager does not answer.
    pub fn is_managed(&self) -> bool {
        self.look(|status| is_managed(status, &self.database.resource, &self.name)).unwrap_or(false)
    }

    pub fn shown(&self, member: &str) -> Shown {
        self.look(|status| shown(status, &self.database.resource, member)).unwrap_or(Shown::Unknown)
    }
}

fn is(element: Element<'_>, name: &str) -> bool {
    element.attr(name) == Some("true")
}

fn node<'s>(section: Option<Element<'s>>, name: &str) -> Option<Element<'s>> {
    section?.children_named("node").find(|it| it.attr("name").is_some_and(|it| it.eq_ignore_ascii_case(name)))
}

fn instances<'s>(status: Element<'s>, resource: &'s str) -> impl Iterator<Item = Element<'s>> {
    let all = status.child("resources").into_iter().flat_map(Element::descendants);
    all.filter(move |it| {
        it.name() == "resource" && it.attr("id").and_then(|it| it.split(':').next()) == Some(resource)
    })
}

fn is_managed(status: Element<'_>, resource: &str, member: &str) -> bool {
    let mut here = instances(status, resource).filter(|it| node(Some(*it), member).is_some());
    here.all(|it| is(it, "managed"))
        && instances(status, resource).any(|it| is(it, "managed"))
        && node(status.child("nodes"), member).is_some_and(|it| !is(it, "maintenance"))
}

fn shown(status: Element<'_>, resource: &str, member: &str) -> Shown {
    let dc = status.child("summary").and_then(|it| it.child("current_dc"));
    // A node that has left in order is pending for as long as its Corosync runs. It is expected up only after its next join.
    let is_joining = |it: Element<'_>| is(it, "pending") && it.attr("expected_up") != Some("false");
    let state = node(status.child("nodes"), member).filter(|it| !is(*it, "unclean") && !is_joining(*it));
    let Some(state) = state.filter(|_| dc.is_some_and(|it| is(it, "present") && is(it, "with_quorum")))
    else {
        return Shown::Unknown;
    };
    if is(state, "online") && !is(state, "pending") {
        let mut attributes =
            node(status.child("node_attributes"), member).into_iter().flat_map(Element::children);
        let value = attributes
            .find(|it| it.attr("name") == Some(&attribute(resource)))
            .and_then(|it| it.attr("value"));
        return value.and_then(Report::parse).map_or(Shown::Unknown, Shown::Reports);
    }
    // in maintenance, a node leaves without stopping its server
    let is_stopped = instances(status, resource).all(|it| node(Some(it), member).is_none());
    if is_stopped && is_managed(status, resource, member) { Shown::Gone } else { Shown::Unknown }
}

#[cfg(test)]
mod tests {
    use super::*;
    use postgresql_types::State;

    const STATUS: &str = r#"<pacemaker-result><summary><current_dc present="true" with_quorum="true"/></summary>
        <nodes><node name="a" online="true"/><node name="b" online="false" unclean="false" maintenance="false"/></nodes>
        <resources><clone id="db-clone"><resource id="db" managed="true"><node name="a"/></resource><resource id="db" managed="true"/></clone></resources>
        <node_attributes><node name="b"><attribute name="postgresql-db" value="copying"/></node></node_attributes></pacemaker-result>"#;

    fn partner(old: &str, new: &str) -> Shown {
        assert!(STATUS.contains(old));
        shown(Document::parse(&STATUS.replace(old, new)).unwrap().root_element(), "db", "b")
    }

    #[test]
    fn a_member_is_gone_only_if_the_cluster_knows_that_it_has_stopped() {
        assert_eq!(partner("", ""), Shown::Gone);
        assert_eq!(
            partner(r#"online="false""#, r#"online="true" pending="true" expected_up="false""#),
            Shown::Gone
        );
        assert_eq!(
            partner(r#"online="false""#, r#"online="true""#),
            Shown::Reports(Report::new(State::Copying))
        );
        for (old, new) in [
            (r#"unclean="false""#, r#"unclean="true""#),
            (r#"online="false""#, r#"online="true" pending="true" expected_up="true""#),
            (r#"online="false""#, r#"online="true" pending="true""#),
            (r#"maintenance="false""#, r#"maintenance="true""#),
            (r#"with_quorum="true""#, r#"with_quorum="false""#),
            (r#"managed="true""#, r#"managed="false""#),
            (r#"<node name="a"/>"#, r#"<node name="b"/>"#),
            (r#"name="b" online"#, r#"name="c" online"#),
        ] {
            assert_eq!(partner(old, new), Shown::Unknown, "{new}");
        }
    }
}
