//! Tests on the output of dig 9.18, and on the syntax of providers' exports.

use super::*;

const SOA: &str = "example.com.\t60\tIN\tSOA\tns.example.com. h.example.com. 3 60 60 3600 1\n";
const BANNER: &str = "\n; <<>> DiG 9.18.49 <<>> -k update.key @ns1 example.com axfr\n";

/// Returns one line per set. The only file that can be included is `more`.
fn parsed(text: &str, origin: Option<&str>) -> Result<Vec<String>, String> {
    let include = |file: &str| match file {
        "more" => Ok("@ 5 A 10.0.0.5\n".to_owned()),
        "loop" => Ok("$INCLUDE loop\n".to_owned()),
        _ => Err(format!("cannot read {file}")),
    };
    let zone = read(text, origin.map(|it| name(it).unwrap()).as_ref(), &include)?;
    let line = |set: RecordSet| {
        let values = Vec::from_iter(set.values).join("|");
        format!("{} {} {} {values}", set.name, set.ttl, set.kind)
    };
    Ok(zone.sets.into_iter().map(line).collect())
}

#[test]
fn a_signed_transfer_of_a_signed_zone_is_read() {
    let text = format!(
        ";; Connection to ::1#53(::1) for example.com failed: connection refused.{BANNER}{SOA}\
         example.com. 60 IN RRSIG SOA 13 2 60 (\n 20270110 20261227 1 example.com. ; a comment\n abc= )\n\
         example.com. 0 IN TYPE65534 \\# 5 0D1A2B0001\n\
         a-vault.example.com. 300 IN TXT \"heritage=external-dns,\" \"a;b (\\\"c\\\")\"\n\
         vault.example.com. 300 IN A 10.0.0.1\n{SOA}\
         vaultyard. 0 ANY TSIG hmac-sha256. 1798369826 300 32 VzPn= 32314 NOERROR 0 \n\
         ;; XFR size: 6 records (messages 1, bytes 308)\n"
    );
    let expected = [
        "a-vault.example.com 300 TXT heritage=external-dns,a;b (\"c\")",
        "vault.example.com 300 A 10.0.0.1",
    ];
    assert_eq!(parsed(&text, None).unwrap(), expected);
    assert_eq!(parsed(&text.replace('\n', "\r\n"), Some("Example.com.")).unwrap(), expected);
}

#[test]
fn the_dialects_of_providers_are_read() {
    for (text, expected) in [
        (
            "example.com 3600 IN SOA a. b. 1 1 1 1 1\nwww.example.com. 1 IN A 10.0.0.1 ; cf_tags=x",
            "www.example.com 1 A 10.0.0.1",
        ),
        (
            "$ORIGIN example.com.\n@ 60 AWS ALIAS A lb. Z1 false\n\\052 1h IN CNAME @",
            "*.example.com 3600 CNAME example.com",
        ),
        (
            "$ORIGIN .\n$TTL 7\nexample.com IN SOA a b ( 1 1 1 1 1 )\n\tmx 1 m\n\tin aaaa FD00:0::1",
            "example.com 7 AAAA fd00::1",
        ),
        (
            "$ORIGIN example.com\npc [AGE:3636] 9 A 10.0.0.1\n A 10.0.0.2\nx ALIAS y\nother.test. A 10.0.0.3",
            "pc.example.com 9 A 10.0.0.1|10.0.0.2",
        ),
        (
            "$ORIGIN example.com.\n$GENERATE 1-2 $ PTR x\n$GENERATE 3-4/2 h${8,3,x} 9 A 10.0.0.$",
            "h00b.example.com 9 A 10.0.0.3",
        ),
        (
            "$ORIGIN example.com.\n$INCLUDE \"more\" sub\nsub A 10.0.0.6",
            "sub.example.com 5 A 10.0.0.5|10.0.0.6",
        ),
    ] {
        assert_eq!(parsed(text, None), Ok(vec![expected.to_owned()]), "{text}");
    }
}

#[test]
fn errors_name_the_line() {
    for (text, why) in [
        ("\nvault A 10.0.0.256", "line 2: invalid A value \"10.0.0.256\""),
        ("vault 10.0.0.1", "line 1: invalid TTL \"10.0.0.1\""),
        ("this is prose", "line 1: expected a record type"),
        ("a TXT ( \"b\"\n\"c )", "line 2: a quote is not closed"),
        ("\n\na TXT ( b\n", "line 3: `(` is not closed"),
        ("a TYPE1 \\# 4 0a000001", "line 1: invalid A value"),
        ("other.test. SOA a b 1 1 1 1 1", "line 1: the SOA record is that of the zone other.test"),
        ("$INCLUDE loop", "line 1: loop: line 1: more than 64 files"),
        ("$GENERATE 0-4000000000 h$ A 10.0.0.1", "line 1: more than 1000000 records"),
    ] {
        let said = parsed(text, Some("example.com")).unwrap_err();
        assert!(said.starts_with(why), "{text}: {said}");
    }
    assert!(parsed("vault A 10.0.0.1", None).unwrap_err().contains("pass --origin"));
}

#[test]
fn a_failed_transfer_is_refused() {
    for (text, why) in [
        (format!("{BANNER}; Transfer failed.\n"), "line 3: the zone transfer failed"),
        (";; no servers could be reached\n".to_owned(), "no servers could be reached"),
        (format!("{SOA};; communications error to 10.0.0.1#53: end of file\n"), "end of file"),
        (format!("{SOA}{SOA};; WARNING -- Some TSIG could not be validated\n"), "TSIG"),
        (format!("{BANNER}{SOA}a.example.com. 1 IN A 10.0.0.1\n"), "is incomplete"),
        (String::new(), "no records"),
    ] {
        let said = parsed(&text, Some("example.com")).unwrap_err();
        assert!(said.contains(why), "{text}: {said}");
    }
}

#[test]
fn non_ascii_names_are_written_in_their_dns_form() {
    assert_eq!(name("B\u{fc}cher.example").unwrap().as_str(), "xn--bcher-kva.example");
    assert_eq!(name("*._tcp.example.com").unwrap().as_str(), "*._tcp.example.com");
    assert!(name("a..b").is_err() && name("").is_err());
}
