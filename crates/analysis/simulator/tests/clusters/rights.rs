//! Every request by every kind of user: who may not is refused on all nodes alike, who may is heard, and the journal
//! names him (rule 5c.10).

use cluster::{
    AttributeAction, AttributeUpdate, CibQuery, Client, EventKind, FenceRequest, RefusalCode, RegistryChange,
};

use super::*;

/// Users and what their roles say; `none` has no role.
const ROLES: [(&str, &str); 4] = [
    ("reader", "<acl_permission id='r-1' kind='read' xpath='/cib'/>"),
    ("status", "<acl_permission id='s-1' kind='write' xpath='/cib/status'/>"),
    ("nodes", "<acl_permission id='n-1' kind='write' xpath='//nodes'/>"),
    ("writer", "<acl_permission id='w-1' kind='write' xpath='/cib'/>"),
];

/// What every member may, whatever its role.
const MEMBERS: &str = "reader status nodes writer none";

fn configuration(enabled: bool) -> String {
    let lists: String = ROLES
        .iter()
        .map(|(name, permission)| {
            format!("<acl_role id='role-{name}'>{permission}</acl_role><acl_target id='{name}'><role id='role-{name}'/></acl_target>")
        })
        .collect();
    dummies(&["a"], "")
        .replace(
            "</cluster_property_set>",
            &format!("<nvpair id='e' name='enable-acl' value='{enabled}'/></cluster_property_set>"),
        )
        .replace("</configuration>", &format!("<acls>{lists}</acls></configuration>"))
}

fn user(name: &str) -> Client {
    let restricted = !["root", "hacluster"].contains(&name);
    Client { program: "test".to_owned(), user: Some(name.to_owned()), restricted, ..Client::default() }
}

fn fence() -> Request {
    let (target, action, client) = ("node3".to_owned(), "off".to_owned(), "test".to_owned());
    Request::Fence(FenceRequest {
        target: target.into(),
        action: action.into(),
        timeout: 1000,
        delay: None,
        tolerance: 0,
        client,
    })
}

/// Each request with the members who may make it while access control is in force.
fn requests() -> Vec<(Request, &'static str)> {
    let node = || "node3".to_owned();
    let resource = || Some("a".to_owned());
    let set = |name: &str| AttributeUpdate::set("node3", name, "1");
    let attribute = |update| Request::UpdateAttribute(update);
    let cleanup = |resource, only_failed| Request::Cleanup {
        resource,
        node: None,
        operation: None,
        interval: None,
        only_failed,
    };
    let standby = |on, until_restart| Request::Standby { node: node(), on, until_restart };
    let ticket = |granted, standby| Request::Ticket { ticket: "t".to_owned(), granted, standby };
    let description = modify("<primitive id='a' description='x'/>");
    vec![
        (Request::Query(CibQuery::default()), "reader status nodes writer"),
        (Request::Change(CibChange { operation: description.clone(), dry_run: false }), "writer"),
        (Request::Change(CibChange { operation: description, dry_run: true }), "writer"),
        (Request::Change(CibChange { operation: Edit::Bump, dry_run: false }), "writer"),
        (attribute(set("x")), "status writer"),
        (attribute(AttributeUpdate { action: AttributeAction::Delete, ..set("x") }), "status writer"),
        (
            attribute(AttributeUpdate { action: AttributeAction::Dampening, dampening: Some(1), ..set("x") }),
            "status writer",
        ),
        (attribute(AttributeUpdate { action: AttributeAction::Refresh, ..set("x") }), "status writer"),
        (attribute(AttributeUpdate { pattern: true, ..set("^x$") }), "status writer"),
        (attribute(AttributeUpdate { node: None, ..set("x") }), "status writer"),
        (attribute(AttributeUpdate { private: true, ..set("y") }), MEMBERS),
        // it would keep the cluster's own out of the CIB
        (attribute(AttributeUpdate { private: true, ..set("fail-count-a#start_0") }), "status writer"),
        (Request::QueryAttribute { name: None, node: None }, MEMBERS),
        (cleanup(None, true), "status writer"),
        (cleanup(resource(), false), "status writer"),
        (Request::FailResource { resource: "a".to_owned(), node: node() }, ""),
        (standby(true, true), "status writer"),
        (standby(false, true), "status writer"),
        (standby(true, false), "nodes writer"),
        (standby(false, false), "nodes writer"),
        (Request::Maintenance { node: Some(node()), on: true }, "nodes writer"),
        (Request::Maintenance { node: Some(node()), on: false }, "nodes writer"),
        (Request::Maintenance { node: None, on: true }, "writer"),
        (ticket(Some(true), None), "status writer"),
        (ticket(None, Some(true)), "status writer"),
        (fence(), "status writer"),
        (Request::ConfirmFenced { target: node() }, "status writer"),
        (Request::ForgetFencing { target: None }, "status writer"),
        (Request::Register(RegistryChange::NoDevice { id: "d".to_owned() }), ""),
        (Request::RemoveNode { name: node() }, "writer"),
        (Request::Checks(cluster::checks::CheckRequest::Validate(Vec::new())), ""),
        (Request::Status, MEMBERS),
        (Request::WaitSettled, MEMBERS),
        (Request::Ping { node: node(), timeout: 1000 }, MEMBERS),
        (
            Request::Checks(cluster::checks::CheckRequest::Order {
                action: cluster::checks::Action::Agents,
                subjects: Vec::new(),
            }),
            "status writer",
        ),
        (Request::Shutdown { now: false }, ""),
    ]
}

