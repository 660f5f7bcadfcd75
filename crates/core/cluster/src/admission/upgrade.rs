//! The first proofs after a rolling upgrade from a release without the interlock. They are taken from the status, once:
//! otherwise the last old node would be fenced when it leaves to be upgraded.

use interlock::{Host, Inventory, Role};

use super::{Admission, host};
use crate::context::Context;
use crate::history::ResourceHistory;
use crate::{AnyNode, Op};

impl Admission {
    pub(super) fn import_status(&mut self, inventory: &Inventory, cx: &Context) {
        let (cib, gate) = (cx.replica().typed(), self.orders.gate_mut());
        let is_settled = |resource: &str| cx.history().migrations().all(|it| it.resource != resource);
        for state in &cib.status.nodes {
            let host = Host::from(state.id.to_string());
            if state.expected.as_deref() == Some("down") {
                gate.left(&host, inventory.migratable.iter().map(String::as_str));
                inventory
                    .migratable
                    .iter()
                    .filter(|it| is_settled(it))
                    .for_each(|it| gate.import(it, &host, None));
            } else if cx.history().executor_of(&AnyNode::from_id(&state.id)).is_none() {
                continue;
            }
            for shown in state.history.iter().filter(|shown| is_settled(&shown.id)) {
                if let Some(history) = ResourceHistory::read(shown).filter(|it| it.has_beginning(&shown.id)) {
                    gate.import(&shown.id, &host, history.highest_role(&shown.id));
                }
            }
        }
        for (key, pending) in cx.history().operations() {
            if matches!(pending.entry.operation, Op::Start | Op::Promote) {
                gate.import(&key.resource, &host(&key.node), Some(Role::Promoted));
            }
        }
    }
}
