-- Start the quarantine of a server that was restarted, as Locker.checkIn does with
-- birth.lua. This script asks the server itself, so that it can lead a pipeline.
-- It refuses a replica, even a writable one.
--
-- KEYS[1] the marker, see markerformat.lua; none where the nodes have no markers
-- ARGV[1] 1: the client trusts restarts, so a new run id is only recorded
--
-- Answers the server's run id, '' if the server does not tell.
local info = redis.pcall('INFO', 'server')
local run = type(info) == 'string' and string.match(info, '\nrun_id:(%w+)')
info = run and redis.pcall('INFO', 'replication')
if type(info) == 'string' and string.find(info, '\nrole:slave', 1, true) then
  return redis.error_reply('READONLY this server is a replica')
end
if not run or not KEYS[1] then
  return run or ''
end
local state, longest, was = parse_marker(redis.call('GET', KEYS[1]))
if not state or was == run then
  return run
end
if was ~= '' and ARGV[1] ~= '1' then
  local time = redis.call('TIME')
  state = string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000))
end
redis.call('SET', KEYS[1], format_marker(state, longest, run))
return run
