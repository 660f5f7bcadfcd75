//! Passwords of this host's users, asked of PAM. Its library is opened at run time: the program starts without it.

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::path::Path;
use std::ptr;

use libloading::Library;

use crate::Secret;

/// Names of the library, and of the services whose rules apply: those of `pcsd` where it is installed.
const LIBRARY: &str = "libpam.so.0";
const SERVICES: [&str; 3] = ["systole", "pcsd", "login"];

const SUCCESS: c_int = 0;
const CONVERSATION_ERROR: c_int = 19;
const PROMPT_HIDDEN: c_int = 1;

#[repr(C)]
struct Message {
    style: c_int,
    text: *const c_char,
}

#[repr(C)]
struct Response {
    text: *mut c_char,
    code: c_int,
}

#[repr(C)]
struct Conversation {
    talk: unsafe extern "C" fn(c_int, *mut *const Message, *mut *mut Response, *mut c_void) -> c_int,
    data: *mut c_void,
}

type Start =
    unsafe extern "C" fn(*const c_char, *const c_char, *const Conversation, *mut *mut c_void) -> c_int;
type Step = unsafe extern "C" fn(*mut c_void, c_int) -> c_int;
type Explain = unsafe extern "C" fn(*mut c_void, c_int) -> *const c_char;

/// Answers each question that hides its answer with the password, and no other.
///
/// # Safety
/// PAM calls it with `count` messages and the password as data; it frees what is answered.
unsafe extern "C" fn answer(
    count: c_int,
    messages: *mut *const Message,
    responses: *mut *mut Response,
    password: *mut c_void,
) -> c_int {
    let count = usize::try_from(count).unwrap_or(0);
    // SAFETY: PAM passes as many messages as it says, and takes memory of malloc back
    unsafe {
        let answers = libc::calloc(count, size_of::<Response>()).cast::<Response>();
        if answers.is_null() {
            return CONVERSATION_ERROR;
        }
        for index in 0..count {
            if (**messages.add(index)).style == PROMPT_HIDDEN {
                (*answers.add(index)).text = libc::strdup(password.cast());
            }
        }
        *responses = answers;
    }
    SUCCESS
}

/// Whether this is the user's password, and the account may be used.
///
/// # Errors
/// It is not, or PAM cannot be asked; the text says which.
pub fn check(user: &str, password: &Secret) -> Result<(), String> {
    let service = SERVICES.into_iter().find(|name| Path::new("/etc/pam.d").join(name).exists());
    let no_zero = |_| "user name and password must not contain a NUL byte".to_owned();
    let service = CString::new(service.unwrap_or("other")).map_err(no_zero)?;
    let user = CString::new(user).map_err(no_zero)?;
    let password = CString::new(password.bytes()).map_err(no_zero)?;
    // SAFETY: the functions are those of Linux-PAM's stable interface; all strings outlive the calls
    unsafe { ask(&service, &user, &password) }
}

unsafe fn ask(service: &CStr, user: &CStr, password: &CStr) -> Result<(), String> {
    // SAFETY: as in `check`
    unsafe {
        let library =
            Library::new(LIBRARY).map_err(|error| format!("passwords cannot be checked: {error}"))?;
        let missing = |error: libloading::Error| format!("{LIBRARY}: {error}");
        let start = library.get::<Start>(b"pam_start\0").map_err(missing)?;
        let authenticate = library.get::<Step>(b"pam_authenticate\0").map_err(missing)?;
        let account = library.get::<Step>(b"pam_acct_mgmt\0").map_err(missing)?;
        let end = library.get::<Step>(b"pam_end\0").map_err(missing)?;
        let explain = library.get::<Explain>(b"pam_strerror\0").map_err(missing)?;
        let conversation = Conversation { talk: answer, data: password.as_ptr().cast_mut().cast() };
        let mut handle = ptr::null_mut();
        let started = start(service.as_ptr(), user.as_ptr(), &conversation, &mut handle);
        if started != SUCCESS {
            return Err(format!("cannot initialize PAM ({started})"));
        }
        let mut code = authenticate(handle, 0);
        if code == SUCCESS {
            code = account(handle, 0);
        }
        let text = explain(handle, code);
        let text =
            if text.is_null() { String::new() } else { CStr::from_ptr(text).to_string_lossy().into_owned() };
        end(handle, code);
        if code == SUCCESS { Ok(()) } else { Err(text) }
    }
}

/// Whether the user has a password at all: `passwd` was never run for a fresh `hacluster`.
pub fn has_password(user: &str) -> bool {
    let shadow = std::fs::read_to_string("/etc/shadow").unwrap_or_default();
    let lines = shadow.lines().map(|line| line.split(':').collect::<Vec<_>>());
    let field = lines.into_iter().find(|fields| fields[0] == user).and_then(|fields| fields.get(1).copied());
    // users of a directory have none here
    field.is_none_or(|hash| !hash.is_empty() && !hash.starts_with(['!', '*']))
}

/// Names of the groups that a user is in, those of a directory as well.
pub fn groups(user: &str) -> Vec<String> {
    // names of a directory's groups may have blanks: 'friends of haclient' is not haclient
    let groups = std::process::Command::new("id").args(["-nGz", "--", user]).output();
    let groups =
        groups.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    groups.split('\0').filter(|group| !group.is_empty()).map(str::to_owned).collect()
}
