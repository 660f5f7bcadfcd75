//! `ocf:systole:postgresql`: a promotable OCF agent for PostgreSQL that loses no acknowledged commit, and repairs its copies
//! (`docs/internals/postgresql-agent.md`). It runs under Systole and under Pacemaker, and calls only their `attrd_updater` and `crm_mon`.
//!
//! The decisions are those of the crate `postgresql-rule`. The actions are short; a [`job`] does all that is slow. [`setup`] is the
//! part of `systole database` that runs on each host.

mod actions;
mod archive;
mod archiver;
mod busy;
mod cluster;
mod config_test;
mod conflicts;
mod consumers;
mod data;
mod flaws;
mod hba;
mod histories;
mod instance;
mod job;
mod leftover;
mod mirror;
mod monitor;
mod notes;
mod password;
mod process;
mod promote;
mod psql;
mod query;
mod reload;
mod role;
mod server;
mod settings;
mod setup;
mod slow_logins;
mod storage;
mod stray;
mod subscriptions;
mod unit;
mod vote;

use std::process::ExitCode;

const USAGE: &str = "Usage: systole-postgresql reload [DATADIR]
       systole-postgresql hba [DATADIR]
       systole-postgresql retire DATADIR

reload  Reloads this host's members of replicated databases, and fails if a configuration file has an error.
hba     Prints the lines with which their pg_hba.conf must begin.
retire  Ends the membership of the copy in DATADIR, so that it is never started or promoted again. Its data stays.

Otherwise this program is the OCF agent ocf:systole:postgresql, which 'systole database add' sets up.";

fn main() -> ExitCode {
    process::restrict_new_files();
    let words = Vec::from_iter(std::env::args_os().skip(1).map(|it| it.to_string_lossy().into_owned()));
    let outcome = match Vec::from_iter(words.iter().map(String::as_str))[..] {
        ["meta-data"] => Ok(include_str!("metadata.xml").trim_end().to_owned()),
        ["--help" | "-h" | "help" | "usage"] => Ok(USAGE.to_owned()),
        ["--version"] => Ok(format!("systole-postgresql {}", env!("CARGO_PKG_VERSION"))),
        ["job"] => job::run().map(|()| String::new()),
        ["host"] => setup::serve(),
        [command @ ("reload" | "hba")] => reload::for_all(command),
        ["reload", datadir] => reload::reload(datadir.as_ref()),
        ["hba", datadir] => reload::print_hba(datadir.as_ref()),
        ["retire", datadir] => setup::retire_by_hand(datadir.as_ref()),
        [action] if action != "retire" => {
            let code = actions::run(action);
            psql::end_all();
            return ExitCode::from(code);
        }
        _ => {
            eprintln!("{USAGE}");
            return ExitCode::from(actions::BAD_ARGUMENTS);
        }
    };
    psql::end_all();
    match outcome {
        Ok(text) if text.is_empty() => {}
        Ok(text) => println!("{text}"),
        Err(error) => {
            eprintln!("{error}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}
