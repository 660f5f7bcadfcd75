//! Parameters whose values are left out of the history, console pages, reports and logs.

mod urls;
mod values;

pub use urls::{mask_urls, url_passwords};
pub use values::SecretValues;

/// Shown in place of a secret. As input it means "keep the stored value".
pub const MASKED: &str = "******";

/// The CIB's value for a parameter that `cibsecret` keeps in a file (rule 4.12.1).
pub const STASHED: &str = "lrm://";

/// Parts of names that sound secret, without the characters between words.
const PARTS: [&str; 8] =
    ["passw", "passphrase", "secret", "apikey", "apitoken", "authtoken", "privatekey", "accesskey"];

/// Words that name a secret only at the end: `test_pass` is one, `pass_through` and `token_file` are not.
const LAST_WORDS: [&str; 10] =
    ["pass", "pw", "pwd", "token", "community", "cookie", "kg", "psk", "authkey", "credentials"];

/// Whether the value of a parameter of this name is a secret, as far as the name tells.
pub fn sounds_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    let words: Vec<&str> = name.split(['_', '-']).collect();
    let joined = words.concat();
    PARTS.iter().any(|part| joined.contains(part)) || words.last().is_some_and(|it| LAST_WORDS.contains(it))
}

/// Whether a value in input stands for a stored one: it is the mask, or has a URL whose password is.
pub fn is_masked(value: &str) -> bool {
    value == MASKED || value.contains(MASKED) && url_passwords(value).any(|at| &value[at] == MASKED)
}

/// Whether a masked value may stand for this stored one. A masked URL must be unchanged, so that a password is never sent
/// to another host by accident.
pub fn stands_for(masked: &str, stored: &str) -> bool {
    masked == MASKED || mask_urls(stored) == masked
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Most names are from the metadata of Debian 12's fence-agents and resource-agents.
    #[test]
    fn names_that_sound_secret() {
        let secret = "access_key admin_password apikey check_passwd community db_passwd erlang_cookie hexadecimal_kg \
                      ilo_password incoming_password monitor_password monpassword passwd password replication_passwd \
                      secret_key snmp_priv_passwd test_pass test_passwd token Password api_key client-secret auth_token";
        secret.split(' ').for_each(|name| assert!(sounds_secret(name), "{name}"));
        let public = "ip key key_file action auth pass_through bypass token_file cookie_file use_cookies pkg";
        public.split(' ').for_each(|name| assert!(!sounds_secret(name), "{name}"));
    }
}
