//! The tables of mounts: `/etc/fstab` and those in `/proc`.

use std::path::Path;

/// Decodes the octal escapes in one field, such as `\040` for a space. Any other backslash stays, as it does for `mount`.
/// Bytes that are not UTF-8 become the replacement character.
pub fn unescape(field: &str) -> String {
    let (mut rest, mut bytes) = (field.as_bytes(), Vec::new());
    loop {
        let (byte, length) = match *rest {
            [b'\\', high @ b'0'..=b'3', middle @ b'0'..=b'7', low @ b'0'..=b'7', ..] => {
                ((high - b'0') * 64 + (middle - b'0') * 8 + (low - b'0'), 4)
            }
            [byte, ..] => (byte, 1),
            [] => return String::from_utf8_lossy(&bytes).into_owned(),
        };
        bytes.push(byte);
        rest = &rest[length..];
    }
}

/// Whether the text of an fstab mounts a file system on this directory at boot.
pub fn is_mounted_at_boot(fstab: &str, directory: &Path) -> bool {
    fstab.lines().filter(|line| !line.trim_ascii_start().starts_with('#')).any(|line| {
        let fields = Vec::from_iter(line.split_ascii_whitespace().map(unescape));
        let [_, target, _, optional @ ..] = &fields[..] else { return false };
        Path::new(target) == directory
            && optional.first().is_none_or(|options| options.split(',').all(|it| it != "noauto"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn octal_escapes_are_decoded_once() {
        assert_eq!(unescape(r"a\040b\011\012\134040\303\244ö"), "a b\t\n\\040äö");
        for field in ["", r"\", r"\04", r"\048", r"\400", r"\\server\share"] {
            assert_eq!(unescape(field), field);
        }
    }

    #[test]
    fn all_fields_of_fstab_are_decoded() {
        for (line, expected) in [
            (r"LABEL=a\040b /srv/my\040shop/ ext4 defaults 0 0", true),
            (r"\043a /srv/my\040shop ext4", true),
            (r" #/dev/a /srv/my\040shop ext4 defaults", false),
            (r"/dev/a /srv/my\040shop ext4 ro\054noauto", false),
            (r"/dev/a /srv/my\134040shop ext4 defaults", false),
        ] {
            assert_eq!(is_mounted_at_boot(line, Path::new("/srv/my shop")), expected, "{line}");
        }
    }
}
