package releasecmd

const releaseHelp = `Force-release a stuck lock on every node, unless its holder has changed.

A release does not stop the holder, so make sure that it has stopped.

--force releases the present holders of the named Redis keys. On a terminal,
one name from "dlock acquire" or "dlock run" works too. Without --force, confirm
at the prompt, or select the holder with --token, --owner or an --if option.
All given conditions must be met. Without --force or --token, they spare a hold
that is renewed; seeing that can take 30s. Releases go to the audit log.

In a script, a --token that every holder may store, such as 1, also needs
--hold expires:TIME, --yes or --force.

Give --if-held-for with --watch. Without it, most ages are not proven, and a
job that renews less often than every 30s can lose its lock.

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
     release, some keys could not be read or watched, some nodes have the key
     again, or a lock looks old enough but its age is not proven

With several locks, some may have been released even if the code is not 0.
If both 8 and 4 apply, it is 8.

See docs/runbook.md, and docs/reference/release.md for the special cases.`

const releaseExamples = `  dlock release lock:orders:42 --force --reason 'INC-4711, holder died'
  dlock release lock:orders:42 --token 5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa
  dlock release --match 'lock:orders:*' --if-held-for 15m --watch --yes`
