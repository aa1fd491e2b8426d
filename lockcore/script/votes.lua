-- What free.lua needs and a run finds out once for all its calls: whether the
-- node votes, what its clock says, and what follows from that.
--
-- A voting marker whose longest TTL is smaller than ours has to be changed first,
-- which is left to acquire.lua.
--
-- Times stay text: to make a number of a text and a text of that costs as much as a
-- command, and twice that on a server that has just done something else. A pattern
-- costs as much, so a marker with our own TTL is recognized without one.
--
-- as_asked is the answer to a grant of exactly least, the same for all calls (see
-- each.lua). It ends after the fence if the caller knows the rest.
local votes, longest, as_asked = true, '0', '1 -1'
if MARKER then
  local marker = redis.call('GET', MARKER) or ''
  longest = TTL
  if string.sub(marker, 1, #TTL + 3) ~= VOTING .. ' ' .. TTL .. ' ' then
    longest = string.match(marker, MARKER_THAT_VOTES)
    votes = longest and tonumber(TTL) <= tonumber(longest)
    as_asked = votes and '1 -1 ' .. TTL .. ' 0 ' .. longest .. ' '
  end
end
local seconds, ms, latest
if votes then
  local time = redis.call('TIME')
  seconds = time[1]
  ms = #time[2] == 6 and string.sub(time[2], 1, 3) or string.format('%03d', math.floor(time[2] / 1000))
  latest = (seconds - FENCE_EPOCH + 3600) * 1000000 -- an hour ahead, by whole seconds; acquire.lua is exact
end
