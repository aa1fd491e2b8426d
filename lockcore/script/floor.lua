-- The floor, read once per run: "<floor> <nodes>", the largest counter that was retired here (see
-- retire.go) and how many nodes this node's clients list, 0 if none has said (see nodelist.go).
--
-- FLOOR is the last key, behind MARKER if there is one; only its name ends with a brace. It is
-- nil for a client that cannot use it. With both keys, the last argument is this client's number of nodes.
local FLOOR, floor, listed, nodes = KEYS[#KEYS], 0, '0', '1'
if #KEYS % 4 == 0 or string.byte(FLOOR, -1) ~= 125 then
  FLOOR = nil
else
  if MARKER == FLOOR then
    MARKER = nil
  elseif MARKER then
    nodes = ARGV[#ARGV]
  end
  local stored = redis.call('GET', FLOOR)
  if stored then
    local digits, count = string.match(stored, '^(%d+) (%d+)$')
    floor, listed = tonumber(digits or '0'), count or '0'
  end
end
local same_list = listed == nodes or listed == '0' and nodes == '1'
