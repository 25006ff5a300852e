# Three nodes on one machine, in containers of the image built by deploy/docker/build:
#
#   docker compose up -d --wait
#   docker compose exec n1 kv put greeting hello
#   docker compose exec n1 kv admin node can-stop n2 --wait 5m && docker compose restart n2
#
# --profile monitoring adds Prometheus (http://127.0.0.1:9090) and Grafana with the dashboard
# (http://127.0.0.1:3000). --profile tracing adds Jaeger (http://127.0.0.1:16686), to which the
# nodes send traces when CAPSTAN_TRACE_ENDPOINT is http://jaeger:4318/v1/traces.
#
# Clients connect to the names n1, n2 and n3, so they belong in the network "capstan". For clients
# on the host, publish one node's port 7400.
# The project's name, capstan, is in .env: docker-compose 1.29
# cannot read it from this file.
x-node: &node
  image: capstan
  restart: unless-stopped
  stop_grace_period: 30s
  mem_limit: 3g # the Java heap gets a quarter
  healthcheck:
    # The image has no HTTP client, so this uses bash.
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/7600 && printf 'GET /ready HTTP/1.0\r\n\r\n' >&3 && grep -q '^HTTP/1.[01] 200' <&3
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 2m

x-settings: &settings
  CAPSTAN_CLUSTER_ID: compose
  CAPSTAN_INITIAL_NODES: n1=n1:7400,n2=n2:7400,n3=n3:7400
  CAPSTAN_LISTEN: 0.0.0.0
  # Only the containers in this file can reach the nodes.
  CAPSTAN_INSECURE: "true"
  CAPSTAN_TRACE_ENDPOINT: ${CAPSTAN_TRACE_ENDPOINT:-}

services:
  n1:
    <<: *node
    environment: { <<: *settings, CAPSTAN_NODE_ID: n1, CAPSTAN_ADVERTISE: n1 }
    volumes: ["n1:/var/lib/capstan"]
  n2:
    <<: *node
    environment: { <<: *settings, CAPSTAN_NODE_ID: n2, CAPSTAN_ADVERTISE: n2 }
    volumes: ["n2:/var/lib/capstan"]
  n3:
    <<: *node
    environment: { <<: *settings, CAPSTAN_NODE_ID: n3, CAPSTAN_ADVERTISE: n3 }
    volumes: ["n3:/var/lib/capstan"]

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v2.53.0
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ../monitoring:/etc/prometheus:ro
      - prometheus:/prometheus

  grafana:
    profiles: [monitoring]
    image: grafana/grafana:11.1.0
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/capstan/dashboard.json
    volumes:
      - ./grafana-datasources.yaml:/etc/grafana/provisioning/datasources/capstan.yaml:ro
      - ./grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/capstan.yaml:ro
      - ../monitoring/dashboard.json:/etc/capstan/dashboard.json:ro

  jaeger:
    profiles: [tracing]
    image: jaegertracing/jaeger:2.0.0
    restart: unless-stopped
    command: ["--set", "receivers.otlp.protocols.http.endpoint=0.0.0.0:4318"]
    ports: ["127.0.0.1:16686:16686"]

networks:
  default:
    name: capstan

volumes:
  n1:
  n2:
  n3:
  prometheus:
