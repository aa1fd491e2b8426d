-- Lists of released tokens, each in one field of WAIT: "list <until>", and " <until> <token>" for each
-- token. As in the other records of WAIT, the first number is a time after which anybody may drop it.
--
-- A list is short, so that cost and memory do not grow while a node stays down. The tokens that
-- such a node may have are those from when it failed and from when it came back, so a full list
-- loses its middle.
local LISTED = 16

-- Add a token for ms, at the front or at the end. Answers the tokens that have left the list.
local function add_to_list(field, token, ms, at_front)
  local list, last = redis.call('HGET', WAIT, field) or '', int(now() + ms)
  local items, tokens, dropped = {}, {}, {}
  for item, until_, listed in string.gmatch(list, '( (%d+) ([%x-]+/%S+))') do
    if listed ~= token and tonumber(until_) < now() then
      dropped[#dropped + 1] = listed
    elseif listed ~= token then
      items[#items + 1], tokens[#tokens + 1] = item, listed
    end
  end
  if #items >= LISTED then
    local middle = math.floor(LISTED / 2) + 1
    table.remove(items, middle)
    dropped[#dropped + 1] = tokens[middle]
  end
  table.insert(items, at_front and 1 or #items + 1, ' ' .. last .. ' ' .. token)
  local until_ = math.max(tonumber(last), tonumber(string.match(list, '%d+') or '0'))
  -- PEXPIRE comes first as well: a user who may not run it must leave no key without a TTL.
  local life = redis.call('PTTL', WAIT)
  redis.call('PEXPIRE', WAIT, int(math.max(life, ms)))
  redis.call('HSET', WAIT, field, 'list ' .. int(until_) .. table.concat(items))
  if life < 0 then
    redis.call('PEXPIRE', WAIT, int(ms))
  end
  return dropped
end
