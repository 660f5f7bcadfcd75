//! `crm cluster init`, `join` and `remove` (rules 5e.8.1 and 6.11), without ssh.

use change::corosync::{Section, Transport, check_value};
use commands::options::{NO_SHORT, Opt, Table, flag, old_flag, old_value, value};
use host::cluster::members::Newcomer;
use host::cluster::setup::After;
use host::cluster::{self, Failure, own_addresses, own_ipv6_addresses};
use host::invitation::Invitation;
use host::login::Login;
use host::self_fencing::SelfFencing;
use host::{PORT, Places, enrol};

use crate::hosts::{Call, DRY_RUN, call, fleet, step};
use crate::shell::{Done, Given, Shell, Trouble};

const YES: Opt = flag('y', "yes", "Do not ask for confirmation");
const QUIET: Opt = old_flag('q', "quiet", "quiet");
const INTERFACE: Opt =
    value('i', "interface", "IF", "Network interface or address of this host; once for each link");

/// An option about ssh keys or csync2, neither of which is set up or used.
const fn unneeded(short: char, long: &'static str) -> Opt {
    old_flag(short, long, long)
}

/// Options that are refused, with the reason.
const UNSUPPORTED: [(&str, &str); 2] = [
    (
        "gfs2-device",
        "-g, -o, -C and -m are not supported, because init formats no file system: create the cluster with fencing, then follow docs/guides/gfs2.md, or 'crm script show ocfs2'",
    ),
    (
        "multi-heartbeats",
        "-M is not supported, because init does not guess a second network: give -i once for each link",
    ),
];

const INIT: Table = Table {
    tool: "crm cluster init",
    effect: commands::Effect::ChangesHostByPlan,
    about: "create a new cluster; with the stage qdevice, sbd or admin, add that to the running one",
    options: &[
        value('n', "name", "NAME", "Name of the cluster (hacluster)"),
        INTERFACE,
        value(
            'N',
            "node",
            "HOST",
            "Another node; asks for the password of hacluster there (may be repeated)",
        ),
        value('t', "transport", "KIND", "knet (default), udpu or udp"),
        flag('u', "unicast", "The same as '-t udpu'"),
        flag('U', "multicast", "The same as '-t udp'"),
        value('A', "admin-ip", "IP", "A floating address for administration"),
        flag('S', "enable-sbd", "Fence with watchdogs, without disks"),
        value(
            's',
            "sbd-device",
            "DEVICE",
            "Fence with this shared disk, which is initialized (may be repeated)",
        ),
        value('w', "watchdog", "DEVICE", "Watchdog device (/dev/watchdog)"),
        value(NO_SHORT, "qnetd-hostname", "HOST", "Use the quorum device on this host"),
        value(NO_SHORT, "qdevice-port", "PORT", "Its port (5403)"),
        value(NO_SHORT, "qdevice-algo", "NAME", "ffsplit (default) or lms"),
        value(NO_SHORT, "qdevice-tie-breaker", "WHO", "lowest (default), highest, or a node id"),
        old_value(NO_SHORT, "qnetd-port", "qdevice-port"),
        value(NO_SHORT, "qdevice-tls", "MODE", "on (default), off or required"),
        value(NO_SHORT, "qdevice-heuristics", "COMMANDS", "Commands with absolute paths, separated by ';'"),
        value(NO_SHORT, "qdevice-heuristics-mode", "MODE", "sync (default), on or off"),
        flag('I', "ipv6", "Use this host's IPv6 addresses"),
        flag('F', "force", "Override the checks that allow it"),
        unneeded('x', "skip-csync2-sync"),
        unneeded(NO_SHORT, "no-overwrite-sshkey"),
        unneeded(NO_SHORT, "use-ssh-agent"),
        unneeded(NO_SHORT, "no-use-ssh-agent"),
        old_value('g', "gfs2-device", "gfs2-device"),
        old_value('o', "ocfs2-device", "gfs2-device"),
        old_value('m', "mount-point", "gfs2-device"),
        old_flag('C', "cluster-lvm2", "gfs2-device"),
        old_flag('M', "multi-heartbeats", "multi-heartbeats"),
        YES,
        QUIET,
        DRY_RUN,
    ],
    examples: &[
        "crm cluster init -n my_cluster -y",
        "crm cluster init -y -N node2 -N node3 -S",
        "crm cluster init qdevice --qnetd-hostname witness",
    ],
};

