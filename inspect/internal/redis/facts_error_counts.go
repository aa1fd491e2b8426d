package redis

import (
	"errors"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// MONITOR does not show a command that the server rejects, so only INFO can show that a release was denied. INFO counts
// errors by command and by error code, but does not say which command had which code.

// maxErrorCodes is how many different error codes a server counts at most.
const maxErrorCodes = 128

// unlockingCommands can release or renew a lock.
var unlockingCommands = []string{
	"EVAL", "EVALSHA", "FCALL", "EXEC", "DEL", "UNLINK", "GETDEL", "DELEX", "DELIFEQ", "EXPIRE", "PEXPIRE",
}

// countsByName counts errors by their command or by their code. A nil map is empty.
type countsByName map[string]int64

func (c *countsByName) add(name string, n int64) {
	_, isListed := (*c)[name]
	if n <= 0 || !isListed && len(*c) >= maxErrorCodes {
		return
	}
	if *c == nil {
		*c = make(countsByName)
	}
	(*c)[name] += n
}

// beyond returns, for each name, the count in c minus the counts in all of others. Only results above zero are kept.
func (c countsByName) beyond(others ...countsByName) (rest countsByName) {
	for name, n := range c {
		for _, other := range others {
			n = max(0, n-other[name])
		}
		rest.add(name, n)
	}
	return rest
}

// errorTotals is [evidence.ErrorCounts] since a server's start, or of one client.
type errorTotals struct{ byCommand, byCode countsByName }

// readErrorTotals parses the replies to INFO and INFO commandstats. It reports false if either lacks its counts.
func readErrorTotals(info, commandStats string) (totals errorTotals, known bool) {
	for name, value := range node.InfoFields(info) {
		code, isCount := strings.CutPrefix(name, "errorstat_")
		if isCount {
			totals.byCode.add(code, countIn(value, "count").Value)
		}
	}
	for name, value := range node.InfoFields(commandStats) {
		command := strings.ToUpper(strings.TrimPrefix(name, "cmdstat_"))
		if slices.Contains(unlockingCommands, command) {
			totals.byCommand.add(command, countIn(value, "rejected_calls").Value+countIn(value, "failed_calls").Value)
		}
	}
	return totals, strings.Contains(info, "# Errorstats") && strings.Contains(commandStats, "cmdstat_")
}

// errorLog separates the errors that a server has sent to other clients from those that it has sent to dlock.
type errorLog struct {
	// runID and first are the server's run ID and error totals at the first reading of INFO, from which errors are
	// counted. own has the errors that dlock's own commands have got since that reading.
	runID      string
	first, own errorTotals
}

// countOwn adds the error replies of one round trip to dlock's own errors.
func (e *errorLog) countOwn(cmds []redis.Cmder) {
	for _, cmd := range cmds {
		reply, isReply := errors.AsType[redis.Error](cmd.Err())
		if !isReply || nilReply(reply) {
			continue
		}
		code, _, _ := strings.Cut(reply.Error(), " ")
		e.own.byCode.add(code, 1)
		e.own.byCommand.add(strings.ToUpper(cmd.Name()), 1)
	}
}

// update returns the errors of other clients since the first reading, or nil if there are none. After a restart or a
// reset of the statistics, the totals in now become the first reading.
func (e *errorLog) update(runID string, now errorTotals) *evidence.ErrorCounts {
	wasReset := len(e.first.byCode.beyond(now.byCode)) > 0
	if runID != e.runID || wasReset {
		// At the very first reading, own is not cleared. The errors in it came after INFO in the same round trip, so
		// they are not part of now, and must still be subtracted later.
		if e.runID != "" {
			e.own = errorTotals{}
		}
		e.runID = runID
		e.first = now
		return nil
	}
	byCommand := now.byCommand.beyond(e.first.byCommand, e.own.byCommand)
	byCode := now.byCode.beyond(e.first.byCode, e.own.byCode)
	// An older server replies ERR to some commands with which dlock sets up each connection, and countOwn does not see
	// those replies. So ERR is dropped if the other error codes suffice to explain all failed commands.
	if byCode.sum()-byCode["ERR"] >= byCommand.sum() {
		delete(byCode, "ERR")
	}
	if len(byCommand) == 0 {
		return nil
	}
	return &evidence.ErrorCounts{ByCommand: byCommand, ByCode: byCode}
}

func (c countsByName) sum() (all int64) {
	for _, n := range c {
		all += n
	}
	return all
}

// errorsOfOthers is [errorLog.update] for the replies to INFO and INFO commandstats.
func (srv *server) errorsOfOthers(runID, info string, commandStats *redis.Cmd) *evidence.ErrorCounts {
	stats, _ := commandStats.Val().(string)
	totals, known := readErrorTotals(info, stats)
	if !known || runID == "" {
		return nil
	}
	srv.mu.Lock()
	defer srv.mu.Unlock()
	return srv.errors.update(runID, totals)
}
