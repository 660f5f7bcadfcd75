//! Runs the passive checks in a child process.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use agents::Agents;
use agents::process::{self, Control, Environment, Spec};
use platform::process::Identity;

#[derive(Default)]
pub(super) struct Child {
    /// Those that could not be killed, with what they hang on. Another one would only hang beside them.
    stuck: Vec<(Identity, BTreeSet<String>)>,
}

impl Child {
    pub async fn run(&mut self, agents: &Agents, mut input: checks::Input) -> Result<checks::Output, String> {
        self.stuck.retain(|(process, _)| process.is_alive());
        if self.stuck.iter().any(|(_, subjects)| subjects.is_empty()) {
            return Err("an earlier check still hangs".to_owned());
        }
        input.hanging = self.stuck.iter().flat_map(|(_, subjects)| subjects.clone()).collect();
        (input.ocf, input.fence) = (agents.search.ocf.clone(), agents.search.fence.clone());
        input.path = agents.environment.get("PATH").cloned().unwrap_or_default();
        input.tables = checks::tables();
        let spec = Spec {
            program: platform::program::RUNNING.into(),
            arguments: vec!["internal".into(), "check-host".into()],
            environment: Environment::default(),
            input: Some(serde_json::to_vec(&input).map_err(|it| it.to_string())?),
            timeout: checks::TIMEOUT * 2,
            spare_group: false,
            identity: None,
        };
        let identity = Arc::new(OnceLock::new());
        let noted = identity.clone();
        let started = Box::new(move |pid| _ = noted.set(Identity::of(pid)));
        let ended = process::execute(&spec, Control { started: Some(started), ..Control::default() }).await;
        let output = serde_json::from_slice::<checks::Output>(&ended.stdout);
        if let Some(process) = identity.get().copied().flatten().filter(|it| it.is_alive()) {
            self.stuck.push((process, output.as_ref().map(|it| it.hanging.clone()).unwrap_or_default()));
        }
        output.map_err(|_| {
            format!("{:?} {}", ended.end, String::from_utf8_lossy(&ended.stderr)).trim().to_owned()
        })
    }
}
