# Provisions the dashboard in deploy/monitoring.
apiVersion: 1
providers:
  - name: Capstan
    type: file
    options:
      path: /etc/capstan
