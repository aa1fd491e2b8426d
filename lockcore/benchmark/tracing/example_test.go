package tracing_test

import (
	"context"
	"log"
	"os"

	"github.com/redis/go-redis/extra/redisotel/v9"
	"github.com/redis/go-redis/v9"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"dlock/lockcore"
)

// bill works under a lock, whose commands become children of the span "bill".
func bill(ctx context.Context, client redis.UniversalClient, traces trace.TracerProvider, opts ...lockcore.Option) error {
	// A statement has the lock's token, with which a reader could release the lock.
	err := redisotel.InstrumentTracing(client, redisotel.WithTracerProvider(traces), redisotel.WithDBStatement(false))
	if err != nil {
		return err
	}
	locker, err := lockcore.FromClient(client, opts...)
	if err != nil {
		return err
	}
	defer locker.Close()

	ctx, span := traces.Tracer("billing").Start(ctx, "bill")
	defer span.End()
	return locker.Do(ctx, "invoices", func(ctx context.Context, fence int64) error {
		span.SetAttributes(attribute.Int64("lock.fence", fence))
		return client.Incr(ctx, "invoices:sent").Err()
	})
}

func Example() {
	client := redis.NewClient(&redis.Options{Addr: os.Getenv("REDIS_ADDR")})
	defer client.Close()
	if err := bill(context.Background(), client, otel.GetTracerProvider()); err != nil {
		log.Print(err)
	}
}
