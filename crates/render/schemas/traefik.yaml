# The fields of Traefik's ServersTransport that Vaultyard sets, written from Traefik's reference documentation.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: serverstransports.traefik.io}
spec:
  group: traefik.io
  scope: Namespaced
  names: {kind: ServersTransport, plural: serverstransports}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              serverName: {type: string}
              rootCAs:
                type: array
                items: {type: object, properties: {configMap: {type: string}}}
