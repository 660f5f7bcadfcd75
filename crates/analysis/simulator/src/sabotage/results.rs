//! What is made of agents' results.

use cluster::{ExecutionStatus, ExitCode, OperationResult};

use super::Sabotage;

pub fn misread(planted: Sabotage, action: &str, is_fencing: bool, result: &mut OperationResult) {
    let is_late = result.status == ExecutionStatus::TimedOut;
    let has_failed = result.status == ExecutionStatus::Done && result.exit_code != ExitCode::OK;
    let code = match planted {
        Sabotage::FailedFenceCounts if is_fencing && has_failed => 0,
        Sabotage::LateFenceCounts if is_fencing && is_late => 0,
        Sabotage::FailedStopCounts if action == "stop" && has_failed => 0,
        Sabotage::LateStopCounts if action == "stop" && is_late => 0,
        Sabotage::LateProbeMeansStopped if action == "monitor" && is_late => 7,
        Sabotage::ChecksAreGood if action == "monitor" && result.exit_code == ExitCode::NOT_RUNNING => 0,
        _ => return,
    };
    result.status = ExecutionStatus::Done;
    result.exit_code = ExitCode(code);
    result.exit_reason.clear();
}
