//! Work that needs root on the cluster's hosts, for unprivileged clients such as the console. The daemon checks the
//! permission and runs the ordinary command in a child process.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use agents::process::{self, Control, End, Environment, Spec};
use api::{Done, Problem, Severity, UnitAction, UnitReport, UnitRequest};
use axum::Json;
use postgresql_types::jobs::Order;
use serde::Deserialize;
use tokio::sync::Semaphore;

use super::caller::Caller;
use super::routes::{Answer, Sent};
use super::stored::from_disk;
use super::{rights, routes};

/// Longer than the stop timeout of the systemd unit.
const TIMEOUT: Duration = Duration::from_secs(35 * 60);

/// Largest report, in bytes: it passes through the daemon's memory.
const MAX_REPORT: u64 = 48 << 20;

/// Commands that run at a time.
static COMMANDS: Semaphore = Semaphore::const_new(4);

#[derive(Deserialize, utoipa::ToSchema)]
pub(super) struct NodeServices {
    node: String,
    running: bool,
}

#[derive(Deserialize, utoipa::ToSchema)]
pub(super) struct ReportRequest {
    /// Seconds since 1970.
    from: i64,
    to: i64,
    /// Regular expressions for the names of further parameters to mask.
    #[serde(default)]
    masks: Vec<String>,
}

#[derive(Deserialize, utoipa::ToSchema)]
pub(super) struct HostNotice {
    /// At most 1000 characters are kept.
    text: String,
}

/// Adds an event on this node, as the host service does for a login.
#[utoipa::path(post, path = "/v1/notices", request_body = HostNotice,
    responses((status = 200, body = Done), (status = 403, body = Problem)))]
pub(super) async fn notice(caller: Caller, Sent(notice): Sent<HostNotice>) -> Answer<Json<Done>> {
    permit(&caller, !caller.client.restricted, "only root and hacluster may add an event")?;
    let text: String =
        view::plain::plain(&caller.context.masker.text(&notice.text).await).chars().take(1000).collect();
    caller.context.journal.daemon(Severity::Notice, text);
    Ok(Json(Done::default()))
}

#[derive(serde::Serialize, Deserialize, utoipa::ToSchema)]
pub(super) struct Text {
    text: String,
}

/// Masks the cluster's secrets in a text, as a roll does with the output of its script.
#[utoipa::path(post, path = "/v1/mask", request_body = Text,
    responses((status = 200, body = Text), (status = 403, body = Problem)))]
pub(super) async fn mask(caller: Caller, Sent(given): Sent<Text>) -> Answer<Json<Text>> {
    // the answer would confirm a guessed secret
    permit(&caller, !caller.client.restricted, "only root and hacluster may have a text masked")?;
    Ok(Json(Text { text: caller.context.masker.text(&given.text).await }))
}

/// Starts or stops the cluster services of another node, as `pcs cluster start` and `pcs cluster stop` do.
#[utoipa::path(post, path = "/v1/nodes/services", request_body = NodeServices,
    responses((status = 200, body = Done), (status = 400, body = Problem), (status = 403, body = Problem),
              (status = 502, body = Problem)))]
pub(super) async fn node_services(caller: Caller, Sent(asked): Sent<NodeServices>) -> Answer<Json<Done>> {
    permit(&caller, !caller.client.restricted, "only root and hacluster may start or stop a node")?;
    let NodeServices { node, running } = asked;
    let Json(status) = routes::status(caller.clone(), routes::Asked(Default::default())).await?;
    if node == status.node || node.starts_with('-') || status.members.iter().all(|it| it.name != node) {
        return Err(Problem::new("invalid", 64, format!("'{node}' is not another cluster node")).into());
    }
    let verb = if running { "start" } else { "stop" };
    let user = caller.client.user.as_deref().unwrap_or("an unknown user");
    caller.context.journal.daemon(Severity::Notice, format!("{verb} of node {node} requested by {user}"));
    let command = run(caller, ["pcs", "cluster", verb, &node].map(str::to_owned).to_vec());
    // a client that disconnects must not leave the node half stopped
    tokio::spawn(command).await.map_err(failed)??;
    Ok(Json(Done::default()))
}

