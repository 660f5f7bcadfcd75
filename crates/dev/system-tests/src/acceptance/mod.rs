//! An administrator's acceptance test: the faults of `acceptance/table` on the clusters of Getting started, under the random test's
//! observer and grader, and the jobs of `acceptance/site/table` on real applications. `docs/internals/acceptance-test.md` describes it.

mod messages;
mod outcomes;
mod play;
mod site;
mod table;

use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::Duration;
use std::{env, io, thread};

use grader::known::KnownFaults;
use grader::{Grades, Service};
use test_support::hosts::Containers;
use test_support::trees::Kind;
use test_support::{program, workspace_root};

use self::outcomes::{ADDRESS, SERVER};
use self::site::Site;
pub use self::table::Group;
use self::table::Row;
use crate::cluster::{self, Backend, Cluster, SYSTOLE, Setup};
use crate::random_test::driver::Driver;
use crate::random_test::files::Files;
use crate::random_test::observer::{self, Observer, Sighting};
use crate::random_test::record::Record;
use crate::random_test::{Manager, print_findings, setup};
use crate::script::play::Player;
use crate::script::{Script, guide};

/// A comma list of the rows to play; by default, all.
const CHOSEN_ROWS: &str = "ROWS";

/// From a request to the power switch until the host is off. Within this time, two hosts can fence each other, as with real BMCs.
const SWITCH_LATENCY: Duration = Duration::from_secs(1);

/// The tests of both tables.
pub fn groups() -> io::Result<Vec<Group>> {
    Ok([read("table", table::parse)?, read("site/table", table::parse)?].concat())
}

fn read<T>(name: &str, parse: fn(&str) -> Result<T, String>) -> io::Result<T> {
    let file = cluster::folder().join("acceptance").join(name);
    parse(&fs::read_to_string(&file)?).map_err(|why| io::Error::other(format!("{}: {why}", file.display())))
}

impl Group {
    /// Plays it with the packages of this program. Returns how its findings differ from the known faults.
    pub fn play(&self, binary: &Path) -> io::Result<Vec<String>> {
        let rows = self.chosen_rows(env::var(CHOSEN_ROWS).ok().as_deref())?;
        let folder = program::target(&workspace_root()).join("acceptance").join(&self.name);
        fs::create_dir_all(&folder)?;
        let cluster = self.boot(binary)?;
        let hosts = cluster.hosts_as::<Containers>()?;
        let site = self.layout.site;
        let observer =
            Observer::of(setup::names(self.layout.nodes), site.map_or_else(services, Site::services));
        let mut driver = Driver::new(&cluster, &observer, File::create(folder.join("driver.log"))?);
        let mut files = Files::new(&folder)?;
        let outcome = thread::scope(|scope| {
            scope.spawn(|| {
                observer.watch(hosts, |it| site.map_or_else(|| census(it), |site| site.census(it)))
            });
            let outcome = match site {
                Some(site) => self.play_site(site, &rows, &mut driver),
                None => self.play_rows(&rows, &mut driver, &mut files, &folder, binary),
            };
            observer.close();
            outcome
        });
        if outcome.is_err() {
            // for the diagnosis; the first error is the one to report
            let _ = files.update(&driver, hosts);
        }
        println!("The records are in {}", folder.display());
        outcome
    }

    /// The first has no fault: the new cluster must say OK.
    fn chosen_rows(&self, names: Option<&str>) -> io::Result<Vec<Row>> {
        let mut rows = self.rows.clone();
        rows.retain(|row| names.is_none_or(|it| it.split(',').any(|name| name == row.name)));
        if rows.is_empty() {
            let all = Vec::from_iter(self.rows.iter().map(|it| &*it.name)).join(",");
            return Err(io::Error::other(format!("{CHOSEN_ROWS} names no row of {}: {all}", self.name)));
        }
        rows.insert(0, Row { name: "new".to_owned(), phases: Vec::new() });
        Ok(rows)
    }

    fn script(&self) -> io::Result<Script> {
        let text = guide::load(&cluster::folder().join(format!("acceptance/{}.part", self.layout.name)))?;
        Script::parse(&text.replace("OPTIONS", &self.options))
    }

    fn boot(&self, binary: &Path) -> io::Result<Cluster> {
        let backend = Backend::Containers(self.layout.site.map_or(Kind::Fresh, |it| it.image));
        let count = self.layout.hosts;
        let cluster = Cluster::boot(Setup { backend, count, binary, peer: SYSTOLE, with_rpm: false })?;
        cluster.hosts_as::<Containers>()?.add_client_network()?;
        let player = Player::new(&cluster);
        if let Err(error) = self.script()?.steps.iter().try_for_each(|step| player.play(step)) {
            print!("{}", cluster.state());
            player.hold();
            return Err(error);
        }
        drop(player);
        // those of the fence tests
        cluster.take_fencings();
        cluster.set_switch_latency(SWITCH_LATENCY);
        Ok(cluster)
    }

