package who

import (
	"slices"
	"strings"

	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// pipelinedReads are the commands of dlock's polls, as MONITOR writes them.
var pipelinedReads = []string{`"pttl"`, `"object"`, `"memory"`, `"getrange"`, `"PUBSUB"`}

// discount returns the bytes of a sample that are not charged to the budget: two thirds of those of dlock's own
// polling. Those reads are pipelined, so MONITOR costs the server a third of what it does for single commands.
func discount(output string, clients map[string]Client) (bytes int64) {
	for line := range strings.Lines(output) {
		if isOwnPoll(line, clients) {
			bytes += int64(len(line))
		}
	}
	return bytes * 2 / 3
}

// isOwnPoll reports whether a line such as `+1.5 [0 10.0.0.1:5000] "pttl" "k"` is a read of dlock's polling.
func isOwnPoll(line string, clients map[string]Client) bool {
	head, command, _ := strings.Cut(line, "] ")
	addr := head[strings.LastIndexByte(head, ' ')+1:]
	isRead := slices.ContainsFunc(pipelinedReads, func(name string) bool { return strings.HasPrefix(command, name) })
	return isRead && clients[addr].Name == node.ClientName
}

// dlockConnections returns whether the server lists an address as dlock's. It is nil if no connection has dlock's name,
// as behind a proxy or without the permission to set it.
func (s *server) dlockConnections() func(addr string) evidence.Maybe[bool] {
	for _, c := range s.clients {
		if c.Name == node.ClientName {
			return s.isDlock
		}
	}
	return nil
}

func (s *server) isDlock(addr string) evidence.Maybe[bool] {
	c, isListed := s.clients[addr]
	return evidence.Maybe[bool]{Value: c.Name == node.ClientName, Known: isListed}
}

// EstimateCommands returns about how many commands per second continuous samples add to those of a Watch, on a
// server with so many locks. A server that is too busy for continuous samples gets fewer.
func EstimateCommands(locks int) float64 {
	const (
		perSample     = 7 // see [node.Sampler]
		clockReadings = 2 // around each reading of TTLs
	)
	samples := 1 / sampleTime.Seconds()
	if locks == 0 {
		return perSample * samples
	}
	// Each evaluation lists the clients. A lock in use is read more often than this.
	return (perSample+1)*samples + float64(clockReadings+min(locks, maxActive))/expiryAge.Seconds()
}
