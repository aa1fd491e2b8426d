-- Compare and delete, leave the queue, and hand the lock to the next.
--
-- token
-- fence   the fencing token of the grant, 0 for none. Where the node's own is
--         smaller it is raised, which brings a node that missed the grant back
--         in step at no cost.
-- late    how long an acquire of this token may still be on its way, ms; 0: none is
-- gap     whether to leave the lock free for a moment, see gap.lua: 0 no, 1 yes,
--         2 if anybody waits
--
-- Answers "1 deleted | 0 was missing | -1 somebody else's, ms left, value found".
-- ms left are those of the gap where the lock is free; whoever hears of some
-- releases once more when they are over, which serves the next.
--
-- own.lua has done this already where nobody waits and nothing is to be raised.
if fence ~= '0' then
  raise_fence(tonumber(fence), LIFE)
end
if late ~= '0' then
  remember_gone(token, tonumber(late))
end
local holder = holder_of()
if holder == token then
  -- Whoever holds it is not queued for it: the grant saw to that.
  redis.call('DEL', LOCK)
else
  leave_queue(token)
end
-- A node that lacks our entry counts the gap too, or it would ask for more of them
-- after the other nodes have stopped. It opens the gap unless another client has the lock.
if gap == '1' or gap == '2' and redis.call('EXISTS', QUEUE) == 1 then
  local _, _, gaps = gap_left()
  local is_free = not holder or holder == token
  share(gaps > 1 and LATELY or GAP, is_free and now() + GAP or 0, math.max(gaps - 1, 0))
  if holder == token then
    return '1 ' .. GAP .. ' '
  end
end
if holder == token then
  serve(math.huge)
  return '1 0 '
end
if not holder then
  local left = gap_left()
  if left == 0 then
    serve(math.huge)
  end
  return '0 ' .. left .. ' '
end
if gap then -- not of an eviction, which may be permitted less than a client
  meet(holder)
end
return '-1 ' .. redis.call('PTTL', LOCK) .. ' ' .. holder
