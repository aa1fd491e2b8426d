-- Stands before extend.lua, whose arguments and answers these are, for a caller that has
-- only a token. A node in quarantine may show a snapshot from before the token's release,
-- or from before its grant. So it neither confirms nor denies the token, and renews nothing.
--
-- Answers "3 left" then: the ms that the quarantine still lasts, 0 if the node has no marker and no value.
--
-- A token that is recorded as released is missing, even if its entry has come back: a recovery
-- would not protect its lease.
if string.find(redis.call('HGET', WAIT, token) or '', ' over$') then
  return '0 0 '
end
local doubt = quarantine()
if doubt > 0 or doubt < 0 and not holder_of() then
  return '3 ' .. int(math.max(doubt, 0)) .. ' '
end
