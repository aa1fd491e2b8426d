package dialect

import (
	_ "embed"
	"slices"
)

// Waiters of python-redis-lock and Spring sleep until they are notified, and their locks look like any other. A
// notification without a listener is harmless, so a release sends one whenever such a waiter is possible.

var (
	//go:embed delete_publish.lua
	deletePublishSource string
	//go:embed signal.lua
	signalSource string

	deletePublishScript = newScript(deletePublishSource).withStrict(func() string { return deleteUnchangedSource })
	deleteSignalScript  = scriptOf(thenSignal(deletePublishSource)).withStrict(thenSignal(deleteUnchangedSource))
)

func thenSignal(source string) func() string {
	return func() string { return "local function free()\n" + source + "end\n" + signalSource }
}

// deleteAndSignal releases a string. Under lock: any value may be the id that an
// application gave to python-redis-lock.
func deleteAndSignal(e Entry, h Holder) (Release, error) {
	r, err := compareAndDelete(e, h)
	if name, ok := under(e.Key, pythonRedisLockPrefix); ok && err == nil {
		r.script = deleteSignalScript
		r.signal = pythonRedisLockSignal + name
		r.args = append(r.args, r.signal)
	}
	return r, err
}

// deleteAndWake is [deleteAndSignal] for a string that may also be Spring's. Spring listens on a
// channel or on a pattern, and Redis does not report a pattern's subscribers.
func deleteAndWake(e Entry, h Holder) (Release, error) {
	r, err := deleteAndSignal(e, h)
	registries := springRegistries(e.Key)
	if err != nil || !isUUID4(e.Value) || len(registries) == 0 {
		return r, err
	}
	if r.signal == "" {
		r.script = deletePublishScript
	}
	publish := []string{e.Key}
	for _, c := range registries {
		publish = append(publish, c+"-channel", c+"-channel:"+e.Key)
	}
	r.args = slices.Insert(r.args, 1, publish...) // after the token, before the list
	return r, nil
}
