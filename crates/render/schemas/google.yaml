# Schemas of the Google kinds that Vaultyard renders, with the limits that Google documents. They are not installed
# anywhere: tests apply them to an API server so that it rejects what Google would reject.
#
# Sources: the Go types of kubernetes/ingress-gce (BackendConfig v1, FrontendConfig v1beta1) and of
# GoogleCloudPlatform/gke-gateway-api and prometheus-engine, and the limits of the Compute Engine API for
# backend services and health checks. Unused fields are omitted, so that a misspelt field is rejected as
# unknown.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backendconfigs.cloud.google.com
spec:
  group: cloud.google.com
  scope: Namespaced
  names:
    kind: BackendConfig
    plural: backendconfigs
    singular: backendconfig
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              timeoutSec:
                type: integer
                minimum: 1
                maximum: 86400
              connectionDraining:
                type: object
                properties:
                  drainingTimeoutSec:
                    type: integer
                    minimum: 0
                    maximum: 3600
              healthCheck:
                type: object
                properties:
                  checkIntervalSec:
                    type: integer
                    minimum: 1
                    maximum: 300
                  timeoutSec:
                    type: integer
                    minimum: 1
                    maximum: 300
                  healthyThreshold:
                    type: integer
                    minimum: 1
                    maximum: 10
                  unhealthyThreshold:
                    type: integer
                    minimum: 1
                    maximum: 10
                  type:
                    type: string
                    enum:
                    - HTTP
                    - HTTPS
                    - HTTP2
                  port:
                    type: integer
                    minimum: 1
                    maximum: 65535
                  requestPath:
                    type: string
                    pattern: ^/
                    maxLength: 2048
                required:
                - checkIntervalSec
                - timeoutSec
                x-kubernetes-validations:
                - rule: self.timeoutSec <= self.checkIntervalSec
                  message: a probe must answer within its interval
              securityPolicy:
                type: object
                properties:
                  name:
                    type: string
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                    maxLength: 63
                required:
                - name
        required:
        - spec
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: frontendconfigs.networking.gke.io
spec:
  group: networking.gke.io
  scope: Namespaced
  names:
    kind: FrontendConfig
    plural: frontendconfigs
    singular: frontendconfig
  versions:
  - name: v1beta1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              sslPolicy:
                type: string
                pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                maxLength: 63
              redirectToHttps:
                type: object
                properties:
                  enabled:
                    type: boolean
                  responseCodeName:
                    type: string
                    enum:
                    - MOVED_PERMANENTLY_DEFAULT
                    - FOUND
                    - TEMPORARY_REDIRECT
                    - PERMANENT_REDIRECT
                required:
                - enabled
        required:
        - spec
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: healthcheckpolicies.networking.gke.io
spec:
  group: networking.gke.io
  scope: Namespaced
  names:
    kind: HealthCheckPolicy
    plural: healthcheckpolicies
    singular: healthcheckpolicy
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              default:
                type: object
                properties:
                  checkIntervalSec:
                    type: integer
                    minimum: 1
                    maximum: 300
                  timeoutSec:
                    type: integer
                    minimum: 1
                    maximum: 300
                  healthyThreshold:
                    type: integer
                    minimum: 1
                    maximum: 10
                  unhealthyThreshold:
                    type: integer
                    minimum: 1
                    maximum: 10
                  config:
                    type: object
                    properties:
                      type:
                        type: string
                        enum:
                        - HTTPS
                      httpsHealthCheck:
                        type: object
                        properties:
                          portSpecification:
                            type: string
                            enum:
                            - USE_FIXED_PORT
                            - USE_NAMED_PORT
                            - USE_SERVING_PORT
                          port:
                            type: integer
                            minimum: 1
                            maximum: 65535
                          requestPath:
                            type: string
                            pattern: ^/
                            maxLength: 2048
                        x-kubernetes-validations:
                        - rule: has(self.port) == (has(self.portSpecification) && self.portSpecification == 'USE_FIXED_PORT')
                          message: a port goes with USE_FIXED_PORT, and only with it
                    required:
                    - type
                    - httpsHealthCheck
                required:
                - checkIntervalSec
                - timeoutSec
                x-kubernetes-validations:
                - rule: self.timeoutSec <= self.checkIntervalSec
                  message: a probe must answer within its interval
              targetRef:
                type: object
                properties:
                  group:
                    type: string
                  kind:
                    type: string
                    minLength: 1
                  name:
                    type: string
                    minLength: 1
                required:
                - group
                - kind
                - name
            required:
            - targetRef
        required:
        - spec
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gcpbackendpolicies.networking.gke.io
spec:
  group: networking.gke.io
  scope: Namespaced
  names:
    kind: GCPBackendPolicy
    plural: gcpbackendpolicies
    singular: gcpbackendpolicy
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              default:
                type: object
                properties:
                  timeoutSec:
                    type: integer
                    minimum: 1
                    maximum: 2147483647
                  connectionDraining:
                    type: object
                    properties:
                      drainingTimeoutSec:
                        type: integer
                        minimum: 0
                        maximum: 3600
                  securityPolicy:
                    type: string
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                    maxLength: 63
              targetRef:
                type: object
                properties:
                  group:
                    type: string
                  kind:
                    type: string
                    minLength: 1
                  name:
                    type: string
                    minLength: 1
                required:
                - group
                - kind
                - name
            required:
            - targetRef
        required:
        - spec
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gcpgatewaypolicies.networking.gke.io
spec:
  group: networking.gke.io
  scope: Namespaced
  names:
    kind: GCPGatewayPolicy
    plural: gcpgatewaypolicies
    singular: gcpgatewaypolicy
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              default:
                type: object
                properties:
                  sslPolicy:
                    type: string
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                    maxLength: 63
              targetRef:
                type: object
                properties:
                  group:
                    type: string
                  kind:
                    type: string
                    minLength: 1
                  name:
                    type: string
                    minLength: 1
                required:
                - group
                - kind
                - name
            required:
            - targetRef
        required:
        - spec
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: podmonitorings.monitoring.googleapis.com
spec:
  group: monitoring.googleapis.com
  scope: Namespaced
  names:
    kind: PodMonitoring
    plural: podmonitorings
    singular: podmonitoring
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              selector:
                type: object
                properties:
                  matchLabels:
                    type: object
                    additionalProperties:
                      type: string
              endpoints:
                type: array
                minItems: 1
                items:
                  type: object
                  properties:
                    port:
                      x-kubernetes-int-or-string: true
                    path:
                      type: string
                    interval:
                      type: string
                      pattern: ^[0-9]+(ms|s|m|h)$
                  required:
                  - port
            required:
            - selector
            - endpoints
        required:
        - spec
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rules.monitoring.googleapis.com
spec:
  group: monitoring.googleapis.com
  scope: Namespaced
  names:
    kind: Rules
    plural: rules
    singular: rules
    listKind: RulesList
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              groups:
                type: array
                items:
                  type: object
                  properties:
                    name:
                      type: string
                    interval:
                      type: string
                      pattern: ^[0-9]+(ms|s|m|h)$
                    rules:
                      type: array
                      items:
                        type: object
                        properties:
                          alert:
                            type: string
                          expr:
                            type: string
                            minLength: 1
                          for:
                            type: string
                            pattern: ^[0-9]+(ms|s|m|h)$
                          labels:
                            type: object
                            additionalProperties:
                              type: string
                            not:
                              required:
                              - namespace
                          annotations:
                            type: object
                            additionalProperties:
                              type: string
                        required:
                        - expr
                  required:
                  - name
                  - interval
                  - rules
            required:
            - groups
        required:
        - spec
