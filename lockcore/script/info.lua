-- Answers INFO as the other scripts see it, or '-' if they may not run it. A proxy may give its
-- clients another one. The keys are those of marker.lua, and only select the server.
local info = redis.pcall('INFO')
return type(info) == 'string' and info ~= '' and info or '-'
