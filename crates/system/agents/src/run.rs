//! One run of one agent, by class: what it is given, and what its end means.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ffi::{CString, OsString};
use std::io::ErrorKind;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use rustix::fs::Mode;

use crate::plugin;
use crate::process::{self, Control, End, Ended, Spec, signal_text};
use crate::shim::Stage;
use crate::spawn::Environment;
use crate::{Agent, Agents, Class, FenceRun, Outcome, Run, SearchPath, Status, exit_code, worker};

/// Marks an agent's reason in its standard error.
pub const REASON_PREFIX: &str = "ocf-exit-reason:";

/// Marks parameters in an agent's environment.
const PARAMETER_PREFIX: &str = "OCF_RESKEY_";

/// Pacemaker's: other users cannot read an agent's files, such as a trace with its passwords (rule 4.2.1).
const UMASK: Mode = Mode::from_bits_truncate(0o026);

/// Longest pause between two attempts of a nagios plugin's start (rule 4.9.3).
const NAGIOS_PAUSE: Duration = Duration::from_secs(2);

/// How long a result waits for the secrets that are masked in its messages.
const MASKING: Duration = Duration::from_secs(5);

const SECRETS_HANG: &str = "the disk with the CIB secrets does not respond";

/// The parameters of a fence run or resource with their secrets; else the result of a run that lacks them.
type Secrets<'a> = Result<Cow<'a, BTreeMap<String, String>>, Outcome>;

impl Outcome {
    /// The texts that explain the result.
    pub fn messages(&mut self) -> impl Iterator<Item = &mut String> {
        let has_failed = self.status != Status::Done || self.exit_code != 0;
        [&mut self.stderr, &mut self.exit_reason].into_iter().chain(has_failed.then_some(&mut self.stdout))
    }
}

impl Agents {
    /// Runs a resource agent once.
    pub async fn run(&self, run: &Run, control: Control) -> Outcome {
        let outcome = match run.agent.class {
            Class::Ocf => self.run_ocf(run, control).await,
            Class::Lsb => self.run_lsb(run, control).await,
            Class::Nagios => self.run_nagios(run, control).await,
            Class::Systemd => self.run_systemd(run, control).await,
            Class::Service => match self.service_class(&run.agent.kind).await {
                Class::Systemd => self.run_systemd(run, control).await,
                _ => self.run_lsb(run, control).await,
            },
            Class::Stonith => Outcome::plain(
                Status::Error,
                exit_code::ERROR,
                "a fence agent is run with a fencing action, not as a resource agent",
            ),
        };
        self.mask_secrets(outcome, &run.agent.kind, &run.resource, &run.parameters).await
    }

    /// The result of a run that an earlier daemon has begun below a shim.
    pub async fn conclude(&self, run: &Run, ended: Ended) -> Outcome {
        let outcome = match run.agent.class {
            Class::Ocf => ocf_outcome(ended, run.timeout),
            _ => outcome(ended, "Resource agent", run.timeout, lsb_code),
        };
        self.mask_secrets(outcome, &run.agent.kind, &run.resource, &run.parameters).await
    }

    /// Masks the secrets that this run was given, also for a command that runs an agent without a cluster. The standard output
    /// of a successful run is an answer, and stays as it is.
    async fn mask_secrets(
        &self,
        mut outcome: Outcome,
        agent: &str,
        resource: &str,
        parameters: &BTreeMap<String, String>,
    ) -> Outcome {
        if outcome.messages().all(|text| text.is_empty()) {
            return outcome;
        }
        let Some(stashed) = crate::secrets::read(&self.search.secrets, resource, parameters, MASKING).await
        else {
            // any part of them may be a secret
            outcome
                .messages()
                .filter(|text| !text.is_empty())
                .for_each(|text| *text = SECRETS_HANG.to_owned());
            return outcome;
        };
        let mut secrets = api::SecretValues::default();
        let (hidden, public): (Vec<_>, Vec<_>) =
            parameters.iter().partition(|(name, value)| *value == api::STASHED || api::sounds_secret(name));
        for (name, value) in hidden {
            let value = stashed.get(name).and_then(Option::as_ref).unwrap_or(value);
            secrets.add(name, value);
            secrets.add_urls(value);
        }
        public.iter().for_each(|(_, value)| secrets.add_urls(value));
        for (name, value) in public {
            match name.starts_with("CRM_meta_") {
                true => secrets.allow(value),
                false => secrets.allow_parameter(name, value),
            }
        }
        let names = parameters.keys().map(String::as_str);
        names.chain([agent, resource]).for_each(|word| secrets.allow(word));
        outcome.messages().for_each(|text| *text = secrets.mask(&api::mask_urls(text)));
        outcome
    }

