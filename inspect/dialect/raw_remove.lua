-- Removes one entry of a key in an unknown format. ARGV[1] reads it, ARGV[2] removes it,
-- ARGV[3] is the SHA-1 of the value that was seen (see RawEntry), and ARGV[4] its name.
local key, read, remove, name = KEYS[1], ARGV[1], ARGV[2], ARGV[4]
local entry = remove == 'DEL' and {} or { name }
local query = (read == 'LLEN' or read == 'XLEN') and {} or entry
local no = compare(nil, read, unpack(query))
if no then
  return no
end
local value = ''
if read == 'LLEN' then
  value, entry = tostring(#redis.call('LPOS', key, name, 'COUNT', 0, 'MAXLEN', 10000)), { 1, name }
elseif read == 'XLEN' then
  local found = redis.call('XRANGE', key, name, name)[1]
  value = found and table.concat(found[2], ' ') or ''
elseif read ~= 'SISMEMBER' then
  value = redis.call(read, key, unpack(query))
end
if redis.sha1hex(value) ~= ARGV[3] then
  return -1
end
return redis.call(remove, key, unpack(entry))
