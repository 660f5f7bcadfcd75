//! Passwords in URLs: `scheme://user:PASSWORD@host`, and parameters with a secret name, as in `?token=PASSWORD`.

use std::borrow::Cow;
use std::ops::Range;

/// The byte ranges of the passwords of all URLs in a text, in ascending order.
pub fn url_passwords(text: &str) -> impl Iterator<Item = Range<usize>> {
    let mut next = 0;
    text.split("://").flat_map(move |piece| {
        let start = next;
        next += piece.len() + "://".len();
        let url = piece.split(|c: char| c.is_whitespace() || ['"', '<', '>'].contains(&c)).next();
        let url = url.filter(|_| start > 0).unwrap_or_default();
        let own = password(url);
        let query = query_secrets(url, own.as_ref().map_or(0, |it| it.end));
        own.into_iter().chain(query).map(move |it| start + it.start..start + it.end)
    })
}

/// The values of the secret parameters in a query that begins after `from`. In XML, `&amp;` separates them.
fn query_secrets(url: &str, from: usize) -> impl Iterator<Item = Range<usize>> {
    let mut next = url[from..].find('?').map_or(url.len(), |at| from + at + 1);
    // without the punctuation of a sentence or a command around it
    let query =
        url[next..].split('\'').next().unwrap_or_default().trim_end_matches([')', ',', '.', ':', '\\']);
    query.split(['&', ';', '#']).filter_map(move |pair| {
        let end = next + pair.len();
        next = end + 1;
        let (name, value) = pair.split_once('=')?;
        (super::sounds_secret(name) && !value.is_empty()).then(|| end - value.len()..end)
    })
}

/// The text with a mask for the password of each URL.
pub fn mask_urls(text: &str) -> Cow<'_, str> {
    super::values::mask_ranges(text, url_passwords(text))
}

/// The password in the text after `://`. Users often leave `@`, `/`, `?` and `#` in it unescaped.
fn password(url: &str) -> Option<Range<usize>> {
    const AFTER_HOST: [char; 3] = ['/', '?', '#'];
    let (user, rest) = url.split_once(':')?;
    if user.contains(AFTER_HOST) || user.contains('[') {
        return None;
    }
    let head = rest.split(AFTER_HOST).next()?;
    let is_port = head.rsplit(':').next()?.bytes().all(|it| it.is_ascii_digit()) && !head.is_empty();
    let may_go_on = !is_port && !user.contains('@');
    let first = rest.find('@').filter(|at| *at < head.len() || may_go_on)?;
    let length = first + rest[first..].split(AFTER_HOST).next()?.rfind('@')?;
    // docker://image:tag@sha256:DIGEST
    let is_image = rest[length..].starts_with("@sha256:");
    (length > 0 && !is_image).then(|| user.len() + 1..user.len() + 1 + length)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MASKED;

    #[test]
    fn secret_parameters_of_a_query_are_masked() {
        for text in [
            "http://host/health?token=PW",
            "it fails (https://joe:PW@host:81/?a=1&api_key=PW&b=2&amp;password=PW), as before",
            "check 'http://host?access_token=PW'; http://host/?token=&token_file=a",
        ] {
            assert_eq!(mask_urls(&text.replace("PW", "a.b-c%3D=")), text.replace("PW", MASKED));
        }
    }

    #[test]
    fn only_passwords_are_masked() {
        for password in ["x", "1234", "p@ss", "a:b", "a/b+c=", "a#b@c", "it's", "pä%20ß"] {
            for url in [
                "https://joe:PW@example.org/a@b?c=d",
                "redis://:PW@[::1]:6379",
                "see http://a:80/x,amqp://joe:PW@b and 'ftp://joe:PW@c'",
            ] {
                assert_eq!(mask_urls(&url.replace("PW", password)), url.replace("PW", MASKED));
            }
        }
        assert_eq!(mask_urls("smtp://joe@example.org:pw@mail"), "smtp://joe@example.org:******@mail");
        for plain in [
            "joe:pw@host",
            "lrm://",
            "http://host:8080/joe@example.org",
            "http://[::1]:80/a@b",
            "gcomm://a:4567,b:4567?x=a@b",
            "ssh://git@host:repo/a@b",
            "ftp://joe:@host",
            "http://host:80 joe@example.org",
            "docker://nginx:1.25@sha256:0123",
        ] {
            assert_eq!(mask_urls(plain), plain);
        }
    }
}
