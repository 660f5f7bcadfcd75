//! Reads the state of this host's disks: DRBD, shared volume groups, and how full the file systems are. Nothing is changed.

pub mod drbd;
pub mod lvm;
pub mod space;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use agents::process::{self, Control, End, Environment, Spec};
use platform::process::Identity;
pub use view::health::disks::Source;

/// For each run of a tool.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A program that is run again and again. One that hangs on a disk cannot be killed, so no other is started beside it.
#[derive(Default)]
pub struct Tool {
    last: Arc<OnceLock<Option<Identity>>>,
}

impl Tool {
    /// Its standard output, or why there is none.
    async fn run(&mut self, program: &str, arguments: &[&str]) -> Result<String, String> {
        let hangs = || format!("{program} does not answer");
        if self.last.get().copied().flatten().is_some_and(|it| it.is_alive()) {
            return Err(hangs());
        }
        let mut environment = Environment::default();
        environment.set("PATH", crate::host::PATH);
        let spec = Spec {
            program: "/usr/bin/env".into(),
            arguments: [program].iter().chain(arguments).map(Into::into).collect(),
            environment,
            input: None,
            timeout: TIMEOUT,
            spare_group: false,
            identity: None,
        };
        self.last = Arc::default();
        let noted = self.last.clone();
        let started = Box::new(move |pid| _ = noted.set(Identity::of(pid)));
        let ended = process::execute(&spec, Control { started: Some(started), ..Control::default() }).await;
        match ended.end {
            End::Exited(0) => Ok(String::from_utf8_lossy(&ended.stdout).into_owned()),
            End::Exited(127) => Err(format!("{program} is not installed")),
            End::Exited(code) => Err(format!("{program} has exited with {code}")),
            End::TimedOut => Err(hangs()),
            _ => Err(format!("{program} could not be run")),
        }
    }
}
