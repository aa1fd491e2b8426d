package main

// labels are the headings that the tables show for metrics and targets whose names
// are fixed by the JSON output.
var labels = map[string]string{
	"cycles":              "ops/s",
	"slowest slice":       "min ops/s",
	"fastest slice":       "max ops/s",
	"cycle p50":           "total p50",
	"cycle p99":           "total p99",
	"gap p50":             "handoff p50",
	"gap p99":             "handoff p99",
	"gap max":             "handoff max",
	"gaps":                "handoffs",
	"grants":              "ops/s",
	"luckiest/unluckiest": "max/min per client",
	"renewals":            "renewals/s",
	"commands, all nodes": "commands/s, all nodes",
	"beside p50":          "other lock p50",
	"beside p99":          "other lock p99",
	"beside max":          "other lock max",
	"taken in":            "acquire all",
	"released in":         "release all",

	"parallel: rate against redislock":             "parallel: ops/s vs redislock",
	"parallel: rate against redsync":               "parallel: ops/s vs redsync",
	"serial: p50 against redislock":                "serial: p50 vs redislock",
	"hand-off: p50 against redsync":                "handoff: p50 vs redsync",
	"10 ms away: acquire p50":                      "remote: acquire p50",
	"10 ms away: release p50":                      "remote: release p50",
	"10 ms away: hand-off p50":                     "remote-handoff: p50",
	"10 ms away: hand-off p99":                     "remote-handoff: p99",
	"one node hung: acquire p99":                   "hung: acquire p99",
	"one node hung: release p99":                   "hung: release p99",
	"few waiters: commands per grant and node":     "waiters: commands per acquisition and node",
	"many waiters: commands per grant and node":    "crowd: commands per acquisition and node",
	"few waiters: luckiest over unluckiest client": "waiters: max/min acquisitions per client",
}

func label(name string) string {
	if l, ok := labels[name]; ok {
		return l
	}
	return name
}
