-- Restores one of several entries of KEYS[1], unless it exists. ARGV[1] is as for undo.lua, as are the
-- replies. ARGV[2] is the key's type, and ARGV[3] to ARGV[5] the entry's name, value and index (see RawEntry).
local key, kind, name, value = KEYS[1], ARGV[2], ARGV[3], ARGV[4]
local found, left = redis.call('TYPE', key).ok, nil
if found ~= kind and found ~= 'none' then
  return -1
end
if ARGV[1] ~= '0' and found == 'none' then -- a key that exists keeps its TTL
  local time = redis.call('TIME')
  left = ARGV[1] - (time[1] * 1000 + math.floor(time[2] / 1000))
  if left <= 0 then
    return 0
  end
  left = string.format('%.0f', left)
  redis.call('PEXPIRE', key, left) -- fails before any write if it is not permitted
end
local added = 0
if kind == 'hash' then
  added = not redis.call('HGET', key, name) and redis.call('HSET', key, name, value)
elseif kind == 'set' then
  added = redis.call('SADD', key, name)
elseif kind == 'zset' then
  added = redis.call('ZADD', key, 'NX', value, name)
elseif #redis.call('LPOS', key, name, 'COUNT', 0, 'MAXLEN', 10000) < tonumber(value) then
  -- LINSERT finds its pivot by value, so the elements before the position are moved instead.
  local before = ARGV[5] == '0' and {} or redis.call('LRANGE', key, 0, ARGV[5] - 1)
  if #before > 0 then
    redis.call('LSET', key, 0, before[1]) -- changes nothing, and fails if it is not permitted
  end
  redis.call('LPUSH', key, before[1] or name)
  for i = 1, #before do
    redis.call('LSET', key, i, before[i + 1] or name)
  end
  added = 1
end
if added ~= 1 then
  return -1
end
if left then
  redis.call('PEXPIRE', key, left)
end
return 1
