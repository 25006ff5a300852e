# The addresses of kv backup follow --metrics, such as "backup-host:7690".
- targets: []
  labels:
    cluster: capstan
