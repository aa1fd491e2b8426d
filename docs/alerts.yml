# Alerts on what `dlock export` and the holders of locks tell. docs/monitoring.md says
# what each means and what to do; docs/alerts_test.yml tests them:
#
#   promtool check rules alerts.yml && promtool test rules alerts_test.yml
#
# They expect the exporter under the job "dlock". Severity critical is worth waking
# somebody, warning is not.
groups:
  - name: dlock-exporter
    rules:
      - alert: DlockExporterDown
        expr: up{job="dlock"} == 0 or absent(up{job="dlock"})
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: dlock export is not there
          description: Nothing is known of the locks, and none of the other alerts can fire. Look whether it runs, and whether Prometheus has its address and password.
      - alert: DlockExporterStale
        expr: time() - dlock_last_look_timestamp_seconds > 60 + 5 * dlock_look_interval_seconds
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: dlock export on {{ $labels.instance }} does not look any more
          description: Its newest look ended {{ $value | humanizeDuration }} ago, so all its figures are of that time. Start it anew; /healthz tells the same to whoever supervises it.
      - alert: DlockBlind
        expr: dlock_snapshot_blind == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: dlock export on {{ $labels.instance }} does not see all locks
          description: Too few nodes answer it, or its scan of the keys is not over. Locks that are stuck or split may be missing from the figures; /readyz tells the reason.
      - alert: DlockHistoryIncomplete
        expr: increase(dlock_events_total{kind="gap"}[15m]) > 2 or increase(dlock_events_missed_total[15m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: dlock export on {{ $labels.instance }} misses what happens to locks
          description: Its looks come too late again and again, or more happens than it can count, so holds and events are too few. Give it more processor time, a longer --interval or fewer names by --match.

  - name: dlock-nodes
    rules:
      - alert: DlockNodeDown
        expr: dlock_node_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Redis node {{ $labels.node }} does not answer
          description: Locks need a quorum of the configured nodes, whether or not they answer. dlock doctor tells why the node is silent.
      - alert: DlockQuorumAtRisk
        expr: dlock_nodes_up == dlock_nodes_needed and dlock_nodes > dlock_nodes_needed
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: One more node down, and no lock can be taken
          description: Only {{ $value }} nodes answer, which is the quorum. Bring the others back before anything else is restarted.
      - alert: DlockQuorumLost
        expr: dlock_nodes_up < dlock_nodes_needed
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: No lock can be taken or renewed
          description: Only {{ $value }} nodes answer, fewer than are needed. Holders lose their locks when their time is over.
      - alert: DlockClockOffset
        expr: max without (node) (dlock_node_clock_offset_seconds) - min without (node) (dlock_node_clock_offset_seconds) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The clocks of the Redis nodes are {{ $value | humanizeDuration }} apart
          description: A lock of 10 s allows for 102 ms of drift. A steady difference ends no lock early, one that is put right in a step does. Look at their time synchronisation.
      - alert: DlockClockJump
        expr: dlock_findings{about="node",id="clock-jump",severity="high"} > 0
        labels:
          severity: critical
        annotations:
          summary: The clock of a Redis node jumped ahead
          description: Each lock on it ended that much too early. Do not rely on locks that were taken before; dlock doctor names the node.
      - alert: DlockNodeForgot
        expr: dlock_findings{about="node",id="restarted",severity="high"} > 0
        labels:
          severity: critical
        annotations:
          summary: A Redis node was restarted and has forgotten its locks
          description: It grants again what is still held, so a lock may have two holders. Do not rely on locks that were taken before; dlock doctor names the node.
      - alert: DlockEviction
        expr: dlock_findings{about="node",id="eviction",severity="high"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Redis nodes may drop locks when their memory is full
          description: Set maxmemory-policy noeviction on {{ $value }} of them, or keep locks on servers of their own. dlock doctor names the nodes.
      - alert: DlockNodeRefusesWrites
        expr: sum without (id) (dlock_findings{about="node",id=~"misconf|no-replicas|not-serving|out-of-memory",severity="high"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A Redis node answers and takes no locks
          description: A full disk or memory, missing replicas, or data that is still being loaded; dlock doctor tells which node and why.
      - alert: DlockVotesNotIndependent
        expr: sum without (id) (dlock_findings{about="node",id=~"same-server|replica-voter",severity="high"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Nodes that vote on locks are copies of one another
          description: Two votes are one server or its replica, so a lock that has a quorum may be on too few servers. dlock doctor names them.

  - name: dlock-locks
    rules:
      - alert: DlockSplit
        expr: dlock_locks{state="split"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Locks of {{ $labels.group }} are split between owners ({{ $value }})
          description: The nodes store several tokens and none has a quorum, so nobody holds them and nobody can take them. dlock ls --fail-on split lists them, dlock get tells who they are split between.
      - alert: DlockNoExpiry
        expr: dlock_locks_flagged{flag="no-expiry"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Locks of {{ $labels.group }} have no expiry ({{ $value }})
          description: They stay until somebody deletes them. Find out whether their holders live; if not, dlock release KEY --if-no-expiry frees one.
      - alert: DlockBlocking
        expr: dlock_locks_blocking > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Locks of {{ $labels.group }} keep clients waiting ({{ $value }})
          description: They are held for longer than --stuck-after while somebody waits. dlock ls --fail-on blocking,no-expiry names them; dlock get KEY tells who holds and who waits.
      # For libraries that do not record who waits. It also fires for a healthy leader;
      # where there are such locks, ask for dlock_locks_silent instead.
      - alert: DlockStuck
        expr: dlock_locks_flagged{flag="stuck"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Locks of {{ $labels.group }} are held for too long ({{ $value }})
          description: Longer than --stuck-after of the exporter. Ask their holders before you release them; dlock get KEY tells who they are.
      - alert: DlockDegraded
        expr: dlock_locks_flagged{flag="degraded"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Locks of {{ $labels.group }} are held by a bare quorum ({{ $value }})
          description: One vote less ends each of them. If all nodes are up, their holders do not renew them, or cannot reach some node.

  - name: dlock-holders
    rules:
      - alert: DlockLockLost
        expr: sum without (instance) (increase(dlock_client_losses_total{reason=~"expired|gone|taken|suspended"}[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: Holders of {{ $labels.group }} lost locks while they worked ({{ $labels.reason }})
          description: What they wrote after that is safe only where the storage checks the fencing token. Compare with the alerts about nodes and with the times of pauses.
      - alert: DlockNoQuorumForHolders
        expr: sum without (instance) (rate(dlock_client_acquisitions_total{outcome="no_quorum"}[5m])) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Locks of {{ $labels.group }} cannot be taken, since too few nodes answer
          description: The processes that lock do not reach a quorum. If dlock export does, look at the network between them, and at their node timeout.
