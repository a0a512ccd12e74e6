//! Identifiers of Microsoft Azure.

/// The ServiceAccount annotation that names the Azure identity.
pub const AZURE_CLIENT_ID: &str = "azure.workload.identity/client-id";

/// Returns whether the text is a GUID, the form of client IDs and subscription IDs.
pub fn is_guid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && text.chars().all(|it| it == '-' || it.is_ascii_hexdigit())
}
