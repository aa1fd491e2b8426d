-- What the scripts on a lock share. It stands behind free.lua, still.lua and
-- own.lua, which settle the common cases: each function that is defined here
-- costs a call as much as a fast command, whether or not it is used.
--
-- A script is about these keys:
--
-- LOCK    string, the holder's token
-- FENCE   string "<fence> <since>": the newest fencing token and, in ms by the
--         node's clock, when it was granted here. One value, so that it is read
--         by one command and written together with its life by another.
-- QUEUE   sorted set, waiting tokens by ticket
-- WAIT    hash, by token what a waiter left for being served:
--         "<until> <ttl> <least> <life> <channel>", with a zero before least if the
--         waiter reads the floor (see grant); or "gone <until>" for a
--         token that was released before its acquire arrived, with "over" at the end
--         if another node may still have it (see over.lua); the lists of list.lua;
--         what gap.lua knows of clients of other kinds; and the record of confirm.lua
-- MARKER  of this node: a string, see markerformat.lua; nil unless nodes that
--         lost their data must stay out (see birth.lua)
--
-- and is told, beside what stands at its top:
--
-- LIFE    of the fence companion, ms; 0 for ever
-- TTL     time to live, ms
-- WINDOW  how long to stay queued without asking again, ms; 0 is not to queue
-- CHANNEL to be told on
--
-- QUIET is true while a run of many acquires knows that nobody waits for any of its locks.
--
-- What a script is told is text. Answers are one string, its parts separated by spaces
-- and whatever may hold spaces itself at the end: cheaper on both sides than a list.

-- The largest fencing token: beyond it a number plus one is the same number.
local LARGEST = 9007199254740991

-- A number's digits. Lua itself gives no more than 14 of them and would write
-- a larger one as 9.007199254741e+15.
local function int(n)
  if n < 1e14 then
    return n .. ''
  end
  return string.format('%.0f', n)
end

-- The node's clock in ms. A run sees one frozen "now"; it is read when it is
-- first needed, and kept for all calls.
local function now()
  if not CLOCK then
    local time = redis.call('TIME')
    CLOCK = time[1] * 1000 + math.floor(time[2] / 1000)
  end
  return CLOCK
end

-- The newest fencing token and the text of when it was granted. Nothing if
-- what is stored there is no counter of ours; it is then left alone.
local function counter()
  local stored = redis.pcall('GET', FENCE)
  if not stored then
    return 0, '0'
  end
  if type(stored) ~= 'string' then
    return nil
  end
  local fence, since = string.match(stored, '^(%d+) (%d+)$')
  return tonumber(fence or ''), since
end

-- Fencing tokens are microseconds since 2026 by the clients' clocks. Answers why a clock's
-- value must not become a token, if it must not. One that is years ahead would lift the counter
-- for good, and one that is behind by more than a counter lives may be below a counter
-- that has expired. Counting on from what is stored is always right.
local function wrong_clock(fence, wanted, life)
  if fence > 0 and wanted <= fence + 1 or life == '0' and wanted == 1 then
    return nil
  end
  local ahead = wanted / 1000 - math.max(0, now() - FENCE_EPOCH * 1000)
  if ahead > 3600000 then
    return 'more than an hour ahead of'
  end
  return fence == 0 and life ~= '0' and -ahead > math.min(tonumber(life), 3600000) and 'too far behind'
end

local function count(fence, since, life)
  if life == '0' then
    redis.call('SET', FENCE, fence .. ' ' .. since)
  else
    redis.call('SET', FENCE, fence .. ' ' .. since, 'PX', life)
  end
end

-- Make a token the owner. The lock must be free. The counter goes first: if
-- the second command failed, a number would be skipped and none repeated.
--
-- The time keeps a leading zero while all who were granted this counter read the floor. Only such
-- a counter is retired: a client whose ACL or proxy rejects the floor's key has nothing else to count from.
local function grant(token, ttl, fence, life, reads_floor, since)
  count(fence, (reads_floor and string.sub(since, 1, 1) == '0' and '0' or '') .. int(now()), life)
  redis.call('SET', LOCK, token, 'PX', ttl)
end

-- How much of a value is read and told, as the place of its last byte: more than
-- any token has, so that a value which is longer never equals one.
local MOST = '4095'

-- The value under the lock's key: a string, false if it is free, or '' for a
-- key of another type, which nobody's token equals. Of a long value only the start
-- is read: what is stored there may be anybody's, and to read 50 MB takes a server
-- half a second, in which nobody else is served. A user who may not do that has all
-- of it read; only servers before 7.0 cannot tell beforehand.
local function holder_of()
  local found
  if not redis.acl_check_cmd or redis.acl_check_cmd('GETRANGE', LOCK, '0', MOST) then
    found = redis.pcall('GETRANGE', LOCK, '0', MOST)
    if found == '' and redis.call('EXISTS', LOCK) == 0 then
      return false
    end
  end
  if type(found) ~= 'string' then
    found = redis.pcall('GET', LOCK)
    if type(found) == 'string' then
      found = string.sub(found, 1, MOST + 1)
    end
  end
  if found == false or type(found) == 'string' then
    return found
  end
  return ''
