//! Parameters whose values are left out of the history, console pages, reports and logs.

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

/// Shorter values would mask ordinary words.
const SHORTEST: usize = 4;

/// Whether the value of a parameter of this name is a secret, as far as the name tells.
pub fn sounds_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    let words: Vec<&str> = name.split(['_', '-']).collect();
    let joined = words.concat();
    PARTS.iter().any(|part| joined.contains(part)) || words.last().is_some_and(|it| LAST_WORDS.contains(it))
}

/// The text with a mask wherever it has one of these values. Values shorter than four bytes stay.
pub fn mask_values<'v>(text: &str, values: impl IntoIterator<Item = &'v str>) -> String {
    let mut found: Vec<&str> =
        values.into_iter().filter(|value| value.len() >= SHORTEST && text.contains(value)).collect();
    // a secret that contains another one goes first
    found.sort_by_key(|value| std::cmp::Reverse(value.len()));
    found.into_iter().fold(text.to_owned(), |text, value| text.replace(value, MASKED))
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
