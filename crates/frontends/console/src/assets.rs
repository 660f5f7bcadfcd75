//! The built pages, which are part of the program. `cargo xtask assets` makes them from `ui/`.

use std::io::Read;
use std::sync::OnceLock;

use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::prelude::{BASE64_STANDARD, Engine};

pub struct Asset {
    pub path: &'static str,
    kind: &'static str,
    content: &'static [u8],
    compressed: OnceLock<Vec<u8>>,
}

pub static ASSETS: [Asset; 4] = [
    Asset::new("/", "text/html; charset=utf-8", include_bytes!("../assets/index.html")),
    Asset::new("/console.js", "text/javascript; charset=utf-8", include_bytes!("../assets/console.js")),
    Asset::new("/console.css", "text/css; charset=utf-8", include_bytes!("../assets/console.css")),
    Asset::new("/icon.svg", "image/svg+xml", include_bytes!("../assets/icon.svg")),
];

impl Asset {
    const fn new(path: &'static str, kind: &'static str, content: &'static [u8]) -> Asset {
        Asset { path, kind, content, compressed: OnceLock::new() }
    }

    /// Browsers keep it until its digest changes.
    pub fn response(&'static self, request: &HeaderMap) -> Response {
        let sent = |name| request.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let tag = format!(
            "W/\"{}\"",
            BASE64_STANDARD.encode(ring::digest::digest(&ring::digest::SHA256, self.content))
        );
        let about = [
            (header::CONTENT_TYPE, self.kind),
            (header::ETAG, &tag),
            (header::CACHE_CONTROL, "no-cache"),
            (header::VARY, "accept-encoding"),
        ];
        if sent(header::IF_NONE_MATCH) == tag {
            (StatusCode::NOT_MODIFIED, about).into_response()
        } else if sent(header::ACCEPT_ENCODING).contains("gzip") {
            (about, [(header::CONTENT_ENCODING, "gzip")], self.compressed()).into_response()
        } else {
            (about, self.content).into_response()
        }
    }

    fn compressed(&self) -> &[u8] {
        self.compressed.get_or_init(|| {
            let mut bytes = Vec::new();
            let mut encoder = flate2::read::GzEncoder::new(self.content, flate2::Compression::default());
            encoder.read_to_end(&mut bytes).expect("reading from memory cannot fail");
            bytes
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pages_stay_within_their_budget() {
        let plain: usize = ASSETS.iter().map(|it| it.content.len()).sum();
        let compressed: usize = ASSETS.iter().map(|it| it.compressed().len()).sum();
        assert!(plain < 250_000 && compressed < 80_000, "{plain} bytes, {compressed} compressed");
    }
}
