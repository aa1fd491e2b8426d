/* Fencing tokens (attempt.agree): a grant has a larger token than every grant that was complete
 * before its first vote.
 *
 * Three nodes, two clients and three attempts. Entries expire at any time. The clocks may differ
 *   - by any amount, if counters are kept (the default);
 *   - by any amount with RETIRE, where the counter of node 0 or 1 may move into its floor at any time. One client acts at a time;
 *   - with EXPIRY, by less than the retention, or a client is behind by more. One client acts at a time;
 *   - with LOSS, by less than a quarantine. Node 0 then loses its counter. */

#define QUARANTINE 20
#define RETENTION 80
#if defined(LOSS)
#define SLOW 0
#define FAST 5
#define STEP QUARANTINE
#define STEPS 1
#elif defined(EXPIRY)
#define SLOW 90
#define FAST 60
#define STEP (RETENTION / 2)
#define STEPS 2
#else
#define SLOW 90
#define FAST 100
#define STEPS 0
#define STEP 0
#endif
#define START 100

#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define BIT(i) (1 << (i))
#define QUORUM(set) ((set) == 3 || (set) >= 5)

byte time = START;
byte entry[3], counter[3], idle[3]; /* idle is the time since the counter was set */
byte retired[3];                    /* the node's floor */
bit out;                            /* node 0 is in quarantine */

byte attempts, newest;              /* newest is the largest token that was granted */
bit held;                           /* that grant is still valid */
byte clock[2], queued[2];           /* 0 between attempts; queued is the clock in the waiter's record */
byte votes[2], stored[2], fence[2], floor[2];

hidden byte k;

inline raise(i, value) { counter[i] = MAX(counter[i], value); idle[i] = 0 }
inline lose(i) { counter[i] = 0; idle[i] = 0 }
inline drop_votes(c) {
  for (k : 0 .. 2) { if :: entry[k] == c + 1 -> entry[k] = 0 :: else fi }
  votes[c] = 0; stored[c] = 0; fence[c] = 0; floor[c] = 0
}
inline finish(c) { drop_votes(c); clock[c] = 0; queued[c] = 0 }
inline begin(c, at) { attempts++; clock[c] = at; queued[c] = at }

#if defined(SLOW_CLOCK) || !defined(EXPIRY)
#define ACCEPTS(i, seed) true
#else
#define ACCEPTS(i, seed) (counter[i] > 0 || seed + RETENTION >= time)
#endif
#ifdef NO_FLOOR
#define RETIRED(i) 0
#else
#define RETIRED(i) retired[i]
#endif
#ifdef STORED_SEED
#define SEED(c) queued[c]
#else
#define SEED(c) clock[c] /* a handover adds the record's age to its seed */
#endif

inline node(c, i) {
  if
  :: d_step { clock[c] && !entry[i] && !(votes[c] & BIT(i)) && !(i == 0 && out) && ACCEPTS(i, SEED(c)) ->
       if :: !votes[c] -> floor[c] = newest :: else fi;
       entry[i] = c + 1; counter[i] = MAX(counter[i], RETIRED(i)) + 1; raise(i, SEED(c)); votes[c] = votes[c] | BIT(i);
       if
       :: counter[i] > fence[c] -> fence[c] = counter[i]; stored[c] = BIT(i)
       :: counter[i] == fence[c] -> stored[c] = stored[c] | BIT(i)
       :: else
       fi }
  :: d_step { entry[i] == c + 1 && !(stored[c] & BIT(i)) && QUORUM(votes[c]) -> /* raise.lua */
       raise(i, fence[c]); stored[c] = stored[c] | BIT(i) }
  :: d_step { entry[i] == c + 1 && c == 0 -> entry[i] = 0 }
  fi
}

inline retire(i) { d_step { counter[i] && !entry[i] -> retired[i] = MAX(retired[i], counter[i]); lose(i) } }

inline client(c) {
  if
  :: d_step { !clock[c] && attempts < 3 -> begin(c, time - SLOW) }
  :: d_step { !clock[c] && attempts < 3 && SLOW > 0 -> begin(c, time) }
  :: d_step { !clock[c] && attempts < 3 && c == 0 -> begin(c, time + FAST) }
  :: node(c, 0) :: node(c, 1) :: node(c, 2)
  :: d_step {
#ifdef NO_RAISE
       QUORUM(votes[c]) ->
#else
       QUORUM(stored[c]) ->
#endif
       assert(fence[c] > floor[c]); newest = MAX(newest, fence[c]); held = 1; finish(c) }
  :: d_step { clock[c] -> finish(c) }
  fi
}

active proctype world() {
end:
  do
  :: client(0)
#if !defined(EXPIRY) && !defined(RETIRE)
  :: client(1)
#endif
#ifdef RETIRE
  :: retire(0) :: retire(1)
#endif

  /* A put-back after Attach, with a fencing token that a confirming node has reached. */
#ifdef UNCHECKED_FENCE
  :: d_step { held && time == START -> raise(2, 240) }
#else
  :: d_step { held && counter[2] < counter[1] -> raise(2, counter[1]) }
#endif

#ifdef LOSS
  :: d_step { time == START && !out -> out = 1; entry[0] = 0; lose(0) }
#endif

  :: d_step { time < START + STEPS * STEP -> /* time passes, and votes lapse */
       drop_votes(0); drop_votes(1);
       for (k : 0 .. 1) { if :: clock[k] -> clock[k] = clock[k] + STEP :: else fi }
       for (k : 0 .. 2) { if :: counter[k] && idle[k] + STEP < RETENTION -> idle[k] = idle[k] + STEP :: else -> lose(k) fi }
       time = time + STEP; out = 0; held = 0 }
  od
}
