//! The role, the password and the lines in `pg_hba.conf` with which the members reach each other.

use std::io;
use std::net::IpAddr;
use std::path::Path;

use postgresql_rule::Mark;

use super::superuser;
use crate::data::create_directory;
use crate::instance::Instance;
use crate::notes::Durable;
use crate::process::{seconds, wait_for};
use crate::psql::Session;
use crate::query::{Access, ROLE};
use crate::{hba, mirror, password, role};

/// What a membership has stored about its access and its settings.
pub const NOTES: [Durable; 5] =
    [Durable::NextPassword, Durable::PreviousPassword, Durable::Rules, Durable::Mirrored, Durable::Startable];

fn write_rules(session: &mut Session, rules: Option<&str>) -> io::Result<()> {
    let path = Path::new(&session.setting("hba_file")?).canonicalize()?;
    hba::write(&path, rules)?;
    session.run("SELECT pg_reload_conf()")
}

/// The original server keeps running as before. The first start of the resource takes it over.
pub fn prepare(instance: &Instance, sources: &[String]) -> io::Result<Vec<String>> {
    if instance.is_handed_over() {
        return Ok(Vec::new());
    }
    let sources =
        sources.iter().map(|it| it.parse().map_err(io::Error::other)).collect::<io::Result<Vec<IpAddr>>>()?;
    let (layout, durable) = (instance.layout(), &instance.durable);
    let mut session = superuser(&layout.bindir, &layout.datadir, "postgres")?;
    create_directory(&durable.directory, &layout.user)?;
    if instance.membership().is_none() {
        [Durable::Signal, Durable::Broken, Durable::Unproven, Durable::EarlierSwap, Durable::Archived]
            .into_iter()
            .try_for_each(|it| durable.clear(it))?;
        NOTES.into_iter().try_for_each(|it| durable.clear(it))?;
        password::draw(instance, Durable::Password)?;
        durable.set(Durable::Original, "")?;
        instance.set_membership(&instance.control()?.system_id)?;
    }
    if role::exists(&mut session)? {
        session.run(&format!("ALTER ROLE {ROLE} RESET ALL"))?;
    }
    role::grant(&mut session)?;
    mirror::turn(&mut session, true)?;
    password::give(&mut session, instance, Durable::Password)?;
    durable.set(Durable::Rules, &hba::rules(&sources))?;
    write_rules(&mut session, Some(&hba::rules(&sources)))?;
    let mut last = None;
    let login = || {
        Ok(instance
            .connect(&instance.name, Access::Replication, seconds(10))
            .map_err(|it| last = Some(it))
            .ok())
    };
    let Some(mut own) = wait_for(seconds(5), login)? else {
        return Err(io::Error::other(format!(
            "the role {ROLE} cannot log in: {}",
            last.map(|it| it.to_string()).unwrap_or_default()
        )));
    };
    own.drop_marks_that(|_| true)?;
    own.set_mark(Mark::Founder)?;
    let [archived] = session.row("SELECT last_archived_wal FROM pg_stat_archiver")?;
    durable.set(Durable::Archived, &archived).map(|()| Vec::new())
}

pub fn withdraw(session: &mut Session) -> io::Result<()> {
    if role::exists(session)? {
        session.run(&format!("DROP OWNED BY {ROLE}; DROP ROLE {ROLE}"))?;
    }
    write_rules(session, None)
}
