/* Retirement beside handovers and clients without the floor (fencing_retire.go): on one node, each grant has
 * a larger fencing token than the last. fence.pml has the floors of several nodes.
 *
 * A client's clock is anywhere up to the node's. One client cannot read the floor, and its clock is
 * behind by less than MARGIN. As protocol.md says, it may get a smaller token if a counter was
 * deleted at once before its first grant. A handover does not read the floor. */

#define MARGIN 2
#define END 5     /* bounds the time */
#define LARGEST 6 /* bounds the counter */

#define MAX(a, b) ((a) > (b) -> (a) : (b))

byte time = MARGIN, counter, floor, newest;
byte queued;   /* the smallest token in the waiter's record; 0 for no waiter */
byte expires;  /* ticks until a counter that Close has retired expires; 0 if it stays */
bit shared;    /* the client without the floor was granted the lock */
bit deleted;   /* a counter was deleted at once before that */

hidden byte least;

inline grant(wanted) {
  counter = MAX(counter + 1, wanted); expires = 0;
  assert(counter > newest); newest = counter
}

inline client(clock) {
  if
  :: d_step { newest < LARGEST -> least = MAX(clock, floor + 1); grant(least) }
  :: d_step { queued = MAX(clock, floor + 1) }
  fi
}

#ifdef RETIRED_WHILE_QUEUED
#define IDLE true
#else
#define IDLE (!queued)
#endif
#ifdef ANY_COUNTER
#define OURS true
#else
#define OURS (!shared)
#endif
#define MAY_RETIRE (counter && counter <= time && IDLE && OURS)

active proctype world() {
  do
  :: client(1) :: client(time)
  :: d_step { queued && newest < LARGEST -> grant(queued); queued = 0 }
  :: queued = 0
  :: d_step { newest < LARGEST && !deleted -> shared = 1; least = time - MARGIN + 1; grant(least) }
  :: d_step { MAY_RETIRE -> floor = MAX(floor, counter); counter = 0; expires = 0; deleted = !shared }
  :: d_step { MAY_RETIRE -> floor = MAX(floor, counter); /* Close */
#ifdef NO_MARGIN
       counter = 0
#else
       expires = MARGIN
#endif
     }
  :: d_step { time < END -> time++;
       if :: expires == 1 -> counter = 0 :: else fi;
       if :: expires -> expires-- :: else fi }
  od
}