const JOIN: Table = Table {
    tool: "crm cluster join",
    effect: commands::Effect::ChangesHostByPlan,
    about: "add this host to a cluster",
    options: &[
        value('c', "cluster-node", "HOST", "A node of the cluster; asks for the password of hacluster there"),
        INTERFACE,
        value('w', "watchdog", "DEVICE", "Watchdog device, if it differs from that of the other nodes"),
        unneeded(NO_SHORT, "use-ssh-agent"),
        unneeded(NO_SHORT, "no-use-ssh-agent"),
        YES,
        QUIET,
        DRY_RUN,
    ],
    examples: &["crm cluster join -c node1"],
};

const REMOVE: Table = Table {
    tool: "crm cluster remove",
    effect: commands::Effect::ChangesHostByPlan,
    about: "remove a node or the quorum device from the cluster",
    options: &[
        value('c', "cluster-node", "NODE", "The node"),
        flag('F', "force", "Allow removing this host, or a node that is down"),
        flag(NO_SHORT, "qdevice", "Remove the quorum device"),
        YES,
        QUIET,
        DRY_RUN,
    ],
    examples: &["crm cluster remove -y node3"],
};

/// What crmsh gives a new cluster.
const DEFAULTS: [&str; 3] = [
    "property stonith-enabled=false",
    "op_defaults timeout=600",
    "rsc_defaults resource-stickiness=1 migration-threshold=3",
];

pub fn init(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &INIT, |call| {
        let has = |option| call.given.has(option);
        if call.given.value("admin-ip").is_some_and(|address| address.parse::<std::net::IpAddr>().is_err()) {
            return Err(Trouble::new("--admin-ip takes an IP address"));
        }
        if let Some((_, reason)) = UNSUPPORTED.into_iter().find(|(option, _)| has(option)) {
            return Err(Trouble::new(reason));
        }
        // before anything is changed
        device_options(call)?;
        match call.given.words.join(" ").as_str() {
            "" => new_cluster(call),
            "qdevice" if has("qnetd-hostname") => quorum_device(call),
            "sbd" if has("enable-sbd") || has("sbd-device") => sbd(call),
            "admin" if has("admin-ip") => admin_address(call),
            _ => Err(Trouble::new(
                "the stages are 'qdevice --qnetd-hostname HOST', 'sbd -S', 'sbd -s DEVICE' and 'admin -A IP'",
            )),
        }
    })
}

fn new_cluster(call: &Call) -> Done {
    let name = call.given.value("name").unwrap_or("hacluster");
    let short =
        [("unicast", "udpu"), ("multicast", "udp")].into_iter().find(|(option, _)| call.given.has(option));
    let kind = call.given.value("transport").or(short.map(|(_, kind)| kind)).unwrap_or("knet");
    let transport =
        Transport::parse(kind).ok_or_else(|| Trouble::new("the transport is knet, udpu or udp"))?;
    let named = call.given.values("node").flat_map(str::split_whitespace).map(without_user);
    let others: Vec<&str> = named.filter(|node| *node != host::identity::host_name()).collect();
    if !others.is_empty() && (interfaces(call).len() > 1 || call.given.has("ipv6")) {
        return Err(Trouble::new(
            "with several links or -I, each node chooses its addresses: run 'crm cluster join -c HOST -i IF...' there instead of -N",
        ));
    }
    let addresses = match call.given.has("ipv6") {
        true => own_ipv6_addresses(&interfaces(call)).map_err(Trouble::new)?,
        false => interfaces(call),
    };
    log_in(call, &others)?;
    let facts = host::facts::gather(&Places::system(), &[]);
    // a repeated command goes on with the rest
    if !(facts.manager_runs && facts.is_member() && facts.cluster.is_some_and(|cluster| cluster.name == name))
    {
        call.carry_out(|command| command.init(name, &addresses, transport, &After::ONLINE))?;
        DEFAULTS.iter().try_for_each(|statement| step(call, &format!("crm configure {statement}"), &[]))?;
    }
    for node in others {
        add(call, node, Vec::new())?;
    }
    quorum_device(call).and_then(|()| sbd(call)).and_then(|()| admin_address(call))?;
    // on a running cluster this prints the offers for fencing and an invitation
    if call.is_dry() { Ok(()) } else { step(call, "cluster init", &[name]) }
}

