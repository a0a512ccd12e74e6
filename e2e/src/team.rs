//! A team's first month with a pipeline: two people with their own clones, and a CI job with a shallow one.

use serde_json::Value;

use crate::Said;

/// The shell functions of every step. `job` delivers a commit from a new clone of depth 1.
const FUNCTIONS: &str = r#"
    team=$PWD; export VAULTYARD_STATE=$team/state
    as() { cd "$team/$1"; git pull -q origin main 2> /dev/null || true; }
    push() { git add -A; git commit -qm change; git push -q origin HEAD:main; }
    job() {
        cd "$team"; rm -rf job; git init -q job; cd job
        git fetch -q --depth 1 "file://$team/origin" "${1:-main}"; git checkout -q FETCH_HEAD
        vaultyard deliver --output json
    }
    approve() { ssh-agent sh -ec 'ssh-add -q "$0"; vaultyard approve --reason seen "$@"' "$PWD.key" "$@"; }
"#;

/// Creates the repository. Git signs with keys that it finds only in an agent.
const SET_UP: &str = r#"
    git init -q --bare -b main origin; git -C origin config uploadpack.allowAnySHA1InWant true
    for who in ann bob dee; do
        ssh-keygen -q -t ed25519 -N '' -f $who.key; git clone -q origin $who 2> /dev/null
        git -C $who config user.name $who; git -C $who config user.email $who@example.com
        git -C $who config user.signingKey "key::$(cat $who.key.pub)"
    done
    for who in ann bob; do echo "$who@example.com $(cat $who.key.pub)"; done > ann/approvers
"#;

/// The team, and where its environments run.
pub struct Team<'a> {
    /// Runs a shell line in an empty directory that lasts for the test.
    pub shell: &'a dyn Fn(&str) -> Said,
    /// The name of the cluster.
    pub name: &'a str,
    /// More fields of the pipeline's `spec`, of acceptance and of production, each ending with a comma.
    pub fields: [&'a str; 3],
    /// A shell line that sets `spec.snapshots.retain` of production to 1, bypassing the pipeline.
    pub edit: &'a str,
    /// A shell line that stops environments.
    pub reboot: &'a str,
}

impl Team<'_> {
    /// Delivers a change, its revert and a hot fix during a freeze, and survives a manual edit and a reboot.
    ///
    /// # Panics
    /// If a step has another result than the documentation says.
    pub fn first_month(&self) {
        let _ = self.run(SET_UP).done();
        self.commit(5, "", "");
        let first = self.job(5);
        let _ = self.run(&format!("as bob; approve {first}")).done();
        self.job(0);

        // The shallow clone blames dee, but ann's own clone knows better.
        self.commit(6, "{name: rehearsal, rehearses: production, after: [acceptance]},", "");
        let unrelated = "as dee; date +%N > README; push; git rev-parse HEAD";
        let old_commit = self.run(unrelated).done();
        let second = self.job(5);
        let own = self.run(&format!("as ann; approve {second}"));
        assert!(own.code == Some(5) && own.stderr.contains("too shallow"), "{own:#?}");
        let _ = self.run(&format!("as bob; approve {second}; {unrelated}")).done();
        assert_eq!(self.job(0), second);

        let seen = self.run(&format!("as ann; {} >&2; vaultyard releases", self.edit)).done();
        assert!(seen.contains("drift in spec.snapshots.retain"), "{seen}");
        self.job(0);
        let _ =
            self.run("as ann; vaultyard plan --environment production --detailed-exitcode").done();

        self.commit(5, "", "");
        assert_eq!(self.job(5), first, "the revert needs a new approval");
        let repeated = self.run(&format!("job {old_commit}"));
        assert!(repeated.code == Some(5) && repeated.stderr.contains(&first), "{repeated:#?}");
        let _ = self.run(&format!("as bob; approve {first}")).done();
        self.job(0);

        self.commit(7, "", "freezes: [{from: 2020-01-01, until: 2099-01-01, reason: incident}],");
        let fix = self.job(5);
        let _ = self.run(&format!("as bob; approve {fix}")).done();
        self.job(5);
        let _ = self.run(&format!("as bob; approve {fix} --exception")).done();
        self.job(0);

        let seen = self.run(&format!("as ann; {}; vaultyard releases", self.reboot)).done();
        assert!(seen.contains("it is stopped"), "{seen}");
        self.job(0);
        let used = "as bob; eval \"$(vaultyard env --environment production)\"
                    vaultyard login --environment production; bao secrets list; vaultyard history";
        let history = self.run(used).done();
        assert!(
            history.contains("written by ann <ann@example.com>")
                && history.contains("with an exception"),
            "{history}"
        );
    }

    fn run(&self, line: &str) -> Said {
        (self.shell)(&format!("{FUNCTIONS}\n{line}"))
    }

    /// Lets ann push a cluster that retains this many snapshots, with a rehearsal and freezes if they are given.
    fn commit(&self, retain: u8, rehearsal: &str, freezes: &str) {
        let ([spec, acceptance, production], name) = (self.fields, self.name);
        let header = |kind| {
            format!(
                "apiVersion: vaultyard.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec:"
            )
        };
        let cluster = format!(
            "{} {{servers: {{replicas: 1}}, snapshots: {{retain: {retain}}}}}",
            header("VaultCluster")
        );
        let pipeline = format!(
            "{} {{{spec} base: vaultyard.yaml, environments: [{{{acceptance} name: acceptance}}, {rehearsal} \
             {{{production} {freezes} name: production, after: [acceptance], approvals: {{approvers: approvers}}}}]}}",
            header("Pipeline")
        );
        let line = format!(
            "as ann; echo '{cluster}' > vaultyard.yaml; echo '{pipeline}' > pipeline.yaml; push"
        );
        let _ = self.run(&line).done();
    }

    /// Runs the CI job, asserts its exit code, and returns the release.
    #[track_caller]
    fn job(&self, code: i32) -> String {
        let job = self.run("job");
        assert_eq!(job.code, Some(code), "{}{}", job.stdout, job.stderr);
        let report: Value =
            serde_json::from_str(&job.stdout).unwrap_or_else(|_| panic!("{job:#?}"));
        report["release"].as_str().unwrap().to_owned()
    }
}
