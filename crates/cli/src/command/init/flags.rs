//! The formats of the flags, and the prompts for those that are missing.

use vaultyard_model::DnsName;
use vaultyard_model::azure::is_guid;
use vaultyard_model::cluster::{AwsRegion, GoogleName, ResourceGroup, ZoneId};
use vaultyard_registry::ImageName;
use vaultyard_runtime::failure::{Failure, Kind};

/// Asks the user a question. It is `None` without a terminal.
pub(super) type Prompt<'a> = Option<&'a dyn Fn(&str) -> Result<String, Failure>>;

/// A flag with a text value.
pub(super) struct Flag {
    pub(super) name: &'static str,
    /// Describes the value, in prompts and errors.
    expected: &'static str,
    is_valid: fn(&str) -> bool,
}

pub(super) const PROJECT: Flag = Flag {
    name: "--project",
    expected: "the ID of the Google Cloud project, such as my-project",
    is_valid: |text| (6..=30).contains(&text.len()) && GoogleName::new(text).is_some(),
};
pub(super) const REGION: Flag = Flag {
    name: "--region",
    expected: "the region, such as europe-west1",
    // A zone ends with a letter.
    is_valid: |text| {
        GoogleName::new(text).is_some()
            && text.contains('-')
            && text.ends_with(|last: char| last.is_ascii_digit())
    },
};
pub(super) const DOMAIN: Flag = Flag {
    name: "--domain",
    expected: "the domain of the DNS zone, such as example.com",
    is_valid: is_domain,
};
pub(super) const EMAIL: Flag = Flag {
    name: "--email",
    expected: "the contact address for Let's Encrypt, such as ops@example.com",
    is_valid: is_email,
};
pub(super) const MANAGED_ZONE: Flag = Flag {
    name: "--managed-zone",
    expected: "the name of the zone in Cloud DNS, such as example-com",
    is_valid: |text| GoogleName::new(text).is_some(),
};
pub(super) const AWS_REGION: Flag = Flag {
    name: "--region",
    expected: "the AWS region, such as eu-central-1",
    // An availability zone ends with a letter.
    is_valid: |text| {
        AwsRegion::new(text).is_some()
            && text.rsplit_once('-').is_some_and(|(_, last)| last.parse::<u8>().is_ok())
    },
};
pub(super) const ACCOUNT: Flag = Flag {
    name: "--account",
    expected: "the 12 digits of the AWS account ID",
    is_valid: |text| text.len() == 12 && text.bytes().all(|it| it.is_ascii_digit()),
};
pub(super) const HOSTED_ZONE: Flag = Flag {
    name: "--hosted-zone",
    expected: "the ID of the Route 53 hosted zone, such as Z0123456789ABCDEFGHIJ",
    is_valid: |text| zone_id(text).starts_with('Z') && ZoneId::new(zone_id(text)).is_some(),
};
pub(super) const SUBSCRIPTION: Flag = Flag {
    name: "--subscription",
    expected: "the ID of the Azure subscription, such as 01234567-89ab-cdef-0123-456789abcdef",
    is_valid: is_guid,
};
pub(super) const RESOURCE_GROUP: Flag = Flag {
    name: "--resource-group",
    expected: "the resource group of the AKS cluster and the DNS zone, such as vault",
    is_valid: |text| ResourceGroup::new(text).is_some(),
};
pub(super) const S3_BUCKET: Flag = Flag {
    name: "--s3-bucket",
    expected: "the URL of the bucket, such as https://s3.example.com/vault",
    is_valid: |text| super::backup::location(text).is_some(),
};
pub(super) const IMAGE: Flag = Flag {
    name: "--image",
    expected: "Vaultyard's image, as REPOSITORY@sha256:DIGEST",
    is_valid: is_pinned_image,
};
pub(super) const SERVER_IMAGE: Flag = Flag {
    name: "--server-image",
    expected: "the OpenBao image, as REPOSITORY@sha256:DIGEST",
    is_valid: is_pinned_image,
};

impl Flag {
    pub(super) fn validate(&self, text: &str) -> Result<(), Failure> {
        if (self.is_valid)(text) {
            return Ok(());
        }
        let what = format!("cannot use {text:?} for {}: expected {}", self.name, self.expected);
        Err(Failure::text(Kind::BadInput, what))
    }

    /// Returns the given value, or prompts until the answer is valid. Fails on an empty answer.
    pub(super) fn require(
        &self,
        given: Option<&str>,
        prompt: Prompt<'_>,
    ) -> Result<String, Failure> {
        if let Some(text) = given {
            return Ok(text.to_owned());
        }
        let missing = || {
            Failure::text(
                Kind::BadInput,
                format!("cannot write the files: {} is missing", self.name),
            )
            .hint(format!("pass {} with {}", self.name, self.expected))
        };
        let prompt = prompt.ok_or_else(missing)?;
        let mut question = format!("Enter {}: ", self.expected);
        loop {
            match prompt(&question)? {
                answer if answer.is_empty() => return Err(missing()),
                answer if (self.is_valid)(&answer) => return Ok(answer),
                answer => question = format!("{answer:?} is not valid. Enter {}: ", self.expected),
            }
        }
    }
}

/// Removes the prefix with which the AWS CLI prints the ID of a hosted zone.
pub(super) fn zone_id(text: &str) -> &str {
    text.trim_start_matches("/hostedzone/")
}

fn is_domain(text: &str) -> bool {
    DnsName::new(text).is_ok_and(|name| name.as_str().contains('.'))
}

/// Returns whether the text is a plain email address, without characters that are special in an allowed signers file.
pub(super) fn is_email(text: &str) -> bool {
    text.split_once('@').is_some_and(|(user, domain)| {
        user.starts_with(|first: char| first.is_ascii_alphanumeric())
            && user.chars().all(|it| it.is_ascii_alphanumeric() || ".+-_'".contains(it))
            && is_domain(&domain.to_ascii_lowercase())
    })
}

fn is_pinned_image(text: &str) -> bool {
    text.contains("@sha256:") && matches!(text.parse(), Ok(ImageName::Registry(_)))
}
