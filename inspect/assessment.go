package inspect

import (
	"dlock/inspect/internal/holds"
	"dlock/inspect/judge"
)

// The result of [Lock.Assess] and its parts.
type (
	Assessment = judge.Assessment
	Demand     = holds.Demand
	Liveness   = holds.Liveness
	Age        = holds.Age
	Usual      = holds.Usual
)

// The values of [judge.Conclusion], [judge.Unseen], [holds.Sight] and [holds.Renewal].
const (
	SeemsUndecided     = judge.SeemsUndecided
	SeemsHealthy       = judge.SeemsHealthy
	SeemsLeader        = judge.SeemsLeader
	SeemsMeantToExpire = judge.SeemsMeantToExpire
	SeemsSuspect       = judge.SeemsSuspect
	SeemsHung          = judge.SeemsHung
	SeemsStuck         = judge.SeemsStuck
	SeemsAbandoned     = judge.SeemsAbandoned
	SeemsFaulty        = judge.SeemsFaulty

	UnseenWaiters = judge.UnseenWaiters

	SightIdleTime = holds.SightIdleTime
	SightAll      = holds.SightAll

	RenewalUnknown   = holds.RenewalUnknown
	RenewalNotNeeded = holds.RenewalNotNeeded
	RenewalOnTime    = holds.RenewalOnTime
	RenewalStopped   = holds.RenewalStopped
	RenewalAbsent    = holds.RenewalAbsent
)

// FailoverEffect is what a failover may have done to a hold.
type FailoverEffect = holds.FailoverEffect

// The values of [FailoverEffect].
const (
	NoFailover          = holds.NoFailover
	CutOff              = holds.CutOff
	PossiblyCutOff      = holds.PossiblyCutOff
	RenewedOnOldPrimary = holds.RenewedOnOldPrimary
)
