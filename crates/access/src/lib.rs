//! A model of the ACL system of OpenBao and HashiCorp Vault.
