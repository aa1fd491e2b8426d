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
func (s *singleServer) provesLossless(seen sighting) bool {
	if infoField(seen.info, "connected_slaves") == "0" {
		return false
	}

	isProof := func(info string) bool {
		same := func(field string) bool { return infoField(info, field) == infoField(seen.info, field) }
		isOldPrimary := isReplica(info) && infoField(info, "run_id") == seen.marker.Run
		return isOldPrimary && same("master_replid") && same("master_replid2") && same("second_repl_offset")
	}
	watch := &s.watch
	return isProof(watch.lastReplicaInfo()) ||
		isProof(watch.presentInfo()) ||
		isProof(s.voter().FormerPrimaryInfo(context.Background(), seen.marker.Run))
}
