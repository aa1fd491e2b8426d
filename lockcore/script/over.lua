-- Record that a token is released for good, although a node may still have its entry.
--
-- token
-- ms      how long that entry may last; 0 if that is unknown
--
-- The record is one of a released token, so released clients respect it and clean it up.
-- Its last word tells it from those that keep.lua writes, whose lock is still held.
--
-- Answers 1.
local _, longest = quarantine()
remember_gone(token, ms == '0' and math.min(longest, 1e12) or tonumber(ms), ' over')
return '1'
