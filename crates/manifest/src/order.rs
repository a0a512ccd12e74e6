//! Topological sorting.

/// Orders the indices so that each follows its dependencies, otherwise preserving their order. `after[i]` lists the
/// dependencies of `i`.
///
/// # Errors
/// Returns a dependency cycle, in which each index depends on the next and the last equals the first.
pub(crate) fn ordered(after: &[Vec<usize>]) -> Result<Vec<usize>, Vec<usize>> {
    let mut order: Vec<usize> = Vec::new();
    while order.len() < after.len() {
        let waits = |index: usize| after[index].iter().find(|other| !order.contains(other));
        let left = || (0..after.len()).filter(|index| !order.contains(index));
        match left().find(|index| waits(*index).is_none()) {
            Some(next) => order.push(next),
            None => {
                let mut chain: Vec<usize> = left().take(1).collect();
                while let Some(next) = chain.last().and_then(|last| waits(*last)) {
                    if let Some(begin) = chain.iter().position(|before| before == next) {
                        chain.push(*next);
                        return Err(chain.split_off(begin));
                    }
                    chain.push(*next);
                }
                return Err(chain);
            }
        }
    }
    Ok(order)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_waits_comes_later_and_all_else_stays() {
        assert_eq!(ordered(&[vec![], vec![], vec![]]), Ok(vec![0, 1, 2]));
        assert_eq!(ordered(&[vec![2], vec![], vec![]]), Ok(vec![1, 2, 0]));
        assert_eq!(ordered(&[vec![1, 2], vec![2], vec![], vec![]]), Ok(vec![2, 1, 0, 3]));
    }

    #[test]
    fn a_circle_is_told_from_what_only_leads_to_it() {
        assert_eq!(ordered(&[vec![1], vec![2], vec![1]]), Err(vec![1, 2, 1]));
        assert_eq!(ordered(&[vec![], vec![1]]), Err(vec![1, 1]));
    }
}
