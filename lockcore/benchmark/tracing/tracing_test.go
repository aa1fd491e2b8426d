package tracing_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

func TestSpansStandUnderTheCallersSpan(t *testing.T) {
	server := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0]
	shard := labtest.StartCluster(t, 2).Lab.Nodes()[0]
	for name, client := range map[string]redis.UniversalClient{
		"server":  redis.NewClient(&redis.Options{Addr: server.Addr()}),
		"cluster": redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{shard.Addr()}}),
	} {
		t.Run(name, func(t *testing.T) {
			defer client.Close()
			recorder := tracetest.NewSpanRecorder()
			err := bill(t.Context(), client, trace.NewTracerProvider(trace.WithSpanProcessor(recorder)),
				lockcore.WithOwner("part-of-the-token"), lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(time.Minute),
				lockcore.WithTrustedRestarts()) // the cluster has just started
			if err != nil {
				t.Fatal(err)
			}
			spans := recorder.Ended()
			caller := spans[slices.IndexFunc(spans, func(s trace.ReadOnlySpan) bool { return s.Name() == "bill" })]
			var children []string
			for _, s := range spans {
				if strings.Contains(fmt.Sprint(s.Attributes()), "part-of-the-token") {
					t.Errorf("%s tells the token", s.Name())
				}
				// A single server gets each script in a pipeline, after the check for a restart.
				command := s.Name()[strings.LastIndex(s.Name(), " ")+1:]
				if strings.HasPrefix(command, "eval") || command == "incr" {
					// Close, which has no context, retires the counter after the release.
					released := strings.HasSuffix(strings.Join(children, " "), "incr evalsha eval")
					// A new server gets its marker for all callers.
					mayBeForMarker := name == "server" && !slices.Contains(children, "incr")
					if (released || mayBeForMarker) && !s.Parent().IsValid() {
						continue
					}
					if !s.Parent().Equal(caller.SpanContext()) {
						t.Errorf("%s has another parent", s.Name())
					}
					children = append(children, command)
				}
			}
			// A new server has to be sent each script.
			if got := strings.Join(children, " "); !strings.HasPrefix(got, "evalsha eval") || !strings.Contains(got, "incr evalsha eval") {
				t.Errorf("want taking, work and release: %s", got)
			}
		})
	}
}
