//! The commands of `pcs acl`.

use commands::Effect::{ChangesCib, Reads};

use super::{ANY, Command, Group, command, help, lenient};
use crate::handlers::renamed;
use crate::{acl, strs};

pub const GROUP: Group = Group {
    name: "acl",
    summary: "Access control lists (ACLs).",
    syntax: "[commands]...",
    about: "Access control lists (ACLs)",
    heading: "Commands",
    commands: COMMANDS,
    examples: &[],
};

const COMMANDS: &[Command] = &[
    command("[config]", 0..=0, Reads, |pcs, _| pcs.list_rights()).with_options("-f").with_help(&[help(
        "[config]",
        "Users, groups and roles.",
        "pcs acl",
    )]),
    command("enable", 0..=0, ChangesCib, |pcs, _| pcs.enable_rights(true))
        .with_options("-f --force --wait")
        .with_help(&[help("enable", "Enables ACLs.", "pcs acl enable")]),
    command("disable", 0..=0, ChangesCib, |pcs, _| pcs.enable_rights(false))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "disable",
            "Disables ACLs: all members of the group haclient have full access.",
            "pcs acl disable",
        )]),
    command("role create", 1..=ANY, ChangesCib, |pcs, args| pcs.change(|cib| acl::role_create(cib, args)))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "role create <role id> [description=<description>] [((read | write | deny) (xpath <query> \
             | id <id>))...]",
            "Creates a role with its permissions.",
            "pcs acl role create look read xpath /cib",
        )]),
    command("role delete|remove", 1..=1, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::role_delete(cib, &args[0], pcs.options.flag("--autodelete")))
    })
    .with_options("-f --force --wait --autodelete")
    .with_help(&[
        help(
            "role delete <role id>",
            "Removes a role, also from its users and groups.",
            "pcs acl role delete look",
        ),
        help("role remove <role id>", "The same as 'role delete'.", "pcs acl role remove operator"),
    ]),
    command("role assign", 1..=ANY, ChangesCib, |pcs, args| pcs.change(|cib| acl::assign(cib, &strs(args))))
        .with_options("-f --force --wait")
        .with_help(&[help(
            "role assign <role id> [to] [user|group] <username/group>",
            "Assigns a role to a user or group.",
            "pcs acl role assign look to user alice",
        )]),
    command("role unassign", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::unassign(cib, &strs(args), pcs.options.flag("--autodelete")))
    })
    .with_options("-f --force --wait --autodelete")
    .with_help(&[help(
        "role unassign <role id> [from] [user|group] <username/group>",
        "Removes a role from a user or group.",
        "pcs acl role unassign look from user alice",
    )]),
    command("user create", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::target_create(cib, "user", &strs(args)))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "user create <username> [<role id>]...",
        "Creates an ACL user with roles.",
        "pcs acl user create alice look",
    )]),
    command("user delete|remove", 1..=1, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::target_delete(cib, "user", &args[0]))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help("user delete <username>", "Removes a user.", "pcs acl user delete alice"),
        help("user remove <username>", "The same as 'user delete'.", "pcs acl user remove alice"),
    ]),
    command("group create", 1..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::target_create(cib, "group", &strs(args)))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "group create <group> [<role id>]...",
        "Creates an ACL group with roles.",
        "pcs acl group create staff look",
    )]),
    command("group delete|remove", 1..=1, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::target_delete(cib, "group", &args[0]))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help("group delete <group>", "Removes a group.", "pcs acl group delete staff"),
        help("group remove <group>", "The same as 'group delete'.", "pcs acl group remove staff"),
    ]),
    command("permission add", 4..=ANY, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::permission_add(cib, args))
    })
    .with_options("-f --force --wait")
    .with_help(&[help(
        "permission add <role id> ((read | write | deny) (xpath <query> | id <id>))...",
        "Adds permissions to a role.",
        "pcs acl permission add look write id web",
    )]),
    command("permission delete|remove", 1..=1, ChangesCib, |pcs, args| {
        pcs.change(|cib| acl::permission_delete(cib, &args[0]))
    })
    .with_options("-f --force --wait")
    .with_help(&[
        help(
            "permission delete <permission id>",
            "Removes a permission.",
            "pcs acl permission delete look-write",
        ),
        help(
            "permission remove <permission id>",
            "The same as 'permission delete'.",
            "pcs acl permission remove operator-read",
        ),
    ]),
    lenient("show", 0..=0, Reads, |pcs, _| renamed("acl config", || pcs.list_rights())).with_options("-f"),
];
