package record

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// The arrays of docs/internals/recording-format.md. Some earlier readers of format 3 update nodes and votes in
// place, so those are written in full. A new element must contain no word (interned string): a reader that
// skips it would number all later words wrongly.

// nodeFacts change rarely.
var nodeFacts = tupleOf(13,
	elementOf(asText, func(v *inspect.NodeStatus) *string { return &v.Name }),
	elementOf(asText, func(v *inspect.NodeStatus) *string { return &v.Addr }),
	elementOf(asString[inspect.NodeState](asText), func(v *inspect.NodeStatus) *inspect.NodeState { return &v.State }),
	elementOf(asTime, func(v *inspect.NodeStatus) *time.Time { return &v.Since }),
	elementOf(asText, func(v *inspect.NodeStatus) *string { return &v.Error }),
	elementOf(asText, func(v *inspect.NodeStatus) *string { return &v.Role }),
	elementOf(asText, func(v *inspect.NodeStatus) *string { return &v.Version }),
	elementOf(asText, func(v *inspect.NodeStatus) *string { return &v.Eviction }),
	elementOf(asMaybe(asInt), func(v *inspect.NodeStatus) *inspect.Maybe[int] { return &v.Replicas }),
	elementOf(asMaybeDuration, func(v *inspect.NodeStatus) *inspect.Maybe[time.Duration] { return &v.ReplicaLag }),
	elementOf(asTime, func(v *inspect.NodeStatus) *time.Time { return &v.NextTry }),
	elementOf(asTexts, func(v *inspect.NodeStatus) *[]string { return &v.Denied }),
	elementOf(asText, func(v *inspect.NodeStatus) *string { return &v.Partial }),
	elementOf(peerFields.list(), func(v *inspect.NodeStatus) *[]inspect.Peer { return &v.Peers }),
	elementOf(asNumber[evidence.ConnectFailure](), func(v *inspect.NodeStatus) *evidence.ConnectFailure {
		return &v.Connect
	}),
)

var peerFields = tupleOf(2,
	elementOf(asText, func(v *inspect.Peer) *string { return &v.Addr }),
	elementOf(asMaybe(asBit), func(v *inspect.Peer) *inspect.Maybe[bool] { return &v.Up }),
)

// nodeFigures change with each snapshot.
var nodeFigures = tupleOf(6,
	elementOf(asTime, func(v *inspect.NodeStatus) *time.Time { return &v.SampledAt }),
	elementOf(asMaybe(asMicros), func(v *inspect.NodeStatus) *inspect.Maybe[time.Duration] { return &v.RTT }),
	elementOf(asMaybe(asMicros), func(v *inspect.NodeStatus) *inspect.Maybe[time.Duration] { return &v.ClockOffset }),
	elementOf(asMaybe(asInt), func(v *inspect.NodeStatus) *inspect.Maybe[int] { return &v.Locks }),
	elementOf(asInt, func(v *inspect.NodeStatus) *int { return &v.Commands }),
	elementOf(asMicros, func(v *inspect.NodeStatus) *time.Duration { return &v.LookTime }),
	elementOf(asMaybe(asInt), func(v *inspect.NodeStatus) *inspect.Maybe[int] { return &v.Notices }),
)

var scanFields = tupleOf(1,
	elementOf(asTexts, func(v *inspect.Progress) *[]string { return &v.Match }),
	elementOf(asInt64, func(v *inspect.Progress) *int64 { return &v.Keys }),
	elementOf(asInt, func(v *inspect.Progress) *int { return &v.Pending }),
	elementOf(asInt, func(v *inspect.Progress) *int { return &v.Passes }),
	elementOf(asBool, func(v *inspect.Progress) *bool { return &v.Cut }),
	elementOf(asTime, func(v *inspect.Progress) *time.Time { return &v.Oldest }),
	elementOf(asTime, func(v *inspect.Progress) *time.Time { return &v.AsOf }),
	elementOf(asTime, func(v *inspect.Progress) *time.Time { return &v.Dropped }),
	elementOf(asTexts, func(v *inspect.Progress) *[]string { return &v.Chosen }),
)

