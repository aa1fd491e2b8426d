-- Put behind a function free, which releases a string under lock:. Wakes a waiter of
-- python-redis-lock, unless the server tells that no client is blocked.
--
-- The list is the last of ARGV, not among KEYS, and no command on it can fail the script: most
-- such locks are of other libraries, and must go where the list is off limits or in another slot.
local function try(...)
  return (not redis.acl_check_cmd or select(2, pcall(redis.acl_check_cmd, ...)) == true) and redis.pcall(...)
end
local list = table.remove(ARGV)
local freed = free()
if freed == 1 and try('PTTL', list) == -2 then
  local info = try('INFO', 'clients')
  -- The first PEXPIRE finds out that the list would not stay for ever.
  if (type(info) ~= 'string' or string.find(info, 'blocked_clients:[1-9]')) and try('PEXPIRE', list, '1000') == 0 then
    try('LPUSH', list, '1')
    try('PEXPIRE', list, '1000')
  end
end
return freed