/// The answer to a request; the node that is asked is not the one that it is about.
fn ask(world: &mut World, name: &str, request: &Request) -> Reply {
    let id = world.request_as(user(name), "node2", request.clone());
    wait(world, 60_000, |world| world.replies.contains_key(&id));
    world.replies[&id].clone()
}

fn is_denied(reply: &Reply) -> bool {
    matches!(reply, Reply::Refused(refusal) if refusal.code == RefusalCode::Denied)
}

/// What all nodes have, and how much they had to tell.
fn state(world: &World) -> (Vec<String>, usize) {
    let texts = ["node1", "node2", "node3"].map(|name| world.node(name).cib_text());
    (texts.to_vec(), world.events.len())
}

#[test]
fn who_may_make_which_request() {
    for (number, (request, allowed)) in requests().into_iter().enumerate() {
        let seed = 9000 + number as u64;
        let mut world = configured(seed, &configuration(true));
        let members = MEMBERS.split(' ');
        let (may, may_not): (Vec<&str>, Vec<&str>) =
            members.partition(|name| allowed.split(' ').any(|it| it == *name));
        for name in may_not {
            let before = state(&world);
            let reply = ask(&mut world, name, &request);
            assert!(is_denied(&reply), "{name}: {request:?}: {reply:?}");
            world.run(50);
            assert_eq!(state(&world), before, "{name}: {request:?} was refused and had an effect");
        }
        for name in may.into_iter().chain(["hacluster", "root"]) {
            let mut world = configured(seed, &configuration(true));
            let reply = ask(&mut world, name, &request);
            assert!(!is_denied(&reply), "{name}: {request:?}: {reply:?}");
        }
    }
}

/// Without access control members may do everything but what is root's alone.
#[test]
fn without_access_control_members_may_do_more() {
    for (number, (request, _)) in requests().into_iter().enumerate() {
        let mut world = configured(9100 + number as u64, &configuration(false));
        let is_roots = matches!(
            request,
            Request::FailResource { .. }
                | Request::Register(_)
                | Request::Shutdown { .. }
                | Request::Checks(cluster::checks::CheckRequest::Validate(_))
        );
        let reply = ask(&mut world, "none", &request);
        assert_eq!(is_denied(&reply), is_roots, "{request:?}: {reply:?}");
    }
}

/// The journal of a node that was not asked names who asked another.
#[test]
fn every_node_knows_who_asked() {
    for (number, (request, _)) in requests().into_iter().enumerate() {
        let is_silent = match &request {
            Request::Query(_) | Request::QueryAttribute { .. } | Request::Status | Request::WaitSettled => {
                true
            }
            Request::Change(change) => change.dry_run,
            // it changes nothing, or concerns the node that was asked alone
            Request::UpdateAttribute(update) => {
                !matches!(update.action, AttributeAction::Set(_)) || update.pattern
            }
            Request::Register(_) | Request::Checks(_) | Request::Ping { .. } => true,
            _ => false,
        };
        let mut world = configured(9200 + number as u64, &configuration(true));
        let began = world.events.len();
        ask(&mut world, "root", &request);
        world.run(1000);
        let named = world.events[began..]
            .iter()
            .any(|(_, node, event)| *node == world.id("node1") && names(&event.kind, "root"));
        assert_eq!(named, !is_silent, "{request:?}\n{}", world.timeline_text());
    }
}

fn names(kind: &EventKind, wanted: &str) -> bool {
    let user = match kind {
        EventKind::CibChanged { asker, .. } | EventKind::Requested { asker, .. } => &asker.user,
        EventKind::AttributeChanged { asker: Some(asker), .. } => &asker.user,
        EventKind::ShutdownRequested { asker: Some(asker), .. } => &asker.user,
        EventKind::FenceStarted(record) | EventKind::FenceDone(record) => &record.user,
        _ => return false,
    };
    user.as_deref() == Some(wanted)
}
