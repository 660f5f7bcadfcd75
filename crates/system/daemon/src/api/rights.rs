//! What access control allows the caller. The node checks each request itself; this is for what the daemon answers
//! without the node, and for programs that want to offer only what is allowed.

use api::Problem;
use axum::Json;
use cib::acl::{Mode, Rights, User};
use cluster::rights::Part;
use cluster::{CibQuery, Client, Reply, Request};

use super::caller::Caller;
use super::routes::Answer;
use super::{ANSWER, Failure};

/// A summary of the caller's permissions.
#[utoipa::path(get, path = "/v1/rights", responses((status = 200, body = api::Rights)))]
pub(super) async fn rights(caller: Caller) -> Answer<Json<api::Rights>> {
    let Some(rights) = of(&caller).await? else {
        return Ok(Json(api::Rights { read_all: true, write_some: true, write_all: true }));
    };
    let write_all = Part::Root.is_open(&rights, Mode::Writable, &[]);
    Ok(Json(api::Rights { read_all: rights.reads_all(), write_some: rights.writes_some(), write_all }))
}

/// Whether a user with these rights gets evidence. It quotes what only root can read, but such a user can run agents as root.
pub(super) fn may_read_evidence(rights: Option<&Rights>) -> bool {
    rights.is_none_or(|it| it.reads_all() && Part::Root.is_open(it, Mode::Writable, &[]))
}

/// Refuses a caller from whom any part of the CIB is hidden.
pub(super) async fn check_reads_all(caller: &Caller) -> Answer<()> {
    match of(caller).await?.is_none_or(|rights| rights.reads_all()) {
        true => Ok(()),
        false => {
            Err(Problem::new("permission-denied", 4, "this requires permission to read all of /cib").into())
        }
    }
}

/// The caller's rights; none if access control does not restrict this user.
pub(super) async fn of(caller: &Caller) -> Answer<Option<Rights>> {
    if !caller.client.restricted {
        return Ok(None);
    }
    let (options, lists) = (section(caller, "crm_config").await?, section(caller, "acls").await?);
    let text = format!("<cib><configuration>{options}{lists}</configuration></cib>");
    let document =
        xml::Document::parse(&text).map_err(|error| Problem::new("failed", 70, error.to_string()))?;
    let Client { user, groups, .. } = caller.client.clone();
    Ok(Rights::of(&document, &User { name: user.unwrap_or_default(), groups }))
}

/// A section of the configuration, whether or not the caller may read it; empty if there is none.
async fn section(caller: &Caller, name: &str) -> Answer<String> {
    let query = CibQuery { scope: Some(name.to_owned()), ..CibQuery::default() };
    match caller.context.ask(Client::default(), Request::Query(query), Some(ANSWER)).await {
        Ok(Reply::Xml(text)) => Ok(text),
        Err(Failure(problem)) if problem.code != "no-such-object" => Err(problem.into()),
        _ => Ok(String::new()),
    }
}
