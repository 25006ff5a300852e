# The HTTP API and its Service, for the overlays http and http-tls.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - service.yaml
patches:
  # Appended, because a variable can refer only to earlier ones.
  - target: { kind: StatefulSet, name: capstan }
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: CAPSTAN_HTTP_API, value: "true" }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: CAPSTAN_HTTP_ALLOWED_HOSTS
          value: capstan-http,capstan-http.$(NAMESPACE),capstan-http.$(NAMESPACE).svc,capstan-http.$(NAMESPACE).svc.cluster.local
  - target: { kind: NetworkPolicy, name: capstan }
    patch: |-
      - { op: test, path: /spec/ingress/1/ports/0/port, value: 7400 }
      - { op: add, path: /spec/ingress/1/ports/-, value: { port: 7600 } }
