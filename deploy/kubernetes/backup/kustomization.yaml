# Nightly backups of the base deployment: kubectl apply -k deploy/kubernetes/backup
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - cron-job.yaml
# Use the same image as the nodes.
images:
  - name: capstan
    newName: capstan
    newTag: 0.1.0-SNAPSHOT