/// Inspects a systemd unit on the hosts of these nodes, or prepares it for the cluster, as `systole service add` does.
#[utoipa::path(post, path = "/v1/units", request_body = UnitRequest,
    responses((status = 200, body = UnitReport), (status = 403, body = Problem), (status = 502, body = Problem)))]
pub(super) async fn units(caller: Caller, Sent(asked): Sent<UnitRequest>) -> Answer<Json<UnitReport>> {
    if let Some(reason) = against_hosts(&caller).await? {
        return match asked.action {
            UnitAction::Inspect => {
                Ok(Json(UnitReport { unavailable: Some(reason.to_owned()), hosts: Vec::new() }))
            }
            _ => Err(Problem::new("permission-denied", 4, reason).into()),
        };
    }
    if asked.action != UnitAction::Inspect {
        let (user, unit) =
            (caller.client.user.as_deref().unwrap_or("an unknown user"), asked.unit.escape_default());
        let action = format!("{:?}", asked.action).to_lowercase();
        caller
            .context
            .journal
            .daemon(Severity::Notice, format!("{action} of the unit {unit} requested by {user}"));
    }
    let request = serde_json::to_string(&asked).map_err(failed)?;
    let report = run(caller, vec!["internal".to_owned(), "unit".to_owned(), request]).await?;
    Ok(Json(serde_json::from_slice(&report).map_err(failed)?))
}

/// Why the caller may not inspect or change the hosts.
async fn against_hosts(caller: &Caller) -> Answer<Option<&'static str>> {
    let Json(rights) = rights::rights(caller.clone()).await?;
    let obstacles = [
        (!rights.write_all, "that needs write permission for all of /cib"),
        (caller.context.engine.is_none(), "that is not possible on a remote node"),
        (caller.context.paths.socket != platform::Paths::system().socket, "these nodes share one machine"),
    ];
    Ok(obstacles.into_iter().find(|it| it.0).map(|it| it.1))
}

/// Has hosts do a step of `systole database`. Only that command should use it: the body may change with each release.
#[utoipa::path(post, path = "/v1/database", request_body = Object,
    responses((status = 200, body = Vec<Object>), (status = 403, body = Problem), (status = 502, body = Problem)))]
pub(super) async fn database(caller: Caller, Sent(order): Sent<Order>) -> Answer<Json<serde_json::Value>> {
    admit_to_hosts(&caller).await?;
    if !order.job.only_reads() {
        let (user, nodes) =
            (caller.client.user.as_deref().unwrap_or("an unknown user"), order.nodes.join(", "));
        let text = format!("{user} has asked {} to {}", nodes.escape_default(), order.job);
        caller.context.journal.daemon(Severity::Notice, text);
    }
    let order = serde_json::to_string(&order).map_err(failed)?;
    carry(caller, vec!["internal".to_owned(), "database".to_owned(), order]).await
}

/// Has hosts do a job for one of Systole's commands. Only those should use it: the body may change with each release.
#[utoipa::path(post, path = "/v1/host-jobs", request_body = Object,
    responses((status = 200, body = Vec<Object>), (status = 403, body = Problem), (status = 502, body = Problem)))]
pub(super) async fn jobs(
    caller: Caller,
    Sent(order): Sent<serde_json::Value>,
) -> Answer<Json<serde_json::Value>> {
    admit_to_hosts(&caller).await?;
    let user = caller.client.user.as_deref().unwrap_or("an unknown user");
    let arguments = ["internal", "job", "--", user, &order.to_string()].map(str::to_owned).to_vec();
    carry(caller, arguments).await
}

async fn admit_to_hosts(caller: &Caller) -> Answer<()> {
    against_hosts(caller).await?.map_or(Ok(()), |reason| {
        Err(Problem::new("permission-denied", 4, format!("the hosts cannot be checked: {reason}")).into())
    })
}

/// Runs the command that carries a job to the hosts, and gives their replies.
async fn carry(caller: Caller, arguments: Vec<String>) -> Answer<Json<serde_json::Value>> {
    // a client that disconnects must not leave a step half done
    let replies = tokio::spawn(run(caller, arguments)).await.map_err(failed)??;
    Ok(Json(serde_json::from_slice(&replies).map_err(failed)?))
}

