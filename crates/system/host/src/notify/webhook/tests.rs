//! Every server is a mock on loopback. The vendors' host names are only parsed.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, mpsc};

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use serde_json::{Value, json};

use super::trust::Store;
use super::*;
use crate::notify::Entry;

fn message(cause: &str) -> Message {
    let entry = Entry {
        service: "shop".into(),
        event: "down".into(),
        nodes: vec!["n1".into()],
        summary: "shop is down".into(),
        cause: cause.into(),
        advice: "see 'journalctl -u shop@main'".into(),
        ..Entry::default()
    };
    let (id, cluster, node) = ("n1-1".into(), "c".into(), "n1".into());
    Message { id, at: 0, cluster, node, entries: vec![entry], pending: Default::default() }
}

fn read_request(stream: impl Read) -> io::Result<String> {
    let (mut reader, mut request) = (BufReader::new(stream), String::new());
    while !request.ends_with("\r\n\r\n") && reader.read_line(&mut request)? > 0 {}
    let length = request.lines().find_map(|it| it.strip_prefix("content-length: ")?.parse().ok());
    reader.take(length.unwrap_or(0)).read_to_string(&mut request)?;
    Ok(request)
}

struct Mock {
    port: u16,
    requests: mpsc::Receiver<String>,
}

impl Mock {
    /// For one connection. The server reports a request before it answers.
    fn start(serve: impl FnOnce(TcpStream, &dyn Fn(&str)) -> io::Result<()> + Send + 'static) -> Mock {
        let (listener, (sender, requests)) = (TcpListener::bind("127.0.0.1:0").unwrap(), mpsc::channel());
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || serve(listener.accept()?.0, &|it| _ = sender.send(it.to_owned())));
        Mock { port, requests }
    }

    /// `status` may go on with headers.
    fn receiver(certificate: Option<&Certified>, status: &str, body: &str) -> Mock {
        let answer = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        let config = certificate.map(|it| {
            let builder = rustls::ServerConfig::builder_with_provider(crate::tls::provider());
            let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
            let key = PrivatePkcs8KeyDer::from(it.key.serialize_der()).into();
            Arc::new(builder.with_single_cert(vec![it.der.clone()], key).unwrap())
        });
        fn converse(mut stream: impl Read + Write, answer: &str, report: &dyn Fn(&str)) -> io::Result<()> {
            report(&read_request(&mut stream)?);
            stream.write_all(answer.as_bytes()).and_then(|()| stream.flush())
        }
        Mock::start(move |stream, report| match config.map(|it| rustls::ServerConnection::new(it).unwrap()) {
            Some(connection) => converse(rustls::StreamOwned::new(connection, stream), &answer, report),
            None => converse(stream, &answer, report),
        })
    }

    /// It connects to this port of loopback, whatever is asked for.
    fn tunnel(port: u16) -> Mock {
        Mock::start(move |mut client, report| {
            report(&read_request(&client)?);
            let mut server = TcpStream::connect(("127.0.0.1", port))?;
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
            let (mut from, mut to) = (client.try_clone()?, server.try_clone()?);
            std::thread::spawn(move || io::copy(&mut from, &mut to));
            io::copy(&mut server, &mut client).map(drop)
        })
    }

    fn url(&self, scheme: &str) -> String {
        format!("{scheme}://me:p%40ssword@127.0.0.1:{}/hooks/TOKEN?key=QUERY", self.port)
    }

    /// Empty if none has arrived.
    fn request(&self) -> String {
        self.requests.try_recv().unwrap_or_default()
    }
}

struct Certified {
    der: CertificateDer<'static>,
    key: KeyPair,
    params: CertificateParams,
}

fn certified(
    names: &[&str],
    issuer: Option<&Certified>,
    edit: impl FnOnce(&mut CertificateParams),
) -> Certified {
    let mut params = CertificateParams::new(Vec::from_iter(names.iter().map(|it| (*it).to_owned()))).unwrap();
    edit(&mut params);
    let key = KeyPair::generate().unwrap();
    let certificate = match issuer {
        Some(it) => params.signed_by(&key, &Issuer::from_params(&it.params, &it.key)),
        None => params.self_signed(&key),
    };
    Certified { der: certificate.unwrap().der().clone(), key, params }
}

/// As `openssl req -x509` makes it.
fn as_authority(params: &mut CertificateParams) {
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
}

fn named(name: &'static str) -> impl Fn(&mut CertificateParams) {
    move |it| it.distinguished_name.push(DnType::CommonName, name)
}

fn authority(name: &'static str) -> Certified {
    certified(&[], None, |it| (as_authority(it), named(name)(it)).0)
}

