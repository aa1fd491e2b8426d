/* Rolling restarts (recovery.go, recovery_placeholder.go): exclusion with paged scans, placeholders, and any
 * number of restarts, also during a recovery.
 *
 * Three nodes and two tokens with a long TTL. Any node may restart at any time and be in
 * quarantine, but at most one has lost data and is not yet admitted. The node that is being
 * recovered is called node 0, and the nodes are renamed between recoveries. Recoveries of the
 * other nodes appear as the placeholders that they write. A recovery that cannot settle ends at once.
 *
 * There is no time: an entry may expire whenever no valid lease depends on it. recovery.pml has
 * the TTLs and the votes in flight. */

#define A 1
#define B 2
#define PLACEHOLDER 3

#define BIT(i) (1 << (i))
#define ROTATE(set) set = set >> 1 | (set & 1) << 2

/* The nodes. */
byte token[3];
byte out, lost;             /* the sets in quarantine, and of those that have lost data */
#define VOTES(i) (!(out & BIT(i)))
#define HAS(i, t) (VOTES(i) && token[i] == t)
#define LACKS(i, t) (VOTES(i) && token[i] != t && token[i] != PLACEHOLDER)

/* The clients. */
byte valid;                 /* the token with a valid lease, or 0 */
byte reclaim;               /* the node to which A's reclaim.lua is in flight, as a set */
bit ending;                 /* A was valid when its release began, less than roundLimit ago */
byte fresh;                 /* the set of nodes that have restarted since then */

/* The recovery. */
mtype = { scanning, reading, rereading, writing, settling };
mtype phase;                /* 0 for none */
byte todo;                  /* the witnesses that this phase has yet to read */
byte paged, late;           /* the sets whose first page is read, and whose key is on the second */
bit found;                  /* by the scan */
bit restored;               /* so this is the second reconcile */
byte first[3];              /* the first read */
byte denied, shown;         /* sets of tokens: that no witness so far may have, and that one shows twice */
byte write, discard;        /* the tokens in flight to node 0 */
bit renewed;                /* node 0's entry has another expiry than at the first read */

#define SAME(a, b) (a == b || a == PLACEHOLDER && b || b == PLACEHOLDER && a)
#ifdef PLACEHOLDER_DENIES
#define MAY_HAVE(a, b) (a == b)
#else
#define MAY_HAVE(a, b) SAME(a, b)
#endif

hidden byte k, own;

/* discard.lua compares the expiry. */
inline renew() {
#ifndef LATE_DISCARD
  renewed = (phase == rereading || discard)
#else
  skip
#endif
}
/* Each placeholder has a value of its own, so a reclaim for an earlier one does nothing. */
inline store(i, t) {
  token[i] = t; reclaim = reclaim & ~BIT(i);
  if :: i == 0 -> renewed = (phase == rereading || discard) :: else fi
}
inline end_recovery() {
  phase = 0; todo = 0; paged = 0; late = 0; found = 0; restored = 0; renewed = 0;
  first[1] = 0; first[2] = 0; denied = 0; shown = 0; write = 0; discard = 0
}
/* A node is recovered roundLimit after its restart at the earliest. */
inline recover(i) {
#ifndef SLOW_RELEASE
  if :: fresh & BIT(i) -> ending = 0; fresh = 0 :: else fi
#else
  skip
#endif
}
/* A recovery settles only if all run IDs are unchanged. */
inline restart(i) {
  out = out | BIT(i); fresh = fresh | ending << i;
#ifdef OLD_CURSOR
  if :: i == 0 -> end_recovery() :: else fi
#else
  if :: i == 0 || phase != settling -> end_recovery() :: else fi
#endif
}

/* reconcile, once all replies are there */
inline judge() {
  own = token[0]; shown = shown & ~denied;
  if :: own && (denied & BIT(own)) -> discard = own; own = 0 :: else -> renewed = 0 fi;
  if
  :: shown == 0 || restored
  :: !restored && shown == BIT(A) && (own == 0 || own == A) -> write = A
  :: !restored && shown == BIT(B) && (own == 0 || own == B) -> write = B
  :: else -> write = PLACEHOLDER
  fi;
  phase = writing; denied = 0; shown = 0
}

