package inspect

import (
	"context"
	"errors"
	"net"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) {
	labtest.SideBySide(6)
	if labtest.Quick() {
		labtest.SideBySide(14)
	}
	// A query to a slow name server would outlast the tests.
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("the tests use no name server")
	}}
	leaktest.Main(m)
}
