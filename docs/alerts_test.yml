# promtool test rules alerts_test.yml
rule_files:
  - alerts.yml

evaluation_interval: 30s

tests:
  - name: all is well
    interval: 30s
    input_series:
      - {series: 'up{job="dlock",instance="e"}', values: '1x40'}
      - {series: 'dlock_last_look_timestamp_seconds{job="dlock",instance="e"}', values: '0+30x40'}
      - {series: 'dlock_look_interval_seconds{job="dlock",instance="e"}', values: '1x40'}
      - {series: 'dlock_snapshot_blind{job="dlock",instance="e"}', values: '0x40'}
      - {series: 'dlock_events_total{job="dlock",instance="e",kind="gap"}', values: '0x10 1x30'}
      - {series: 'dlock_events_total{job="dlock",instance="e",kind="taken"}', values: '0+50x40'}
      - {series: 'dlock_events_missed_total{job="dlock",instance="e"}', values: '0x40'}
      - {series: 'dlock_node_up{job="dlock",instance="e",node="n1"}', values: '1x40'}
      - {series: 'dlock_nodes{job="dlock",instance="e"}', values: '5x40'}
      - {series: 'dlock_nodes_needed{job="dlock",instance="e"}', values: '3x40'}
      - {series: 'dlock_nodes_up{job="dlock",instance="e"}', values: '5x40'}
      - {series: 'dlock_node_clock_offset_seconds{job="dlock",instance="e",node="n1"}', values: '0.02x40'}
      - {series: 'dlock_node_clock_offset_seconds{job="dlock",instance="e",node="n2"}', values: '-0.02x40'}
      - {series: 'dlock_findings{job="dlock",instance="e",id="eviction",severity="low",about="node"}', values: '1x40'}
      - {series: 'dlock_findings{job="dlock",instance="e",id="restarted",severity="medium",about="node"}', values: '1x40'}
      - {series: 'dlock_locks{job="dlock",instance="e",group="order:*",state="held"}', values: '9x40'}
      - {series: 'dlock_locks{job="dlock",instance="e",group="order:*",state="split"}', values: '0x40'}
      - {series: 'dlock_locks_flagged{job="dlock",instance="e",group="order:*",flag="no-expiry"}', values: '0x40'}
      - {series: 'dlock_client_losses_total{job="web",instance="w",group="order:*",reason="max_hold"}', values: '0+1x40'}
      - {series: 'dlock_client_acquisitions_total{job="web",instance="w",group="order:*",outcome="not_acquired"}', values: '0+9x40'}
    alert_rule_test:
      - {eval_time: 15m, alertname: DlockExporterDown}
      - {eval_time: 15m, alertname: DlockExporterStale}
      - {eval_time: 15m, alertname: DlockBlind}
      - {eval_time: 20m, alertname: DlockHistoryIncomplete}
      - {eval_time: 15m, alertname: DlockNodeDown}
      - {eval_time: 15m, alertname: DlockQuorumAtRisk}
      - {eval_time: 15m, alertname: DlockQuorumLost}
      - {eval_time: 15m, alertname: DlockClockOffset}
      - {eval_time: 15m, alertname: DlockClockJump}
      - {eval_time: 15m, alertname: DlockNodeForgot}
      - {eval_time: 15m, alertname: DlockEviction}
      - {eval_time: 15m, alertname: DlockNodeRefusesWrites}
      - {eval_time: 15m, alertname: DlockVotesNotIndependent}
      - {eval_time: 15m, alertname: DlockSplit}
      - {eval_time: 15m, alertname: DlockNoExpiry}
      - {eval_time: 15m, alertname: DlockStuck}
      - {eval_time: 15m, alertname: DlockDegraded}
      - {eval_time: 15m, alertname: DlockLockLost}
      - {eval_time: 15m, alertname: DlockNoQuorumForHolders}

  - name: a single server, and a cluster, are at no more risk than ever
    interval: 30s
    input_series:
      - {series: 'up{job="dlock",instance="single"}', values: '1x40'}
      - {series: 'dlock_nodes{instance="single"}', values: '1x40'}
      - {series: 'dlock_nodes_needed{instance="single"}', values: '1x40'}
      - {series: 'dlock_nodes_up{instance="single"}', values: '1x40'}
      - {series: 'dlock_nodes{instance="cluster"}', values: '3x40'}
      - {series: 'dlock_nodes_needed{instance="cluster"}', values: '3x40'}
      - {series: 'dlock_nodes_up{instance="cluster"}', values: '3x10 2x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: DlockQuorumAtRisk}
      - eval_time: 15m
        alertname: DlockQuorumLost
        exp_alerts:
          - exp_labels: {severity: critical, instance: cluster}
            exp_annotations:
              summary: No lock can be taken or renewed
              description: Only 2 nodes answer, fewer than are needed. Holders lose their locks when their time is over.

  - name: the exporter has gone
    interval: 30s
    input_series:
      - {series: 'up{job="dlock",instance="e"}', values: '1x4 0x10 _x20'}
      - {series: 'dlock_nodes{instance="e"}', values: '1x4'}
    alert_rule_test:
      - {eval_time: 4m, alertname: DlockExporterDown}
      - eval_time: 6m
        alertname: DlockExporterDown
        exp_alerts:
          - exp_labels: &down {severity: warning, job: dlock, instance: e}
            exp_annotations: &gone
              summary: dlock export is not there
              description: Nothing is known of the locks, and none of the other alerts can fire. Look whether it runs, and whether Prometheus has its address and password.
      - eval_time: 16m
        alertname: DlockExporterDown
        exp_alerts:
          - exp_labels: {severity: warning, job: dlock}
            exp_annotations: *gone

  - name: the exporter is there and sees nothing
    interval: 30s
    input_series:
      - {series: 'up{job="dlock",instance="e"}', values: '1x80'}
      - {series: 'dlock_last_look_timestamp_seconds{instance="e"}', values: '0+30x10 300x70'}
      - {series: 'dlock_look_interval_seconds{instance="e"}', values: '1x80'}
      - {series: 'dlock_snapshot_blind{instance="e"}', values: '1x80'}
      - {series: 'dlock_events_total{instance="e",kind="gap"}', values: '0+1x80'}
      - {series: 'dlock_events_missed_total{instance="f"}', values: '0+1x80'}
    alert_rule_test:
      - {eval_time: 4m, alertname: DlockBlind}
      - eval_time: 6m
        alertname: DlockBlind
        exp_alerts:
          - exp_labels: {severity: warning, instance: e}
            exp_annotations:
              summary: dlock export on e does not see all locks
              description: Too few nodes answer it, or its scan of the keys is not over. Locks that are stuck or split may be missing from the figures; /readyz tells the reason.
      - {eval_time: 6m, alertname: DlockExporterStale}
      - eval_time: 10m
        alertname: DlockExporterStale
        exp_alerts:
          - exp_labels: {severity: warning, instance: e}
            exp_annotations:
              summary: dlock export on e does not look any more
              description: Its newest look ended 5m 0s ago, so all its figures are of that time. Start it anew; /healthz tells the same to whoever supervises it.
      - eval_time: 30m
        alertname: DlockHistoryIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, instance: e, kind: gap}
            exp_annotations:
              summary: dlock export on e misses what happens to locks
              description: &misses Its looks come too late again and again, or more happens than it can count, so holds and events are too few. Give it more processor time, a longer --interval or fewer names by --match.
          - exp_labels: {severity: warning, instance: f}
            exp_annotations:
              summary: dlock export on f misses what happens to locks
              description: *misses

  - name: nodes go one after the other
    interval: 30s
    input_series:
      - {series: 'dlock_node_up{instance="e",node="n4"}', values: '1x4 0x40'}
      - {series: 'dlock_nodes{instance="e"}', values: '5x44'}
      - {series: 'dlock_nodes_needed{instance="e"}', values: '3x44'}
      - {series: 'dlock_nodes_up{instance="e"}', values: '5x4 4x9 3x9 2x20'}
    alert_rule_test:
      - {eval_time: 3m, alertname: DlockNodeDown}
      - eval_time: 6m
        alertname: DlockNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, instance: e, node: n4}
            exp_annotations:
              summary: Redis node n4 does not answer
              description: Locks need a quorum of the configured nodes, whether or not they answer. dlock doctor tells why the node is silent.
      - {eval_time: 6m, alertname: DlockQuorumAtRisk}
      - eval_time: 11m
        alertname: DlockQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, instance: e}
            exp_annotations:
              summary: One more node down, and no lock can be taken
              description: Only 3 nodes answer, which is the quorum. Bring the others back before anything else is restarted.
      - {eval_time: 11m, alertname: DlockQuorumLost}
      - eval_time: 15m
        alertname: DlockQuorumLost
        exp_alerts:
          - exp_labels: {severity: critical, instance: e}
            exp_annotations:
              summary: No lock can be taken or renewed
              description: Only 2 nodes answer, fewer than are needed. Holders lose their locks when their time is over.
      - {eval_time: 15m, alertname: DlockQuorumAtRisk}

  - name: what is wrong with nodes
    interval: 30s
    input_series:
      - {series: 'dlock_node_clock_offset_seconds{instance="e",node="n1"}', values: '0.25x40'}
      - {series: 'dlock_node_clock_offset_seconds{instance="e",node="n2"}', values: '-0.25x40'}
      - {series: 'dlock_node_clock_offset_seconds{instance="alone",node="n1"}', values: '5x40'}
      - {series: 'dlock_findings{instance="e",id="clock-jump",severity="high",about="node"}', values: '1x40'}
      - {series: 'dlock_findings{instance="e",id="restarted",severity="high",about="node"}', values: '_x4 1x20'}
      - {series: 'dlock_findings{instance="e",id="eviction",severity="high",about="node"}', values: '2x40'}
      - {series: 'dlock_findings{instance="e",id="misconf",severity="high",about="node"}', values: '1x40'}
      - {series: 'dlock_findings{instance="e",id="same-server",severity="high",about="node"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 9m, alertname: DlockClockOffset}
      - eval_time: 15m
        alertname: DlockClockOffset
        exp_alerts:
          - exp_labels: {severity: warning, instance: e}
            exp_annotations:
              summary: The clocks of the Redis nodes are 500ms apart
              description: A lock of 10 s allows for 102 ms of drift. A steady difference ends no lock early, one that is put right in a step does. Look at their time synchronisation.
      - eval_time: 1m
        alertname: DlockClockJump
        exp_alerts:
          - exp_labels: {severity: critical, instance: e, id: clock-jump, about: node}
            exp_annotations:
              summary: The clock of a Redis node jumped ahead
              description: Each lock on it ended that much too early. Do not rely on locks that were taken before; dlock doctor names the node.
      - {eval_time: 1m, alertname: DlockNodeForgot}
      - eval_time: 3m
        alertname: DlockNodeForgot
        exp_alerts:
          - exp_labels: {severity: critical, instance: e, id: restarted, about: node}
            exp_annotations:
              summary: A Redis node was restarted and has forgotten its locks
              description: It grants again what is still held, so a lock may have two holders. Do not rely on locks that were taken before; dlock doctor names the node.
      - eval_time: 15m
        alertname: DlockEviction
        exp_alerts:
          - exp_labels: {severity: warning, instance: e, id: eviction, about: node}
            exp_annotations:
              summary: Redis nodes may drop locks when their memory is full
              description: Set maxmemory-policy noeviction on 2 of them, or keep locks on servers of their own. dlock doctor names the nodes.
      - eval_time: 15m
        alertname: DlockNodeRefusesWrites
        exp_alerts:
          - exp_labels: {severity: critical, instance: e, about: node}
            exp_annotations:
              summary: A Redis node answers and takes no locks
              description: A full disk or memory, missing replicas, or data that is still being loaded; dlock doctor tells which node and why.
      - eval_time: 15m
        alertname: DlockVotesNotIndependent
        exp_alerts:
          - exp_labels: {severity: critical, instance: e, about: node}
            exp_annotations:
              summary: Nodes that vote on locks are copies of one another
              description: Two votes are one server or its replica, so a lock that has a quorum may be on too few servers. dlock doctor names them.

  - name: what is wrong with locks
    interval: 30s
    input_series:
      - {series: 'dlock_locks{instance="e",group="order:*",state="split"}', values: '0x4 2x40'}
      - {series: 'dlock_locks_flagged{instance="e",group="order:*",flag="no-expiry"}', values: '3x44'}
      - {series: 'dlock_locks_flagged{instance="e",group="job",flag="stuck"}', values: '1x44'}
      - {series: 'dlock_locks_blocking{instance="e",group="job"}', values: '0x4 1x40'}
      - {series: 'dlock_locks_flagged{instance="e",group="job",flag="degraded"}', values: '1x10 0x5 1x40'}
    alert_rule_test:
      - {eval_time: 2m, alertname: DlockSplit}
      - eval_time: 4m
        alertname: DlockSplit
        exp_alerts:
          - exp_labels: {severity: critical, instance: e, group: 'order:*', state: split}
            exp_annotations:
              summary: Locks of order:* are split between owners (2)
              description: The nodes store several tokens and none has a quorum, so nobody holds them and nobody can take them. dlock ls --fail-on split lists them, dlock get tells who they are split between.
      - eval_time: 6m
        alertname: DlockNoExpiry
        exp_alerts:
          - exp_labels: {severity: warning, instance: e, group: 'order:*', flag: no-expiry}
            exp_annotations:
              summary: Locks of order:* have no expiry (3)
              description: They stay until somebody deletes them. Find out whether their holders live; if not, dlock release KEY --if-no-expiry frees one.
      - eval_time: 6m
        alertname: DlockStuck
        exp_alerts:
          - exp_labels: {severity: warning, instance: e, group: job, flag: stuck}
            exp_annotations:
              summary: Locks of job are held for too long (1)
              description: Longer than --stuck-after of the exporter. Ask their holders before you release them; dlock get KEY tells who they are.
      - {eval_time: 2m, alertname: DlockBlocking}
      - eval_time: 6m
        alertname: DlockBlocking
        exp_alerts:
          - exp_labels: {severity: critical, instance: e, group: job}
            exp_annotations:
              summary: Locks of job keep clients waiting (1)
              description: They are held for longer than --stuck-after while somebody waits. dlock ls --fail-on blocking,no-expiry names them; dlock get KEY tells who holds and who waits.
      - {eval_time: 20m, alertname: DlockDegraded}
      - eval_time: 25m
        alertname: DlockDegraded
        exp_alerts:
          - exp_labels: {severity: warning, instance: e, group: job, flag: degraded}
            exp_annotations:
              summary: Locks of job are held by a bare quorum (1)
              description: One vote less ends each of them. If all nodes are up, their holders do not renew them, or cannot reach some node.

  - name: holders suffer
    interval: 30s
    input_series:
      - {series: 'dlock_client_losses_total{job="web",instance="w1",group="order:*",reason="taken"}', values: '0x10 1x30'}
      - {series: 'dlock_client_acquisitions_total{job="web",instance="w1",group="order:*",outcome="no_quorum"}', values: '0+3x40'}
    alert_rule_test:
      - {eval_time: 4m, alertname: DlockLockLost}
      - eval_time: 8m
        alertname: DlockLockLost
        exp_alerts:
          - exp_labels: {severity: warning, job: web, group: 'order:*', reason: taken}
            exp_annotations:
              summary: Holders of order:* lost locks while they worked (taken)
              description: What they wrote after that is safe only where the storage checks the fencing token. Compare with the alerts about nodes and with the times of pauses.
      - eval_time: 10m
        alertname: DlockNoQuorumForHolders
        exp_alerts:
          - exp_labels: {severity: critical, job: web, group: 'order:*', outcome: no_quorum}
            exp_annotations:
              summary: Locks of order:* cannot be taken, since too few nodes answer
              description: The processes that lock do not reach a quorum. If dlock export does, look at the network between them, and at their node timeout.
