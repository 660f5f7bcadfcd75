//! The `ocf:pacemaker` agents of the RPMs, on a running node.

use crate::changes::{CONFIGURATION, says};
use crate::host::Host;

#[test]
fn the_agents_set_their_attributes() {
    let host = Host::start(CONFIGURATION);
    let folder = env!("CARGO_MANIFEST_DIR");
    let line = format!(
        "bash '{folder}/tests/cluster/own_agents.sh' '{folder}/../../../agents/ocf/resource.d/pacemaker'"
    );
    says(&host.run(&line), 0, "all agents passed");
}
