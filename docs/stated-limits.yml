# The older way to state what your team knows about its locks, which only Prometheus sees. Prefer dlock's
# --max-hold and --leader: docs/reference/metrics.md has both, and the steps to convert.
# To use this file, replace the examples with your own groups, and list it under rule_files beside alerts.yml.
#
# A group is the label "group" of dlock_locks: the key without "lock:", and with * for each ID or run of digits.
# So lock:s3-sync is in 's*-sync'.
groups:
  - name: dlock-statements
    rules:
      # No hold of lock:nightly lasts longer than two hours.
      - record: dlock:max_hold:seconds
        labels: {group: nightly}
        expr: 2 * 3600

      # No hold of a key such as lock:order:42 lasts longer than a minute.
      - record: dlock:max_hold:seconds
        labels: {group: 'order:*'}
        expr: 60

      # For lock:backfill, any length is normal.
      - record: dlock:max_hold:seconds
        labels: {group: backfill}
        expr: +Inf

      # lock:scheduler is always held and renewed.
      - record: dlock:leaders
        labels: {group: scheduler}
        expr: 1

      # A statement applies to each deployment, unless it names one, which is the exporter's --profile.
      # There it replaces the general statement. With this one, staging needs no scheduler,
      # and its lock raises no alert there, however long it is held.
      # - record: dlock:leaders
      #   labels: {group: scheduler, deployment: staging}
      #   expr: 0
