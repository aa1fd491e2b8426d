-- Read a node's marker. As a script it follows the check-in on a borrowed client.
--
-- KEYS    the marker is the last, see birth.lua. A lock's key before it makes a proxy that selects
--         the server by the first key use the server of that lock
--
-- Answers "age marker": the ms since the marker's birth, and the marker, if any. The age is negative
-- if the clock has been set back.
local marker = redis.call('GET', KEYS[#KEYS]) or ''
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
return string.format('%.0f ', now - tonumber(string.match(marker, '^%d+') or '0')) .. marker
