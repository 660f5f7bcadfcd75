//! Ends a step: repairs its faults as the manual says, and notes anything more that a person has to do.

use std::io;
use std::time::Duration;

use grader::Kind;

use super::driver::Driver;
use super::now;
use super::script::Deed;

/// Pending fencings and stops may still take a node down after its start.
const ROUNDS: usize = 4;

/// For each wait. No step is judged by its speed.
const PATIENCE: Duration = Duration::from_secs(120);

/// A service that an idle cluster has not started after this time needs a person. It covers the monitor intervals.
const LAST_CHANCE: Duration = Duration::from_secs(30);

/// Harder and harder measures, each with what it is called. The first also undoes what `random/planted.steps` has done.
const MEASURES: [(&str, fn(&mut Driver<'_>) -> io::Result<()>); 2] = [
    ("a cleanup", |driver| {
        driver.request(Kind::Change, None, "pcs resource enable site; crm_resource --refresh")
    }),
    ("a power cycle of all hosts", |driver| {
        driver.nodes.clone().iter().try_for_each(|node| driver.strike(node, &Deed::Off))
    }),
];

impl Driver<'_> {
    /// Returns what a person had to do. The error is that not even this has helped.
    pub fn repair(&mut self) -> io::Result<Vec<String>> {
        self.boot_after = None;
        let (mut needs, mut measures) = (Vec::new(), MEASURES.iter());
        while let Err(problem) = self.make_whole()? {
            self.say(&format!("{problem}\n{}", self.cluster.state()));
            let (name, measure) = measures
                .next()
                .ok_or_else(|| io::Error::other(format!("the cluster is beyond repair: {problem}")))?;
            needs.push(format!("{problem}, so it got {name}"));
            measure(self)?;
        }
        if self.ask(&self.dc, "crm_mon -1 -f").contains("fail-count=") {
            self.request(Kind::Change, None, "crm_resource --cleanup")?;
            self.await_idle(PATIENCE)?;
        }
        if std::mem::take(&mut self.has_broken_fencing) {
            self.request(Kind::Change, None, "stonith_admin --cleanup --history '*'")?;
            self.await_idle(PATIENCE)?;
        }
        self.close(|_| true);
        Ok(needs)
    }

    fn make_whole(&mut self) -> io::Result<Result<(), String>> {
        let mut problem = String::new();
        for _ in 0..ROUNDS {
            let has_acted = self.revoke_requests()? | self.start_nodes()?;
            match if has_acted || self.is_busy() { self.await_idle(PATIENCE)? } else { self.idle_nodes() } {
                Some(running) if running == self.nodes && !self.has_requests() => {}
                Some(running) => {
                    problem = format!("the cluster stayed up only on {running:?}");
                    continue;
                }
                None if has_acted => return Ok(Err("the cluster did not become idle".to_owned())),
                None => {
                    problem = "the cluster did not stay idle".to_owned();
                    self.await_idle(PATIENCE)?;
                    continue;
                }
            }
            if !self.wait(LAST_CHANCE, |driver| driver.missing_services().is_empty())? {
                return Ok(Err(format!("{} stayed down", self.missing_services().join(" and "))));
            }
            let lagging = self.await_standbys()?;
            if lagging.is_empty() {
                return Ok(Ok(()));
            }
            problem = format!("{lagging:?} did not replicate");
            if self.idle_nodes().is_some_and(|it| it == self.nodes) {
                break;
            }
        }
        Ok(Err(problem))
    }

    fn has_requests(&self) -> bool {
        self.nodes.iter().any(|node| self.has_fault(node, is_request))
    }

    /// Ends what people have asked for or done to a service. True if there was any.
    fn revoke_requests(&mut self) -> io::Result<bool> {
        let open =
            Vec::from_iter(self.observer.truth().faults_at(now()).filter(|it| is_request(it.kind)).cloned());
        let Some(contact) = self.contact("").filter(|_| !open.is_empty()) else { return Ok(false) };
        for fault in open {
            let (node, service) =
                (fault.node.as_deref().unwrap_or(&contact), fault.service.as_deref().unwrap_or_default());
            let (host, line) = match fault.kind {
                Kind::Maintenance => (&*contact, "crm_attribute -n maintenance-mode -v false".to_owned()),
                Kind::Standby => (&*contact, format!("pcs node unstandby {node}")),
                Kind::Roll => {
                    (&*contact, "lacks 'id=\"systole-roll\"' cibadmin -Q || systole roll --abort".to_owned())
                }
                Kind::HungService => (node, format!("signal_service {service} CONT || true")),
                _ => (node, "systemctl stop apache2".to_owned()),
            };
            self.note(Kind::Change, Some(host));
            let is_done = self.ask(host, &format!("{{ {line}; }} >&2 && echo done")).trim() == "done";
            self.say(&format!("{host}$ {line}: {is_done}"));
            self.close(|it| *it == fault && (is_done || fault.service.is_some()));
        }
        Ok(true)
    }

    /// True if there was any to start.
    fn start_nodes(&mut self) -> io::Result<bool> {
        self.boot(&self.nodes.clone())?;
        let stopped = Vec::from_iter(self.states().into_iter().filter(|it| it.1.trim() == "stopped"));
        stopped.iter().try_for_each(|(node, _)| self.start(node))?;
        Ok(!stopped.is_empty())
    }

    fn missing_services(&self) -> Vec<String> {
        let truth = self.observer.truth();
        truth.services.iter().filter(|it| it.hosts_at(now()).is_empty()).map(|it| it.id.clone()).collect()
    }

    /// Returns the standbys that the agent has not brought back in time.
    fn await_standbys(&mut self) -> io::Result<Vec<String>> {
        let mut lagging = Vec::new();
        let ask = format!("streaming {} || {{ sleep 0.5; false; }}", self.nodes.len());
        self.wait(PATIENCE, |driver| {
            let (primary, streaming) = (driver.resolve("db"), driver.ask(&driver.dc, &ask));
            lagging = driver.nodes.clone();
            lagging.retain(|node| !primary.contains(node) && streaming.lines().all(|it| it != node));
            lagging.is_empty() || driver.pause()
        })?;
        Ok(lagging)
    }

    /// Between two polls that start programs. Always false.
    fn pause(&mut self) -> bool {
        self.wait(Duration::from_millis(700), |_| false).unwrap_or(false)
    }
}

fn is_request(kind: Kind) -> bool {
    matches!(kind, Kind::Maintenance | Kind::Standby | Kind::Roll | Kind::HungService | Kind::ExtraCopy)
}
