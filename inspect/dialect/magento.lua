-- Unlocks a session of Magento, and leaves its data and its expiry alone.
-- ARGV[1] the process, ARGV[2] how often the session had been saved, which tells
-- one request of that process from the next
local no = compare(ARGV[1], 'HGET', 'pid')
if no then
  return no
end
if (tonumber(redis.call('HGET', KEYS[1], 'lock') or 0) or 0) < 1 then
  return 0
end
if (redis.call('HGET', KEYS[1], 'writes') or '') ~= ARGV[2] then
  return -1
end
redis.call('HSET', KEYS[1], 'lock', '0')
return 1
