//! The examples of `docs/concepts.md` and `docs/configure` work, and all references to pages resolve.
//!
//! An example is two `sh` blocks that begin with `# pcs` and `# crm`. Each page runs from top to bottom on two CIB
//! files, one per dialect, whose configurations must be equivalent after every example. Comments of the form
//! `<!-- NAME: ARGUMENT -->` prepare and check both files. Every example needs a check.
//!
//! | comment | meaning |
//! | --- | --- |
//! | `resources: A B` | creates dummy resources with a monitor every 10 s |
//! | `run: COMMAND` | the shell command succeeds |
//! | `prints: TEXT` | the last example or `run` printed this |
//! | `event: OPTIONS` | `crm_simulate` injects this into the next transition |
//! | `date: DATE` | the time of all later transitions |
//! | `actions: stop A, start A` | the cluster becomes idle after exactly these changes of role |
//! | `expect: A=node1,node2:Promoted B=` | once the cluster is idle, these resources run exactly there |
//!
//! A `text` block is a sample of output: its first line is `$ COMMAND`, and the command must print exactly the other lines.
//!
//! Agents are stubs. `MANUAL_AGENTS=/usr/lib` reads the metadata of the installed ones instead.

// scenario tests touch files and processes: that is what they are for
#![allow(clippy::disallowed_methods, clippy::disallowed_types, clippy::unwrap_used)]

mod markdown;
mod manual {
    mod cluster;
    mod equivalence;
    mod examples;
    mod links;
    mod reference;
    mod tools;
}