/// Collects the logs, events and configuration of all nodes, as `crm_report` does.
#[utoipa::path(post, path = "/v1/report", request_body = ReportRequest,
    responses((status = 200, description = "A .tar.gz archive", content_type = "application/gzip"),
              (status = 403, body = Problem), (status = 502, body = Problem)))]
pub(super) async fn report(
    caller: Caller,
    Sent(asked): Sent<ReportRequest>,
) -> Answer<([(&'static str, &'static str); 1], Vec<u8>)> {
    let Json(rights) = rights::rights(caller.clone()).await?;
    permit(&caller, rights.read_all && rights.write_all, "a report needs write permission for all of /cib")?;
    let paths = caller.context.paths.clone();
    let folder = from_disk(move || tempfile::tempdir_in(&paths.state)).await?.map_err(failed)?;
    let folder = Folder(folder.keep());
    let archive = folder.0.join("report.tar.gz");
    let mut arguments = vec![
        "crm_report".to_owned(),
        format!("--from={}", local_time(asked.from)?),
        format!("--to={}", local_time(asked.to)?),
        format!("--dest={}", archive.display()),
    ];
    arguments.extend(asked.masks.iter().map(|mask| format!("--mask={mask}")));
    run(caller, arguments).await?;
    let read = from_disk(move || match archive.metadata().map_err(failed)?.len() {
        ..=MAX_REPORT => std::fs::read(archive).map_err(failed),
        _ => Err(failed("the report is too large: choose a shorter period, or run crm_report on a node")),
    });
    Ok(([("content-type", "application/gzip")], read.await??))
}

/// A temporary directory that another thread removes, because the disk may hang.
struct Folder(PathBuf);

impl Drop for Folder {
    fn drop(&mut self) {
        let path = std::mem::take(&mut self.0);
        tokio::task::spawn_blocking(move || std::fs::remove_dir_all(path));
    }
}

fn permit(caller: &Caller, is_permitted: bool, reason: &str) -> Result<(), Problem> {
    match caller.context.engine {
        None => Err(Problem::new("permission-denied", 4, "this is not available on a remote node")),
        Some(_) if is_permitted => Ok(()),
        Some(_) => Err(Problem::new("permission-denied", 4, reason)),
    }
}

fn failed(error: impl std::fmt::Display) -> Problem {
    Problem::new("failed", 1, error.to_string())
}

fn local_time(seconds: i64) -> Result<String, Problem> {
    let at =
        jiff::Timestamp::from_second(seconds).map_err(|it| Problem::new("invalid", 64, it.to_string()))?;
    Ok(at.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%Y-%m-%d %H:%M:%S").to_string())
}

/// Gives the standard output.
async fn run(caller: Caller, arguments: Vec<String>) -> Result<Vec<u8>, Problem> {
    let busy =
        |_| Problem::new("busy", 75, "too many reports, starts or stops are in progress: try again later");
    let _turn = COMMANDS.try_acquire().map_err(busy)?;
    let mut environment = Environment::default();
    for name in ["PATH", "TZ", "TMPDIR"] {
        std::env::var(name).iter().for_each(|value| environment.set(name, value));
    }
    // with this variable, commands leave the host's own services alone
    let socket = &caller.context.paths.socket;
    if *socket != platform::Paths::system().socket {
        environment.set("SYSTOLE_SOCKET", &socket.to_string_lossy());
    }
    let spec = Spec {
        program: platform::program::again().map_err(failed)?.get_program().into(),
        arguments: arguments.into_iter().map(OsString::from).collect(),
        environment,
        input: None,
        timeout: TIMEOUT,
        spare_group: false,
        identity: None,
    };
    let ended = process::execute(&spec, Control::default()).await;
    match ended.end {
        End::Exited(0) => Ok(ended.stdout),
        End::Exited(_) => Err(failed(String::from_utf8_lossy(&ended.stderr).trim())),
        other => Err(failed(format!("the command did not finish: {other:?}"))),
    }
}
