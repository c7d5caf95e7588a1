# docs/operate/containers.md explains the installation. values.schema.json rejects unknown keys.

# Required: the site's public host name, such as tickets.example.com.
host: ""

image:
  # Required: where you pushed the images ticketrush-stockd and ticketrush-caddy, such as registry.example.com/shop.
  registry: ""
  # Required: their tag.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets with the registry's credentials.
  pullSecrets: []

# Names of existing Secrets, made from the directories that `stockd init` writes. The chart never creates, changes or
# deletes a Secret, so no upgrade or rollback can replace a key. Pods mount theirs at /etc/ticketrush.
secrets:
  node: ticketrush-node # postgres.dsn, room.keys, secrets.keys, internal.key, gossip.key
  edge: ticketrush-edge # room.keys, edge.key
  owner: ticketrush-owner # owner.dsn; only the migration reads it

room:
  name: spring-tour
  # The slug of the event that the included shop shows at /, and whose remaining tickets the waiting page shows at
  # /buy/. If it is empty, / lists all events.
  event: spring-tour
  # The room's other options; see docs/reference/caddyfile.md.
  options: |
    protect /buy/*
    rate 100
    max_active 2000
    renew auto

migration:
  # Runs `stockd migrate` before each installation and upgrade.
  enabled: true
  # Adds --finalize, after which you cannot roll back. Set it for one upgrade, once all nodes run the new version.
  finalize: false
  timeoutSeconds: 1800
  resources:
    requests: {cpu: 100m, memory: 128Mi}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

node:
  replicas: 3
  # Settings of stockd.toml; see docs/reference/settings.md. The chart sets the name, the addresses and the key files.
  settings:
    log_format: json
    # The networks of the pods, so that nodes accept the visitor's address from a shop. Narrow it to your cluster's.
    trusted_proxies: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, 100.64.0.0/10]
  # The setting drain_timeout. The pod's grace period is derived from it.
  drainSeconds: 10
  # A volume for each node's state_file, which detects commits that Postgres lost while all nodes were stopped.
  persistence:
    enabled: true
    size: 1Gi
    storageClass: ""
  # No CPU limit: the other nodes would take a throttled node for dead.
  resources:
    requests: {cpu: "1", memory: 512Mi}
  # With `required`, two pods never share a machine. Zones are always a preference.
  spread: preferred
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

edge:
  replicas: 2
  # The host:port of your own shop. If it is empty, the chart runs the included shop.
  upstream: ""
  tls:
    # secret: the certificate is in a Secret of type kubernetes.io/tls.
    # acme: Caddy obtains and renews it. Several edges need persistence.sharedClaim.
    # external: a load balancer or an Ingress terminates TLS. Needs trustedProxies.
    mode: secret
    secretName: ticketrush-tls
    # The contact address of the ACME account.
    email: ""
  # Caddy's storage: certificates, and a passthrough that was set during an outage.
  persistence:
    enabled: true
    size: 1Gi
    storageClass: ""
    # An existing ReadWriteMany claim that all edges use in place of their own volumes.
    sharedClaim: ""
  service:
    type: LoadBalancer
    # Local preserves the visitor's address, which the bot filter and the rate limits need.
    externalTrafficPolicy: Local
    annotations: {}
    loadBalancerClass: ""
    loadBalancerSourceRanges: []
  # The networks of HTTP proxies whose X-Forwarded-For is trusted.
  trustedProxies: []
  # The networks of TCP load balancers that send the PROXY protocol.
  proxyProtocol: []
  # How long a stopping edge keeps accepting connections. It must exceed the time that the load balancer needs to
  # remove a target.
  shutdownDelaySeconds: 15
  # How long requests in flight may take after that.
  drainSeconds: 10
  # More Caddyfile lines, for the global options and for the site.
  globalOptions: ""
  siteDirectives: ""
  # Each waiting visitor keeps a connection open; see docs/operate/capacity.md.
  resources:
    requests: {cpu: "1", memory: 1Gi}
  spread: preferred
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# The included shop, unless edge.upstream is set.
shop:
  replicas: 2
  # More flags of `stockd site`, such as --provider=stripe.
  extraArgs: []
  resources:
    requests: {cpu: 100m, memory: 128Mi}
  spread: preferred
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

networkPolicy:
  # Restricts every port but the edges' public ones to the release's own pods and to the peers below.
  enabled: true
  # NetworkPolicy peers that may call the nodes' API, such as your own shop.
  apiClients: []
  # NetworkPolicy peers that may scrape metrics.
  scrapers:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}

metrics:
  # Adds prometheus.io/scrape and prometheus.io/port to the pods.
  annotations: false
  # Creates a PodMonitor for the Prometheus Operator.
  podMonitor:
    enabled: false
    interval: 5s
    labels: {}
