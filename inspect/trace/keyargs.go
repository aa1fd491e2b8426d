package trace

import (
	"iter"
	"slices"
)

// keyStep says which of a command's arguments are keys that it may change or read as a lock:
// each nth, only the first if it is -1, and none if it is 0.
func keyStep(name string) int {
	switch name {
	case "del", "unlink", "rename", "renamenx", "copy":
		return 1
	case "mset", "msetnx", "msetex":
		return 2
	case "get", "set", "setnx", "setex", "psetex", "expire", "pexpire", "expireat", "pexpireat", "delex", "delifeq",
		"incr", "incrby", "incrbyfloat", "decr", "decrby", "append", "getset", "getdel", "getex", "setrange",
		"persist", "move", "restore", "restore-asking", "hdel", "zrem", "hexists", "hsetnx":
		return -1
	}
	return 0
}

// keysOf yields each key among a command's arguments, with the arguments that follow it. step is as of [keyStep].
// For MSETEX those are the key's value and the options, as for SET.
func keysOf(name string, step int, args []string) iter.Seq2[string, []string] {
	return func(yield func(string, []string) bool) {
		args, options := withoutCount(name, args)
		for i := 0; 0 <= i && i < len(args); i += step {
			rest := args[i+1:]
			if name == "msetex" {
				rest = slices.Concat(rest[:min(1, len(rest))], options)
			}
			if !yield(args[i], rest) {
				return
			}
		}
	}
}

// withoutCount separates the keys and values of MSETEX from the count before them and the options after them.
// Other commands have neither.
func withoutCount(name string, args []string) (pairs, options []string) {
	if name != "msetex" || len(args) == 0 {
		return args, nil
	}
	count, _ := parseNumber(args[0])
	end := 1 + min(2*max(0, count), int64(len(args)-1))
	return args[1:end], args[end:]
}

// keysOfCall returns the keys among the arguments of EVAL or a command like it.
func keysOfCall(args []string) []string {
	if len(args) < 2 {
		return nil
	}
	count, _ := parseNumber(args[1])
	return args[2 : 2+min(max(0, count), int64(len(args)-2))]
}
