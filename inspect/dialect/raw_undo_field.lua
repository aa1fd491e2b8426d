-- Restores a field of KEYS[1] that has a TTL of its own, unless it exists. ARGV[1] is as for undo.lua, as are the
-- replies. ARGV[2] to ARGV[4] are the field's name, value and expiry, and ARGV[5] how many fields the hash had.
local key, name, expiry = KEYS[1], ARGV[2], ARGV[4]
local found = redis.call('TYPE', key).ok
-- The release of the only field deleted the key, so any key of that name is a later holder's.
if found ~= 'none' and (found ~= 'hash' or ARGV[5] == '1' or redis.call('HGET', key, name)) then
  return -1
end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local sets_key_ttl = found == 'none' and ARGV[1] ~= '0' -- a key that exists keeps its TTL
if tonumber(expiry) <= now or sets_key_ttl and tonumber(ARGV[1]) <= now then
  return 0
end
local function expire()
  redis.call('HPEXPIREAT', key, expiry, 'FIELDS', 1, name)
  if sets_key_ttl then
    redis.call('PEXPIREAT', key, ARGV[1])
  end
end
expire() -- fails before any write if it is not permitted
redis.call('HSET', key, name, ARGV[3])
expire()
return 1
