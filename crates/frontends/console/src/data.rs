//! The routes that pages use: data made from the newest scene, previews and changes.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{DefaultBodyLimit, Query};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get, post};
use axum::{Extension, Json, Router};
use base64::prelude::{BASE64_STANDARD, Engine};
use cib::options;
use commands::Problem;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::Semaphore;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::WatchStream;

use crate::account::Account;
use crate::actions::{self, Definition, Wish};
use crate::certificate::Pair;
use crate::network::Sender;
use crate::pages::attention::{self, Attention};
use crate::pages::{self, constraints, form, incidents, nodes, notices, plans, settings, versions};
use crate::picture::Scene;
use crate::report::Report;
use crate::secrets;
use crate::server::{ask_who, refuse};

/// Pages that are made at a time. Each holds a connection to the node, which allows 64 for this process.
static READERS: Semaphore = Semaphore::const_new(8);

/// Changes that are made at a time. They have their own turn, since fencing may take minutes.
static WRITERS: Semaphore = Semaphore::const_new(8);

/// Shortest time between two announcements of a change to one page.
const PACE: Duration = Duration::from_millis(50);

/// Largest upload of a report, in bytes of Base64.
const MAX_UPLOAD: usize = 65 << 20;

type Visitor = Extension<Arc<Account>>;
type Answer<T> = Result<T, Problem>;

/// The query of every route.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Asked {
    /// The resource, node, agent, change or search text that is meant.
    id: String,
    /// The saved input of a plan, to be looked at instead of the present. One with a `/` is in the user's report.
    plan: Option<String>,
    /// A period, in epoch milliseconds.
    from: u64,
    to: Option<u64>,
    /// Which lines of a report's file.
    filter: String,
    page: usize,
    /// How many of the wishes of a preview are the change set that it starts from.
    pending: usize,
}

/// One request for data.
struct Request<'a> {
    account: &'a Account,
    asked: Asked,
    /// Changes that count as made.
    pending: &'a [Wish],
}

impl Request<'_> {
    fn scene(&self) -> Answer<Scene> {
        let cluster = &self.account.cluster;
        match &self.asked.plan {
            Some(file) if file.contains('/') => {
                Ok(cluster.scene_of(Report::of(self.account)?.document(file)?))
            }
            Some(file) => cluster.scene_of_plan(file),
            None => self.account.pending.scene(cluster, cluster.scene()?, self.pending),
        }
    }

    /// The scene, for a page that shows the past.
    fn past(&self) -> Answer<Scene> {
        self.account.cluster.saved.as_ref().map(|it| it.scene(true)).transpose()?;
        self.scene()
    }

    fn period(&self) -> RangeInclusive<u64> {
        self.asked.from..=self.asked.to.unwrap_or(u64::MAX)
    }

    fn found<T>(&self, what: &str, page: Option<T>) -> Answer<T> {
        page.ok_or_else(|| Problem::new(105, format!("There is no {what} '{}'.", self.asked.id)))
    }
}

/// All routes for those who were let in. The overview warns before the `certificate` ends.
pub fn routes<S: Clone + Send + Sync + 'static>(certificate: Option<Pair>) -> Router<S> {
    Router::new()
        .route("/data/overview", page(move |it| overview(it, certificate.as_ref())))
        .route(
            "/data/resource",
            page(|it| it.found("resource", pages::resource::resource(&it.past()?, &it.asked.id))),
        )
        .route("/data/nodes", page(|it| Ok(nodes::nodes(&it.scene()?))))
        .route("/data/node", page(|it| it.found("node", nodes::node(&it.scene()?, &it.asked.id))))
        .route("/data/checks", page(|it| Ok(it.scene()?.health.hosts.clone().unwrap_or_default())))
        .route("/data/loss", page(|it| actions::loss(&it.scene()?, &it.asked.id)))
        .route("/data/constraints", page(|it| Ok(constraints::sentences(&it.scene()?.picture))))
        .route("/data/advice", page(|it| Ok(attention::advice(&it.scene()?))))
        .route("/data/settings", page(|it| Ok(settings::settings(&it.scene()?.picture))))
        .route(
            "/data/incidents",
            page(|it| Ok(incidents::incidents(&it.past()?, &it.account.cluster, &it.period()))),
        )
        .route("/data/events", page(|it| Ok(notices::search(&it.past()?, &it.asked.id, it.period()))))
        .route("/data/versions", page(all_versions))
        .route("/data/version", page(version))
        .route("/data/plans", page(|it| Ok(plans::plans(&it.past()?, it.period()))))
        .route("/data/replay", page(|it| Ok(plans::replay(&it.scene()?, &it.account.cluster.scene()?))))
        .route("/data/agents", page(agents))
        .route("/data/agent", page(agent))
        .route("/data/fields", page(fields))
        .route("/data/wizards", page(|_| Ok(pages::wizards::all())))
        .route("/data/text", page(text))
        .route("/data/xml", page(|it| Ok(it.scene()?.shown.document.to_pretty())))
        .route("/data/cib", page(cib))
        .route("/data/definition", page(definition))
        .route("/data/parameters", page(|it| Ok(pages::objects::parameters(&it.scene()?.picture))))
        .route("/data/report/open", post(open_report).layer(DefaultBodyLimit::max(MAX_UPLOAD)))
        .route(
            "/data/report",
            page(|it| Ok(Report::of(it.account).map(|it| it.contents()).unwrap_or_default())),
        )
        .route("/data/report/file", page(report_file))
        .route("/data/report/archive", get(report_archive))
        .route("/data/changes", get(changes))
        .route("/data/preview", post(preview))
        .route("/data/apply", post(apply))
}

