//! A three-node cluster in a CIB file, whose transitions `crm_simulate` carries out.

use std::fs;

use super::tools;

const CIB: &str = r#"<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config/>
    <nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>
    <resources><primitive id="Fence" class="stonith" type="fence_systole_demo"/></resources>
    <constraints/>
  </configuration>
  <status/>
</cib>"#;

const MAX_TRANSITIONS: usize = 5;

pub struct Cluster {
    folder: tempfile::TempDir,
    /// The output of the last example or `run`.
    printed: String,
    /// Options of `crm_simulate` for the next transition.
    event: String,
    /// Its option for the time, if a page has set one.
    date: String,
}

impl Cluster {
    pub fn new() -> Cluster {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("cib.xml"), CIB).unwrap();
        let cluster = Cluster { folder, printed: String::new(), event: String::new(), date: String::new() };
        cluster.simulate("--quorum true -u node1 -u node2 -u node3").unwrap();
        cluster
    }

    pub fn cib(&self) -> String {
        fs::read_to_string(self.folder.path().join("cib.xml")).unwrap()
    }

    /// Runs an example, which must succeed without warnings and leave a valid configuration.
    pub fn example(&mut self, script: &str) -> Result<(), String> {
        self.printed = self.shell(script)?;
        if ["WARNING", "ERROR", "Deprecat"].iter().any(|word| self.printed.contains(word)) {
            return Err(self.printed.clone());
        }
        self.shell("crm_verify -V -x cib.xml").map(drop)
    }

    /// Runs a command, which must print exactly these lines, apart from empty ones.
    pub fn sample(&self, command: &str, lines: &[&str]) -> Result<(), String> {
        let printed = self.shell(command)?;
        let printed: Vec<&str> = printed.lines().filter(|line| !line.is_empty()).collect();
        compare(&lines.join("\n"), &printed.join("\n"))
    }

    /// Carries out one comment of a page.
    pub fn directive(&mut self, name: &str, argument: &str) -> Result<(), String> {
        match name {
            "resources" => {
                self.shell(&format!(
                    "for id in {argument}; do pcs resource create $id ocf:heartbeat:Dummy; done"
                ))?;
            }
            "run" => self.printed = self.shell(argument)?,
            "prints" if self.printed.contains(argument) => {}
            "prints" => return Err(format!("{argument:?} is not in:\n{}", self.printed)),
            "event" => self.event = argument.to_owned(),
            "date" => self.date = format!("--set-date '{argument}'"),
            "actions" => compare(argument, &self.settle()?.join(", "))?,
            "expect" => {
                self.settle()?;
                let ids = argument.split(' ').map(|pair| pair.split('=').next().unwrap());
                compare(
                    argument,
                    &ids.map(|id| self.placement(id)).collect::<Result<Vec<_>, _>>()?.join(" "),
                )?;
            }
            _ => return Err(format!("unknown directive {name:?}")),
        }
        Ok(())
    }

    /// Runs transitions until one runs no agent, and returns their changes of role in order.
    fn settle(&mut self) -> Result<Vec<String>, String> {
        let mut actions = Vec::new();
        for _ in 0..MAX_TRANSITIONS {
            let event = std::mem::take(&mut self.event);
            let log = self.simulate(&event)?;
            if !log.contains("Resource action: ") {
                return Ok(actions);
            }
            for line in log.lines().filter_map(|line| line.strip_prefix("  * Resource action: ")) {
                let words: Vec<&str> = line.split_whitespace().collect();
                if ["start", "stop", "promote", "demote"].contains(&words[1]) && words[0] != "Fence" {
                    actions.push(format!("{} {}", words[1], words[0]));
                }
            }
        }
        Err(format!("the cluster does not become idle: {actions:?}"))
    }

    fn simulate(&self, event: &str) -> Result<String, String> {
        self.shell(&format!("crm_simulate -x cib.xml --in-place {} {event}", self.date))
    }

    /// Where a primitive runs, in the syntax of `expect`.
    fn placement(&self, id: &str) -> Result<String, String> {
        let located = self.shell(&format!("crm_resource --locate -r {id}"))?;
        let nodes = located.lines().filter_map(|line| line.split_once("is running on: "));
        let mut nodes: Vec<String> = nodes.map(|(_, node)| node.trim().replace(' ', ":")).collect();
        nodes.sort();
        Ok(format!("{id}={}", nodes.join(",")))
    }

    fn shell(&self, script: &str) -> Result<String, String> {
        let output = tools::shell(self.folder.path()).args(["-ec", script]).output().unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if output.status.success() { Ok(text) } else { Err(format!("{script}\n{}: {text}", output.status)) }
    }
}

fn compare(expected: &str, found: &str) -> Result<(), String> {
    if expected == found { Ok(()) } else { Err(format!("expected {expected:?}, found {found:?}")) }
}
