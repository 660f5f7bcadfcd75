//! What is wrong, or probably wrong, with a configuration as a whole.

use cib::iso8601::DateTime;

/// One thing found in a configuration.
pub struct Diagnostic {
    pub is_error: bool,
    /// What is wrong, and where.
    pub text: String,
    /// The same in the field's words alone, where it has words for it.
    pub plain: String,
    /// For someone who typed a command: without lines and paths of XML.
    pub for_command: String,
}

/// Names and values that are probably mistakes. The classic verdict says nothing of them, so that they
/// change no exit code.
pub fn typos(document: &xml::Document, now: DateTime) -> cib::verify::Typos {
    let (cib, _) = cib::Cib::from_document(document);
    cib::verify::typos(&cib, now)
}

/// Everything found in a CIB: form (schema) first, then meaning.
pub fn findings(document: &xml::Document, now: DateTime) -> Vec<Diagnostic> {
    let mut found: Vec<Diagnostic> = cib::schema::validate(document)
        .iter()
        .map(|finding| Diagnostic {
            is_error: finding.severity == cib::Severity::Error,
            text: finding.to_string(),
            plain: finding.to_string(),
            for_command: finding.plain.clone(),
        })
        .collect();
    let (cib, mut notices) = cib::Cib::from_document(document);
    notices.extend(cib::verify::verify(&cib, now));
    let mut known: std::collections::BTreeSet<String> = found.iter().map(|it| it.text.clone()).collect();
    for notice in notices.iter().filter(|notice| cib::verify::counts(notice)) {
        let text = format!("{}: {}", notice.place, notice.text);
        if known.insert(text.clone()) {
            let is_error = notice.severity == cib::Severity::Error;
            let for_command =
                format!("{}: {}", cib::notice::Place { line: 0, ..notice.place.clone() }, notice.text);
            found.push(Diagnostic { is_error, text, plain: notice.text.clone(), for_command });
        }
    }
    found
}

/// Why a document violates its schema, for someone who typed a command.
pub fn violations(document: &xml::Document) -> Vec<String> {
    let all = cib::schema::validate(document).into_iter();
    all.filter(|it| it.severity == cib::Severity::Error).map(|it| it.plain).collect()
}
