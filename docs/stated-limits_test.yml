# promtool test rules stated-limits_test.yml
#
# The statements are those of stated-limits.yml, and any further ones among the input series.
# alerts_test.yml tests the alerts without statements.
rule_files:
  - stated-limits.yml
  - alerts.yml

evaluation_interval: 15s
group_eval_order: [dlock-statements, dlock-exporter, dlock-locks, dlock-stated]

tests:
  - name: a job passes its limit, and is released
    interval: 1m
    input_series:
      - &up {series: 'up{job="dlock"}', values: '1x200'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",group="nightly"}', values: '0+60x125 stale'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",group="backfill"}', values: '0+86400x130'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",group="unstated"}', values: '0+86400x130'}
    promql_expr_test:
      - eval_time: 120m
        expr: &ever 'group by (alertname, instance, deployment, group, cause) (max_over_time(ALERTS{alertstate="firing"}[1d]))'
      - eval_time: 121m
        expr: &firing 'group by (alertname, instance, deployment, group, cause) (ALERTS{alertstate="firing"})'
        exp_samples: [{labels: '{alertname="DlockHeldTooLong",instance="a",group="nightly"}', value: 1}]
      - {eval_time: 126m, expr: *firing}

  - name: a failed scrape and a stall do not resolve a hold's alert
    interval: 15s
    input_series:
      - {series: 'up{job="dlock",instance="a"}', values: '1 1 0 1x9'}
      - {series: 'dlock_snapshot_blind{job="dlock",instance="a"}', values: '0 0 stale 0 1 1 0x6'}
      - {series: 'dlock_oldest_hold_seconds{job="dlock",instance="a",group="nightly"}', values: '9000 9015 stale 9045 stale _ 9090 stale'}
    promql_expr_test:
      - {eval_time: 90s, expr: 'sum(count_over_time(ALERTS{alertname="DlockHeldTooLong"}[1h]))', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 105s, expr: *firing}

  - name: a released lock's alert resolves beside a blind deployment, and no failed scrape brings it back
    interval: 15s
    input_series:
      - {series: 'up{job="dlock",instance="a"}', values: '1 1 1 1 0 1x5'}
      - {series: 'dlock_snapshot_blind{job="dlock",instance="a",deployment="prod"}', values: '0 0 0 0 stale 0x5'}
      - {series: 'dlock_snapshot_blind{job="dlock",instance="a",deployment="staging"}', values: '1 1 1 1 stale 1x5'}
      - {series: 'dlock_oldest_hold_seconds{job="dlock",instance="a",deployment="prod",group="nightly"}', values: '9000 9015 stale'}
    promql_expr_test:
      - {eval_time: 2m, expr: 'sum(count_over_time(ALERTS{alertname="DlockHeldTooLong"}[1h]))', exp_samples: [{labels: '{}', value: 2}]}

  - name: only the two guesses give way, and only for stated groups
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock_locks_problem{instance="a",group="nightly",status="blocking"}', values: '1x9'}
      - {series: 'dlock_locks_problem{instance="a",group="backfill",status="overdue"}', values: '1x9'}
      - {series: 'dlock_locks_problem{instance="a",deployment="prod",group="scheduler",status="blocking"}', values: '1x9'}
      - {series: 'dlock_locks_problem{instance="a",group="scheduler",status="two-holders?"}', values: '1x9'}
      - {series: 'dlock_locks_no_expiry_suspect{instance="a",group="nightly"}', values: '1x9'}
      - {series: 'dlock_locks_leaked{instance="a",group="order:*"}', values: '5x9'}
      - {series: 'dlock_locks_problem{instance="a",group="unstated",status="blocking"}', values: '1x9'}
    promql_expr_test:
      - eval_time: 9m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="DlockHolderAtRisk",instance="a",group="scheduler"}', value: 1}
          - {labels: '{alertname="DlockNoExpiry",instance="a",group="nightly"}', value: 1}
          - {labels: '{alertname="DlockLeak",instance="a",group="order:*"}', value: 1}
          - {labels: '{alertname="DlockStuck",instance="a",group="unstated"}', value: 1}
          - {labels: '{alertname="DlockBlocking",instance="a",group="unstated"}', value: 1}

  - name: a statement that names a deployment applies only there, and replaces the general one
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock:max_hold:seconds{deployment="staging",group="nightly"}', values: '36000x9'}
      - {series: 'dlock:max_hold:seconds{deployment="prod",group="sync"}', values: '60x9'}
      - {series: 'dlock:leaders{deployment="staging",group="scheduler"}', values: '0x9'}
      - {series: 'dlock:leaders{deployment="staging",group="relay"}', values: '1x9'}
      - {series: 'dlock_snapshot_blind{instance="a",deployment="prod"}', values: '0x9'}
      - {series: 'dlock_snapshot_blind{instance="a",deployment="staging"}', values: '0x9'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",deployment="prod",group="nightly"}', values: '9000x9'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",deployment="staging",group="nightly"}', values: '9000x9'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",deployment="prod",group="sync"}', values: '9000x9'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",deployment="staging",group="sync"}', values: '9000x9'}
      - {series: 'dlock_locks_problem{instance="a",deployment="prod",group="sync",status="overdue"}', values: '1x9'}
      - {series: 'dlock_locks_problem{instance="a",deployment="staging",group="sync",status="overdue"}', values: '1x9'}
    promql_expr_test:
      - eval_time: 9m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="DlockHeldTooLong",instance="a",deployment="prod",group="nightly"}', value: 1}
          - {labels: '{alertname="DlockHeldTooLong",instance="a",deployment="prod",group="sync"}', value: 1}
          - {labels: '{alertname="DlockStuck",instance="a",deployment="staging",group="sync"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="a",deployment="prod",group="scheduler"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="a",deployment="staging",group="relay"}', value: 1}

  - name: a leader is deployed, stops renewing, is replaced, and then has no successor
    interval: 1m
    input_series:
      - *up
      - &sees {series: 'dlock_snapshot_blind{instance="a"}', values: '0x60'}
      - {series: 'dlock_locks{instance="a",group="scheduler",state="held"}', values: '1 0 1 0 0 0 0 1x22 0x9 stale'}
      - {series: 'dlock_locks_silent{instance="a",group="scheduler"}', values: '0x9 1x9 0x19 stale'}
    promql_expr_test:
      - {eval_time: 14m45s, expr: *ever}
      - eval_time: 15m
        expr: *firing
        exp_samples: &noLeader [{labels: '{alertname="DlockNoLeader",instance="a",group="scheduler"}', value: 1}]
      - {eval_time: 20m, expr: *firing}
      - {eval_time: 34m45s, expr: *firing}
      - {eval_time: 35m, expr: *firing, exp_samples: *noLeader}
      - {eval_time: 41m, expr: *firing, exp_samples: *noLeader}

  - name: one of three leaders is missing
    interval: 1m
    input_series:
      - *up
      - *sees
      - &leads {series: 'dlock_locks{instance="a",group="scheduler",state="held"}', values: '1x60'}
      - {series: 'dlock:leaders{group="shard:*"}', values: '3x20'}
      - {series: 'dlock_locks{instance="a",group="shard:*",state="held"}', values: '4x4 3x4 2x10'}
    promql_expr_test:
      - {eval_time: 14m, expr: *ever}
      - {eval_time: 15m, expr: *firing, exp_samples: [{labels: '{alertname="DlockNoLeader",instance="a",group="shard:*"}', value: 1}]}

  - name: a leader in one deployment hides no missing one, even if that was never seen
    interval: 1m
    input_series:
      - *up
      - *sees
      - *leads
      - {series: 'dlock:leaders{group="relay"}', values: '1x20'}
      - {series: 'dlock_locks{instance="a",group="relay",state="held"}', values: '1x20'}
      - {series: 'dlock_snapshot_blind{instance="b"}', values: '0x20'}
      - {series: 'dlock_locks{instance="b",group="relay",state="held"}', values: '1x20'}
      - {series: 'dlock_snapshot_blind{instance="c",deployment="prod"}', values: '0x20'}
      - {series: 'dlock_locks{instance="c",deployment="prod",group="scheduler",state="held"}', values: '1x20'}
      - {series: 'dlock_snapshot_blind{instance="c",deployment="staging"}', values: '0x20'}
      - {series: 'dlock_snapshot_blind{instance="late"}', values: '_x9 0x10'}
    promql_expr_test:
      - eval_time: 15m15s
        expr: *ever
        exp_samples:
          - {labels: '{alertname="DlockNoLeader",instance="b",group="scheduler"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="c",deployment="prod",group="relay"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="c",deployment="staging",group="scheduler"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="c",deployment="staging",group="relay"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="late",group="scheduler"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="late",group="relay"}', value: 1}

  - name: two exporters of one deployment, and two statements about one group
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock:max_hold:seconds{group="nightly",team="billing"}', values: '600x20'}
      - {series: 'dlock:leaders{deployment="prod",group="scheduler",team="billing"}', values: '1x20'}
      - {series: 'dlock:leaders{deployment="prod",group="scheduler",team="shop"}', values: '0x20'}
      - {series: 'dlock_snapshot_blind{instance="a",deployment="prod"}', values: '0x20'}
      - {series: 'dlock_snapshot_blind{instance="b",deployment="prod"}', values: '0x20'}
      - {series: 'dlock_oldest_hold_seconds{instance="a",deployment="prod",group="nightly"}', values: '601x9 stale'}
      - {series: 'dlock_oldest_hold_seconds{instance="b",deployment="prod",group="nightly"}', values: '601x9 stale'}
      # The globs of b leave out this key.
      - {series: 'dlock_locks{instance="a",deployment="prod",group="scheduler",state="held"}', values: '1x9 0x10'}
    promql_expr_test:
      - eval_time: 14m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="DlockHeldTooLong",instance="a",deployment="prod",group="nightly"}', value: 1}
          - {labels: '{alertname="DlockHeldTooLong",instance="b",deployment="prod",group="nightly"}', value: 1}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="DlockNoLeader",instance="a",deployment="prod",group="scheduler"}', value: 1}
          - {labels: '{alertname="DlockNoLeader",instance="b",deployment="prod",group="scheduler"}', value: 1}

  - name: the labels of a target keep deployments of one name apart, and stay on the alert
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock_snapshot_blind{instance="a",deployment="prod",region="eu"}', values: '0x9'}
      - {series: 'dlock_snapshot_blind{instance="b",deployment="prod",region="us"}', values: '0x9'}
      - {series: 'dlock_locks{instance="a",deployment="prod",region="eu",group="scheduler",state="held"}', values: '1x9'}
    promql_expr_test:
      - eval_time: 9m
        expr: group by (alertname, region) (ALERTS)
        exp_samples: [{labels: '{alertname="DlockNoLeader",region="us"}', value: 1}]

  - name: an exporter that cannot see the leader raises only its own alert
    interval: 1m
    input_series:
      - {series: 'dlock_snapshot_blind{instance="blind"}', values: '0x4 1x14 0x10'}
      - {series: 'dlock_locks{instance="blind",group="scheduler",state="held"}', values: '1x4 stale _x14 1x10'}
      - {series: 'up{job="dlock",instance="restarted"}', values: '1x4 0x12 1x12'}
      - {series: 'dlock_snapshot_blind{instance="restarted"}', values: '0x4 stale _x12 1 1 0x10'}
      - {series: 'dlock_locks{instance="restarted",group="scheduler",state="held"}', values: '1x4 stale _x14 1x10'}
      # Its last poll fell between two terms.
      - {series: 'dlock_snapshot_blind{instance="stale"}', values: '0x30'}
      - {series: 'dlock_last_look_timestamp_seconds{instance="stale"}', values: '0x30'}
      - {series: 'dlock_look_interval_seconds{instance="stale"}', values: '1x30'}
      # It cannot read a node that the leader's quorum needs.
      - {series: 'dlock_snapshot_blind{instance="unsure"}', values: '0x30'}
      - {series: 'dlock_locks{instance="unsure",group="scheduler",state="held"}', values: '0x30'}
      - {series: 'dlock_locks{instance="unsure",group="scheduler",state="unknown"}', values: '1x30'}
    promql_expr_test:
      - eval_time: 30m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="DlockBlind",instance="blind"}', value: 1}
          - {labels: '{alertname="DlockExporterDown",instance="restarted"}', value: 1}
          - {labels: '{alertname="DlockExporterStale",instance="stale"}', value: 1}

  - name: an exporter that has stopped scanning does not vouch for a leader
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock_snapshot_blind{instance="a",deployment="prod"}', values: '0x9'}
      - {series: 'dlock_snapshot_blind{instance="stale",deployment="prod"}', values: '0x9'}
      - {series: 'dlock_last_look_timestamp_seconds{instance="stale",deployment="prod"}', values: '0x9'}
      - {series: 'dlock_look_interval_seconds{instance="stale",deployment="prod"}', values: '1x9'}
      - {series: 'dlock_locks{instance="stale",deployment="prod",group="scheduler",state="held"}', values: '1x9'}
    promql_expr_test:
      - eval_time: 9m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="DlockNoLeader",instance="a",deployment="prod",group="scheduler"}', value: 1}
          - {labels: '{alertname="DlockExporterStale",instance="stale",deployment="prod"}', value: 1}

  - name: brief stalls do not hide a missing leader
    interval: 15s
    input_series:
      - *up
      - {series: 'dlock_snapshot_blind{instance="a"}', values: '0x7 1 1 0x5 stale 0x9'}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: *noLeader}

  - name: stated groups may be counted in other, until the exporter has more room
    interval: 1m
    input_series:
      - *up
      - *sees
      - {series: 'dlock_locks{instance="a",group="order:*",state="held"}', values: '0x30'}
      - {series: 'dlock_locks{instance="a",group="other",state="held"}', values: '1x9 stale 1 stale 1x6 stale'}
      - {series: 'dlock_locks{instance="a",group="scheduler",state="held"}', values: '_x20 1x10'}
    promql_expr_test:
      - eval_time: 13m
        expr: *firing
        exp_samples: &inOther
          - {labels: '{alertname="DlockLimitUnchecked",instance="a",group="nightly",cause="too-many-groups"}', value: 1}
          - {labels: '{alertname="DlockLimitUnchecked",instance="a",group="scheduler",cause="too-many-groups"}', value: 1}
      - {eval_time: 25m, expr: *firing}
      - {eval_time: 30m, expr: *ever, exp_samples: *inOther}

  - name: a leader with its own series is checked beside other
    interval: 1m
    input_series:
      - *up
      - *sees
      - {series: 'dlock_locks{instance="a",group="other",state="held"}', values: '6x9'}
      - {series: 'dlock_locks{instance="a",group="scheduler",state="held"}', values: '0x9'}
      - {series: 'dlock_locks{instance="a",group="nightly",state="held"}', values: '0x9'}
      - {series: 'dlock_locks{instance="a",group="order:*",state="held"}', values: '0x9'}
    promql_expr_test:
      - {eval_time: 9m, expr: *ever, exp_samples: *noLeader}

  - name: no exporter has the stated deployment, first while one is unreachable
    interval: 1m
    input_series:
      - {series: 'up{job="dlock",instance="b"}', values: '0x9 1x9'}
      - {series: 'dlock:leaders{deployment="prd",group="relay"}', values: '1x19'}
    promql_expr_test:
      - {eval_time: 14m, expr: *ever, exp_samples: [{labels: '{alertname="DlockExporterDown",instance="b"}', value: 1}]}
      - eval_time: 15m
        expr: *firing
        exp_samples: [{labels: '{alertname="DlockLimitUnchecked",deployment="prd",group="relay",cause="no-deployment"}', value: 1}]

  - name: a statement is removed
    interval: 1m
    input_series:
      - *up
      - *sees
      - *leads
      - {series: 'dlock:leaders{group="relay"}', values: '1x6 stale'}
    promql_expr_test:
      - {eval_time: 6m, expr: *firing, exp_samples: [{labels: '{alertname="DlockNoLeader",instance="a",group="relay"}', value: 1}]}
      - {eval_time: 7m, expr: *firing}
      - {eval_time: 7m, expr: '{__name__=~"dlock:stated:.*",group="relay"}'}

  - name: the manual's query finds the groups that were never seen
    interval: 1h
    input_series:
      - {series: 'dlock:max_hold:seconds{deployment="prod",group="sync"}', values: '60x3'}
      - {series: 'dlock:max_hold:seconds{deployment="staging",group="sync"}', values: '60x3'}
      - {series: 'dlock_locks{deployment="prod",group="sync"}', values: '1 stale'}
      - {series: 'dlock_locks{deployment="prod",group="nightly-report"}', values: '1 stale'}
      - {series: 'dlock_locks{deployment="prod",group="order:*"}', values: '1 stale'}
      - {series: 'dlock_locks{group="backfill"}', values: '1 stale'}
      - {series: 'dlock_locks{group="scheduler"}', values: '1 stale'}
    promql_expr_test:
      - eval_time: 2h
        expr: >-
          (dlock:max_hold:seconds or dlock:leaders)
          unless on (deployment, group) last_over_time(dlock_locks[7d])
          unless on (deployment, group) group by (group) (last_over_time(dlock_locks[7d]))
        exp_samples:
          - {labels: 'dlock:max_hold:seconds{group="nightly"}', value: 7200}
          - {labels: 'dlock:max_hold:seconds{deployment="staging",group="sync"}', value: 60}

  - name: the text of each alert
    interval: 1m
    external_labels: {dlock_docs: "https://example.com"}
    input_series:
      - *up
      - {series: 'dlock:leaders{deployment="prod",group="it''s [relay]"}', values: '2x9'}
      - {series: 'dlock:leaders{deployment="prd",group="relay"}', values: '1x9'}
      - {series: 'dlock_snapshot_blind{instance="e:9187",deployment="prod"}', values: '0x9'}
      - {series: 'dlock_locks{instance="e:9187",deployment="prod",group="it''s [relay]",state="held"}', values: '1x9'}
      - {series: 'dlock_locks{instance="e:9187",deployment="prod",group="order:*",state="held"}', values: '1x9'}
      - {series: 'dlock_locks{instance="e:9187",deployment="prod",group="nightly",state="held"}', values: '1x9'}
      - {series: 'dlock_locks{instance="e:9187",deployment="prod",group="other",state="held"}', values: '1x9'}
      - {series: 'dlock_oldest_hold_seconds{instance="e:9187",deployment="prod",group="order:*"}', values: '75x9'}
    alert_rule_test:
      - eval_time: 9m
        alertname: DlockHeldTooLong
        exp_alerts:
          - exp_labels: {severity: critical, instance: "e:9187", deployment: prod, group: "order:*"}
            exp_annotations:
              summary: 'prod: a lock in order:* is held for longer than its stated limit (1m 15s so far)'
              description: >-
                For the keys and their ages, run `curl -fsS -o locks.json 'http://e:9187/locks?deployment=prod' && dlock
                ls --from locks.json 'lock:order:*' 'order:*'`. A glob may match nothing, or other groups too, and the
                lock may have no problem status, so go by its name and age. `dlock get KEY --from locks.json` shows the
                holder and its token, and `dlock why KEY --profile prod` helps to find the holder. Once it has stopped,
                run `dlock release KEY --token TOKEN --profile prod`. If every holder writes the same value, add
                `--if-held-for 5m --watch`. In stores other than Redis, `dlock why` prints the release.
              runbook_url: https://example.com/docs/monitoring.md#dlockheldtoolong
      - eval_time: 9m
        alertname: DlockNoLeader
        exp_alerts:
          # The characters that a shell or a glob would interpret do not reach the command.
          - exp_labels: {severity: critical, instance: "e:9187", deployment: prod, group: "it's [relay]"}
            exp_annotations:
              summary: "prod: a leader is missing in it's [relay] (2 stated)"
              description: >-
                For the keys, run `curl -fsS -o locks.json 'http://e:9187/locks?deployment=prod' && dlock ls --from
                locks.json 'lock:it*s *relay*' 'it*s *relay*'`. A glob may match nothing, or other groups too. If the
                service has a leader, check the stated group and the exporter's globs. If the lock is missing, start the
                service, or read its log. Otherwise `dlock get KEY --from locks.json` shows whether it is renewed, and its
                holder and token. Once that holder has stopped, run `dlock release KEY --token TOKEN --profile prod`. If
                every holder writes the same value, add `--if-held-for 5m --watch`. In stores other than Redis, `dlock why
                KEY` prints the release.
              runbook_url: https://example.com/docs/monitoring.md#dlocknoleader
      - eval_time: 9m
        alertname: DlockLimitUnchecked
        exp_alerts:
          - exp_labels: {severity: warning, instance: "e:9187", deployment: prod, group: scheduler, cause: too-many-groups}
            exp_annotations:
              summary: 'prod: the statement about scheduler cannot be checked, because the group has no series'
              description: >-
                The exporter has more groups than --groups allows, and counts the rest as "other". Restart the exporter
                at e:9187 with a higher --groups, or with narrower globs.
              runbook_url: https://example.com/docs/monitoring.md#dlocklimitunchecked
          - exp_labels: {severity: warning, deployment: prd, group: relay, cause: no-deployment}
            exp_annotations:
              summary: 'prd: the statement about relay cannot be checked, because no exporter has this deployment'
              description: Correct the deployment in the statement, or run the exporter with --profile prd.
              runbook_url: https://example.com/docs/monitoring.md#dlocklimitunchecked
