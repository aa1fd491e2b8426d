-- Deletes a set or a sorted set if it has exactly the members that were seen. ARGV[1] is its type. The SHA-1
-- and the score of each member follow. The size is compared first, so that a set that has grown is not read.
local sorted, count = ARGV[1] == 'zset', (#ARGV - 1) / 2
local size = sorted and 'ZCARD' or 'SCARD'
if redis.pcall(size, KEYS[1]) ~= count then
  return compare(count, size)
end
local scores = {}
for i = 2, #ARGV, 2 do
  scores[ARGV[i]] = ARGV[i + 1]
end
local members = sorted and redis.call('ZRANGE', KEYS[1], 0, -1, 'WITHSCORES') or redis.call('SMEMBERS', KEYS[1])
for i = 1, #members, sorted and 2 or 1 do
  local score = scores[redis.sha1hex(members[i])]
  if not score or sorted and tonumber(score) ~= tonumber(members[i + 1]) then
    return -1
  end
end
return compare(nil, size) or redis.call('DEL', KEYS[1])
