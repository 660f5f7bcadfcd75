//! What the agent asks of a member's server.

use std::io;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use postgresql_rule::{Answer, History, Mark, Marks, parse_lsn};
use postgresql_types::Database;

use crate::instance::Instance;
use crate::notes::Durable;
use crate::psql::{Session, conninfo, quoted};
use crate::{monitor, server, slow_logins};

/// The database role of the agent, and of replication.
pub const ROLE: &str = "systole";

const STATUS: &str = "SELECT
    EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval'),
    EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'walreceiver'),
    current_setting('primary_conninfo'),
    current_setting('systole.member', true),
    CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END,
    CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END,
    pg_last_wal_receive_lsn(),
    (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
    (SELECT string_agg(slot_name, ' ') FROM pg_replication_slots),
    (SELECT entry FROM pg_roles, unnest(rolconfig) entry WHERE rolname = current_user AND entry LIKE 'systole.members=%')";

/// How a session logs in.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// As an ordinary client, if there is room for one. Such a session does not show in `pg_stat_replication`.
    Plain,
    /// It can also ask for a standby's timeline.
    Replication,
    /// Over TCP, as a standby does. It takes no SQL, and has none of the role's settings.
    Physical,
}

/// A session with a member.
pub struct Server {
    pub name: String,
    pub session: Session,
    label: String,
    id: String,
}

pub struct Status {
    pub is_ours: bool,
    /// Of a primary.
    pub timeline: Option<u32>,
    /// Replayed or flushed.
    pub lsn: u64,
    pub received: Option<u64>,
    /// Its startup process has run out of WAL.
    pub is_waiting: bool,
    pub has_receiver: bool,
    pub conninfo: String,
    pub started: u64,
    pub marks: Marks,
    pub members: Option<Vec<String>>,
}

/// A member that is connected to the primary.
pub struct Follower {
    pub name: String,
    /// It has caught up, and acknowledges commits.
    pub is_streaming: bool,
    pub flushed: u64,
}

impl Status {
    pub fn leads(&self) -> bool {
        self.is_ours && self.timeline.is_some_and(|it| self.marks.has(Mark::Leads(it)))
    }
}

impl Instance {
    fn address<'a>(&'a self, member: &'a str) -> &'a str {
        self.database.member(member).map_or(member, |it| &it.address)
    }

    /// For the server of another member. TLS is used if that has it.
    pub fn conninfo(&self, member: &str, application: &str, more: &[(&str, &str)]) -> String {
        self.remote_login(Durable::Password, member, application, more)
    }

    fn remote_login(
        &self,
        password: Durable,
        member: &str,
        application: &str,
        more: &[(&str, &str)],
    ) -> String {
        let tcp = [
            ("keepalives_idle", "2"),
            ("keepalives_interval", "2"),
            ("tcp_user_timeout", "10000"),
            ("gssencmode", "disable"),
        ];
        self.login(password, self.address(member), application, &[&tcp, more].concat())
    }

    fn login(&self, password: Durable, host: &str, application: &str, more: &[(&str, &str)]) -> String {
        let (port, file) = (self.layout().port.to_string(), self.durable.path(password));
        let file = file.to_string_lossy();
        let own = [
            ("host", host),
            ("port", &port),
            ("user", ROLE),
            ("passfile", &file),
            ("application_name", application),
        ];
        conninfo(&[&own, more].concat())
    }

    /// For `primary_conninfo`. The primary notices a dead standby after this timeout.
    pub fn stream_from(&self, source: &str, member: &str, is_primary: bool) -> String {
        let kind = ("target_session_attrs", if is_primary { "primary" } else { "any" });
        self.conninfo(source, member, &[kind, ("options", "-cwal_sender_timeout=10s")])
    }

    /// Also with the other passwords of a rotation.
    pub fn connect(&self, member: &str, access: Access, timeout: Duration) -> io::Result<Server> {
        self.connect_with(Durable::Password, member, access, timeout).or_else(|error| {
            let others = [Durable::NextPassword, Durable::PreviousPassword].into_iter();
            let mut others = others.filter(|it| monitor::is_locked_out(&error) && self.durable.has(*it));
            others.find_map(|it| self.connect_with(it, member, access, timeout).ok()).ok_or(error)
        })
    }

    pub fn connect_with(
        &self,
        password: Durable,
        member: &str,
        access: Access,
        timeout: Duration,
    ) -> io::Result<Server> {
        let open = |replication| {
            let more = [("dbname", "postgres"), ("replication", replication)];
            let conninfo = match member == self.name && access != Access::Physical {
                true => self.login(password, &server::socket(self)?, "systole-agent", &more),
                false => self.remote_login(password, member, "systole-agent", &more),
            };
            slow_logins::with_timeout(self.address(member), self.layout().port, timeout, |timeout| {
                Session::open(&self.layout().bindir, &conninfo, timeout)
            })
        };
        let session = match access {
            Access::Replication => open("database"),
            Access::Physical => open("true"),
            Access::Plain => open("false").or_else(|error| {
                match error.to_string().contains("FATAL") || member == self.name {
                    true if error.kind() != io::ErrorKind::TimedOut => open("database"),
                    _ => Err(error),
                }
            }),
        };
        Ok(Server {
            name: member.to_owned(),
            session: session?,
            label: self.label(member),
            id: self.database.id.clone(),
        })
    }

