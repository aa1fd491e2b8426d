-- Writes KEYS[1] again if it is free. ARGV[1] when the key ends by this node's clock, ms;
-- 0 never. ARGV[2] the command that writes it, ARGV[3] and on what follows the key there.
-- 1: written, 0: the lease is over, -1: the key is not free.
if redis.call('PTTL', KEYS[1]) ~= -2 then
  return -1
end
if ARGV[1] == '0' then
  redis.call(ARGV[2], KEYS[1], unpack(ARGV, 3))
  return 1
end
local time = redis.call('TIME')
local left = ARGV[1] - (time[1] * 1000 + math.floor(time[2] / 1000))
if left <= 0 then
  return 0
end
left = string.format('%.0f', left)
if ARGV[2] == 'SET' then
  redis.call('SET', KEYS[1], ARGV[3], 'PX', left)
  return 1
end
-- A user who may set no expiry fails here, before there is a key that would stay for ever.
redis.call('PEXPIRE', KEYS[1], left)
redis.call(ARGV[2], KEYS[1], unpack(ARGV, 3))
redis.call('PEXPIRE', KEYS[1], left)
return 1
