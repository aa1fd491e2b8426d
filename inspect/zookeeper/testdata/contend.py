"""Holds and waits with kazoo's recipes, says "ready", and stays until its input ends."""
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

zk = KazooClient(sys.argv[1], timeout=300)
zk.start(90)


def wait(lock, line):
    before = len(zk.get_children(line))
    threading.Thread(target=lock.acquire, daemon=True).start()
    while len(zk.get_children(line)) == before:
        time.sleep(0.005)


zk.Lock("/kazoo/mutex", "ann").acquire()
for who in "bob", "cy":
    wait(zk.Lock("/kazoo/mutex", who), "/kazoo/mutex")

for who in "ann", "bob":
    zk.ReadLock("/kazoo/rw", who).acquire()
    zk.Semaphore("/kazoo/pool", who, 2).acquire()
wait(zk.WriteLock("/kazoo/rw", "cy"), "/kazoo/rw")
wait(zk.ReadLock("/kazoo/rw", "dee"), "/kazoo/rw")
wait(zk.Semaphore("/kazoo/pool", "cy", 2), "/kazoo/pool-__lock__")

with zk.Lock("/kazoo/free"):
    pass

# The nodes that Curator 5.4 writes.
for n, (path, word, who) in enumerate([
    ("locks", "lock-", "ann"), ("locks", "lock-", "bob"),
    ("rw", "__WRIT__", "ann"), ("rw", "__READ__", "bob"),
    ("leader", "latch-", "ann"), ("leader", "latch-", "bob"),
    ("pool/leases", "lease-", "ann"), ("pool/locks", "lock-", "bob"), ("pool/leases", "lease-", "bob"), ("pool/locks", "lock-", "cy"),
]):
    zk.create(f"/curator/{path}/_c_{99 - n}6bef4a-f16b-4d8a-9dd7-cbbb8a0e3e50-{word}", who.encode(), ephemeral=True, sequence=True, makepath=True)

zk.create("/left/lock-", b"ann", sequence=True, makepath=True)
zk.create("/data/" + "ab" * 16, makepath=True)
zk.create("/data/item-", sequence=True)
zk.create("/service/db/leader", b"pg1", ephemeral=True, makepath=True)
zk.Lock("/private", "ann").acquire()
zk.set_acls("/private", [make_digest_acl("look", "s3cret", read=True)])

print("ready", flush=True)
sys.stdin.read()
