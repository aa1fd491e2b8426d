package judge

// failover finds that a server can lose locks to a fail-over, and that there was one.
// Both are of low severity: every healthy Sentinel or Cluster has replicas, and a server
// tells of its promotion for months, without a date.
func (d DeploymentFacts) failover(s ServerFacts, one addOne) {
	f := s.Facts
	if f.Role != "master" {
		return
	}
	if f.Promoted {
		one("promoted", Low, "was a replica and was promoted to primary at an unknown time: a client that acquired a lock from the old primary just before may think it still holds it, alongside a new holder.",
			"Find the time in the server's log, and check the work done under locks at that time. If all of it has finished, no action is needed.")
	}
	if f.Replicas.Value > 0 {
		one("has-replicas", Low, "is a primary with asynchronous replicas: a failover before a lock is replicated loses it, and a second client can acquire it.",
			"If two holders would cause harm, check fencing tokens in your storage. WAIT after acquiring a lock reduces the risk but does not remove it.")
	}
}
