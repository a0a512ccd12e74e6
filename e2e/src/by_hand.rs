//! An OpenBao server set up manually, following the upstream guides.

use std::path::PathBuf;

use crate::Home;

/// The snapshot and keys of such a server. Its secret `old/hello` has `name=world`.
#[derive(Debug)]
pub struct ByHand {
    /// A snapshot of its data.
    pub snapshot: PathBuf,
    /// The output of `operator init`.
    pub keys: PathBuf,
}

impl Home {
    /// Sets up a server, takes a snapshot and stops it.
    ///
    /// # Panics
    /// When that fails.
    #[track_caller]
    pub fn set_up_by_hand(&self) -> ByHand {
        self.set_up_by_hand_with("table")
    }

    /// Like [`Self::set_up_by_hand`], with this `-format` for `operator init`.
    ///
    /// # Panics
    /// When that fails.
    #[track_caller]
    pub fn set_up_by_hand_with(&self, format: &str) -> ByHand {
        let api = format!("{}:18200", self.address());
        let settings = format!(
            r#"{{"listener": {{"tcp": {{"address": "{api}", "tls_disable": true}}}}, "api_addr": "http://{api}",
                "cluster_addr": "https://{}:18201", "disable_mlock": true, "unsafe_allow_api_audit_creation": true,
                "storage": {{"raft": {{"path": "other", "node_id": "old"}}}}}}"#,
            self.address()
        );
        let _ = self.write("other.json", &settings);
        let script = format!(
            r#"mkdir other; bao server -config=other.json > other.log 2>&1 & server=$!; trap 'kill $server' EXIT
            export BAO_ADDR=http://{api}
            tries=0; again() {{ tries=$((tries + 1)); [ $tries -lt 200 ] || {{ cat other.log; exit 1; }}; sleep 0.1; }}
            until bao operator init -key-shares=5 -key-threshold=3 -format={format} > init.txt 2> /dev/null; do again; done
            for key in $(grep -oE '[A-Za-z0-9+/]{{44}}' init.txt | head -3); do bao operator unseal "$key"; done
            export BAO_TOKEN="$(grep -oE 's\.[A-Za-z0-9]{{24}}' init.txt)"
            until bao secrets enable -path=old -version=2 kv; do again; done
            bao audit enable file file_path=other/audit.log
            bao kv put old/hello name=world
            bao operator raft snapshot save old.snap"#
        );
        let _ = self.shell(&script).done();
        let file = |name: &str| self.folder().join(name);
        ByHand { snapshot: file("old.snap"), keys: file("init.txt") }
    }
}
