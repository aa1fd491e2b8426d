package locklog_test

import (
	"log"
	"log/slog"
	"os"

	"dlock/lockcore"
	"dlock/lockcore/locklog"
)

func ExampleObserver() {
	logger := slog.New(slog.NewJSONHandler(os.Stderr, nil)).With("service", "billing")
	locker, err := lockcore.Open([]string{os.Getenv("REDIS_URL")}, lockcore.WithObserver(locklog.Observer(logger)))
	if err != nil {
		log.Fatal(err)
	}
	defer locker.Close()
}
