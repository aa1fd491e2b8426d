-- Deletes a hash if it has exactly the fields that were seen. ARGV has a SHA-1 for each of them
-- (see fieldDigest). The length is compared first, so that a hash that has grown is not read.
if redis.pcall('HLEN', KEYS[1]) ~= #ARGV then
  return compare(#ARGV, 'HLEN')
end
local seen, fields = {}, redis.call('HGETALL', KEYS[1])
for _, digest in ipairs(ARGV) do
  seen[digest] = true
end
for i = 1, #fields, 2 do
  if not seen[redis.sha1hex(#fields[i] .. ' ' .. fields[i] .. fields[i + 1])] then
    return -1
  end
end
-- Since Redis 7.4, a hash without a TTL ends with its last field, so the expiry of that one is compared.
local last, longest = fields[1], 0
if redis.call('PTTL', KEYS[1]) == -1 then
  for i = 1, #fields, 2 do
    local left = redis.pcall('HPTTL', KEYS[1], 'FIELDS', 1, fields[i])[1] or -1
    if left < 0 or left > longest then
      last, longest = fields[i], left
    end
    if left < 0 then
      break
    end
  end
end
return compare(nil, 'HGET', last) or redis.call('DEL', KEYS[1])
