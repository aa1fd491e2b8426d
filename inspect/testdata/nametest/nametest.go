// Package nametest draws the names that processes write into their locks.
package nametest

import (
	"fmt"
	"math/rand/v2"
)

// Holder draws the name of a pod, a container, a cloud instance or a machine, possibly with a user,
// a PID or a thread. A process writes the same name at each acquisition.
func Holder(r *rand.Rand) string {
	const hex, kubernetes = "0123456789abcdef", "bcdfghjklmnpqrstvwxz2456789"
	of := func(alphabet string, n int) string {
		b := make([]byte, n)
		for i := range b {
			b[i] = alphabet[r.IntN(len(alphabet))]
		}
		return string(b)
	}
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	app := pick("api", "worker", "billing-worker", "web", "celery-beat", "order")
	host := pick(
		app+"-"+of(kubernetes, 8+r.IntN(3))+"-"+of(kubernetes, 5),
		fmt.Sprint(app, "-", 28000000+r.IntN(999999), "-", of(kubernetes, 5)),
		of(hex, 12),
		of(hex, 64),
		"i-0"+of(hex, 16),
		fmt.Sprintf("ip-10-%d-%d-%d.ec2.internal", r.IntN(256), r.IntN(256), r.IntN(256)),
		"gke-prod-default-pool-"+of(hex, 8)+"-"+of(kubernetes, 4),
		fmt.Sprint("aks-nodepool1-", 10000000+r.IntN(89999999), "-vmss00000", of("0123456789ABCDEF", 1)),
		"DESKTOP-"+of("ABCDEFGHJKLMNPQRSTUV0123456789", 7),
		pick("PaymentWorker", "OrderProcessingHost", "OrderProcessingServer")+of("0123456789", 3),
		fmt.Sprint("web-", r.IntN(20)),
	)
	pid := 1 + r.IntN(2)*r.IntN(99999)
	return pick(
		host, host,
		pick("deploy", "celery", "root")+"@"+host,
		fmt.Sprint(host, ":", pid),
		fmt.Sprint(pid, "@", host),
		fmt.Sprint(host, ":", pid, ":", 140000000000000+r.Int64N(999999999999)),
	)
}
