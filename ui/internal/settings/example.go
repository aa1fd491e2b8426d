package settings

// Example is a config file to start from. It shows every key.
const Example = `# dlock config file; save it as $XDG_CONFIG_HOME/dlock/config.toml.
# Command-line options and DLOCK_ variables override it. "dlock config" shows
# the effective settings and their sources.

# The profile to use when neither --profile nor DLOCK_PROFILE is set.
# default_profile = "prod"

[profile.prod]
# Independent nodes, one URL each; or one redis+sentinel:// or redis+cluster://.
nodes = ["rediss://10.0.0.1:6379", "rediss://10.0.0.2:6379", "rediss://10.0.0.3:6379"]
# The environment's label on screen, and its color: red, orange, green, blue,
# purple or grey.
tag = "PROD"
tag_color = "red"
# Disable all writes; override for one run with --read-only=false.
read_only = true
# Never send MONITOR (disables dlock who).
# no_monitor = true
# Start the live view with tracing on, which sends MONITOR.
# trace = true

# Authentication. Keep passwords in a separate file or in a variable.
# user = "ops"
# password_file = "prod.password"
# password_env = "PROD_REDIS_PASSWORD"
# Or use a command that prints the password, and cache its output this long.
# password_command = "gcloud auth print-access-token"
# password_ttl = "5m"
# Sentinel has its own credentials.
# sentinel_user = "ops"
# sentinel_password_file = "prod-sentinel.password"
# sentinel_password_env = "PROD_SENTINEL_PASSWORD"

# A command that connects its stdin and stdout to host %h and port %p,
# and the timeout for external commands.
# via = "ssh -W %h:%p bastion"
# command_timeout = "15s"

# A running dlock export. The live view, ls, get and why start with its ages and
# statements. If it has a password, put the user name before the host.
# exporter = "https://ops@monitor.internal:9187"
# exporter_password_file = "exporter.password"
# exporter_password_env = "PROD_EXPORTER_PASSWORD"

# A command that prints output if a holder is alive, and nothing if it is gone:
# %o is the holder, %h its host, %p its PID, and %a the address from dlock who.
# holder_command = "kubectl --context prod -n shop get pod %o --ignore-not-found -o name"

# TLS even without rediss://, a custom CA, a client certificate, and the name to
# expect in server certificates if it is not the hostname.
# Paths are relative to this file's directory; ~/ is the home directory.
# tls = true
# cacert = "ca.pem"
# cert = "client.pem"
# key = "client.key"
# sni = "redis.internal"
# insecure = false

# The key prefix of dlock's own locks.
# prefix = "lock:"

# The keys to scan for, and the database if it is not in the URL.
# match = ["lock:*", "job:*"]
# all = true   # also search all keys for locks
# db = 0

# Override lock detection: keys that are always locks, and keys that never are.
# "data" takes precedence. If "match" is unset, dlock scans the prefix and the
# globs in "locks".
# locks = ["task:*:owner"]
# data = ["lock:settings:*"]

# Keys whose unconfirmed alarms, such as TWO-HOLDERS?, are expected.
# mute = ["lock:cron:*"]

# Polling, audit log and display.
# timeout = "2s"
# interval = "1s"
# scan_budget = "2%"
# stuck_after = "10m"
# audit = "~/dlock-audit.jsonl"
# color = "auto"
# ascii = false
# mouse = false
# theme = "default"

# What you know about your locks replaces dlock's guesses. Of several globs, a
# whole key wins, and then the longest. Keep these tables last in the profile.
# The longest normal hold; "none" says that any length is normal:
# [profile.prod.max_hold]
# "lock:nightly" = "2h"
# "lock:order:*" = "1m"
# "lock:backfill" = "none"
# How many locks are always held and renewed:
# [profile.prod.leaders]
# "lock:scheduler" = 1

[profile.test]
nodes = ["redis://127.0.0.1:6379"]
`
