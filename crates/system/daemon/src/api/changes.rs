//! Who changed the configuration, and taking one change back.

use api::{ChangesQuery, CibChanged, DifferenceKind, Problem, Undo};
use axum::Json;
use change::Configuration;
use cib::difference::What;
use cib::origin::Origins;
use cib::patchset::{Options, Patchset};
use cluster::{ConfigurationChange, Reply};
use xml::Document;

use super::caller::Caller;
use super::routes::{Answer, Asked, Sent};
use super::unstored::NotStored;
use super::{ANSWER, Failure};

/// The history of the configuration, the oldest change first. With access control: for users who may read and write all of the CIB.
#[utoipa::path(get, path = "/v1/changes", params(ChangesQuery),
    responses((status = 200, body = Vec<api::Change>), (status = 403, body = Problem)))]
pub(super) async fn changes(
    caller: Caller,
    Asked(query): Asked<ChangesQuery>,
) -> Answer<Json<Vec<api::Change>>> {
    let mut known = known(&caller, query.after.unwrap_or(0)).await?;
    super::secrets::mask_history(&caller, &mut known).await?;
    Ok(Json(known.into_iter().map(|it| told(it, query.patches)).collect()))
}

/// Undoes one change and keeps later ones. Conflicts with later changes are refused and listed. If it removes a
/// resource that needs more than the default time to stop, the answer waits for that stop.
#[utoipa::path(post, path = "/v1/changes/undo", request_body = Undo,
    responses((status = 200, body = CibChanged,
               headers(("x-not-stored" = String, description = "Why the change is not on the disk of this node"))),
              (status = 403, body = Problem), (status = 404, body = Problem),
              (status = 409, body = Problem)))]
pub(super) async fn undo(caller: Caller, Sent(undo): Sent<Undo>) -> Answer<(NotStored, Json<CibChanged>)> {
    let all = known(&caller, 0).await?;
    let all: Vec<_> = all.into_iter().map(|it| told(it, true)).collect();
    let Some(found) = all.iter().find(|it| it.number == undo.number) else {
        let text = format!("the history has no change {}", undo.number);
        return Err(Problem::new("no-such-object", 105, text).into());
    };
    let (found, origins) = (found.clone(), Origins::of(&all));
    let edit = move |it: &mut Configuration| take_back(it, &found, &origins);
    // a client that gives up must not leave it half done
    let work = tokio::spawn(super::edits::apply(caller, edit, undo.dry_run));
    work.await.map_err(|error| Problem::new("failed", 70, error.to_string()))?
}

/// The warnings about data guards for a dry run, which the node answers only with the resulting CIB.
pub(super) async fn guard_warnings(caller: &Caller, tried: Option<cib::Edit>) -> Option<Vec<String>> {
    let mut edit = tried.filter(|_| caller.client.agent.is_none())?;
    let Reply::Xml(text) =
        caller.ask(cluster::Request::Query(Default::default()), Some(ANSWER)).await.ok()?
    else {
        return None;
    };
    let history = known(caller, 0).await.unwrap_or_default().into_iter().map(|it| told(it, false));
    let origins = Origins::of(&Vec::from_iter(history));
    Some(cib::guard::review(&Document::parse(&text).ok()?, &mut edit, &origins, None).into_warnings())
}

async fn known(caller: &Caller, after: u64) -> Result<Vec<ConfigurationChange>, Failure> {
    match caller.ask(cluster::Request::Changes { after }, Some(ANSWER)).await? {
        Reply::Changes(changes) => Ok(changes),
        _ => Err(Problem::new("failed", 70, "the node returned no history").into()),
    }
}

/// Gives the values of agents that it leaves alone.
fn take_back(
    configuration: &mut Configuration,
    change: &api::Change,
    origins: &Origins,
) -> Result<Vec<String>, Problem> {
    let conflict = |text: String| Problem::new("patch-failed", 1, text);
    let parse = |text: &str| Document::parse(text).map_err(|error| conflict(error.to_string()));
    let patch = |text: &str| Patchset::parse(&parse(text)?).map_err(|refusal| conflict(refusal.to_string()));
    let patches = change.patches.as_ref().ok_or_else(|| {
        conflict(format!("change {} was too large to be stored: it cannot be undone", change.number))
    })?;
    let now = configuration.document.clone();
    let undone = change::undo::undo(
        configuration,
        &patch(&patches.forward)?,
        &patch(&patches.backward)?,
        Some(origins),
    );
    let kept = undone.map_err(|conflicts| {
        let text = format!("change {} cannot be undone on its own", change.number);
        Problem { details: conflicts.iter().map(ToString::to_string).collect(), ..conflict(text) }
    })?;
    let kept: Vec<String> = kept.iter().map(ToString::to_string).collect();
    let difference = Patchset::compare(&now, &configuration.document, Options::default());
    difference.ok_or_else(|| Problem {
        details: kept.clone(),
        ..conflict(format!("nothing is left to undo of change {}", change.number))
    })?;
    Ok(kept)
}

fn told(change: ConfigurationChange, with_patches: bool) -> api::Change {
    let patches = change.patches.filter(|_| with_patches);
    api::Change {
        number: change.number,
        at: change.at,
        user: change.user,
        agent: change.agent,
        folded: change.folded,
        omitted: change.omitted,
        program: change.program,
        command: change.command,
        node: change.node,
        version: change.version,
        differences: change.differences.into_iter().map(difference).collect(),
        patches: patches.map(|it| api::Patches { forward: it.forward, backward: it.backward }),
    }
}

fn difference(it: cib::difference::Difference) -> api::Difference {
    let text = it.to_string();
    let (what, (setting, before, after)) = match it.what {
        What::Added => (DifferenceKind::Added, Default::default()),
        What::Removed => (DifferenceKind::Removed, Default::default()),
        What::Setting { name, before, after } => (DifferenceKind::Changed, (Some(name), before, after)),
    };
    api::Difference { kind: it.kind, id: it.id, what, setting, before, after, text }
}
