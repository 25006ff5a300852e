# Prometheus for the nodes in nodes.yml, with the alerts of alerts.yml.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: capstan
    file_sd_configs:
      - files: [nodes.yml]
  - job_name: capstan-backup
    file_sd_configs:
      - files: [followers.yml]
