//! Company CAs. OpenSSL verifies each chain as a client that trusts only the company's root.

use vaultyard_certificates::authority::given::{Given, update_issuers};
use vaultyard_certificates::authority::rotation::{Asked, Step, advance, state};
use vaultyard_certificates::request::{self, Subject};
use vaultyard_certificates::{Folder, Usage};
use vaultyard_model::ClusterName;

use crate::scene::{Scene, wanted};

fn given(scene: &Scene) -> Result<Given, String> {
    Given::new(&scene.file("given.crt"), &scene.file("team.key"), scene.now)
        .map_err(|it| it.to_string())
}

/// Runs a script that writes `given.crt` and `team.key`, and creates a cluster's CA from them.
fn below(script: &str) -> Scene {
    let mut scene = Scene::new();
    scene.shell(script);
    provide(&scene);
    scene
}

fn provide(scene: &Scene) {
    let (given, cluster) = (given(scene).unwrap(), ClusterName::new("vault").unwrap());
    let needed = [Usage::Server, Usage::Client].map(wanted);
    given.try_out(&cluster, &needed, &scene.random, scene.now).unwrap();
    given.provide(&mut Folder::new(scene.path("ca"))).unwrap();
}

/// Verifies a server's chain against `root.crt`, and returns its length.
fn verified_chain(scene: &mut Scene) -> usize {
    let (leaf, _) = scene.ensure("server", &wanted(Usage::Server));
    scene.shell("openssl verify -purpose sslserver -CAfile root.crt -untrusted server/tls.crt server/tls.crt");
    leaf.pair().unwrap().chain.len()
}

/// RFC 5280, section 4.1.2.4 allows repeated attributes and several attributes in one component.
#[test]
fn any_subject_is_copied_exactly() {
    for subject in ["/DC=test/DC=example/CN=Issuing CA", "/OU=a/OU=b/O=Example+CN=CA"] {
        let script = format!("ca root ''; ca team root -subj '{subject}'; cp team.crt given.crt");
        assert_eq!(verified_chain(&mut below(&script)), 3, "{subject}");
    }
}

#[test]
fn the_issuers_are_sent_without_the_root_also_after_a_rotation() {
    let script =
        "ca root ''; ca policy root; ca team policy; cat root.crt policy.crt team.crt > given.crt";
    let mut scene = below(script);
    assert_eq!(verified_chain(&mut scene), 4);
    scene.shell(script);
    let (mut store, cluster) = (Folder::new(scene.path("ca")), ClusterName::new("vault").unwrap());
    let (next, old) = (given(&scene).unwrap(), state(&store).unwrap().1.unwrap());
    for step in [Step::Begin, Step::Sign, Step::Revert, Step::Sign, Step::Withdraw] {
        let (asked, needed) = (Asked { step, old: old.clone() }, [wanted(Usage::Server)]);
        advance(&mut store, &asked, Some(&next), (&cluster, &needed), &scene.random, scene.now)
            .unwrap();
        scene.authority();
    }
    assert_eq!(verified_chain(&mut scene), 4);
}

#[test]
fn issuers_that_are_added_later_are_sent() {
    let mut scene = below("ca root ''; ca policy root; ca team policy; cp team.crt given.crt");
    scene.ensure("server", &wanted(Usage::Server));
    scene.shell("cat policy.crt >> given.crt");
    update_issuers(&mut Folder::new(scene.path("ca")), &scene.file("given.crt")).unwrap();
    assert_eq!(verified_chain(&mut scene), 4);
}

/// RFC 5280, section 6.1.4 (l) and (m).
#[test]
fn a_ca_that_may_have_no_ca_below_it_signs_the_servers_directly() {
    let limit = "-addext basicConstraints=critical,CA:TRUE,pathlen";
    for script in [
        format!("ca root ''; ca team root {limit}:0"),
        format!("ca root '' {limit}:1; ca team root"),
    ] {
        let mut scene = below(&format!("{script}; cat team.crt root.crt > given.crt"));
        assert_eq!(verified_chain(&mut scene), 2, "{script}");
        let authority = scene.authority();
        let [_, _, clients] = authority.certificates();
        assert_eq!(clients.issuer, clients.subject);
    }
}

#[test]
fn a_ca_that_cannot_work_is_refused_with_the_file_at_fault() {
    for (script, expected) in [
        (
            "ca root '' -addext basicConstraints=CA:TRUE,pathlen:0; ca team root; cat team.crt root.crt > given.crt",
            "CA in given.crt: CN=root has a path length constraint",
        ),
        ("leaf team ''; cp team.crt given.crt", "CA in given.crt: CN=team is not a CA certificate"),
        (
            "ca team ''; ca given ''",
            "key in team.key: the key does not match the certificate CN=given",
        ),
    ] {
        let mut scene = Scene::new();
        scene.shell(script);
        let error = given(&scene).err().unwrap();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_signed_request_becomes_the_clusters_ca() {
    let mut scene = Scene::new();
    std::fs::write(scene.path("team.key"), request::new_key().unwrap().expose()).unwrap();
    let subject = "/C=NL/DC=test/DC=example/CN=Vault CA".parse().unwrap();
    let pem = request::for_authority(&scene.file("team.key"), &subject).unwrap();
    std::fs::write(scene.path("team.csr"), pem).unwrap();
    let signed = scene.shell(
        "ca root ''
         openssl x509 -req -in team.csr -CA root.crt -CAkey root.key -copy_extensions copy -out given.crt
         openssl x509 -in given.crt -noout -subject -nameopt RFC2253",
    );
    assert_eq!(signed.trim(), "subject=CN=Vault CA,DC=example,DC=test,C=NL");
    provide(&scene);
    assert_eq!(verified_chain(&mut scene), 2);
}

#[test]
fn an_invalid_subject_is_refused() {
    for text in ["", "CN=a", "/", "/CN", "/CN=", "/X=a", "/C=Netherlands", "/DC=é"] {
        assert!(text.parse::<Subject>().is_err(), "{text}");
    }
}