fn post(url: &str, proxy: &str, trusted: &[&Certified]) -> Result<(), Failure> {
    let (mut webhook, store) =
        (Webhook::new(url).unwrap(), Store::from_iter(trusted.iter().map(|it| it.der.clone())));
    webhook.set_proxy(proxy).unwrap();
    webhook.post(&message("n2 was lost"), Tls(Box::new(move || store.clone())))
}

#[test]
fn a_receiver_of_the_last_release_keeps_its_form_and_its_json() {
    let url = "https://hooks.slack.com/services/A/B/C";
    let old = Webhook::from_stored(&url.into()).unwrap();
    assert_eq!((old.format, old.stored()), (Format::Json, url.into()));
    let advice = "see 'journalctl -u shop@main'";
    let expected = json!({
        "text": format!("shop is down.\nCause: n2 was lost\nWhat to do: {advice}\n\nCluster c, as seen by n1 at 1970-01-01T00:00:00Z"),
        "title": "[c] shop is down", "event": "down", "id": "n1-1", "time": "1970-01-01T00:00:00Z", "cluster": "c", "node": "n1",
        "services": [{
            "service": "shop", "event": "down", "nodes": ["n1"], "summary": "shop is down", "cause": "n2 was lost", "advice": advice,
        }],
    });
    assert_eq!(old.format.body(&message("n2 was lost")), expected);
}

#[test]
fn options_are_stored_in_a_form_that_is_no_url() {
    let mut webhook = Webhook::new("https://chat.test/a").unwrap();
    webhook.set_proxy("ann:secret@proxy.test:3128").unwrap();
    assert!(Webhook::from_stored(&webhook.stored()) == Some(webhook.clone()));
    assert!(Url::parse(str::from_utf8(webhook.stored().bytes()).unwrap(), "webhook").is_err());
    assert_eq!(webhook.shown_proxy().unwrap(), "http://proxy.test:3128");
    assert!(Webhook::from_stored(&"webhook-3 {}".into()).is_none());
    let cut = ["a:p@secret#1@b:1", "a:p@secret/#1@b:1", "a:p@secret?1@b:1", "secret:12#3@b:1"];
    assert!(
        Webhook::new("https://a:p@secret#1@b/hook").is_err() && Webhook::new("https://b/hook#a@b").is_ok()
    );
    for bad in
        ["socks5://a:secret@b", "a:secret@b:x", "http://a:secret/@b:1", "http://b:1/secret", "a:secret b@c"]
            .into_iter()
            .chain(cut)
    {
        assert!(!webhook.set_proxy(bad).unwrap_err().contains("secret"), "{bad}");
    }
}

#[test]
fn only_a_vendors_own_host_chooses_a_format() {
    for (url, name) in [
        ("hooks.slack.com/services/A", "slack"),
        ("HOOKS.Slack.com.:443/services/A", "slack"),
        ("hooks.slack.com/triggers/A", "json"),
        ("discord.com/api/webhooks/1/A", "discord"),
        ("discord.com/api/webhooks/1/A/slack", "json"),
        ("firm.webhook.office.com/webhookb2/A", "teams"),
        ("a.b.environment.api.powerplatform.com:443/powerautomate/A", "teams"),
        ("chat.googleapis.com/v1/spaces/A/messages?key=B", "google-chat"),
        ("firm.cloud.mattermost.com/hooks/A", "mattermost"),
        ("notdiscord.com/A", "json"),
        ("hooks.slack.com.chat.test/A", "json"),
        ("hooks.slack.com@chat.test/discord.com", "json"),
    ] {
        let format = Webhook::new(&format!("https://{url}")).unwrap().format;
        assert_eq!((format.name(), Format::named(name)), (name, Some(format)), "{url}");
    }
}

/// What the receiver shows, if the body has exactly the documented fields.
fn shown(format: Format, body: &Value) -> String {
    let (fields, text) = match format {
        Format::Json => ("cluster event id node services text time title", &body["text"]),
        Format::Slack => ("blocks text", &body["blocks"][0]["text"]["text"]),
        Format::Mattermost | Format::GoogleChat => ("text", &body["text"]),
        Format::Discord => ("allowed_mentions content", &body["content"]),
        Format::Teams => {
            let card = &body["attachments"][0];
            assert_eq!(card["contentType"], "application/vnd.microsoft.card.adaptive");
            assert_eq!(
                (&body["type"], &card["content"]["type"]),
                (&json!("message"), &json!("AdaptiveCard"))
            );
            let lines = card["content"]["body"].as_array().unwrap().iter();
            return Vec::from_iter(lines.map(|it| it["inlines"][0]["text"].as_str().unwrap())).join("\n");
        }
    };
    let names = std::collections::BTreeSet::from_iter(body.as_object().unwrap().keys().map(String::as_str));
    assert_eq!(Vec::from_iter(names).join(" "), fields);
    text.as_str().unwrap().to_owned()
}

