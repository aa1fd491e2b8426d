package judge

import (
	"time"

	"dlock/inspect/internal/holds"
)

// outlastsSimilar decides [Assessment.OutlastsSimilar].
func (l *Lock) outlastsSimilar(g *Group, a *Assessment, now time.Time) bool {
	switch {
	case a.Age.Under(time.Minute, now) || !l.OnRedis():
		return false
	case l.outlastsSiblings && l.Renewals == 0 && !holds.HasHistory(g):
		return true
	case !l.Sure() || !a.isWanted(): // the weaker evidence below would single out a healthy long job
		return false
	case holds.OutlastsShortHolds(g, a.Age, now):
		return true
	}
	since := a.Age.Since()
	isOld := !since.IsZero() && now.Sub(since) >= LongWait
	return isOld && l.hasBriefSiblings && !holds.HasHistory(g)
}

// hasBriefSiblings reports whether clients release the key's named siblings within seconds, and its TTL may be theirs.
func (c *Case) hasBriefSiblings() bool {
	theirs := holds.BriefSiblingTTL(c.Holds, c.id.Key)
	own := c.track.fullTTL
	return theirs > 0 && theirs/2 < own && own <= theirs+time.Second
}
