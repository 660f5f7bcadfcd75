//! An address, a unit, a virtual machine, a mail.

use crate::parts::{ID, NETMASK, address, optional, primitive, required, service, usual};
use crate::{Category, Kind, Wizard};

pub(super) const ADDRESS: Wizard = Wizard {
    name: "virtual-ip",
    other_names: &["address"],
    category: Category::Basic,
    title: "Floating IP address",
    about: "An IPv4 or IPv6 address that is on one node at a time. It must be routable on every node.",
    parameters: &[
        ID,
        required("ip", Kind::Address, "the address"),
        NETMASK,
        optional("nic", Kind::Text, "network interface (default: the one in the same subnet)"),
    ],
    example: &[("id", "vip"), ("ip", "192.0.2.10"), ("cidr_netmask", "24")],
    make: |answers| vec![address(answers.get("id"), answers).change()],
};

pub(super) const SYSTEMD: Wizard = Wizard {
    name: "systemd-unit",
    other_names: &["systemd", "unit"],
    category: Category::Basic,
    title: "Any service that systemd can run",
    about: "One unit on one node at a time, optionally with a floating IP address. The unit must be installed on each \
            node and disabled there, so that the cluster alone starts it.",
    parameters: &[
        ID,
        required("unit", Kind::Text, "name of the unit, such as grafana-server"),
        crate::parts::IP,
        NETMASK,
    ],
    example: &[("id", "charts"), ("unit", "grafana-server"), ("ip", "192.0.2.11")],
    make: |answers| {
        let unit = answers.get("unit").trim_end_matches(".service");
        let unit =
            primitive(answers.get("id"), &format!("systemd:{unit}")).times("100s", "100s", "60s", "100s");
        service(answers, unit)
    },
};

pub(super) const MACHINE: Wizard = Wizard {
    name: "virtual-machine",
    other_names: &["vm", "libvirt-domain"],
    category: Category::Basic,
    title: "libvirt virtual machine",
    about: "A domain that can be live-migrated if its disks are shared. Its XML definition must be at the same path on \
            each node, and libvirt must not start it by itself.",
    parameters: &[
        ID,
        required("config", Kind::Path, "XML definition of the domain"),
        usual("hypervisor", Kind::Text, "qemu:///system", "hypervisor URI"),
        usual("live", Kind::YesNo, "yes", "use live migration"),
        usual("migration_transport", Kind::Choice(&["ssh", "tls", "tcp"]), "ssh", "migration transport"),
    ],
    example: &[("id", "desktop"), ("config", "/etc/libvirt/qemu/desktop.xml")],
    make: |answers| {
        let machine = primitive(answers.get("id"), "ocf:heartbeat:VirtualDomain")
            .answers(answers, &["config", "hypervisor", "migration_transport"])
            .times("90s", "90s", "10s", "30s")
            .operation("migrate_to", &[("timeout", "120s")])
            .operation("migrate_from", &[("timeout", "60s")])
            .meta("allow-migrate", if answers.is_yes("live") { "true" } else { "false" });
        vec![machine.change()]
    },
};

pub(super) const MAIL: Wizard = Wizard {
    name: "mailto",
    other_names: &["mail"],
    category: Category::Basic,
    title: "Mail when resources start or stop",
    about: "Put it into a group or a colocation: it sends mail whenever it starts or stops. The nodes need a working \
            mail command.",
    parameters: &[
        ID,
        required("email", Kind::Text, "recipient address"),
        usual("subject", Kind::Text, "Cluster", "subject prefix"),
    ],
    example: &[("id", "letter"), ("email", "admins@example.com"), ("subject", "Shop")],
    make: |answers| {
        let mail = primitive(answers.get("id"), "ocf:heartbeat:MailTo")
            .answers(answers, &["email", "subject"])
            .times("10s", "10s", "10s", "10s");
        vec![mail.change()]
    },
};
