-- Give a node in quarantine the entry of a long lease back that it may have forgotten,
-- so that it need not stay out for as long as that lease runs.
--
-- token
-- fence   the largest fencing token of the nodes that have the entry
-- left    ms that the lease runs at most
--
-- A placeholder (see recovery_placeholder.go) replaces another token, and lasts at least as long as that.
--
-- Answers 1 if the entry is there, 0 if another token is, or -1 for a foreign value, which
-- may be anybody's data; nothing is written then.
local holder, had = holder_of(), redis.call('PTTL', LOCK)
if holder and holder ~= token then
  if had < 0 or not string.find(holder, ANY_TOKEN) then
    return '-1'
  end
  if not string.find(token, '^[^/]*/%d+/dlock:in%-doubt$') or quarantine() <= 0 then
    return '0'
  end
end
raise_fence(tonumber(fence), LIFE)
-- The same token may come from a snapshot that is older than a renewal.
redis.call('SET', LOCK, token, 'PX', int(math.max(had, tonumber(left))))
if LIFE ~= '0' then
  redis.call('PEXPIRE', FENCE, LIFE)
end
return '1'