pub fn join(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &JOIN, |call| {
        let member = call.given.value("cluster-node").filter(|_| call.given.words.is_empty());
        let member =
            member.ok_or_else(|| Trouble::new("name a node of the cluster, and no stage: -c HOST"))?;
        if member.parse::<Invitation>().is_ok() {
            return Err(Trouble::new("this is an invitation: give it to 'systole cluster join'"));
        }
        let given = interfaces(call);
        let mut addresses =
            if given.is_empty() { Vec::new() } else { own_addresses(&given).map_err(Trouble::new)? };
        log_in(call, &[without_user(member)])?;
        let fleet = fleet()?;
        let own = fleet.identity();
        if addresses.is_empty() {
            addresses.extend(own.hosts().get(&own.name).map(|host| host.address.clone()));
        }
        if !call.is_dry() && !addresses.iter().all(|it| is_ipv6(it)) && uses_only_ipv6(without_user(member))?
        {
            addresses = own_ipv6_addresses(&given).map_err(Trouble::new)?;
        }
        add(call, &own.name, addresses)?;
        call.done("Done");
        Ok(())
    })
}

fn is_ipv6(address: &str) -> bool {
    host::facts::resolve(address).addresses.first().is_some_and(std::net::IpAddr::is_ipv6)
}

/// Of the cluster of this known host.
fn uses_only_ipv6(member: &str) -> Result<bool, Failure> {
    let fleet = fleet()?;
    let files = cluster::fetch(&fleet, fleet.identity().hosts().find(member).unwrap_or(member))?;
    let members = change::corosync::parse(&cluster::text(&files))?.members();
    Ok(members.first().is_some_and(|it| it.addresses.iter().all(|it| is_ipv6(it))))
}

pub fn remove(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &REMOVE, |call| {
        let nodes: Vec<&str> =
            call.given.words.iter().map(String::as_str).chain(call.given.values("cluster-node")).collect();
        let is_forced = call.given.has("force") || call.shell.settings.force();
        match (&nodes[..], call.given.has("qdevice")) {
            ([], true) => {
                confirm(call, "Remove the quorum device")?;
                call.carry_out(|command| command.change_quorum_device(&without_device))
            }
            ([node], false)
                if host::node_names::meant_by(&Places::system(), node) == fleet()?.identity().name
                    && !is_forced =>
            {
                Err(Trouble::new("Removing self requires --force"))
            }
            ([node], false) => {
                confirm(call, &format!("Remove node {node} from the cluster"))?;
                call.carry_out(|command| command.remove(node))
            }
            _ => Err(Trouble::new("name one node, or --qdevice")),
        }
    })
}

fn without_device(conf: &mut Section) -> Result<(), String> {
    conf.quorum_device().ok_or("No QDevice configuration in this cluster")?;
    conf.section_mut("quorum").remove_section("device");
    conf.fit_quorum();
    Ok(())
}

fn confirm(call: &Call, question: &str) -> Done {
    match call.is_dry() || call.given.has("yes") || call.given.has("force") || call.shell.ask(question) {
        true => Ok(()),
        false => Err(Trouble::new(format!("{question}? Not confirmed: use -y to confirm"))),
    }
}

fn interfaces(call: &Call) -> Vec<String> {
    call.given.values("interface").map(str::to_owned).collect()
}

/// crmsh takes `USER@HOST` for ssh.
fn without_user(host: &str) -> &str {
    host.rsplit('@').next().unwrap_or(host)
}

/// Makes hosts known, with the password of `hacluster` where they are not.
fn log_in(call: &Call, hosts: &[&str]) -> Done {
    if call.is_dry() || hosts.is_empty() {
        return Ok(());
    }
    host::ensure_served().map_err(Trouble::new)?;
    let fleet = fleet()?;
    let candidates: Vec<_> = hosts.iter().map(|name| enrol::look(&fleet, name, None, PORT)).collect();
    call.shell.say.info(format!("Logging in to {} as hacluster", hosts.join(", ")));
    let login = Login { user: Some("hacluster"), password: None, is_confirmed: call.given.has("yes") };
    let results = enrol::admit_all(&Places::system(), &candidates, &login).map_err(Failure::from)?;
    let failed: Vec<String> = hosts
        .iter()
        .zip(results)
        .filter_map(|(host, result)| Some(format!("{host}: {}", result.err()?)))
        .collect();
    if failed.is_empty() { Ok(()) } else { Err(Trouble::new(failed.join("; "))) }
}

