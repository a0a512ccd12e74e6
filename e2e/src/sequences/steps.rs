//! The steps of a sequence, in the notation that `STEPS` replays.
//!
//! | step | meaning |
//! |---|---|
//! | `a` | one operation, which must succeed, or one fault |
//! | `a,b` | `b` runs directly after `a`, before any remedy |
//! | `a+300+b` | `b` starts 300 ms after `a` has started |
//! | `a@300` | the command is killed after 300 ms |

use crate::Dice;

/// Each operation's name and shell line. Only a line's first command may be refused, so the others exit with 1.
#[rustfmt::skip]
pub(super) const OPERATIONS: [(&str, &str); 22] = [
    ("apply", "sed -i 's/ROUND: x/&x/' $FILE; vy apply --yes -f $FILE"),
    ("settings", "sed -i 's/round-x/&x/' ~/settings.yml; vy settings apply --yes -f ~/settings.yml"),
    ("down", "vy down"),
    ("seal", "vy seal --reason drill $YES"),
    ("pause", "vy pause --yes"),
    ("replace", "vy replace $SERVER $YES"),
    ("compact", "vy compact $YES"),
    ("recover", "vy recover $YES"),
    ("delete-copies", "vy recover --delete-copies $YES"),
    ("take", "vy snapshot take"),
    ("delete", "name=$(vy snapshot take); vy snapshot delete $name $YES || exit 1"),
    ("restore", "vy snapshot restore $SNAPSHOT $YES"),
    ("restore-sealed", "vy seal --reason drill $YES; vy unseal --restore $SNAPSHOT $YES || exit 1"),
    ("undelete", "vy snapshot restore $SNAPSHOT --path secret/journal/marker $YES"),
    ("rekey", "vy keys rekey $YES"),
    ("rewrap", "vy keys rewrap"),
    ("adopt", "vy keys adopt $YES"),
    ("repair-login", "vy keys repair-login"),
    ("generate-root", "vy keys generate-root $YES > /dev/null"),
    ("rotate-ca", "vy certificates rotate-ca --finish"),
    ("restart", "vy restart"),
    ("rollback", "vy upgrade --to 2.7.2 --yes; vy rollback --restore --yes"),
];

/// The operations that stop servers or change keys. Random sequences prefer them.
const RISKY: [&str; 7] = ["apply", "replace", "compact", "restore", "rekey", "rewrap", "restart"];
/// The faults that can strike at any moment.
const FAULTS: [&str; 6] = ["kill", "kill-all", "lose-data", "cut-off", "hide-keys", "fill-disk"];

/// Returns a random sequence without the `excluded` names.
#[must_use]
pub fn random(seed: u64, length: usize, excluded: &[&str]) -> String {
    let mut dice = Dice::new(seed, 0);
    let all = [&OPERATIONS.map(|it| it.0)[..], &RISKY, &RISKY].concat();
    let states = [&FAULTS[..], &["lose-quorum", "seal", "pause", "down"]].concat();
    let step = || {
        let [a, b, fault, state] =
            [&all[..], &all, &FAULTS, &states].map(|it| it[dice.below(it.len() as u64) as usize]);
        let delay = dice.below(60).pow(2) + 1;
        match dice.below(8) {
            // It consists of two commands, and the data that it may lose depends on both.
            _ if [a, b].contains(&"rollback") => a.to_owned(),
            0 => a.to_owned(),
            1 => format!("{a}@{delay}"),
            2 | 3 => format!("{a}+{delay}+{b}"),
            4 | 5 => format!("{a}+{delay}+{fault}"),
            _ => format!("{state},{a}"),
        }
    };
    let steps =
        std::iter::repeat_with(step).filter(|step| excluded.iter().all(|it| !step.contains(it)));
    Vec::from_iter(steps.take(length)).join(" ")
}

/// Returns sequences in which every operation directly follows every operation.
#[must_use]
pub fn pairs() -> Vec<String> {
    // A de Bruijn sequence: the Lyndon words of one or two letters, in order.
    let names = OPERATIONS.map(|it| it.0);
    let mut all = Vec::new();
    for (at, first) in names.into_iter().enumerate() {
        all.push(first);
        all.extend(names[at + 1..].iter().flat_map(|second| [first, second]));
    }
    all.push(names[0]);
    all.windows(names.len() + 1).step_by(names.len()).map(|it| it.join(" ")).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_sequences_have_every_ordered_pair() {
        let all = pairs();
        let pairs =
            BTreeSet::from_iter(all.iter().flat_map(|it| it.split(' ').zip(it.split(' ').skip(1))));
        assert_eq!(pairs.len(), OPERATIONS.len().pow(2));
    }

    #[test]
    fn every_operation_in_the_table_is_played_or_exempt() {
        let remedies = ["resume"];
        let read_only = ["login", "snapshot verify", "snapshot open"];
        let need_another_cluster = [
            "destroy",
            "snapshot import",
            "certificates renew",
            "certificates restore-ca",
            "dns approve",
        ];
        let exempt = [&remedies[..], &read_only, &need_another_cluster].concat();
        let rows = include_str!("../../../docs/preconditions.md").lines();
        for (command, _) in rows.filter_map(|it| it.strip_prefix("| `")?.split_once('`')) {
            let is_played = OPERATIONS
                .iter()
                .any(|it| it.1.replace(" $SNAPSHOT", "").contains(&format!("vy {command}")));
            assert_ne!(is_played, exempt.contains(&command), "{command}");
        }
    }
}