    /// Agent types of a class (and provider, for `ocf`; without one those of all providers).
    pub async fn types(&self, class: &str, provider: Option<&str>) -> Vec<String> {
        match class {
            "systemd" => self.systemd.list().await,
            "service" => {
                let mut names = self.search.types("lsb", None);
                names.extend(self.systemd.list().await);
                names.sort_by_cached_key(|name| (name.to_lowercase(), name.clone()));
                names.dedup();
                names
            }
            _ => self.search.types(class, provider),
        }
    }

    /// What a name of class `service` is now (rule 4.1.2).
    pub(crate) async fn service_class(&self, kind: &str) -> Class {
        let is_script = self.search.init_script(kind).exists();
        if is_script || (!self.systemd.knows(kind).await && self.search.lsb.is_dir()) {
            Class::Lsb
        } else {
            Class::Systemd
        }
    }

    async fn run_ocf(&self, run: &Run, control: Control) -> Outcome {
        if let Some(answer) = crate::connection::answer(&run.agent, &run.action) {
            return answer;
        }
        let provider = run.agent.provider.as_deref().unwrap_or_default();
        let (provider, kind) = (provider.to_owned(), run.agent.kind.clone());
        let program = match self.find(run.timeout, move |search| search.ocf_agent(&provider, &kind)).await {
            Ok(Some(program)) => program,
            Ok(None) => return not_installed(&run.agent),
            Err(timeout) => return timeout,
        };
        let parameters = match self.secrets(&run.resource, &run.parameters, run.timeout, Status::Done).await {
            Ok(parameters) => parameters,
            // rule 4.12.2: a stop is tried with what there is
            Err(outcome) if run.action == "stop" && outcome.status != Status::TimedOut => {
                Cow::Borrowed(&run.parameters)
            }
            Err(outcome) => return outcome,
        };
        let mut spec = self.spec(program, vec![run.action.clone().into()], run.timeout, run.spare_group);
        self.add_ocf_environment(&mut spec, run, &parameters);
        ocf_outcome(process::execute(&spec, control).await, run.timeout)
    }

    /// Looks for an agent's file on another thread: its directory may be on a share that hangs.
    async fn find(
        &self,
        timeout: Duration,
        look: impl FnOnce(&SearchPath) -> Option<PathBuf> + Send + 'static,
    ) -> Result<Option<PathBuf>, Outcome> {
        let search = self.search.clone();
        let found = tokio::time::timeout(timeout, worker::run(move || look(&search))).await;
        found.map_err(|_| {
            Outcome::plain(Status::TimedOut, exit_code::ERROR, "The agent's directory does not respond")
        })
    }

    /// Variables of rules 4.3.2 and 4.3.4.
    fn add_ocf_environment(&self, spec: &mut Spec, run: &Run, parameters: &BTreeMap<String, String>) {
        let variables = &mut spec.environment;
        variables.set("OCF_ROOT", &self.search.ocf_root.to_string_lossy());
        variables.set("OCF_RA_VERSION_MAJOR", "1");
        variables.set("OCF_RA_VERSION_MINOR", "1");
        variables.set("OCF_RESOURCE_INSTANCE", &run.resource);
        variables.set("OCF_RESOURCE_TYPE", &run.agent.kind);
        variables.set("OCF_RESOURCE_PROVIDER", run.agent.provider.as_deref().unwrap_or_default());
        variables.set("OCF_EXIT_REASON_PREFIX", REASON_PREFIX);
        for (name, value) in parameters {
            let (prefix, name) = variable(name);
            variables.set_joined(prefix, &name, value);
        }
    }

