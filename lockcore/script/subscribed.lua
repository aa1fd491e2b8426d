-- Whether a release on this server would find the caller's subscription.
--
-- ARGV[1] the channel
--
-- Answers 0 if it would not, and 1 if it would or this user cannot tell.
return is_subscribed(ARGV[1]) == false and '0' or '1'
