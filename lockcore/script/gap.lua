-- Turns for clients of other kinds. They do not queue: they ask now and then
-- whether the key is free, which it hardly ever is while a release hands the lock
-- on. So some releases leave the lock free for a moment, a gap, in which none of
-- our clients takes it unless nobody else waits and it cannot wait itself.
--
-- What is known of such clients stands under 'shared' in WAIT, as
-- "shared <until> <open> <gaps>": until when to remember it, until when the
-- present gap lasts, and how many more gaps to make if none is used. As in the
-- other records of WAIT the first number is a time after which anybody may drop it.

local GAP = 20 -- ms: enough for whoever asks every 10 ms, on a busy machine, too
local GAPS = 64 -- that go unused before such clients count as gone
local LATELY = 60000 -- ms for which they are remembered on a lock that nobody uses

local function share(ms, open, gaps)
  redis.call('HSET', WAIT, 'shared', 'shared ' .. int(now() + ms) .. ' ' .. int(open) .. ' ' .. gaps)
  if redis.call('PTTL', WAIT) < ms then
    redis.call('PEXPIRE', WAIT, ms)
  end
end

-- Take note of who has the lock, if that is no token of ours. Answers whether.
local function meet(holder)
  if string.find(holder, ANY_TOKEN) then
    return false
  end
  share(LATELY, 0, GAPS)
  return true
end

-- How long the present gap still lasts, ms, whether more are to be made, and how many.
-- No gap is longer than GAP, also where the node's clock was set back.
local function gap_left()
  local until_, open, gaps = string.match(redis.call('HGET', WAIT, 'shared') or '', '^shared (%d+) (%d+) (%d+)$')
  if not until_ then
    return 0, false, 0
  end
  if tonumber(until_) <= now() then
    redis.call('HDEL', WAIT, 'shared')
    return 0, false, 0
  end
  local left = open - now()
  return left > 0 and left <= GAP and left or 0, gaps ~= '0', tonumber(gaps)
end