    async fn run_lsb(&self, run: &Run, control: Control) -> Outcome {
        let action = if run.action == "monitor" { "status" } else { &run.action };
        let program = self.search.init_script(&run.agent.kind);
        let spec = self.spec(program, vec![action.into()], run.timeout, run.spare_group);
        let ended = process::execute(&spec, control).await;
        let code = if action == "status" { lsb_status_code } else { lsb_code };
        outcome(ended, "Resource agent", run.timeout, code)
    }

    /// Rules 4.9.2 and 4.9.3.
    async fn run_nagios(&self, run: &Run, control: Control) -> Outcome {
        let probe = run.action == "monitor" && run.interval.is_zero();
        match run.action.as_str() {
            "start" | "monitor" => {}
            "stop" => return Outcome::plain(Status::Done, exit_code::OK, ""),
            _ => return Outcome::plain(Status::Done, exit_code::UNIMPLEMENTED, ""),
        }
        let program = self.search.nagios.join(&run.agent.kind);
        if run.agent.kind.contains('/') || !program.is_file() {
            return not_installed(&run.agent);
        }
        let arguments = if probe {
            vec!["--version".into()]
        } else {
            match self.secrets(&run.resource, &run.parameters, run.timeout, Status::Done).await {
                Ok(parameters) => nagios_arguments(&parameters),
                Err(outcome) => return outcome,
            }
        };
        let spec = self.spec(program, arguments, run.timeout, run.spare_group);
        if run.action == "start" {
            return nagios_start(spec, control).await;
        }
        let ended = process::execute(&spec, control).await;
        outcome(ended, "Resource agent", run.timeout, if probe { nagios_probe_code } else { nagios_code })
    }

    async fn run_systemd(&self, run: &Run, control: Control) -> Outcome {
        control.record.iter().for_each(|record| record.set_stage(Stage::Delegated));
        self.systemd.run(&run.agent.kind, &run.action, run.timeout, control.cancelled).await
    }

    /// Runs a fence agent once. Exit code 0 with [`Status::Done`] is success; the other codes are the
    /// agent's own (rule 4.7.4).
    pub async fn fence(&self, run: &FenceRun, control: Control) -> Outcome {
        if run.agent == crate::watchdog::AGENT {
            return crate::watchdog::answer(run);
        }
        let name = run.agent.clone();
        let program = match self.find(run.timeout, move |search| search.fence_agent(&name)).await {
            Ok(Some(program)) => program,
            Ok(None) => {
                let reason = format!("fence agent {} is not installed", run.agent);
                return Outcome::plain(Status::NotInstalled, exit_code::INSTALLED, reason);
            }
            Err(timeout) => return timeout,
        };
        let pairs: BTreeMap<String, String> = run.input.iter().cloned().collect();
        let secrets = match self.secrets(&run.device, &pairs, run.timeout, Status::NoSecrets).await {
            Ok(secrets) => secrets,
            Err(outcome) => return outcome,
        };
        let filled =
            run.input.iter().map(|(name, value)| (name.clone(), secrets.get(name).unwrap_or(value).clone()));
        let filled: Vec<(String, String)> = filled.collect();
        let spec = match plugin::is_plugin(&run.agent) {
            true => self.plugin_spec(run, &filled),
            false => self.fence_spec(program, run, &filled),
        };
        let ended = match spec {
            Ok(spec) => process::execute(&spec, control).await,
            Err(refusal) => return refusal,
        };
        let outcome = fence_outcome(outcome(ended, "Fence agent", run.timeout, |code| code));
        self.mask_secrets(outcome, &run.agent, &run.device, &pairs).await
    }

