-- Whether a token has the lock, and was granted it before this node had a marker. Only the
-- client of a single node is granted a lock without one.
--
-- KEYS[1] the lock    KEYS[2] its fence companion    KEYS[3] the marker    KEYS[4] the record of firstuse.lua
-- ARGV[1] the token
--
-- Answers 1 or 0.
local function time_in(key)
  return tonumber(string.match(redis.call('GET', key) or '', '^%d+ (%d+)$') or '0')
end
local granted = time_in(KEYS[2]) -- 0 for a copy, and for a lock of another prefix
if granted == 0 or redis.call('GET', KEYS[1]) ~= ARGV[1] then
  return '0'
end
return (redis.call('EXISTS', KEYS[3]) == 0 or granted < time_in(KEYS[4])) and '1' or '0'
