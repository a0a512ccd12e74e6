//! The supported document kinds.

use crate::KIND;
use crate::shape::{self, Shape};

/// The `kind` of the document with the environments that a release goes through.
pub const PIPELINE: &str = "Pipeline";
/// The `kind` of the document with the checks that a release must pass.
pub const VERIFICATION: &str = "Verification";

/// A document kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DocumentKind {
    Cluster,
    Pipeline,
    Verification,
}

impl DocumentKind {
    pub(crate) const ALL: [Self; 3] = [Self::Cluster, Self::Pipeline, Self::Verification];

    /// Returns the value of the `kind` field.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Cluster => KIND,
            Self::Pipeline => PIPELINE,
            Self::Verification => VERIFICATION,
        }
    }

    /// Returns the kind with this exact name.
    pub(crate) fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == word)
    }

    /// Returns the shape of documents of this kind.
    pub(crate) fn shape(self) -> &'static Shape {
        match self {
            Self::Cluster => shape::for_cluster(),
            Self::Pipeline => shape::for_pipeline(),
            Self::Verification => shape::for_verification(),
        }
    }

    /// Returns a hint on where to use this kind, for when it was passed to the wrong command.
    pub(crate) fn taken_by(self) -> &'static str {
        match self {
            Self::Cluster => {
                "pass it to `vaultyard up`, or reference it in spec.base of a Pipeline"
            }
            Self::Pipeline => "pass it to `vaultyard deliver`",
            Self::Verification => "reference it in spec.verification of a Pipeline",
        }
    }

    /// Resolves a kind typed on the command line: case-insensitive, including plural and short names.
    pub(crate) fn called(word: &str) -> Option<Self> {
        let is_called = |name: &str| name.eq_ignore_ascii_case(word);
        let others = |kind: Self| match kind {
            Self::Cluster => ["vaultclusters", "vc"].as_slice(),
            Self::Pipeline => &["pipelines"],
            Self::Verification => &["verifications"],
        };
        let mut kinds = Self::ALL.into_iter();
        kinds.find(|kind| is_called(kind.as_str()) || others(*kind).iter().any(|it| is_called(it)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::Format;
    use crate::shape::{Field, Kind, Text};

    /// Every field below `shape`, those of lists' entries too, with its path.
    fn all(shape: &'static Shape, path: &str, found: &mut Vec<(String, &'static Field, bool)>) {
        if let Kind::List { entry, .. } = &shape.kind {
            return all(entry, path, found);
        }
        let Some(object) = shape.object() else { return };
        for field in &object.fields {
            let path = format!("{path}.{}", field.name);
            found.push((path.clone(), field, object.one_of));
            all(&field.shape, &path, found);
        }
    }

    #[test]
    fn every_field_of_the_documents_of_delivery_is_described_bounded_and_has_a_default() {
        for kind in [DocumentKind::Pipeline, DocumentKind::Verification] {
            let mut found = Vec::new();
            all(kind.shape(), kind.as_str(), &mut found);
            assert!(found.len() > 20);
            for (path, Field { required, shape, .. }, is_choice) in found {
                assert!(shape.about.ends_with('.'), "{path}: {:?}", shape.about);
                let has_default = shape.default.is_some() || shape.default_in_words.is_some();
                assert!(*required || is_choice || has_default, "{path} has no default");
                assert!(!required || shape.placeholder.is_some(), "{path} has no stand-in");
                match &shape.kind {
                    Kind::Integer(integer) => assert!(integer.most < i64::MAX, "{path}"),
                    Kind::Text(Text { format: Some(Format::Period), least, most, .. }) => {
                        let bounds = [least, most].into_iter().flatten();
                        let measured = bounds.filter_map(|it| Format::Period.measure(it));
                        assert_eq!(measured.count(), 2, "{path}");
                    }
                    _ => {}
                }
            }
        }
    }
}
