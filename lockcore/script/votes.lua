-- What free.lua needs and a run finds out once for all its calls: whether the
-- node votes, what its clock says, and what follows from that.
--
-- A marker with birth 0 means no quarantine. One whose longest TTL is smaller
-- than ours has to be changed first, which is left to acquire.lua.
--
-- Times stay text: to make a number of a text and a text of that costs as much as a
-- command, and twice that on a server that has just done something else.
local longest = MARKER and string.match(redis.call('GET', MARKER) or '', '^0 (%d+) ') or not MARKER and '0'
local votes = longest and (not MARKER or TTL == longest or tonumber(TTL) <= tonumber(longest))
local seconds, ms, latest, as_asked
if votes then
  local time = redis.call('TIME')
  seconds = time[1]
  ms = #time[2] == 6 and string.sub(time[2], 1, 3) or string.format('%03d', math.floor(time[2] / 1000))
  latest = (seconds - 1767222000) * 1000000 -- by whole seconds; acquire.lua is exact
  as_asked = '1 -1 ' .. TTL .. ' 0 ' .. longest .. ' ' -- the same for all calls, see each.lua
end
