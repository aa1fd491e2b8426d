-- Take the lock for one token, or tell who has it and queue up.
--
-- token, and least: the smallest fencing token to grant
--
-- Answers "what fence left ahead longest found": what is 1 granted, 0 somebody
-- else's, 2 the node has no marker, 3 it is in quarantine, 4 this token was
-- released already, and 5 more than 0 or 1 if clients of other kinds are about (see
-- gap.lua); fence the node's counter, or -1 for a grant of exactly least; left the ms
-- that what was found or the quarantine lasts; ahead how many waiters asked before;
-- longest the longest TTL the node was asked for; found the value that is there,
-- left out where the token is granted; in a gap who is next. 7 is 0 for a key that is no
-- string, and found is the type of that.
-- Asking twice with one token answers the same grant, so that a lost reply
-- does not turn the caller's own key into somebody else's.
--
-- free.lua has done this already where the lock is free and nobody waits. Its answer may
-- end after the fence, see as_asked in votes.lua.
local out, longest, run = quarantine()
if out < 0 then
  if redis.call('EXISTS', MARKER) == 1 then
    return redis.error_reply('ERR what is stored under the marker of this node is no marker; remove it, or use another prefix')
  end
  return '2 0 0 0 0 ' .. (holder_of() or '')
end

-- All that can be wrong is found before anything is written.
local fence, since = counter()
local wanted = tonumber(least)
if not fence or not (math.max(fence + 1, floor + 1, wanted) <= LARGEST) then
  if not fence and not string.find(redis.pcall('GET', FENCE).err or 'WRONGTYPE', 'WRONGTYPE') then
    redis.call('GET', FENCE) -- fails with the cause, such as an ACL
  end
  return redis.error_reply('ERR the fencing counter is spent or no number; set it to the last number that was granted and a 0, as in "41 0"')
end
local holder = holder_of()

local wrong = holder ~= token and wrong_clock(fence, wanted, LIFE)
if wrong then
  return redis.error_reply("ERR the client's clock is " .. wrong .. " this node's, so no fencing token was granted; set both clocks right")
end
wanted = math.max(wanted, floor + 1)

-- Not even our own entry counts here: it may come from a snapshot, and a recovery may delete it.
if out > 0 then
  return '3 ' .. int(fence) .. ' ' .. int(out) .. ' 0 ' .. longest .. ' ' .. (holder or '')
end

if holder == token then
  -- Ours already. It gets its full time again, so that every answer of
  -- "granted" means: at least a TTL from when this was asked. A longer time is
  -- that of keep.lua, which has overtaken this request.
  if redis.call('PTTL', LOCK) < tonumber(TTL) then
    redis.call('PEXPIRE', LOCK, TTL)
    if LIFE ~= '0' then
      redis.call('PEXPIRE', FENCE, LIFE)
    end
  end
  return '1 ' .. int(fence) .. ' ' .. TTL .. ' 0 ' .. longest .. ' '
end

local record = redis.call('HGET', WAIT, token)
if record and string.sub(record, 1, 4) == 'gone' then
  -- The record stays: more than one acquire of the token may be on its way.
  return '4 ' .. int(fence) .. ' 0 0 ' .. longest .. ' ' .. (holder or '')
end

-- Recorded before a grant, and before a place in line, which may become a grant
-- without another word: whoever makes this node's next marker must know how long a
-- forgotten lock can live. A refusal alone grants nothing and records nothing.
local function remember()
  if MARKER and tonumber(TTL) > longest then
    -- The lock of a probe protects nothing, so no quarantine has to outlast it.
    local prefix = string.sub(LOCK, 1, -#PROBE_RESOURCE - 1)
    if LOCK == prefix .. PROBE_RESOURCE and FENCE == prefix .. 'fence:{' .. LOCK .. '}' then
      return
    end
    longest = tonumber(TTL)
    redis.call('SET', MARKER, format_marker(VOTING, int(longest), run))
  end
end

local ticket = string.match(token, '^[^/]*/(%d+)/')
local queues = WINDOW ~= '0' and not string.find(CHANNEL, '%s')
local gap, shared = gap_left()
if not holder and gap > 0 and not queues then
  -- Nobody is told that somebody has a lock which is free and not waited for.
  local head = redis.call('ZRANGE', QUEUE, 0, 0)[1]
  if not head or head == token then
    gap = 0
  end
end
if not holder and gap == 0 then
  local served, empty = serve(tonumber(ticket))
  if not served then
    if not empty then
      leave_queue(token)
    end
    remember()
    local next = int(math.max(fence + 1, wanted))
    grant(token, TTL, next, LIFE, FLOOR, since)
    return (shared and '6 ' or '1 ') .. next .. ' ' .. TTL .. ' 0 ' .. longest .. ' '
  end
  holder = holder_of()
  fence = counter()
end

local ahead = 0
if queues then
  remember()
  local window = tonumber(WINDOW)
  redis.call('ZADD', QUEUE, ticket, token)
  local handed = window < tonumber(TTL) and WINDOW or TTL -- the waiter claims the rest, see queue_shortlease.go
  redis.call('HSET', WAIT, token, int(now() + window) .. ' ' .. handed .. (FLOOR and ' 0' or ' ') .. int(wanted) .. ' ' .. LIFE .. ' ' .. CHANNEL)
  keep_waiting(window)
  ahead = redis.call('ZRANK', QUEUE, token)
end
local kind = holder == '' and redis.pcall('TYPE', LOCK).ok
if kind and kind ~= 'string' then
  return '7 ' .. int(fence) .. ' ' .. redis.call('PTTL', LOCK) .. ' ' .. ahead .. ' ' .. longest .. ' ' .. kind
end
if holder then
  shared = meet(holder) or shared
  gap = redis.call('PTTL', LOCK)
end
return (shared and '5 ' or '0 ') .. int(fence) .. ' ' .. gap .. ' ' .. ahead .. ' ' .. longest .. ' ' .. (holder or redis.call('ZRANGE', QUEUE, 0, 0)[1])
