/* A single server that restarts empty (pauseFor in single_margins.go): a new client near it is granted no lock while
 * the lease of a distant holder is valid. single.pml has the quarantine that the holder's check-in begins.
 *
 * The holder checks in within RETURN ticks of when the server can be reached. New clients need no time, and each
 * pauses by the uptime that it has read. The server may restart again at any time. INFO counts the starts of seconds,
 * so it shows up to a second too much.
 *
 * Two counter-examples are accepted: HEALTH_CHECK keeps all clients away for a while, and NO_UPTIME, which is also
 * what a client with trusted restarts or of 0.24.0 does, pauses only for holderGrace. */

#define SECOND 3
#define GRACE 1               /* holderGrace */
#define CHECK_IN (2 * SECOND) /* holderCheckIn */
#define RETURN (CHECK_IN - 1)
#define OLD (4 * SECOND)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define LESS(n) (n > 0 -> n - 1 : 0)

mtype = { missing, voting, quarantined };
mtype marker = quarantined;
byte uptime = OLD;
byte phase;     /* of the second in which the server has started */
byte closed;    /* for how long no client reaches the server */
byte away;      /* how long the holder could have reached it */
bit marking[2]; /* a new client has found no marker */
byte pause[2];

#define INFO ((uptime + phase) / SECOND)
#ifdef ROUNDED_UPTIME
#define UPTIME (INFO * SECOND)
#else
#define UPTIME (LESS(INFO) * SECOND)
#endif
#if defined(NEAR_CHECK_IN) || defined(NO_UPTIME)
#define PAUSE GRACE
#else
#define PAUSE MAX(GRACE, CHECK_IN - UPTIME)
#endif
#ifdef HEALTH_CHECK
#define CLOSED (3 * SECOND)
#else
#define CLOSED 0
#endif
#define IS_AWAY (marker != quarantined && closed == 0)

/* swap.lua compares the run, so a marking does not outlive its server. */
inline restart(at) {
  marker = missing; uptime = 0; phase = at; closed = CLOSED; away = 0;
  marking[0] = 0; marking[1] = 0; pause[0] = 0; pause[1] = 0
}

inline find(i) { marking[i] = 1; pause[i] = PAUSE }

inline mark(i) {
  marking[i] = 0;
  if :: marker == missing -> marker = voting :: else fi
}

active proctype world() {
end:
  do
  :: d_step { !(IS_AWAY && away == RETURN) ->
       away = (IS_AWAY -> away + 1 : 0);
       closed = LESS(closed); pause[0] = LESS(pause[0]); pause[1] = LESS(pause[1]);
       uptime = (uptime < OLD -> uptime + 1 : OLD) }
  :: d_step { restart(0) }
  :: d_step { restart(1) }
  :: d_step { restart(2) }
  /* emptied.lua */
  :: d_step { closed == 0 && marker == missing -> marker = quarantined }
  :: d_step { closed == 0 && marker == missing && !marking[0] -> find(0) }
  :: d_step { closed == 0 && marker == missing && !marking[1] -> find(1) }
  :: d_step { marking[0] && pause[0] == 0 -> mark(0) }
  :: d_step { marking[1] && pause[1] == 0 -> mark(1) }
  /* The holder's lease stays valid, and the server lacks its entry. */
  :: assert(marker != voting)
  od
}
