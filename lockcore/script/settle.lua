-- Shorten a quarantine to the end of the last lease that may have been forgotten.
--
-- Its start moves back and the longest TTL stays: the node carries long leases again,
-- and must report their length when another node restarts.
--
-- KEYS[1] the marker, see markerformat.lua
-- ARGV[1] the marker before the long leases were restored; another one may be of another restart
-- ARGV[2] the ms that a forgotten lease still runs at most
--
-- Answers 1 if that is earlier than before, else 0.
local marker = redis.call('GET', KEYS[1])
local since, longest, run = parse_marker(marker)
if marker ~= ARGV[1] or not since then
  return '0'
end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
-- A quarantine lasts a hundredth longer than the TTL, see common.lua.
local earlier = math.max(1, now + ARGV[2] + math.ceil(ARGV[2] / 100) - longest - math.ceil(longest / 100))
if earlier >= tonumber(since) then
  return '0'
end
redis.call('SET', KEYS[1], format_marker(string.format('%.0f', earlier), longest, run))
return '1'
