/* A holder puts its entry back during the quarantine of a single server (reinstate.lua), through any number
 * of restarts with data of any age. A quarantine outlasts each earlier lease, as single.pml shows.
 *
 * Among dlock's clients, no two leases are valid at once, and no valid holder is stopped. Each of these
 * definitions adds something that ends a hold behind its holder's back:
 *
 *   FORCED     an operator force-releases the lock, or deletes its key
 *   BY_PATTERN an operator deletes the lock's key with its counter and its record
 *   FOREIGN    another library uses the same key
 *   UNGUARDED  a client ignores the quarantine, as 0.21.0 and WithDurable do
 *   TRUSTED    a restart may start no quarantine, and counters are retired
 *
 * Then the server must not confirm such a holder while it has evidence, nor take from a valid holder what it has
 * confirmed in this run. ERASED_RELEASE and UNSEEN_HOLD demand more: that it never confirms such a holder.
 * They fail, which is the accepted cost.
 *
 * A token is the number of its grant, which also stands for the time. A request to put the entry back
 * may stay without a reply, and arrive at any later time of the same run. */

#define TTL 2
#define GRANTS 3
#define OTHER (GRANTS + 1) /* the value of another library */
#if defined(FORCED) || defined(BY_PATTERN) || defined(FOREIGN) || defined(UNGUARDED) || defined(TRUSTED)
#define UNDISTURBED false
#else
#define UNDISTURBED true
#endif
#define LESS(n) (n > 0 -> n - 1 : 0)
#define EACH(i) for (i : 1 .. GRANTS)

/* The server, and its snapshot. noted is the token that this run has confirmed in its quarantine (confirm.lua). */
typedef Data { byte entry, left, counter, since }
Data data, saved;
byte noted;
bit savedNote;   /* the snapshot has that record for its entry */
byte quarantine; /* the ticks until it may end, plus one; 0 if there is none */

/* The holders. */
byte grants;
byte fence[OTHER], valid[OTHER];
bit inFlight[OTHER], released[OTHER];
bit told[OTHER]; /* this run has confirmed the entry to its holder (confirmedBy) */

/* What only the model knows: whether a hold was ended behind its holder's back, and what shows that.
 * The counter shows it until data are lost, and noted only in this run. */
mtype = { intact, counted, deleted, erased, unseen };
mtype hold[OTHER] = intact;
byte confirmed; /* the holder that this run has confirmed last, unless its entry was removed */

hidden byte j;

#if defined(RESTORE_BY_TOKEN)
#define MAY_ASK(i) (i <= grants)
#elif defined(RESTORE_AFTER_EXPIRY)
#define MAY_ASK(i) (i <= grants && !released[i])
#else
#define MAY_ASK(i) (valid[i] > 0)
#endif
#ifdef NO_RESTORE
#define RESTORES false
#else
#define RESTORES true
#endif
#ifdef OUTSIDE_QUARANTINE
#define IN_QUARANTINE true
#else
#define IN_QUARANTINE (quarantine > 0)
#endif
#ifdef RESTORE_TWICE
#define IS_FIRST_TIME(i) true
#else
#define IS_FIRST_TIME(i) (noted != i)
#endif
#ifdef FORGETFUL_HOLDER
#define REMEMBERS(i) false
#else
#define REMEMBERS(i) told[i]
#endif
#ifdef OVER_NEWER_COUNTER
#define IS_NOT_HIGHER(i) true
#else
#define IS_NOT_HIGHER(i) (data.counter <= fence[i])
#endif
#ifdef OVER_LATER_GRANT
#define IS_NOT_NEWER(i) true
#else
#define IS_NOT_NEWER(i) (data.since <= i)
#endif
#ifdef OVER_FOREIGN_VALUE
#define IS_DLOCKS true
#else
#define IS_DLOCKS (data.entry != OTHER)
#endif
#ifdef LAST_HOLDER_WINS
#define IS_UNCONFIRMED true
#else
#define IS_UNCONFIRMED (data.entry != noted)
#endif
#ifdef STALE_CONFIRMATION
#define KEEPS_NOTE true
#else
#define KEEPS_NOTE false
#endif
#define IS_REPLACEABLE (IS_DLOCKS && IS_UNCONFIRMED)
#define SHOWS_NO_LATER_HOLD(i) (IS_NOT_HIGHER(i) && IS_NOT_NEWER(i) && (data.entry == 0 || IS_REPLACEABLE))
#define MAY_RETURN(i) (RESTORES && IN_QUARANTINE && IS_FIRST_TIME(i) && SHOWS_NO_LATER_HOLD(i))

inline copy(to, from) { to.entry = from.entry; to.left = from.left; to.counter = from.counter; to.since = from.since }
inline remove() { data.entry = 0; data.left = 0; confirmed = 0 }
inline age(d) { d.left = LESS(d.left); d.entry = (d.left > 0 -> d.entry : 0) }
inline reclassify(from, to) { EACH(j) { hold[j] = (hold[j] == from -> to : hold[j]) }; skip }
inline displace_all(how) { EACH(j) { hold[j] = (j <= grants && (how == counted || hold[j] == intact) -> how : hold[j]) } }

