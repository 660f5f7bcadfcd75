//! Masks the history when it is read: only then are the agents' private parameters known. Patches keep their values,
//! because undo needs them.

use cib::difference::Difference;
use cib::mask::Mask;
use cluster::{CibQuery, ConfigurationChange, Reply, Request};
use xml::Document;

use super::caller::Caller;
use super::{ANSWER, Failure};
use crate::agent_runs::metadata::private_names;

/// The elements that name an agent or its private parameters.
const AGENTS: &str = "/cib | //primitive | //template | //lrm_rsc_op[@op-secure-params]";

/// A command with one of these words may have free text.
const PROSE: [&str; 2] = ["reason", "description"];

/// Masks the commands and differences of these changes.
pub(super) async fn mask_history(
    caller: &Caller,
    changes: &mut [ConfigurationChange],
) -> Result<(), Failure> {
    let mask = mask_for(caller, changes).await?;
    for change in changes {
        change.differences.iter_mut().for_each(|it| it.mask(&mask));
        change.command = change.command.as_ref().map(|command| masked_command(command, change, &mask));
        // free text may quote a secret of any resource
        let command = change.command.iter_mut().filter(|it| PROSE.iter().any(|word| it.contains(word)));
        let prose = change.differences.iter_mut().filter(|it| it.is_prose()).flat_map(Difference::values_mut);
        for text in Vec::from_iter(command.chain(prose)) {
            *text = caller.context.masker.text(text).await;
        }
    }
    Ok(())
}

/// A mask with the private parameters of the configured agents, and of those that the changes added or removed.
async fn mask_for(caller: &Caller, changes: &[ConfigurationChange]) -> Result<Mask, Failure> {
    let query = CibQuery { xpath: Some(AGENTS.to_owned()), no_children: true, ..CibQuery::default() };
    let configured = match caller.ask(Request::Query(query), Some(ANSWER)).await? {
        Reply::Xml(text) => Document::parse(&text).ok(),
        _ => None,
    };
    let mut mask = Mask::default();
    configured.iter().for_each(|document| mask.add_recorded_private(document));
    let has_agent = |patch: &str| patch.contains("<primitive ") || patch.contains("<template ");
    let mut agents = configured.as_ref().map(cib::mask::agents).unwrap_or_default();
    for change in changes {
        agents.extend(patches(change, has_agent).iter().flat_map(cib::mask::agents));
    }
    let agents: Vec<agents::Agent> = agents.iter().filter_map(|agent| agent.parse().ok()).collect();
    mask.add_private(private_names(&caller.context.agents, agents).await.0);
    Ok(mask)
}

/// The client has masked what sounds secret already.
fn masked_command(command: &str, change: &ConfigurationChange, mask: &Mask) -> String {
    let patches = patches(change, |patch| mask.mentions_private(patch));
    let mut mask = mask.clone();
    let pairs =
        patches.iter().flat_map(|it| it.root_element().descendants()).filter(|it| it.name() == "nvpair");
    for (name, value) in pairs.filter_map(|it| it.attr("name").zip(it.attr("value"))) {
        if mask.is_secret(name) {
            mask.add_argument(name, value);
        }
    }
    patches.iter().for_each(|patch| mask.allow_document(patch));
    mask.text(command)
}

fn patches(change: &ConfigurationChange, is_wanted: impl Fn(&str) -> bool) -> Vec<Document> {
    let texts = change.patches.iter().flat_map(|it| [&it.forward, &it.backward]);
    texts.filter(|text| is_wanted(text)).filter_map(|text| Document::parse(text).ok()).collect()
}