    /// How a fence agent is run that reads its parameters from standard input; `input` has its secrets filled in.
    fn fence_spec(
        &self,
        program: PathBuf,
        run: &FenceRun,
        input: &[(String, String)],
    ) -> Result<Spec, Outcome> {
        let mut lines = String::new();
        for (name, value) in input {
            if value.contains('\n') {
                return Err(Outcome::plain(
                    Status::Error,
                    exit_code::ARGS,
                    format!("the value of {name} has a line break, which fence agents cannot be given"),
                ));
            }
            lines.push_str(&format!("{name}={value}\n"));
        }
        let mut spec = self.spec(program, Vec::new(), run.timeout, false);
        spec.input = Some(lines.into_bytes());
        // rule 4.7.8: else the agents' library brings its own short time limits
        spec.environment.set("PCMK_service", "pacemaker-fenced");
        spec.environment.set("OCF_OUTPUT_FORMAT", "log");
        Ok(spec)
    }

    /// Runs an alert agent: a program of the administrator's, without arguments, as this user (rule 4.11.3).
    pub async fn alert(
        &self,
        program: PathBuf,
        environment: &[(String, String)],
        timeout: Duration,
        identity: Option<(u32, u32)>,
    ) -> Outcome {
        let mut spec = self.spec(program, Vec::new(), timeout, false);
        environment.iter().for_each(|(name, value)| spec.environment.set(name, value));
        spec.identity = identity;
        let ended = process::execute(&spec, Control::default()).await;
        let outcome = outcome(ended, "Alert agent", timeout, |code| code);
        self.mask_secrets(outcome, "", "", &environment.iter().cloned().collect()).await
    }

    /// Common part of every run (rule 4.2.1). `arguments`: the action for agents of classes `ocf` and `lsb`, nothing
    /// for fence agents (rule 4.2.2).
    pub(crate) fn spec(
        &self,
        program: PathBuf,
        arguments: Vec<OsString>,
        timeout: Duration,
        spare_group: bool,
    ) -> Spec {
        let mut environment = Environment::inherited();
        self.environment.iter().for_each(|(name, value)| environment.set(name, value));
        environment.umask = Some(UMASK);
        environment.raises_core_limit = self.raises_core_limit;
        environment.core_directory =
            self.core_directory.as_ref().and_then(|path| CString::new(path.as_os_str().as_bytes()).ok());
        Spec { program, arguments, environment, input: None, timeout, spare_group, identity: None }
    }

    /// Parameters with their secrets filled in (rule 4.12.1), whatever the class: they are read here and nowhere
    /// earlier, so that digests are made of the text that stands for them (rule 4.12.3).
    async fn secrets<'a>(
        &self,
        resource: &str,
        parameters: &'a BTreeMap<String, String>,
        timeout: Duration,
        if_missing: Status,
    ) -> Secrets<'a> {
        let values = crate::secrets::read(&self.search.secrets, resource, parameters, timeout).await;
        let mut filled = Cow::Borrowed(parameters);
        for (name, value) in
            values.ok_or_else(|| Outcome::plain(Status::TimedOut, exit_code::ERROR, SECRETS_HANG))?
        {
            filled.to_mut().insert(name, value.ok_or_else(|| no_secrets(if_missing))?);
        }
        Ok(filled)
    }
}

fn nagios_arguments(parameters: &BTreeMap<String, String>) -> Vec<OsString> {
    parameters
        .iter()
        .filter(|(name, _)| *name != "crm_feature_set" && !name.starts_with("CRM_meta_"))
        .flat_map(|(name, value)| [format!("--{name}").into(), value.into()])
        .collect()
}

/// A service may need a while until its check succeeds, so a start is tried until its time is up.
async fn nagios_start(mut spec: Spec, control: Control) -> Outcome {
    let (began, timeout) = (Instant::now(), spec.timeout);
    let pause = (timeout / 10).min(NAGIOS_PAUSE);
    let Control { mut started, mut cancelled, .. } = control;
    loop {
        let attempt = Control { started: started.take(), ..Control::default() };
        let mut last = tokio::select! {
            ended = process::execute(&spec, attempt) => outcome(ended, "Resource agent", timeout, nagios_code),
            Ok(()) = process::wait_for(&mut cancelled) => Outcome::plain(Status::Cancelled, exit_code::ERROR, ""),
        };
        last.executed = began.elapsed();
        let failed = last.status == Status::Done && last.exit_code == exit_code::ERROR;
        if !failed {
            return last;
        }
        spec.timeout = timeout.saturating_sub(began.elapsed() + pause);
        if spec.timeout.is_zero() {
            let reason = format!("Resource agent did not succeed within {}", readable(timeout));
            return Outcome { status: Status::TimedOut, exit_reason: reason, ..last };
        }
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            Ok(()) = process::wait_for(&mut cancelled) => {
                return Outcome { status: Status::Cancelled, ..last };
            }
        }
    }
}

