-- The floor, read once per run: "<floor> 0". It is the largest counter that was retired here (see
-- fencing_retire.go). The second number has no meaning, but 0.21.0 reads the floor as 0 without it, so its
-- fencing tokens could decrease.
--
-- FLOOR is the last key, behind MARKER if there is one; its name tells the two apart. It is
-- nil for a client that cannot use it.
local FLOOR, floor = KEYS[#KEYS], 0
local shared_keys = #KEYS % 4
if shared_keys == 0 or shared_keys == 1 and not string.find(FLOOR, 'dlock-floor:{', 1, true) then
  FLOOR = nil
else
  if MARKER == FLOOR then
    MARKER = nil
  end
  local stored = redis.call('GET', FLOOR)
  if stored then
    floor = tonumber(string.match(stored, '^(%d+) %d+$') or '0')
  end
end
