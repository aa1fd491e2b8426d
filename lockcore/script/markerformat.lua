-- A node's marker is "<state> <longest> <run>". The state is VOTING, SUSPENDED, or the node's time in ms at
-- which its quarantine began; see quarantine_marker.go. longest is the longest TTL in use, in ms, and run the
-- server's run id, which may be ''.

-- Answers the three fields as texts, or nil if there is no marker. text may be false.
local function parse_marker(text)
  return string.match(text or '', '^(%d+) (%d+) (.*)$')
end

local function format_marker(state, longest, run)
  return state .. ' ' .. longest .. ' ' .. run
end