/// Name of the environment variable of a parameter, in two parts.
fn variable(parameter: &str) -> (&'static str, Cow<'_, str>) {
    match parameter {
        // rule 4.3.2: the only one without prefix
        "OCF_CHECK_LEVEL" => ("", parameter.into()),
        _ if parameter.starts_with("CRM_meta_") => (PARAMETER_PREFIX, parameter.replace('-', "_").into()),
        _ => (PARAMETER_PREFIX, parameter.into()),
    }
}

/// Turns the end of a process into a result.
fn outcome(ended: Ended, what: &str, timeout: Duration, code: impl Fn(i32) -> i32) -> Outcome {
    let stdout = String::from_utf8_lossy(&ended.stdout).into_owned();
    let stderr = String::from_utf8_lossy(&ended.stderr).into_owned();
    let (status, exit_code, exit_reason) = match ended.end {
        End::Exited(status) => (Status::Done, code(status), exit_reason(&stderr)),
        End::Signalled(signal) => {
            let reason = format!("{what} interrupted by {} signal", signal_text(signal));
            (Status::Error, exit_code::ERROR, reason)
        }
        End::TimedOut => {
            let reason = format!("{what} did not complete within {}", readable(timeout));
            (Status::TimedOut, exit_code::ERROR, reason)
        }
        End::Cancelled => (Status::Cancelled, exit_code::ERROR, String::new()),
        End::NotStarted(error) => not_started(&error),
        End::Unknown => return Outcome::unknown(),
    };
    Outcome { status, exit_code, exit_reason, stdout, stderr, executed: ended.executed }
}

fn ocf_outcome(ended: Ended, timeout: Duration) -> Outcome {
    let strange = match ended.end {
        End::Exited(code) if ocf_code(code) != code => Some(code),
        _ => None,
    };
    let mut outcome = outcome(ended, "Resource agent", timeout, ocf_code);
    if let Some(code) = strange.filter(|_| outcome.exit_reason.is_empty()) {
        outcome.exit_reason = format!("Resource agent ended with exit code {code}, which has no meaning");
    }
    outcome
}

/// Rule 4.2.3.
fn not_started(error: &std::io::Error) -> (Status, i32, String) {
    const NOT_A_PROGRAM: i32 = 8; // ENOEXEC
    match error.kind() {
        ErrorKind::NotFound | ErrorKind::IsADirectory | ErrorKind::NotADirectory => {
            (Status::NotInstalled, exit_code::INSTALLED, error.to_string())
        }
        _ if error.raw_os_error() == Some(NOT_A_PROGRAM) => {
            (Status::NotInstalled, exit_code::INSTALLED, error.to_string())
        }
        ErrorKind::PermissionDenied => (Status::Error, exit_code::PERMISSION, error.to_string()),
        _ => (Status::Error, exit_code::ERROR, error.to_string()),
    }
}

fn not_installed(agent: &Agent) -> Outcome {
    Outcome::plain(Status::NotInstalled, exit_code::INSTALLED, format!("agent {agent} is not installed"))
}

fn no_secrets(status: Status) -> Outcome {
    Outcome::plain(status, exit_code::ARGS, "Unable to load CIB secrets")
}

/// What follows the last prefix, up to the end of its line (rule 4.3.7).
fn exit_reason(stderr: &str) -> String {
    let Some(start) = stderr.rfind(REASON_PREFIX) else { return String::new() };
    stderr[start + REASON_PREFIX.len()..].lines().next().unwrap_or_default().trim().to_owned()
}

/// Rule 4.3.6.
fn ocf_code(code: i32) -> i32 {
    match code {
        0..=9 | exit_code::DEGRADED | exit_code::DEGRADED_PROMOTED => code,
        _ => exit_code::ERROR,
    }
}

