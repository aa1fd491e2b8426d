-- The common case of extend.lua, whose arguments and answer these are: the lock
-- is still ours, and the node votes.
if redis.pcall('GET', LOCK) == token and (not MARKER or string.find(redis.call('GET', MARKER) or '', MARKER_THAT_VOTES)) then
  redis.call('PEXPIRE', LOCK, TTL)
  if LIFE ~= '0' then
    redis.call('PEXPIRE', FENCE, LIFE)
  end
  return '1 0 '
end
