-- own.lua for all calls of a run at once: one command looks for all queues and one
-- deletes all locks. If any call is not the common case, nothing is written and each
-- is served by itself. each.lua has the order of keys and arguments.
--
-- A run with nothing but tokens never has the same release twice, see scriptBatch.plain.
local tokens_only = #ARGV == 5 + CALLS
if tokens_only and redis.call('EXISTS', unpack(KEYS, 2 * CALLS + 1, 3 * CALLS)) == 0 then
  local ours = 0
  while ours < CALLS and redis.pcall('GET', KEYS[ours + 1]) == ARGV[ours + 6] do
    ours = ours + 1
  end
  if ours == CALLS then
    redis.call('DEL', unpack(KEYS, 1, CALLS))
    return '1 0 '
  end
end
