-- Stands between primary.lua and suspend.lua. Begin the quarantine of a server without a marker, if
-- the client has seen one on another run. Only such a client can tell that the server is not new.
--
-- ARGV[3] the run on which the client has seen a marker: '' none, '?' an earlier one without an id
-- ARGV[4] the longest TTL that the client knows, ms
local is_other_run = run == '' and ARGV[3] == '?' or run ~= '' and ARGV[3] ~= '' and ARGV[3] ~= run
if is_other_run and KEYS[1] and not redis.pcall('GET', KEYS[1]) then
  local time = redis.call('TIME')
  redis.pcall('HDEL', KEYS[1], '') -- see suspend.lua
  redis.call('SET', KEYS[1], format_marker(string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000)), ARGV[4], run))
end
