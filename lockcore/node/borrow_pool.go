package node

import (
	"context"
	"errors"
	"reflect"

	"github.com/redis/go-redis/v9"
)

// A borrowed node sends its commands with a view: a second client on the pool of the program's client.
// Only Client.WithTimeout makes such a client, and it copies two things that a view must not have.
// go-redis has no API to remove them, so these private fields are cleared in the copy.
const (
	// The program's hooks would run before the node's, where one that retries sends a lock command twice.
	hooksField = "hooksMixin"
	// See noPipelinePool. Once this field is cleared, pipelines use the main pool.
	pipelinePoolField = "pipelinePool"
)

var errUnknownClient = errors.New("the clients of go-redis " + redis.Version() + " cannot be shared safely; " +
	"open the nodes by URL, or use the version in dlock's go.mod")

// clientType is the client of the go-redis that the program was built with. Tests replace it.
var clientType = reflect.TypeFor[redis.Client]()

// canMakeViews reports whether both fields can be cleared. A missing one may only have been renamed.
func canMakeViews() bool {
	_, hasHooks := clientType.FieldByName(hooksField)
	_, hasPipelinePool := clientType.FieldByName(pipelinePoolField)
	return hasHooks && hasPipelinePool
}

// view returns a client that shares c's pool, but has no hooks, and has the node's timeout and
// no retries; see connect for the reasons. It does not change c.
func (d *Driver) view(c *redis.Client) *redis.Client {
	cleared := c.WithTimeout(d.node.timeout)
	clearField(cleared, hooksField)
	clearField(cleared, pipelinePoolField)

	view := cleared.WithTimeout(d.node.timeout) // go-redis sets up an empty chain of hooks in this copy
	o := view.Options()
	o.ContextTimeoutEnabled = true
	o.MaxRetries = 0
	return view
}

// clearField gives a private field its zero value. canMakeViews has checked that it exists.
func clearField(c *redis.Client, name string) {
	field := reflect.ValueOf(c).Elem().FieldByName(name)
	reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem().SetZero()
}

// hooksOf passes a request through the hooks that c has at that moment, and then sends it at most once.
// A redis.Conn starts with a copy of the hooks, and takes no connection as long as no command gets past them.
func hooksOf(c *redis.Client) relay {
	return func(ctx context.Context, r request, next sender) error {
		hooks := c.Conn()
		defer func() { _ = hooks.Close() }()
		hooks.AddHook(endingIn(r.once(next)))
		return r.sendBy(ctx, hooks)
	}
}