    /// Asks all other members at once, until one is the primary.
    pub fn survey(&self, timeout: Duration) -> Vec<Answer> {
        let (sender, answers) = mpsc::channel();
        for name in self.database.names().into_iter().filter(|it| *it != self.name) {
            let (instance, sender) = (self.clone(), sender.clone());
            thread::spawn(move || {
                let answer =
                    instance.connect(&name, Access::Replication, timeout).and_then(|mut it| it.answer());
                answer.map(|it| sender.send(it).is_ok())
            });
        }
        drop(sender);
        let mut all = Vec::new();
        for answer in answers {
            let leads = answer.leads();
            all.push(answer);
            if leads {
                break;
            }
        }
        all
    }
}

fn lsn(text: &str) -> io::Result<u64> {
    parse_lsn(text).ok_or_else(|| io::Error::other(format!("the server's position is {text:?}")))
}

impl Server {
    pub fn status(&mut self) -> io::Result<Status> {
        let [waits, receives, conninfo, label, timeline, position, received, started, slots, members] =
            self.session.row(STATUS)?;
        Ok(Status {
            is_ours: label == self.label,
            timeline: u32::from_str_radix(&timeline, 16).ok(),
            lsn: lsn(&position)?,
            received: parse_lsn(&received),
            is_waiting: waits == "t",
            has_receiver: receives == "t",
            conninfo,
            started: started.parse().map_err(io::Error::other)?,
            marks: Marks::of_slots(slots.split(' ')),
            members: members.strip_prefix(&format!("systole.members={}/", self.id)).map(Database::split),
        })
    }

    /// Needs [`Access::Replication`]. The answer is not settled.
    pub fn answer(&mut self) -> io::Result<Answer> {
        loop {
            let (timeline, status) = (self.timeline()?, self.status()?);
            let lines = if timeline > 1 {
                self.session.rows(&format!("TIMELINE_HISTORY {timeline}"))?
            } else {
                Vec::new()
            };
            // the first line begins with a column for the file's name
            let text = Vec::from_iter(lines.iter().filter_map(|it| it.last().map(String::as_str))).join("\n");
            if self.timeline()? == timeline {
                return Ok(Answer {
                    name: self.name.clone(),
                    is_ours: status.is_ours,
                    is_primary: status.timeline.is_some(),
                    is_settled: false,
                    history: History::parse(timeline, &text),
                    lsn: status.lsn,
                    members: status.members,
                    marks: status.marks,
                    started: status.started,
                });
            }
        }
    }

    fn timeline(&mut self) -> io::Result<u32> {
        let [_, timeline, _, _] = self.session.row("IDENTIFY_SYSTEM")?;
        timeline.parse().map_err(io::Error::other)
    }

    pub fn followers(&mut self, members: &[String]) -> io::Result<Vec<Follower>> {
        let statement = "SELECT DISTINCT ON (application_name) application_name, state, flush_lsn FROM pg_stat_replication
            WHERE usename = current_user AND state IN ('catchup', 'streaming') ORDER BY application_name, backend_start DESC";
        let follower = |row: Vec<String>| {
            let [name, state, flushed] = row.try_into().ok()?;
            let follower = Follower {
                name,
                is_streaming: state == "streaming",
                flushed: parse_lsn(&flushed).unwrap_or(0),
            };
            members.contains(&follower.name).then_some(follower)
        };
        Ok(self.session.rows(statement)?.into_iter().filter_map(follower).collect())
    }

    pub fn set_mark(&mut self, mark: Mark) -> io::Result<()> {
        self.session.run(&format!(
            "SELECT pg_create_physical_replication_slot('{mark}') WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '{mark}')"
        ))
    }

    pub fn drop_marks(&mut self, marks: &[Mark]) -> io::Result<()> {
        marks.iter().try_for_each(|mark| {
            self.session.run(&format!("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{mark}'"))
        })
    }

    pub fn drop_marks_that(&mut self, is_meant: impl Fn(Mark) -> bool) -> io::Result<()> {
        let marks = self.status()?.marks.matching(is_meant);
        self.drop_marks(&marks)
    }

    /// An empty text detaches the standby.
    pub fn attach(&mut self, conninfo: &str) -> io::Result<()> {
        self.session.run(&format!(
            "ALTER SYSTEM SET primary_conninfo = E{}; SELECT pg_reload_conf()",
            quoted(conninfo)
        ))
    }

    pub fn record_members(&mut self, members: &[String]) -> io::Result<()> {
        self.session.run(&format!(
            "ALTER ROLE {ROLE} SET systole.members = '{}/{}'",
            self.id,
            members.join(",")
        ))
    }

    pub fn checkpoint(&mut self, timeout: Duration) -> io::Result<()> {
        let usual = std::mem::replace(&mut self.session.timeout, timeout);
        let done = self.session.run("CHECKPOINT");
        self.session.timeout = usual;
        done
    }
}
