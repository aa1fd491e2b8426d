package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
)

type errorReply string

func (e errorReply) Error() string { return string(e) }
func (errorReply) RedisError()     {}

func TestOnlyTheNewErrorsOfOtherClientsCount(t *testing.T) {
	totals := func(evals int, codes ...string) errorTotals {
		info := "# Errorstats\r\n"
		for _, code := range codes {
			info += "errorstat_" + strings.Replace(code, "=", ":count=", 1) + "\r\n"
		}
		const stats = "cmdstat_eval:calls=0,rejected_calls=%d,failed_calls=1\r\ncmdstat_lpush:calls=9,failed_calls=%[1]d\r\n"
		all, known := readErrorTotals(info, fmt.Sprintf(stats, evals))
		if !known {
			t.Fatal(info)
		}
		return all
	}
	for name, c := range map[string]struct {
		runID string
		now   errorTotals
		own   []string // commands that were denied
		want  string
	}{
		"no change":           {"a", totals(5, "NOPERM=7"), nil, "<nil>"},
		"denied releases":     {"a", totals(8, "NOPERM=10"), nil, "&{map[EVAL:3] map[NOPERM:3]}"},
		"other commands":      {"a", totals(5, "NOPERM=7", "WRONGTYPE=4"), nil, "<nil>"},
		"only its own":        {"a", totals(6, "NOPERM=9"), []string{"eval", "config"}, "<nil>"},
		"beside its own":      {"a", totals(6, "NOPERM=9", "OOM=1"), []string{"pttl", "pttl"}, "&{map[EVAL:1] map[OOM:1]}"},
		"a new connection":    {"a", totals(6, "NOPERM=8", "ERR=2"), nil, "&{map[EVAL:1] map[NOPERM:1]}"},
		"a script that fails": {"a", totals(7, "NOPERM=7", "ERR=2"), nil, "&{map[EVAL:2] map[ERR:2]}"},
		"another server":      {"b", totals(50, "NOPERM=70"), nil, "<nil>"},
		"a reset":             {"a", totals(6, "NOPERM=6"), nil, "<nil>"},
	} {
		var log errorLog
		log.update("a", totals(5, "NOPERM=7"))
		for _, command := range c.own {
			cmd := redis.NewCmd(t.Context(), command)
			cmd.SetErr(errorReply("NOPERM this user has no permissions"))
			log.countOwn([]redis.Cmder{cmd})
		}
		got := fmt.Sprint(log.update(c.runID, c.now))
		if got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}