/// Adds a known host; without addresses, by the one under which it is known.
fn add(call: &Call, name: &str, mut addresses: Vec<String>) -> Done {
    if call.is_dry() {
        println!("  {name}: join the cluster");
        return Ok(());
    }
    if addresses.is_empty() {
        addresses.extend(fleet()?.identity().hosts().get(name).map(|host| host.address.clone()));
    }
    let via = call.given.value("cluster-node").map(|member| without_user(member).to_owned());
    // init sets up its watchdog later, on all nodes
    let watchdog = call.given.value("watchdog").filter(|_| via.is_some()).map(str::to_owned);
    let devices = SelfFencing { watchdog, ..SelfFencing::default() };
    let newcomer = Newcomer { name: name.to_owned(), addresses, via, devices };
    call.carry_out(|command| command.add(&newcomer, &After::ONLINE))
}

fn quorum_device(call: &Call) -> Done {
    let Some(server) = call.given.value("qnetd-hostname").map(without_user) else { return Ok(()) };
    let options = device_options(call)?;
    log_in(call, &[server])?;
    step(call, "pcs quorum device add model net", &options.iter().map(String::as_str).collect::<Vec<_>>())
}

/// The arguments of `pcs quorum device add model net`.
fn device_options(call: &Call) -> Result<Vec<String>, Trouble> {
    let given = &call.given;
    for (option, needed) in [
        ("qdevice-heuristics", "qnetd-hostname"),
        ("qdevice-tls", "qnetd-hostname"),
        ("qdevice-heuristics-mode", "qdevice-heuristics"),
    ] {
        if given.has(option) && !given.has(needed) {
            return Err(Trouble::new(format!("--{option} needs --{needed}")));
        }
    }
    for (option, choices) in
        [("qdevice-tls", ["on", "off", "required"]), ("qdevice-heuristics-mode", ["sync", "on", "off"])]
    {
        if given.value(option).is_some_and(|it| !choices.contains(&it)) {
            return Err(Trouble::new(format!("--{option} takes one of: {}", choices.join(", "))));
        }
    }
    let Some(server) = given.value("qnetd-hostname").map(without_user) else { return Ok(Vec::new()) };
    check_value(server).map_err(Trouble::new)?;
    let algorithm = given.value("qdevice-algo").unwrap_or("ffsplit");
    let mut options = vec![format!("host={server}"), format!("algorithm={algorithm}")];
    for (option, name) in
        [("qdevice-port", "port"), ("qdevice-tie-breaker", "tie_breaker"), ("qdevice-tls", "tls")]
    {
        options.extend(given.value(option).map(|value| format!("{name}={value}")));
    }
    let Some(commands) = given.value("qdevice-heuristics") else { return Ok(options) };
    check_value(commands).map_err(Trouble::new)?;
    let mode = given.value("qdevice-heuristics-mode").unwrap_or("sync");
    options.extend(["heuristics".to_owned(), format!("mode={mode}")]);
    for (number, command) in commands.split(';').map(str::trim).filter(|it| !it.is_empty()).enumerate() {
        if !command.starts_with('/') {
            return Err(Trouble::new(format!(
                "--qdevice-heuristics: '{command}' must begin with an absolute path"
            )));
        }
        options.push(format!("exec_check{number}={command}"));
    }
    Ok(options)
}

fn sbd(call: &Call) -> Done {
    let disks = call.given.values("sbd-device").flat_map(|all| all.split(';'));
    let disks: Vec<String> = disks.map(|disk| format!("device={disk}")).collect();
    let watchdog = call.given.value("watchdog").map(|path| format!("watchdog={path}"));
    let all: Vec<&str> = disks.iter().chain(&watchdog).map(String::as_str).collect();
    if disks.is_empty() {
        return if call.given.has("enable-sbd") { step(call, "fence setup watchdog", &all) } else { Ok(()) };
    }
    confirm(call, "All data on the sbd devices will be destroyed. Continue")?;
    step(call, "pcs stonith sbd device setup --force", &all[..disks.len()])?;
    step(call, "fence setup sbd", &all)
}

fn admin_address(call: &Call) -> Done {
    let Some(address) = call.given.value("admin-ip") else { return Ok(()) };
    let statement = format!(
        "primitive admin-ip ocf:heartbeat:IPaddr2 params ip={address} op monitor interval=10 timeout=20"
    );
    step(call, &format!("crm configure {statement}"), &[])
}
