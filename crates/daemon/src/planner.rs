//! Large plans are made on a thread of their own. The node waits for the plan, but not while the scheduler's memory is freed,
//! which takes a fifth of the time.

use std::sync::mpsc;

use cib::Cib;
use cib::iso8601::DateTime;
use cluster::planner::Planned;
use cluster::{Planner, SchedulerPlanner};

/// Of the threads that run the scheduler, in bytes.
pub(crate) const STACK: usize = 16 << 20;

/// Below so many resources a thread costs more than it saves.
const LARGE: usize = 500;

#[derive(Clone, Copy, Debug)]
pub(crate) struct ThreadPlanner;

impl Planner for ThreadPlanner {
    fn plan(&mut self, cib: &Cib, now: DateTime) -> Planned {
        SchedulerPlanner.plan(cib, now)
    }

    fn plan_owned(&mut self, cib: Cib, now: DateTime) -> Planned {
        if cib.configuration.resources.len() < LARGE {
            return self.plan(&cib, now);
        }
        let (cib, (give, take)) = (std::sync::Arc::new(cib), mpsc::channel());
        let input = cib.clone();
        let work = move || SchedulerPlanner::plan_for(&input, now, |planned| drop(give.send(planned)));
        match std::thread::Builder::new().name("planner".to_owned()).stack_size(STACK).spawn(work) {
            Ok(_) => {
                drop(cib);
                take.recv().expect("the scheduler makes a plan")
            }
            Err(_) => self.plan(&cib, now),
        }
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(*self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_plan_is_the_one_that_the_node_would_make_itself() {
        let primitive = |number| format!("<primitive id='r{number}' class='ocf' provider='a' type='b'/>");
        let text = format!(
            "<cib validate-with='pacemaker-4.0' have-quorum='1'><configuration><nodes><node id='1' uname='n'/></nodes>\
             <resources>{}</resources></configuration><status><node_state id='1' uname='n' in_ccm='true' crmd='online' \
             join='member' expected='member'/></status></cib>",
            (0..LARGE).map(primitive).collect::<String>()
        );
        let (cib, _) = Cib::from_document(&xml::Document::parse(&text).expect("well-formed"));
        let now = DateTime::from_timestamp(1_800_000_000, 0);
        let here = SchedulerPlanner.plan(&cib, now);
        assert!(here.summary.len() >= LARGE);
        assert_eq!(ThreadPlanner.plan_owned(cib, now).summary, here.summary);
    }
}
