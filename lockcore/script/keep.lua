-- In place of a release: leave a lock that is still ours to expire in TTL ms, which is
-- what is left of its least hold. Waiters find the lock free then, as after a holder's death.
--
-- token, fence and late: as in release.lua
--
-- Answers "1 kept | 0 missing | -1 somebody else's, 0, value found".
if fence ~= '0' then
  raise_fence(tonumber(fence), LIFE)
end
if late ~= '0' then
  remember_gone(token, tonumber(late))
end
local holder = holder_of()
if holder ~= token then
  leave_queue(token)
  return holder and '-1 0 ' .. holder or '0 0 '
end
-- Recorded first, as before a grant. Not in a quarantine, which would last that much longer.
local out, longest, run = quarantine()
if MARKER and out == 0 and tonumber(TTL) > longest then
  redis.call('SET', MARKER, format_marker(VOTING, TTL, run))
end
redis.call('PEXPIRE', LOCK, TTL)
return '1 0 '
