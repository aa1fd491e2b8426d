package judge

import (
	"time"
)

// outlastsSimilar decides [Assessment.OutlastsSimilar].
func (l *Lock) outlastsSimilar(g *Group, a *Assessment, now time.Time) bool {
	switch {
	case a.Age.Under(time.Minute, now) || !l.OnRedis():
		return false
	case l.outlastsSiblings && l.Renewals == 0 && !g.HasHistory():
		return true
	case !l.Sure() || !a.isWanted(): // the weaker evidence below would single out a healthy long job
		return false
	case a.Age.OutlastsShortHolds(g, now):
		return true
	}
	since := a.Age.Since()
	isOld := !since.IsZero() && now.Sub(since) >= LongWait
	return isOld && l.hasBriefSiblings && !g.HasHistory()
}

// hasBriefSiblings reports whether clients release the key's named siblings within seconds, and its TTL may be theirs.
func (c *Case) hasBriefSiblings() bool {
	theirs := c.Holds.BriefSiblingTTL(c.id.Key)
	own := c.track.fullTTL
	return theirs > 0 && theirs/2 < own && own <= theirs+time.Second
}
