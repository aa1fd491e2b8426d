package diagnosis

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

// sending takes counts such as "a 9 GET; b 1 DEL script".
func sending(counts string) func(*Run) {
	return func(r *Run) {
		for one := range strings.SplitSeq(counts, ";") {
			fields := strings.Fields(one)
			n, _ := strconv.Atoi(fields[1])
			command := trace.Command{Host: fields[0], Name: fields[2], Scripted: len(fields) > 3}
			r.Commands = append(r.Commands, trace.CommandCount{Command: command, Count: n})
		}
	}
}

func traceHolder(l *inspect.Lock, addr string) {
	holder := inspect.TracedClient{Addr: addr, Token: diagnosistest.Token, Certain: true}
	l.TraceResult = &inspect.TraceResult{At: now, For: 14 * time.Second, Holders: []inspect.TracedClient{holder}}
}

func TestHostsThatPollArePossibleWaiters(t *testing.T) {
	for commands, mayWait := range map[string]bool{
		"a 28 EXISTS; a 28 WATCH":   true,
		"a 5 GET":                   true,
		"a 5 GETSET; a 5 EXPIRE":    true,
		"a 9 GET; b 9 PEXPIRE":      true,
		"holder 9 EXISTS":           true,
		"holder 9 GET":              false,
		"a 1 GET":                   false,
		"a 9 GET script":            false,
		"a 9 GET; a 8 PEXPIRE":      false,
		"a 9 GET; a 9 SET; a 8 DEL": false,
		"a 9 INCR; a 8 DEL":         false,
	} {
		t.Run(commands, func(t *testing.T) {
			s := diagnosistest.New()
			traceHolder(s.Add("lock:a", assessment{Demand: unwanted}), "holder:5000")
			survey := surveyOf(s, 14*time.Second, asking("lock:a"), sending(commands))
			answer := fmt.Sprint(survey.writer().Explain(*survey.Asked))
			if mayWait {
				wantIn(t, answer, "clients may be waiting", "possibly (1 host keeps polling", "!none seen")
			} else {
				wantIn(t, answer, "no client was seen to wait", "none seen")
			}
		})
	}
}
