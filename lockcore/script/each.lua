-- Serves many calls in one run, one after the other, by the function one. An
-- error ends only its own call. It is answered as text behind a '!': clients need
-- not expect errors inside of a list, and go-redis loses its place in what follows.
--
-- KEYS  the LOCK of each call, then each FENCE, each QUEUE and each WAIT, then MARKER
--       and FLOOR if there are any
-- ARGV  how many calls there are, LIFE, TTL, WINDOW and CHANNEL of all, then what
--       each is told itself
--
-- Answers a list with each call's answer, or one answer if all are the same.
local own, answers = math.floor((#ARGV - 5) / CALLS), {}

-- Serves the remaining calls until one fails: a pcall for each would cost more.
local function rest()
  local KEYS, ARGV, CALLS, own = KEYS, ARGV, CALLS, own -- an upvalue costs a look-up each time
  for i = #answers + 1, CALLS do
    local a = own * (i - 1) + 5
    local answer = one(KEYS[i], KEYS[CALLS + i], KEYS[2 * CALLS + i], KEYS[3 * CALLS + i],
      ARGV[a + 1], own > 1 and ARGV[a + 2], ARGV[a + 3], ARGV[a + 4], ARGV[a + 5])
    if answer.err then
      return answer
    end
    answers[i] = answer
  end
end

while #answers < CALLS do
  local _, failure = pcall(rest)
  if #answers < CALLS then
    -- Servers raise a table or a text. The code that it begins with tells the client
    -- whether to try again, so it must stay in front.
    local text = string.gsub(type(failure) == 'table' and failure.err or tostring(failure), '%.$', '')
    if not string.find(text, '^%u+ ') then
      text = 'ERR ' .. text -- an error of Lua, or of a server before 7.0
    end
    if string.find(text, '^READONLY ') or string.find(text, '^ERR @?user_script:[ %d:]*%-?READONLY ') then
      -- Only an error of the whole command makes the client drop its connection to a
      -- replica, and so find the new primary. The earlier calls have only read, since
      -- the role cannot change during a script.
      return {err = text}
    end
    answers[#answers + 1] = '!' .. text
  end
end
for i = 2, CALLS do
  if answers[i] ~= answers[1] then
    return answers
  end
end
return answers[1]
