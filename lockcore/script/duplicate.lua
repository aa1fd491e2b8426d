-- Store a node's number under a new key, unless a request through another address of this server has done so.
--
-- KEYS[1] a key in the form of a counter, and so is its value: "0 <number>"
-- ARGV[1] the number    ARGV[2] the key's TTL, ms
--
-- Answers the number that is stored.
redis.call('SET', KEYS[1], '0 ' .. ARGV[1], 'NX', 'PX', ARGV[2])
return string.sub(redis.call('GET', KEYS[1]), 3)