var findingFields = tupleOf(4,
	elementOf(asWord, func(v *inspect.Finding) *string { return &v.ID }),
	elementOf(asString[inspect.Severity](asWord), func(v *inspect.Finding) *inspect.Severity { return &v.Severity }),
	elementOf(asWord, func(v *inspect.Finding) *string { return &v.Text }),
	elementOf(asWord, func(v *inspect.Finding) *string { return &v.Advice }),
	elementOf(via(asTime, evidence.Moment.Time, evidence.MomentOf), func(v *inspect.Finding) *evidence.Moment {
		return &v.At
	}),
	elementOf(asDuration, func(v *inspect.Finding) *time.Duration { return &v.Threshold }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.Growing }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.Restart }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.DataLoss }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.PossibleLoss }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.Unconfirmed }),
	elementOf(asText, func(v *inspect.Finding) *string { return &v.Undated }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.RenewalsStopped }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.SecondHolder }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.Stray }),
	elementOf(asBool, func(v *inspect.Finding) *bool { return &v.Excused }),
	elementOf(via(asTime, evidence.Moment.Time, evidence.MomentOf), func(v *inspect.Finding) *evidence.Moment {
		return &v.ReportedSince
	}),
)

var nodeFindingFields = tupleOf(2,
	elementOf(asFinding, func(v *inspect.NodeFinding) *inspect.Finding { return &v.Finding }),
	elementOf(asWords, func(v *inspect.NodeFinding) *[]string { return &v.Nodes }),
)

var reasonFields = tupleOf(1,
	elementOf(asNumber[inspect.Cause](), func(v *inspect.Reason) *inspect.Cause { return &v.Cause }),
	elementOf(asText, func(v *inspect.Reason) *string { return &v.FromToken }),
	elementOf(asText, func(v *inspect.Reason) *string { return &v.From }),
	elementOf(asDuration, func(v *inspect.Reason) *time.Duration { return &v.Unseen }),
	elementOf(asText, func(v *inspect.Reason) *string { return &v.Note }),
	elementOf(asText, func(v *inspect.Reason) *string { return &v.Operator }),
	elementOf(asTexts, func(v *inspect.Reason) *[]string { return &v.LostOn }),
	elementOf(failoverFields.optional(), func(v *inspect.Reason) **inspect.Failover { return &v.Failover }),
	elementOf(asText, func(v *inspect.Reason) *string { return &v.Comparison }),
)

var failoverFields = tupleOf(2,
	elementOf(asText, func(v *inspect.Failover) *string { return &v.From }),
	elementOf(asText, func(v *inspect.Failover) *string { return &v.To }),
)

var ownerFields = tupleOf(6,
	elementOf(asText, func(v *inspect.Owner) *string { return &v.Token }),
	elementOf(asWord, func(v *inspect.Owner) *string { return &v.Name }),
	elementOf(asWord, func(v *inspect.Owner) *string { return &v.Host }),
	elementOf(asInt, func(v *inspect.Owner) *int { return &v.PID }),
	elementOf(asInt, func(v *inspect.Owner) *int { return &v.Count }),
	elementOf(asBit, func(v *inspect.Owner) *bool { return &v.Holds }),
	elementOf(asTime, func(v *inspect.Owner) *time.Time { return &v.Since }),
	elementOf(asTime, func(v *inspect.Owner) *time.Time { return &v.Until }),
	elementOf(asText, func(v *inspect.Owner) *string { return &v.Thread }),
	elementOf(asWord, func(v *inspect.Owner) *string { return &v.Mode }),
)

var voteFields = tupleOf(4,
	elementOf(asInt, func(v *inspect.Votes) *int { return &v.Need }),
	elementOf(asInt, func(v *inspect.Votes) *int { return &v.Agree }),
	elementOf(asInt, func(v *inspect.Votes) *int { return &v.Of }),
	elementOf(asInt, func(v *inspect.Votes) *int { return &v.Unreachable }),
)

var companionFields = tupleOf(1,
	elementOf(asText, func(v *inspect.Companion) *string { return &v.Key }),
	elementOf(asText, func(v *inspect.Companion) *string { return &v.Of }),
	elementOf(asString[dialect.Role](asWord), func(v *inspect.Companion) *dialect.Role { return &v.Role }),
	elementOf(asWord, func(v *inspect.Companion) *string { return &v.Type }),
)

