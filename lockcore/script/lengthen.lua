-- Stands before extend.lua, whose arguments and answer these are. A renewal that
-- keep.lua has overtaken must not cut the least hold short.
if redis.call('PTTL', LOCK) > tonumber(TTL) and holder_of() == token then
  return '1 0 '
end
