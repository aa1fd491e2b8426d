-- The common case of acquire.lua, whose arguments and answer these are: the
-- lock is free, nobody waits for it, and the node votes. Anything else is left
-- to what follows, with nothing written; what follows would do the same as this
-- but costs twice as much.
--
-- Where there is no wait companion, no token can have been released before it
-- came.
if votes and (QUIET or redis.call('EXISTS', QUEUE, WAIT) == 0) then
  local stored = redis.pcall('GET', FENCE)
  local wanted, next = least + 0, least -- tonumber would read the digits twice
  local space = FLOOR and ' 0' or ' ' -- the leading zero of grant in common.lua
  if not stored then
    -- Without a counter, a clock that is a minute behind the node's is left to wrong_clock.
    next = wanted > 0 and (wanted >= latest - 3659000000 or LIFE == '0') and least
  elseif stored.err then
    next = false
  -- Numbers with as many digits compare as their texts do. %d would call the C library for each.
  elseif not (stored < least and string.match(stored, '^[1-9][0-9]*() 0[0-9]*$') == #least + 1) then
    local digits, since = string.match(stored, '^([1-9]%d*) (%d)%d*$')
    local fence = tonumber(digits or '')
    if since ~= '0' then
      space = ' '
    end
    if not fence or wanted <= fence then
      next = fence and fence < 1e14 - 1 and fence + 1 .. '' -- Lua writes 14 digits without loss
    end
  end
  if next and wanted <= latest and (wanted > floor or floor == 0) and redis.call('SET', LOCK, token, 'NX', 'PX', TTL) then
    -- A script runs to its end or fails, so nobody sees the lock without
    -- its number; and a caller who is told of a failure was told of none.
    if LIFE == '0' then
      redis.call('SET', FENCE, next .. space .. seconds .. ms)
    else
      redis.call('SET', FENCE, next .. space .. seconds .. ms, 'PX', LIFE)
    end
    return next == least and as_asked or '1 ' .. next .. ' ' .. TTL .. ' 0 ' .. longest .. ' '
  end
end
QUIET = false -- what follows may queue
