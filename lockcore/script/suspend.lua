-- The check-in of a single node: refuse a replica, and stop all grants if the marker is from
-- another run of the server. The birth 1 does that. The old run id stays, since a client needs
-- it to decide on the quarantine (singlereview.go).
--
-- KEYS[1] the marker, see birth.lua; none if it cannot be used
-- ARGV[1] 1: the client trusts restarts, so a new run id is only recorded
-- ARGV[2] the server's run id, for a server that allows INFO only outside of scripts; optional
--
-- Answers the server's run id, '' if the server does not tell.
local run = ARGV[2]
if not run then
  local info = redis.pcall('INFO', 'server')
  run = type(info) == 'string' and string.match(info, '\nrun_id:(%w+)') or ''
  info = run ~= '' and redis.pcall('INFO', 'replication')
  if type(info) == 'string' and string.find(info, '\nrole:slave', 1, true) then
    return redis.error_reply('READONLY this server is a replica')
  end
end
local marker = KEYS[1] and redis.pcall('GET', KEYS[1])
if not marker then
  return run
end
local birth, longest, was = string.match(type(marker) == 'string' and marker or '', '^(%d+) (%d+) (.*)$')
if not birth then
  return redis.error_reply('WRONGTYPE the key of the marker has another value')
end
if run == '' or was == run or birth == '1' then
  return run
end
if was == '' or ARGV[1] == '1' then
  redis.call('SET', KEYS[1], birth .. ' ' .. longest .. ' ' .. run)
elseif birth == '0' then
  redis.call('SET', KEYS[1], '1 ' .. longest .. ' ' .. was)
end
return run
