package redis

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

func TestAFailedHandshakeHasItsKind(t *testing.T) {
	t.Parallel()
	backend := strings.TrimPrefix(labtest.Start(t, lab.Config{Nodes: 1}).URLs()[0], "redis://")
	ours := labtest.NewAuthority(t)
	for name, c := range map[string]struct {
		issuer  *labtest.Authority
		host    string
		lives   time.Duration
		clients tls.ClientAuthType
		want    evidence.ConnectFailure
	}{
		"client certificate": {ours, "127.0.0.1", time.Hour, tls.RequireAnyClientCert, evidence.ConnectClientCertificate},
		"other authority":    {labtest.NewAuthority(t), "127.0.0.1", time.Hour, tls.NoClientCert, evidence.ConnectUntrusted},
		"other name":         {ours, "db.example", time.Hour, tls.NoClientCert, evidence.ConnectWrongName},
		"expired":            {ours, "127.0.0.1", -time.Minute, tls.NoClientCert, evidence.ConnectOther},
	} {
		pair, err := tls.X509KeyPair(c.issuer.Issue(t, c.host, c.lives))
		if err != nil {
			t.Fatal(err)
		}
		front := labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: c.clients}, backend)
		options := node.Options{TLSConfig: &tls.Config{RootCAs: ours.Pool()}, Timeout: time.Minute, DialTimeout: time.Minute}
		nodes, err := node.OpenAll([]string{"rediss://" + front}, options)
		if err != nil {
			t.Fatal(err)
		}
		err = nodes[0].Client().Ping(t.Context()).Err()
		node.CloseAll(nodes)
		if err == nil || connectFailureOf(err) != c.want {
			t.Errorf("%s: %v has the kind %d, want %d", name, err, connectFailureOf(err), c.want)
		}
	}
}

func TestAFailedDialHasItsKind(t *testing.T) {
	at := func(stage node.Stage, err error) error { return &node.StageError{Stage: stage, Err: err} }
	alert := func(n tls.AlertError) error { return at(node.TLS, &net.OpError{Op: "remote error", Err: n}) }
	unknownHost := at(node.Dial, &net.OpError{Op: "dial", Err: &net.DNSError{Name: "tls.example"}})
	for _, c := range []struct {
		err  error
		want evidence.ConnectFailure
	}{
		{unknownHost, evidence.ConnectUnknownHost},
		{at(node.SentinelLookup, unknownHost), evidence.ConnectUnknownHost},
		{at(node.SentinelLookup, errors.New("no sentinel monitors a primary with this name")), evidence.ConnectOther},
		{at(node.Dial, os.ErrDeadlineExceeded), evidence.ConnectNoResponse},
		{at(node.Dial, &net.OpError{Op: "dial", Err: os.ErrNotExist}), evidence.ConnectOther},
		{at(node.Via, errors.New("the command failed")), evidence.ConnectTunnel},
		{at(node.TLS, os.ErrDeadlineExceeded), evidence.ConnectNoTLS},
		{alert(48), evidence.ConnectClientCertificate},
		{alert(112), evidence.ConnectWrongName},
		{alert(70), evidence.ConnectOther}, // the protocol version
		{alert(80), evidence.ConnectOther}, // an internal error
		{at(node.Password, errors.New("connection refused")), evidence.ConnectOther},
		{os.ErrDeadlineExceeded, evidence.ConnectOther},
	} {
		got := connectFailureOf(c.err)
		if got != c.want {
			t.Errorf("%v has the kind %d, want %d", c.err, got, c.want)
		}
	}
}