/// Rule 4.5.2.
fn lsb_status_code(code: i32) -> i32 {
    match code {
        0 => exit_code::OK,
        1..=3 => exit_code::NOT_RUNNING,
        150 => exit_code::INSTALLED,
        151 => exit_code::PERMISSION,
        _ => exit_code::ERROR,
    }
}

fn lsb_code(code: i32) -> i32 {
    if (0..=7).contains(&code) { code } else { exit_code::ERROR }
}

/// Of a plugin that was only asked for its version (rule 4.9.2). The plugins of today say "unknown" after they have
/// told it, since they have checked nothing.
fn nagios_probe_code(code: i32) -> i32 {
    const UNKNOWN: i32 = 3;
    if matches!(code, 0 | UNKNOWN) { exit_code::NOT_RUNNING } else { nagios_code(code) }
}

fn nagios_code(code: i32) -> i32 {
    match code {
        0 => exit_code::OK,
        1 => exit_code::DEGRADED,
        _ => exit_code::ERROR,
    }
}

/// What a fence agent's words say about its failure (rule 4.7.7).
fn fence_outcome(mut outcome: Outcome) -> Outcome {
    if outcome.status != Status::Done || outcome.exit_code == 0 {
        return outcome;
    }
    let words = outcome.stderr.to_lowercase();
    if words.contains("timed out") || words.contains("timeout") {
        outcome.status = Status::TimedOut;
    } else if ["unrecognised action", "unrecognized action", "unsupported action"]
        .iter()
        .any(|text| words.contains(text))
    {
        outcome.status = Status::Unsupported;
    }
    if outcome.exit_reason.is_empty() {
        let last = outcome.stderr.lines().rev().find(|line| !line.trim().is_empty()).unwrap_or_default();
        outcome.exit_reason = last.trim().to_owned();
    }
    outcome
}

/// A duration as people and history entries have it: `20s`, `1m30s`, `500ms`.
pub fn readable(duration: Duration) -> String {
    let milliseconds = duration.as_millis();
    let units = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1)];
    let mut text = String::new();
    let mut left = milliseconds;
    for (unit, size) in units {
        if left >= size {
            text.push_str(&format!("{}{unit}", left / size));
            left %= size;
        }
    }
    if text.is_empty() { "0s".to_owned() } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_reason_counts() {
        let stderr = "ocf-exit-reason:first\nnoise\nWARNING: ocf-exit-reason:second one\nmore\n";
        assert_eq!(exit_reason(stderr), "second one");
        assert_eq!(exit_reason("nothing"), "");
    }

    #[test]
    fn exit_codes() {
        assert_eq!([0, 7, 8, 9, 190, 10, 42, 255].map(ocf_code), [0, 7, 8, 9, 190, 1, 1, 1]);
        assert_eq!([0, 1, 3, 4, 150, 151].map(lsb_status_code), [0, 7, 7, 1, 5, 4]);
        assert_eq!([0, 7, 8, 150].map(lsb_code), [0, 7, 1, 1]);
        assert_eq!([0, 1, 2, 3].map(nagios_code), [0, 190, 1, 1]);
        assert_eq!(nagios_probe_code(0), 7);
    }

    #[test]
    fn durations() {
        let texts =
            [0, 500, 20_000, 60_000, 90_000, 3_600_000, 90_061_001].map(Duration::from_millis).map(readable);
        assert_eq!(texts, ["0s", "500ms", "20s", "1m", "1m30s", "1h", "1d1h1m1s1ms"]);
    }

    #[test]
    fn variables() {
        assert_eq!(variable("ip"), ("OCF_RESKEY_", "ip".into()));
        assert_eq!(variable("CRM_meta_on-fail"), ("OCF_RESKEY_", "CRM_meta_on_fail".into()));
        assert_eq!(variable("pcmk_external_ip"), ("OCF_RESKEY_", "pcmk_external_ip".into()));
        assert_eq!(variable("OCF_CHECK_LEVEL"), ("", "OCF_CHECK_LEVEL".into()));
    }
}
