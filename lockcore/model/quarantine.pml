/* Quarantine and admission (quarantine_admission.go): exclusion with mixed TTLs and any number of restarts.
 *
 * Three nodes, one lease at a time, and a client that admits nodes. Each script call is one
 * step, and may be late or lost, so partitions per client and votes in flight need no state.
 * Other clients appear only through the invariant: while the lease is valid, the voting nodes
 * that lack its entry are no quorum.
 *
 * A restart loads a snapshot of any age. One node at a time is in quarantine; it is called
 * node 0, and the nodes are renamed while all vote. A restart that loses nothing only removes
 * a vote, and is left out. With ONE_TTL any nodes may lose everything at any time, and the
 * deployment begins as a new one. With TRUSTED a restart that loses nothing may also be seen
 * first by a client that trusts it, even during a quarantine. */

#define ROUND 1 /* roundLimit, in ticks */
#define LONGEST 3
#ifdef ONE_TTL
#define SHORTEST LONGEST
#else
#define SHORTEST 1
#endif

#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define BIT(i) (1 << (i))
#define QUORUM(set) ((set) == 3 || (set) >= 5)

/* The nodes. */
byte entry[3];              /* remaining TTL of the lease's entry */
byte marker[3] = SHORTEST;  /* the longest TTL */
byte out, age[3];           /* the set in quarantine, and for how long since a client detected that */
bit witnessed;              /* node 0's marker says that the other nodes were read */
bit used;                   /* the client has seen a marker */
#define VOTES(i) (!(out & BIT(i)))
#define FREE(i) (VOTES(i) && entry[i] == 0)

/* The holder. */
mtype = { acquiring, renewing, attaching };
mtype round;                /* 0 between rounds */
byte ttl = SHORTEST, took, votes;
byte valid;                 /* remaining validity */
bit recorded;               /* a quorum has confirmed this TTL to the client */
bit confirmed;              /* a renewal has succeeded, so entries may be put back */

/* The admitting client. */
bit admitting;
byte unread, longest;

hidden byte k;

inline store(i) { used = 1; entry[i] = ttl; marker[i] = MAX(marker[i], ttl) }
inline end_round() { round = 0; took = 0; votes = 0 }
inline end_admission() { admitting = 0; unread = 0; longest = 0 }

inline start(kind, t) {
  if :: kind == attaching || t > ttl -> recorded = 0 :: else fi; /* Attach runs in a new process */
  if :: kind == acquiring -> entry[0] = 0; entry[1] = 0; entry[2] = 0 :: else fi; /* a new token */
  round = kind; ttl = t; valid = 0; confirmed = 0
}

/* The check-in starts the quarantine. A changed marker makes admit.lua do nothing. */
inline restart(i) {
  out = out | BIT(i); age[i] = 0; end_admission();
#ifndef STILL_WITNESSED
  witnessed = 0
#endif
}
inline admit(i) { out = out & ~BIT(i); age[i] = 0; witnessed = 0 }
inline swap(a, b) { k = a; a = b; b = k }

inline node(i) {
  if
  :: d_step { round == acquiring && VOTES(i) && !(votes & BIT(i)) -> store(i); votes = votes | BIT(i) }
  :: d_step { round == attaching && VOTES(i) && entry[i] > 0 && !(votes & BIT(i)) -> store(i); votes = votes | BIT(i) }
  /* A running holder's renewal counts in quarantine too, and reads no marker. */
  :: d_step { round == renewing && entry[i] > 0 && !(votes & BIT(i)) -> entry[i] = ttl; votes = votes | BIT(i) }
  :: d_step { confirmed && FREE(i) -> store(i) }
  :: d_step { unread & BIT(i) -> unread = unread & ~BIT(i); longest = MAX(longest, marker[i]) }
#ifdef ONE_TTL
  :: d_step { entry[i] = 0; restart(i) }
  :: d_step { age[i] >= marker[i] -> admit(i) }
  /* initMarkers. By assumption, any client has seen a marker once a lock was granted. */
#ifdef ALWAYS_NEW
  :: d_step { QUORUM(out) -> admit(i) }
#else
  :: d_step { !used -> admit(i) }
#endif
#endif
  fi
}

active proctype world() {
#ifdef ONE_TTL
  out = 7;
#else
  used = 1;
#endif
  do
  :: node(0) :: node(1) :: node(2)

#ifndef ONE_TTL
  :: d_step { !out -> /* node 1 becomes node 0, and so on */
       swap(entry[0], entry[1]); swap(entry[1], entry[2]); swap(marker[0], marker[1]); swap(marker[1], marker[2]);
       votes = votes >> 1 | (votes & 1) << 2 }
  :: atomic {
       if :: entry[0] = 0 :: entry[0] > 1 -> entry[0] = 1 :: skip fi;
       if :: marker[0] = SHORTEST :: skip fi;
#if defined(NO_CHECK_IN)
       if :: restart(0) :: VOTES(0) fi /* a snapshot's marker says that the node votes */
#elif defined(UPTIME_CREDIT)
       restart(0); age[0] = LONGEST /* the server ran at another address before */
#elif !defined(NO_QUARANTINE)
       restart(0)
#endif
     }

#ifdef TRUSTED
  /* The check-in changes only the marker's run ID, so no later client starts a quarantine. */
  :: d_step {
#ifdef TRUSTED_LOSS
       entry[0] = 0;
#endif
       end_admission() }
#endif

  /* Admission: read the node's marker, then the others, then run admit.lua. */
  :: d_step {
#ifndef EARLY_ADMISSION
       age[0] >= ROUND &&
#endif
       !admitting && !VOTES(0) -> admitting = 1; unread = 6 }
  :: d_step {
#ifdef FEW_WITNESSES
       unread != 6 &&
#else
       unread == 0 && /* with three nodes, both conditions of suffice mean this */
#endif
       admitting ->
#ifndef OWN_MARKER
       marker[0] = MAX(marker[0], longest);
#endif
       if :: age[0] >= marker[0] -> admit(0) :: else -> witnessed = 1 fi;
       end_admission() }
  :: d_step { witnessed && age[0] >= marker[0] -> admit(0); end_admission() }
#endif

  :: d_step { !round -> start(acquiring, SHORTEST) }
  :: d_step { !round -> start(acquiring, LONGEST) }
  :: d_step { !round -> start(attaching, LONGEST) }
  :: d_step { !round && valid > 0 -> round = renewing }
  :: d_step { round -> end_round() }
  :: d_step {
#ifndef SLOW_ROUNDS
       (took < ROUND || recorded) &&
#endif
       QUORUM(votes) -> valid = ttl - took; recorded = 1; confirmed = (round != acquiring); end_round() }

  :: d_step { /* a tick */
       for (k : 0 .. 2) {
         if :: entry[k] > 0 -> entry[k]-- :: else fi;
         if :: !VOTES(k) && age[k] < LONGEST -> age[k]++ :: else fi
       }
       if :: valid > 0 -> valid-- :: else fi;
       if :: round -> took++ :: else fi;
       if :: took >= ttl || round == renewing && valid == 0 -> end_round() :: else fi;
       if :: valid == 0 -> confirmed = 0 :: else fi }

  :: d_step { valid > 0 && FREE(0) + FREE(1) + FREE(2) >= 2 -> assert(false) }
  od
}
