//! Tests of CA rotation.

use std::cell::Cell;

use vaultyard_certificates::authority::rotation::{Asked, Rotation, Step, advance, state};
use vaultyard_certificates::store::{Access, Location};
use vaultyard_certificates::tls::certificates;
use vaultyard_certificates::{Authority, Ensured, FileError, Folder, PemStore, Usage};
use vaultyard_model::ClusterName;
use zeroize::Zeroizing;

use crate::scene::{Scene, wanted};

/// A directory that fails after a given number of writes, to simulate a crash.
struct Dying<'a>(Folder, &'a Cell<u32>);

impl Dying<'_> {
    fn lives(&self) -> Result<(), FileError> {
        match self.1.get().checked_sub(1) {
            Some(left) => {
                self.1.set(left);
                Ok(())
            }
            None => {
                let source = std::io::Error::other("ended");
                Err(FileError { action: "write", path: "x".into(), source })
            }
        }
    }
}

impl PemStore for Dying<'_> {
    fn prepare(&mut self) -> Result<(), FileError> {
        self.0.prepare()
    }

    fn read(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, FileError> {
        self.0.read(name)
    }

    fn write(&mut self, name: &str, bytes: &[u8], access: Access) -> Result<(), FileError> {
        self.lives()?;
        self.0.write(name, bytes, access)
    }

    fn write_pair(
        &mut self,
        key: (&str, &[u8]),
        certificate: (&str, &[u8]),
    ) -> Result<(), FileError> {
        // The two files are renamed one after the other.
        self.write(key.0, key.1, Access::Private)?;
        self.write(certificate.0, certificate.1, Access::Public)
    }

    fn remove(&mut self, name: &str) -> Result<(), FileError> {
        self.lives()?;
        self.0.remove(name)
    }

    fn location(&self, name: &str) -> Location {
        self.0.location(name)
    }
}

fn folder(scene: &Scene) -> Folder {
    Folder::new(scene.path("ca"))
}

fn go(scene: &Scene, store: &mut dyn PemStore, asked: &Asked) -> bool {
    let cluster = ClusterName::new("vault").unwrap();
    advance(store, asked, None, (&cluster, &[wanted(Usage::Server)]), &scene.random, scene.now)
        .is_ok()
        && Authority::open(store, &cluster, &scene.random, scene.now).is_ok()
}

fn asked(scene: &Scene, step: Step) -> Asked {
    Asked { step, old: state(&folder(scene)).unwrap().1.unwrap() }
}

fn believed(authority: &Authority) -> [usize; 2] {
    [authority.root_pem(), authority.clients_pem()]
        .map(|pem| certificates(pem.as_bytes()).unwrap().len())
}

#[test]
fn both_cas_are_trusted_until_the_old_one_is_withdrawn() {
    let scene = Scene::new();
    let old = scene.authority();
    let (word, secret) = (old.word("w"), old.conceal("c", b"plain", &scene.random).unwrap());
    let first = scene.ensure("server", &wanted(Usage::Server)).0;
    let question = asked(&scene, Step::Begin);
    assert!(go(&scene, &mut folder(&scene), &question));
    assert_eq!(believed(&scene.authority()), [2, 2]);
    assert_eq!(scene.ensure("server", &wanted(Usage::Server)), (first.clone(), Ensured::Unchanged));

    for step in [Step::Sign, Step::Sign] {
        assert!(go(&scene, &mut folder(&scene), &Asked { step, ..question.clone() }));
    }
    assert_eq!(believed(&scene.authority()), [2, 2]);
    assert!(matches!(scene.ensure("server", &wanted(Usage::Server)), (_, Ensured::Issued(_))));
    assert!(scene.authority().root_pem().contains(old.root_pem()));

    assert!(go(&scene, &mut folder(&scene), &Asked { step: Step::Withdraw, ..question.clone() }));
    let new = scene.authority();
    assert_eq!(believed(&new), [1, 1]);
    assert!(!new.root_pem().contains(old.root_pem()));
    assert_eq!(new.word("w"), word);
    assert_eq!(new.reveal("c", &secret).unwrap().as_slice(), b"plain");
    // A late request does not start another rotation.
    assert!(go(&scene, &mut folder(&scene), &question));
    assert_eq!(state(&folder(&scene)).unwrap().0, Rotation::None);
}

#[test]
fn a_rotation_and_its_abort_survive_a_crash_at_any_write() {
    use Step::{Begin, Discard, Revert, Sign, Withdraw};
    for writes in 0.. {
        let scene = Scene::new();
        let old = scene.authority().root_pem().to_owned();
        let left = Cell::new(writes);
        let mut whole = true;
        for step in [Begin, Sign, Revert, Discard, Begin, Sign, Revert, Sign, Withdraw] {
            let question = asked(&scene, step);
            whole &= go(&scene, &mut Dying(folder(&scene), &left), &question);
            // The next process opens the store in whatever state it is in, and gets the same request.
            scene.authority();
            assert!(go(&scene, &mut folder(&scene), &question), "{writes}");
            if step == Discard {
                assert_eq!(scene.authority().root_pem(), old, "{writes}");
            }
        }
        assert_eq!(state(&folder(&scene)).unwrap().0, Rotation::None);
        assert_eq!(believed(&scene.authority()), [1, 1], "{writes}");
        assert!(!scene.authority().root_pem().contains(&old), "{writes}");
        if whole {
            assert!(writes > 20, "{writes} writes");
            break;
        }
    }
}

#[test]
fn no_key_of_a_replaced_ca_is_left() {
    let scene = Scene::new();
    let word = scene.authority().word("w");
    let read = |path| std::fs::read(path).unwrap();
    let old =
        ["root", "servers", "clients"].map(|name| read(scene.path(&format!("ca/{name}.key"))));
    let question = asked(&scene, Step::Begin);
    for step in [Step::Begin, Step::Sign, Step::Withdraw] {
        assert!(go(&scene, &mut folder(&scene), &Asked { step, ..question.clone() }));
    }
    // An earlier version left this file in place of the digest.
    std::fs::remove_file(scene.path("ca/derivation.secret")).unwrap();
    std::fs::write(scene.path("ca/first-root.key"), &old[0]).unwrap();
    assert_eq!(scene.authority().word("w"), word);
    for file in std::fs::read_dir(scene.path("ca")).unwrap().map(|entry| entry.unwrap().path()) {
        assert!(!old.contains(&read(file.clone())), "{}", file.display());
    }
}
