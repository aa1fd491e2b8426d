/* The quarantine of a single server (single_checkin.go, single_quarantine.go): no lock is granted while an earlier
 * lease is valid, through any number of restarts and failovers.
 *
 * The holder never learns of a loss, as with dlock acquire. TTLs are within singleLimit. A check-in precedes
 * each acquire, and a review is one step, since swap.lua writes only if nothing has changed. The old primary
 * grants and renews nothing after a failover, and a server that was not promoted has had its address since its start.
 *
 * The assumption of protocol.md is the guard of each fault: the marker survives with the lease's TTL, or INFO
 * shows a promotion and the new client's TTL covers the lease, or some client watches. That client knows the TTL, and reviews
 * within the pause of markAsNew, which is shorter than a tick. starting.pml checks the length of that pause. */

#define SHORT 1
#define LONG 3
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* The server. */
mtype = { missing, voting, suspended, quarantined };
mtype marker = missing;
bit current;       /* the marker has this run's ID */
byte longest, age; /* the marker's TTL, and the time since its quarantine began */
byte entry, uptime;
bit promoted;
bit tells;         /* INFO has second_repl_offset, which shows a promotion */
bit complete;      /* it has all writes of the marker's run, which can prove that */

/* The holder. */
byte ttl, valid;

/* The client that watches. */
bit watches, knewAnother;
byte known;

/* A new client that has found no marker. */
bit marking;
byte pause;

#define WAS_PROMOTED (tells && promoted)
#ifdef ANY_FAILOVER
#define PROVEN WAS_PROMOTED
#else
#define PROVEN (WAS_PROMOTED && complete)
#endif
#if defined(PROMOTED_CREDIT)
#define CREDIT(knew) ((knew) -> 0 : uptime)
#elif defined(HIDDEN_CREDIT)
#define CREDIT(knew) ((knew) || WAS_PROMOTED -> 0 : uptime)
#else
#define CREDIT(knew) ((knew) || !tells || promoted -> 0 : uptime)
#endif
#ifdef PROMOTED_IS_NEW
#define INHERITS false
#else
#define INHERITS WAS_PROMOTED
#endif
#ifdef EMPTIED_IS_NEW
#define EMPTIED(knew) INHERITS
#else
#define EMPTIED(knew) ((knew) && known > 0 || INHERITS)
#endif
#ifdef MARKER_TTL
#define KNOWN SHORT
#else
#define KNOWN MAX(known, SHORT)
#endif
#if defined(NO_GRACE)
#define GRACE 0
#elif defined(OLD_IS_NEW)
#define GRACE (uptime == 0 -> 1 : 0)
#else
#define GRACE 1
#endif
#ifdef BLIND_MARKING
#define UNCHANGED true
#else
#define UNCHANGED (marker == missing)
#endif
#ifdef NO_WATCH
#define REVIEW_DUE false
#else
#define REVIEW_DUE knewAnother
#endif

/* suspend.lua */
inline check_in() {
#ifndef NO_SUSPENSION
  if :: marker == voting && !current -> marker = suspended :: else fi
#else
  skip
#endif
}

inline review(knew) {
  if
  :: marker == missing && EMPTIED(knew) -> marker = quarantined; age = 0
  :: marker != missing && !current && PROVEN -> marker = (marker == quarantined -> quarantined : voting)
  :: marker != missing && !current && !PROVEN -> marker = quarantined; age = CREDIT(knew)
  :: else
  fi;
  current = (marker != missing);
  if :: marker == quarantined -> longest = MAX(longest, (knew -> KNOWN : SHORT)) :: else fi;
  if :: marker == quarantined && age >= longest -> marker = voting; age = 0 :: else fi
}

inline acquire(t) {
  check_in();
  if
  :: marker == voting && entry == 0 ->
     assert(valid == 0);
     ttl = t; valid = t; entry = t;
     longest = MAX(longest, t);
     known = (watches -> longest : 0)
  :: else
  fi
}

/* reinstate.pml has the other conditions of this step. */
inline reinstate() {
#ifndef UNRECORDED_RESTORE
  longest = MAX(longest, ttl);
#endif
  valid = ttl; entry = ttl
}

/* swap.lua compares the run, so a marking does not outlive its server. */
inline new_run() { current = 0; marking = 0; pause = 0; knewAnother = watches }

/* The data are those of any earlier time. left is the entry's TTL there. */
inline lose(left) { entry = (entry < left -> entry : left); age = 0; complete = 0; new_run() }
inline keep_marker(recorded) { marker = voting; longest = recorded }
inline lose_marker() { marker = missing; longest = 0 }
inline restart() { promoted = 0; uptime = 0 }
inline promote() { promoted = 1; uptime = LONG }

active proctype world() {
  if :: watches = 1 :: skip fi;
  if :: tells = 1 :: skip fi;
end:
  do
  :: d_step { !REVIEW_DUE ->
       valid = (valid > 0 -> valid - 1 : 0);
       entry = (entry > 0 -> entry - 1 : 0);
       uptime = (uptime < LONG -> uptime + 1 : LONG);
       age = (marker == quarantined && age < LONG -> age + 1 : age) }
  :: d_step { acquire(SHORT) }
  :: d_step { acquire(LONG) }
  :: d_step { marker != voting -> review(false) }
  :: d_step { marker == missing && !marking && !EMPTIED(false) -> marking = 1; pause = GRACE }
  :: d_step { pause > 0 && !REVIEW_DUE -> pause = 0 }
  :: d_step { marking && pause == 0 ->
       marking = 0;
       if :: UNCHANGED -> marker = voting; current = 1; age = 0; longest = SHORT :: else fi }
  :: d_step { REVIEW_DUE -> check_in(); review(true); knewAnother = 0 }
  :: d_step { valid > 0 && entry > 0 -> valid = ttl; entry = ttl }
  :: d_step { valid > 0 && (marker == suspended || marker == quarantined) -> reinstate() }
  :: d_step { valid > 0 -> valid = 0; entry = 0 }
  /* A failover that loses nothing. */
  :: d_step { complete = current; promote(); new_run() }
  /* Restarts and failovers that lose the entry, or its renewals. */
  :: d_step { marker != missing -> restart(); keep_marker(longest); lose(0) }
  :: d_step { marker != missing -> restart(); keep_marker(longest); lose(1) }
  :: d_step { marker != missing -> promote(); keep_marker(longest); lose(0) }
  :: d_step { marker != missing -> promote(); keep_marker(longest); lose(1) }
  /* They also lose the TTL in the marker, or all of it. */
  :: d_step { marker != missing && watches -> restart(); keep_marker(SHORT); lose(0) }
  :: d_step { marker != missing && watches -> promote(); keep_marker(SHORT); lose(0) }
  :: d_step { watches || valid == 0 -> restart(); lose_marker(); lose(0) }
  :: d_step { watches || tells && valid <= SHORT -> promote(); lose_marker(); lose(0) }
  /* A health check keeps all clients away from an emptied server for a while. */
  :: d_step { watches -> restart(); uptime = 1; lose_marker(); lose(0) }
  od
}