#[test]
fn each_format_delivers_foreign_text_without_mentions_or_links() {
    let cause = "<!channel> @all x:@here <users/all> <at>Ann</at> <https://a.test|b> [c](//d.test) WWW.e.test ``` ü < 3";
    for format in Format::NAMES.map(|it| Format::named(it).unwrap()) {
        let mock = Mock::receiver(None, "202 Accepted", "");
        let webhook = Webhook { format, ..Webhook::new(&mock.url("http")).unwrap() };
        webhook.send(&message(cause)).unwrap();
        let request = mock.request();
        assert!(request.contains("content-type: application/json"), "{request}");
        let text = shown(format, &serde_json::from_str(request.split_once("\r\n\r\n").unwrap().1).unwrap());
        for syntax in ["<!", "@all", "@here", "<users", "<at", "://", "](", "WWW."] {
            assert!(!text.contains(syntax), "{format:?}: {syntax} in {text}");
        }
        assert!(["shop is down", "shop@main", "ü < 3"].iter().all(|it| text.contains(it)), "{text}");
        assert!(!text.starts_with("```") || text.matches('`').count() == 6, "{text}");
    }
}

#[test]
fn a_long_message_is_cut_to_the_vendors_limit() {
    let limits = [
        (Format::Slack, 3000),
        (Format::Discord, 2000),
        (Format::Mattermost, 4000),
        (Format::GoogleChat, 4096),
    ];
    for (format, limit) in limits.into_iter().chain([(Format::Teams, 4000)]) {
        let text = shown(format, &format.body(&message(&"ü<".repeat(9000))));
        assert!(
            text.len() <= limit && text.contains("shop is down") && text.contains("shows the rest"),
            "{format:?}"
        );
    }
}

#[test]
fn the_url_goes_only_to_a_server_with_a_valid_certificate() {
    const HERE: &[&str] = &["127.0.0.1"];
    let (firm, other) = (authority("firm"), authority("other"));
    let expired = |it: &mut CertificateParams| it.not_after = rcgen::date_time_ymd(2001, 1, 1);
    let untrusted = "its certificate is not from an authority that this host trusts";
    let (misnamed, old) = ("its certificate is for another name", "its certificate has expired");
    // without an authority, the certificate itself is in the trust store
    let cases = [
        (certified(HERE, Some(&firm), |_| ()), Some(&firm), ""),
        (certified(HERE, Some(&firm), |_| ()), Some(&other), untrusted),
        (certified(HERE, Some(&firm), |_| ()), None, ""),
        (certified(HERE, Some(&firm), expired), Some(&firm), old),
        (certified(HERE, Some(&firm), expired), None, old),
        (certified(&["chat.test"], Some(&firm), named("127.0.0.1")), Some(&firm), misnamed),
        (certified(&[], Some(&firm), named("127.0.0.1")), Some(&firm), ""),
        (certified(&[], Some(&firm), named("127.0.0.1")), Some(&other), untrusted),
        (certified(&[], Some(&firm), named("127.0.0.11")), Some(&firm), misnamed),
        (certified(HERE, None, |_| ()), None, ""),
        (certified(HERE, None, as_authority), None, ""),
        (certified(HERE, None, as_authority), Some(&firm), untrusted),
        (certified(HERE, None, |it| (as_authority(it), expired(it)).0), None, old),
        (certified(&["chat.test"], None, as_authority), None, misnamed),
        (authority("127.0.0.1"), None, ""),
    ];
    for (number, (own, trusted, expected)) in cases.iter().enumerate() {
        let mock = Mock::receiver(Some(own), "204 No Content", "");
        let error = post(&mock.url("https"), "", &[trusted.unwrap_or(own)]).err().map(|it| it.text);
        assert_eq!(error.unwrap_or_default(), *expected, "case {number}");
        let request = mock.request();
        let is_complete = request.starts_with("POST /hooks/TOKEN?key=QUERY HTTP/1.1")
            && request.contains("Basic bWU6cEBzc3dvcmQ=");
        assert!(
            if expected.is_empty() { is_complete } else { request.is_empty() },
            "case {number}: {request}"
        );
    }
}

#[test]
fn the_trust_store_has_the_bundle_and_the_hashed_files() {
    use base64::Engine;
    let (folder, all) = (tempfile::tempdir().unwrap(), ["a", "b", "c"].map(authority));
    for (name, it) in ["bundle.crt", "5ed36f99.0", "stray.pem"].iter().zip(&all) {
        let text = base64::engine::general_purpose::STANDARD.encode(&it.der);
        let pem = format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n");
        std::fs::write(folder.path().join(name), pem).unwrap();
    }
    let store = trust::read(Some(folder.path().join("bundle.crt")), folder.path());
    assert_eq!(store, [all[0].der.clone(), all[1].der.clone()]);
}

