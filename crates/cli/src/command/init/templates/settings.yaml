# Policies, auth methods and secrets engines. Replace the two example teams with your own, and test your changes with
# `vaultyard settings check`.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultSettings
metadata:
  name: vault
spec:
  # An `only` test fails if a role, user or group that this file does not declare has the access.
  undeclaredAccess: fail
  values:
    teams: [billing, shop]

  engines:
    secret: {type: kv-v2}
  auth:
    approle: {type: approle}
    userpass:
      type: userpass
      paths:
        # The user of checks.yaml.
        users/checks:
          password: $(secret checks-password)
          token_policies: [checks]
          token_ttl: 5m
  policies:
    checks: {secret/checks/*: write}

  # Each team has a group for its people, who write its secrets, and a role for its applications, which read them.
  each:
  - of: teams
    as: team
    policies:
      $(team)-people: {secret/$(team)/*: write}
      $(team)-applications: {secret/$(team)/*: read}
    groups:
      $(team): {policies: [$(team)-people]}
    paths:
      auth/approle/role/$(team):
        token_policies: [$(team)-applications]
        token_ttl: 1h
    # A release that breaks one of these tests is refused before any cluster changes.
    access:
    - who: auth/approle/role/$(team)
      may: [read secret/data/$(team)/*]
      mayNot: [update secret/data/*]
    - to: read secret/data/$(team)/*
      only: [group/$(team), auth/approle/role/$(team)]
