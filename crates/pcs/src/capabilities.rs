//! `pcs --version [--full]`, by which automation chooses its commands.

/// From 0.11.6 on, Ansible's role `ha_cluster` would call pcsd. So it would with `pcmk.constraint.config.output-formats`.
const VERSION: &str = "0.11.5";

/// The main features under the names that pcs has for them. Tokens, pcsd's certificates and rkt are not supported.
const CAPABILITIES: &str = "\
    booth cluster.config.backup-local cluster.config.restore-cluster cluster.config.restore-local cluster.config.uuid \
    cluster.create cluster.create.enable cluster.create.local cluster.create.no-keys-sync \
    cluster.create.separated-name-and-address cluster.create.start cluster.create.start.wait cluster.create.transport.knet \
    cluster.create.transport.udp-udpu cluster.destroy cluster.destroy.all cluster.report cluster.verify \
    corosync.authkey.update corosync.config.get corosync.config.reload corosync.config.sync-to-local-cluster \
    corosync.config.update corosync.link.add corosync.link.remove corosync.link.update corosync.qdevice \
    corosync.qdevice.model.net corosync.quorum corosync.quorum.device corosync.quorum.device.heuristics \
    corosync.quorum.device.model.net corosync.quorum.status corosync.uidgid node.add node.attributes node.confirm-off \
    node.fence node.guest node.kill node.maintenance node.remote node.remove node.remove-from-caches node.standby \
    node.start-stop-enable-disable node.utilization pcmk.acl.enable-disable pcmk.acl.group pcmk.acl.role pcmk.acl.user \
    pcmk.alert pcmk.cib.checkpoints pcmk.cib.edit pcmk.cib.get pcmk.cib.roles.promoted-unpromoted pcmk.cib.set \
    pcmk.constraint.colocation.set pcmk.constraint.colocation.simple pcmk.constraint.location.simple \
    pcmk.constraint.location.simple.rule pcmk.constraint.order.set pcmk.constraint.order.simple pcmk.constraint.ticket.set \
    pcmk.constraint.ticket.simple pcmk.properties.cluster pcmk.properties.operation-defaults \
    pcmk.properties.operation-defaults.multiple pcmk.properties.operation-defaults.rule pcmk.properties.resource-defaults \
    pcmk.properties.resource-defaults.multiple pcmk.properties.resource-defaults.rule pcmk.resource.ban-move-clear \
    pcmk.resource.bundle pcmk.resource.cleanup pcmk.resource.clone pcmk.resource.clone.custom-id pcmk.resource.create \
    pcmk.resource.create.clone.custom-id pcmk.resource.create.promotable pcmk.resource.create.promotable.custom-id \
    pcmk.resource.debug pcmk.resource.delete pcmk.resource.disable.safe pcmk.resource.enable-disable pcmk.resource.failcount \
    pcmk.resource.group pcmk.resource.manage-unmanage pcmk.resource.move.autoclean pcmk.resource.promotable \
    pcmk.resource.promotable.custom-id pcmk.resource.refresh pcmk.resource.relations pcmk.resource.relocate \
    pcmk.resource.restart pcmk.resource.update pcmk.resource.utilization pcmk.stonith.create pcmk.stonith.delete \
    pcmk.stonith.levels pcmk.stonith.update pcmk.stonith.update.scsi-devices pcmk.tag pcs.auth.client pcs.auth.deauth-client \
    pcs.cfg-in-file.cib pcs.disaster-recovery.essentials pcs.request-timeout resource-agents.describe resource-agents.list \
    sbd sbd.shared-block-device status.corosync.membership status.pcmk.xml stonith-agents.describe stonith-agents.list";

pub fn version(full: bool) -> String {
    if full { format!("{VERSION}\n{CAPABILITIES}") } else { VERSION.to_owned() }
}
