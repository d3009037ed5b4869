# Alerts for a cluster of Farthing. What to do about each: docs/operating/alerts.md. Checked by `make check-deploy`.
# The scrape job is called `farthing` and asks the admin_address of every node.
groups:
  - name: farthing
    rules:
      - alert: FarthingNodeDown
        expr: up{job="farthing"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
      - alert: FarthingServesNobody
        # Nodes that have ended say nothing: when all have, only `up` tells.
        expr: >
          (max by (job) (farthing_knows_leader) == 0) or (min by (job) (farthing_quorum_silent_seconds) > 5)
          or (max by (job) (farthing_has_quorum) == 0) or (max by (job) (up{job="farthing"}) == 0)
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No quorum: writes are unavailable"
      - alert: FarthingAlarm
        expr: farthing_alarms > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has an active alarm"
      - alert: FarthingClockSkew
        expr: abs(farthing_clock_skew_seconds) > 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the cluster's time"
      - alert: FarthingClockStepWaiting
        expr: max by (job) (farthing_clock_step_waiting) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A large clock step waits for an operator"
      - alert: FarthingCertificateExpiring
        expr: max by (job, principal) (farthing_certificate_expiring) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.principal }} expires soon"
      - alert: FarthingTimeStopped
        expr: farthing_ledger_time_ahead_seconds > 1 or farthing_clocks_disagree == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Wrong clocks have stopped writes, or streams and expiry"
      - alert: FarthingDiskStalled
        expr: farthing_disk_wait_seconds >= 10
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "A write or fsync on {{ $labels.instance }} does not return"
      - alert: FarthingNodeStale
        expr: farthing_staleness_seconds > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is cut off or catching up, and refuses clients"
      - alert: FarthingElections
        expr: max by (job) (increase(farthing_elections_total[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "Frequent leader elections"
      - alert: FarthingBehind
        expr: farthing_peer_behind_entries > 5000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.peer }} has high replication lag"
      - alert: FarthingConsumerBehind
        expr: max by (job, cursor) (farthing_cursor_behind_events) > 100000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Event consumer {{ $labels.cursor }} is lagging"
      - alert: FarthingDiskFills
        expr: predict_linear(farthing_disk_free_bytes[6h], 86400) < 2e9
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day"
      - alert: FarthingSlowWrites
        expr: histogram_quantile(0.99, sum by (job, le) (rate(farthing_stage_seconds_bucket{stage="write"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "p99 write latency is above 250 ms"
      - alert: FarthingSlowDisk
        expr: histogram_quantile(0.9, sum by (job, instance, le) (rate(farthing_stage_seconds_bucket{stage="sync"}[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Log fsync latency on {{ $labels.instance }} is above 50 ms"
      - alert: FarthingRefuses
        expr: sum by (job, call) (rate(farthing_calls_total{code="RESOURCE_EXHAUSTED"}[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.call }} requests are rejected for lack of capacity"
      - alert: FarthingCrowded
        expr: increase(farthing_connections_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is rejecting connections on listener {{ $labels.listener }}"
      - alert: FarthingNotReadBack
        expr: time() - farthing_scrub_finished_timestamp_seconds > 3 * 86400 and farthing_uptime_seconds > 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: "Data on {{ $labels.instance }} has not been scrubbed for three days"
      - alert: FarthingPeerStalled
        expr: farthing_peer_stalled == 1 or farthing_peer_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A node is unreachable or receives no entries"
      - alert: FarthingStateFiles
        expr: farthing_state_files / farthing_state_files_limit > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The state has reached half of the snapshot file limit"
      - alert: FarthingNamespaceFills
        expr: farthing_record_namespace_used_ratio > 0.7
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A record namespace is 70 % full"
      - alert: FarthingBackupStalled
        expr: farthing_backup_age_seconds > 300 or up{job="farthing-backup"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The backup is more than five minutes old, or is not running"
      - alert: FarthingBackupBases
        expr: farthing_backup_bases > 100
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backup has more than 100 bases"
      - alert: FarthingSinkStalled
        expr: farthing_sink_failing == 1 or farthing_sink_lag_events > 100000 or up{job="farthing-sinks"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A sink is failing, far behind, or not running"
      - alert: FarthingDeadLetters
        expr: increase(farthing_sink_dead_letters_total[1h]) > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "A webhook receiver refused events"
  # Edges are a job of their own, `farthing-edge`, which asks each at its --metrics.
  - name: farthing-edge
    rules:
      - alert: FarthingEdgeDown
        expr: up{job="farthing-edge"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Edge {{ $labels.instance }} is unreachable"
      - alert: FarthingEdgeAlone
        expr: farthing_edge_ledger_silent_seconds > 20
        labels: {severity: critical}
        annotations:
          summary: "Edge {{ $labels.instance }} cannot reach the ledger: it will refuse payments when its allowances expire"
      - alert: FarthingEdgeUnpaid
        expr: farthing_edge_listed > 0 or increase(farthing_edge_unpaid_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The ledger refused payments that {{ $labels.instance }} had accepted"
      - alert: FarthingEdgeSettlementStalled
        expr: farthing_edge_unsettled_age_seconds > 120
        labels: {severity: critical}
        annotations:
          summary: "Edge {{ $labels.instance }} cannot settle accepted payments"
      - alert: FarthingScorerNotSharing
        expr: farthing_edge_risk_sharing_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Edge {{ $labels.instance }} cannot import the history of other scorers"
  # Whoever works on payments out of the ledger is a job of its own, `farthing-payments`, which asks each at its --metrics. All say the
  # same of what is open.
  - name: farthing-payments
    rules:
      - alert: FarthingNobodyPays
        expr: max by (job) (up{job="farthing-payments"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No payout worker is running: payouts are stalled"
      - alert: FarthingPaymentsAlone
        # What is told of open payments stands still meanwhile, so that none seems late.
        expr: min by (job) (farthing_payments_ledger_silent_seconds) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No payout worker can reach the ledger: payouts are stalled"
      - alert: FarthingPaymentsStuck
        # What the ledger refuses is tried again every quarter of an hour, and is not late in between.
        expr: >
          max by (job) (farthing_payments_overdue_seconds) > 300
          or max by (job) (increase(farthing_payments_stuck_total[20m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A payout is late, has an unknown outcome, or cannot be booked"
      - alert: FarthingPaymentsNeedSomebody
        expr: max by (job, phase) (farthing_payments_open{phase=~"review|failed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} payouts need operator action ({{ $labels.phase }})"
      - alert: FarthingDepositsInSuspense
        expr: max by (job) (farthing_deposits_in_suspense) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} bank credits reached no wallet"
      - alert: FarthingPayeesSuspended
        expr: max by (job) (farthing_payees_suspended) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} payees are suspended: a bank reported their accounts as closed or unknown"
      - alert: FarthingPayoutRunFailed
        expr: max by (job) (farthing_payout_runs_failed) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} payout runs cannot create payouts, or have failed ones"
      - alert: FarthingRailDown
        expr: >
          sum by (job, rail) (increase(farthing_rail_calls_total{answer!="given"}[30m])) > 1
          unless sum by (job, rail) (increase(farthing_rail_calls_total{answer="given"}[30m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Rail {{ $labels.rail }} has not responded for 30 minutes"
  # The same for the treasury: `farthing-treasury`.
  - name: farthing-treasury
    rules:
      - alert: FarthingTreasuryAlone
        expr: min by (job) (farthing_treasury_ledger_silent_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The treasury cannot read its pools: pool metrics are stale"
      - alert: FarthingPoolOutside
        expr: max by (job, pool) (abs(farthing_treasury_pool_outside_minor_units)) > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} has been outside its band for two hours"
      - alert: FarthingCashUnconfirmed
        expr: max by (job, from) (farthing_treasury_way_held{cause="unconfirmed"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A move from pool {{ $labels.from }} is held: its bank has not confirmed the funds"
      - alert: FarthingWayClosed
        expr: max by (job, from, to, rail, cause) (farthing_treasury_way_held{cause!="unconfirmed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The way from {{ $labels.from }} to {{ $labels.to }} by {{ $labels.rail }} is {{ $labels.cause }}"
      - alert: FarthingBudgetSpent
        expr: >
          max by (job, currency) (farthing_treasury_spent_minor_units)
          > 0.9 * max by (job, currency) (farthing_treasury_budget_minor_units)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "90 % of the daily {{ $labels.currency }} rebalancing budget is spent"
      - alert: FarthingTreasuryStopped
        expr: max by (job) (farthing_treasury_stopped) == 1 or max by (job) (up{job="farthing-treasury"}) == 0
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "No rebalancing for four hours: the treasury is stopped or not running"
  - name: farthing-services
    rules:
      - alert: FarthingGatewayUnready
        expr: farthing_service_ready{job="farthing-gateway"} == 0 or up{job="farthing-gateway"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Gateway {{ $labels.instance }} is down or cannot reach the cluster"
      - alert: FarthingGatewayErrors
        expr: sum by (job) (rate(farthing_gateway_requests_total{status=~"5.."}[5m])) > 0.01 * sum by (job) (rate(farthing_gateway_requests_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 1 % of HTTP requests fail with a server error"
      - alert: FarthingServiceUnready
        expr: farthing_service_ready{job!="farthing-gateway"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.instance }} is not ready"
