# A Prometheus configuration for three nodes and two edges. Replace the addresses, and keep the start of the job names:
# the alert rules and dashboards select targets by it. docs/operate/monitor.md explains the rest.
global:
  scrape_interval: 5s # a sale can be over in minutes
  evaluation_interval: 5s

rule_files:
  - alerts.yml

# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]

scrape_configs:
  # Each node's api_addr. Remove this job if you run edges without stockd.
  - job_name: ticketrush-node
    # With tls_required:
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/ticketrush-ca.crt }
    static_configs:
      - targets: ["10.0.0.11:7101", "10.0.0.12:7101", "10.0.0.13:7101"]

  # Each edge's metrics listener; see metrics.caddyfile.
  - job_name: ticketrush-edge
    static_configs:
      - targets: ["10.0.0.1:9180", "10.0.0.2:9180"]