    fn play_rows(
        &self,
        rows: &[Row],
        driver: &mut Driver<'_>,
        files: &mut Files<'_>,
        folder: &Path,
        binary: &Path,
    ) -> io::Result<Vec<String>> {
        let known = read("known-faults.list", KnownFaults::parse)?;
        let (mut record, mut total) = (Record::new(&self.name, Manager::Systole), Grades::default());
        let mut differences = Vec::new();
        let inbox = messages::Inbox::open(driver.cluster, &driver.nodes, SERVER)?;
        for (index, row) in rows.iter().enumerate() {
            println!("row {}", row.name);
            let (played, mut grades) = play::play(driver, row, folder)?;
            inbox.judge(driver, played.period, &mut grades)?;
            record.steps.push(played);
            record.truth = driver.observer.truth().clone();
            files.update(driver, driver.cluster.hosts_as()?)?;
            record.save(folder)?;
            record.read_files(folder, binary, folder)?;
            grades.add(record.grade_step(index));
            let case = format!("{} {}", self.name, row.name);
            print_findings(&case, &grades, &known);
            differences.extend(known.differences(&case, &grades.findings));
            total.add(grades);
        }
        println!("{}", total.table());
        Ok(differences)
    }

    fn play_site(&self, site: &Site, rows: &[Row], driver: &mut Driver<'_>) -> io::Result<Vec<String>> {
        let known = read("known-faults.list", KnownFaults::parse)?;
        let inbox = messages::Inbox::open(driver.cluster, &driver.nodes, site.name)?;
        let (mut differences, mut total) = (Vec::new(), Grades::default());
        for row in rows {
            println!("row {}", row.name);
            let grades = site::play(driver, &inbox, self.layout.name, site, row)?;
            let case = format!("{} {}", self.name, row.name);
            print_findings(&case, &grades, &known);
            differences.extend(known.differences(&case, &grades.findings));
            total.add(grades);
        }
        println!("{}", total.table());
        Ok(differences)
    }
}

fn services() -> Vec<Service> {
    // the server's check may have to time out
    let service = |(id, seconds): (&str, u64)| Service {
        id: id.to_owned(),
        family: SERVER.to_owned(),
        limit: 1,
        noticed_within: Some(seconds * 1000),
        sees_hangs: id == SERVER,
        ..Service::default()
    };
    [(SERVER, 20), (ADDRESS, 10)].map(service).into()
}

/// `first`: the folder in `/proc` of a host's first process.
fn census(first: &Path) -> Vec<Sighting<'static>> {
    let server =
        observer::process(first, "run/apache2/apache2.pid", "apache2").map(|pid| (SERVER, false, pid));
    let has_address = observer::has_address(first, &Ipv4Addr::from(play::FLOATING).to_string());
    server.into_iter().chain(has_address.then(|| (ADDRESS, false, String::new()))).collect()
}

#[cfg(test)]
mod tests {
    use super::table::{ACTIONS, Event, LAYOUTS};
    use super::*;

    fn plays(group: &Group, action: &str) -> bool {
        let mut events = group.rows.iter().flat_map(|it| &it.phases).flat_map(|it| &it.events);
        events.any(|it| matches!(it, Event::Act(own, _) if own.name == action))
    }

    #[test]
    fn each_cluster_and_ci_play_the_cable_and_the_split() {
        let groups = groups().unwrap();
        let both = Vec::from_iter(groups.iter().filter(|it| plays(it, "unplug") && plays(it, "split")));
        let mut layouts = LAYOUTS.iter().filter(|it| it.site.is_none());
        assert!(layouts.all(|layout| both.iter().any(|it| it.layout == *layout)));
        assert!(both.iter().any(|it| it.is_in_ci));
    }

    #[test]
    fn each_action_is_played_and_can_be_undone() {
        let (groups, functions) = (groups().unwrap(), read("actions.sh", |it| Ok(it.to_owned())).unwrap());
        for action in ACTIONS {
            assert!(groups.iter().any(|it| plays(it, action.name)), "no row has {}", action.name);
            for prefix in ["", "undo_"] {
                let function = format!("\n{prefix}{}() ", action.name.replace('-', "_"));
                assert!(functions.contains(&function), "{function}");
            }
        }
    }

    #[test]
    fn each_job_of_a_site_is_a_function() {
        let text = |name: &str| read(&format!("{name}.sh"), |it| Ok(it.to_owned())).unwrap();
        for group in groups().unwrap().iter().filter(|it| it.layout.site.is_some()) {
            let functions = text("site/common") + &text(group.layout.name);
            for event in group.rows.iter().flat_map(|it| &it.phases).flat_map(|it| &it.events) {
                let is_defined =
                    matches!(event, Event::Job(name, _) if functions.contains(&format!("\n{name}() ")));
                assert!(is_defined, "{}: {event:?}", group.name);
            }
        }
    }

    #[test]
    fn the_setups_and_the_known_faults_can_be_read() {
        read("known-faults.list", KnownFaults::parse).unwrap();
        for group in groups().unwrap() {
            assert!(!group.script().unwrap().steps.is_empty());
            assert_eq!(group.chosen_rows(Some(&group.rows[0].name)).unwrap().len(), 2);
            assert!(group.chosen_rows(Some("none")).is_err());
        }
    }
}
