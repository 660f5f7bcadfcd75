//! The commands of `pcs constraint`.

use commands::Effect::{ChangesCib, Reads};

use super::{ANY, Command, Group, command, help, lenient};
use crate::handlers::renamed;
use crate::{constraint, listing, print_lines, strs};

pub const GROUP: Group = Group {
    name: "constraint",
    summary: "Location, colocation, order and ticket constraints.",
    syntax: "[constraints]...",
    about: "Location, colocation, order and ticket constraints",
    heading: "Constraints",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[config]", 0..=0, Reads, |pcs, _| pcs.list_constraints(None, &[]))
        .with_options("-f --force --wait --full --all --output-format")
        .with_help(&[help(
            "[config] [--full] [--all] [--output-format text|cmd|json]",
            "All constraints; '--full' with their ids.",
            "pcs constraint config --full",
        )]),
    command("location * prefers", 2..=ANY, ChangesCib, |pcs, args| pcs.preference("prefers", args))
        .with_options("-f --force --wait --full --all --output-format")
        .with_help(&[help(
            "location <resource> prefers <node>[=<score>] [<node>[=<score>]]...",
            "The resource runs on these nodes if it can. A resource is an id, or 'regexp%<pattern>'.",
            "pcs constraint location web prefers node1=50",
        )]),
    command("location * avoids", 2..=ANY, ChangesCib, |pcs, args| pcs.preference("avoids", args))
        .with_options("-f --force --wait --full --all --output-format")
        .with_help(&[help(
            "location <resource> avoids <node>[=<score>] [<node>[=<score>]]...",
            "The resource avoids these nodes.",
            "pcs constraint location web avoids node3",
        )]),
    command("location * rule", 2..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::location_rule(cib, &args[0], &args[1..], pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "location <resource> rule [id=<rule id>] [resource-discovery=<option>] \
         [role=Promoted|Unpromoted] [constraint-id=<id>] [score=<score> | \
         score-attribute=<attribute>] <expression>",
        "The score applies wherever the expression is true.",
        "pcs constraint location web rule score=-INFINITY 'not_defined pingd or pingd lt 1'",
    )]),
    command("location [config]", 0..=ANY, Reads, |pcs, args| {
        pcs.list_constraints(Some(listing::Family::Location), &strs(args))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "location [config [resources [<resource>...]] | [nodes [<node>...]]] [--full] \
         [--output-format text|cmd|json]",
        "Location constraints, by resource or by node.",
        "pcs constraint location",
    )]),
    command("location add", 3..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::location_add(cib, args, pcs.options.force, pcs.options.file.is_none()))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "location add <id> <resource> <node> [score=<score>] [resource-discovery=<option>]",
        "A location constraint with an id of your own.",
        "pcs constraint location add near web node1 score=50",
    )]),
    command("location delete|remove", 1..=1, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::location_delete(cib, &args[0]))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[
        help(
            "location delete <constraint id>",
            "Removes a location constraint.",
            "pcs constraint location delete near",
        ),
        help(
            "location remove <constraint id>",
            "The same as 'location delete'.",
            "pcs constraint location remove location-web-node1",
        ),
    ]),
    command("order [config]", 0..=ANY, Reads, |pcs, args| {
        pcs.list_constraints(Some(listing::Family::Order), &strs(args))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "order [config] [--full] [--output-format text|cmd|json]",
        "Order constraints.",
        "pcs constraint order",
    )]),
    command("order", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::order(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "order [<action>] <resource id> then [<action>] <resource id> [<options>]",
        "Creates an order constraint. Actions: start, promote, stop, demote. Options: \
         kind=Mandatory|Optional|Serialize, symmetrical=true|false.",
        "pcs constraint order database then web",
    )]),
    command("order set", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::set_constraint(cib, "order", args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "order set <resource1> [<resourceN>]... [<options>] [set <resourceX> ... [<options>]] \
         [setoptions [<constraint_options>]]",
        "Creates an order constraint with resource sets.",
        "pcs constraint order set disk db set web mail sequential=false",
    )]),
    command("order delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::remove_from_orders(cib, args))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[
        help(
            "order delete <resource1> [<resourceN>]...",
            "Removes resources from all order constraints.",
            "pcs constraint order delete web",
        ),
        help(
            "order remove <resource1> [<resourceN>]...",
            "The same as 'order delete'.",
            "pcs constraint order remove web",
        ),
    ]),
    command("colocation [config]", 0..=ANY, Reads, |pcs, args| {
        pcs.list_constraints(Some(listing::Family::Colocation), &strs(args))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "colocation [config] [--full] [--output-format text|cmd|json]",
        "Colocation constraints.",
        "pcs constraint colocation",
    )]),
    command("colocation add", 3..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::colocation(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "colocation add [<role>] <source resource id> with [<role>] <target resource id> \
         [<score>] [<options>] [id=constraint-id]",
        "The first runs where the second runs; with a negative score, where it does not.",
        "pcs constraint colocation add web with VIP",
    )]),
    command("colocation set", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::set_constraint(cib, "colocation", args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "colocation set <resource1> [<resourceN>]... [<options>] [set <resourceX> ... \
         [<options>]] [setoptions [<constraint_options>]]",
        "Creates a colocation constraint with resource sets.",
        "pcs constraint colocation set VIP web setoptions score=INFINITY",
    )]),
    command("colocation delete|remove", 2..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::remove_colocation(cib, &args[0], &args[1]))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[
        help(
            "colocation delete <source resource id> <target resource id>",
            "Removes the colocation of two resources.",
            "pcs constraint colocation delete web VIP",
        ),
        help(
            "colocation remove <source resource id> <target resource id>",
            "The same as 'colocation delete'.",
            "pcs constraint colocation remove web VIP",
        ),
    ]),
    command("ticket [config]", 0..=ANY, Reads, |pcs, args| {
        pcs.list_constraints(Some(listing::Family::Ticket), &strs(args))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "ticket [config] [--full] [--output-format text|cmd|json]",
        "Ticket constraints.",
        "pcs constraint ticket",
    )]),
    command("ticket add", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::ticket(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "ticket add <ticket> [<role>] <resource id> [<options>] [id=<constraint-id>]",
        "The resource runs only where the ticket is granted. Option: \
         loss-policy=fence|stop|freeze|demote.",
        "pcs constraint ticket add site-a db loss-policy=stop",
    )]),
    command("ticket set", 0..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::set_constraint(cib, "ticket", args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "ticket set <resource1> [<resourceN>]... [<options>] [set <resourceX> ... [<options>]] \
         setoptions <constraint_options>",
        "Creates a ticket constraint with resource sets.",
        "pcs constraint ticket set db web setoptions ticket=site-a",
    )]),
    command("ticket delete|remove", 2..=2, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::ticket_remove(cib, &args[0], &args[1]))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[
        help(
            "ticket delete <ticket> <resource id>",
            "Removes a ticket constraint.",
            "pcs constraint ticket delete site-a db",
        ),
        help(
            "ticket remove <ticket> <resource id>",
            "The same as 'ticket delete'.",
            "pcs constraint ticket remove site-a web",
        ),
    ]),
    command("delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::delete(cib, args))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[
        help(
            "delete <constraint id>...",
            "Removes constraints, or rules of constraints, by their ids.",
            "pcs constraint delete location-web-node1-50",
        ),
        help(
            "remove <constraint id>...",
            "The same as 'delete'.",
            "pcs constraint remove location-web-node1",
        ),
    ]),
    command("ref", 1..=ANY, Reads, |pcs, args| {
        print_lines(&constraint::references(&pcs.configuration()?, args))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "ref <resource>...",
        "Constraints that name a resource.",
        "pcs constraint ref web",
    )]),
    command("rule add", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::rule_add(cib, args, pcs.options.force))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[help(
        "rule add <constraint id> [id=<rule id>] [role=Promoted|Unpromoted] \
         [score=<score>|score-attribute=<attribute>] <expression>",
        "Adds a rule to a location constraint.",
        "pcs constraint rule add near score=100 date-spec hours=9-16 weekdays=1-5",
    )]),
    command("rule delete|remove", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| constraint::rule_delete(cib, &args[0]))
    })
    .with_options("-f --force --wait --full --all --output-format")
    .with_help(&[
        help(
            "rule delete <rule id>",
            "Removes a rule, and the constraint if that was its last rule.",
            "pcs constraint rule delete near-rule",
        ),
        help(
            "rule remove <rule id>",
            "The same as 'rule delete'.",
            "pcs constraint rule remove location-web-rule",
        ),
    ]),
    command("location show", 0..=ANY, Reads, |pcs, args| pcs.show_constraints("location", &strs(args)))
        .with_options("-f --force --wait --full --all --output-format"),
    command("order show", 0..=ANY, Reads, |pcs, args| pcs.show_constraints("order", &strs(args)))
        .with_options("-f --force --wait --full --all --output-format"),
    command("colocation show", 0..=ANY, Reads, |pcs, args| pcs.show_constraints("colocation", &strs(args)))
        .with_options("-f --force --wait --full --all --output-format"),
    command("ticket show", 0..=ANY, Reads, |pcs, args| pcs.show_constraints("ticket", &strs(args)))
        .with_options("-f --force --wait --full --all --output-format"),
    lenient("list|show", 0..=0, Reads, |pcs, _| {
        renamed("constraint config", || pcs.list_constraints(None, &[]))
    })
    .with_options("-f --force --wait --full --all --output-format"),
];
