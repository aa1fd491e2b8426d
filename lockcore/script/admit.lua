-- End a quarantine if it is over by the longest TTL that the other nodes report. The
-- node's own marker may come from a snapshot that is older than the longest lease.
--
-- KEYS[1] the marker, see markerformat.lua
-- ARGV[1] the marker as it was before the other nodes were read
-- ARGV[2] the longest TTL that they reported, ms
-- ARGV[3] 1: they were read after all votes in flight had arrived, so the quarantine may end
-- ARGV[4] the longest rest of a quarantine that needs no recovery, ms
--
-- If no more than that is left, the quarantine's start gets a leading zero: the other nodes need not
-- be read again. Every check-in writes a start without it. A longer quarantine gets none, since its
-- recovery still needs the other nodes.
--
-- Answers "left marker": the ms that the quarantine still lasts, 0 if the node votes, or -1
-- if the marker has changed and nothing was written; and the marker as it is.
local marker = redis.call('GET', KEYS[1])
local since, longest, run = parse_marker(marker)
if marker ~= ARGV[1] or not since or since == VOTING then
  return '-1 '
end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
longest = math.min(LONGEST_TTL, math.max(tonumber(longest), tonumber(ARGV[2])))
-- As quarantine in common.lua.
local left = math.max(ARGV[3] == '1' and 0 or 1, since + longest + math.ceil(longest / 100) - now)
local witnessed = ARGV[3] == '1' and left > 0 and left <= tonumber(ARGV[4])
local state = left == 0 and VOTING or (witnessed and '0' or '') .. string.format('%.0f', tonumber(since))
local updated = format_marker(state, string.format('%.0f', longest), run)
if updated ~= marker then
  redis.call('SET', KEYS[1], updated)
end
return string.format('%.0f ', left) .. updated
