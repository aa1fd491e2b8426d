-- Give an evicted token its entry back, as if the entry had been there all the time.
--
-- ARGV[1] when the lease ends by this node's clock, ms; 0 never
-- ARGV[2] token    ARGV[3] the counter as the eviction left it
--
-- Answers 1 written, 0 the lease is over, -1 the key is not free, -3 the counter has moved.
if holder_of() then
  return -1
end
-- Each grant counts up, so the same number says that this node has granted nothing since.
-- The counter is never written here.
if counter() ~= tonumber(ARGV[3]) then
  return -3
end
if quarantine() > 0 then
  return redis.error_reply('ERR this node was restarted and may have forgotten a grant')
end
local left = ARGV[1] - now()
if ARGV[1] ~= '0' and left <= 0 then
  return 0
end
leave_queue(ARGV[2]) -- or its own release would hand the lock to it
if ARGV[1] == '0' then
  redis.call('SET', LOCK, ARGV[2])
else
  redis.call('SET', LOCK, ARGV[2], 'PX', int(left))
end
return 1
