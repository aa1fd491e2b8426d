package locktest_test

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/locktest"
)

// report is the code under test.
func report(ctx context.Context, urls []string, write func(context.Context, int64) error) error {
	locker, err := lockcore.Open(urls)
	if err != nil {
		return err
	}
	defer locker.Close()
	return locker.Do(ctx, "report", write, lockcore.WithoutWait())
}

func TestReportNeedsTwoNodesOfThree(t *testing.T) {
	t.Parallel()
	nodes := locktest.Start(t, 3)
	runs := 0
	write := func(context.Context, int64) error { runs++; return nil }

	nodes.Kill(0)
	if err := report(t.Context(), nodes.URLs(), write); err != nil || runs != 1 {
		t.Fatalf("with two nodes: %d runs, %v", runs, err)
	}
	nodes.Kill(1)
	if err := report(t.Context(), nodes.URLs(), write); !errors.Is(err, lockcore.ErrNoQuorum) || runs != 1 {
		t.Fatalf("with one node: %d runs, %v", runs, err)
	}
}

func TestWorkStopsWhenTheLockIsLost(t *testing.T) {
	t.Parallel()
	nodes := locktest.Start(t, 1)
	err := nodes.Locker().Do(t.Context(), "report", func(ctx context.Context, _ int64) error {
		nodes.Empty(0)
		<-ctx.Done() // at the next renewal, after a third of the TTL
		return nil
	}, lockcore.WithTTL(6*time.Second))
	if !errors.Is(err, lockcore.ErrLost) {
		t.Fatalf("got %v", err)
	}
}

func TestThePageShowsThisFile(t *testing.T) {
	page, err := os.ReadFile("../../docs/locking.md")
	must(t, err)
	code, err := os.ReadFile("page_test.go")
	must(t, err)
	blocks := regexp.MustCompile("(?s)```go\n(func Test.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) == 0 {
		t.Fatal("the page has no Go")
	}
	for _, b := range blocks {
		if !strings.Contains(string(code), b[1]) {
			t.Errorf("docs/locking.md shows what is not tested:\n%s", b[1])
		}
	}
}
