-- Takes a dead worker pool's share out of a counter of gocraft/work.
-- KEYS[1] the counter, KEYS[2] the shares, KEYS[3] the pool's unfinished jobs,
-- KEYS[4] the queue, KEYS[5] the pool's heartbeat
-- ARGV[1] the pool, ARGV[2] its share as it was seen
local no = compare(nil, 'GET') or denied({ 'DECRBY', KEYS[1], 1 }, { 'HDEL', KEYS[2], '' })
if no then
  return no
end
local running = redis.call('GET', KEYS[1])
if not string.find(running, '^%-?%d+$') or redis.call('HGET', KEYS[2], ARGV[1]) ~= ARGV[2] then
  return -1
end
local beat = tonumber(redis.call('HGET', KEYS[5], 'heartbeat_at') or '')
if beat then
  -- A living pool would subtract its share a second time when the job ends.
  if tonumber(redis.call('TIME')[1]) - beat <= 10 then
    return redis.error_reply('ERR the worker pool is alive; stop it, and release its share 10 s later')
  end
  -- So would the library, for each job that it finds left of a pool with a heartbeat.
  for _ = 1, tonumber(ARGV[2]) do
    if not redis.call('RPOPLPUSH', KEYS[3], KEYS[4]) then
      break
    end
  end
end
redis.call('DECRBY', KEYS[1], math.min(tonumber(running), tonumber(ARGV[2])))
redis.call('HDEL', KEYS[2], ARGV[1])
return 1
