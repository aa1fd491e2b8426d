/* A single server that loads its data for a long time (creditFor in single_quarantine.go): no lock is granted while the
 * lease of a connected holder is valid, although that lease outlasts singleLimit. single.pml has the shorter leases.
 *
 * The server accepts nothing while it loads. Its snapshot lacks the entry, and has the latest marker of a voting
 * server. A new client reviews first, knows only the marker's TTL, and credits the uptime. The holder needs up to
 * RETURN ticks to put its entry back. reinstate.pml has the conditions of that step. */

#define LIMIT 4  /* singleLimit */
#define RETURN 2 /* at the supported round trip; a nearby holder needs one tick */
#ifdef NEAR_RETURN
#define MARGIN 2
#else
#define MARGIN (RETURN + 1) /* holderReturn */
#endif
#define TTL 9
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define LESS(n) (n > 0 -> n - 1 : 0)

mtype = { loading, suspended, quarantined, voting };
mtype server = voting;
byte longest = TTL; /* in the marker */
byte left;          /* of the quarantine */
byte uptime = TTL;
byte entry = TTL, valid = TTL;
byte away;          /* how long the server has been ready without the entry */

#ifdef FULL_CREDIT
#define CREDIT MIN(uptime, LIMIT)
#else
#define CREDIT MIN(uptime, (uptime < longest -> LIMIT - MARGIN : LIMIT))
#endif
#ifdef LIMITED_MARKER
#define RESTORED longest
#else
#define RESTORED (valid > 0 -> TTL : longest) /* the holder follows the quarantine to its end */
#endif
#define IS_AWAY (server != loading && valid > 0 && entry == 0)

active proctype world() {
end:
  do
  :: d_step { !(IS_AWAY && away == RETURN) ->
       away = (IS_AWAY -> away + 1 : 0);
       valid = LESS(valid); entry = LESS(entry); left = LESS(left);
       uptime = MIN(uptime + 1, TTL) }
  :: d_step { server == voting -> server = loading; uptime = 0; entry = 0; away = 0 }
  :: d_step { server == loading -> server = suspended }
  :: d_step { server == suspended -> left = LIMIT - CREDIT; longest = MIN(longest, LIMIT); server = quarantined }
  :: d_step { server == quarantined && left == 0 -> server = voting; longest = RESTORED }
  /* The holder renews, or puts its entry back. */
  :: d_step { valid > 0 && (entry > 0 || server == suspended || server == quarantined) -> valid = TTL; entry = TTL }
  :: d_step { server == voting && entry == 0 -> assert(valid == 0); valid = TTL; entry = TTL; longest = TTL }
  od
}
