package metrics_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/metrics"
	"dlock/lockcore/node"
)

func Example() {
	// In production the nodes' URLs come from configuration.
	ctx := context.Background()
	l, err := lab.Start(ctx, lab.Config{Nodes: 3})
	if err != nil {
		panic(err)
	}
	defer l.Close()
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
	if err != nil {
		panic(err)
	}
	defer node.CloseAll(nodes)

	m := metrics.New(metrics.Options{})
	registry := prometheus.NewRegistry()
	registry.MustRegister(m)
	locker, err := lockcore.New(nodes, lockcore.WithNodeTimeout(2*time.Second), lockcore.WithObserver(m.Observer()))
	if err != nil {
		panic(err)
	}
	defer locker.Close()

	for _, order := range []string{"order:41", "order:42"} {
		lock, err := locker.Acquire(ctx, order)
		if err != nil {
			panic(err)
		}
		_ = lock.Release(ctx)
	}

	// What Prometheus gets to see at /metrics.
	answer := httptest.NewRecorder()
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(answer, httptest.NewRequest("GET", "/metrics", nil))
	for line := range strings.Lines(answer.Body.String()) {
		if strings.HasPrefix(line, `dlock_client_acquisitions_total{group="order:*",outcome="acquired"}`) {
			fmt.Print(line)
		}
	}
	// Output:
	// dlock_client_acquisitions_total{group="order:*",outcome="acquired"} 2
}