end

-- How long this node must still stay out: 0 if it votes, -1 if it has no
-- marker, and at least 1 until admit.lua has ended a quarantine. The second result
-- is the longest TTL that it granted or may yet grant to a waiter. The marker's run and state follow.
local function quarantine()
  if not MARKER then
    return 0, 0
  end
  local state, longest, run = parse_marker(redis.call('GET', MARKER))
  if not state then
    return -1, 0
  end
  longest = tonumber(longest)
  if state == VOTING then
    return 0, longest, run, state
  end
  -- A hundredth more, for clocks that run at different rates.
  return math.max(1, state + longest + math.ceil(longest / 100) - now()), longest, run, state
end

-- Bring the counter up to a fencing token that was granted elsewhere. Answers
-- whether it is at least that now.
local function raise_fence(fence, life)
  local own, since = counter()
  if not own then
    return false
  end
  if own < fence then
    count(int(fence), since, life)
  end
  return true
end

-- Keep the companions of a waiting token for at least this long.
local function keep_waiting(ms)
  if redis.call('PTTL', WAIT) < ms then
    redis.call('PEXPIRE', WAIT, int(ms))
  end
  if redis.call('PTTL', QUEUE) < ms then
    redis.call('PEXPIRE', QUEUE, int(ms))
  end
end

-- A token that is not queued may be remembered as released; that stays.
local function leave_queue(token)
  if redis.call('ZREM', QUEUE, token) == 1 then
    redis.call('HDEL', WAIT, token)
  end
end

-- Remember that a token was released although an acquire of it may be on its
-- way still, for ms. Such records are rare and leave with what else is over,
-- since on a lock that somebody always waits for the companion never expires.
local function remember_gone(token, ms)
  local records = redis.call('HGETALL', WAIT)
  for i = 1, #records, 2 do
    local until_ = string.match(records[i + 1], '%d+')
    if not until_ or tonumber(until_) < now() then
      redis.call('ZREM', QUEUE, records[i])
      redis.call('HDEL', WAIT, records[i])
    end
  end
  redis.call('ZREM', QUEUE, token)
  redis.call('HSET', WAIT, token, 'gone ' .. int(now() + ms))
  if redis.call('PTTL', WAIT) < ms then
    redis.call('PEXPIRE', WAIT, int(ms))
  end
end

-- Whether a client has subscribed to a channel on this server; nil if this user may not publish
-- there. The documented ACL lacks PUBSUB, so an empty message counts the receivers. Those of a
-- pattern, as in PSUBSCRIBE *, are no waiters: they also receive on an unused channel beside it.
local function is_subscribed(channel)
  local receivers = redis.pcall('PUBLISH', channel, '')
  if type(receivers) ~= 'number' then
    return nil
  end
  return receivers > 0 and receivers ~= redis.pcall('PUBLISH', channel .. '-', '')
end

-- Hand a free lock to whoever has waited longest, if that is somebody who
-- asked before ticket. A waiter that has not asked for 5 s, or is not subscribed
-- here, is dropped, so that a dead or frozen waiter delays nobody.
--
-- The grant is stored before it is published: a message is delivered even if the script fails
-- afterwards, and also on replicas, whose subscribers are not counted. The plus sign says that
-- the grant is stored. Waiters, also those of 0.21.0, count no message without it as a vote.
--
-- Answers whether the lock was handed over, and whether the queue is empty.
local function serve(ticket)
  for _ = 1, 16 do
    local head = redis.call('ZRANGE', QUEUE, 0, 0, 'WITHSCORES')
    if not head[1] then
      return false, true
    end
    if tonumber(head[2]) >= ticket or quarantine() ~= 0 then
      return false, false
    end
    local token = head[1]
    local until_, ttl, least, life, channel =
      string.match(redis.call('HGET', WAIT, token) or '', '^(%d+) (%d+) (%d+) (%d+) (%S+)$')
    leave_queue(token)
    local age = until_ and now() - (tonumber(until_) - math.max(tonumber(ttl), 1000)) -- the client's window
    if until_ and tonumber(until_) >= now() and age <= 5000 then
      local reads_floor = string.sub(least, 1, 1) == '0'
      least = tonumber(least)
      if life ~= '0' then
        -- least is the waiter's clock when it last asked. Record and counter may come from a
        -- snapshot, so that clock is advanced by the record's age. Nodes that vote round the
        -- age down: they then agree on the number as a rule, which saves the raise.
        local step = MARKER and not string.find(token, SINGLE_NODE_TOKEN) and math.min(tonumber(ttl), 100) or 1
        least = least + math.max(0, age - age % step) * 1000
      end
      local counted, since = counter()
      counted = counted or LARGEST
      local fence = math.max(counted + 1, least)
      local has_fence = fence <= LARGEST and not (counted == 0 and wrong_clock(0, least, life))
      if has_fence and is_subscribed(channel) then
        grant(token, ttl, int(fence), life, reads_floor, since)
        redis.pcall('PUBLISH', channel, 'granted +' .. int(fence) .. ' ' .. token .. ' ' .. LOCK)
        return true, false
      end
    end
  end
  return false, false
end
