-- The floor, read once per run: the largest counter that was retired here, see retire.go.
--
-- FLOOR is the last key, behind MARKER if there is one; only its name ends with a brace. It is
-- nil for a client that cannot use it.
local FLOOR, floor = KEYS[#KEYS], 0
if #KEYS % 4 == 0 or string.byte(FLOOR, -1) ~= 125 then
  FLOOR = nil
else
  if MARKER == FLOOR then
    MARKER = nil
  end
  local stored = redis.call('GET', FLOOR)
  floor = stored and tonumber(string.match(stored, '^(%d+) ') or '') or 0
end
