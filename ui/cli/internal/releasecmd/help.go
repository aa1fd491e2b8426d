package releasecmd

const releaseSummary = "Force-release a stuck lock on every node, unless its holder has changed."

const releaseDetails = `A release does not stop the holder. Make sure that it has stopped, or that its
writes are protected by fencing tokens.

Selecting the holder:
Confirm at the prompt, or use --token, --owner, --if-no-expiry, --if-held-for,
--if-overdue or --if-holder-gone. All given conditions must be met.

dlock why prints a command with --token and --hold. If the lock's expiry or its
session's last statement has moved since, nothing is released (exit code 4),
even with --yes. If nothing identifies the hold, it needs a prompt or --yes.

--owner without a key scans for all locks of that holder (see --match and
--all). A key whose value mentions the holder but is not recognized as its lock
is skipped (exit code 7). dlock warns about keys that are too large to read.

--match without a key or --owner selects the locks that match the glob and meet
--if-held-for, --if-no-expiry or --if-overdue. An age must be proven, not
estimated. The list says how many locks were left out, and why.

Multiple locks:
dlock watches the keys, reads them, lists the locks and prompts once; --yes
skips the prompt. If a key is written meanwhile, dlock stops and asks again.
With --if-held-for or --if-overdue, a lock whose holder renews it is left out.
On Ctrl+C, releases in progress finish; rerun the command for the rest.

Checking the holder:
If --holder-command is set, dlock runs it before releasing a single lock or the
locks of one holder. If the holder is alive and stdin is a terminal, dlock
prompts even with --token.

--if-holder-gone checks every holder, and on Redis also watches for renewals for
90% of the TTL, up to 30s. If the holder is alive, cannot be checked or renews
the lock, the lock is not released (exit code 4).

Possible locks and data:
A key in state PERHAPS or DATA is skipped (exit code 7) unless it is the only
key and you pass --token or confirm at the prompt. To treat such keys as locks,
add a glob under "locks" in the config file. The same applies to a key that is
listed as a lock only because --match selects it.

Renewals and non-unique values:
After a prompt, dlock releases only if the key has not been written since it was
shown. Otherwise it says what changed, asks again, and then compares only the
value of that key.

Unless the value contains a random token, such as a UUID, a new holder can have
the same value. dlock then prompts even with --token. Without a prompt, a TTL
reset cancels the release. --token with --yes and without --hold compares only
the value, so it releases whichever holder has that value now.

Other stores:
In PostgreSQL, a release terminates the holder's session; in etcd, it revokes
the holder's lease. If that would also release other locks or roll back a
different transaction, dlock prompts even with --token; --yes skips the prompt.
If the session runs a statement during the prompt, dlock asks again.
ZooKeeper locks cannot be released safely; dlock explains what to do instead.

Audit log:
Each release writes two records with the same attempt ID: the request and the
result. If dlock is killed in between, only the request is logged. Tokens are
logged as hashes. If the log is not writable or is a pipe, nothing is released.
The default log file is readable only by its owner.

-o json prints one document at the end with the result per key and node, or
nothing if no release was attempted. The schema is docs/release.schema.json.

Exit codes:
  0  released, even if a waiter has acquired the lock since
  4  not released: the lock has a different holder or was already gone, its
     unique token came back, or a condition was not met
  6  no node reachable for at least one lock; others may have been released
  7  rejected by a server or by --read-only, or this kind of lock cannot be
     released safely
  8  a node was unreachable, failed over or rejected the release, or the key was
     recreated on only some nodes; the key may remain until it expires`

const releaseExamples = `  dlock release lock:orders:42 --dry-run
  dlock release lock:orders:42 --token 5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa
  dlock release lock:orders:42 --if-no-expiry --reason 'INC-4711, holder died'
  dlock release lock:orders:42 --if-held-for 10m --dry-run
  dlock release lock:orders:42 --if-holder-gone --profile prod
  dlock release lock:orders:42 lock:orders:43 --if-no-expiry --yes
  dlock release --owner 1@worker-8a --match 'task:*' --dry-run
  dlock release --match 'lock:orders:*' --if-held-for 1h --dry-run`
