# Prometheus alert rules for nodes and edges. Each has an entry in docs/operate/alerts.md. Page on severity critical.
# The rules need the job names of prometheus.yml, and a scrape interval of at most 15 s.
groups:
  - name: ticketrush-cluster
    rules:
      # A planned restart takes seconds, and so stays below this duration.
      - alert: TicketrushNodeDown
        expr: up{job=~"ticketrush-node.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.instance }} is down."
          runbook: docs/operate/alerts.md#ticketrushnodedown

      - alert: TicketrushEdgeDown
        expr: up{job=~"ticketrush-edge.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Edge {{ $labels.instance }} is down."
          runbook: docs/operate/alerts.md#ticketrushedgedown

      # Service discovery removes a dead target together with its `up` series. The count tells a loss from a
      # replacement.
      - alert: TicketrushTargetMissing
        expr: |
          last_over_time(up{job=~"ticketrush-(node|edge).*"}[1h]) unless up
          unless on (job)
            count by (job) (up) >= quantile_over_time(0.5, count by (job) (up{job=~"ticketrush-(node|edge).*"})[1h:1m])
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has disappeared from {{ $labels.job }}, and has no replacement."
          runbook: docs/operate/alerts.md#ticketrushtargetmissing

      - alert: TicketrushNodeIsolated
        expr: stockd_members < on (job) group_left count by (job) (up{job=~"ticketrush-node.*"} == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} sees only {{ $value }} of the running nodes."
          runbook: docs/operate/alerts.md#ticketrushnodeisolated

      - alert: TicketrushLedgerUnreachable
        expr: stockd_ledger_reachable == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.instance }} cannot reach the ledger (Postgres), and grants no holds."
          runbook: docs/operate/alerts.md#ticketrushledgerunreachable

      - alert: TicketrushSalesHalted
        expr: max by (job) (stockd_ledger_halted) == 1
        labels: { severity: critical }
        annotations:
          summary: "Sales of {{ $labels.job }} are halted, because the ledger has lost commits."
          runbook: docs/operate/alerts.md#ticketrushsaleshalted

      - alert: TicketrushPartitionFailed
        expr: increase(stockd_alarms_total{kind=~"constraint|load|panic"}[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.instance }} raised the alarm {{ $labels.kind }} for a partition."
          runbook: docs/operate/alerts.md#ticketrushpartitionfailed

      - alert: TicketrushSilentWitness
        expr: increase(stockd_alarms_total{kind="silent-witness"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} could not check another node's commits after a Postgres restart."
          runbook: docs/operate/alerts.md#ticketrushsilentwitness

  - name: ticketrush-load
    rules:
      - alert: TicketrushBuyersShed
        expr: stockd_shed_share{class=~"buy|look"} < 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.instance }} is overloaded, and rejects buyers' {{ $labels.class }} requests."
          runbook: docs/operate/alerts.md#ticketrushbuyersshed

      - alert: TicketrushHoldsShed
        expr: sum by (job, instance) (rate(stockd_shed_total{class="hold", reason!="gone"}[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} is overloaded, and rejects new holds."
          runbook: docs/operate/alerts.md#ticketrushholdsshed

      - alert: TicketrushRequestsQueued
        expr: avg_over_time(stockd_shed_oldest_seconds[1m]) > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Requests wait more than 0.5 s for a slot at node {{ $labels.instance }}."
          runbook: docs/operate/alerts.md#ticketrushrequestsqueued

      - alert: TicketrushLedgerSlow
        expr: avg_over_time(stockd_request_oldest_seconds[1m]) > 0.4
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Requests wait more than 0.4 s for their commit at node {{ $labels.instance }}."
          runbook: docs/operate/alerts.md#ticketrushledgerslow

      - alert: TicketrushConnectionsExhausted
        expr: |
          (stockd_connections - stockd_connections_silent) / stockd_connections_max > 0.8
          or increase(stockd_connections_refused_total[1m]) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} is running out of {{ $labels.listener }} connections."
          runbook: docs/operate/alerts.md#ticketrushconnectionsexhausted

  - name: ticketrush-rooms
    rules:
      # A standby edge has no owner for as long as the active edge serves the room.
      - alert: TicketrushRoomOwnerUnreachable
        expr: |
          ticketrush_room_owner_reachable == 0
          unless (ticketrush_room_standby == 1 and on (job, room) ticketrush_room_owner_reachable == 1)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Edge {{ $labels.instance }} cannot reach the owner of room {{ $labels.room }}."
          runbook: docs/operate/alerts.md#ticketrushroomownerunreachable

      # The series disappears with its node, so this looks for rooms that had one in the last hour.
      - alert: TicketrushRoomWithoutOwner
        expr: |
          max by (job, room) (last_over_time(ticketrush_room_owned[1h]))
          unless max by (job, room) (ticketrush_room_owned) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node serves room {{ $labels.room }}."
          runbook: docs/operate/alerts.md#ticketrushroomwithoutowner

      - alert: TicketrushDrawWaits
        expr: ticketrush_room_draw_waits == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "The draw of room {{ $labels.room }} waits for its beacon, and no visitor is admitted."
          runbook: docs/operate/alerts.md#ticketrushdrawwaits

      # The duration exceeds the window, so that one error during a handover does not fire.
      - alert: TicketrushRoomStoreFailing
        expr: increase(ticketrush_room_store_errors_total[1m]) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot store the journal of room {{ $labels.room }}."
          runbook: docs/operate/alerts.md#ticketrushroomstorefailing

      - alert: TicketrushRoomStoreSlow
        expr: histogram_quantile(0.99, rate(ticketrush_room_store_seconds_bucket[1m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes more than 0.1 s to store a batch of room {{ $labels.room }}."
          runbook: docs/operate/alerts.md#ticketrushroomstoreslow

      - alert: TicketrushRoomRestarting
        expr: increase(ticketrush_room_restarts_total[10m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "Room {{ $labels.room }} keeps restarting at node {{ $labels.instance }}."
          runbook: docs/operate/alerts.md#ticketrushroomrestarting

      - alert: TicketrushEdgeRejected
        expr: sum by (job, room) (rate(ticketrush_room_syncs_total{result="refused"}[1m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The owner of room {{ $labels.room }} rejects the syncs of an edge."
          runbook: docs/operate/alerts.md#ticketrushedgerejected

      - alert: TicketrushEdgeClockUncertain
        expr: ticketrush_room_clock_bound_seconds > 0.05 and ticketrush_room_owner_reachable == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Edge {{ $labels.instance }} orders the arrivals of room {{ $labels.room }} only to within {{ $value
            | humanizeDuration }}.
          runbook: docs/operate/alerts.md#ticketrushedgeclockuncertain

      - alert: TicketrushWrongHost
        expr: sum by (job, room) (rate(ticketrush_room_requests_total{decision="wrong_host"}[1m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Room {{ $labels.room }} gets requests for a host outside its cookie_domain."
          runbook: docs/operate/alerts.md#ticketrushwronghost

      - alert: TicketrushHandoverGuessing
        expr: sum by (job, room) (rate(ticketrush_room_handovers_total{result="refused"}[1m])) > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A client may be guessing the handover codes of room {{ $labels.room }}."
          runbook: docs/operate/alerts.md#ticketrushhandoverguessing

  - name: ticketrush-orders
    rules:
      # All nodes read this gauge from the ledger, so it survives restarts. The counter of dead calls does not.
      - alert: TicketrushOutboxCallDead
        expr: max by (job) (ticketrush_order_outbox_calls{state="dead"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "The outbox of {{ $labels.job }} has dead calls ({{ $value }}), such as refunds that were not paid."
          runbook: docs/operate/alerts.md#ticketrushoutboxcalldead

      - alert: TicketrushOrdersStuck
        expr: sum by (job) (increase(ticketrush_order_stuck_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Orders of {{ $labels.job }} are stuck, because a payment provider has not decided their payments."
          runbook: docs/operate/alerts.md#ticketrushordersstuck

      - alert: TicketrushMailLate
        expr: max by (job) (ticketrush_mail_oldest_seconds) > 3600
        labels: { severity: warning }
        annotations:
          summary: "Mail of {{ $labels.job }} has been queued for more than an hour."
          runbook: docs/operate/alerts.md#ticketrushmaillate

      - alert: TicketrushMailFailing
        expr: |
          sum by (job) (increase(ticketrush_mail_tries_total{state="failed"}[15m]))
            > 10 + 0.1 * sum by (job) (increase(ticketrush_mail_tries_total{state="sent"}[15m]))
        labels: { severity: warning }
        annotations:
          summary: "More mail of {{ $labels.job }} fails than mistyped addresses explain."
          runbook: docs/operate/alerts.md#ticketrushmailfailing

      - alert: TicketrushFeedLate
        expr: max by (job) (stockd_feed_lag_seconds) > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The feed of {{ $labels.job }} is more than a minute behind."
          runbook: docs/operate/alerts.md#ticketrushfeedlate

      - alert: TicketrushWebhookLate
        expr: max by (job, webhook) (stockd_feed_webhook_lag_seconds) > 300
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Webhook {{ $labels.webhook }} is more than five minutes behind."
          runbook: docs/operate/alerts.md#ticketrushwebhooklate
