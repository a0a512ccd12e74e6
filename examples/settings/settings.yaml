# Policies, auth methods and secrets engines for two teams. `paths` and `tune` use the server's own paths and field names.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultSettings
metadata: {name: vault}
spec:
  drift: report                        # or: enforce
  values:                              # an environment's overlay replaces these, or any other field; null removes one
    domain: example.com
    issuer: https://login.example.com
    kubernetes: https://kubernetes.default.svc
    postgres: db.example.com:5432
    teams:
      shop: {namespace: shop, group: shop-developers}
      billing: {namespace: payments, group: billing-developers}

  policies:                            # a map from path to capabilities, HCL text, or $(file policies/NAME.hcl)
    auditors:
      sys/policies/acl/*: [read, list]
    own-namespace: |
      path "secret/data/namespaces/{{identity.entity.aliases.$(accessor kubernetes).metadata.service_account_namespace}}/*" {
        capabilities = ["read"]
      }
  groups:
    auditors: {policies: [auditors], alias: {oidc: security}}    # members come from the group `security` of the auth method `oidc`

  auth:
    kubernetes:
      type: kubernetes
      paths:
        # Outside Kubernetes, add `kubernetes_ca_cert: $(file ca.crt)` with the CA of the API server.
        config: {kubernetes_host: $(kubernetes)}
    approle: {type: approle}
    oidc:
      type: oidc
      tune: {listing_visibility: unauth}
      paths:
        config:
          oidc_discovery_url: $(issuer)
          oidc_client_id: vault
          oidc_client_secret: $(secret oidc-client)    # a name only; the cluster's document specifies where it is stored
          default_role: people
        role/people:
          user_claim: email
          groups_claim: groups
          allowed_redirect_uris: ["https://vault.$(domain)/ui/vault/auth/oidc/oidc/callback"]
          token_ttl: 8h

  engines:                             # an engine that leaves the document keeps its data until `remove` names it
    secret:
      type: kv-v2
      paths:
        config: {max_versions: 20}
    transit: {type: transit}
    pki-root:
      type: pki
      tune: {max_lease_ttl: 3650d}
      issuers:                         # generated once and found by name; for a new one, add a name
        root-2026: {common_name: Example Root, key_type: ec, ttl: 3600d}
    pki:
      type: pki
      tune: {max_lease_ttl: 90d}
      issuers:
        services-2026: {signedBy: pki-root/root-2026, default: true, common_name: Example Services, key_type: ec, ttl: 730d}
    database:
      type: database
      paths:
        config/main:
          plugin_name: postgresql-database-plugin
          connection_url: postgresql://{{username}}:{{password}}@$(postgres)/postgres
          username: vault
          password: $(secret postgres-first)           # sent again only when the secret changes
          allowed_roles: ["*"]
      once: [rotate-root/main]         # after this only the server knows the password

  paths:                               # any other path: quotas, password policies, the OIDC provider, ...
    sys/quotas/rate-limit/logins: {path: auth/approle/login, rate: 50}

  each:                                # the same sections, once for each entry; a field that is declared twice is an error
  - of: teams
    as: team
    policies:
      $(team)-app:
        secret/$(team)/*: read         # shorthand: a KV path as `bao kv` spells it; data/ and metadata/ are added
        transit/encrypt/$(team): [update]
        transit/decrypt/$(team): [update]
        pki/issue/$(team): [update]
        database/creds/$(team): [read]
      $(team)-people: {secret/$(team)/*: write}
      $(team)-ci: {secret/$(team)/ci/*: read}
    groups:
      $(team): {policies: [$(team)-people], alias: {oidc: $(team.group)}}
    paths:                             # a whole path is the same as one below its mount
      auth/kubernetes/role/$(team):
        bound_service_account_names: [app]
        bound_service_account_namespaces: [$(team.namespace)]
        token_policies: [$(team)-app, own-namespace]
        token_ttl: 1h
      auth/approle/role/$(team)-ci: {token_policies: [$(team)-ci], token_ttl: 15m, secret_id_ttl: 1d}
      transit/keys/$(team): {type: aes256-gcm96, auto_rotate_period: 90d}
      pki/roles/$(team): {allowed_domains: [$(team).$(domain)], allow_subdomains: true, key_type: ec, max_ttl: 72h}
      database/roles/$(team):
        db_name: main
        default_ttl: 1h
        creation_statements:
        - CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE $(team)
    access:                            # evaluated offline, and confirmed by the server after an apply
    - who: auth/kubernetes/role/$(team)
      may: [read secret/data/$(team)/*, update pki/issue/$(team)]
      mayNot: [update secret/data/*, update transit/keys/*]
    - to: read secret/data/$(team)/*   # for every path below, and for every role and group
      only: [group/$(team), auth/kubernetes/role/$(team), auth/approle/role/$(team)-ci]
