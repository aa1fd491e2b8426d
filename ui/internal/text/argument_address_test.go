package text

import (
	"strings"
	"testing"
)

func TestAnAddressWithAPasswordIsNoKey(t *testing.T) {
	for want, args := range map[bool]string{
		true: `:SECRET9@127.0.0.1:27200 default:SECRET9@cache.internal:6379/2 app:p@ss/w@[::1]:6380 :a:b@host:6379 :SECRET9@host
			app:SECRET9@a:26379,b:26379 dlock:SECRET9@host:6379`,
		false: `lock:bob@example.com user:bob@example.com user:bob@example.com:42 lock:job@10.0.0.1:6379 :1:lock:bob@example.com
			app:lock:celery@web-1:4711 job:*@web-1:4711 4711@web-1 orders:42`,
	} {
		for arg := range strings.FieldsSeq(args) {
			if HasCredentials(arg) != want {
				t.Errorf("%s: want %v", arg, want)
			}
		}
	}
}
