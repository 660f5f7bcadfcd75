//! Steps across hosts. A plan holds what is still missing, so it can be shown, broken off, and made anew.

use std::fmt;

use crate::fleet::Fleet;
use crate::wire::{Answer, CertificateJob, Request};

/// One thing that is asked of several hosts at once.
#[derive(Debug, Clone)]
pub struct Step {
    pub hosts: Vec<String>,
    pub action: Action,
}

#[derive(Debug, Clone)]
pub enum Action {
    Ask(Request),
    /// Get a new certificate from the server of a quorum device.
    Certify {
        server: String,
        cluster: String,
    },
    /// Get the quorum device's certificate from a node that has it.
    CopyCertificate {
        from: String,
    },
    /// Until all of them are online and see these others, for at most so many seconds.
    AwaitOnline {
        seconds: u64,
        seen: Vec<String>,
    },
}

#[derive(Debug, Clone, Default)]
pub struct Plan {
    pub steps: Vec<Step>,
}

/// What a command says while it works. Each dialect has its own words.
pub trait Voice {
    fn begin(&mut self, step: &Step);
    fn done(&mut self, step: &Step, host: &str);
    fn note(&mut self, host: &str, text: &str);

    /// Reports what a step will interrupt, and returns whether to go on.
    fn confirm(&mut self, host: &str, text: &str) -> bool {
        self.warn(host, text);
        true
    }

    fn warn(&mut self, host: &str, text: &str) {
        self.note(host, &format!("Warning: {text}"));
    }
}

/// A plan that was not carried out to its end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Stopped {
    /// Hosts with what went wrong there.
    pub failures: Vec<(String, String)>,
    pub done: Vec<String>,
    pub missing: Vec<String>,
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::Ask(request) => request.fmt(f),
            Action::Certify { server, .. } => write!(f, "get a certificate from the quorum device {server}"),
            Action::CopyCertificate { from } => write!(f, "copy the quorum device's certificate from {from}"),
            Action::AwaitOnline { .. } => f.write_str("wait until online"),
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.hosts.join(", "), self.action)
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Nothing was done. The steps would be:")?;
        self.steps.iter().try_for_each(|step| writeln!(f, "  {step}"))
    }
}

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (host, why) in &self.failures {
            writeln!(f, "{host}: {why}")?;
        }
        let list = |f: &mut fmt::Formatter<'_>, title: &str, steps: &[String]| -> fmt::Result {
            if !steps.is_empty() {
                writeln!(f, "{title}:")?;
            }
            steps.iter().try_for_each(|step| writeln!(f, "  {step}"))
        };
        list(f, "Done so far", &self.done)?;
        list(f, "Not done", &self.missing)?;
        f.write_str("Fix the problem above and run the same command again: it continues from here.")
    }
}

impl Plan {
    /// Adds a step, unless there is no host for it.
    pub fn then(&mut self, hosts: &[String], request: Request) {
        self.add(hosts, Action::Ask(request));
    }

    pub fn add(&mut self, hosts: &[String], action: Action) {
        if !hosts.is_empty() {
            self.steps.push(Step { hosts: hosts.to_vec(), action });
        }
    }

    /// Carries it out. The first step that fails anywhere is the last one.
    pub fn run(&self, fleet: &Fleet, voice: &mut dyn Voice) -> Result<(), Stopped> {
        for (number, step) in self.steps.iter().enumerate() {
            voice.begin(step);
            let failures = match &step.action {
                Action::Ask(request) => ask(fleet, step, request, voice),
                Action::Certify { server, cluster } => {
                    let one = |host: &String| {
                        certify(fleet, host, server, cluster).map(|()| voice.done(step, host)).err()
                    };
                    step.hosts.iter().filter_map(one).collect()
                }
                Action::CopyCertificate { from } => match exported(fleet, from) {
                    Ok(import) => ask(fleet, step, &Request::Certificate(import), voice),
                    Err(failure) => vec![failure],
                },
                Action::AwaitOnline { seconds, seen } => {
                    let request = Request::AwaitOnline { seconds: *seconds, seen: seen.clone() };
                    ask(fleet, step, &request, voice)
                }
            };
            if !failures.is_empty() {
                let told = |steps: &[Step]| steps.iter().map(Step::to_string).collect();
                let (done, missing) = (told(&self.steps[..number]), told(&self.steps[number..]));
                return Err(Stopped { failures, done, missing });
            }
        }
        Ok(())
    }
}

fn ask(fleet: &Fleet, step: &Step, request: &Request, voice: &mut dyn Voice) -> Vec<(String, String)> {
    let mut failures = Vec::new();
    for (host, answer) in fleet.ask_all(&step.hosts, request) {
        match answer {
            Ok(answer) => {
                if let Answer::Note(text) = answer {
                    let own = format!("{host}: ");
                    for line in text.lines().map(|line| line.trim_start_matches(&own)) {
                        match line.strip_prefix(crate::wire::WARNING) {
                            Some(warning) => voice.warn(&host, warning),
                            None => voice.note(&host, line),
                        }
                    }
                }
                voice.done(step, &host);
            }
            Err(trouble) => failures.push((host, trouble.to_string())),
        }
    }
    failures
}

/// The error has the host and what went wrong there.
fn certificate(fleet: &Fleet, host: &str, job: CertificateJob) -> Result<crate::Secret, (String, String)> {
    fleet.content(host, &Request::Certificate(job)).map_err(|trouble| (host.to_owned(), trouble.to_string()))
}

fn certify(fleet: &Fleet, node: &str, server: &str, cluster: &str) -> Result<(), (String, String)> {
    let authority = certificate(fleet, server, CertificateJob::ServerAuthority)?;
    let request =
        certificate(fleet, node, CertificateJob::Request { authority, cluster: cluster.to_owned() })?;
    let signed = certificate(fleet, server, CertificateJob::Sign { request, cluster: cluster.to_owned() })?;
    certificate(fleet, node, CertificateJob::Accept { certificate: signed }).map(drop)
}

fn exported(fleet: &Fleet, node: &str) -> Result<CertificateJob, (String, String)> {
    Ok(CertificateJob::Import {
        authority: certificate(fleet, node, CertificateJob::ExportAuthority)?,
        identity: certificate(fleet, node, CertificateJob::ExportIdentity)?,
    })
}
