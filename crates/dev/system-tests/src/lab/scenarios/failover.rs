//! A failed resource moves to another node, and a resource that depends on it follows.

use std::io;

use super::super::cluster::{Cluster, dummy};
use super::{Figure, host_of};
use crate::figures::median;

/// Each figure is the median of so many failovers.
const FAILOVERS: usize = 7;

pub fn group(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    let members = dummy("d1", "60s") + &dummy("d2", "60s");
    let meta = meta_attributes(&[]);
    cluster.replace("resources", &format!("<group id='pair'>{meta}{members}</group>"))?;
    let taken = failovers(cluster, "d1", "d2", |host| cluster.check_place("d1", host))?;
    Ok(vec![("first member of a group failed to the second running elsewhere (ms)", taken)])
}

pub fn promoted(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    let meta = meta_attributes(&[("promotable", "true"), ("notify", "true")]);
    let clone = format!(
        "<clone id='dbs'>{meta}<primitive id='db' class='ocf' provider='lab' type='service'><operations>\
         <op id='db-m' name='monitor' interval='60s'/><op id='db-p' name='monitor' interval='59s' role='Promoted'/>\
         </operations></primitive></clone>"
    );
    cluster.replace("resources", &(clone + &dummy("d1", "60s")))?;
    cluster.replace(
        "constraints",
        "<rsc_colocation id='with' rsc='d1' with-rsc='dbs' with-rsc-role='Promoted' score='INFINITY'/>\
         <rsc_order id='after' first='dbs' first-action='promote' then='d1' then-action='start'/>",
    )?;
    let taken = failovers(cluster, "db", "d1", |host| {
        cluster.fixture.run(host, &format!("[ \"$(promoted dbs)\" = {host} ]")).map(drop)
    })?;
    Ok(vec![("promoted instance with notify failed to its dependent running elsewhere (ms)", taken)])
}

/// One failure moves the resource, and a cleanup does not move it back.
fn meta_attributes(more: &[(&str, &str)]) -> String {
    let all = [("migration-threshold", "1"), ("resource-stickiness", "100")].iter().chain(more);
    let pairs: String = all
        .map(|(name, value)| format!("<nvpair id='meta-{name}' name='{name}' value='{value}'/>"))
        .collect();
    format!("<meta_attributes id='meta'>{pairs}</meta_attributes>")
}

/// Fails a resource on the host of its dependent Dummy; gives the milliseconds until that runs elsewhere. `check` gets the new host.
fn failovers(
    cluster: &Cluster,
    resource: &str,
    dependent: &str,
    check: impl Fn(&str) -> io::Result<()>,
) -> io::Result<f64> {
    cluster.settle()?;
    let mut times = Vec::new();
    for _ in 0..FAILOVERS {
        let host = host_of(cluster, dependent)?;
        let begun = cluster.timed(&host, &["crm_resource", "--fail", "-r", resource, "-N", &host])?;
        let moved = cluster.wait_place(dependent, |place| place != host)?;
        times.push((moved - begun).as_secs_f64() * 1e3);
        cluster.settle()?;
        check(&host_of(cluster, dependent)?)?;
        cluster.ask(&["crm_resource", "--cleanup", "-r", resource])?;
        cluster.settle()?;
    }
    Ok(median(&times))
}
