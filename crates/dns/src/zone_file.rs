//! Parses zone files (RFC 1035, section 5) and `dig axfr` output. No I/O, except for included files.

use hickory_proto::serialize::txt::Parser;
use vaultyard_model::port::zone::{RecordName, RecordSet};

use crate::client::wire;

/// Returns the sets of supported types, sorted. `origin` is the zone's name, for files that do not specify it.
///
/// # Errors
/// Returns a description of the parse error.
pub fn read(text: &str, origin: Option<&RecordName>) -> Result<Vec<RecordSet>, String> {
    // A transfer repeats the SOA at its end (RFC 5936, section 2.2), but a zone may have only one.
    let end = starts(text).nth(1);
    let text = text.lines().enumerate().filter(|line| Some(*line) != end);
    let text: String = text.flat_map(|(_, line)| [line, "\n"]).collect();
    let said = starts(&text).next().and_then(|(_, line)| line.split_whitespace().next());
    let said = said.and_then(|said| RecordName::new(said).ok());
    let origin = origin.or(said.as_ref()).map(wire::name).transpose()?;
    let (_, sets) = Parser::new(text, None, origin).parse().map_err(|error| error.to_string())?;
    let records = sets.values().flat_map(|set| set.records_without_rrsigs());
    Ok(wire::sets(records))
}

/// Returns the SOA lines with a fully qualified name, as in a transfer.
fn starts(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.lines().enumerate().filter(|(_, line)| {
        let words: Vec<_> = line.split_whitespace().take(4).collect();
        matches!(words[..], [name, _, "IN", "SOA"] if name.ends_with('.'))
    })
}

/// Parses a user-supplied name: in any case, with or without the trailing dot, and possibly internationalized.
///
/// # Errors
/// Returns why the name is invalid.
pub fn name(text: &str) -> Result<RecordName, String> {
    let ascii =
        idna::domain_to_ascii(text).map_err(|_| format!("{text:?} is not a valid DNS name"))?;
    RecordName::new(&ascii).map_err(|error| format!("a label of {text:?} {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zone_transfer_printed_by_dig_is_parsed() {
        let text = "\
; <<>> DiG 9.18 <<>> axfr example.com
example.com.\t\t60\tIN\tSOA\tns.example.com. host.example.com. 3 60 60 3600 1
example.com.\t\t60\tIN\tNS\tns.example.com.
a-vault.example.com.\t300\tIN\tTXT\t\"heritage=external-dns,external-dns/owner=us\"
vault.example.com.\t300\tIN\tA\t10.0.0.1
*.vault.example.com.\t300\tIN\tCNAME\tvault.example.com.
example.com.\t\t60\tIN\tSOA\tns.example.com. host.example.com. 3 60 60 3600 1
";
        let sets = read(text, None).unwrap();
        let shown: Vec<_> = sets.iter().map(|set| format!("{} {}", set.name, set.kind)).collect();
        assert_eq!(
            shown,
            ["*.vault.example.com CNAME", "a-vault.example.com TXT", "vault.example.com A"]
        );
        assert!(sets[1].values.contains("heritage=external-dns,external-dns/owner=us"));
        let short = "$TTL 60\n@ IN SOA ns host 1 1 1 1 1\nvault A 10.0.0.1\n";
        assert!(read(short, None).is_err());
        assert_eq!(read(short, Some(&name("Example.com.").unwrap())).unwrap().len(), 1);
    }

    #[test]
    fn non_ascii_names_are_written_in_their_dns_form() {
        assert_eq!(name("B\u{fc}cher.example").unwrap().as_str(), "xn--bcher-kva.example");
        assert_eq!(name("*._tcp.example.com").unwrap().as_str(), "*._tcp.example.com");
        assert!(name("a..b").is_err() && name("").is_err());
    }
}
