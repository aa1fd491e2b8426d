/* Progress in the queue (queue.go, acquire_retry.go): a waiter that is cut off does not hold up another.
 *
 * Of three nodes one is down, so a healthy waiter needs both of the others. The lock is free. An older waiter
 * hears from at most one node, and its requests may arrive although their replies are lost. If a quorum replies
 * once, it resumes with a kept ticket, and may be cut off again at once.
 * In each tick, both waiters send a round or pause, in either order. The assertion bounds the healthy one's wait,
 * counted from the last resumption. */

#define HEALTHY 1
#define CUT_OFF 2
#define BOUND 9

byte holder[2];
byte queue[2];          /* the set of waiters */
byte arrives;           /* the set of nodes that get the requests of CUT_OFF */
bit hears;              /* one of them replies */
byte oldest = CUT_OFF;
bit kept;               /* CUT_OFF has kept the oldest ticket */
byte unreached;
byte pausing;           /* the set of waiters that may omit their next round */
byte waited;

/* serve in common.lua */
inline serve(n) {
  if
  :: !holder[n] -> holder[n] = (queue[n] & oldest -> oldest : queue[n]); queue[n] = queue[n] & ~holder[n]
  :: else
  fi
}

inline ask(w, n) {
  if :: holder[n] != w -> queue[n] = queue[n] | w :: else fi;
  serve(n)
}

inline release(w, n) {
  queue[n] = queue[n] & ~w;
  if :: holder[n] == w -> holder[n] = 0 :: else fi;
  serve(n)
}

inline abandon(w) { release(w, 0); release(w, 1); pausing = pausing | w }

inline healthy() {
  if
  :: pausing & HEALTHY -> pausing = pausing & ~HEALTHY
  :: pausing = pausing & ~HEALTHY;
     ask(HEALTHY, 0); ask(HEALTHY, 1);
     if
     :: holder[0] == HEALTHY && holder[1] == HEALTHY -> goto granted
     :: holder[0] != holder[1] && oldest == CUT_OFF -> abandon(HEALTHY) /* afterRefusal: it yields */
     :: else
     fi
  fi
}

#ifdef SILENCE_STAYS
#define LEAVES hears
#else
#define LEAVES true
#endif
#ifdef EARLY_RESUME
#define REJOINS hears
#else
#define REJOINS true
#endif

inline cutOff() {
  kept = kept || !hears && oldest == CUT_OFF;
  if /* poll */
  :: unreached == 2 && LEAVES ->
     abandon(CUT_OFF); unreached = 0;
     if :: REJOINS -> oldest = HEALTHY :: else fi
  :: else
  fi;
  if
  :: pausing & CUT_OFF
  :: skip; /* or the next else would refer to this choice too */
     if :: arrives & 1 -> ask(CUT_OFF, 0) :: else fi;
     if :: arrives & 2 -> ask(CUT_OFF, 1) :: else fi;
     if :: unreached < 2 -> unreached++ :: else fi
  fi;
  pausing = pausing & ~CUT_OFF
}

active proctype world() {
  do
  :: if :: arrives = 0 :: arrives = 1 :: arrives = 2 :: arrives = 3 fi;
     if :: hears = 0 :: hears = (arrives > 0) fi;
     if
     :: healthy(); cutOff()
     :: cutOff(); healthy()
     fi;
     waited++;
     if :: waited == BOUND -> assert(false) :: else fi
  :: kept && oldest == HEALTHY -> /* afterRefusal */
     abandon(CUT_OFF); oldest = CUT_OFF; kept = 0; unreached = 0; waited = 0
  od;
granted: skip
}
