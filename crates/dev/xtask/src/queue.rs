//! Runs jobs side by side, each lane taking the next one from a common queue.

use std::sync::{Mutex, PoisonError};

use test_support::report::Report;

/// The jobs begin in their order, so put the longest first.
pub fn run<T: Send>(lanes: usize, jobs: Vec<T>, run: impl Fn(T) -> Report + Sync) -> Report {
    let queue = Mutex::new(jobs.into_iter());
    let next = || queue.lock().unwrap_or_else(PoisonError::into_inner).next();
    let lane = || Vec::from_iter(std::iter::from_fn(next).map(&run));
    let mut report = Report::default();
    std::thread::scope(|scope| {
        for lane in Vec::from_iter((0..lanes).map(|_| scope.spawn(lane))) {
            match lane.join() {
                Ok(parts) => parts.into_iter().for_each(|part| report.add(part)),
                Err(_) => report.fail("a lane of tests was aborted", 1),
            }
        }
    });
    report
}

/// Runs all at once.
pub fn together(jobs: &[&(dyn Fn() -> Report + Sync)]) -> Report {
    run(jobs.len(), jobs.to_vec(), |job| job())
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn a_long_job_holds_up_no_other() {
        let first_and_last = Barrier::new(2);
        let report = run(2, Vec::from_iter(1..=5), |passed| {
            if [1, 5].contains(&passed) {
                first_and_last.wait();
            }
            Report { passed, ..Report::default() }
        });
        assert_eq!(report.passed, 15);
    }
}
