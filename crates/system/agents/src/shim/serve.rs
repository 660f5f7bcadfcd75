//! The shim's own process.

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use platform::process::{Identity, boot_time};

use super::record::{self, Order, Output, Progress, RecordedEnd, Stage};
use crate::process::{self, Control, Environment, Spec};
use crate::run::REASON_PREFIX;
use crate::watch::tracker;

/// Bytes of each output that are stored. The daemon masks secrets, and then keeps half of this.
const KEPT_OUTPUT: usize = 128 << 10;

/// Runs the agent that the record on standard input orders, and exits.
pub fn serve() -> ! {
    // not the daemon's name, so that `pkill systole` leaves running operations alone
    let _ = std::fs::write("/proc/self/comm", "ha-shim");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    // an agent that cannot be killed is left behind
    std::process::exit(runtime.and_then(|runtime| runtime.block_on(run())).is_err().into())
}

async fn run() -> io::Result<()> {
    let file = Arc::new(File::from(io::stdin().as_fd().try_clone_to_owned()?));
    let order: Order = record::read(&file, 3)?;
    let spec = Spec {
        program: order.program.into(),
        arguments: order.arguments,
        environment: Environment::inherited(),
        input: None,
        timeout: Duration::from_millis(order.deadline.saturating_sub(boot_time())),
        spare_group: order.spare_group,
        identity: None,
    };
    let begun = Progress { stage: Stage::Begun, ..Progress::default() };
    begun.write(&file)?;
    let (agent, progress) = (Arc::new(AtomicU32::new(0)), file.clone());
    if order.process_list.is_some() {
        tracker::adopt_orphans(agent.clone());
    }
    let started = Box::new(move |pid| {
        agent.store(pid, Ordering::SeqCst);
        let _ =
            Progress { agent: Identity::of(pid).map(|it| (it.pid, it.started)), ..begun }.write(&progress);
    });
    let ended = process::execute(&spec, Control { started: Some(started), ..Control::default() }).await;
    order.process_list.iter().for_each(|list| tracker::list_orphans(Path::new(list)));
    if !ended.stdout.is_empty() || !ended.stderr.is_empty() {
        // the exit code matters more
        let _ = record::append(&file, &Output { stdout: kept(&ended.stdout), stderr: kept(&ended.stderr) });
    }
    let executed = ended.executed.as_millis().try_into().unwrap_or(u64::MAX);
    let end = RecordedEnd::of(&ended.end);
    Progress { end, executed, ended_at: boot_time(), ..record::read(&file, 1).unwrap_or(begun) }.write(&file)
}

/// The beginning of an output, and the last exit reason if that comes later.
fn kept(output: &[u8]) -> String {
    let text = String::from_utf8_lossy(output);
    let beginning = |text: &str| {
        text.char_indices().take_while(|(at, _)| *at < KEPT_OUTPUT).map(|(_, it)| it).collect::<String>()
    };
    let mut kept = beginning(&text);
    if let Some(at) = text.rfind(REASON_PREFIX).filter(|_| text.len() > kept.len()) {
        kept.push('\n');
        kept.push_str(&beginning(text[at..].lines().next().unwrap_or_default()));
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_output_keeps_its_exit_reason() {
        let noise = "ü".repeat(KEPT_OUTPUT);
        let kept = kept(format!("x{noise}\n{REASON_PREFIX}disk full\n{noise}").as_bytes());
        assert!(kept.ends_with("ü\nocf-exit-reason:disk full") && kept.len() < KEPT_OUTPUT + 100);
    }
}
