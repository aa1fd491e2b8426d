-- Serves many calls in one run, one after the other, by the function one. An
-- error ends only its own call. It is answered as text behind a '!': clients need
-- not expect errors inside of a list, and go-redis loses its place in what follows.
--
-- KEYS  the LOCK of each call, then each FENCE, each QUEUE and each WAIT, then MARKER
--       if there is one
-- ARGV  how many calls there are, LIFE, TTL, WINDOW and CHANNEL of all, then what
--       each is told itself
local own, answers = (#ARGV - 5) / CALLS, {}
for i = 1, CALLS do
  local a = own * (i - 1) + 5
  local done, answer = pcall(one, KEYS[i], KEYS[CALLS + i], KEYS[2 * CALLS + i], KEYS[3 * CALLS + i],
    ARGV[a + 1], own > 1 and ARGV[a + 2], ARGV[a + 3], ARGV[a + 4])
  if type(answer) == 'table' then
    answer = '!' .. answer.err
  elseif not done then
    answer = '!ERR ' .. tostring(answer) -- a server before 7.0
  end
  answers[i] = answer
end
return answers
