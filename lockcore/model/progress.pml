/* Progress (quarantine_admission.go, recovery.go): every quarantine ends in bounded time, and so does doubt.
 *
 * Three nodes, which may fail and restart at any time, and one client that calls all of them
 * every CALL ticks. Its calls may be nothing but renewals. A long TTL has been in use, and one
 * lock has entries: two leftovers, a leftover and a holder's, or one that a release has missed.
 * Short-lived clients may claim a recovery and exit before its end.
 * Time passes only when no step is due, so the assertions are bounds. A step that stayed due would
 * stop time and satisfy them all, so each cycle must include a tick or a failure (the progress labels).
 *
 *   - while all nodes are up, a node votes at most CALL ticks plus BOUND after the last failure,
 *     and BOUND after it if a call has found the quarantine before;
 *   - a recovered node votes BRIEF later, whether or not the others are up;
 *   - the lock in doubt is free when the leftovers would have expired;
 *   - a released name is grantable: only the node that the release missed has an entry.
 *
 * Nodes that vote grant every other lock, since nothing else of it is stored. */

#define ROUND 1 /* roundLimit, in ticks */
#define PAUSE 1 /* until a failed recovery is repeated */
#define SCAN 1
#define BRIEF 2
#define CALL 4
#define LEFTOVER 13 /* longer than CALL + BOUND */
#define BOUND (ROUND + 2 * (PAUSE + SCAN) + BRIEF)

/* The nodes. Admissions do not depend on each other, so only node 0's is followed. */
mtype = { voting, undetected, quarantined, claimed, scanning, settled };
mtype state = voting;
byte wait;                  /* until the next step of node 0's admission */
bit unfinished;             /* a short-lived client has left the claim to one that runs */
byte down;                  /* the set of nodes that are down */
byte leftover = LEFTOVER;   /* remaining TTL of the entries on the other nodes */
byte placeholder;           /* remaining TTL on node 0, of a placeholder or a copy */
mtype = { abandoned, held, released };
mtype lock;

/* The client. */
bit renews;                 /* and makes no other calls */
bit following;              /* node 0's admission is running */
byte idle;                  /* until its next call */

byte calm;                  /* ticks with all nodes up in which node 0 has not voted */
byte overdue;               /* ticks since node 0 was recovered */
bit found;                  /* a call has found the quarantine */

#ifdef QUIET_RENEWALS
#define NOTICES (!renews)
#else
#define NOTICES true
#endif
#ifdef WITNESSES_AGAIN
#define ADMITS (!down)
#else
#define ADMITS true
#endif
#define DUE (following && !wait)

inline fail() {
  state = quarantined; wait = PAUSE; unfinished = 0;
#ifdef ONE_TRY
  following = 0; wait = 0
#endif
}

active proctype world() {
  if :: renews = 1 :: skip fi;
  if :: lock = abandoned :: lock = held :: lock = released fi;
  do
  :: if
     :: d_step { down = down | 1; state = undetected; found = 0; calm = 0; overdue = 0; following = 0; wait = 0; unfinished = 0 }
     :: d_step { down = down | 2; calm = 0 }
     :: d_step { down = down | 4; calm = 0 }
     :: down = down & ~1 :: down = down & ~2 :: down = down & ~4
     /* A witness restarts within a scan. */
     :: d_step { state == scanning -> calm = 0; fail() }
     fi;
progress_failure: skip

  /* The holder's release misses one of the other nodes. */
  :: d_step { lock == held && !(down & 1) -> lock = released;
#ifndef RELEASE_KEEPS_DOUBT
       placeholder = 0
#endif
     }

  :: d_step { !idle -> /* a call, with its check-in */
       idle = CALL;
       if :: state == undetected && !(down & 1) -> state = quarantined; wait = ROUND; found = 1; calm = 0 :: else fi;
       following = following || found && NOTICES }

  /* claim.lua: a short-lived client is first. */
  :: d_step { DUE && !down && state == quarantined && !unfinished -> state = claimed; wait = SCAN }

  :: d_step { DUE ->
       if
       :: state == settled && !ADMITS -> wait = PAUSE
       :: down && state != settled -> fail()
       :: !down && state == quarantined -> state = scanning; wait = SCAN
       :: !down && state == claimed -> state = quarantined; wait = PAUSE;
#ifndef ANY_CLAIMANT
          unfinished = 1
#endif
       :: !down && state == scanning ->
#ifndef NO_RELEASE_RECORD
          if :: lock == released -> leftover = 0 :: else fi; /* finishReleases */
#endif
#ifdef LONGER_DOUBT
          placeholder = (leftover -> LEFTOVER : 0);
#else
          placeholder = leftover;
#endif
          state = settled; wait = BRIEF;
#ifdef DOUBT_FAILS
          if :: leftover -> placeholder = 0; fail() :: else fi
#endif
       :: state == settled && ADMITS ->
#ifdef NO_ADMISSION
          skip
#else
          state = voting; following = 0; found = 0; calm = 0; overdue = 0
#endif
       fi }

  :: d_step { idle && !DUE -> /* a tick */
       idle--;
       if :: wait -> wait-- :: else fi;
       if :: leftover -> leftover-- :: else fi;
       if :: placeholder -> placeholder-- :: else fi;
       if :: state == settled -> overdue++ :: else fi;
       if :: !down && state != voting -> calm++ :: else fi };
progress_tick: skip

  :: d_step { calm > (found -> BOUND : CALL) -> assert(false) }
  :: d_step { overdue > BRIEF -> assert(false) }
  :: d_step { placeholder && !leftover -> assert(false) }
  :: d_step { lock == released && placeholder -> assert(false) }
  od
}
