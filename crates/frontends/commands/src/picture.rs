//! One look at the cluster: everything that a status display may show.

use change::Configuration;
use view::status::Status;
use view::status::fencing::FenceEvent;
use view::status::filter::{Filter, Shown};
use view::status::history::NodeHistory;
use view::status::html::{self, Page};
use view::status::monitor::{self, Facts, FailCount, Sections, Sources};
use view::status::xml::{self, Input};

use crate::clock::{ctime, universal_time};
use crate::fencing::history::fence_event;
use crate::outlook::Outlook;
use crate::status::facts;
use crate::{Problem, Session};

/// What `--node` and `--resource` ask for: names or tags.
#[derive(Clone, Default)]
pub struct Asked {
    pub node: Option<String>,
    pub resource: Option<String>,
}

/// The state at one moment.
pub struct Picture {
    status: Status,
    facts: Facts,
    fail_counts: Vec<FailCount>,
    history: Vec<NodeHistory>,
    /// Known only from a live cluster.
    fencing: Option<Vec<FenceEvent>>,
    /// What is to be told beside it, on standard error.
    pub remark: Option<&'static str>,
}

impl Picture {
    pub fn take(session: &mut Session, asked: &Asked) -> Result<Picture, Problem> {
        let document = session.cib()?;
        let live = if session.is_live() { session.client()?.status().ok() } else { None };
        let host = live.as_ref().map(|status| status.node.clone());
        let (outlook, history) = Outlook::with_history(&document);
        let mut facts = facts(&Configuration::new(document.clone()), host);
        facts.is_live = live.is_some();
        let in_seconds = |it: &api::Fencing| fence_event(it, it.at.saturating_mul(1000));
        let fencing = live.map(|status| status.fencing.iter().map(in_seconds).collect());
        let mut picture = Picture {
            status: outlook.status,
            facts,
            fail_counts: outlook.fail_counts,
            history,
            fencing,
            remark: crate::files::unchecked(&document),
        };
        picture.filter(&document, asked);
        Ok(picture)
    }

    fn filter(&mut self, document: &::xml::Document, asked: &Asked) {
        let filter = Filter {
            nodes: asked.node.as_deref().map(|name| self.nodes(document, name)),
            resources: asked.resource.as_deref().map(|name| {
                tagged(document, name)
                    .map_or_else(|| vec![name.to_owned()], |ids| ids.into_iter().map(str::to_owned).collect())
            }),
        };
        if filter.is_empty() {
            return;
        }
        let mut none = Vec::new();
        filter.apply(Shown {
            status: &mut self.status,
            fail_counts: &mut self.fail_counts,
            history: &mut self.history,
            fencing: self.fencing.as_mut().unwrap_or(&mut none),
        });
    }

    /// The node of that name, else those that are tagged with it; a tag knows them by their ids.
    fn nodes(&self, document: &::xml::Document, name: &str) -> Vec<String> {
        let tagged = tagged(document, name).unwrap_or_default();
        let is_named = self.status.nodes.iter().any(|node| node.name == name);
        if is_named || tagged.is_empty() {
            return vec![name.to_owned()];
        }
        let known = self.status.nodes.iter().filter(|node| tagged.contains(&&*node.id));
        known.map(|node| node.name.clone()).collect()
    }

    fn sources<'p>(&'p self) -> Sources<'p> {
        Sources {
            status: &self.status,
            facts: &self.facts,
            fail_counts: &self.fail_counts,
            history: &self.history,
            fencing: self.fencing.as_deref(),
            clock: &ctime,
        }
    }

    /// Whether the cluster has a DC.
    pub fn has_dc(&self) -> bool {
        self.status.dc.is_some()
    }

    pub fn text(&self, sections: &Sections) -> String {
        monitor::text(&monitor::parts(&self.sources(), sections))
    }

    pub fn html(&self, sections: &Sections, page: &Page) -> String {
        html::page(&monitor::parts(&self.sources(), sections), &self.status, page)
    }

    /// Everything, as `crm_mon` gives it to programs that ask for nothing else.
    pub fn complete_xml(&self, request: &str) -> String {
        let sections = Sections { inactive: true, timing: true, ..Sections::everything() };
        self.xml(&sections, request, false)
    }

    pub fn xml(&self, sections: &Sections, request: &str, legacy: bool) -> String {
        let input = Input {
            status: &self.status,
            facts: &self.facts,
            fail_counts: &self.fail_counts,
            history: &self.history,
            fencing: self.fencing.as_deref(),
            sections,
            request,
            local: &ctime,
            universal: &universal_time,
        };
        let document = if legacy {
            let mut document = xml::legacy_monitor(&input, crate::version::COMPATIBLE);
            crate::attribute_order::arrange_status(&mut document, crate::attribute_order::is_caller_pcp());
            document
        } else {
            xml::monitor(&input)
        };
        document.to_pretty()
    }
}

/// The ids in a tag, if there is one of that name.
fn tagged<'d>(document: &'d ::xml::Document, name: &str) -> Option<Vec<&'d str>> {
    let tags = document.root_element().child("configuration")?.child("tags")?;
    let tag = tags.children_named("tag").find(|tag| tag.attr("id") == Some(name))?;
    Some(tag.children_named("obj_ref").filter_map(|it| it.attr("id")).collect())
}
