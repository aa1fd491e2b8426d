-- What a node has of a lock, for a node that may have forgotten it.
--
-- KEYS[1] the lock    KEYS[2] its fence companion    KEYS[3] the marker    KEYS[4] its wait companion
--
-- Answers "votes left now fence count evicted value": 1 unless the node may have lost data itself, the ms
-- that the lock lives, the node's clock in ms, the counter, the number of tokens that were evicted
-- here (see evict.lua) and those tokens, and the value if that can be a token.
local value, fence = redis.pcall('GET', KEYS[1]), redis.pcall('GET', KEYS[2])
if type(value) ~= 'string' or #value > 512 then
  value = ''
end
fence = type(fence) == 'string' and string.match(fence, '^(%d+) %d+$') or '0'
local votes = string.find(redis.call('GET', KEYS[3]) or '', MARKER_THAT_VOTES) and '1 ' or '0 '
local time = redis.call('TIME')
local now, list, evicted = time[1] * 1000 + math.floor(time[2] / 1000), redis.pcall('HGET', KEYS[4], 'evicted'), {}
for until_, token in string.gmatch(type(list) == 'string' and list or '', ' (%d+) ([%x-]+/%S+)') do
  if tonumber(until_) > now then
    evicted[#evicted + 1] = token .. ' '
  end
end
return votes .. redis.call('PTTL', KEYS[1]) .. string.format(' %.0f ', now) .. fence .. ' ' .. #evicted .. ' ' .. table.concat(evicted) .. value
