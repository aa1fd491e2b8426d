-- The start of a single node's check-in: refuse a replica, and find the server's run id, '' if it does not tell.
--
-- ARGV[2] the run id, for a server that allows INFO only outside of scripts; else '', or left out
local run = ARGV[2] or ''
if run == '' then
  local info = redis.pcall('INFO', 'server')
  run = type(info) == 'string' and string.match(info, '\nrun_id:(%w+)') or ''
  info = run ~= '' and redis.pcall('INFO', 'replication')
  if type(info) == 'string' and string.find(info, '\nrole:slave', 1, true) then
    return redis.error_reply('READONLY this server is a replica')
  end
end
