# Generated from the types of crates/manifest; a test compares it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: vaultclusters.vaultyard.dev
  labels:
    app.kubernetes.io/managed-by: vaultyard
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: vaultyard.dev
  scope: Namespaced
  names:
    kind: VaultCluster
    listKind: VaultClusterList
    plural: vaultclusters
    singular: vaultcluster
    shortNames:
    - vc
    categories:
    - all
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Leader
      type: string
      jsonPath: .status.servers[?(@.role=="leader")].name
    - name: Version
      type: string
      jsonPath: .status.servers[?(@.role=="leader")].version
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Reason
      type: string
      jsonPath: .status.reason
      priority: 1
    schema:
      openAPIV3Schema:
        description: >-
          An OpenBao or HashiCorp Vault cluster that Vaultyard creates and keeps running.
          Only `metadata.name` is required; every default is safe.
        type: object
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
            properties:
              name:
                type: string
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                maxLength: 40
          spec:
            description: The desired state of the cluster.
            type: object
            properties:
              servers:
                description: "The servers: software, version, replicas, zones and storage."
                type: object
                properties:
                  software:
                    description: The server software.
                    type: string
                    enum:
                    - openbao
                    - vault
                  version:
                    description: >-
                      The version of the servers. The cluster is `Ready` only when every server runs
                      it. Changing it is an upgrade.
                    type: string
                    pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+([-+].+)?$
                  replicas:
                    description: >-
                      The number of servers. A single server has no standby; use it only for
                      evaluation.
                    type: integer
                    enum:
                    - 1
                    - 3
                    - 5
                    - 7
                    - 9
                  zones:
                    description: "The zones that the servers are spread over, in order. When empty, they are detected: by the label topology.kubernetes.io/zone on Kubernetes; a, b and c on one machine."
                    type: array
                    items:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 63
                    x-kubernetes-list-type: set
                  storage:
                    description: Where the servers store their data.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      raft:
                        description: "Integrated storage (raft): every server has all data, and a quorum confirms each write."
                        type: object
                        properties:
                          size:
                            description: |-
                              Disk space for one server. On Kubernetes it is the size of the volume, which can grow while the server runs if the StorageClass allows it. Not enforced on one machine.

                              From 256Mi to 16Ti.
                            type: string
                            pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                          performanceMultiplier:
                            description: >-
                              The multiplier for raft timeouts. A leader without quorum steps down after half
                              a second times this number; a lost leader is replaced after two to four seconds
                              times this number. Raise it on slow machines or networks.
                            type: integer
                            minimum: 1
                            maximum: 10
                          storageClassName:
                            description: |-
                              The StorageClass of the servers' volumes on Kubernetes. It cannot be changed later. Ignored on one machine.

                              Default: the default StorageClass.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            maxLength: 253
                      googleStorage:
                        description: >-
                          A Google Cloud Storage bucket that all servers share (HashiCorp Vault only).
                          Failover takes up to five seconds after a planned stop and up to twenty after a
                          crash. Snapshots are not available; turn on object versioning.
                        type: object
                        required:
                        - bucket
                        properties:
                          bucket:
                            description: >-
                              The name of the bucket. It must exist and be used for nothing else. Access uses
                              the credentials of the machine or of the servers' service account.
                            type: string
                            pattern: ^[a-z0-9][a-z0-9._-]*[a-z0-9]$
                            maxLength: 222
                  configuration:
                    description: >-
                      Additional settings for the server's configuration file. Settings that
                      Vaultyard manages (listeners, storage, audit, seal, ...) are rejected.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  environment:
                    description: |-
                      Environment variables for the servers, such as `HTTPS_PROXY` or `GOOGLE_APPLICATION_CREDENTIALS`. Do not put secrets here. Variables that the servers would read as settings (`VAULT_...`, `BAO_...`) are refused.

                      Default: none.
                    type: object
                    additionalProperties:
                      type: string
                  plugins:
                    description: |-
                      Plugins for auth methods, secrets engines, databases and the seal (OpenBao 2.6 and later). Vaultyard installs them on each server, registers them and switches their mounts to them.

                      Default: none.
                    type: array
                    items:
                      description: A plugin. The fields are those of OpenBao's `plugin` stanza.
                      type: object
                      required:
                      - type
                      - name
                      - version
                      properties:
                        type:
                          description: The plugin type.
                          type: string
                          enum:
                          - auth
                          - secret
                          - database
                          - kms
                        name:
                          description: "The plugin name, which is the type of its mounts or of the seal: `ldap`, `gcpckms`."
                          type: string
                          pattern: ^[A-Za-z0-9_-]{1,63}$
                        version:
                          description: The plugin version. Changing it rolls the plugin out.
                          type: string
                          pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+([-+].+)?$
                        sha256sum:
                          description: |-
                            The checksum of the plugin binary, not of its image. Required unless `image` has a digest.

                            Default: none.
                          type: string
                          pattern: ^[0-9a-fA-F]{64}$
                        image:
                          description: |-
                            The image that contains the binary. Without a tag or digest, `version` is used as the tag.

                            Default: none.
                          type: string
                          pattern: ^[A-Za-z0-9.\[\]:-]+/[A-Za-z0-9._/:@-]+$
                        file:
                          description: |-
                            The path of the binary, instead of an image. The file is copied.

                            Default: none.
                          type: string
                          pattern: ^/
                        binaryName:
                          description: |-
                            The name of the binary in the image.

                            Default: the file that matches sha256sum, or else the entrypoint.
                          type: string
                          maxLength: 255
                        plainHttp:
                          description: Fetch the image without TLS.
                          type: boolean
                        args:
                          description: Arguments for the plugin.
                          type: array
                          items:
                            type: string
                        env:
                          description: >-
                            Environment variables for the plugin, each as `NAME=value`. Do not put secrets
                            here.
                          type: array
                          items:
                            type: string
                  binary:
                    description: "The path of the server binary. Default: the binary that Vaultyard downloaded, or else the one on the PATH. Its version must match `version`."
                    type: string
                    pattern: ^/
                  serviceAccount:
                    description: The service account of the servers' pods on Kubernetes. Ignored on one machine.
                    type: object
                    properties:
                      annotations:
                        description: |-
                          Annotations of the service account that give it access to a cloud: `iam.gke.io/gcp-service-account` with the address of a Google service account, `eks.amazonaws.com/role-arn` with an AWS role, or `azure.workload.identity/client-id` with the client ID of an Azure managed identity. Not needed where the cloud trusts the account by its own name (principals at Google, pod identity on EKS).

                          Default: none.
                        type: object
                        additionalProperties:
                          type: string
                  resources:
                    description: >-
                      CPU and memory of each server on Kubernetes, as in any container. Ignored on
                      one machine.
                    type: object
                    properties:
                      requests:
                        description: The resources reserved for each server.
                        type: object
                        properties:
                          cpu:
                            description: |-
                              The CPU request, in cores or in millicores with `m`.

                              From 1m to 1024.
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+m|[0-9]+(\.[0-9]{1,3})?)$
                          memory:
                            description: |-
                              The memory request.

                              From 64Mi to 16Ti.
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                      limits:
                        description: >-
                          The maximum resources that a server can use. A limit cannot be below the
                          request.
                        type: object
                        properties:
                          cpu:
                            description: |-
                              The CPU limit. A throttled server misses leader elections, so leave this out unless your Kubernetes cluster requires it.

                              Default: none.

                              From 1m to 1024.
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+m|[0-9]+(\.[0-9]{1,3})?)$
                          memory:
                            description: |-
                              The memory limit. Kubernetes kills a server that exceeds it. Leave room above the size of the data: memory also grows with leases, tokens and large requests.

                              From 64Mi to 16Ti.
                            x-kubernetes-int-or-string: true
                            pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                  extraContainers:
                    description: |-
                      Further containers in the servers' pods on Kubernetes. They cannot read the server's data, memory or keys. Ignored on one machine.

                      Default: none.
                    type: array
                    items:
                      description: >-
                        A container next to the server. It has a read-only root file system, no
                        capabilities and no Kubernetes token.
                      type: object
                      required:
                      - name
                      - image
                      properties:
                        name:
                          description: The name of the container.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          maxLength: 253
                        image:
                          description: The image, with its registry and digest. Vaultyard neither mirrors nor scans it.
                          type: string
                          pattern: ^[A-Za-z0-9.\[\]:-]+/[A-Za-z0-9._/:@-]+$
                        command:
                          description: |-
                            The command.

                            Default: the image's entrypoint.
                          type: array
                          items:
                            type: string
                        args:
                          description: |-
                            The arguments of the command.

                            Default: the image's.
                          type: array
                          items:
                            type: string
                        env:
                          description: |-
                            Environment variables. For a secret, use `valueFrom`.

                            Default: none.
                          type: array
                          items:
                            description: An environment variable.
                            type: object
                            required:
                            - name
                            properties:
                              name:
                                description: The name of the variable.
                                type: string
                              value:
                                description: |-
                                  Its value.

                                  Default: empty.
                                type: string
                              valueFrom:
                                description: |-
                                  The source of its value, instead of `value`.

                                  Default: none.
                                type: object
                                minProperties: 1
                                maxProperties: 1
                                properties:
                                  fieldRef:
                                    description: A field of the pod.
                                    type: object
                                    required:
                                    - fieldPath
                                    properties:
                                      fieldPath:
                                        description: Its path in the downward API, such as `metadata.name` or `status.hostIP`.
                                        type: string
                                  secretKeyRef:
                                    description: >-
                                      An entry of a Secret in the servers' namespace, other than those with the
                                      cluster's keys and certificates.
                                    type: object
                                    required:
                                    - name
                                    - key
                                    properties:
                                      name:
                                        description: The name of the Secret.
                                        type: string
                                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                        maxLength: 253
                                      key:
                                        description: The key of the entry.
                                        type: string
                                        maxLength: 255
                        ports:
                          description: |-
                            The ports that it listens on. Other pods reach them only if your own NetworkPolicy allows it.

                            Default: none.
                          type: array
                          items:
                            description: A port of a container.
                            type: object
                            required:
                            - containerPort
                            properties:
                              containerPort:
                                description: The port number. Vaultyard uses 8200 to 8206.
                                type: integer
                                minimum: 1
                                maximum: 65535
                              name:
                                description: |-
                                  The name of the port.

                                  Default: none.
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                maxLength: 253
                              protocol:
                                description: The protocol.
                                type: string
                                enum:
                                - TCP
                                - UDP
                        resources:
                          description: CPU and memory.
                          type: object
                          properties:
                            requests:
                              description: The resources reserved for the container.
                              type: object
                              properties:
                                cpu:
                                  description: |-
                                    CPU, in cores or in millicores with `m`.

                                    Default: none.

                                    From 1m to 1024.
                                  x-kubernetes-int-or-string: true
                                  pattern: ^([0-9]+m|[0-9]+(\.[0-9]{1,3})?)$
                                memory:
                                  description: |-
                                    Memory.

                                    Default: none.

                                    From 4Mi to 16Ti.
                                  x-kubernetes-int-or-string: true
                                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                            limits:
                              description: The maximum resources that it can use.
                              type: object
                              properties:
                                cpu:
                                  description: |-
                                    CPU, in cores or in millicores with `m`.

                                    Default: none.

                                    From 1m to 1024.
                                  x-kubernetes-int-or-string: true
                                  pattern: ^([0-9]+m|[0-9]+(\.[0-9]{1,3})?)$
                                memory:
                                  description: |-
                                    Memory.

                                    Default: none.

                                    From 4Mi to 16Ti.
                                  x-kubernetes-int-or-string: true
                                  pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                        volumeMounts:
                          description: |-
                            The mounts of `extraVolumes`.

                            Default: none.
                          type: array
                          items:
                            description: A mount of one of `extraVolumes`.
                            type: object
                            required:
                            - name
                            - mountPath
                            properties:
                              name:
                                description: The name of the volume.
                                type: string
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                maxLength: 253
                              mountPath:
                                description: The path in the container.
                                type: string
                                pattern: ^/
                              subPath:
                                description: |-
                                  The file or directory of the volume to mount.

                                  Default: the whole volume.
                                type: string
                              readOnly:
                                description: Whether the mount is read-only.
                                type: boolean
                        securityContext:
                          description: The identity of its processes.
                          type: object
                          properties:
                            runAsUser:
                              description: >-
                                The user and group ID. It must differ from the server's, whose memory it could
                                otherwise read. On OpenShift, choose one from the namespace's range, other than
                                the first.
                              type: integer
                              minimum: 1
                              maximum: 2147483647
                  extraVolumes:
                    description: |-
                      Further volumes in the servers' pods on Kubernetes. Ignored on one machine.

                      Default: none.
                    type: array
                    items:
                      description: A volume with exactly one of `configMap`, `secret` and `emptyDir`.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: The name that mounts refer to.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          maxLength: 253
                        configMap:
                          description: |-
                            A ConfigMap in the servers' namespace.

                            Default: none.
                          type: object
                          required:
                          - name
                          properties:
                            name:
                              description: The name of the ConfigMap.
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              maxLength: 253
                            defaultMode:
                              description: |-
                                The permissions of the files, such as `0o755` (493) for scripts.

                                Default: 0o644.
                              type: integer
                              minimum: 0
                              maximum: 511
                        secret:
                          description: |-
                            A Secret in the servers' namespace, other than those with the cluster's keys and certificates.

                            Default: none.
                          type: object
                          required:
                          - secretName
                          properties:
                            secretName:
                              description: The name of the Secret.
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              maxLength: 253
                            defaultMode:
                              description: |-
                                The permissions of the files, such as `0o755` (493) for scripts.

                                Default: 0o440.
                              type: integer
                              minimum: 0
                              maximum: 511
                        emptyDir:
                          description: |-
                            An empty directory that lasts as long as the pod.

                            Default: none.
                          type: object
                          properties:
                            sizeLimit:
                              description: |-
                                The maximum size. Kubernetes evicts the pod, with its server, when the directory exceeds it.

                                Default: none.

                                From 1Mi to 16Ti.
                              type: string
                              pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                  extraVolumeMounts:
                    description: |-
                      The mounts of `extraVolumes` in the server container.

                      Default: none.
                    type: array
                    items:
                      description: A mount of one of `extraVolumes`.
                      type: object
                      required:
                      - name
                      - mountPath
                      properties:
                        name:
                          description: The name of the volume.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          maxLength: 253
                        mountPath:
                          description: The path in the container.
                          type: string
                          pattern: ^/
                        subPath:
                          description: |-
                            The file or directory of the volume to mount.

                            Default: the whole volume.
                          type: string
                        readOnly:
                          description: Whether the mount is read-only.
                          type: boolean
                x-kubernetes-validations:
                - rule: "!has(self.zones) || size(self.zones) <= (has(self.replicas) ? self.replicas : 3)"
                  message: "the number of zones must not exceed replicas (default: 3)"
                - rule: "!has(self.storage) || !has(self.storage.googleStorage) || (has(self.software) && self.software == 'vault')"
                  message: OpenBao does not support bucket storage
              seal:
                description: |-
                  Auto-unseal: the seal that unseals the servers when they start. `spec.keys` then applies to the recovery keys, which generate root tokens but cannot unseal servers.

                  Default: none: Vaultyard unseals the servers.
                type: object
                minProperties: 1
                maxProperties: 1
                properties:
                  transit:
                    description: A key in the transit engine of another Vault or OpenBao cluster.
                    type: object
                    required:
                    - address
                    - keyName
                    - tokenFile
                    properties:
                      address:
                        description: The address of the other cluster.
                        type: string
                        pattern: ^https?://[^/]+/?$
                      mountPath:
                        description: The mount path of the transit engine.
                        type: string
                        pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                        maxLength: 200
                      keyName:
                        description: The name of the key.
                        type: string
                        pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                        maxLength: 200
                      namespace:
                        description: |-
                          The namespace of the transit engine.

                          Default: the root namespace.
                        type: string
                        pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                        maxLength: 200
                      tokenFile:
                        description: >-
                          A file with only the token and no trailing newline, which the server rejects.
                          It is read when a server starts. On Kubernetes, this file and `tlsCaCert` come
                          from the Secret in `spec.keys.filesSecret`, keyed by file name.
                        type: string
                        pattern: ^/
                      disableRenewal:
                        description: Do not renew the token. Use this if it is renewed externally.
                        type: boolean
                      tlsCaCert:
                        description: |-
                          A file with the CA certificate that verifies the other cluster.

                          Default: the system's trusted CAs.
                        type: string
                        pattern: ^/
                  gcpckms:
                    description: >-
                      A key in Google Cloud KMS. From OpenBao 2.7 on it needs the `kms` plugin of
                      this name.
                    type: object
                    required:
                    - project
                    - region
                    - keyRing
                    - cryptoKey
                    properties:
                      project:
                        description: The project of the key.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      region:
                        description: The location of the key ring.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      keyRing:
                        description: The name of the key ring.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      cryptoKey:
                        description: A symmetric key. Its older versions must be kept.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      credentials:
                        description: |-
                          A Google Cloud credentials file.

                          Default: the machine's service account, or workload identity.
                        type: string
                        pattern: ^/
                  awskms:
                    description: >-
                      A key in AWS KMS. From OpenBao 2.7 on it needs the `kms` plugin of this name.
                      Credentials are taken from the machine's role or the pod's service account.
                    type: object
                    required:
                    - region
                    - kmsKeyId
                    properties:
                      region:
                        description: The region of the key.
                        type: string
                        pattern: ^[a-z0-9-]+$
                        maxLength: 32
                      kmsKeyId:
                        description: The ID, ARN or alias of a symmetric key.
                        type: string
                        pattern: ^[A-Za-z0-9:/_-]+$
                        maxLength: 2048
                      endpoint:
                        description: |-
                          A custom AWS KMS endpoint.

                          Default: the regional endpoint.
                        type: string
                        pattern: ^https?://[^/]+/?$
                  azurekeyvault:
                    description: >-
                      A key in Azure Key Vault. From OpenBao 2.7 on it needs the `kms` plugin of this
                      name. It uses the machine's managed identity.
                    type: object
                    required:
                    - tenantId
                    - vaultName
                    - keyName
                    properties:
                      tenantId:
                        description: The tenant of the vault.
                        type: string
                        pattern: ^[A-Za-z0-9-]+$
                        maxLength: 127
                      vaultName:
                        description: The name of the vault.
                        type: string
                        pattern: ^[A-Za-z0-9-]+$
                        maxLength: 127
                      keyName:
                        description: The name of an RSA key in it. Its older versions must be kept.
                        type: string
                        pattern: ^[A-Za-z0-9-]+$
                        maxLength: 127
                  pkcs11:
                    description: A key in a hardware security module. It needs the `kms` plugin of this name.
                    type: object
                    required:
                    - lib
                    - tokenLabel
                    - keyLabel
                    - pinFile
                    properties:
                      lib:
                        description: The module's library. On Kubernetes it must be in the servers' image.
                        type: string
                        pattern: ^/
                      tokenLabel:
                        description: The label of the token.
                        type: string
                        maxLength: 255
                      keyLabel:
                        description: The label of the key.
                        type: string
                        maxLength: 255
                      pinFile:
                        description: A file with only the PIN and no trailing newline.
                        type: string
                        pattern: ^/
                      mechanism:
                        description: |-
                          The encryption mechanism, such as `CKM_AES_GCM`.

                          Default: the best mechanism that the key supports.
                        type: string
                        maxLength: 255
                  kmip:
                    description: A key on a KMIP server (OpenBao).
                    type: object
                    required:
                    - endpoint
                    - kmsKeyId
                    - clientCert
                    - clientKey
                    properties:
                      endpoint:
                        description: The host and port of the KMIP server.
                        type: string
                        pattern: ^[a-z0-9.\[\]:-]+$
                      kmsKeyId:
                        description: The ID of an AES key or a private RSA key.
                        type: string
                        maxLength: 255
                      clientCert:
                        description: A file with the client certificate.
                        type: string
                        pattern: ^/
                      clientKey:
                        description: A file with the client's private key.
                        type: string
                        pattern: ^/
                      caCert:
                        description: |-
                          A file with the CA certificate that verifies the KMIP server.

                          Default: the system's trusted CAs.
                        type: string
                        pattern: ^/
                      serverName:
                        description: |-
                          The name in the server's certificate.

                          Default: the host of the endpoint.
                        type: string
                        maxLength: 255
                      encryptAlg:
                        description: |-
                          The encryption algorithm.

                          Default: AES_GCM.
                        type: string
                        maxLength: 255
                  static:
                    description: >-
                      A key in a file (OpenBao). Read access to the file and the data exposes all
                      secrets.
                    type: object
                    required:
                    - current
                    properties:
                      current:
                        description: The key used for encryption.
                        type: object
                        required:
                        - id
                        - file
                        properties:
                          id:
                            description: The key ID. Never reuse it for another key.
                            type: string
                            maxLength: 255
                          file:
                            description: "A file with 32 random bytes: raw, or as hex or base64 without a newline."
                            type: string
                            pattern: ^/
                      previous:
                        description: |-
                          The previous key, during a key rotation.

                          Default: none.
                        type: object
                        required:
                        - id
                        - file
                        properties:
                          id:
                            description: The key ID. Never reuse it for another key.
                            type: string
                            maxLength: 255
                          file:
                            description: "A file with 32 random bytes: raw, or as hex or base64 without a newline."
                            type: string
                            pattern: ^/
              formerSeal:
                description: |-
                  The seal that is being removed: move `seal` here to go back to unseal keys. The servers migrate one after another, and the recovery keys become the unseal keys. Run `vaultyard keys rewrap`, then remove this field. To change seals, remove the old one first, then add the new one.

                  Default: none.
                type: object
                minProperties: 1
                maxProperties: 1
                properties:
                  transit:
                    description: A key in the transit engine of another Vault or OpenBao cluster.
                    type: object
                    required:
                    - address
                    - keyName
                    - tokenFile
                    properties:
                      address:
                        description: The address of the other cluster.
                        type: string
                        pattern: ^https?://[^/]+/?$
                      mountPath:
                        description: The mount path of the transit engine.
                        type: string
                        pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                        maxLength: 200
                      keyName:
                        description: The name of the key.
                        type: string
                        pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                        maxLength: 200
                      namespace:
                        description: |-
                          The namespace of the transit engine.

                          Default: the root namespace.
                        type: string
                        pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                        maxLength: 200
                      tokenFile:
                        description: >-
                          A file with only the token and no trailing newline, which the server rejects.
                          It is read when a server starts. On Kubernetes, this file and `tlsCaCert` come
                          from the Secret in `spec.keys.filesSecret`, keyed by file name.
                        type: string
                        pattern: ^/
                      disableRenewal:
                        description: Do not renew the token. Use this if it is renewed externally.
                        type: boolean
                      tlsCaCert:
                        description: |-
                          A file with the CA certificate that verifies the other cluster.

                          Default: the system's trusted CAs.
                        type: string
                        pattern: ^/
                  gcpckms:
                    description: >-
                      A key in Google Cloud KMS. From OpenBao 2.7 on it needs the `kms` plugin of
                      this name.
                    type: object
                    required:
                    - project
                    - region
                    - keyRing
                    - cryptoKey
                    properties:
                      project:
                        description: The project of the key.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      region:
                        description: The location of the key ring.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      keyRing:
                        description: The name of the key ring.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      cryptoKey:
                        description: A symmetric key. Its older versions must be kept.
                        type: string
                        pattern: ^[A-Za-z0-9.:_-]+$
                        maxLength: 63
                      credentials:
                        description: |-
                          A Google Cloud credentials file.

                          Default: the machine's service account, or workload identity.
                        type: string
                        pattern: ^/
                  awskms:
                    description: >-
                      A key in AWS KMS. From OpenBao 2.7 on it needs the `kms` plugin of this name.
                      Credentials are taken from the machine's role or the pod's service account.
                    type: object
                    required:
                    - region
                    - kmsKeyId
                    properties:
                      region:
                        description: The region of the key.
                        type: string
                        pattern: ^[a-z0-9-]+$
                        maxLength: 32
                      kmsKeyId:
                        description: The ID, ARN or alias of a symmetric key.
                        type: string
                        pattern: ^[A-Za-z0-9:/_-]+$
                        maxLength: 2048
                      endpoint:
                        description: |-
                          A custom AWS KMS endpoint.

                          Default: the regional endpoint.
                        type: string
                        pattern: ^https?://[^/]+/?$
                  azurekeyvault:
                    description: >-
                      A key in Azure Key Vault. From OpenBao 2.7 on it needs the `kms` plugin of this
                      name. It uses the machine's managed identity.
                    type: object
                    required:
                    - tenantId
                    - vaultName
                    - keyName
                    properties:
                      tenantId:
                        description: The tenant of the vault.
                        type: string
                        pattern: ^[A-Za-z0-9-]+$
                        maxLength: 127
                      vaultName:
                        description: The name of the vault.
                        type: string
                        pattern: ^[A-Za-z0-9-]+$
                        maxLength: 127
                      keyName:
                        description: The name of an RSA key in it. Its older versions must be kept.
                        type: string
                        pattern: ^[A-Za-z0-9-]+$
                        maxLength: 127
                  pkcs11:
                    description: A key in a hardware security module. It needs the `kms` plugin of this name.
                    type: object
                    required:
                    - lib
                    - tokenLabel
                    - keyLabel
                    - pinFile
                    properties:
                      lib:
                        description: The module's library. On Kubernetes it must be in the servers' image.
                        type: string
                        pattern: ^/
                      tokenLabel:
                        description: The label of the token.
                        type: string
                        maxLength: 255
                      keyLabel:
                        description: The label of the key.
                        type: string
                        maxLength: 255
                      pinFile:
                        description: A file with only the PIN and no trailing newline.
                        type: string
                        pattern: ^/
                      mechanism:
                        description: |-
                          The encryption mechanism, such as `CKM_AES_GCM`.

                          Default: the best mechanism that the key supports.
                        type: string
                        maxLength: 255
                  kmip:
                    description: A key on a KMIP server (OpenBao).
                    type: object
                    required:
                    - endpoint
                    - kmsKeyId
                    - clientCert
                    - clientKey
                    properties:
                      endpoint:
                        description: The host and port of the KMIP server.
                        type: string
                        pattern: ^[a-z0-9.\[\]:-]+$
                      kmsKeyId:
                        description: The ID of an AES key or a private RSA key.
                        type: string
                        maxLength: 255
                      clientCert:
                        description: A file with the client certificate.
                        type: string
                        pattern: ^/
                      clientKey:
                        description: A file with the client's private key.
                        type: string
                        pattern: ^/
                      caCert:
                        description: |-
                          A file with the CA certificate that verifies the KMIP server.

                          Default: the system's trusted CAs.
                        type: string
                        pattern: ^/
                      serverName:
                        description: |-
                          The name in the server's certificate.

                          Default: the host of the endpoint.
                        type: string
                        maxLength: 255
                      encryptAlg:
                        description: |-
                          The encryption algorithm.

                          Default: AES_GCM.
                        type: string
                        maxLength: 255
                  static:
                    description: >-
                      A key in a file (OpenBao). Read access to the file and the data exposes all
                      secrets.
                    type: object
                    required:
                    - current
                    properties:
                      current:
                        description: The key used for encryption.
                        type: object
                        required:
                        - id
                        - file
                        properties:
                          id:
                            description: The key ID. Never reuse it for another key.
                            type: string
                            maxLength: 255
                          file:
                            description: "A file with 32 random bytes: raw, or as hex or base64 without a newline."
                            type: string
                            pattern: ^/
                      previous:
                        description: |-
                          The previous key, during a key rotation.

                          Default: none.
                        type: object
                        required:
                        - id
                        - file
                        properties:
                          id:
                            description: The key ID. Never reuse it for another key.
                            type: string
                            maxLength: 255
                          file:
                            description: "A file with 32 random bytes: raw, or as hex or base64 without a newline."
                            type: string
                            pattern: ^/
              keys:
                description: How the unseal keys are split, encrypted and stored.
                type: object
                properties:
                  shares:
                    description: The number of unseal keys (key shares) that are created at initialisation.
                    type: integer
                    minimum: 1
                    maximum: 255
                  threshold:
                    description: >-
                      The number of shares required to unseal a server (key threshold). It must not
                      exceed `shares`, and can be 1 only if `shares` is 1.
                    type: integer
                    minimum: 1
                    maximum: 255
                  encryption:
                    description: How the unseal keys are encrypted before they are stored.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      local:
                        description: |-
                          A key-encryption key that Vaultyard generates and stores with the data, in a separate file that only its owner can read. The status reports this as `KeyBesideData`.

                          Use it for evaluation, laptops and CI jobs: it has no dependencies, and a stopped cluster restarts unattended. Do not use it in production: a copy of the disk contains both the encrypted shares and their key.
                        type: object
                      googleKms:
                        description: "A key in Google Cloud KMS. It uses the platform's credentials: workload identity, the machine's service account, or the file in GOOGLE_APPLICATION_CREDENTIALS."
                        type: object
                        required:
                        - key
                        properties:
                          key:
                            description: "The resource name of a symmetric key, without a version. Keep its older versions: they decrypt data from before a rotation."
                            type: string
                            pattern: ^projects/[^/]+/locations/[^/]+/keyRings/[^/]+/cryptoKeys/[^/]+$
                      awsKms:
                        description: "A key in AWS KMS. It uses the platform's credentials: web identity, pod identity, the machine's role, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
                        type: object
                        required:
                        - keyId
                        - region
                        properties:
                          keyId:
                            description: The ID, ARN or alias of a symmetric key.
                            type: string
                            pattern: ^[A-Za-z0-9:/_-]+$
                            maxLength: 2048
                          region:
                            description: The region of the key.
                            type: string
                            pattern: ^[a-z0-9-]+$
                            maxLength: 32
                          endpoint:
                            description: |-
                              A custom AWS KMS endpoint.

                              Default: the regional endpoint.
                            type: string
                            pattern: ^https?://[^/]+/?$
                      azureKeyVault:
                        description: "A key in Azure Key Vault or Managed HSM. It uses the platform's credentials: workload identity, the machine's managed identity, AZURE_CLIENT_SECRET, or the login of the Azure CLI."
                        type: object
                        required:
                        - vaultUrl
                        - keyName
                        properties:
                          vaultUrl:
                            description: >-
                              The URL of the vault, such as `https://NAME.vault.azure.net` or
                              `https://NAME.managedhsm.azure.net`.
                            type: string
                            pattern: ^https?://[^/]+/?$
                          keyName:
                            description: "The name of an RSA key that permits wrapKey and unwrapKey. Keep its older versions enabled: they decrypt data from before a rotation."
                            type: string
                            pattern: ^[A-Za-z0-9-]+$
                            maxLength: 127
                      transit:
                        description: A key in the transit engine of another Vault or OpenBao cluster.
                        type: object
                        required:
                        - address
                        - key
                        - auth
                        properties:
                          address:
                            description: The address of the other cluster.
                            type: string
                            pattern: ^https?://[^/]+/?$
                          mount:
                            description: The mount path of the transit engine.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          key:
                            description: "The name of the key. Its type must support associated data: aes256-gcm96, aes128-gcm96 or chacha20-poly1305."
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          caCert:
                            description: |-
                              A file with the CA certificate that verifies the other cluster.

                              Default: the system's trusted CAs.
                            type: string
                            pattern: ^/
                          auth:
                            description: How Vaultyard logs in to the other cluster.
                            type: object
                            minProperties: 1
                            maxProperties: 1
                            properties:
                              tokenFile:
                                description: A file with a token that is renewed externally. It is read on each use.
                                type: string
                                pattern: ^/
                              kubernetes:
                                description: The Kubernetes auth method of the other cluster.
                                type: object
                                required:
                                - role
                                properties:
                                  mount:
                                    description: The mount path of the auth method.
                                    type: string
                                    pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                                    maxLength: 200
                                  role:
                                    description: The role to log in as.
                                    type: string
                                    pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                                    maxLength: 200
                                  tokenFile:
                                    description: >-
                                      A file with the service account token, read on each login. The servers' pods
                                      mount one at the default path. It is valid only for the audience `vault`, so the
                                      role must set `audience=vault`.
                                    type: string
                                    pattern: ^/
                        x-kubernetes-validations:
                        - rule: self.address.startsWith('https://')
                          message: "the transit address must use https: data keys are sent to it"
                      pkcs11:
                        description: "A key in a hardware security module, accessed through its PKCS#11 library. On Kubernetes this requires a custom Vaultyard image that includes the library: the standard image has a static binary, which cannot load libraries."
                        type: object
                        required:
                        - module
                        - tokenLabel
                        - keyLabel
                        - pinFile
                        properties:
                          module:
                            description: The module's PKCS#11 library. On Kubernetes it must be in the Vaultyard image.
                            type: string
                            pattern: ^/
                          tokenLabel:
                            description: The label of the token that holds the key.
                            type: string
                            maxLength: 255
                          keyLabel:
                            description: The label of an AES key that may encrypt and decrypt with GCM.
                            type: string
                            maxLength: 255
                          pinFile:
                            description: A file with the token's user PIN. It must be readable only by its owner.
                            type: string
                            pattern: ^/
                      age:
                        description: >-
                          A set of age keys, any one of which decrypts the shares. One of them must be
                          stored where Vaultyard runs.
                        type: object
                        required:
                        - recipients
                        - identityFile
                        properties:
                          recipients:
                            description: The public keys that the shares are encrypted to.
                            type: array
                            items:
                              type: string
                              pattern: ^age1[a-z0-9]+$
                            x-kubernetes-list-type: set
                          identityFile:
                            description: >-
                              A file with the identity of one of the recipients. It must be readable only by
                              its owner.
                            type: string
                            pattern: ^/
                        x-kubernetes-validations:
                        - rule: size(self.recipients) > 0
                          message: age requires at least one recipient
                  formerEncryption:
                    description: |-
                      The previous `encryption`. It decrypts keys and snapshots from before the change, and encrypts nothing new. Run `vaultyard keys rekey` or `keys rewrap` to encrypt the keys again. Without this field, older snapshots cannot be decrypted.

                      Default: none.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      local:
                        description: |-
                          A key-encryption key that Vaultyard generates and stores with the data, in a separate file that only its owner can read. The status reports this as `KeyBesideData`.

                          Use it for evaluation, laptops and CI jobs: it has no dependencies, and a stopped cluster restarts unattended. Do not use it in production: a copy of the disk contains both the encrypted shares and their key.
                        type: object
                      googleKms:
                        description: "A key in Google Cloud KMS. It uses the platform's credentials: workload identity, the machine's service account, or the file in GOOGLE_APPLICATION_CREDENTIALS."
                        type: object
                        required:
                        - key
                        properties:
                          key:
                            description: "The resource name of a symmetric key, without a version. Keep its older versions: they decrypt data from before a rotation."
                            type: string
                            pattern: ^projects/[^/]+/locations/[^/]+/keyRings/[^/]+/cryptoKeys/[^/]+$
                      awsKms:
                        description: "A key in AWS KMS. It uses the platform's credentials: web identity, pod identity, the machine's role, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
                        type: object
                        required:
                        - keyId
                        - region
                        properties:
                          keyId:
                            description: The ID, ARN or alias of a symmetric key.
                            type: string
                            pattern: ^[A-Za-z0-9:/_-]+$
                            maxLength: 2048
                          region:
                            description: The region of the key.
                            type: string
                            pattern: ^[a-z0-9-]+$
                            maxLength: 32
                          endpoint:
                            description: |-
                              A custom AWS KMS endpoint.

                              Default: the regional endpoint.
                            type: string
                            pattern: ^https?://[^/]+/?$
                      azureKeyVault:
                        description: "A key in Azure Key Vault or Managed HSM. It uses the platform's credentials: workload identity, the machine's managed identity, AZURE_CLIENT_SECRET, or the login of the Azure CLI."
                        type: object
                        required:
                        - vaultUrl
                        - keyName
                        properties:
                          vaultUrl:
                            description: >-
                              The URL of the vault, such as `https://NAME.vault.azure.net` or
                              `https://NAME.managedhsm.azure.net`.
                            type: string
                            pattern: ^https?://[^/]+/?$
                          keyName:
                            description: "The name of an RSA key that permits wrapKey and unwrapKey. Keep its older versions enabled: they decrypt data from before a rotation."
                            type: string
                            pattern: ^[A-Za-z0-9-]+$
                            maxLength: 127
                      transit:
                        description: A key in the transit engine of another Vault or OpenBao cluster.
                        type: object
                        required:
                        - address
                        - key
                        - auth
                        properties:
                          address:
                            description: The address of the other cluster.
                            type: string
                            pattern: ^https?://[^/]+/?$
                          mount:
                            description: The mount path of the transit engine.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          key:
                            description: "The name of the key. Its type must support associated data: aes256-gcm96, aes128-gcm96 or chacha20-poly1305."
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          caCert:
                            description: |-
                              A file with the CA certificate that verifies the other cluster.

                              Default: the system's trusted CAs.
                            type: string
                            pattern: ^/
                          auth:
                            description: How Vaultyard logs in to the other cluster.
                            type: object
                            minProperties: 1
                            maxProperties: 1
                            properties:
                              tokenFile:
                                description: A file with a token that is renewed externally. It is read on each use.
                                type: string
                                pattern: ^/
                              kubernetes:
                                description: The Kubernetes auth method of the other cluster.
                                type: object
                                required:
                                - role
                                properties:
                                  mount:
                                    description: The mount path of the auth method.
                                    type: string
                                    pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                                    maxLength: 200
                                  role:
                                    description: The role to log in as.
                                    type: string
                                    pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                                    maxLength: 200
                                  tokenFile:
                                    description: >-
                                      A file with the service account token, read on each login. The servers' pods
                                      mount one at the default path. It is valid only for the audience `vault`, so the
                                      role must set `audience=vault`.
                                    type: string
                                    pattern: ^/
                        x-kubernetes-validations:
                        - rule: self.address.startsWith('https://')
                          message: "the transit address must use https: data keys are sent to it"
                      pkcs11:
                        description: "A key in a hardware security module, accessed through its PKCS#11 library. On Kubernetes this requires a custom Vaultyard image that includes the library: the standard image has a static binary, which cannot load libraries."
                        type: object
                        required:
                        - module
                        - tokenLabel
                        - keyLabel
                        - pinFile
                        properties:
                          module:
                            description: The module's PKCS#11 library. On Kubernetes it must be in the Vaultyard image.
                            type: string
                            pattern: ^/
                          tokenLabel:
                            description: The label of the token that holds the key.
                            type: string
                            maxLength: 255
                          keyLabel:
                            description: The label of an AES key that may encrypt and decrypt with GCM.
                            type: string
                            maxLength: 255
                          pinFile:
                            description: A file with the token's user PIN. It must be readable only by its owner.
                            type: string
                            pattern: ^/
                      age:
                        description: >-
                          A set of age keys, any one of which decrypts the shares. One of them must be
                          stored where Vaultyard runs.
                        type: object
                        required:
                        - recipients
                        - identityFile
                        properties:
                          recipients:
                            description: The public keys that the shares are encrypted to.
                            type: array
                            items:
                              type: string
                              pattern: ^age1[a-z0-9]+$
                            x-kubernetes-list-type: set
                          identityFile:
                            description: >-
                              A file with the identity of one of the recipients. It must be readable only by
                              its owner.
                            type: string
                            pattern: ^/
                        x-kubernetes-validations:
                        - rule: size(self.recipients) > 0
                          message: age requires at least one recipient
                  store:
                    description: Where the encrypted unseal keys are stored. Stored keys are never overwritten.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      directory:
                        description: A directory on one machine, Secrets on Kubernetes.
                        type: object
                        properties:
                          path:
                            description: |-
                              The path of the directory. Use a disk that outlives the cluster.

                              Default: a subdirectory of the state directory.
                            type: string
                            pattern: ^/
                      googleStorage:
                        description: >-
                          A Google Cloud Storage bucket. It uses the platform's credentials, as Google
                          Cloud KMS does.
                        type: object
                        required:
                        - bucket
                        properties:
                          bucket:
                            description: The name of the bucket. It must exist. Turn on object versioning.
                            type: string
                            pattern: ^[a-z0-9][a-z0-9._-]*[a-z0-9]$
                            maxLength: 222
                          prefix:
                            description: |-
                              The object name prefix. Use a different one for each cluster.

                              Default: the name of the cluster; for snapshots NAME/snapshots.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                      s3:
                        description: >-
                          A bucket in S3, or in an S3-compatible store that supports conditional writes
                          (If-None-Match). It uses the platform's credentials, as AWS KMS does.
                        type: object
                        required:
                        - bucket
                        - region
                        properties:
                          bucket:
                            description: The name of the bucket. It must exist. Turn on object versioning.
                            type: string
                            pattern: ^[a-z0-9][a-z0-9._-]*[a-z0-9]$
                            maxLength: 222
                          prefix:
                            description: |-
                              The object name prefix. Use a different one for each cluster.

                              Default: the name of the cluster; for snapshots NAME/snapshots.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          region:
                            description: The region of the bucket.
                            type: string
                            pattern: ^[a-z0-9-]+$
                            maxLength: 32
                          endpoint:
                            description: |-
                              A custom S3 endpoint.

                              Default: the regional endpoint.
                            type: string
                            pattern: ^https?://[^/]+/?$
                          credentialsFile:
                            description: |-
                              A file with `aws_access_key_id` and `aws_secret_access_key`, as in `~/.aws/credentials`. Pods read the entry with the file's name in `spec.keys.filesSecret`.

                              Default: the cloud identity, or the AWS environment variables.
                            type: string
                            pattern: ^/
                          caBundle:
                            description: |-
                              The CA certificates (PEM) of a custom endpoint.

                              Default: the system's CAs.
                            type: string
                            pattern: -----BEGIN CERTIFICATE-----
                      azureBlob:
                        description: >-
                          An Azure Blob Storage container. It uses the platform's credentials, as Azure
                          Key Vault does.
                        type: object
                        required:
                        - account
                        - container
                        properties:
                          account:
                            description: The name of the storage account. Turn on blob versioning.
                            type: string
                            pattern: ^[a-z0-9]+$
                            maxLength: 24
                          container:
                            description: The name of the container. It must exist.
                            type: string
                            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
                            maxLength: 63
                          prefix:
                            description: |-
                              The blob name prefix. Use a different one for each cluster.

                              Default: the name of the cluster; for snapshots NAME/snapshots.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          endpoint:
                            description: |-
                              The blob endpoint of the account, for a sovereign cloud or an emulator.

                              Default: the account's endpoint in the public cloud.
                            type: string
                            pattern: ^https?://[^/]+/?$
                      kubernetesSecret:
                        description: >-
                          Secrets in the cluster's namespace. They are the equivalent of a directory on
                          one machine.
                        type: object
                  filesSecret:
                    description: |-
                      On Kubernetes, the Secret with the files that `encryption`, `formerEncryption` and `seal` refer to. Each key is a file name: `identityFile: /run/vaultyard/identity` uses the key `identity`. The Secret must be in the cluster's namespace. Ignored on one machine.

                      Default: the cluster name, followed by -key-files.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    maxLength: 253
                x-kubernetes-validations:
                - rule: "(has(self.threshold) ? self.threshold : 3) <= (has(self.shares) ? self.shares : 5)"
                  message: "threshold (default: 3) must not exceed shares (default: 5)"
                - rule: "!has(self.threshold) || self.threshold != 1 || has(self.shares) && self.shares == 1"
                  message: "threshold can be 1 only if shares is 1: otherwise each share is the whole key"
              snapshots:
                description: Scheduled snapshots, and where snapshots are stored.
                type: object
                properties:
                  interval:
                    description: |-
                      How often a snapshot is taken.

                      Default: no scheduled snapshots.

                      From 10s to 8760h.
                    type: string
                    pattern: ^([0-9]+(h|m|s|ms))+$
                  retain:
                    description: >-
                      How many scheduled snapshots are retained in each location. Other snapshots
                      remain until you delete them.
                    type: integer
                    minimum: 1
                    maximum: 1000
                  restoreTest:
                    description: |-
                      Regular restore tests. Each restores the newest snapshot into a temporary server, unseals it with the keys of the cluster, logs in and reads from it. Without this field, only `vaultyard snapshot verify --restore` does that.

                      Default: no scheduled restore tests.
                    type: object
                    properties:
                      interval:
                        description: |-
                          How often a snapshot is restored.

                          From 10s to 8760h.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                  store:
                    description: Where snapshots are stored, encrypted.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      directory:
                        description: >-
                          The state directory; on Kubernetes, the volume of the server that was the
                          leader at the time.
                        type: object
                      googleStorage:
                        description: >-
                          A Google Cloud Storage bucket. It uses the platform's credentials, as Google
                          Cloud KMS does.
                        type: object
                        required:
                        - bucket
                        properties:
                          bucket:
                            description: The name of the bucket. It must exist. Turn on object versioning.
                            type: string
                            pattern: ^[a-z0-9][a-z0-9._-]*[a-z0-9]$
                            maxLength: 222
                          prefix:
                            description: |-
                              The object name prefix. Use a different one for each cluster.

                              Default: the name of the cluster; for snapshots NAME/snapshots.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                      s3:
                        description: >-
                          A bucket in S3 or an S3-compatible store. It uses the platform's credentials,
                          as AWS KMS does.
                        type: object
                        required:
                        - bucket
                        - region
                        properties:
                          bucket:
                            description: The name of the bucket. It must exist. Turn on object versioning.
                            type: string
                            pattern: ^[a-z0-9][a-z0-9._-]*[a-z0-9]$
                            maxLength: 222
                          prefix:
                            description: |-
                              The object name prefix. Use a different one for each cluster.

                              Default: the name of the cluster; for snapshots NAME/snapshots.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          region:
                            description: The region of the bucket.
                            type: string
                            pattern: ^[a-z0-9-]+$
                            maxLength: 32
                          endpoint:
                            description: |-
                              A custom S3 endpoint.

                              Default: the regional endpoint.
                            type: string
                            pattern: ^https?://[^/]+/?$
                          credentialsFile:
                            description: |-
                              A file with `aws_access_key_id` and `aws_secret_access_key`, as in `~/.aws/credentials`. Pods read the entry with the file's name in `spec.keys.filesSecret`.

                              Default: the cloud identity, or the AWS environment variables.
                            type: string
                            pattern: ^/
                          caBundle:
                            description: |-
                              The CA certificates (PEM) of a custom endpoint.

                              Default: the system's CAs.
                            type: string
                            pattern: -----BEGIN CERTIFICATE-----
                      azureBlob:
                        description: >-
                          An Azure Blob Storage container. It uses the platform's credentials, as Azure
                          Key Vault does.
                        type: object
                        required:
                        - account
                        - container
                        properties:
                          account:
                            description: The name of the storage account. Turn on blob versioning.
                            type: string
                            pattern: ^[a-z0-9]+$
                            maxLength: 24
                          container:
                            description: The name of the container. It must exist.
                            type: string
                            pattern: ^[a-z0-9]+(-[a-z0-9]+)*$
                            maxLength: 63
                          prefix:
                            description: |-
                              The blob name prefix. Use a different one for each cluster.

                              Default: the name of the cluster; for snapshots NAME/snapshots.
                            type: string
                            pattern: ^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$
                            maxLength: 200
                          endpoint:
                            description: |-
                              The blob endpoint of the account, for a sovereign cloud or an emulator.

                              Default: the account's endpoint in the public cloud.
                            type: string
                            pattern: ^https?://[^/]+/?$
              audit:
                description: |-
                  The audit log. Every server writes it to a file on its volume, and Vaultyard forwards the entries to the other devices, so a slow or absent collector delays no request. Changes restart nothing.

                  Default: only the file.
                type: object
                properties:
                  file:
                    description: |-
                      The size and retention of the file on each server's volume. Entries wait there while another device fails.

                      Default: 64Mi, and 3 rotated files.
                    type: object
                    properties:
                      maxSize:
                        description: |-
                          The size above which the file is rotated. It is checked every 30 seconds.

                          From 1Mi to 16Gi.
                        type: string
                        pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                      retain:
                        description: How many rotated files are retained.
                        type: integer
                        minimum: 1
                        maximum: 100
                  stdout:
                    description: |-
                      Print entries to the standard output of the container `unsealer`, or of `vaultyard up` in the foreground.

                      Default: none.
                    type: object
                  socket:
                    description: |-
                      Send entries to a socket, one JSON object per line.

                      Default: none.
                    type: object
                    required:
                    - address
                    properties:
                      address:
                        description: "`tcp://HOST:PORT`, `tls://HOST:PORT`, `udp://HOST:PORT` or, on one machine, a stream socket at `unix:///PATH`."
                        type: string
                        pattern: ^((tcp|tls|udp)://[^/]+:[0-9]+|unix:///.*)$
                      caBundle:
                        description: |-
                          The CA certificates (PEM) to trust for `tls://`.

                          Default: the system's CAs.
                        type: string
                        pattern: -----BEGIN CERTIFICATE-----
                  syslog:
                    description: |-
                      Send entries to a syslog server.

                      Default: none.
                    type: object
                    required:
                    - address
                    properties:
                      address:
                        description: "`tcp://HOST:PORT`, `tls://HOST:PORT`, `udp://HOST:PORT` or, on one machine, a datagram socket such as `unix:///dev/log`."
                        type: string
                        pattern: ^((tcp|tls|udp)://[^/]+:[0-9]+|unix:///.*)$
                      caBundle:
                        description: |-
                          The CA certificates (PEM) to trust for `tls://`.

                          Default: the system's CAs.
                        type: string
                        pattern: -----BEGIN CERTIFICATE-----
                      facility:
                        description: The facility of the messages. Their severity is `info`.
                        type: string
                        enum:
                        - user
                        - daemon
                        - auth
                        - authpriv
                        - local0
                        - local1
                        - local2
                        - local3
                        - local4
                        - local5
                        - local6
                        - local7
                      tag:
                        description: |-
                          The application name in the messages.

                          Default: the cluster's name.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        maxLength: 40
                  http:
                    description: |-
                      Post entries to an HTTP endpoint, in batches.

                      Default: none.
                    type: object
                    required:
                    - url
                    properties:
                      url:
                        description: The URL to which entries are posted. Redirects are not followed.
                        type: string
                        pattern: ^https?://[^/@]+(/.*)?$
                      format:
                        description: The format of a request's body.
                        type: string
                        enum:
                        - json
                        - ndjson
                      headers:
                        description: |-
                          Additional headers, such as `Authorization`. Each value is read from a `file` on one machine, or from a `secretKeyRef` on Kubernetes. They require `https://`, except on loopback.

                          Default: none.
                        type: object
                        additionalProperties:
                          description: Where the value of a secret is stored.
                          type: object
                          minProperties: 1
                          maxProperties: 1
                          properties:
                            file:
                              description: >-
                                A file on the machine that runs the command. On Kubernetes, the cluster cannot
                                read it to revert drift, to apply a `VaultSettings` object or to send audit
                                entries.
                              type: string
                              pattern: ^/
                            secretKeyRef:
                              description: An entry of a Secret in the cluster's namespace.
                              type: object
                              required:
                              - name
                              - key
                              properties:
                                name:
                                  description: The name of the Secret.
                                  type: string
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  maxLength: 253
                                key:
                                  description: The key of the entry.
                                  type: string
                                  maxLength: 255
                      caBundle:
                        description: |-
                          The CA certificates (PEM) to trust for `https://`.

                          Default: the system's CAs.
                        type: string
                        pattern: -----BEGIN CERTIFICATE-----
              certificates:
                description: The certificate issuers.
                type: object
                properties:
                  servers:
                    description: Certificates used between servers, proxy and controllers.
                    type: object
                    properties:
                      privateCa:
                        description: The cluster's own certificate authority.
                        type: object
                        properties:
                          lifetime:
                            description: |-
                              How long a certificate is valid; on Kubernetes at least 10m. It is renewed after two thirds of this time, without a restart.

                              From 30s to 8760h.
                            type: string
                            pattern: ^([0-9]+(h|m|s|ms))+$
                      existingCa:
                        description: |-
                          A CA that issues the cluster's certificates; `vaultyard certificates csr` requests one from your company's CA. It takes effect when the cluster is created and with `vaultyard certificates rotate-ca`.

                          Default: a root CA that Vaultyard generates.
                        type: object
                        required:
                        - certificate
                        - key
                        properties:
                          certificate:
                            description: A file with the certificate and its issuers, in any order (PEM).
                            type: string
                            pattern: ^/
                          key:
                            description: A file with the unencrypted private key (PEM).
                            type: string
                            pattern: ^/
                  public:
                    description: The certificate served to clients that connect to `spec.dns.host`.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      privateCa:
                        description: >-
                          The cluster's own certificate authority. Clients must trust its certificate;
                          `vaultyard env` sets that up.
                        type: object
                        properties:
                          lifetime:
                            description: |-
                              How long a certificate is valid; on Kubernetes at least 10m. It is renewed after two thirds of this time, without a restart.

                              From 30s to 8760h.
                            type: string
                            pattern: ^([0-9]+(h|m|s|ms))+$
                      acme:
                        description: An ACME server (RFC 8555), such as Let's Encrypt.
                        type: object
                        properties:
                          directory:
                            description: The ACME directory URL.
                            type: string
                            pattern: ^https://[^/]+
                          email:
                            description: |-
                              The contact address of the ACME account. Do not rely on it for expiry warnings: Let's Encrypt sends none.

                              Default: none.
                            type: string
                          challenge:
                            description: The challenge type that validates control of the domain.
                            type: string
                            enum:
                            - http-01
                            - dns-01
                            - dns-persist-01
                          httpPort:
                            description: >-
                              The port that serves `http-01` challenges during an order. The ACME server
                              connects to port 80; change this only if port 80 is forwarded to another port.
                            type: integer
                            minimum: 1
                            maximum: 65535
                          authorityFile:
                            description: |-
                              A file with CA certificates (PEM) to trust for the directory URL, in addition to the system's. Use it for an internal ACME server.

                              Default: none.
                            type: string
                            pattern: ^/
                          externalAccount:
                            description: |-
                              External account binding (EAB) credentials, if the ACME server requires them.

                              Default: none.
                            type: object
                            required:
                            - keyId
                            - keyFile
                            properties:
                              keyId:
                                description: The key ID.
                                type: string
                              keyFile:
                                description: A file with the HMAC key (base64url), as provided by the CA.
                                type: string
                                pattern: ^/
                          profile:
                            description: |-
                              The certificate profile to request, for example `shortlived`.

                              Default: the ACME server's default.
                            type: string
                          preferredChain:
                            description: |-
                              The common name of the preferred root CA, if the ACME server offers several chains.

                              Default: the first chain offered.
                            type: string
                          keyType:
                            description: |-
                              The type of the certificate's private key. The roles of an OpenBao or Vault ACME server require RSA by default.

                              Default: ecdsa-p256.
                            type: string
                            enum:
                            - ecdsa-p256
                            - ecdsa-p384
                            - rsa-2048
                            - rsa-3072
                            - rsa-4096
                      existing:
                        description: A certificate that is issued and renewed outside Vaultyard.
                        type: object
                        minProperties: 1
                        maxProperties: 1
                        properties:
                          files:
                            description: A certificate file and a key file.
                            type: object
                            required:
                            - certificate
                            - key
                            properties:
                              certificate:
                                description: A file with the certificate and its issuers, in any order (PEM).
                                type: string
                                pattern: ^/
                              key:
                                description: A file with the unencrypted private key (PEM).
                                type: string
                                pattern: ^/
                          secretName:
                            description: >-
                              A `kubernetes.io/tls` Secret in the servers' namespace, for example from
                              cert-manager.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            maxLength: 253
                  caBundle:
                    description: |-
                      The CA certificates (PEM) that `vaultyard env` and a pipeline's checks trust for `spec.dns.host` when its certificate is not from the cluster's own CA. Set it for a staging or company CA.

                      Default: the system's CAs.
                    type: string
                    pattern: -----BEGIN CERTIFICATE-----
                  backup:
                    description: |-
                      Whether to back up the private CA in `spec.keys.store`, encrypted with `spec.keys.encryption`, for `vaultyard certificates restore-ca`. It has no effect on one machine, where the CA is in the state directory.

                      Default: false.
                    type: boolean
              dns:
                description: DNS names of the cluster.
                type: object
                properties:
                  zone:
                    description: The DNS zone of the cluster's records.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\.?$
                    maxLength: 254
                  host:
                    description: |-
                      The host name that clients use. It must be in `zone`.

                      Default: the cluster name, followed by the zone.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\.?$
                    maxLength: 254
                  additionalHosts:
                    description: |-
                      Up to 15 further host names that clients use. Like `host`, each is in the certificate and gets a DNS record and a route. With an external `provider`, they must be in `zone`.

                      Default: none.
                    type: array
                    items:
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\.?$
                      maxLength: 254
                  provider:
                    description: The DNS provider that hosts the zone.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      embedded:
                        description: Vaultyard's own DNS server. It needs no setup.
                        type: object
                      googleCloudDns:
                        description: A Google Cloud DNS zone. It uses the platform's credentials, as Cloud KMS does.
                        type: object
                        required:
                        - project
                        properties:
                          project:
                            description: The project of the zone.
                            type: string
                            pattern: ^[A-Za-z0-9.:_-]+$
                            maxLength: 63
                          managedZone:
                            description: |-
                              The name of the managed zone in the project.

                              Default: the closest zone that contains `spec.dns.host`.
                            type: string
                            pattern: ^[A-Za-z0-9.:_-]+$
                            maxLength: 63
                          visibility:
                            description: Whether the zone is public or private.
                            type: string
                            enum:
                            - public
                            - private
                      route53:
                        description: >-
                          An Amazon Route 53 hosted zone. It uses the platform's credentials, as AWS KMS
                          does.
                        type: object
                        properties:
                          hostedZoneId:
                            description: |-
                              The ID of the hosted zone. With it, an IAM policy on that zone is enough.

                              Default: the closest zone that contains `spec.dns.host`.
                            type: string
                            pattern: ^[A-Za-z0-9]+$
                            maxLength: 32
                          visibility:
                            description: Whether the zone is public or private.
                            type: string
                            enum:
                            - public
                            - private
                          region:
                            description: >-
                              The region that selects the AWS partition and the STS endpoint. Route 53 itself
                              is global.
                            type: string
                            pattern: ^[a-z0-9-]+$
                            maxLength: 32
                          endpoint:
                            description: |-
                              A custom Route 53 endpoint.

                              Default: the endpoint of the partition.
                            type: string
                            pattern: ^https?://[^/]+/?$
                      azureDns:
                        description: An Azure DNS or Azure Private DNS zone. It uses the platform's credentials.
                        type: object
                        required:
                        - subscriptionId
                        - resourceGroup
                        properties:
                          subscriptionId:
                            description: The ID of the zone's subscription.
                            type: string
                            pattern: ^[A-Za-z0-9-]+$
                            maxLength: 127
                          resourceGroup:
                            description: The resource group of the zone.
                            type: string
                            pattern: ^[^/ ]*[^/ .]$
                            maxLength: 90
                          zone:
                            description: |-
                              The name of the zone. With it, a role on that zone is enough.

                              Default: the closest zone in the resource group that contains `spec.dns.host`.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\.?$
                            maxLength: 254
                          visibility:
                            description: Whether the zone is public or private.
                            type: string
                            enum:
                            - public
                            - private
                          endpoint:
                            description: |-
                              The Azure Resource Manager endpoint of another Azure cloud.

                              Default: https://management.azure.com.
                            type: string
                            pattern: ^https?://[^/]+/?$
                      cloudflare:
                        description: A Cloudflare zone. Its records are never proxied.
                        type: object
                        required:
                        - tokenFile
                        properties:
                          tokenFile:
                            description: A file with an API token that has the permissions Zone Read and DNS Edit.
                            type: string
                            pattern: ^/
                          zoneId:
                            description: |-
                              The ID of the zone.

                              Default: the closest zone that contains `spec.dns.host`.
                            type: string
                            pattern: ^[A-Za-z0-9]+$
                            maxLength: 32
                          endpoint:
                            description: |-
                              A custom API endpoint, without the path `/client/v4`.

                              Default: https://api.cloudflare.com.
                            type: string
                            pattern: ^https?://[^/]+/?$
                      rfc2136:
                        description: A server that accepts dynamic updates (RFC 2136), such as BIND.
                        type: object
                        required:
                        - server
                        properties:
                          server:
                            description: "The primary server of the zone: HOST or HOST:PORT."
                            type: string
                            pattern: ^[a-z0-9.\[\]:-]+$
                          nameServers:
                            description: |-
                              The zone's authoritative servers. A record counts as published once all of them serve it.

                              Default: the servers in the zone's NS records.
                            type: array
                            items:
                              type: string
                              pattern: ^[a-z0-9.\[\]:-]+$
                          keyFile:
                            description: |-
                              A file with the TSIG key that signs updates, in any format of `nsupdate` or Knot.

                              Default: updates are not signed.
                            type: string
                            pattern: ^/
                      powerdns:
                        description: The PowerDNS HTTP API.
                        type: object
                        required:
                        - address
                        - keyFile
                        properties:
                          address:
                            description: The API URL. Plain http is allowed only for the local machine.
                            type: string
                            pattern: ^https?://[^/]+/?$
                          keyFile:
                            description: A file with the API key (`api-key`).
                            type: string
                            pattern: ^/
                          nameServers:
                            description: |-
                              The zone's authoritative servers. A record counts as published once all of them serve it.

                              Default: the servers in the zone's NS records, looked up at port 53 of `address`.
                            type: array
                            items:
                              type: string
                              pattern: ^[a-z0-9.\[\]:-]+$
                  serviceAccountAnnotations:
                    description: |-
                      Annotations that give the certificates controller's ServiceAccount access to the provider: `eks.amazonaws.com/role-arn` or `azure.workload.identity/client-id`. EKS Pod Identity and Google's principals need none.

                      Default: none.
                    type: object
                    additionalProperties:
                      type: string
                  policy:
                    description: Which DNS changes are applied automatically.
                    type: string
                    enum:
                    - create-only
                    - upsert-only
                    - sync
                  ownership:
                    description: "The TXT records that mark DNS records as owned by this cluster. The format is that of the external-dns TXT registry: to take over from external-dns, use the values of its flags."
                    type: object
                    properties:
                      id:
                        description: |-
                          The owner ID (`--txt-owner-id`). It must be unique to the cluster.

                          Default: vaultyard-, followed by the cluster name.
                        type: string
                      prefix:
                        description: The prefix of TXT record names (`--txt-prefix`). It cannot be changed later.
                        type: string
                      suffix:
                        description: >-
                          The suffix of the first label of TXT record names (`--txt-suffix`). It cannot
                          be changed later.
                        type: string
                      wildcardReplacement:
                        description: The replacement for `*` in TXT record names (`--txt-wildcard-replacement`).
                        type: string
                      encryptionKeyFile:
                        description: |-
                          A file with the key that encrypts the TXT records (`--txt-encrypt-aes-key`): 32 bytes, raw or base64.

                          Default: no encryption.
                        type: string
                        pattern: ^/
                  sources:
                    description: |-
                      Other applications' objects to publish DNS records for, as external-dns does.

                      Default: none.
                    type: array
                    items:
                      description: A set of objects to publish DNS records for.
                      type: object
                      required:
                      - kind
                      properties:
                        kind:
                          description: The kind of the objects.
                          type: string
                          enum:
                          - Ingress
                          - Service
                          - HTTPRoute
                        namespaces:
                          description: |-
                            The namespaces of the objects.

                            Default: all.
                          type: array
                          items:
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            maxLength: 253
                x-kubernetes-validations:
                - rule: "!has(self.host) || self.host.endsWith('.') || has(self.zone) && self.zone.endsWith('.') || self.host == (has(self.zone) ? self.zone : 'vault.test') || self.host.endsWith('.' + (has(self.zone) ? self.zone : 'vault.test'))"
                  message: "host must be in zone (default: vault.test)"
              ingress:
                description: "How clients reach the cluster: Vaultyard's proxy and, on Kubernetes, an Ingress or Gateway in front of it. On one machine only `proxy` is used."
                type: object
                properties:
                  proxy:
                    description: >-
                      Vaultyard's own proxy, which sends requests to the leader and holds them during
                      a leader change.
                    type: object
                    properties:
                      maxInFlight:
                        description: >-
                          The maximum number of concurrent requests to the leader. Further requests are
                          queued fairly among clients.
                        type: integer
                        minimum: 1
                        maximum: 60
                      hold:
                        description: |-
                          How long a request can wait while there is no leader. It then fails with status 503.

                          From 1s to 5m.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                      maxHeld:
                        description: >-
                          The maximum number of waiting requests per proxy. Further requests fail
                          immediately with status 503.
                        type: integer
                        minimum: 0
                        maximum: 65536
                      maxHeldBytes:
                        description: |-
                          The maximum memory for the bodies of waiting requests, per proxy.

                          From 1Mi to 4Gi.
                        type: string
                        pattern: ^[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?$
                      trustedProxies:
                        description: Networks of load balancers and proxies whose `X-Forwarded-For` is trusted.
                        type: array
                        items:
                          type: string
                          pattern: ^[0-9a-fA-F.:]+(/[0-9]+)?$
                        x-kubernetes-list-type: set
                      proxyProtocol:
                        description: Expect the PROXY protocol on connections from `trustedProxies`.
                        type: boolean
                      open:
                        description: >-
                          Operations to allow that the proxy blocks by default. Allow one only while you
                          need it.
                        type: array
                        items:
                          type: string
                          enum:
                          - init
                          - unseal
                          - seal
                          - step-down
                          - metrics
                          - raft-join
                          - rekey
                          - generate-root
                        x-kubernetes-list-type: set
                    x-kubernetes-validations:
                    - rule: "!has(self.proxyProtocol) || !self.proxyProtocol || has(self.trustedProxies) && size(self.trustedProxies) > 0"
                      message: "proxyProtocol requires trustedProxies: otherwise every connection is refused"
                  listenAddress:
                    description: |-
                      The address at which the proxy serves other machines, as `IP` (port 8200) or `IP:PORT`. The proxy also keeps its loopback address. `http-01` challenges are served on the same IP address.

                      Default: loopback only.
                    type: string
                    pattern: ^[\]\[0-9a-fA-F.:]+$
                  advertiseAddress:
                    description: |-
                      The IP address at which other machines reach `listenAddress`. It is published in the DNS record of `spec.dns.host`, and added to the proxy's certificate from the private CA.

                      Default: the IP address of listenAddress.
                    type: string
                    pattern: ^[\]\[0-9a-fA-F.:]+$
                  service:
                    description: |-
                      The Service of the proxies on Kubernetes.

                      Default: the type ClusterIP.
                    type: object
                    properties:
                      type:
                        description: >-
                          The type of the Service. Without an Ingress or Gateway, `spec.dns.host` is
                          published with the address of the load balancer, or for a `NodePort` with those of
                          the servers' nodes.
                        type: string
                        enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                      annotations:
                        description: |-
                          Annotations for the Service, such as those that select an internal load balancer or enable its PROXY protocol. They override Vaultyard's annotations with the same key. `external-dns.kubernetes.io/target` sets the addresses to publish.

                          Default: none.
                        type: object
                        additionalProperties:
                          type: string
                      nodePort:
                        description: |-
                          The port on every node that leads to the port 443. Not for the type `ClusterIP`.

                          Default: chosen by Kubernetes.
                        type: integer
                        minimum: 1
                        maximum: 65535
                      externalTrafficPolicy:
                        description: |-
                          Whether a node forwards external traffic to other nodes. Not for the type `ClusterIP`.

                          Default: Cluster.
                        type: string
                        enum:
                        - Cluster
                        - Local
                      loadBalancerClass:
                        description: |-
                          The implementation of the load balancer, such as `service.k8s.aws/nlb`. Only for the type `LoadBalancer`, and immutable while the Service has that type.

                          Default: the default of the Kubernetes cluster.
                        type: string
                      loadBalancerSourceRanges:
                        description: |-
                          The networks that may connect to the load balancer. Only for the type `LoadBalancer`.

                          Default: all networks.
                        type: array
                        items:
                          type: string
                          pattern: ^[0-9a-fA-F.:]+(/[0-9]+)?$
                        x-kubernetes-list-type: set
                    x-kubernetes-validations:
                    - rule: "!has(self.nodePort) || has(self.type) && self.type != 'ClusterIP'"
                      message: nodePort requires the type NodePort or LoadBalancer
                    - rule: "!has(self.externalTrafficPolicy) || has(self.type) && self.type != 'ClusterIP'"
                      message: externalTrafficPolicy requires the type NodePort or LoadBalancer
                    - rule: "!has(self.loadBalancerClass) || has(self.type) && self.type == 'LoadBalancer'"
                      message: loadBalancerClass requires the type LoadBalancer
                    - rule: "!has(self.loadBalancerSourceRanges) || size(self.loadBalancerSourceRanges) == 0 || has(self.type) && self.type == 'LoadBalancer'"
                      message: loadBalancerSourceRanges requires the type LoadBalancer
                  className:
                    description: |-
                      The class of an Ingress in front of the proxy, for `spec.dns.host`.

                      Vaultyard adds the required controller settings (TLS to the proxy, timeouts above `proxy.hold`, no retries) for GKE's `gce` and `gce-internal`, EKS's `alb`, AKS's application routing, `openshift-default`, and classes whose name contains nginx or traefik. Other classes get a plain Ingress: use `annotations` to make the controller connect to the proxy with TLS.

                      List the controller's addresses in `proxy.trustedProxies`, so that the client address it forwards is trusted. For `gce` these are 130.211.0.0/22, 35.191.0.0/16 and the load balancer's own address.

                      Default: no Ingress.
                    type: string
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    maxLength: 253
                  gatewayApi:
                    description: |-
                      A Gateway in front of the proxy, or a route on an existing Gateway, for `spec.dns.host`.

                      Default: no Gateway and no route.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      gatewayClassName:
                        description: >-
                          The class of a Gateway that Vaultyard creates, with a route that verifies the
                          proxy's certificate and one that redirects http to https. For `gke-l7-*`, GKE's
                          own policies are created too. GKE verifies the certificate from 1.35.2 on; older
                          versions accept any certificate.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        maxLength: 253
                      gateway:
                        description: >-
                          An existing Gateway that Vaultyard does not manage. Vaultyard creates only the
                          route. For a GKE Gateway, also set `gce`, even if empty.
                        type: object
                        required:
                        - name
                        properties:
                          name:
                            description: The name of the Gateway.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            maxLength: 253
                          namespace:
                            description: |-
                              The namespace of the Gateway.

                              Default: the namespace of the cluster.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            maxLength: 253
                          listener:
                            description: |-
                              The name of the listener to attach the route to.

                              Default: every listener that accepts the route.
                            type: string
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            maxLength: 253
                  tls:
                    description: The certificate that clients see at the Ingress or Gateway.
                    type: object
                    minProperties: 1
                    maxProperties: 1
                    properties:
                      ownCertificate:
                        description: >-
                          The proxy's certificate, from `spec.certificates.public`. Load balancers in a
                          cloud need minutes to use a renewed certificate, so choose a lifetime of a day or
                          more.
                        type: object
                      secretName:
                        description: >-
                          The certificate in this Secret (type kubernetes.io/tls), in the namespace of
                          the cluster.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        maxLength: 253
                      preSharedCertificates:
                        description: Names of SSL certificates stored in Google Cloud. For GKE classes only.
                        type: array
                        items:
                          type: string
                          pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                          maxLength: 63
                        x-kubernetes-list-type: set
                      passthrough:
                        description: >-
                          Pass TLS through to the proxy. Needs `gatewayApi` and a class that supports it;
                          on GKE the regional and internal ones, from 1.35 on.
                        type: object
                    x-kubernetes-validations:
                    - rule: "!has(self.preSharedCertificates) || size(self.preSharedCertificates) > 0"
                      message: preSharedCertificates must not be empty
                  gce:
                    description: |-
                      Google Cloud load balancer settings, for the classes `gce` and `gce-internal` and for GKE Gateways.

                      Default: Google's defaults.
                    type: object
                    properties:
                      staticIpName:
                        description: |-
                          The name of a reserved IP address: global for `gce` and the global Gateway classes, otherwise regional.

                          Default: an ephemeral address.
                        type: string
                        pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                        maxLength: 63
                      sslPolicy:
                        description: |-
                          The name of an SSL policy, which limits the TLS versions and ciphers that clients may use.

                          Default: Google's default policy.
                        type: string
                        pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                        maxLength: 63
                      securityPolicy:
                        description: |-
                          The name of a Cloud Armor security policy, which filters requests. Not supported with `gce-internal`.

                          Default: none: all requests are allowed.
                        type: string
                        pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                        maxLength: 63
                      connectionDraining:
                        description: |-
                          How long in-flight requests have to finish when their proxy is removed. Rounded down to whole seconds.

                          Default: the longest a request can take: proxy.hold plus 90s.

                          From 0s to 1h.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                  annotations:
                    description: |-
                      Annotations to add to the Ingress or Gateway. They override Vaultyard's annotations with the same key.

                      Default: none.
                    type: object
                    additionalProperties:
                      type: string
                x-kubernetes-validations:
                - rule: "!has(self.className) || !has(self.gatewayApi)"
                  message: className and gatewayApi are mutually exclusive
                - rule: >-
                    has(self.className) || has(self.gatewayApi) || !has(self.tls) && !has(self.gce)
                    && !has(self.annotations)
                  message: tls, gce and annotations require className or gatewayApi
                - rule: "!has(self.gce) || (has(self.className) ? self.className in ['gce', 'gce-internal'] : !has(self.gatewayApi) || has(self.gatewayApi.gateway) || self.gatewayApi.gatewayClassName.startsWith('gke-l7-'))"
                  message: "gce requires a GKE class: gce, gce-internal or gke-l7-*"
                - rule: "!has(self.tls) || !has(self.tls.passthrough) || has(self.gatewayApi)"
                  message: tls.passthrough requires gatewayApi
                - rule: "!has(self.gatewayApi) || !has(self.gatewayApi.gateway) || !has(self.annotations)"
                  message: annotations cannot be set for a Gateway that Vaultyard does not manage
                - rule: "!has(self.annotations) || !('kubernetes.io/ingress.class' in self.annotations)"
                  message: "the annotation kubernetes.io/ingress.class is set by Vaultyard: use className"
                - rule: "!has(self.tls) || !has(self.tls.secretName) || !has(self.gatewayApi) || !has(self.gatewayApi.gateway)"
                  message: tls.secretName cannot be set for a Gateway that Vaultyard does not manage
                - rule: "!has(self.tls) || !has(self.tls.preSharedCertificates) || (has(self.className) ? self.className in ['gce', 'gce-internal'] : has(self.gatewayApi) && has(self.gatewayApi.gatewayClassName) && self.gatewayApi.gatewayClassName.startsWith('gke-l7-'))"
                  message: "tls.preSharedCertificates requires a GKE class: gce, gce-internal or gke-l7-*"
                - rule: "!has(self.tls) || !has(self.tls.passthrough) || !has(self.gatewayApi) || !has(self.gatewayApi.gatewayClassName) || !self.gatewayApi.gatewayClassName.startsWith('gke-l7-global-') && !self.gatewayApi.gatewayClassName.startsWith('gke-l7-gxlb')"
                  message: >-
                    tls.passthrough cannot be used with Google's global load balancers, which
                    terminate TLS
                - rule: "!has(self.tls) || !has(self.tls.passthrough) || !has(self.gce) || !has(self.gce.sslPolicy)"
                  message: "gce.sslPolicy cannot be used with tls.passthrough: the load balancer does not terminate TLS"
                - rule: "!has(self.gce) || !has(self.className) || self.className != 'gce-internal' || !has(self.gce.sslPolicy) && !has(self.gce.securityPolicy)"
                  message: gce.sslPolicy and gce.securityPolicy cannot be used with gce-internal
                - rule: "!has(self.gce) || !has(self.gatewayApi) || !has(self.gatewayApi.gateway) || !has(self.gce.staticIpName) && !has(self.gce.sslPolicy)"
                  message: >-
                    gce.staticIpName and gce.sslPolicy cannot be set for a Gateway that Vaultyard
                    does not manage
                - rule: "!has(self.proxy) || !has(self.proxy.proxyProtocol) || !self.proxy.proxyProtocol || (has(self.className) ? !(self.className in ['gce', 'gce-internal']) : !has(self.gatewayApi) || !has(self.gatewayApi.gatewayClassName) || !self.gatewayApi.gatewayClassName.startsWith('gke-l7-'))"
                  message: "proxy.proxyProtocol cannot be used with a GKE class: the client address is sent in a header"
              monitoring:
                description: >-
                  Monitoring on Kubernetes. Nothing is created by default. On one machine only
                  `runbookUrl` applies; `vaultyard render --monitoring` prints the files for
                  Prometheus and Grafana.
                type: object
                properties:
                  podMonitoring:
                    description: |-
                      Metrics are collected by Google Cloud Managed Service for Prometheus.

                      Default: no PodMonitoring.
                    type: object
                  podMonitor:
                    description: |-
                      Metrics are collected by a Prometheus that prometheus-operator manages.

                      Default: no PodMonitor.
                    type: object
                    properties:
                      labels:
                        description: |-
                          Labels that your Prometheus selects monitors and rules by. For the usual Helm chart: `release: NAME`.

                          Default: none.
                        type: object
                        additionalProperties:
                          type: string
                      namespace:
                        description: |-
                          The namespace of Prometheus. Only pods there can read the metrics.

                          Default: any: every pod can read the metrics.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        maxLength: 253
                  prometheus:
                    description: |-
                      Metrics are collected by a Prometheus that is configured with files. NetworkPolicies admit it, and `vaultyard render --monitoring` prints the files.

                      Default: none.
                    type: object
                    properties:
                      namespace:
                        description: |-
                          The namespace of Prometheus. Only pods there can read the metrics.

                          Default: any: every pod can read the metrics.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        maxLength: 253
                  alerts:
                    description: "Create alert rules: sealed server, no leader, expiring certificate and more. Needs podMonitoring or podMonitor."
                    type: boolean
                  dashboard:
                    description: "Create a Grafana dashboard: a ConfigMap with the label `grafana_dashboard`, which Grafana's sidecar finds."
                    type: boolean
                  runbookUrl:
                    description: |-
                      The URL of your copy of `docs/monitoring.md`. Each alert's `runbook_url` links to its section there.

                      Default: the relative link docs/monitoring.md.
                    type: string
                    pattern: ^https://[^/]+
                x-kubernetes-validations:
                - rule: "!has(self.podMonitoring) || !has(self.podMonitor)"
                  message: podMonitoring and podMonitor are mutually exclusive
                - rule: "!has(self.alerts) || !self.alerts || has(self.podMonitoring) || has(self.podMonitor)"
                  message: alerts require podMonitoring or podMonitor
                - rule: "!has(self.prometheus) || !(has(self.podMonitoring) || has(self.podMonitor))"
                  message: prometheus cannot be combined with podMonitoring or podMonitor
              kubernetes:
                description: >-
                  Settings for all objects and pods on Kubernetes, named as in a pod. Ignored on
                  one machine.
                type: object
                properties:
                  platform:
                    description: |-
                      The Kubernetes distribution. With `openshift`, pods name no user or group, so that `restricted-v2` can assign them. `up` detects this for a new cluster; `render` cannot.

                      Default: detected when the cluster is created.
                    type: string
                    enum:
                    - standard
                    - openshift
                  imagePullSecrets:
                    description: |-
                      Secrets with credentials for the image registries. They must exist in both namespaces of the cluster.

                      Default: none.
                    type: array
                    items:
                      description: A Secret of the type kubernetes.io/dockerconfigjson.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: The name of the Secret.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          maxLength: 253
                  commonLabels:
                    description: |-
                      Labels for every object and pod, except volumes. They do not replace Vaultyard's own labels. Secrets keep the labels that they were created with.

                      Default: none.
                    type: object
                    additionalProperties:
                      type: string
                  commonAnnotations:
                    description: |-
                      Annotations for every object and pod, except volumes and the Secrets of keys and certificates.

                      Default: none.
                    type: object
                    additionalProperties:
                      type: string
                  servers:
                    description: Where the servers' pods run, and their labels and annotations.
                    type: object
                    properties:
                      nodeSelector:
                        description: |-
                          Labels that a node must have.

                          Default: any Linux node.
                        type: object
                        additionalProperties:
                          type: string
                      tolerations:
                        description: |-
                          Node taints that these pods tolerate.

                          Default: none.
                        type: array
                        items:
                          description: Which taints are tolerated.
                          type: object
                          properties:
                            key:
                              description: >-
                                The key of the taint. When empty, and with the operator Exists, all taints are
                                tolerated.
                              type: string
                            operator:
                              description: How the value is compared.
                              type: string
                              enum:
                              - Equal
                              - Exists
                            value:
                              description: The taint value to match.
                              type: string
                            effect:
                              description: The effect of the taint. When empty, all effects are tolerated.
                              type: string
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                            tolerationSeconds:
                              description: "How many seconds a pod stays on a node that gets a taint with the effect NoExecute. Default: forever."
                              type: integer
                              minimum: 0
                              maximum: 31536000
                      priorityClassName:
                        description: |-
                          The PriorityClass of these pods. It must exist.

                          Default: the default PriorityClass.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        maxLength: 253
                      podLabels:
                        description: |-
                          Labels for these pods only. They do not replace Vaultyard's own labels or `commonLabels`.

                          Default: none.
                        type: object
                        additionalProperties:
                          type: string
                      podAnnotations:
                        description: |-
                          Annotations for these pods only. They do not replace Vaultyard's own annotations.

                          Default: none.
                        type: object
                        additionalProperties:
                          type: string
                  services:
                    description: Where the pods of proxies and controllers run, and their labels and annotations.
                    type: object
                    properties:
                      nodeSelector:
                        description: |-
                          Labels that a node must have.

                          Default: any Linux node.
                        type: object
                        additionalProperties:
                          type: string
                      tolerations:
                        description: |-
                          Node taints that these pods tolerate.

                          Default: none.
                        type: array
                        items:
                          description: Which taints are tolerated.
                          type: object
                          properties:
                            key:
                              description: >-
                                The key of the taint. When empty, and with the operator Exists, all taints are
                                tolerated.
                              type: string
                            operator:
                              description: How the value is compared.
                              type: string
                              enum:
                              - Equal
                              - Exists
                            value:
                              description: The taint value to match.
                              type: string
                            effect:
                              description: The effect of the taint. When empty, all effects are tolerated.
                              type: string
                              enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                            tolerationSeconds:
                              description: "How many seconds a pod stays on a node that gets a taint with the effect NoExecute. Default: forever."
                              type: integer
                              minimum: 0
                              maximum: 31536000
                      priorityClassName:
                        description: |-
                          The PriorityClass of these pods. It must exist.

                          Default: the default PriorityClass.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        maxLength: 253
                      podLabels:
                        description: |-
                          Labels for these pods only. They do not replace Vaultyard's own labels or `commonLabels`.

                          Default: none.
                        type: object
                        additionalProperties:
                          type: string
                      podAnnotations:
                        description: |-
                          Annotations for these pods only. They do not replace Vaultyard's own annotations.

                          Default: none.
                        type: object
                        additionalProperties:
                          type: string
                  egress:
                    description: |-
                      Further destinations that the servers can reach, as in a NetworkPolicy: databases, directories, webhooks.

                      Default: none.
                    type: array
                    items:
                      description: An egress rule, as in a NetworkPolicy.
                      type: object
                      properties:
                        to:
                          description: |-
                            The allowed destinations.

                            Default: all.
                          type: array
                          items:
                            description: "A destination: an IP block or a set of pods."
                            type: object
                            properties:
                              ipBlock:
                                description: |-
                                  A range of IP addresses.

                                  Default: none.
                                type: object
                                required:
                                - cidr
                                properties:
                                  cidr:
                                    description: The CIDR range.
                                    type: string
                                    pattern: ^[0-9a-fA-F.:]+(/[0-9]+)?$
                                  except:
                                    description: |-
                                      Ranges within `cidr` to exclude.

                                      Default: none.
                                    type: array
                                    items:
                                      type: string
                                      pattern: ^[0-9a-fA-F.:]+(/[0-9]+)?$
                              namespaceSelector:
                                description: |-
                                  The namespaces of the pods.

                                  Default: the servers' namespace.
                                type: object
                                properties:
                                  matchLabels:
                                    description: |-
                                      The labels to match. An empty selector matches everything.

                                      Default: none.
                                    type: object
                                    additionalProperties:
                                      type: string
                              podSelector:
                                description: |-
                                  The pods in those namespaces.

                                  Default: all.
                                type: object
                                properties:
                                  matchLabels:
                                    description: |-
                                      The labels to match. An empty selector matches everything.

                                      Default: none.
                                    type: object
                                    additionalProperties:
                                      type: string
                        ports:
                          description: |-
                            The destination ports. For a Service, use the target port of its pods.

                            Default: all.
                          type: array
                          items:
                            description: A port or port range.
                            type: object
                            required:
                            - port
                            properties:
                              protocol:
                                description: The transport protocol.
                                type: string
                                enum:
                                - TCP
                                - UDP
                                - SCTP
                              port:
                                description: The port, or the first port of a range.
                                type: integer
                                minimum: 1
                                maximum: 65535
                              endPort:
                                description: The last port of the range.
                                type: integer
                                minimum: 1
                                maximum: 65535
              settings:
                description: >-
                  Files or directories with `VaultSettings` documents (policies, auth methods,
                  secrets engines), relative to this file. `up`, `plan` and `apply` include them.
                type: array
                items:
                  type: string
                  pattern: ^[^~]
              settingsOverlay:
                description: |-
                  A file with a JSON merge patch for the settings, relative to this file. An environment's overlay usually sets it, and the path is then still relative to the base file.

                  Default: none.
                type: string
                pattern: ^[^~]
              settingsSecrets:
                description: |-
                  The only secrets that settings can refer to, by the name used in `$(secret NAME)`.

                  Default: none.
                type: object
                additionalProperties:
                  description: Where the value of a secret is stored.
                  type: object
                  minProperties: 1
                  maxProperties: 1
                  properties:
                    file:
                      description: >-
                        A file on the machine that runs the command. On Kubernetes, the cluster cannot
                        read it to revert drift, to apply a `VaultSettings` object or to send audit
                        entries.
                      type: string
                      pattern: ^/
                    secretKeyRef:
                      description: An entry of a Secret in the cluster's namespace.
                      type: object
                      required:
                      - name
                      - key
                      properties:
                        name:
                          description: The name of the Secret.
                          type: string
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          maxLength: 253
                        key:
                          description: The key of the entry.
                          type: string
                          maxLength: 255
              images:
                description: Where images come from, and which checks they must pass.
                type: object
                properties:
                  mirror:
                    description: |-
                      Your own registry and a path in it. `up` and `upgrade` copy the cluster's images there, and the cluster pulls only from it. Ignored on one machine.

                      Default: images are pulled from their original registries.
                    type: string
                    pattern: ^[A-Za-z0-9.\[\]:-]+/[a-z0-9._/-]+$
                    maxLength: 200
                  policy:
                    description: |-
                      The policy that images must meet. `up`, `upgrade` and `vaultyard images check` enforce it.

                      Default: all images are allowed.
                    type: object
                    properties:
                      maximumFixableSeverity:
                        description: >-
                          The highest severity allowed for a vulnerability that has a fix. Unrated
                          vulnerabilities count as `high`.
                        type: string
                        enum:
                        - negligible
                        - low
                        - medium
                        - high
                        - critical
                      maximumUnfixableSeverity:
                        description: The highest severity allowed for a vulnerability that has no fix.
                        type: string
                        enum:
                        - negligible
                        - low
                        - medium
                        - high
                        - critical
                      gracePeriod:
                        description: |-
                          How long a vulnerability is tolerated after its publication.

                          From 0s to 8760h.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                      allowed:
                        description: |-
                          Temporarily allowed vulnerabilities.

                          Default: none.
                        type: array
                        items:
                          description: A temporarily allowed vulnerability.
                          type: object
                          required:
                          - id
                          - owner
                          - reason
                          - expires
                          properties:
                            id:
                              description: The vulnerability ID, such as CVE-2026-1234.
                              type: string
                              maxLength: 255
                            owner:
                              description: The person or team responsible for the exception.
                              type: string
                              maxLength: 255
                            reason:
                              description: The reason for the exception.
                              type: string
                              maxLength: 255
                            expires:
                              description: The last day on which it is allowed (UTC).
                              type: string
                              pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                      maximumAdvisoryAge:
                        description: |-
                          The maximum age of the advisory data that images are checked against.

                          From 1h to 8760h.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                      maximumImageAge:
                        description: |-
                          The maximum age of an image.

                          Default: any age.

                          From 24h to 87600h.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                      signatureKeys:
                        description: |-
                          Files with public keys (PEM). An image must have a `cosign sign --key` signature from one of them.

                          Default: images need no signature.
                        type: array
                        items:
                          type: string
                          pattern: ^/
                      vex:
                        description: |-
                          Files with OpenVEX documents, which state the vulnerabilities that do not affect an image.

                          Default: none.
                        type: array
                        items:
                          type: string
                          pattern: ^/
                      incompleteScan:
                        description: |-
                          What happens to an image in Google Artifact Registry if its scan by Container Analysis has failed, is unfinished or cannot be read.

                          Default: warn.
                        type: string
                        enum:
                        - warn
                        - refuse
                      scanTimeout:
                        description: |-
                          How long commands wait for Container Analysis to finish scanning an image.

                          Default: 5m.

                          From 0s to 1h.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                      builtInAdvisories:
                        description: |-
                          What happens if the server has a vulnerability that is in Vaultyard's version table, but not yet in OSV.

                          Default: enforce if maximumFixableSeverity is below medium, otherwise warn.
                        type: string
                        enum:
                        - warn
                        - enforce
                  watch:
                    description: |-
                      Periodic checks of the running images against new advisories, using `policy` or its defaults. A controller reports the result in the `ImagesAllowed` condition and stops nothing. Ignored on one machine, where `policy` is enough.

                      Default: images are checked only before they run.
                    type: object
                    properties:
                      interval:
                        description: |-
                          How often advisories are fetched.

                          From 5s to 168h.
                        type: string
                        pattern: ^([0-9]+(h|m|s|ms))+$
                      advisories:
                        description: |-
                          The URL of a file written by `vaultyard images advisories export`.

                          Default: advisories are fetched from OSV and CISA.
                        type: string
                        pattern: ^https://[^/]+
                      plainHttp:
                        description: Whether the image registry uses HTTP without TLS.
                        type: boolean
          status:
            type: object
            nullable: true
            x-kubernetes-preserve-unknown-fields: true
            properties:
              name:
                type: string
                nullable: true
                description: The cluster's name.
              target:
                type: string
                nullable: true
                description: The target that the cluster runs on. Always `kubernetes`.
              phase:
                type: string
                nullable: true
                description: "The cluster's phase: Pending, Initialising, Ready, Degraded, Upgrading or Failed."
              reason:
                type: string
                nullable: true
                description: Why the cluster is not Ready, or a summary of its state.
              address:
                type: string
                nullable: true
                description: The URL that clients connect to.
              servers:
                type: array
                nullable: true
                items:
                  type: object
                  nullable: true
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      nullable: true
                      description: The server's name, which is also the name of its pod.
                    zone:
                      type: string
                      nullable: true
                      description: The server's zone, if known.
                    address:
                      type: string
                      nullable: true
                      description: The URL of the server's API.
                    version:
                      type: string
                      nullable: true
                      description: The version that the server reports.
                    initialized:
                      type: boolean
                      nullable: true
                      description: Whether the server is initialised.
                    sealed:
                      type: boolean
                      nullable: true
                      description: Whether the server is sealed.
                    role:
                      type: string
                      nullable: true
                      description: "The server's role: leader, standby or none."
                    voter:
                      type: boolean
                      nullable: true
                      description: Whether the server is a Raft voter.
                    appliedIndex:
                      type: integer
                      nullable: true
                      description: The highest Raft index that the server has applied. It can be two minutes old.
                    lastIndex:
                      type: integer
                      nullable: true
                      description: >-
                        The highest index in the server's Raft log. It can be two minutes old while
                        there is a leader.
                    damaged:
                      type: boolean
                      nullable: true
                      description: Whether the server cannot start because its storage is damaged.
                    available:
                      type: boolean
                      nullable: true
                      description: >-
                        Whether the server counts towards quorum or, for the leader, whether reads
                        through it succeed.
                    certificate:
                      type: object
                      nullable: true
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        serial:
                          type: string
                          nullable: true
                          description: The serial number, in hexadecimal.
                        notAfter:
                          type: string
                          nullable: true
                          description: The expiry time.
                      description: The TLS certificate that the server presents.
                    image:
                      type: string
                      nullable: true
                      description: The server's container image.
                    lastEnd:
                      type: object
                      nullable: true
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        at:
                          type: string
                          nullable: true
                          description: When the process terminated.
                        reason:
                          type: string
                          nullable: true
                          description: Why the process terminated.
                      description: The last unplanned termination of the server process.
                    storage:
                      type: object
                      nullable: true
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        sizeBytes:
                          type: integer
                          nullable: true
                          description: The disk space of its Raft databases.
                        reclaimableBytes:
                          type: integer
                          nullable: true
                          description: The part of that size that holds no data.
                        leases:
                          type: integer
                          nullable: true
                          description: The cluster's leases, including those of tokens. Only the leader reports them.
                        tokens:
                          type: integer
                          nullable: true
                          description: >-
                            The cluster's service tokens, counted every ten minutes. Only the leader
                            reports them.
                      description: How much the server stores. It can be two minutes old.
                    why:
                      type: array
                      nullable: true
                      items:
                        type: string
                        nullable: true
                      description: The server's health issues. Empty if it is healthy.
                description: The servers, by ordinal.
              controllers:
                type: array
                nullable: true
                items:
                  type: object
                  nullable: true
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      nullable: true
                      description: The name of the control loop.
                    ready:
                      type: boolean
                      nullable: true
                      description: Whether its last reconciliation succeeded.
                    lastSuccess:
                      type: string
                      nullable: true
                      description: The time of its last success. It can be two minutes old.
                    lastError:
                      type: string
                      nullable: true
                      description: Its last error, if that is more recent than its last success.
                description: The control loops and their health.
              conditions:
                type: array
                nullable: true
                items:
                  type: object
                  nullable: true
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    type:
                      type: string
                      nullable: true
                      description: The condition type, such as Ready or RolledOut.
                    status:
                      type: string
                      nullable: true
                      description: "Whether the condition holds: True or False."
                    reason:
                      type: string
                      nullable: true
                      description: A machine-readable reason, in CamelCase.
                    message:
                      type: string
                      nullable: true
                      description: A human-readable explanation.
                    remedy:
                      type: object
                      nullable: true
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        action:
                          type: string
                          nullable: true
                          description: The machine-readable name of the action.
                        text:
                          type: string
                          nullable: true
                          description: A human-readable instruction.
                        command:
                          type: string
                          nullable: true
                          description: The command, without the options that select the cluster.
                      description: What an operator can do, if that is one known action.
                    lastTransitionTime:
                      type: string
                      nullable: true
                      description: When the condition's status last changed.
                description: The latest observations of the cluster's state.
              observedGeneration:
                type: integer
                nullable: true
                description: The `metadata.generation` that this status describes.
              frozen:
                type: object
                nullable: true
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  why:
                    type: string
                    nullable: true
                    description: Why the rollout is frozen.
                  resumed:
                    type: string
                    nullable: true
                    description: >-
                      The value of the annotation vaultyard.dev/rollout-resumed when the rollout
                      froze.
                description: >-
                  Set while a rollout is frozen. It continues when the spec changes or a user
                  resumes it.
              standing:
                type: integer
                nullable: true
                description: >-
                  The current number of servers. It differs from `spec.servers.replicas` during
                  scaling.
              coming:
                type: string
                nullable: true
                description: The name of the server that is joining the cluster.
              leaving:
                type: object
                nullable: true
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  server:
                    type: string
                    nullable: true
                    description: The server's name.
                  generation:
                    type: integer
                    nullable: true
                    description: >-
                      The generation that removed the server. The removal applies to no other
                      generation.
                description: The server that is being removed from the cluster.
              versionChange:
                type: object
                nullable: true
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  from:
                    type: array
                    nullable: true
                    items:
                      type: string
                      nullable: true
                    description: The previous versions.
                  towards:
                    type: string
                    nullable: true
                    description: The target version.
                  snapshot:
                    type: string
                    nullable: true
                    description: The snapshot taken before the change, as SERVER/NAME.
                  withoutSnapshot:
                    type: boolean
                    nullable: true
                    description: True if the user chose to skip the snapshot.
                  taken:
                    type: string
                    nullable: true
                    description: When the snapshot was taken or skipped.
                  led:
                    type: boolean
                    nullable: true
                    description: >-
                      Whether a server of the target version may have been the leader. If so, a
                      rollback requires the snapshot.
                description: The current or most recent change of the servers' version.
              snapshotAsked:
                type: string
                nullable: true
                description: "The pending request for a snapshot before a version change: its time, optionally followed by a snapshot to reuse."
              operation:
                type: object
                nullable: true
                x-kubernetes-preserve-unknown-fields: true
                properties:
                  asked:
                    type: string
                    nullable: true
                    description: The time of the request, which also identifies it.
                  phase:
                    type: string
                    nullable: true
                    description: "The operation's phase: Running, Failed or Succeeded."
                  server:
                    type: string
                    nullable: true
                    description: The server whose unsealer runs the operation.
                  message:
                    type: string
                    nullable: true
                    description: The error, if the operation failed.
                  result:
                    type: object
                    nullable: true
                    x-kubernetes-preserve-unknown-fields: true
                    description: The result. Its fields depend on the operation.
                description: >-
                  The progress of the last one-off operation, such as a snapshot, restore or
                  rekey.
              snapshots:
                type: array
                nullable: true
                items:
                  type: object
                  nullable: true
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      nullable: true
                      description: The snapshot's name.
                    bytes:
                      type: integer
                      nullable: true
                      description: The size in bytes.
                    fault:
                      type: string
                      nullable: true
                      description: The error, if the snapshot's header cannot be read.
                    taken:
                      type: string
                      nullable: true
                      description: When the snapshot was taken.
                    server:
                      type: string
                      nullable: true
                      description: The server that the snapshot was taken from.
                    version:
                      type: string
                      nullable: true
                      description: That server's version.
                    scheduled:
                      type: boolean
                      nullable: true
                      description: Whether the snapshot was taken on a schedule, not on request.
                    proven:
                      type: string
                      nullable: true
                      description: The time of the last successful restore test.
                    bucket:
                      type: string
                      nullable: true
                      description: The bucket that stores the snapshot. Absent if it is on a volume.
                description: The newest snapshots, oldest first.
              names:
                type: array
                nullable: true
                items:
                  type: object
                  nullable: true
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      nullable: true
                      description: The DNS name.
                    ttl:
                      type: integer
                      nullable: true
                      description: The TTL in seconds.
                    type:
                      type: string
                      nullable: true
                      description: The record type, such as A or CNAME.
                    value:
                      type: string
                      nullable: true
                      description: The record's value.
                    published:
                      type: object
                      nullable: true
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        owner:
                          type: string
                          nullable: true
                          description: The owner, according to the ownership record.
                        servers:
                          type: array
                          nullable: true
                          items:
                            type: object
                            nullable: true
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              server:
                                type: string
                                nullable: true
                                description: The name server.
                              values:
                                type: array
                                nullable: true
                                items:
                                  type: string
                                  nullable: true
                                description: The values that the name server returned.
                              error:
                                type: string
                                nullable: true
                                description: The error, if the query failed.
                          description: The answer of each authoritative name server.
                        error:
                          type: string
                          nullable: true
                          description: Why the record is not in the desired state.
                      description: The state of the record in the provider's zone.
                description: The records at the DNS provider. Absent until the zone has been read once.
            description: The observed state of the cluster. Written by Vaultyard's controllers.
