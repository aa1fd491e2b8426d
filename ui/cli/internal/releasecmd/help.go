package releasecmd

const releaseHelp = `Force-release a stuck lock on every node, unless its holder has changed.

A release does not stop the holder. Make sure that it has stopped, or that its
writes are protected by fencing tokens.

Confirm at the prompt, or select the holder with --token, --owner or an --if
option. All given conditions must be met. Releases are written to the audit
log (--audit).

To search instead of naming a KEY, give --match with --if-held-for,
--if-no-expiry or --if-overdue. Or give --owner, which in Redis searches lock:*
by default. A search, --owner and several keys each need the prompt or --yes.

Any access to a key, also a waiter's retry, resets the idle time that proves its
age. A list releases the proven locks first, and names the rest. With --watch,
dlock then watches those until --if-held-for is proven, and leaves out any that
change. On a terminal it offers that.

A search leaves out holds that are being renewed, and waits up to 30s to see a
renewal. To release such a hold, name its key. If the holder in --owner is seen
to acquire, renew, release or wait for a lock in that database, it keeps all its
locks, unless you select them by age. If all its holds are old, dlock watches
for only 5s. It traces with MONITOR where that is allowed and safe. Without a
trace, jobs shorter than about 1s, or than a slow scan, can go unnoticed.

One release takes at most 100,000 locks, or 75,000 on five Redlock nodes. If
more are selected, nothing is sent; split the work with --match.

--if-no-expiry alone selects running holds too, so it prompts on a terminal.

If the lock does not match --hold, nothing is released, even with --yes.
"--hold unknown" compares nothing, so it needs the prompt or --yes.

If the value is not unique, a new holder can have it too. For a value such as 1
or web-3, dlock prompts on a terminal even with --token. It cannot tell whether
a UUID is reused, as in the pod name worker-UUID. With --yes or without
a terminal, --token alone can release whichever holder has that value now.
"--hold no-ttl" cannot tell such holders apart. With a value such as 1 or
web-3, it needs the prompt or --yes.

For a key in an unknown format, dlock why KEY prints a token that starts with
"entry:". It removes one entry, if its content is unchanged. After the prompt
you can undo that for a minute; the exit code is then 4, or 1 if the undo fails.
Before dlock deletes such an entry, or a string that may be data, it saves a
private copy for 3 days and prints the command that restores it.

In PostgreSQL, a release terminates the holder's session; in etcd, it revokes
the holder's lease. MySQL and ZooKeeper locks cannot be released safely.

-o json prints one document at the end with the result per key and node, or
nothing after an early error or if you decline the first prompt. The schema is
docs/release.schema.json.

Exit codes:
  0  released, even if a waiter has the lock now; or --dry-run would send it
  1  the audit log cannot be written, or another unexpected failure
  4  not released, for example because the lock has a different holder or was
     already gone, its unique token came back, a condition was not met, or you
     declined
  6  no node reachable
  7  rejected by a server or --read-only, the key cannot be released safely,
     or too many locks are selected
  8  a lock may remain: a node was unreachable, failed over or rejected the
     release, some keys could not be read or watched, or some nodes have the
     key again

With several locks, some may have been released even if the code is not 0.
If both 8 and 4 apply, it is 8.

See docs/runbook.md.`

const releaseExamples = `  dlock release lock:orders:42 --dry-run
  dlock release lock:orders:42 --token 5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa
  dlock release lock:orders:42 --if-held-for 10m --reason 'INC-4711, holder died'
  dlock release lock:orders:42 --if-held-for 10m --dry-run
  dlock release lock:orders:42 --if-holder-gone --profile prod
  dlock release lock:orders:42 lock:orders:43 --if-held-for 10m --yes
  dlock release --owner 1@worker-8a --match 'task:*' --dry-run
  dlock release --match 'lock:orders:*' --if-held-for 1m --watch --dry-run`