/// A POST brings a change set, and gets the page as it would be afterwards.
fn page<T: Serialize, S: Clone + Send + Sync + 'static>(
    make: impl Fn(&Request<'_>) -> Answer<T> + Clone + Send + Sync + 'static,
) -> MethodRouter<S> {
    let answer = move |Extension(account): Visitor, Query(asked): Query<Asked>, pending: Vec<Wish>| {
        work(&READERS, account, move |account| {
            let data = make(&Request { account, asked, pending: &pending })?;
            Ok(Json(data).into_response())
        })
    };
    let live = answer.clone();
    get(move |account: Visitor, asked: Query<Asked>| live(account, asked, Vec::new())).post(
        move |account: Visitor, asked: Query<Asked>, Json(pending): Json<Vec<Wish>>| {
            answer(account, asked, pending)
        },
    )
}

/// Does blocking work on a thread of its own. It is finished even if the browser goes away.
async fn work(
    turns: &'static Semaphore,
    account: Arc<Account>,
    work: impl FnOnce(&Arc<Account>) -> Answer<Response> + Send + 'static,
) -> Response {
    let turn = turns.acquire().await;
    let made = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        match work(&account) {
            Ok(response) => response,
            Err(problem) if problem.code == 4 && account.is_signed_out() => ask_who(),
            Err(problem) => refuse(status(&problem), &problem.message),
        }
    });
    made.await.unwrap_or_else(|_| {
        refuse(StatusCode::INTERNAL_SERVER_ERROR, "Internal error: see the console's log.")
    })
}

fn status(problem: &Problem) -> StatusCode {
    match problem.code {
        4 => StatusCode::FORBIDDEN,
        75 | 76 | 102 | 124 => StatusCode::SERVICE_UNAVAILABLE,
        105 => StatusCode::NOT_FOUND,
        actions::OUTDATED => StatusCode::PRECONDITION_FAILED,
        _ => StatusCode::CONFLICT,
    }
}

fn overview(request: &Request<'_>, certificate: Option<&Pair>) -> Answer<pages::overview::Overview> {
    let mut overview =
        pages::overview::overview(&request.scene()?, request.account.user.clone(), commands::clock::now_ms());
    overview.notices.extend(request.account.failed_jobs());
    overview.risks.extend(certificate.and_then(Pair::warning).map(Attention::new));
    Ok(overview)
}

fn all_versions(request: &Request<'_>) -> Answer<Vec<versions::Version>> {
    let scene = request.scene()?;
    if !(scene.rights.write_all && scene.rights.read_all) {
        return Err(Problem::new(
            4,
            "The change history needs write permission for the whole configuration.",
        ));
    }
    let is_wanted = |it: &&api::Change| {
        request.period().contains(&(it.at.unsigned_abs() * 1000)) && !commands::roll::is_progress(it)
    };
    Ok(scene.changes.iter().rev().filter(is_wanted).map(|it| versions::version(it, &scene.mask)).collect())
}

/// An earlier configuration, and what has changed since.
fn version(request: &Request<'_>) -> Answer<Value> {
    let (cluster, scene) = (&request.account.cluster, request.scene()?);
    let number = request.found("change", request.asked.id.parse().ok())?;
    let then = versions::after(&scene.configuration, &cluster.changes_from(number)?, number)?;
    let mut mask = cluster.mask(&[&then.document, &scene.configuration.document]);
    let xml = secrets::masked(&then.document, &mut mask).document.to_pretty();
    Ok(json!({ "xml": xml, "since": versions::differences(&then, &scene.configuration, &mask) }))
}

/// All agents of the asked node, as `class:provider:type`.
fn agents(request: &Request<'_>) -> Answer<Vec<String>> {
    let mut client = request.account.cluster.client()?;
    let mut all = Vec::new();
    for class in client.agents(&api::AgentQuery::default())? {
        let mut list = |provider| client.agents(&api::AgentQuery { class: Some(class.clone()), provider });
        for name in list(None)? {
            match class.as_str() {
                "ocf" => {
                    all.extend(list(Some(name.clone()))?.iter().map(|kind| format!("ocf:{name}:{kind}")))
                }
                _ => all.push(format!("{class}:{name}")),
            }
        }
    }
    Ok(all)
}

