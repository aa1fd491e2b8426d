package redis

import (
	"cmp"
	"strconv"
	"time"

	"dlock/lockcore/node"
)

// cpuReading is the processor time that a server had used at a time on its own clock. The zero value is no reading.
type cpuReading struct {
	at      time.Time
	seconds float64
}

// readCPU parses the reply to INFO cpu. It prefers the main thread, which runs all commands. With I/O threads, Valkey's
// main thread spins while it has no work, so only its active time shows the load.
func readCPU(info string, at time.Time) cpuReading {
	var process, mainThread, active float64
	for name, value := range node.InfoFields(info) {
		seconds, _ := strconv.ParseFloat(value, 64)
		switch name {
		case "used_cpu_sys", "used_cpu_user":
			process += seconds
		case "used_cpu_sys_main_thread", "used_cpu_user_main_thread":
			mainThread += seconds
		case "used_active_time_main_thread":
			active = seconds
		}
	}
	return cpuReading{at: at, seconds: cmp.Or(active, mainThread, process)}
}

// isSaturatedSince reports whether the server had almost no idle time after an earlier reading.
func (c cpuReading) isSaturatedSince(earlier cpuReading) bool {
	const busyShare = 0.85
	return earlier.seconds > 0 && c.seconds-earlier.seconds > busyShare*c.at.Sub(earlier.at).Seconds()
}
