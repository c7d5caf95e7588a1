# Unit tests of the alert rules with their real durations, for `promtool test rules`. Each check lists all firing alerts.
# Samples are 15 s apart, the longest supported scrape interval. "1x3" is four samples, and "stale" ends a series.
rule_files: [../../../deploy/monitoring/alerts.yml]
evaluation_interval: 5s
tests:
  - name: a dead node is named after a minute
    interval: 15s
    input_series:
      - { series: 'up{job="ticketrush-node", instance="n1"}', values: 1x40 }
      - { series: 'up{job="ticketrush-node", instance="n2"}', values: 1x3 0x36 }
      - { series: 'up{job="other", instance="x"}', values: 0x40 }
    promql_expr_test:
      - eval_time: 1m55s
        expr: &firing sum without (alertstate) (ALERTS{alertstate="firing"})
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushNodeDown", severity="critical", job="ticketrush-node", instance="n2"}'
            value: 1

  - name: a dead edge is named after a minute
    interval: 15s
    input_series:
      - { series: 'up{job="ticketrush-edge", instance="e1"}', values: 1x3 0x36 }
    promql_expr_test:
      - { eval_time: 1m55s, expr: *firing }
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushEdgeDown", severity="critical", job="ticketrush-edge", instance="e1"}'
            value: 1

  - name: a rolling restart with 45 s per node fires nothing
    interval: 15s
    input_series:
      - { series: 'up{job="ticketrush-node", instance="n1"}', values: 1x3 0x2 1x33 }
      - { series: 'up{job="ticketrush-node", instance="n2"}', values: 1x7 0x2 1x29 }
      - { series: 'up{job="ticketrush-node", instance="n3"}', values: 1x11 0x2 1x25 }
      - { series: 'stockd_members{job="ticketrush-node", instance="n1"}', values: 3x3 stale _ _ 1 2x2 3 2x2 3x25 }
      - { series: 'stockd_members{job="ticketrush-node", instance="n3"}', values: 3x3 2x2 3 2x2 3 stale _ _ 1 3x24 }
      - { series: 'stockd_ledger_reachable{job="ticketrush-node", instance="n1"}', values: 1x2 0 stale _ _ 0 1x32 }
      - series: 'ticketrush_room_owned{job="ticketrush-node", instance="n1", room="tour"}'
        values: 1x3 stale _x7 0 1x27
      - { series: 'ticketrush_room_owned{job="ticketrush-node", instance="n2", room="tour"}', values: _x4 0 1x2 stale }
      - { series: 'ticketrush_room_owned{job="ticketrush-node", instance="n3", room="tour"}', values: _x8 1x3 stale }
      - series: 'ticketrush_room_store_errors_total{job="ticketrush-node", instance="n2", room="tour"}'
        values: _x4 0 0 0 1 stale
      - series: 'ticketrush_room_owner_reachable{job="ticketrush-edge", instance="e1", room="tour"}'
        values: 1x3 0 1x2 0 1x2 0 1x27
    promql_expr_test:
      - { eval_time: 10m, expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])' }

  - name: a node that leaves service discovery is named
    interval: 15s
    input_series:
      - { series: 'up{job="ticketrush-node", instance="n1"}', values: 1x80 }
      - { series: 'up{job="ticketrush-node", instance="n2"}', values: 1x39 stale }
    promql_expr_test:
      - { eval_time: 11m55s, expr: *firing }
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushTargetMissing", severity="warning", job="ticketrush-node", instance="n2"}'
            value: 1

  - name: the last target of a job is named too
    interval: 15s
    input_series:
      - { series: 'up{job="ticketrush-edge", instance="e1"}', values: 1x39 stale }
    promql_expr_test:
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushTargetMissing", severity="warning", job="ticketrush-edge", instance="e1"}'
            value: 1

  - name: a replacement under a new address fires nothing
    interval: 15s
    input_series:
      - { series: 'up{job="ticketrush-node", instance="n1"}', values: 1x80 }
      - { series: 'up{job="ticketrush-node", instance="n2"}', values: 1x19 stale }
      - { series: 'up{job="ticketrush-node", instance="n3"}', values: _x17 1x5 stale }
      - { series: 'up{job="ticketrush-node", instance="n4"}', values: _x26 1x54 }
    promql_expr_test:
      - { eval_time: 20m, expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])' }

  - name: a node without gossip
    interval: 15s
    input_series:
      - { series: 'up{job="ticketrush-node", instance="n1"}', values: 1x40 }
      - { series: 'up{job="ticketrush-node", instance="n2"}', values: 1x40 }
      - { series: 'stockd_members{job="ticketrush-node", instance="n1"}', values: 2x40 }
      - { series: 'stockd_members{job="ticketrush-node", instance="n2"}', values: 1x40 }
    promql_expr_test:
      - { eval_time: 1m55s, expr: *firing }
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushNodeIsolated", severity="warning", job="ticketrush-node", instance="n2"}'
            value: 1

  - name: an unreachable ledger
    interval: 15s
    input_series:
      - { series: 'stockd_ledger_reachable{job="ticketrush-node", instance="n1"}', values: 1x3 0x9 1 }
      - { series: 'stockd_ledger_reachable{job="ticketrush-node", instance="n2"}', values: 1x40 }
    promql_expr_test:
      - { eval_time: 1m25s, expr: *firing }
      - eval_time: 1m30s
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushLedgerUnreachable", severity="critical", job="ticketrush-node", instance="n1"}'
            value: 1
      - { eval_time: 3m30s, expr: *firing }

  - name: a halt fires once, without delay
    interval: 15s
    input_series:
      - { series: 'stockd_ledger_halted{job="ticketrush-node", instance="n1"}', values: 0x3 1x9 }
      - { series: 'stockd_ledger_halted{job="ticketrush-node", instance="n2"}', values: 0x3 1x9 }
    promql_expr_test:
      - { eval_time: 55s, expr: *firing }
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushSalesHalted", severity="critical", job="ticketrush-node"}'
            value: 1

  - name: the first alarm of a node fires, and a reset does not
    interval: 15s
    input_series:
      - { series: 'stockd_alarms_total{job="ticketrush-node", instance="n1", kind="panic"}', values: 0x3 1x60 }
      - { series: 'stockd_alarms_total{job="ticketrush-node", instance="n1", kind="silent-witness"}', values: 0x3 1x60 }
      - { series: 'stockd_alarms_total{job="ticketrush-node", instance="n1", kind="reset"}', values: 0x3 1x60 }
    promql_expr_test:
      - { eval_time: 55s, expr: *firing }
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushPartitionFailed", severity="critical", job="ticketrush-node", instance="n1", kind="panic"}'
            value: 1
          - labels: '{alertname="TicketrushSilentWitness", severity="warning", job="ticketrush-node", instance="n1", kind="silent-witness"}'
            value: 1
      - { eval_time: 12m, expr: *firing }

  - name: overload
    interval: 15s
    input_series:
      - { series: 'stockd_shed_share{job="ticketrush-node", instance="n1", class="buy"}', values: 0.5x40 }
      - { series: 'stockd_shed_share{job="ticketrush-node", instance="n2", class="browse"}', values: 0.1x40 }
      - series: 'stockd_shed_total{job="ticketrush-node", instance="n1", class="hold", reason="share"}'
        values: 1+10x40
      - series: 'stockd_shed_total{job="ticketrush-node", instance="n2", class="hold", reason="gone"}'
        values: 1+10x40
      - { series: 'stockd_shed_oldest_seconds{job="ticketrush-node", instance="n1"}', values: 0.8x40 }
      - { series: 'stockd_shed_oldest_seconds{job="ticketrush-node", instance="n2"}', values: 0.4x40 }
      - { series: 'stockd_request_oldest_seconds{job="ticketrush-node", instance="n1"}', values: 0.5x40 }
      - { series: 'stockd_request_oldest_seconds{job="ticketrush-node", instance="n2"}', values: 0x3 2 0x35 }
    promql_expr_test:
      - { eval_time: 55s, expr: *firing }
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushBuyersShed", severity="critical", job="ticketrush-node", instance="n1", class="buy"}'
            value: 1
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushBuyersShed", severity="critical", job="ticketrush-node", instance="n1", class="buy"}'
            value: 1
          - labels: '{alertname="TicketrushHoldsShed", severity="warning", job="ticketrush-node", instance="n1"}'
            value: 1
          - labels: '{alertname="TicketrushRequestsQueued", severity="warning", job="ticketrush-node", instance="n1"}'
            value: 1
          - labels: '{alertname="TicketrushLedgerSlow", severity="warning", job="ticketrush-node", instance="n1"}'
            value: 1

  - name: busy and rejected connections fire, and idle ones do not
    interval: 15s
    input_series:
      - { series: 'stockd_connections{job="ticketrush-node", instance="n1", listener="api"}', values: 100x40 }
      - { series: 'stockd_connections_silent{job="ticketrush-node", instance="n1", listener="api"}', values: 10x40 }
      - { series: 'stockd_connections_max{job="ticketrush-node", instance="n1", listener="api"}', values: 100x40 }
      - { series: 'stockd_connections{job="ticketrush-node", instance="n2", listener="api"}', values: 100x40 }
      - { series: 'stockd_connections_silent{job="ticketrush-node", instance="n2", listener="api"}', values: 90x40 }
      - { series: 'stockd_connections_max{job="ticketrush-node", instance="n2", listener="api"}', values: 100x40 }
      - series: 'stockd_connections_refused_total{job="ticketrush-node", instance="n3", listener="api"}'
        values: 0+1x40
    promql_expr_test:
      - { eval_time: 1m55s, expr: *firing }
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushConnectionsExhausted", severity="warning", job="ticketrush-node", instance="n1", listener="api"}'
            value: 1
          - labels: '{alertname="TicketrushConnectionsExhausted", severity="warning", job="ticketrush-node", instance="n3", listener="api"}'
            value: 1

  - name: an unreachable owner is named with its edge and room
    interval: 15s
    input_series:
      - series: 'ticketrush_room_owner_reachable{job="ticketrush-edge", instance="e1", room="tour"}'
        values: 1x3 0x36
      - { series: 'ticketrush_room_owner_reachable{job="ticketrush-edge", instance="e2", room="tour"}', values: 1x40 }
      - series: 'ticketrush_room_clock_bound_seconds{job="ticketrush-edge", instance="e1", room="tour"}'
        values: 0.01x3 1x36
    promql_expr_test:
      - { eval_time: 1m25s, expr: *firing }
      - eval_time: 1m30s
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomOwnerUnreachable", severity="critical", job="ticketrush-edge", instance="e1", room="tour"}'
            value: 1
      - eval_time: 9m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomOwnerUnreachable", severity="critical", job="ticketrush-edge", instance="e1", room="tour"}'
            value: 1

  - name: a standby edge fires only while no edge serves its room
    interval: 15s
    input_series:
      - series: 'ticketrush_room_owner_reachable{job="ticketrush-edge", instance="e1", room="tour"}'
        values: 1x19 stale
      - { series: 'ticketrush_room_owner_reachable{job="ticketrush-edge", instance="e1", room="other"}', values: 1x40 }
      - { series: 'ticketrush_room_owner_reachable{job="ticketrush-edge", instance="e2", room="tour"}', values: 0x40 }
      - { series: 'ticketrush_room_standby{job="ticketrush-edge", instance="e2", room="tour"}', values: 1x40 }
    promql_expr_test:
      - { eval_time: 5m25s, expr: *firing }
      - eval_time: 5m30s
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomOwnerUnreachable", severity="critical", job="ticketrush-edge", instance="e2", room="tour"}'
            value: 1

  - name: a room's series disappears with its node
    interval: 15s
    input_series:
      - { series: 'ticketrush_room_owned{job="ticketrush-node", instance="n1", room="tour"}', values: 1x3 stale }
    promql_expr_test:
      - { eval_time: 1m55s, expr: *firing }
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomWithoutOwner", severity="critical", job="ticketrush-node", room="tour"}'
            value: 1
      - eval_time: 30m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomWithoutOwner", severity="critical", job="ticketrush-node", room="tour"}'
            value: 1

  - name: a room that cannot start
    interval: 15s
    input_series:
      - { series: 'ticketrush_room_owned{job="ticketrush-node", instance="n1", room="tour"}', values: 0x40 }
      - { series: 'ticketrush_room_restarts_total{job="ticketrush-node", instance="n1", room="tour"}', values: 0+3x40 }
      - { series: 'ticketrush_room_restarts_total{job="ticketrush-node", instance="n2", room="tour"}', values: 0 1x39 }
    promql_expr_test:
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomWithoutOwner", severity="critical", job="ticketrush-node", room="tour"}'
            value: 1
          - labels: '{alertname="TicketrushRoomRestarting", severity="warning", job="ticketrush-node", instance="n1", room="tour"}'
            value: 1

  - name: a missing beacon
    interval: 15s
    input_series:
      - { series: 'ticketrush_room_draw_waits{job="ticketrush-edge", instance="e1", room="tour"}', values: 0x3 1x9 }
    promql_expr_test:
      - { eval_time: 1m10s, expr: *firing }
      - eval_time: 1m15s
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushDrawWaits", severity="critical", job="ticketrush-edge", instance="e1", room="tour"}'
            value: 1

  - name: failing and slow storage
    interval: 15s
    input_series:
      - series: 'ticketrush_room_store_errors_total{job="ticketrush-edge", instance="e1", room="tour"}'
        values: 0+7x40
      - series: 'ticketrush_room_store_errors_total{job="ticketrush-edge", instance="e2", room="tour"}'
        values: 0 1x39
      - series: 'ticketrush_room_store_seconds_bucket{job="ticketrush-node", instance="n1", room="tour", le="0.064"}'
        values: 0+90x40
      - series: 'ticketrush_room_store_seconds_bucket{job="ticketrush-node", instance="n1", room="tour", le="0.256"}'
        values: 0+100x40
      - series: 'ticketrush_room_store_seconds_bucket{job="ticketrush-node", instance="n1", room="tour", le="+Inf"}'
        values: 0+100x40
      - series: 'ticketrush_room_store_seconds_bucket{job="ticketrush-node", instance="n2", room="tour", le="0.064"}'
        values: 0+100x40
      - series: 'ticketrush_room_store_seconds_bucket{job="ticketrush-node", instance="n2", room="tour", le="0.256"}'
        values: 0+100x40
      - series: 'ticketrush_room_store_seconds_bucket{job="ticketrush-node", instance="n2", room="tour", le="+Inf"}'
        values: 0+100x40
    promql_expr_test:
      - { eval_time: 2m, expr: *firing }
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomStoreFailing", severity="critical", job="ticketrush-edge", instance="e1", room="tour"}'
            value: 1
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushRoomStoreFailing", severity="critical", job="ticketrush-edge", instance="e1", room="tour"}'
            value: 1
          - labels: '{alertname="TicketrushRoomStoreSlow", severity="warning", job="ticketrush-node", instance="n1", room="tour"}'
            value: 1

  - name: misconfigured edges and guessed codes
    interval: 15s
    input_series:
      - series: 'ticketrush_room_syncs_total{job="ticketrush-node", instance="n1", room="tour", result="refused"}'
        values: 1+60x40
      - series: 'ticketrush_room_syncs_total{job="ticketrush-node", instance="n1", room="other", result="ok"}'
        values: 1+60x40
      - { series: 'ticketrush_room_owner_reachable{job="ticketrush-edge", instance="e1", room="tour"}', values: 1x40 }
      - series: 'ticketrush_room_clock_bound_seconds{job="ticketrush-edge", instance="e1", room="tour"}'
        values: 0.08x40
      - series: 'ticketrush_room_requests_total{job="ticketrush-edge", instance="e1", room="tour", decision="wrong_host"}'
        values: 1+1x40
      - series: 'ticketrush_room_handovers_total{job="ticketrush-edge", instance="e1", room="tour", result="refused"}'
        values: 1+15x40
      - series: 'ticketrush_room_handovers_total{job="ticketrush-edge", instance="e1", room="other", result="refused"}'
        values: 1+1x40
    promql_expr_test:
      - { eval_time: 2m, expr: *firing }
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushEdgeRejected", severity="warning", job="ticketrush-node", room="tour"}'
            value: 1
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushEdgeRejected", severity="warning", job="ticketrush-node", room="tour"}'
            value: 1
          - labels: '{alertname="TicketrushEdgeClockUncertain", severity="warning", job="ticketrush-edge", instance="e1", room="tour"}'
            value: 1
          - labels: '{alertname="TicketrushWrongHost", severity="warning", job="ticketrush-edge", room="tour"}'
            value: 1
          - labels: '{alertname="TicketrushHandoverGuessing", severity="warning", job="ticketrush-edge", room="tour"}'
            value: 1

  - name: a dead outbox call fires once, until it is retried
    interval: 15s
    input_series:
      - series: 'ticketrush_order_outbox_calls{job="ticketrush-node", instance="n1", state="dead"}'
        values: 1x3 stale
      - { series: 'ticketrush_order_outbox_calls{job="ticketrush-node", instance="n2", state="dead"}', values: 1x79 0 }
      - { series: 'ticketrush_order_outbox_calls{job="ticketrush-node", instance="n2", state="waiting"}', values: 9x80 }
    promql_expr_test:
      - eval_time: 0s
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushOutboxCallDead", severity="critical", job="ticketrush-node"}'
            value: 1
      - eval_time: 19m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushOutboxCallDead", severity="critical", job="ticketrush-node"}'
            value: 1
      - { eval_time: 20m, expr: *firing }

  - name: the first stuck order
    interval: 15s
    input_series:
      - { series: 'ticketrush_order_stuck_total{job="ticketrush-node", instance="n1"}', values: 0x3 1x60 }
    promql_expr_test:
      - { eval_time: 55s, expr: *firing }
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushOrdersStuck", severity="warning", job="ticketrush-node"}'
            value: 1
      - { eval_time: 12m, expr: *firing }

  - name: late and failing mail
    interval: 15s
    input_series:
      - { series: 'ticketrush_mail_oldest_seconds{job="ticketrush-node", instance="n1"}', values: 3000+15x80 }
      - { series: 'ticketrush_mail_tries_total{job="ticketrush-node", instance="n1", state="sent"}', values: 0+20x80 }
      - series: 'ticketrush_mail_tries_total{job="ticketrush-node", instance="n1", state="failed"}'
        values: 0+1x39 40+20x40
    promql_expr_test:
      - { eval_time: 9m, expr: *firing }
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushMailLate", severity="warning", job="ticketrush-node"}'
            value: 1
          - labels: '{alertname="TicketrushMailFailing", severity="warning", job="ticketrush-node"}'
            value: 1

  - name: a late feed and a late webhook
    interval: 15s
    input_series:
      - { series: 'stockd_feed_lag_seconds{job="ticketrush-node", instance="n1"}', values: 0+15x40 }
      - series: 'stockd_feed_webhook_lag_seconds{job="ticketrush-node", instance="n1", webhook="shop"}'
        values: 0+15x40
    promql_expr_test:
      - { eval_time: 3m, expr: *firing }
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushFeedLate", severity="warning", job="ticketrush-node"}'
            value: 1
      - eval_time: 8m
        expr: *firing
        exp_samples:
          - labels: '{alertname="TicketrushFeedLate", severity="warning", job="ticketrush-node"}'
            value: 1
          - labels: '{alertname="TicketrushWebhookLate", severity="warning", job="ticketrush-node", webhook="shop"}'
            value: 1
