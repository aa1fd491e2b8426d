-- Claim a free lock for a short time, under a token of the claim's own. The lock's
-- token takes its place only when the fencing token has been counted, see
-- cluster_openslot.go.
--
-- ARGV[1] the claim's token    ARGV[2] the lock's token    ARGV[3] how long the claim lives, ms
--
-- Answers "1" claimed, "2" the lock has its token already, or "0 left found": the
-- ms that what is there lives, and its value.
local holder = holder_of()
if not holder then
  redis.call('SET', LOCK, ARGV[1], 'PX', ARGV[3])
  return '1'
end
if holder == ARGV[2] then
  return '2'
end
return '0 ' .. redis.call('PTTL', LOCK) .. ' ' .. holder
