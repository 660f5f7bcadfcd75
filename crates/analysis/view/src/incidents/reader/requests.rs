//! Changes of the configuration and of node attributes.

use super::Reader;
use crate::incidents::monitoring::Pause;
use crate::incidents::{Kind, words};

impl Reader<'_> {
    pub(super) fn configured(&mut self, differences: &[String], subjects: &[String], by: &str) {
        let (nodes, resources): (Vec<&str>, Vec<&str>) = subjects
            .iter()
            .map(String::as_str)
            .partition(|it| self.context.is_node(it) || self.nodes.contains_key(it));
        let connections = nodes.iter().copied().filter(|it| self.context.remotes.contains(*it));
        let resources = Vec::from_iter(resources.into_iter().chain(connections));
        let index = self.begin(Kind::Change, &words::configured(differences, by), resources, None);
        self.causes[index].nodes.extend(nodes.into_iter().map(str::to_owned));
    }

    pub(super) fn maintenance(&mut self, subject: Option<&str>, is_on: bool) {
        let subjects = subject
            .map_or_else(|| vec![None], |id| self.context.primitives(id).into_iter().map(Some).collect());
        subjects
            .into_iter()
            .for_each(|it| self.copies.monitoring.set(Pause::Maintenance(it), is_on, self.now));
    }

    pub(super) fn attribute(&mut self, node: &str, name: &str, before: &str, value: &str) {
        if name == "maintenance" {
            self.maintenance(Some(node), cib::value::is_true(Some(value)));
        }
        let address = name.strip_prefix(cib::client_link::LINK_PREFIX);
        if address.is_some_and(|it| self.link(it, node, value)) || self.trouble(node).is_some() {
            return;
        }
        if let Some(id) =
            name.strip_prefix("fail-count-").and_then(|it| it.split('#').next()).filter(|_| value.is_empty())
        {
            self.begin(Kind::Request, &format!("the failures of {id} on {node} were cleared"), [id], None);
        }
        let scored = name.strip_prefix("master-").map(cib::base_name);
        // agents set attributes when they start, stop and fail
        let is_effect = self.find(|it| {
            let is_new_member = it.incident.kind == Kind::Join && it.nodes.contains(node);
            is_new_member && before.is_empty() && name != "standby"
                || it.incident.open && scored.is_some_and(|id| it.affected.contains(id))
        });
        if self.context.is_decisive(name) && is_effect.is_none() {
            let [before, value] = [before, value].map(|it| self.context.mask.value(name, it).into_owned());
            self.begin(Kind::Attribute, &words::attribute(node, name, &before, &value), scored, Some(node));
        }
    }
}
