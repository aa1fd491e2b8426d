package node

import (
	"context"
	"errors"
	"reflect"

	"github.com/redis/go-redis/v9"
)

// A borrowed node sends its commands with a view, which is a second client on the pool of the program's client.
// Only Client.WithTimeout makes such a client, and it copies two private fields that a view must not have. go-redis has
// no API to remove them, so they are cleared by reflection.
const (
	// hooksField has the program's hooks. In a view they would run before the node's hooks, so a hook that retries
	// could send a lock command twice.
	hooksField = "hooksMixin"
	// pipelinePoolField has go-redis's separate pool for pipelines, which would cost a second login and could double a
	// timeout. Once this field is cleared, pipelines use the main pool.
	pipelinePoolField = "pipelinePool"
)

var errUnknownClient = errors.New("the clients of go-redis " + redis.Version() + " cannot be shared safely; " +
	"open the nodes by URL, or use the version in dlock's go.mod")

// clientType is the client of the go-redis that the program was built with. Tests replace it.
var clientType = reflect.TypeFor[redis.Client]()

// canMakeViews reports whether redis.Client has the private fields hooksField and pipelinePoolField, which a view must
// clear. A missing field is not safe to ignore, since go-redis may only have renamed it.
func canMakeViews() bool {
	_, hasHooks := clientType.FieldByName(hooksField)
	_, hasPipelinePool := clientType.FieldByName(pipelinePoolField)
	return hasHooks && hasPipelinePool
}

// view returns a client that shares c's pool, and does not change c. The new client has the node's timeout, so that a
// hanging server cannot block it. It has no hooks and no retries, since either could send a lock command twice.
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

// hooksOf returns a hook that passes a request through c's current hooks, and then sends it at most once. To get at
// those hooks it creates a redis.Conn, which starts with a copy of them. That Conn never takes a connection from the
// pool, since an added last hook hands every command back to the node.
func hooksOf(c *redis.Client) relay {
	return func(ctx context.Context, r request, next sender) error {
		hooks := c.Conn()
		defer func() { _ = hooks.Close() }()
		hooks.AddHook(endingIn(r.once(next)))
		return r.sendBy(ctx, hooks)
	}
}
