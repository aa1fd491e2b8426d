-- What a single node in quarantine records about a holder, for reinstate.lua. The field 'confirmed' of WAIT
-- is "<until> <run> <token>": the last token that this run of the server has renewed or taken back.

-- A section of INFO, '' if a script may not read it.
local function info(section)
  local text = redis.pcall('INFO', section)
  return type(text) == 'string' and text or ''
end

-- The server's run id, '' if it does not tell, and its uptime in seconds, if it does. INFO costs as much as
-- the rest of a renewal, so all calls of a run share one.
local function this_server()
  if not SERVER then
    local text = info('server')
    SERVER = {
      has_info = text ~= '',
      run = string.match(text, '\nrun_id:(%w+)') or '',
      uptime = string.match(text, '\nuptime_in_seconds:(%d+)'),
    }
  end
  return SERVER
end

-- The record has the run id, since a snapshot may bring back that of another run. The arguments are the
-- fields of the marker.
local function confirm(longest, marked_run, state)
  -- The lease may outlast this quarantine, so the next one must know its TTL.
  local ttl = math.min(tonumber(TTL), SINGLE_LIMIT)
  if ttl > longest then
    redis.call('SET', MARKER, format_marker(state, ttl, marked_run))
  end
  redis.call('HSET', WAIT, 'confirmed', int(now() + TTL) .. ' ' .. this_server().run .. ' ' .. token)
  keep_waiting(tonumber(TTL))
end

