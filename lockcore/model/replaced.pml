/* A primary restarts without the entry, and its replica may be promoted (reinstate.lua, single_reinstate.go):
 * the holder starts no lease on the old primary once the replica has replaced it.
 *
 * The holder has the old primary's address, or asks a sentinel at each connection. It has seen the replica if it may
 * run INFO. A failover begins only while the restarted primary has neither the entry nor its replica, and a client of the
 * sentinels leaves the old primary when they switch. Otherwise there are two primaries, which protocol.md rules out. */

mtype = { inScripts, asCommand, denied };
mtype info;       /* where the holder may run INFO */
bit viaSentinel;
bit entry = 1;    /* on the old primary */
bit follows = 1;  /* the replica is connected to it */
bit promoted;

#ifdef WITHOUT_REPLICAS
#define SHOWN true
#else
#define SHOWN follows
#endif
#ifdef UNREAD_REPLICAS
#define SHOWN_TO_CLIENT true
#else
#define SHOWN_TO_CLIENT SHOWN
#endif
#ifdef WITHOUT_INFO
#define NAMED true
#else
#define NAMED viaSentinel
#endif
#define REACHES (!viaSentinel || !promoted)
#define IS_PRIMARY (info == inScripts && SHOWN || info == asCommand && SHOWN_TO_CLIENT || info == denied && NAMED)

active proctype world() {
  if :: info = inScripts :: info = asCommand :: info = denied fi;
  if :: viaSentinel = 1 :: skip fi;
end:
  do
  :: d_step { entry = 0; follows = 0 }
  :: d_step { !follows && !entry -> promoted = 1 }
  :: d_step { !promoted -> follows = 1 }
  :: d_step { !entry && REACHES && IS_PRIMARY -> entry = 1 }
  /* A renewal. */
  :: d_step { entry && REACHES -> assert(promoted == 0) }
  od
}
