/* Node lists (quorum_nodelist.go): a client that has all replies does not hold a lock together with a client
 * of another list, a Locker's first acquisition is not even granted then, and the leftover of a client
 * with a compatible list keeps nobody out.
 *
 * A list is the first one, two or three nodes. The first client was granted the lock before the
 * second one asks. Replies arrive in any order. The assumptions are those of protocol.md: all nodes
 * reply in time, and a holder with the longest list has the first node. */

#define BIT(i) (1 << (i))
#define ALL(n) (BIT(n) - 1)
#define COUNT(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1))
#define QUORUM(set, n) (2 * COUNT(set) > (n))

byte first, second; /* the lengths of the lists */
byte entries;       /* the nodes that have the first client's token */
bit held;
byte replied, votes;
bit rejected;
bit isFirst, granted; /* of the second client's acquisition */

#ifdef ANY_NODE_LIST
#define OTHER_LIST false
#else
#define OTHER_LIST (first > second + 1 || second > first + 1)
#endif
#ifdef FIRST_QUORUM
#define HEARD true
#else
#define HEARD (!isFirst || replied == ALL(second))
#endif
#ifdef LATE_LIST_IGNORED
#define LOST false
#else
#define LOST rejected
#endif

inline reply(i) {
  d_step { i < second && !(replied & BIT(i)) ->
    replied = replied | BIT(i);
    if
    :: entries & BIT(i) -> rejected = rejected || OTHER_LIST
    :: else -> votes = votes | BIT(i)
    fi }
}

active proctype world() {
  select(first : 1 .. 3); select(second : 1 .. 3); select(entries : 1 .. 7);
  if :: isFirst = 1 :: skip fi;
  entries = entries & ALL(first);
  held = QUORUM(entries, first) && (entries & 1 || second > 1);
end:
  do
  :: reply(0) :: reply(1) :: reply(2)
  :: d_step { QUORUM(votes, second) && HEARD && !rejected -> granted = 1; assert(isFirst == 0 || held == 0) }
  :: d_step { granted && replied == ALL(second) && !LOST -> assert(held == 0) }
  :: d_step { first == second && QUORUM(votes, second) && rejected -> assert(false) }
  od
}
