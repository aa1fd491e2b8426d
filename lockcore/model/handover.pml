/* A waiter's ballot for one node (attempt.apply): a vote counts only while the node has the
 * waiter's entry or is in quarantine. The other models assume that of every vote.
 *
 * Replies and handover messages travel separately, and may be late or lost. Clients' clocks are
 * arbitrary, so a grant raises the counter by any amount, and a restart sets it to any lower
 * value. The quarantine outlasts a vote, as quarantine.pml shows. With DURABLE the node never
 * loses data, and the waiter relies on the counter alone. With CLAIM a handover gives less than the
 * TTL, and only a reply is a vote (queue_shortlease.go).
 *
 * A message without the plus sign need not come with a grant. Only a script that has stored the grant
 * marks its message. */

#define TTL 2
#define LARGEST 3 /* bounds the counter */

#define MAX(a, b) ((a) > (b) -> (a) : (b))

mtype = { ours, others, granted, refused, quarantined, sent };

/* The node. */
mtype entry;                /* 0 if the lock is free */
byte left, counter, out;    /* out is the rest of the quarantine */
bit queued;

/* In flight. */
mtype request;              /* sent, or the verdict; 0 for none */
byte request_age, replied;  /* replied is the counter in the reply */
byte message;               /* the fencing token of a handover; 0 for none */
bit marked;
bit in_steps;               /* the reply is a refusal in an open slot, which has no counter */

/* The ballot. */
bit has, reset, excluded;
byte base_age, fence, highest;

inline grant(to, by) { entry = to; left = TTL; counter = counter + by }
inline older(t) { if :: t < TTL -> t++ :: else fi }
inline end_request() { request = 0; request_age = 0; replied = 0; in_steps = 0 }
inline publish(number, mark) { message = number; marked = mark }
#ifdef CLAIM
#define HANDED 1
#else
#define HANDED TTL
#endif
#if defined(CLAIM) && !defined(UNCLAIMED_COUNTS)
#define IS_VOTE false
#elif defined(UNMARKED_COUNTS)
#define IS_VOTE true
#else
#define IS_VOTE marked
#endif
#define MAY_GRANT(by) (!entry && !out && counter + by <= LARGEST)

active proctype world() {
  do
  :: d_step { MAY_GRANT(1) -> grant(others, 1) }
  :: d_step { MAY_GRANT(2) -> grant(others, 2) }
  :: d_step { MAY_GRANT(1) && queued -> grant(ours, 1); left = HANDED; queued = 0; publish(counter, 1) }
  :: d_step { MAY_GRANT(2) && queued -> grant(ours, 2); left = HANDED; queued = 0; publish(counter, 1) }
  :: d_step { MAY_GRANT(1) && queued -> grant(ours, 1); left = HANDED; queued = 0; publish(counter, 0) }
  :: d_step { MAY_GRANT(1) && queued -> queued = 0; publish(counter + 1, 0) } /* without a grant */
  :: d_step { queued -> queued = 0 } /* dropped, since the node does not count its subscription */
#ifdef PUBLISH_FIRST
  :: d_step { MAY_GRANT(1) && queued -> queued = 0; publish(counter + 1, 1) }
#endif
#ifdef SHARED_CHANNEL
  :: d_step { publish(LARGEST, 1) } /* another database of the server has granted */
#endif
  :: d_step { !entry -> entry = others; left = TTL } /* another library does not count */
  :: d_step { entry == others -> entry = 0; left = 0 }
#ifndef DURABLE
  :: atomic { out = TTL;
       if :: entry = 0; left = 0 :: skip fi;
       if :: queued = 0 :: queued = 1 fi;
       do :: counter > 0 -> counter-- :: break od }
  :: d_step { !entry -> counter = 0 } /* a retirement, and no quarantine follows; retire.pml has its guards */
#endif

  :: d_step { !request -> request = sent }
  :: d_step { request -> end_request() }
  :: d_step { request == sent -> /* acquire.lua */
       if
       :: out -> request = quarantined
       :: !out && entry == ours -> left = TTL; request = granted
       :: MAY_GRANT(1) -> grant(ours, 1); queued = 0; request = granted
       :: else -> queued = 1; request = refused
       fi;
       replied = counter }
  :: d_step { request == sent && !out && entry == others -> request = refused; in_steps = 1 }

  :: d_step { request && request != sent -> /* a reply */
       highest = MAX(highest, replied);
#if !defined(DURABLE) && !defined(COUNTER_AFTER_LOSS)
       reset = reset || request == quarantined || base_age >= TTL;
#endif
#ifndef UNCOUNTED_REFUSAL
       reset = reset || in_steps;
#endif
#ifdef LATE_BASE
       base_age = 0;
#else
       base_age = request_age;
#endif
       if
       :: has && !reset && request == refused && replied < fence /* older than the handover */
       :: else -> has = (request == granted); fence = replied; excluded = (request == quarantined)
       fi;
       if :: reset -> highest = 0; fence = 0 :: else fi; /* they have no effect from here on */
       end_request() }
  :: d_step { message -> /* a handover */
       if
       ::
#ifndef STALE_HANDOVER
          message > highest &&
#endif
          IS_VOTE && !reset && !excluded -> has = 1; highest = message; fence = message
       :: else
       fi;
       publish(0, 0) }

  :: d_step { /* a tick */
       if :: left > 1 -> left-- :: else -> left = 0; entry = 0 fi;
       if :: out > 0 -> out-- :: else fi;
       if :: request -> older(request_age) :: else fi;
       older(base_age) }

  :: d_step { has && base_age < TTL && entry != ours && !out -> assert(false) }
  od
}
