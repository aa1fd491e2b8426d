-- Releases one holder's part of a read-write lock of Redisson.
-- KEYS[1] the lock, the others: the lives of this reader's entries
-- ARGV[1] the holder's field, ARGV[2] how often it entered, '' if that was not
-- read, ARGV[3] channel,
-- ARGV[4] 1: it is the writer, ARGV[5] what the names of all lives begin with
local no = compare(ARGV[2] ~= '' and ARGV[2] or nil, 'HGET', ARGV[1]) or
  denied({ 'HDEL', KEYS[1], '' }, { 'DEL', KEYS[2] or KEYS[1] }, { 'HGETALL', KEYS[1] }, { 'PEXPIRE', KEYS[1], '1' }, { 'HSET', KEYS[1], '', '' })
if no then
  return no
end
redis.call('HDEL', KEYS[1], ARGV[1])
for i = 2, #KEYS do
  redis.call('DEL', KEYS[i])
end
if ARGV[4] == '0' and redis.call('HGET', KEYS[1], 'mode') == 'write' then
  return 1 -- the writer stays, for as long as the key does
end
-- The fields of readers stay when their lease is over, so as in an unlock of
-- Redisson's own the key ends with the last life. Who has come since the lock was
-- looked at counts too, so these names cannot be declared; they are only read. A
-- life that cannot be told leaves the key as it is.
local left, longest = redis.call('HGETALL', KEYS[1]), 0
for i = 1, #left, 2 do
  local entered = left[i] ~= 'mode' and tonumber(left[i + 1]) or 0
  for n = 1, math.min(entered, 64) do
    local name = ARGV[5] .. left[i] .. ':rwlock_timeout:' .. n
    local life = redis.pcall('PTTL', name)
    -- A server that imports the slot may not have the key yet. It then rejects a command with two keys.
    local canCheck = life == -2 and redis.pcall('EXISTS', KEYS[1]) == 1 -- the ACL may deny it
    if canCheck and type(redis.pcall('EXISTS', KEYS[1], name)) ~= 'number' then
      life = nil
    end
    longest = math.max(longest, type(life) == 'number' and life ~= -1 and life or math.huge)
  end
end
if longest <= 0 then
  redis.call('DEL', KEYS[1])
  wake(ARGV[3], ARGV[4])
  return 1
end
if longest < math.huge then
  redis.call('PEXPIRE', KEYS[1], longest)
end
if ARGV[4] == '1' then -- the writer reads as well
  redis.call('HSET', KEYS[1], 'mode', 'read')
  wake(ARGV[3], '1')
end
return 1
