package lockcore

// A demoted primary rejects the check-in with READONLY, but runs the scripts behind it that only read. Barring the
// node for those would cost its vote after a planned failover. The rejection does not prove that they have only read,
// since the server may have been promoted in the middle of the pipeline. So their replies must show it.

// rejectHarmless gives the error of a replica's check-in to the batches that have left nothing to distrust.
// Their replies then do not count, and the primary is queried instead.
func (g *restartGuard) rejectHarmless(batches []*scriptBatch, rejection error) {
	for _, b := range batches {
		if b.cmd.Err() == nil && g.areHarmless(b) {
			b.cmd.SetErr(rejection)
		}
	}
}

func (g *restartGuard) areHarmless(b *scriptBatch) bool {
	for i, c := range b.calls {
		reply, ok := b.reply(i)
		if !ok || !g.isHarmless(c, reply) {
			return false
		}
	}
	return true
}

// isHarmless reports whether a reply shows that the call has stored nothing that this Locker could count as a vote.
// A script that is not listed is distrusted.
func (g *restartGuard) isHarmless(c *call, reply string) bool {
	switch c.script {
	case holderScript, holdsScript, markerScript, leftoverScript, clockScript, subscribedStep.script:
		return true
	case longScript, overScript, discardScript: // They store no entry, and can be repeated.
		return true
	case restoreScript:
		return reply == "0" || reply == "-1"
	case admitScript:
		r := replyReader{rest: reply}
		isAdmitted := r.int() == 0
		return r.err == nil && !isAdmitted
	case retireScript, raiseScript, birthScript, claimScript, reclaimScript, settleScript:
		return reply == "0"
	case extendScript, warilyExtend, lengthenScript, attachScript:
		r := replyReader{rest: reply}
		got := standing(r.int())
		return r.err == nil && got != isOurs && got != isBack
	case acquireScript:
		got := c.vote(reply)
		if got.err != nil || got.verdict == granted {
			return false
		}
		// A refusal may have queued the caller, or handed the lock to another of our waiters.
		mayHandOver := c.window != 0 || g.locker.handovers.isRegistered(got.found)
		return got.verdict != refused || !mayHandOver
	}
	return false
}
