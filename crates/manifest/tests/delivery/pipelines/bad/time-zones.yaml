apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata: {name: vault}
spec:
  base: vaultyard.yaml
  environments:
  - name: production
    windows:
    - {from: "09:00", until: "16:00", timeZone: Europe/Amsterdm}
    - {from: "09:00", until: "16:00", timeZone: "+01:00"}
    freezes:
    - {from: 2027-01-01, until: 2027-01-02, timeZone: New York, reason: a city}
    - {from: "2027-01-01T20:00:00Z", until: 2027-01-01, timeZone: Asia/Tokyo, reason: over}
