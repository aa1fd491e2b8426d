-- Give a lock that is still ours a new time to live.
--
-- token
-- fence   the fencing token of the grant; with back, the counter that this node
--         reported while the lock was valid if that is larger
-- back    1: put the entry back where it is missing. Only for a caller that
--         has just been confirmed by a quorum, so that the lock was never
--         lost; never where a counter above fence shows a grant since then;
--         and never for a token that is remembered as released, whose
--         put-back was overtaken by its release.
--
-- Answers "1 extended | 2 put back | 0 missing | -1 somebody else's, fence,
-- value found"; still.lua does not read the fence, and answers 0 for it. A node that
-- does not vote answers 1 and 0 with the word "abstains" for the value. A single
-- node in quarantine adds its run id to that word if it has the entry.
--
-- still.lua has done this already where the lock is ours, unless it was left out.
local counted = counter() or LARGEST
local holder = holder_of()
if holder and holder ~= token then
  return '-1 ' .. int(counted) .. ' ' .. holder
end
local out, longest, run, state = quarantine()
local abstains = out == 0 and ' ' or ' abstains'
if holder then
  redis.call('PEXPIRE', LOCK, TTL)
  if out > 0 and string.find(token, SINGLE_NODE_TOKEN) then
    pcall(confirm, longest, run, state) -- a renewal works without the record
    abstains = abstains .. ' ' .. this_server().run
  end
elseif back == '1' and counted <= tonumber(fence) and out == 0
  and string.sub(redis.call('HGET', WAIT, token) or '', 1, 4) ~= 'gone' then
  raise_fence(tonumber(fence), LIFE)
  redis.call('SET', LOCK, token, 'PX', TTL)
  leave_queue(token) -- where it may stand since before it won elsewhere
else
  return '0 ' .. int(counted) .. abstains
end
if LIFE ~= '0' then
  redis.call('PEXPIRE', FENCE, LIFE)
end
-- The node may never have granted this TTL: Attach can lengthen a lease.
if MARKER and out == 0 and tonumber(TTL) > longest then
  redis.call('SET', MARKER, format_marker(VOTING, TTL, run))
end
return holder and '1 ' .. int(counted) .. abstains or '2 ' .. fence .. ' '
