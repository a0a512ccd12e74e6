//! Detects a failed zone transfer. `dig` reports one only in comments, so its output would pass for a smaller zone.

/// The comments with which the output of `dig` and `kdig` begins.
const BANNERS: [&str; 2] = ["; <<>> DiG", ";; AXFR for"];
/// The comments that report a failed attempt. Another server may still have sent the zone.
const FAILURES: [&str; 6] = [
    "; Transfer failed",
    ";; communications error",
    ";; connection timed out",
    ";; Connection to",
    ";; no servers could be reached",
    ";; ERROR:",
];
/// The comments that report records whose signature is wrong or missing.
const UNVERIFIED: [&str; 3] = [
    ";; Couldn't verify signature",
    ";; WARNING -- Some TSIG could not be validated",
    ";; WARNING: reply verification",
];

/// Fails if the text is the output of a transfer that failed or is incomplete. `soas` is the number of SOA records before
/// the end of the text if `is_parsed`, and otherwise before a syntax error.
pub(super) fn check(text: &str, soas: usize, is_parsed: bool) -> Result<(), String> {
    let find = |starts: &[&str]| {
        (1..).zip(text.lines()).find(|(_, line)| starts.iter().any(|it| line.starts_with(it)))
    };
    let banner = find(&BANNERS).map(|(_, line)| line);
    // A transfer repeats the SOA record at its end (RFC 5936, section 2.2).
    let is_complete = soas > 1;
    let failure = find(&UNVERIFIED).or_else(|| find(&FAILURES).filter(|_| !is_complete));
    if let Some((number, line)) = failure {
        let why = line.trim_start_matches([';', ' ']).trim_end_matches('.');
        return Err(format!(
            "line {number}: the zone transfer failed ({why}); check the server and the key, and transfer it again"
        ));
    }
    let omits_last = |banner: &str| banner.contains("+onesoa") && find(&[";; XFR size"]).is_some();
    if is_parsed && !is_complete && banner.is_some_and(|banner| !omits_last(banner)) {
        return Err(format!(
            "line {}: the zone transfer is incomplete, because it does not end with the SOA record; transfer it again",
            text.lines().count()
        ));
    }
    Ok(())
}
