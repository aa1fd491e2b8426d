-- Select the long leases from one page of a scan. Most keys may be other libraries', and
-- two commands for each would cost the client far more than the scan.
--
-- KEYS    the page
-- ARGV[1] the ms that a brief lease has left at most
--
-- Answers the keys that last longer and whose value may be a token.
local brief, long = tonumber(ARGV[1]), {}
for _, key in ipairs(KEYS) do
  if redis.call('PTTL', key) > brief then
    -- A token's UUID and ticket fit into this. GETRANGE is optional, so an unread value counts.
    local start = redis.pcall('GETRANGE', key, '0', '63')
    if type(start) ~= 'string' then
      if (redis.pcall('TYPE', key).ok or 'string') == 'string' then
        long[#long + 1] = key
      end
    elseif string.find(start, ANY_TOKEN) then
      long[#long + 1] = key
    end
  end
end
return long
