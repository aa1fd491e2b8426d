package clocktest

import "dlock/inspect/internal/lfu"

// RuleOutLFU makes a release take no idle time for the leftover of an LFU policy, or ends that. Whether a true one looks
// like that depends on the date, which a test with a real server cannot choose. It affects the whole process.
func RuleOutLFU(isRuledOut bool) { lfu.IsRuledOut.Store(isRuledOut) }
