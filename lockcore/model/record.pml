/* Records of releases (release_record.go) and of evictions (evict.lua): a recovery that trusts them takes no
 * entry from a valid lease, and does not copy a token back that was evicted from a quorum.
 *
 * Three nodes and one token. Any number of nodes restart with their data, and one at a time without.
 * A record may be dropped at any time. A recovery is one step here: recovery.pml and rolling.pml
 * have its reads. The assumptions are those of protocol.md: a token is not attached after its
 * successful release, and no node goes back to a snapshot from between an eviction and its undo. */

#define BIT(i) (1 << (i))
#define QUORUM(set) ((set) == 3 || (set) >= 5)

/* Sets of nodes. */
byte entry = 7, over, evicted;
byte out, emptied;  /* in quarantine; and without their data */
byte counted = 7;   /* the votes of the valid lease that no eviction has taken */

bit valid = 1, released;
bit forced;         /* evicted from a quorum, and since then neither undone nor forgotten */

#ifdef EARLY_RECORD
#define RECORDS(reached) true
#else
#define RECORDS(reached) QUORUM(reached)
#endif
#if defined(NO_EVICTION_RECORD)
#define LACKING (7 & ~entry & ~out)
#elif defined(UNDONE_COUNTS)
#define LACKING (7 & ~entry & ~out | evicted)
#else
#define LACKING (7 & ~entry & (~out | evicted))
#endif

inline release(reached) {
  d_step { valid -> valid = 0; counted = 0; entry = entry & ~reached; released = QUORUM(reached);
    if :: RECORDS(reached) -> over = reached :: else fi }
}

inline node(i) {
  if
  :: d_step { entry & BIT(i) -> /* evict.lua */
       entry = entry & ~BIT(i); evicted = evicted | BIT(i); counted = counted & ~BIT(i);
       if :: !QUORUM(counted) -> valid = 0; counted = 0 :: else fi;
       forced = QUORUM(evicted & ~entry) }
  :: d_step { !(out & BIT(i)) && (valid || evicted & BIT(i)) -> /* a put-back, or undo.lua */
       entry = entry | BIT(i); forced = 0 }
  :: d_step { over = over & ~BIT(i); evicted = evicted & ~BIT(i); forced = 0 }
  :: out = out | BIT(i)
  :: d_step { !emptied -> out = out | BIT(i); emptied = BIT(i); forced = 0;
       entry = entry & ~BIT(i); over = over & ~BIT(i); evicted = evicted & ~BIT(i) }
  :: d_step { out & BIT(i) -> /* a recovery */
       if
       :: over -> entry = 0
       :: !over && QUORUM(LACKING) -> entry = entry & ~BIT(i)
       :: else -> if :: entry -> assert(forced == 0); entry = entry | BIT(i) :: else fi
       fi;
       out = out & ~BIT(i); emptied = emptied & ~BIT(i) }
  fi
}

active proctype world() {
  do
  :: node(0) :: node(1) :: node(2)
  :: release(1) :: release(3) :: release(7) /* the nodes are alike */
  :: d_step { !released && QUORUM(entry & ~out & ~over) -> /* Attach */
       valid = 1; counted = entry & ~out & ~over }
  :: d_step { valid && QUORUM(7 & ~entry & ~out) -> assert(false) }
  od
}
