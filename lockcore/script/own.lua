-- The common case of release.lua, whose arguments and answer these are: the
-- lock is ours, nobody waits for it, and there is nothing else to do than to
-- delete it. Anything else is left to what follows, with nothing written.
--
-- Numbers that are all 0 are left out, and LIFE with them: two arguments cost as
-- much as a command.
if not fence then
  fence, late, gap = '0', '0', '0'
end
if fence == '0' and late == '0' and gap ~= '1' and redis.call('EXISTS', QUEUE) == 0 and redis.pcall('GET', LOCK) == token then
  redis.call('DEL', LOCK)
  return '1 0 '
end
