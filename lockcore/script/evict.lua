-- Take the lock away from a holder that was seen, by the release that the
-- holder itself would have used: it compares, deletes and serves the next.
-- release.lua stands in front of this as the function release.
--
-- ARGV[1] token    ARGV[2] the largest fencing token that was seen, plus one; 0 if none was
--
-- Answers 1 deleted, 0 nothing there, -1 somebody else's, -2 no string.

-- Whoever evicts may be permitted less than a client, and must not be stopped
-- halfway, with the lock deleted and nobody served. Servers before 7.0 cannot
-- tell what is permitted.
for _, words in ipairs(redis.acl_check_cmd and {
  { 'GET', LOCK }, { 'TYPE', LOCK }, { 'DEL', LOCK }, { 'SET', FENCE, '' }, { 'PTTL', FENCE }, { 'ZRANGE', QUEUE, 0, 0 },
  { 'ZREM', QUEUE, '' }, { 'HGET', WAIT, '' }, { 'HDEL', WAIT, '' }, { 'EXISTS', MARKER or LOCK }, { 'TIME' },
} or {}) do
  if not redis.acl_check_cmd(unpack(words)) then
    return redis.error_reply("NOPERM this user may not run the '" .. string.lower(words[1]) .. "' command on " .. (words[2] or 'this node') .. ', so nothing was released')
  end
end

-- A holder of another kind may have a value that is longer than any token.
MOST = string.format('%.0f', math.max(tonumber(MOST), #ARGV[1]))
local found = holder_of()
if found == '' and redis.call('TYPE', LOCK).ok ~= 'string' then
  return -2
end
-- Whoever evicts knows the node only from outside. Without a marker a node of
-- a quorum either keeps its data for good, or has lost it and with it the
-- queue, so that nobody can be served wrongly.
if MARKER and redis.call('EXISTS', MARKER) == 0 then
  MARKER = nil
end
-- The companion keeps the life that its clients gave it. One that is not there
-- is not made: it would need a life, and has nothing to keep anybody from.
local life = redis.call('PTTL', FENCE)
local fence = life == -2 and '0' or ARGV[2]
LIFE = life > 0 and int(life) or '0'
-- A server that is out of memory lets a script store something, such as the
-- counter, only after it has deleted.
if found == ARGV[1] then
  local left = redis.call('PTTL', LOCK)
  redis.call('DEL', LOCK)
  -- For isOver in recovery.go, which copies no lease of up to 10 s. An eviction works without the record.
  if MARKER and left > 10000 and string.find(found, '^[%x-]+/%d+/%S+$') then
    pcall(add_to_list, 'evicted', found, math.min(left, LONGEST_TTL))
  end
end
release(ARGV[1], fence, '0')
if found == ARGV[1] then
  return 1
end
return found and -1 or 0
