-- own.lua for all calls of a run at once: one command looks for all queues and one
-- deletes all locks. If any call is not the common case, nothing is written and each
-- is served by itself. each.lua has the order of keys and arguments.
local tokens_only = #ARGV == 5 + CALLS
if tokens_only and redis.call('EXISTS', unpack(KEYS, 2 * CALLS + 1, 3 * CALLS)) == 0 then
  local answers, seen = {}, {}
  for i = 1, CALLS do
    local lock = KEYS[i]
    -- The second release of a lock must find it gone.
    if seen[lock] or redis.pcall('GET', lock) ~= ARGV[5 + i] then
      break
    end
    answers[i], seen[lock] = '1 0 ', true
  end
  if #answers == CALLS then
    redis.call('DEL', unpack(KEYS, 1, CALLS))
    return answers
  end
end
