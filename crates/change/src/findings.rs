//! What is wrong, or probably wrong, with a configuration as a whole.

use cib::iso8601::DateTime;

/// One thing found in a configuration.
pub struct Diagnostic {
    pub is_error: bool,
    /// What is wrong, and where.
    pub text: String,
    /// The same in the field's words alone, where it has words for it.
    pub plain: String,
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
        })
        .collect();
    let (cib, mut notices) = cib::Cib::from_document(document);
    notices.extend(cib::verify::verify(&cib, now));
    let mut known: std::collections::BTreeSet<String> = found.iter().map(|it| it.text.clone()).collect();
    for notice in notices.iter().filter(|notice| cib::verify::counts(notice)) {
        let text = format!("{}: {}", notice.place, notice.text);
        if known.insert(text.clone()) {
            let is_error = notice.severity == cib::Severity::Error;
            found.push(Diagnostic { is_error, text, plain: notice.text.clone() });
        }
    }
    found
}
