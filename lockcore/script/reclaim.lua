-- Replace a placeholder (see recovery_placeholder.go) with the token of a holder that was valid after this node
-- had reported that placeholder.
--
-- KEYS[1] the lock    KEYS[2] its fence companion
-- ARGV[1] the placeholder    ARGV[2] the token    ARGV[3] its fencing token
--
-- A larger counter may be that of a grant after an eviction which the holder has not noticed.
--
-- Answers 1 if the token was written, else 0.
local counted = tonumber(string.match(redis.call('GET', KEYS[2]) or '0', '^%d+'))
if counted > tonumber(ARGV[3]) or redis.call('GET', KEYS[1]) ~= ARGV[1] then
  return '0'
end
redis.call('SET', KEYS[1], ARGV[2], 'KEEPTTL')
return '1'
