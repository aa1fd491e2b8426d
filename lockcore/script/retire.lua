-- Move a counter into the floor, so that its name takes no memory.
--
-- token   unused
-- fence   the caller's last fencing token for this lock; a larger counter has a later user
-- how     0 delete the counter; 1 keep it for a minute, for clients that cannot read the floor;
--         2 delete it without raising the floor
--
-- The counter stays
--   * without the leading zero of grant in common.lua: a client that ignores the floor uses it;
--   * if it is ahead of the node's clock: one fast client would raise the tokens of all names;
--   * if a waiter is queued, whose record may have a number below the new floor.
--
-- Answers 1 if the counter was retired, else 0.
local stored = redis.pcall('GET', FENCE)
local digits = FLOOR and type(stored) == 'string' and string.match(stored, '^(%d+) 0%d*$')
local counted = digits and tonumber(digits)
if not CLOCK then
  local time = redis.call('TIME')
  CLOCK = (time[1] - FENCE_EPOCH) * 1000000 + time[2] -- as a fencing token
end
if not counted or counted > tonumber(fence) or counted > CLOCK and how ~= '2' then
  return '0'
end
local used = redis.call('EXISTS', LOCK, QUEUE) > 0
if used and redis.call('EXISTS', QUEUE) == 1 then
  return '0'
end
if counted > floor and how ~= '2' then
  redis.call('SET', FLOOR, digits .. ' 0')
  floor = counted
end
if not used and how ~= '1' then
  redis.call('DEL', FENCE)
  return '1'
end
-- The counter outlasts a minimum hold by fenceMargin.
local left = math.max(redis.call('PTTL', LOCK), 0) + 60000
if left < redis.call('PTTL', FENCE) then
  redis.call('PEXPIRE', FENCE, string.format('%.0f', left))
end
return '1'