inline node(i, j, m) {
  if
  /* An attempt or a put-back. */
  :: d_step { HAS(i, 0) -> store(i, A) }
  :: d_step { HAS(i, 0) -> store(i, B) }
  /* A release or an expiry. After a renewal on the two other nodes, the lease needs no third.
   * A long lease outlasts roundLimit. A recovery that finishes a recorded release is the first step too. */
  :: d_step { token[i] && (!valid || token[i] != valid && token[i] != PLACEHOLDER) -> store(i, 0) }
  :: d_step { token[i] && valid && token[j] == valid && token[m] == valid -> ending = 0; fresh = 0; renew(); store(i, 0) }
  :: d_step {
#ifndef ANY_RECLAIM
       (valid == A || ending) &&
#endif
       token[i] == PLACEHOLDER -> reclaim = BIT(i) }
  :: d_step { reclaim == BIT(i) -> store(i, A) }

  :: d_step { restart(i) }
  :: atomic { !(lost & ~BIT(i)) ->
       if :: store(i, 0) :: store(i, A) :: store(i, B) :: store(i, PLACEHOLDER) fi;
       lost = BIT(i); restart(i) }
  fi
}

inline witness(i) {
  if
  :: d_step { phase && !VOTES(i) && token[i] -> recover(i); store(i, PLACEHOLDER) }

  /* A server has the key on either page, and a new run may have it on the other. */
  :: d_step { phase == scanning && !(paged & BIT(i)) && token[i] -> paged = paged | BIT(i); found = 1 }
  :: d_step { phase == scanning && !(paged & BIT(i)) -> paged = paged | BIT(i); late = late | (token[i] > 0) << i }
  :: d_step { phase == scanning && (late & BIT(i)) -> late = late & ~BIT(i); restart(i) }
  :: d_step { phase == scanning && (paged & todo & BIT(i)) ->
       found = found || token[i] && (late & BIT(i)); late = late & ~BIT(i); todo = todo & ~BIT(i);
       if :: todo == 0 -> phase = (found || token[0] -> reading : writing); todo = (phase == reading -> 6 : 0); paged = 0; found = 0 :: else fi }

  :: d_step { phase == reading && (todo & BIT(i)) ->
       first[i] = token[i]; todo = todo & ~BIT(i);
       if :: todo == 0 -> phase = rereading; todo = 6; denied = 14 :: else fi }
  :: d_step { phase == rereading && (todo & BIT(i)) ->
       for (k : A .. PLACEHOLDER) {
         if :: !VOTES(i) || MAY_HAVE(first[i], k) || MAY_HAVE(token[i], k) -> denied = denied & ~BIT(k) :: else fi
       }
       if :: token[i] && SAME(first[i], token[i]) -> shown = shown | BIT(token[i]) :: else fi;
       first[i] = 0; todo = todo & ~BIT(i);
       if :: todo == 0 -> judge() :: else fi }
  fi
}

active proctype world() {
  do
  :: node(0, 1, 2) :: node(1, 0, 2) :: node(2, 0, 1)
  :: witness(1) :: witness(2)

  /* An acquisition or Attach. */
  :: d_step { valid != A && HAS(0, A) + HAS(1, A) + HAS(2, A) >= 2 -> if :: valid -> assert(false) :: else fi; valid = A }
  :: d_step { valid != B && HAS(0, B) + HAS(1, B) + HAS(2, B) >= 2 -> if :: valid -> assert(false) :: else fi; valid = B }
  :: valid = 0
  :: d_step { valid == A && !ending -> valid = 0; ending = 1 }

  :: d_step { !phase -> /* node 1 becomes node 0, and so on */
       k = token[0]; token[0] = token[1]; token[1] = token[2]; token[2] = k; ROTATE(out); ROTATE(lost); ROTATE(reclaim); ROTATE(fresh) }
  :: d_step { !phase && !VOTES(0) -> recover(0); phase = scanning; todo = 6 }
  :: d_step { discard -> if :: renewed -> end_recovery() :: else -> discard = 0; store(0, 0) fi }
  :: d_step { phase == writing && !discard && write -> /* restore.lua */
       if
       :: write == PLACEHOLDER || token[0] == 0 || token[0] == write -> store(0, write); write = 0; restored = 1; phase = reading; todo = 6
       :: else -> end_recovery()
       fi }
  :: d_step { phase == writing && !discard && !write -> phase = settling; restored = 0 }
  :: d_step { phase == settling -> out = out & ~1; lost = lost & ~1; end_recovery() } /* and admit.lua */

  :: d_step { valid && LACKS(0, valid) + LACKS(1, valid) + LACKS(2, valid) >= 2 -> assert(false) }
  od
}
