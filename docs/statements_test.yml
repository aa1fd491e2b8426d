# promtool test rules statements_test.yml
#
# The alerts on the statements of an exporter with --max-hold and --leader.
rule_files:
  - alerts.yml

evaluation_interval: 15s

tests:
  - name: a job passes its limit while clients wait, and is released
    interval: 1m
    input_series:
      - &up {series: 'up{job="dlock"}', values: '1x200'}
      - {series: 'dlock_stated_age_unknown{glob="lock:nightly"}', values: '0x20'}
      - {series: 'dlock_stated_overdue{glob="lock:nightly"}', values: '0 0 1x7 0x10'}
      - {series: 'dlock_locks_problem{group="nightly",status="blocking"}', values: '_ _ 1x7 stale'}
      - {series: 'dlock_locks_problem_stated{group="nightly",status="blocking"}', values: '_ _ 1x7 stale'}
    promql_expr_test:
      - eval_time: 105s
        expr: &ever 'group by (alertname, glob, group) (max_over_time(ALERTS{alertstate="firing"}[1d]))'
      - eval_time: 2m
        expr: &firing 'group by (alertname, glob, group) (ALERTS{alertstate="firing"})'
        exp_samples: &tooLong [{labels: '{alertname="DlockHeldTooLong",glob="lock:nightly"}', value: 1}]
      - {eval_time: 10m, expr: *firing}
      - {eval_time: 20m, expr: *ever, exp_samples: *tooLong}

  - name: the other locks of a group keep their alerts
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock_locks_problem{group="order:*",status="blocking"}', values: '2x9'}
      - {series: 'dlock_locks_problem_stated{group="order:*",status="blocking"}', values: '1x9'}
      - {series: 'dlock_locks_problem{group="sync:*",status="overdue"}', values: '1x9'}
      - {series: 'dlock_locks_problem_stated{group="sync:*",status="overdue"}', values: '1x9'}
      - {series: 'dlock_locks_problem{group="sync:*",status="overdue?"}', values: '1x9'}
    promql_expr_test:
      - eval_time: 9m
        expr: *ever
        exp_samples:
          - {labels: '{alertname="DlockBlocking",group="order:*"}', value: 1}
          - {labels: '{alertname="DlockStuck",group="order:*"}', value: 1}
          - {labels: '{alertname="DlockStuck",group="sync:*"}', value: 1}

  - name: a frozen leader with standbys is one alert
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock_stated_leaders_found{glob="lock:scheduler"}', values: '1 0x8 1x10'}
      - {series: 'dlock_stated_leaders_missing{glob="lock:scheduler"}', values: '0x5 1x3 0x10'}
      - {series: 'dlock_locks_problem{group="scheduler",status="blocking?"}', values: '_ 1x8 stale'}
      - {series: 'dlock_locks_problem_stated{group="scheduler",status="blocking?"}', values: '_ 1x8 stale'}
    promql_expr_test:
      - {eval_time: 5m45s, expr: *ever}
      - {eval_time: 10m, expr: *firing}
      - eval_time: 20m
        expr: *ever
        exp_samples: [{labels: '{alertname="DlockNoLeader",glob="lock:scheduler"}', value: 1}]

  # The new exporter has no saved ages, and takes the limit of an hour and the five minutes to reach its verdicts.
  - name: a failed scrape and a restart resolve nothing
    interval: 1m
    input_series:
      - {series: 'up{job="dlock"}', values: '1 0 1 0 0 1x70'}
      - {series: 'dlock_stated_age_unknown{glob="lock:nightly"}', values: '0 stale 0 stale _ 1x59 0x10'}
      - {series: 'dlock_stated_overdue{glob="lock:nightly"}', values: '1 stale 1 stale _x61 1x10'}
      - {series: 'dlock_stated_leaders_found{glob="lock:scheduler"}', values: '0 stale 0 stale _ 1 0x70'}
      - {series: 'dlock_stated_leaders_missing{glob="lock:scheduler"}', values: '1 stale 1 stale _x7 1x64'}
    promql_expr_test:
      - eval_time: 70m
        expr: sum by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1d]))
        exp_samples:
          - {labels: '{alertname="DlockHeldTooLong"}', value: 281}
          - {labels: '{alertname="DlockNoLeader"}', value: 281}

  - name: a restart raises nothing, even after a problem that has ended
    interval: 1m
    input_series:
      - {series: 'up{job="dlock"}', values: '1 1 0 1x20'}
      - {series: 'dlock_stated_age_unknown{glob="lock:nightly"}', values: '0 0 stale 1x20'}
      - {series: 'dlock_stated_overdue{glob="lock:nightly"}', values: '1 0 stale'}
      - {series: 'dlock_stated_leaders_found{glob="lock:scheduler"}', values: '0 1 stale 0 1x20'}
      - {series: 'dlock_stated_leaders_missing{glob="lock:scheduler"}', values: '1 0 stale _ _ 0x20'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count_over_time(ALERTS{alertstate="firing"}[19m])'}

  - name: the limit is changed to none, and the leader is no longer stated
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock_stated_locks{glob="lock:nightly"}', values: '1x20'}
      - {series: 'dlock_stated_age_unknown{glob="lock:nightly"}', values: '0 stale'}
      - {series: 'dlock_stated_overdue{glob="lock:nightly"}', values: '1 stale'}
      - {series: 'dlock_stated_leaders_found{glob="lock:scheduler"}', values: '0 stale'}
      - {series: 'dlock_stated_leaders_missing{glob="lock:scheduler"}', values: '1 stale'}
    promql_expr_test:
      - {eval_time: 11m, expr: *firing}

  - name: a statement that is recorded in Prometheus is reported until it is removed, and hides no other alert
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock:max_hold:seconds{group="nightly",team="billing"}', values: '7200x4 stale'}
      - {series: 'dlock:leaders{deployment="prod",group="scheduler"}', values: '1x4 stale'}
      - {series: 'dlock_locks_problem{group="nightly",status="blocking"}', values: '1x4 stale'}
    alert_rule_test:
      - eval_time: 0m
        alertname: DlockLimitUnchecked
        exp_alerts:
          - exp_labels: {severity: warning, group: nightly}
            exp_annotations:
              summary: the statement about nightly is not checked, so it cannot page
              description: &move >-
                Move the record dlock:max_hold:seconds or dlock:leaders to max_hold or leaders in the exporter's profile.
              runbook_url: docs/monitoring.md#dlocklimitunchecked
          - exp_labels: {severity: warning, deployment: prod, group: scheduler}
            exp_annotations:
              summary: 'prod: the statement about scheduler is not checked, so it cannot page'
              description: *move
              runbook_url: docs/monitoring.md#dlocklimitunchecked
    promql_expr_test:
      - eval_time: 4m
        expr: group by (group) (ALERTS{alertname="DlockBlocking",alertstate="firing"})
        exp_samples: [{labels: '{group="nightly"}', value: 1}]
      - {eval_time: 5m, expr: *firing}

  - name: the command of each alert
    interval: 1m
    input_series:
      - *up
      - {series: 'dlock_stated_age_unknown{instance="e:9187",deployment="prod",glob="lock:shard[0-3]:*"}', values: '0x9'}
      - {series: 'dlock_stated_overdue{instance="e:9187",deployment="prod",glob="lock:shard[0-3]:*"}', values: '2x9'}
      - {series: 'dlock_stated_leaders_found{instance="e:9187",glob="-it''s $(x) `y` A\\B[1]"}', values: '0x9'}
      - {series: 'dlock_stated_leaders_missing{instance="e:9187",glob="-it''s $(x) `y` A\\B[1]"}', values: '1x9'}
      - {series: 'dlock_locks_no_expiry_suspect{instance="e:9187",group="nightly"}', values: '1x9'}
      - {series: 'dlock_locks_no_expiry_suspect{instance="e:9187",group="other"}', values: '1x9'}
      - {series: 'dlock_locks_no_expiry_suspect{instance="e:9187",group="a''; rm x; ''b"}', values: '1x9'}
    alert_rule_test:
      - eval_time: 9m
        alertname: DlockHeldTooLong
        exp_alerts:
          - exp_labels: {severity: critical, instance: "e:9187", deployment: prod, glob: "lock:shard[0-3]:*"}
            exp_annotations:
              summary: 'prod: locks in lock:shard[0-3]:* are held for longer than their stated limit (2)'
              description: >-
                `dlock why 'lock:shard[0-3]:*' --profile prod` shows the holder, and the release to run once it has
                stopped. If your profile has no `exporter`, add `--exporter http://e:9187`.
              runbook_url: docs/monitoring.md#dlockheldtoolong
      - eval_time: 9m
        alertname: DlockNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, instance: "e:9187", glob: '-it''s $(x) `y` A\B[1]'}
            exp_annotations:
              summary: 'e:9187: leaders are missing in -it''s $(x) `y` A\B[1] (1)'
              description: >-
                `dlock why '*it*s **x* *y* A*B*' --exporter http://e:9187 <your --node options>` shows whether the lock
                is free, or its holder has stopped renewing it, and what to do.
              runbook_url: docs/monitoring.md#dlocknoleader
      - eval_time: 9m
        alertname: DlockNoExpiry
        exp_alerts:
          - exp_labels: {severity: warning, flag: no-expiry, instance: "e:9187", group: nightly}
            exp_annotations:
              summary: 'e:9187: locks in nightly have no expiry (1)'
              description: >-
                These locks remain until a client deletes them. `dlock why 'nightly' --exporter http://e:9187 <your
                --node options>` shows the holder, and the release to run if it is gone.
                For a false alarm, see docs/monitoring.md#false-alarms.
              runbook_url: docs/monitoring.md#dlocknoexpiry
          - exp_labels: {severity: warning, flag: no-expiry, instance: "e:9187", group: other}
            exp_annotations:
              summary: 'e:9187: locks in other have no expiry (1)'
              description: >-
                These locks remain until a client deletes them. `dlock why '*' --exporter http://e:9187 <your
                --node options>` shows the holder, and the release to run if it is gone.
                For a false alarm, see docs/monitoring.md#false-alarms.
              runbook_url: docs/monitoring.md#dlocknoexpiry
          - exp_labels: {severity: warning, flag: no-expiry, instance: "e:9187", group: "a'; rm x; 'b"}
            exp_annotations:
              summary: "e:9187: locks in a'; rm x; 'b have no expiry (1)"
              description: >-
                These locks remain until a client deletes them. `dlock why '*a** rm x* *b' --exporter http://e:9187 <your
                --node options>` shows the holder, and the release to run if it is gone.
                For a false alarm, see docs/monitoring.md#false-alarms.
              runbook_url: docs/monitoring.md#dlocknoexpiry
