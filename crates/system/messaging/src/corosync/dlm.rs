//! Whether `dlm_controld` runs on a host of the ring. It joins a process group, however it was started.

use super::ffi::{self, Code, CpgMember, CpgName, Handle};

const GROUP: &[u8] = b"dlm:controld";

/// Corosync answers this while the ring is stalled, too.
pub(super) fn runs() -> Result<bool, Code> {
    let cpg = ffi::Cpg::open().map_err(|_| Code::LIBRARY)?;
    let mut handle = 0;
    // SAFETY: the pointer lives through the call; a connection that dispatches nothing needs no callbacks
    unsafe { (cpg.initialize)(&mut handle, std::ptr::null_mut()) }.result()?;
    let found = has_group(cpg, handle);
    // SAFETY: the handle is not used again; this ends its iteration too
    unsafe { (cpg.finalize)(handle) };
    found
}

/// Like [`runs`], but cheap on hosts whose kernel has not loaded DLM.
pub(super) fn is_seen_here() -> bool {
    std::path::Path::new("/sys/kernel/dlm").exists() && runs() == Ok(true)
}

fn has_group(cpg: &ffi::Cpg, handle: Handle) -> Result<bool, Code> {
    let mut iteration = 0;
    // SAFETY: the pointer lives through the call; this kind of iteration takes no name
    unsafe { (cpg.iteration_initialize)(handle, ffi::CPG_NAMES, std::ptr::null(), &mut iteration) }
        .result()?;
    loop {
        let mut member = CpgMember { group: CpgName { length: 0, value: [0; 128] }, node: 0, pid: 0 };
        // SAFETY: the pointer lives through the call
        match unsafe { (cpg.iteration_next)(iteration, &mut member) } {
            Code::OK if member.group.value.starts_with(GROUP) => return Ok(true),
            Code::NO_SECTIONS => return Ok(false),
            code => code.result()?,
        }
    }
}
