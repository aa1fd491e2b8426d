-- The floor, read once per run: "<floor> <nodes>". The first is the largest counter that was retired
-- here (see retire.go). Only clients of commit 5becaa8 use the second, and it is kept for them.
--
-- FLOOR is the last key, behind MARKER if there is one; its name tells the two apart. It is
-- nil for a client that cannot use it.
local FLOOR, floor, listed = KEYS[#KEYS], 0, '0'
local shared_keys = #KEYS % 4
if shared_keys == 0 or shared_keys == 1 and not string.find(FLOOR, 'dlock-floor:{', 1, true) then
  FLOOR = nil
else
  if MARKER == FLOOR then
    MARKER = nil
  end
  local stored = redis.call('GET', FLOOR)
  if stored then
    local digits, count = string.match(stored, '^(%d+) (%d+)$')
    floor, listed = tonumber(digits or '0'), count or '0'
  end
end
