-- What a node knows of a lock's released tokens, see over.lua.
--
-- KEYS[1] the lock    KEYS[2] its wait companion
--
-- Answers the value of the lock, or '-' if that cannot be a token, and then the released tokens.
local value, records = redis.pcall('GET', KEYS[1]), redis.pcall('HGETALL', KEYS[2])
local words = { type(value) == 'string' and #value <= 512 and string.match(value, '^%S+$') or '-' }
for i = 1, #records, 2 do
  if string.find(records[i + 1], '^gone %d+ over$') then
    words[#words + 1] = records[i]
  end
end
return table.concat(words, ' ')
