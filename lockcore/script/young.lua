-- Stands before acquire.lua, whose arguments and answer these are: a primary that has just started is in quarantine.
if young > 0 then
  local holder = holder_of()
  if holder == token then
    -- It comes from a handover, or from a request that did not read the uptime. Others would take it for a holder.
    redis.call('DEL', LOCK)
    holder = false
  end
  return '3 0 ' .. young .. ' 0 0 ' .. (holder or '')
end
