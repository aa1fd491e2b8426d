package harness

import (
	"bytes"
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// LastEntryRelease returns the JSON answer about a key, and its last release without --hold, which a stall can misdate.
func (s *Site) LastEntryRelease(key string, options ...string) (e Result, args []string) {
	s.T.Helper()
	e = s.Run(append([]string{"why", key, "--for", "1s", "-o", "json"}, options...)...)
	tokens := regexp.MustCompile(`entry:[\w:]+`).FindAllString(e.Out, -1)
	if len(tokens) == 0 {
		s.T.Fatal(e.Out, e.Err)
	}
	return e, []string{"release", key, "--token", tokens[len(tokens)-1]}
}

// LongestStall runs do, and returns the longest time in which this process got no reply from a server meanwhile.
func LongestStall(ctx context.Context, server *redis.Client, do func()) time.Duration {
	pinging, stop := context.WithCancel(ctx)
	defer stop()
	result := make(chan time.Duration, 1)
	last := time.Now()
	go func() {
		var longest time.Duration
		for range time.Tick(10 * time.Millisecond) {
			server.Ping(ctx)
			longest = max(longest, time.Since(last))
			last = time.Now()
			if pinging.Err() != nil {
				break
			}
		}
		result <- longest
	}()
	do()
	stop()
	return <-result
}

// withoutReadDelay corrects a printed --hold that a slow read has shifted, since the release would refuse it.
// The test fails if the shift is more than a read of that length explains.
func (s *Site) withoutReadDelay(answer, key string, longestRead time.Duration) string {
	const rounding = 510 * time.Millisecond
	hold := regexp.MustCompile(`expires:(\S+?Z)`).FindStringSubmatch(answer)
	if hold == nil {
		return answer
	}
	expiry := s.ExpiryOf(key)
	printed, err := time.Parse(time.RFC3339, hold[1])
	if err != nil || printed.Sub(expiry).Abs() > rounding+longestRead {
		s.T.Fatalf("the key expires at %v:\n%s", expiry, answer)
	}
	return strings.ReplaceAll(answer, hold[1], expiry.UTC().Round(time.Second).Format(time.RFC3339))
}

// WhyStored returns the answer about a key in an unknown format, and the arguments of its releases. A key without a
// sign of a lock needs --entry among the arguments.
func (s *Site) WhyStored(args ...string) (e Result, releases [][]string) {
	s.T.Helper()
	earliestRead := time.Now().Add(time.Second) // the key is read after the observation
	e = RunAwaiting(s.T, s.Env(), slices.Concat([]string{"why", "--for", "1s"}, args), ScanFinished)
	e.Out = s.withoutReadDelay(e.Out, args[0], time.Since(earliestRead))
	WantOnEitherStream(s.T, e, "cannot tell whether it is a lock or data", "!dlock get")
	for _, command := range s.commandsIn(e.Out) {
		if strings.HasPrefix(command, "dlock release ") {
			releases = append(releases, strings.Fields(strings.ReplaceAll(command, "'", ""))[1:])
		}
	}
	return e, releases
}

// commandsIn returns those of the first verdict of an answer in JSON, or the indented lines of a text.
func (s *Site) commandsIn(answer string) (commands []string) {
	s.T.Helper()
	if strings.HasPrefix(answer, "{") {
		var doc struct{ Verdicts []struct{ Commands []string } }
		if err := json.Unmarshal([]byte(answer), &doc); err != nil || len(doc.Verdicts) == 0 {
			s.T.Fatal(err, answer)
		}
		return doc.Verdicts[0].Commands
	}
	for line := range strings.Lines(answer) {
		command, isIndented := strings.CutPrefix(line, "  ")
		if isIndented {
			commands = append(commands, command)
		}
	}
	return commands
}

// ReleaseAndUndo confirms a release on a terminal, calls between, and undoes the release after a typo.
func (s *Site) ReleaseAndUndo(args []string, between func()) Result {
	var out, errs bytes.Buffer
	lines := typedLines{func() string { return args[1] }, func() string { between(); return "u" }, func() string { return "undo" }}
	p := NewProgram([]string{"DLOCK_NODES=" + strings.Join(s.URLs, " "), "XDG_STATE_HOME=" + s.State, "DLOCK_TIMEOUT=10s", "NO_COLOR=1"}, &lines, &out, &errs)
	p.Terminal = func(any) (int, bool) { return 200, true }
	return Result{Code: p.Main(s.T.Context(), args), Out: out.String(), Err: errs.String()}
}
