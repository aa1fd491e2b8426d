package who

import (
	"maps"
	"math"
	"strconv"
	"time"

	"dlock/lockcore/node"
)

const (
	// Less extra CPU time during a stall does not show by itself that MONITOR was the cause.
	stallCPU = 500 * time.Millisecond
	// Over a longer time, such as a laptop's sleep, a server's counters say nothing about one sample.
	longestStall = 2 * time.Minute
	// Escaping a megabyte slowly enough for a stall takes more CPU time than this, and storing one takes less.
	leastEscapeTime = 15 * time.Millisecond
	// A server that runs no commands uses less than this share of a core.
	idleCPU = 0.01
	// A higher mean may be due to the first part of a large command.
	mostInputPerCommand = 4 << 10
)

// serverInfo has the fields of a reply to INFO.
type serverInfo map[string]string

func parseInfo(text string) serverInfo { return maps.Collect(node.InfoFields(text)) }

// number reads the first of the fields that the server has, or returns 0.
func (info serverInfo) number(names ...string) float64 {
	for _, name := range names {
		if n, err := strconv.ParseFloat(info[name], 64); err == nil {
			return n
		}
	}
	return 0
}

func (info serverInfo) hasNumber(name string) bool {
	_, err := strconv.ParseFloat(info[name], 64)
	return err == nil
}

// missingField returns a field that the guards need and the server lacks, or "".
func (info serverInfo) missingField() string {
	for _, name := range []string{
		"maxmemory", "used_memory", "client_recent_max_input_buffer", "instantaneous_input_kbps",
		"used_cpu_sys", "used_cpu_user",
	} {
		if !info.hasNumber(name) && !info.hasNumber(name+"_main_thread") {
			return name
		}
	}
	return ""
}

// hidesLoad reports whether the server is a Valkey with I/O threads, whose main thread spins while it waits for work.
// Newer versions report the rest.
func (info serverInfo) hidesLoad() bool {
	hasIOThreads := info["valkey_version"] != "" && info["io_threads_active"] == "1"
	return hasIOThreads && !info.hasNumber("used_active_time_main_thread")
}

// eventLoopTime is the seconds for which the server has worked, or 0 before Redis 7.2. Unlike CPU time, it includes
// the time in which a CPU limit or a busy host kept the server from running.
func (info serverInfo) eventLoopTime() float64 {
	if info["aof_enabled"] == "1" { // the loop may wait for fsync, which MONITOR does not prolong
		return info.number("eventloop_duration_cmd_sum") / 1e6
	}
	return info.number("eventloop_duration_sum") / 1e6
}

// usage is a server's counters at one time.
type usage struct {
	at     time.Time
	runID  string
	micros float64 // the server's clock, or 0
	// cpu and loop are seconds of CPU time and of [serverInfo.eventLoopTime].
	cpu, loop float64
	// cpuRate is the share of a core that the server has used since the previous check.
	cpuRate float64
	// received is the total input in bytes, and inputRate that of the last second.
	received, inputRate float64
	// commands is the total that the server has run.
	commands float64
	// cpuPerCommand and inputPerCommand are the means since the previous check, or 0.
	cpuPerCommand, inputPerCommand float64
}

func (info serverInfo) usage() usage {
	// Only Linux reports the main thread's share.
	system := info.number("used_cpu_sys_main_thread", "used_cpu_sys")
	user := info.number("used_cpu_user_main_thread", "used_cpu_user")
	u := usage{
		at:        time.Now(),
		runID:     info["run_id"],
		micros:    info.number("server_time_usec"),
		cpu:       system + user,
		loop:      info.eventLoopTime(),
		received:  info.number("total_net_input_bytes"),
		commands:  info.number("total_commands_processed"),
		inputRate: max(0, 1024*info.number("instantaneous_input_kbps")),
	}
	if info.hasNumber("used_active_time_main_thread") {
		u.cpu = info.number("used_active_time_main_thread")
		u.loop = u.cpu
	}
	return u
}

// monitorRate is the bytes per second that MONITOR would send. A line is about twice as long as its command.
func (u usage) monitorRate() float64 { return 2 * u.inputRate }

// since prefers the server's clock: a link delays replies unevenly, and this process's clock stops during a sleep.
// The counters of another process, as before a failover, count as too old for any comparison.
func (u usage) since(before usage) time.Duration {
	if before.runID != "" && u.runID != before.runID {
		return math.MaxInt64
	}
	if before.micros > 0 && u.micros > before.micros {
		return time.Duration(u.micros-before.micros) * time.Microsecond
	}
	return u.at.Sub(before.at)
}

// withRatesSince adds the means since an earlier check.
func (u usage) withRatesSince(before usage) usage {
	cpu := max(0, u.cpu-before.cpu)
	u.cpuRate = cpu / u.since(before).Seconds()
	commands := u.commands - before.commands
	if commands > 0 {
		u.cpuPerCommand = cpu / commands
		u.inputPerCommand = max(0, u.received-before.received) / commands
	}
	return u
}

// showsBlocking reports whether a stall was the server's own work, and not a pause of its link or host.
func (u usage) showsBlocking(before usage) bool {
	return u.showsExtraLoad(before) || u.showsEscaping(before)
}

// showsEscaping reports whether the server has received a large command's worth of input, and used the CPU time to
// escape it, beyond twice what its number of commands explains. On an overloaded host the same work takes many
// times as long, so that it need not raise any rate per second.
func (u usage) showsEscaping(before usage) bool {
	elapsed := u.since(before)
	commands := u.commands - before.commands
	wasReset := commands < 0 // by a restart, a failover or CONFIG RESETSTAT
	if elapsed >= longestStall || before.inputPerCommand == 0 || wasReset {
		return false
	}
	// The last check may have seen a pipeline of small commands, beside which the usual ones look large and slow.
	usualInput := max(before.inputPerCommand, before.received/max(1, before.commands))
	extraInput := u.received - before.received - 2*commands*min(usualInput, mostInputPerCommand)
	extraCPU := u.cpu - before.cpu - 2*commands*before.cpuPerCommand - idleCPU*elapsed.Seconds()
	megabytes := extraInput / (1 << 20)
	return extraInput > maxCommand && extraCPU >= megabytes*leastEscapeTime.Seconds()
}

// showsExtraLoad reports whether the server has worked much more than its earlier rate explains.
func (u usage) showsExtraLoad(before usage) bool {
	elapsed := u.since(before)
	extra := u.cpu - before.cpu - before.cpuRate*elapsed.Seconds()
	return elapsed < longestStall && extra >= max(stallCPU, elapsed/4).Seconds()
}

// showsLargeInput reports whether the server has received a large command's worth more than twice its earlier
// rate explains. A restart resets the count.
func (u usage) showsLargeInput(before usage) bool {
	elapsed := u.since(before)
	extra := u.received - before.received - 2*before.inputRate*elapsed.Seconds()
	return elapsed < longestStall && extra > maxCommand
}
