//! A running Pacemaker cluster changes over to Systole, to a newer release of it, and back, as `docs/upgrading.md` says.
//! A client polls its website all the time, and no request may fail.

use std::fs;
use std::io;
use std::path::Path;
use std::process::{Child, Command};

use test_support::hosts::Containers;

use super::client::{Log, now};
use super::documents::Reader;
use crate::cluster::Cluster;

pub const PAGE: &str = "docs/upgrading.md";

/// What the cluster has been for years. It begins at once, without Pacemaker's 20 s for others.
const CIB: &str = r#"<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="9" num_updates="0" admin_epoch="0">
<configuration>
 <crm_config><cluster_property_set id="options">
  <nvpair id="o1" name="stonith-enabled" value="false"/><nvpair id="o2" name="dc-deadtime" value="2s"/>
 </cluster_property_set></crm_config>
 <nodes/>
 <resources><group id="WebGroup">
  <primitive id="VIP" class="ocf" provider="heartbeat" type="IPaddr2">
   <instance_attributes id="v"><nvpair id="v1" name="ip" value="192.168.0.120"/><nvpair id="v2" name="cidr_netmask" value="24"/></instance_attributes>
   <operations><op id="vm" name="monitor" interval="10s"/></operations>
  </primitive>
  <primitive id="Website" class="ocf" provider="heartbeat" type="apache">
   <instance_attributes id="w"><nvpair id="w1" name="configfile" value="/etc/apache2/apache2.conf"/></instance_attributes>
   <operations><op id="wm" name="monitor" interval="10s"/></operations>
  </primitive>
 </group></resources>
 <constraints/>
</configuration><status/></cib>
"#;

const START: &str = r#"set -e
cp /shared/authkey /shared/corosync.conf /etc/corosync/
install -m 600 -o hacluster -g haclient /shared/cib.xml /var/lib/pacemaker/cib/cib.xml
systemctl enable -q corosync pacemaker
systemctl start corosync pacemaker"#;

/// The client, which ends with this.
struct Client(Child);

impl Drop for Client {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub fn change_over(cluster: &Cluster) -> io::Result<()> {
    let path = cluster.hosts.shared().join("client.log");
    let own = std::env::current_exe()?;
    let mut poll = Command::new("ip");
    poll.args(["netns", "exec", &cluster.hosts_as::<Containers>()?.lan()])
        .arg(own)
        .args(["poll", "192.168.0.120:80"])
        .arg(&path);
    let client = Client(poll.spawn()?);
    let begun = now();
    let mut reader = Reader::new(cluster)?;
    for block in super::documents::page(PAGE)? {
        let from = now();
        reader.read(&block)?;
        failures(&path, from).map_err(|error| io::Error::other(format!("{}: {error}", block.place())))?;
    }
    drop(client);
    match failures(&path, begun)? {
        0 => Err(io::Error::other("the client made no request")),
        count => {
            println!("  all {count} requests were answered");
            Ok(())
        }
    }
}

/// Pacemaker's cluster, with its website up.
pub fn start(cluster: &Cluster) -> io::Result<()> {
    let member = |number: usize| {
        format!("node {{\n ring0_addr: 192.168.0.1{number}\n name: node{number}\n nodeid: {number}\n}}\n")
    };
    let conf = format!(
        "totem {{\n version: 2\n cluster_name: old\n transport: knet\n crypto_cipher: aes256\n crypto_hash: sha256\n}}\n\
         nodelist {{\n{}}}\nquorum {{\n provider: corosync_votequorum\n}}\n\
         system {{\n allow_knet_handle_fallback: yes\n sched_rr: no\n move_to_root_cgroup: no\n}}\n\
         logging {{\n to_syslog: yes\n}}\n",
        (1..=3).map(member).collect::<String>()
    );
    let shared = cluster.hosts.shared();
    fs::write(shared.join("corosync.conf"), conf)?;
    fs::write(shared.join("authkey"), [7; 256])?;
    fs::write(shared.join("cib.xml"), CIB)?;
    cluster.everywhere(START)?;
    cluster
        .run("node1", "served; await shows Started; settle; where Website | grep 'is running on'")
        .map(drop)
}

/// How many requests were answered since then; one that was not is an error.
fn failures(path: &Path, since: f64) -> io::Result<usize> {
    let samples: Vec<_> = Log::new(path).samples().into_iter().filter(|sample| sample.time > since).collect();
    match samples.iter().filter(|sample| sample.page.is_none()).count() {
        0 => Ok(samples.len()),
        failed => Err(io::Error::other(format!("{failed} of {} requests were not answered", samples.len()))),
    }
}