var waiterFields = tupleOf(1,
	elementOf(asText, func(v *dialect.Waiter) *string { return &v.Token }),
	elementOf(asWord, func(v *dialect.Waiter) *string { return &v.Owner }),
	elementOf(asTime, func(v *dialect.Waiter) *time.Time { return &v.Since }),
	elementOf(asTime, func(v *dialect.Waiter) *time.Time { return &v.Until }),
)

var statsFields = tupleOf(1,
	elementOf(asInt, func(v *inspect.Stats) *int { return &v.Holds }),
	elementOf(asDuration, func(v *inspect.Stats) *time.Duration { return &v.Total }),
	elementOf(asDuration, func(v *inspect.Stats) *time.Duration { return &v.Longest }),
	elementOf(asInt, func(v *inspect.Stats) *int { return &v.Waits }),
	elementOf(asDuration, func(v *inspect.Stats) *time.Duration { return &v.WaitTotal }),
	elementOf(asDuration, func(v *inspect.Stats) *time.Duration { return &v.LongestWait }),
)

var traceResultFields = tupleOf(1,
	elementOf(asTime, func(v *inspect.TraceResult) *time.Time { return &v.At }),
	elementOf(asDuration, func(v *inspect.TraceResult) *time.Duration { return &v.For }),
	elementOf(asInt, func(v *inspect.TraceResult) *int { return &v.Acquisitions }),
	elementOf(asInt, func(v *inspect.TraceResult) *int { return &v.FailedAttempts }),
	elementOf(asBool, func(v *inspect.TraceResult) *bool { return &v.Counted }),
	elementOf(clientFields.list(), func(v *inspect.TraceResult) *[]inspect.TracedClient { return &v.Holders }),
	elementOf(clientFields.list(), func(v *inspect.TraceResult) *[]inspect.TracedClient { return &v.Waiters }),
	elementOf(asBool, func(v *inspect.TraceResult) *bool { return &v.Continuous }),
	elementOf(asDuration, func(v *inspect.TraceResult) *time.Duration { return &v.Wait }),
)

var clientFields = tupleOf(1,
	elementOf(asText, func(v *inspect.TracedClient) *string { return &v.Addr }),
	elementOf(asTime, func(v *inspect.TracedClient) *time.Time { return &v.At }),
	elementOf(asBool, func(v *inspect.TracedClient) *bool { return &v.Certain }),
	elementOf(asBool, func(v *inspect.TracedClient) *bool { return &v.Closed }),
	elementOf(asInt, func(v *inspect.TracedClient) *int { return &v.Count }),
	elementOf(asText, func(v *inspect.TracedClient) *string { return &v.Token }),
	elementOf(asText, func(v *inspect.TracedClient) *string { return &v.User }),
	elementOf(asText, func(v *inspect.TracedClient) *string { return &v.Name }),
	elementOf(asText, func(v *inspect.TracedClient) *string { return &v.Library }),
	elementOf(asBool, func(v *inspect.TracedClient) *bool { return &v.Unchecked }),
)

var kindFields = tupleOf(8,
	elementOf(asWord, func(v *kind) *string { return &v.lib }),
	elementOf(asWord, func(v *kind) *string { return &v.kind }),
	elementOf(asWord, func(v *kind) *string { return &v.typ }),
	elementOf(asList(asWord), func(v *kind) *[]string { return &v.candidates }),
	elementOf(asNumber[dialect.Confidence](), func(v *kind) *dialect.Confidence { return &v.confidence }),
	bitsOf(func(v *kind) []*bool {
		h := &v.habits
		return []*bool{
			&v.shared, &v.anonymous, &h.Endless, &h.Recreates, &h.Careless, &h.Enqueued, &h.Lingers, &h.Session,
		}
	}),
	elementOf(asDuration, func(v *kind) *time.Duration { return &v.habits.Renews }),
	elementOf(asWord, func(v *kind) *string { return &v.habits.Consequence }),
	elementOf(asNumber[dialect.Store](), func(v *kind) *dialect.Store { return &v.habits.Store }),
)