#[test]
fn a_proxy_gets_its_login_and_neither_the_url_nor_the_message() {
    let own = certified(&["localhost"], None, as_authority);
    let receiver = Mock::receiver(Some(&own), "200 OK", "ok");
    let proxy = Mock::tunnel(receiver.port);
    let url = format!("https://localhost:{}/hooks/TOKEN", receiver.port);
    post(&url, &format!("ann:s%2Fe@c:ret@127.0.0.1:{}", proxy.port), &[&own]).unwrap();
    let (asked, request) = (proxy.request(), receiver.request());
    assert!(
        asked.starts_with(&format!("CONNECT localhost:{} ", receiver.port)) && !asked.contains("TOKEN"),
        "{asked}"
    );
    assert!(asked.contains("Basic YW5uOnMvZUBjOnJldA=="), "{asked}");
    assert!(request.contains("shop is down") && !request.contains("Basic"), "{request}");
}

#[test]
fn a_proxy_that_refuses_is_named_and_not_bypassed() {
    for scheme in ["https", "http"] {
        let receiver = Mock::receiver(None, "200 OK", "");
        let proxy = Mock::receiver(None, "407 Login", "ann:secret may not get /hooks/TOKEN");
        let failure =
            post(&receiver.url(scheme), &format!("ann:secret@127.0.0.1:{}", proxy.port), &[]).unwrap_err();
        let Failure { text, is_refusal } = failure;
        assert!(text.starts_with(&format!("through the proxy http://127.0.0.1:{}: ", proxy.port)), "{text}");
        assert!(
            text.contains("407") && !text.contains("secret") && !text.contains("TOKEN") && !is_refusal,
            "{text}"
        );
        assert!(!proxy.request().is_empty() && receiver.request().is_empty());
    }
}

#[test]
fn a_proxy_in_the_environment_is_not_used() {
    let (proxy, test) =
        (Mock::receiver(None, "502 No", ""), "notify::webhook::tests::a_redirection_is_not_followed");
    let variables =
        ["ALL_PROXY", "http_proxy", "HTTP_PROXY"].map(|it| (it, format!("http://127.0.0.1:{}", proxy.port)));
    let mut again = std::process::Command::new(std::env::current_exe().unwrap());
    let output = again.args([test, "--exact"]).env_clear().envs(variables).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("1 passed") && proxy.request().is_empty());
}

#[test]
fn a_redirection_is_not_followed() {
    for status in [301, 302, 307] {
        let target = Mock::receiver(None, "200 OK", "");
        let mock = Mock::receiver(None, &format!("{status} Moved\r\nLocation: {}", target.url("http")), "");
        let text = post(&mock.url("http"), "", &[]).unwrap_err().text;
        assert_eq!(text, format!("it answers with a redirection (HTTP {status}), which is not followed"));
        assert_eq!(target.request(), "");
    }
}

#[test]
fn a_refusal_quotes_the_receiver_without_secrets() {
    let long = "word ".repeat(5000);
    for (status, body, quote, is_refusal) in [
        ("400", "invalid_payload\n", ": invalid_payload", true),
        ("404", "Cannot POST /hooks/TOKEN?key=QUERY", ": Cannot POST /***/***?key=***", true),
        ("403", "%2FTOKEN p@ssword\r\n\x1b[2J bWU6cEBzc3dvcmQ=", ": %*** ***@*** [2J ***=", true),
        ("502", "<html><title>Bad Gateway</title><body>text", ": Bad Gateway", false),
        ("429", "", "", false),
        ("500", &long, &format!(": {}", &long[..MAX_QUOTE]), false),
    ] {
        let failure =
            post(&Mock::receiver(None, &format!("{status} No"), body).url("http"), "", &[]).unwrap_err();
        assert_eq!(
            (failure.text, failure.is_refusal),
            (format!("it answers with HTTP {status}{quote}"), is_refusal)
        );
    }
}

#[test]
fn a_server_that_is_no_webhook_gets_a_clear_error() {
    for (answer, expected) in [
        ("", "it has closed the connection without an answer"),
        ("SSH-2.0-x\r\n\r\n", "its answer is not HTTP"),
    ] {
        let mock = Mock::start(move |mut stream, _| {
            read_request(&stream).and_then(|_| stream.write_all(answer.as_bytes()))
        });
        assert_eq!(post(&mock.url("http"), "", &[]).unwrap_err().text, expected);
    }
}

#[test]
fn a_pasted_url_may_have_characters_that_a_request_may_not() {
    let mock = Mock::receiver(None, "200 OK", "");
    post(&format!("HTTP://127.0.0.1:{}/<a>`{{b}}|^[c]\\?d=\"e\"#f", mock.port), "", &[]).unwrap();
    assert!(mock.request().starts_with("POST /%3Ca%3E%60{b}|^[c]\\?d=%22e%22 HTTP/1.1"));
}
