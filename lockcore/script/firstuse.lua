-- Record the time, if the node has no marker yet. See predates.lua.
--
-- KEYS[1] the marker    KEYS[2] the record, in the form of a counter: "0 <ms>"
-- ARGV[1] the record's TTL, ms
--
-- Answers 1.
if redis.call('EXISTS', KEYS[1]) == 0 then
  local time = redis.call('TIME')
  redis.call('SET', KEYS[2], string.format('0 %.0f', time[1] * 1000 + math.floor(time[2] / 1000)), 'PX', ARGV[1])
end
return '1'
