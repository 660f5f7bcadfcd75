//! Searches everything that a user can get from a cluster for marked secrets.

mod commands;
mod evidence;
mod prose;
mod reports;
mod reserved;
mod routes;

use std::os::unix::fs::PermissionsExt;

use crate::changes::{CONFIGURATION, run, says};
use crate::host::Host;

/// Every secret begins with this.
const MARK: &str = "S3CR";

/// A value that only access control protects: its name does not sound secret.
const HIDDEN: &str = "H1DD";

/// Users who may not read those values: one without a role, and one for each kind of role.
const USERS: [&str; 5] = ["norole", "narrow", "reader", "operator", "admin"];

const SETUP: &str = r#"set -e
pcs property set stop-all-resources=false
pcs resource create db ocf:pacemaker:Dummy passwd=S3CR-old fake=H1DD-fake target-role=H1DD-role --force
cibadmin -M -X '<nvpair id="db-instance_attributes-passwd" value="S3CR-new"/>'
pcs resource update db community=S3CR-1 hexadecimal_kg=S3CR-2 token=S3CR-3 test_pass=S3CR-4 --force
pcs resource create loud ocf:test:Loud passwd=S3CR-loud --force
pcs resource create shy ocf:test:Loud pin=S3CR-pin1 url=https://joe:S3CR-url1@example.org/a --force
crm_resource -r shy -p pin -v S3CR-pin2
pcs resource update shy url=https://joe:S3CR-url2@example.org/a --force
pcs resource update shy "pin=S3CR-pin2" other=1 --force
pcs resource create gone ocf:test:Loud "pin=it's S3CR-pin3" --disabled --force && pcs resource delete gone
pcs alert create id=mail path=/bin/true options password=S3CR-alert
pcs alert recipient add mail value=https://joe:S3CR-hook@example.org id=hook
attrd_updater -n pass_url -U ftp://joe:S3CR-ftp@example.org
pcs node attribute node1 password=S3CR-node
attrd_updater -n db_password -U S3CR-transient
attrd_updater -n own_password -U S3CR-private --private
attrd_updater -n fake -U H1DD-transient
attrd_updater -n public -U readable
stonith_admin -R extra -a fence_none -o password=S3CR-registered
deny="deny xpath //nvpair[contains(@name,'pass')] deny xpath //nvpair[@name='fake'] deny id db-instance_attributes"
deny="$deny deny id shy-instance_attributes deny id hook"
pcs acl role create r-narrow read xpath //constraints
pcs acl role create r-reader read xpath /cib $deny
pcs acl role create r-operator read xpath /cib write xpath //resources write xpath //status $deny
pcs acl role create r-admin write xpath /cib $deny
for user in narrow reader operator admin; do pcs acl user create $user r-$user; done
pcs acl enable
crm_resource --wait
"#;

/// An agent that quotes its parameters when it fails.
const LOUD: &str = r#"#!/bin/sh
case $1 in
start) said="cannot log in with $OCF_RESKEY_passwd $OCF_RESKEY_pin $OCF_RESKEY_url"
    echo "$said"; echo "ocf-exit-reason:$said" >&2; exit 1;;
monitor) exit 7;;
meta-data) echo '<resource-agent name="Loud"><version>1.0</version><parameters>
    <parameter name="pin" private="1"/><parameter name="url"/></parameters><actions/></resource-agent>';;
esac
"#;

fn cluster() -> Host {
    let host = Host::start(CONFIGURATION);
    let agent = host.tools.path("agents/ocf/resource.d/test/Loud");
    std::fs::create_dir_all(agent.parent().unwrap()).unwrap();
    std::fs::write(&agent, LOUD).unwrap();
    std::fs::set_permissions(agent, std::fs::Permissions::from_mode(0o755)).unwrap();
    says(&run(&host, SETUP), 0, "");
    assert!(host.cib().contains("cannot log in with"), "{}", host.cib());
    host
}

/// A command that prints the scheduler inputs below a directory.
fn inputs(directory: &str) -> String {
    format!("for file in {directory}/pengine/*.bz2; do CIB_file=$file cibadmin -Q; done")
}

/// The first marked value in an answer, with the text before it.
fn leak(what: &str, answer: &str, marks: &[&str]) -> Option<String> {
    let at = marks.iter().find_map(|mark| answer.find(mark))?;
    let context = &answer.as_bytes()[at.saturating_sub(100)..answer.len().min(at + 20)];
    Some(format!("{what}: {}", String::from_utf8_lossy(context)))
}
