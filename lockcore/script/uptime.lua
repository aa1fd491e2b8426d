-- Stands behind votes.lua on a cluster, see cluster_quarantine.go. young is how many ms this primary still grants
-- nothing, 0 without an uptime. INFO counts the starts of seconds, so it may show a second too much.
local young = 0
-- Each denied command would be an entry of ACL LOG. Servers before 7.0 cannot tell beforehand.
if not redis.acl_check_cmd or select(2, pcall(redis.acl_check_cmd, 'INFO', 'server')) == true then
  local info = redis.pcall('INFO', 'server')
  local uptime = type(info) == 'string' and string.match(info, '\nuptime_in_seconds:(%d+)')
  young = uptime and math.max(0, SINGLE_LIMIT - (uptime - 1) * 1000) or 0
end
votes = votes and young == 0
