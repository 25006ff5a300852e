# Nightly backups of the tls deployment: kubectl apply -k deploy/kubernetes/backup-tls
#
# The job needs the Secret capstan-backup-tls (common name backup) and a user:
# kubectl exec capstan-0 -- kv user set backup --backup
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../backup
patches:
  - path: cron-job.yaml
