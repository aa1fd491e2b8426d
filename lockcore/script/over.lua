-- Record that a token is released for good, although a node may still have its entry.
--
-- token
-- ms      how long that entry may last; 0 if that is unknown
-- missed  the set of nodes that the release missed, as bits. Each set has its own list, so that
--         the records of one outage do not displace those of the next.
-- had     1 if one of those nodes is known to have had the entry
--
-- The record is one of a released token, so the other scripts respect it and clean it up.
-- Its last word tells it from those that keep.lua writes, whose lock is still held.
--
-- Answers 1.
local _, longest = quarantine()
ms = ms == '0' and math.min(longest, LONGEST_TTL) or tonumber(ms)
if ms == 0 then
  return '1'
end
for _, dropped in ipairs(add_to_list('missed ' .. missed, token, ms, had == '1')) do
  redis.call('HDEL', WAIT, dropped)
end
redis.call('HSET', WAIT, token, 'gone ' .. int(now() + ms) .. ' over')
return '1'
