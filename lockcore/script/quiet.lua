-- For free.lua in a run of many calls: one command looks for the QUEUE and WAIT of
-- all. each.lua has the order of the keys.
QUIET = redis.call('EXISTS', unpack(KEYS, 2 * CALLS + 1, 4 * CALLS)) == 0