/* The server's reply tells the holder that it has had the lock since its grant. */
inline vouch(i) {
  assert(hold[i] != counted && hold[i] != deleted);
  assert(!UNDISTURBED || hold[i] == intact);
#ifdef ERASED_RELEASE
  assert(hold[i] != erased);
#endif
#ifdef UNSEEN_HOLD
  assert(hold[i] != unseen);
#endif
}

inline start_lease(i) {
  assert(confirmed == 0 || confirmed == i || valid[confirmed] == 0);
  EACH(j) { assert(!UNDISTURBED || j == i || valid[j] == 0) };
  confirmed = i;
  told[i] = 1;
  valid[i] = TTL
}

inline grant(number) {
  displace_all(counted);
  grants++;
  fence[grants] = (number > data.counter -> number : data.counter + 1);
  data.counter = fence[grants]; data.since = grants;
  data.entry = grants; data.left = TTL;
  start_lease(grants)
}

/* reinstate.lua. knew is what the holder knew when it sent the request. */
inline reinstate(i, knew) {
  if
  :: data.entry != i && !knew && MAY_RETURN(i) ->
     assert(data.entry != OTHER);
     data.counter = fence[i]; data.since = i;
     data.entry = i
  :: else
  fi;
  if :: data.entry == i -> data.left = TTL; noted = (quarantine > 0 -> i : noted) :: else fi
}

inline renew(i) {
  reinstate(i, REMEMBERS(i));
  if
  :: data.entry == i -> vouch(i); start_lease(i)
  :: else -> assert(valid[i] == 0 || !UNDISTURBED); valid[i] = 0
  fi
}

inline release(i) {
#ifndef RELEASE_WITHOUT_RESTORE
  reinstate(i, REMEMBERS(i));
#endif
  if
  :: data.entry == i -> vouch(i); remove()
  :: else -> assert(hold[i] != intact || !UNDISTURBED)
  fi;
#ifdef RESTORE_AFTER_EXPIRY
  released[i] = 1;
#endif
  valid[i] = 0
}

inline restart() {
  reclassify(deleted, erased);
  EACH(j) { inFlight[j] = 0; told[j] = 0 };
  noted = 0; confirmed = 0;
  quarantine = TTL + 1
}

inline lose() { reclassify(counted, erased); restart() }

#define STEPS(i) \
  :: d_step { MAY_ASK(i) -> renew(i) } \
  :: d_step { valid[i] > 0 -> release(i) } \
  :: d_step { valid[i] > 0 && data.entry != i && quarantine > 0 && !told[i] -> inFlight[i] = 1 } \
  :: d_step { inFlight[i] -> reinstate(i, false); inFlight[i] = 0 }

active proctype world() {
end:
  do
  :: d_step { age(data); age(saved);
       EACH(j) { valid[j] = LESS(valid[j]) };
       quarantine = (quarantine > 1 -> quarantine - 1 : quarantine) }
  :: d_step { quarantine == 1 -> quarantine = 0; noted = 0 }
  /* Clocks are far apart in comparison with the steps of a counter. */
  :: d_step { quarantine == 0 && data.entry == 0 && grants < GRANTS -> grant(4 * (grants + 1)) }
  STEPS(1)
  STEPS(2)
  STEPS(3)
  :: d_step { copy(saved, data); savedNote = (KEEPS_NOTE && noted == data.entry) }
  :: d_step { restart() }
  :: d_step { copy(data, saved); lose(); noted = (savedNote -> data.entry : 0) }
  :: d_step { remove(); data.counter = 0; data.since = 0; lose() }
#ifdef FORCED
  /* evict.lua raises the counter. A plain DEL of an entry that this run has not confirmed leaves no trace. */
  :: d_step { data.entry != 0 && data.entry != OTHER ->
       hold[data.entry] = counted; data.counter = fence[data.entry] + 1; remove() }
  :: d_step { data.entry != 0 && data.entry != OTHER ->
       hold[data.entry] = (quarantine > 0 && noted != data.entry -> erased : deleted); remove() }
#endif
#ifdef BY_PATTERN
  /* Only the holder's memory is left, which a request that is already on its way lacks. */
  :: d_step { data.entry != 0 ->
       hold[data.entry] = deleted;
       EACH(j) { hold[j] = (hold[j] == intact -> intact : (told[j] && !inFlight[j] -> deleted : erased)) };
       remove(); data.counter = 0; data.since = 0; noted = 0 }
#endif
#ifdef FOREIGN
  :: d_step { data.entry == 0 -> displace_all(unseen); data.entry = OTHER; data.left = TTL }
  :: d_step { data.entry == OTHER -> remove() }
#endif
#ifdef UNGUARDED
  :: d_step { data.entry == 0 && grants < GRANTS -> grant(4 * (grants + 1)) }
  :: d_step { data.entry == 0 && grants < GRANTS -> grant(1) }
#endif
#ifdef TRUSTED
  :: d_step { quarantine == TTL + 1 -> quarantine = 0; noted = 0 }
  :: d_step { quarantine == 0 && data.entry == 0 -> data.counter = 0; data.since = 0; reclassify(counted, deleted) }
#endif
  od
}
