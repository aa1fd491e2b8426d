-- Deletes KEYS[1] if its value has the digest ARGV[1].
local no = compare(nil, 'GET')
if no then
  return no
end
if 'sha1:' .. redis.sha1hex(redis.call('GET', KEYS[1])) ~= ARGV[1] then
  return -1
end
return redis.call('DEL', KEYS[1])