fn agent(request: &Request<'_>) -> Answer<form::Form> {
    let metadata = request.account.cluster.client()?.agent_metadata(&request.asked.id)?;
    form::agent(&request.scene()?.picture, &request.asked.id, &metadata)
}

fn fields(request: &Request<'_>) -> Answer<Value> {
    let table = match request.asked.id.as_str() {
        "cluster" => Some(options::CLUSTER_OPTIONS),
        "resource" => Some(options::RESOURCE_META_ATTRIBUTES),
        "operation" => Some(options::OPERATION_ATTRIBUTES),
        _ => None,
    };
    Ok(json!({ "fields": form::of_options(request.found("table of options", table)?) }))
}

/// One object, or all, in the language of `crm configure`.
fn text(request: &Request<'_>) -> Answer<String> {
    let scene = request.scene()?;
    let document = &scene.shown.document;
    let objects = match request.asked.id.as_str() {
        "" => language::objects(document),
        id => vec![actions::text::find(document, id)?],
    };
    Ok(actions::text::show(document, &objects))
}

fn definition(request: &Request<'_>) -> Answer<Definition> {
    let found = change::definitions::find(&request.scene()?.shown, &request.asked.id).map(Definition::of);
    request.found("constraint, template, tag or alert", found)
}

#[derive(Deserialize)]
#[serde(untagged)]
enum ReportSource {
    /// In Base64.
    Upload { archive: String },
    /// In epoch milliseconds.
    Period { from: i64, to: i64 },
}

async fn open_report(Extension(account): Visitor, Json(source): Json<ReportSource>) -> Response {
    work(&WRITERS, account, move |account| {
        let rights = account.cluster.scene()?.rights;
        if !(rights.read_all && rights.write_all) {
            return Err(Problem::new(
                4,
                "Logs and reports need write permission for the whole configuration.",
            ));
        }
        let archive = match source {
            ReportSource::Upload { archive } => {
                BASE64_STANDARD.decode(archive).map_err(|error| Problem::new(1, error.to_string()))?
            }
            ReportSource::Period { from, to } => {
                let mut client = account.cluster.client()?;
                client.set_timeout(actions::LONGEST_JOB);
                client.report(from / 1000, to / 1000, &[])?
            }
        };
        Report::open(account, archive)?;
        Ok(Json(json!({})).into_response())
    })
    .await
}

fn report_file(request: &Request<'_>) -> Answer<crate::report::Excerpt> {
    let Asked { id, filter, page, .. } = &request.asked;
    Report::of(request.account)?.excerpt(id, filter, *page, &request.account.cluster.mask(&[]))
}

async fn report_archive(Extension(account): Visitor) -> Response {
    work(&READERS, account, |account| Ok(Report::of(account)?.archive.clone().into_response())).await
}

/// The whole CIB without secrets, as a file for `systole console --cib` or `crm_simulate`.
fn cib(request: &Request<'_>) -> Answer<String> {
    let mut document = request.scene()?.configuration.document.clone();
    commands::export::mask(&mut request.account.cluster.mask(&[&document]), &mut document);
    Ok(document.to_pretty())
}

/// A line each time that the cluster has changed, and an empty one as a sign of life. It ends with the session.
async fn changes(Extension(account): Visitor) -> Response {
    let Some(changes) = account.changes.subscribe() else {
        return refuse(StatusCode::TOO_MANY_REQUESTS, "Too many pages of this session are open. Close some.");
    };
    let paced = WatchStream::new(changes)
        .throttle(PACE)
        .timeout_repeating(tokio::time::interval(Duration::from_secs(3)));
    let lines = paced.map_while(|change| {
        change.map_or(Some("\n".to_owned()), |results| Some(format!("{}\n", json!(results?))))
    });
    axum::body::Body::from_stream(lines.map(Ok::<_, !>)).into_response()
}

async fn preview(
    Extension(account): Visitor,
    Query(asked): Query<Asked>,
    Json(wishes): Json<Vec<Wish>>,
) -> Response {
    work(&READERS, account, move |account| {
        let (pending, wishes) = wishes.split_at(asked.pending.min(wishes.len()));
        let scene = Request { account, asked, pending }.scene()?;
        Ok(Json(actions::preview(&account.cluster, &scene, wishes)?).into_response())
    })
    .await
}

#[derive(Deserialize)]
struct Order {
    wishes: Vec<Wish>,
    /// Of the preview that the user accepted.
    promise: String,
}

async fn apply(
    Extension(account): Visitor,
    Extension(Sender(from)): Extension<Sender>,
    Json(order): Json<Order>,
) -> Response {
    work(&WRITERS, account, move |account| {
        let warning = actions::apply(account, &order.wishes, &order.promise, from.to_canonical())?;
        Ok(Json(warning.map_or_else(|| json!({}), |text| json!({ "warning": text }))).into_response())
    })
    .await
}
