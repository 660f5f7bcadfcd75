//! The two halves of a session.
//!
//! Cookies do not know ports: any other web server on the same host name receives them. So a cookie alone opens nothing. The
//! second half is kept by the page and sent as a header with every request, which also ends requests that other
//! sites make in the user's name.

/// Header that carries the half which the page keeps.
pub const HEADER: &str = "x-systole-key";

/// Both halves, as text.
#[derive(Clone)]
pub struct Halves {
    pub cookie: String,
    pub page: String,
}

impl Halves {
    /// # Errors
    /// The system gives no random bytes.
    pub fn new() -> std::io::Result<Halves> {
        Ok(Halves { cookie: random()?, page: random()? })
    }

    /// Whether a request brings both halves.
    pub fn are(&self, cookie: Option<&str>, page: Option<&str>) -> bool {
        let matches = |given: Option<&str>, own: &str| given.is_some_and(|given| same(given, own));
        // both are compared whatever the first says
        matches(cookie, &self.cookie) & matches(page, &self.page)
    }
}

/// 256 bits that nobody can guess, in hexadecimal.
pub fn random() -> std::io::Result<String> {
    Ok(host::Secret::random(32)?.digest())
}

/// Compares in a time that does not tell how much is right.
pub fn same(left: &str, right: &str) -> bool {
    left.len() == right.len() && left.bytes().zip(right.bytes()).fold(0, |all, (l, r)| all | (l ^ r)) == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_half_opens_nothing() {
        let halves = Halves::new().unwrap();
        let (cookie, page) = (Some(halves.cookie.as_str()), Some(halves.page.as_str()));
        assert!(halves.are(cookie, page));
        assert!(!halves.are(cookie, None));
        assert!(!halves.are(None, page));
        assert!(!halves.are(page, cookie));
        assert!(!halves.are(cookie, Some(&halves.page[1..])));
    }

    #[test]
    fn no_two_keys_are_alike() {
        let (first, second) = (random().unwrap(), random().unwrap());
        assert_eq!(first.len(), 64);
        assert_ne!(first, second);
    }
}
