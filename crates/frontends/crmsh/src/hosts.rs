//! What the levels `cluster` and `corosync` share: commands across hosts through the host service (rule 6.11.2).

use std::process::ExitCode;

use commands::options::{self, NO_SHORT, Opt, Table, flag};
use host::Places;
use host::cluster::{self, Failure};
use host::fleet::Fleet;
use host::plan::{Plan, Step, Voice};

use crate::say::Say;
use crate::shell::{Done, Given, Shell, Trouble};

pub const DRY_RUN: Opt = flag(NO_SHORT, "dry-run", "Show the steps without changing anything");

impl From<Failure> for Trouble {
    fn from(failure: Failure) -> Trouble {
        Trouble::new(failure.to_string())
    }
}

/// A command with its options.
pub struct Call<'s> {
    pub shell: &'s Shell,
    pub given: options::Given,
}

/// Reads the options and runs `work`, unless help was asked for.
pub fn call(shell: &Shell, given: &Given<'_>, table: &Table, work: impl FnOnce(&Call) -> Done) -> Done {
    let words: Vec<String> = given.texts().into_iter().map(str::to_owned).collect();
    match options::read(table, &words) {
        Ok(given) => work(&Call { shell, given }),
        Err(code) if code == ExitCode::SUCCESS => Ok(()),
        Err(_) => Err(Trouble::told()),
    }
}

pub fn fleet() -> Result<Fleet, Failure> {
    Ok(Fleet::open(&Places::system())?)
}

impl Call<'_> {
    pub fn is_dry(&self) -> bool {
        self.given.has("dry-run")
    }

    pub fn with<T>(
        &self,
        work: impl FnOnce(&mut cluster::Command) -> cluster::Result<T>,
    ) -> Result<T, Trouble> {
        Ok(work(&mut cluster::Command {
            places: &Places::system(),
            voice: &mut Progress(&self.shell.say),
            force: self.shell.settings.force() || self.given.has("force"),
            skip_offline: false,
            dry_run: self.is_dry(),
        })?)
    }

    /// Carries a command out, or shows its plan.
    pub fn carry_out(&self, work: impl FnOnce(&mut cluster::Command) -> cluster::Result<Plan>) -> Done {
        let plan = self.with(work)?;
        if self.is_dry() {
            print!("{plan}");
        }
        Ok(())
    }

    pub fn run(&self, plan: Plan) -> Done {
        self.carry_out(|command| command.carry_out(&fleet()?, &plan).map(|()| plan))
    }

    /// The named nodes, else all.
    pub fn nodes(&self) -> Result<Vec<String>, Trouble> {
        let all = self.with(|command| command.nodes())?;
        let named = Vec::from_iter(
            self.given.words.iter().map(|it| host::node_names::meant_by(&Places::system(), it)),
        );
        match named.iter().find(|name| !all.contains(name)) {
            Some(name) => Err(Trouble::new(format!("Node '{name}' is not a member of the cluster"))),
            None if named.is_empty() => Ok(all),
            None => Ok(named),
        }
    }

    /// Reports a result, unless this is a dry run.
    pub fn done(&self, text: impl AsRef<str>) {
        if !self.is_dry() {
            self.shell.say.info(text);
        }
    }
}

struct Progress<'s>(&'s Say);

impl Voice for Progress<'_> {
    fn begin(&mut self, step: &Step) {
        self.0.info(step.to_string());
    }

    fn done(&mut self, _: &Step, _: &str) {}

    fn note(&mut self, host: &str, text: &str) {
        self.0.info(format!("{host}: {text}"));
    }

    fn warn(&mut self, host: &str, text: &str) {
        self.0.warning(format!("{host}: {text}"));
    }
}

/// Runs another command of this program, or shows it.
pub fn step(call: &Call, command: &str, values: &[&str]) -> Done {
    let words: Vec<&str> = command.split(' ').chain(values.iter().copied()).collect();
    if call.is_dry() {
        println!("  systole {}", Vec::from_iter(words.iter().map(|it| api::shell_word(it))).join(" "));
        return Ok(());
    }
    crate::levels::ended(crate::own::run(words[0], &words[1..]))
}
