# Three nodes: kubectl apply -k deploy/kubernetes/base
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/name: capstan
    includeSelectors: true
    includeTemplates: true
resources:
  - service.yaml
  - nodes.yaml
  - disruption.yaml
  - network-policy.yaml
# Drain nodes before you lower this number: see docs/operations/kubernetes.md.
replicas:
  - { name: capstan, count: 3 }
# Set this to the location where you pushed the image built by deploy/docker/build.
images:
  - name: capstan
    newName: capstan
    newTag: 0.1.0-SNAPSHOT
