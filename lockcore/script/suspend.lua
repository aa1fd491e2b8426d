-- The check-in of a single node, behind primary.lua: stop all grants if the marker is from another run of the
-- server. The old run id stays, since a client needs it to decide on the
-- quarantine (single_quarantine.go).
--
-- KEYS[1] the marker, see markerformat.lua; none if it cannot be used
-- ARGV[1] 1: the client trusts restarts, so a new run id is only recorded
--
-- Answers the server's run id.
local marker = KEYS[1] and redis.pcall('GET', KEYS[1])
if not marker then
  return run
end
local state, longest, was = parse_marker(type(marker) == 'string' and marker)
if not state then
  return redis.error_reply('WRONGTYPE the key of the marker has another value')
end
local adopts = was == '' or ARGV[1] == '1'
if run ~= '' and was ~= run and state ~= SUSPENDED and (adopts or state == VOTING) then
  -- A full server lets a script store only after a command that could free memory. This one changes nothing.
  redis.pcall('HDEL', KEYS[1], '')
  redis.call('SET', KEYS[1], adopts and format_marker(state, longest, run) or format_marker(SUSPENDED, longest, was))
end
return run
