package node

import (
	"errors"
	"reflect"
	"testing"

	"github.com/redis/go-redis/v9"
)

// It is not parallel, since it replaces clientType.
func TestNoViewOfAClientThatLacksAField(t *testing.T) {
	client := redis.NewClient(&redis.Options{})
	defer client.Close()
	original := clientType
	defer func() { clientType = original }()

	for _, only := range []string{hooksField, pipelinePoolField} {
		clientType = reflect.StructOf([]reflect.StructField{{Name: only, PkgPath: "redis", Type: reflect.TypeFor[int]()}})
		if _, err := FromClient(client, ClientOptions{}); !errors.Is(err, errUnknownClient) {
			t.Errorf("a client with only %s: %v", only, err)
		}
	}
}
