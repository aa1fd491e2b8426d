-- Replace the marker of a single node, unless it or the server has changed since the client read them.
--
-- KEYS    the marker is the last, see marker.lua
-- ARGV[1] the marker as it was read, '' for none
-- ARGV[2] the new marker
-- ARGV[3] the server's run id, '' if not known
--
-- Answers 1 written, 0 not.
local info = ARGV[3] ~= '' and redis.pcall('INFO', 'server')
local run = type(info) == 'string' and string.match(info, '\nrun_id:(%w+)') or ARGV[3]
if run ~= ARGV[3] or (redis.call('GET', KEYS[#KEYS]) or '') ~= ARGV[1] then
  return '0'
end
redis.pcall('HDEL', KEYS[#KEYS], '') -- for a full server, see suspend.lua
redis.call('SET', KEYS[#KEYS], ARGV[2])
return '1'
