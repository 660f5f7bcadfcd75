//! Faults to inject into the demo cluster.

use std::time::{Duration, Instant};

use commands::Problem;
use commands::place::{END_LIMIT, Place, end_process};

/// Ends a daemon as a crash would: SIGKILL, nothing else. Its services keep running until the node is fenced.
pub fn kill(place: &Place, name: &str) -> Result<(), Problem> {
    place.number(name)?;
    let pid = place.daemon_pid(name).ok_or_else(|| Problem::new(1, format!("{name} is not running")))?;
    end_process(pid)?;
    // the signal is only sent: until the process has ended and let go of the bus, the node cannot be started
    let is_on_bus =
        || matches!(messaging::embedded::process_of(&place.bus(), name), Ok(Some(it)) if it == pid);
    let begun = Instant::now();
    while place.daemon_pid(name) == Some(pid) || is_on_bus() {
        if begun.elapsed() > END_LIMIT {
            let seconds = END_LIMIT.as_secs();
            return Err(Problem::new(
                1,
                format!("{name}: process {pid} is still there {seconds} s after SIGKILL"),
            ));
        }
        std::thread::sleep(Duration::from_millis(2));
    }
    Ok(())
}

/// Cuts a node off from the others, or ends that.
pub fn set_cut(place: &Place, name: &str, cut: bool) -> Result<(), Problem> {
    place.number(name)?;
    let outcome = if cut {
        messaging::embedded::cut(&place.bus(), name)
    } else {
        messaging::embedded::heal(&place.bus(), name)
    };
    outcome.map_err(|error| Problem::new(1, format!("{name}: {error}")))
}
