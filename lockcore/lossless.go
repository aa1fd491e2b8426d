package lockcore

import "context"

// Only the old primary can prove that a failover has lost nothing: it is a replica of the new one, and
// their histories part at the same offset. With more writes, it would have needed a full resynchronization,
// which clears that offset.
//
// The new primary names its replicas, but any client that may replicate can announce an address there. So the
// login goes to no such address. The proof comes from the connection of the serverWatch, which a failover
// leaves on the old primary, or from the server that the sentinels know by the old primary's run ID.

// provesLossless reports whether the server has all writes of the run that its marker names.
func (l *Locker) provesLossless(s sighting) bool {
	if infoField(s.info, "connected_slaves") == "0" {
		return false
	}

	isProof := func(info string) bool {
		same := func(field string) bool { return infoField(info, field) == infoField(s.info, field) }
		isOldPrimary := isReplica(info) && infoField(info, "run_id") == s.marker.Run
		return isOldPrimary && same("master_replid") && same("master_replid2") && same("second_repl_offset")
	}
	watch := &l.single.watch
	return isProof(watch.lastReplicaInfo()) ||
		isProof(watch.presentInfo()) ||
		isProof(l.voters[0].FormerPrimaryInfo(context.Background(), s.marker.Run))
}
