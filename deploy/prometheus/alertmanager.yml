# Alertmanager configuration that sends one notification for one cause. Add your pager, mail or chat to the receiver.
route:
  receiver: operators
  group_by: [cluster, alertname]
  # The fastest symptom of a lost quorum fires up to 40 s before FarthingServesNobody. Do not shorten this.
  group_wait: 45s
  group_interval: 1m
  repeat_interval: 4h

receivers:
  # Without an integration, such as pagerduty_configs or email_configs, Alertmanager notifies nobody.
  - name: operators

# Each source is a cause, and its targets are its symptoms. In the rule files, a cause must fire before its symptoms notify (`for`),
# and must outlast them (`keep_firing_for`).
inhibit_rules:
  - source_matchers: [alertname = FarthingServesNobody]
    target_matchers: ['alertname =~ "Farthing(HostDown|NodeDown|NodeStale|PeerStalled|Behind|Elections|SlowWrites|ConsumerBehind)"']
    equal: [cluster]
  - source_matchers: [alertname = FarthingServesNobody]
    target_matchers:
      - alertname =~ "Farthing(ServiceUnready|GatewayUnready|GatewayErrors|BackupStalled|SinkStalled|PaymentsAlone|TreasuryAlone)"
    equal: [cluster]
  - source_matchers: [alertname = FarthingServesNobody]
    target_matchers: ['alertname =~ "Farthing(EdgeAlone|EdgeSettlementStalled|ScorerNotSharing)"']
    equal: [cluster]

  - source_matchers: [alertname = FarthingHostDown]
    target_matchers: ['alertname =~ "Farthing(NodeDown|GatewayUnready|BackupStalled|SinkStalled|EdgeDown)"']
    equal: [cluster, host]
  # A host that is cut off from the others. A stalled backup still notifies, because a new node can be stale for hours.
  - source_matchers: [alertname = FarthingNodeStale, 'host =~ ".+"']
    target_matchers: ['alertname =~ "Farthing(GatewayUnready|SinkStalled)"']
    equal: [cluster, host]
  # The other nodes report a faulty node as their peer.
  - source_matchers: ['alertname =~ "Farthing(NodeDown|NodeStale|DiskStalled)"']
    target_matchers: ['alertname =~ "Farthing(PeerStalled|Behind)"']
    equal: [cluster]
  - source_matchers: [alertname = FarthingDiskStalled]
    target_matchers: ['alertname =~ "Farthing(Alarm|NodeStale|SlowDisk)"']
    equal: [cluster, instance]

  - source_matchers: ['alertname =~ "Farthing(BackupStalled|SinkStalled)"']
    target_matchers: [alertname = FarthingServiceUnready]
    equal: [cluster, instance]
  - source_matchers: ['alertname =~ "Farthing(PaymentsAlone|TreasuryAlone)"']
    target_matchers: [alertname = FarthingServiceUnready]
    equal: [cluster, job]
  - source_matchers: [alertname = FarthingSinkStalled]
    target_matchers: [alertname = FarthingConsumerBehind, 'cursor =~ "sink/.*"']
    equal: [cluster]
  - source_matchers: [alertname = FarthingEdgeAlone]
    target_matchers: ['alertname =~ "Farthing(EdgeSettlementStalled|ScorerNotSharing)"']
    equal: [cluster, instance]
  - source_matchers: [alertname = FarthingPayoutRunFailed]
    target_matchers: [alertname = FarthingPaymentsNeedSomebody, phase = failed]
    equal: [cluster]
