-- Put a valid holder's entry back on a single node that has lost it. See single_reinstate.go.
--
-- token
-- fence   the fencing token of the grant
-- held    ms since the grant, by the holder's clock
-- silence ms since the lock was last confirmed, if the server then had replicas; else 0. Negative if
--         the caller needs no proof that the server is still the primary
-- confirmed_by the run of the server that the holder knows to have had the entry, or ''
--
-- Answers as extend.lua does, or 4 if only that proof is missing, since a script may not run INFO.
local out, longest, marked_run, state = quarantine()
local counted, since = counter()
local holder = holder_of()
local granted = now() - tonumber(held)
fence = tonumber(fence)
silence = tonumber(silence)

local function may_return(run)
  local until_, by, confirmed = string.match(redis.call('HGET', WAIT, 'confirmed') or '', '^(%d+) (%w*) (.*)$')
  if not until_ or by ~= run or tonumber(until_) < now() then
    confirmed = nil
  end
  -- This run has had the entry, so it was deleted on purpose, or evicted. The record may have been deleted with
  -- it, but a request that arrives late does not know what has been confirmed since.
  if confirmed == token or run ~= '' and run == confirmed_by then
    return false
  end
  -- Of two valid holders, as after a force-release, the first to return keeps the lock.
  if holder and holder == confirmed then
    return false
  end
  if not counted or counted > fence then
    return false
  end
  if counted == fence then
    return not holder
  end
  -- The time tells a later grant whose number is small, as that of a client with WithDurable is.
  if tonumber(since) > granted then
    return false
  end
  -- The token of an earlier grant comes from a snapshot. Any other value may be a lock that is held.
  return not holder or counted > 0 and string.find(holder, ANY_TOKEN)
end

-- A primary that has restarted may have been replaced by a replica, until one follows it again.
local function may_be_replaced(server)
  if not server.uptime or (server.uptime - 1) * 1000 >= silence then
    return false
  end
  server.replication = server.replication or info('replication')
  return string.find(server.replication, '\nconnected_slaves:0', 1, true)
end

local server = out > 0 and this_server()
if not server or holder ~= token and not may_return(server.run) then
  return holder and '-1 0 ' .. holder or '0 0 '
end
if silence >= 0 and not server.has_info then
  return '4 0 '
end
if silence > 0 and may_be_replaced(server) then
  return redis.error_reply('NOREPLICAS the server has restarted without the lock, and no replica follows it yet')
end
redis.pcall('HDEL', WAIT, '') -- for a full server, see suspend.lua
confirm(longest, marked_run, state)
if counted and counted <= fence then
  count(int(fence), counted == fence and since or int(granted), LIFE)
end
-- A longer time is that of keep.lua, which has overtaken this request.
if holder ~= token or redis.call('PTTL', LOCK) < tonumber(TTL) then
  redis.call('SET', LOCK, token, 'PX', TTL)
end
return '1 0 abstains ' .. server.run
