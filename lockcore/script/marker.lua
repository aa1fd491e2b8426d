-- Read a node's marker. As a script it follows the check-in on a borrowed client.
--
-- KEYS    the marker is the last, see markerformat.lua. A lock's key before it makes a proxy that selects
--         the server by the first key use the server of that lock
--
-- Answers "now marker": the node's clock in ms, and the marker, if any.
local marker = redis.call('GET', KEYS[#KEYS]) or ''
local time = redis.call('TIME')
return string.format('%.0f ', time[1] * 1000 + math.floor(time[2] / 1000)) .. marker
