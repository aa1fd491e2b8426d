-- What a single node in quarantine records about a holder, for reinstate.lua. The field 'confirmed' of WAIT
-- is "<until> <run> <token>": the last token that this run of the server has renewed or taken back.

-- The server's run id, '' if it does not tell. A snapshot may bring back the record of another run.
local function this_run()
  local info = redis.pcall('INFO', 'server')
  return type(info) == 'string' and string.match(info, '\nrun_id:(%w+)') or ''
end

local function confirm(run)
  -- The lease may outlast this quarantine, so the next one must know its TTL. The limit is singleLimit in single.go.
  local birth, longest, was = string.match(redis.call('GET', MARKER), '^(%d+) (%d+) (.*)$')
  local ttl = math.min(tonumber(TTL), 30000)
  if ttl > tonumber(longest) then
    redis.call('SET', MARKER, birth .. ' ' .. ttl .. ' ' .. was)
  end
  redis.call('HSET', WAIT, 'confirmed', int(now() + TTL) .. ' ' .. run .. ' ' .. token)
  keep_waiting(tonumber(TTL))
end
