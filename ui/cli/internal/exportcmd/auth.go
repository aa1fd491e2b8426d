package exportcmd

import (
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
)

// serverAuth holds the exporter's TLS configuration, and decides which requests are allowed.
type serverAuth struct {
	tls *tls.Config // nil for plain HTTP
	// password is the hash of user:password, or nil without authentication.
	password *[sha256.Size]byte
	// localOnly restricts requests to those whose Host header names this machine.
	localOnly bool
}

func newServerAuth(s *settings.Settings, o options) (*serverAuth, error) {
	auth := &serverAuth{}
	if (o.cert == "") != (o.key == "") {
		return nil, exit.Usagef("--web-cert and --web-key must be used together")
	}
	if o.cert != "" {
		pair := &keyPair{certFile: o.cert, keyFile: o.key}
		if err := pair.load(); err != nil {
			return nil, err
		}
		auth.tls = &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: pair.certificate}
	}

	if o.authentication != "" {
		line, err := s.PasswordFile(o.authentication, "the --web-auth file")
		if err != nil {
			return nil, exit.Usagef("%s", err)
		}
		user, password, ok := strings.Cut(line, ":")
		hasBoth := ok && user != "" && password != ""
		if !hasBoth || strings.ContainsAny(line, "\r\n") {
			return nil, exit.Usagef("the --web-auth file must contain one line, user:password")
		}
		auth.password = new(sha256.Sum256([]byte(line)))
	}
	return auth, nil
}

func (auth *serverAuth) scheme() string {
	if auth.tls != nil {
		return "https"
	}
	return "http"
}

// handler passes the requests that are allowed on to next.
func (auth *serverAuth) handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		isHealthCheck := r.URL.Path == pathHealth || r.URL.Path == pathReady
		switch {
		case auth.password != nil && !isHealthCheck && !auth.authenticates(r):
			w.Header().Set("WWW-Authenticate", `Basic realm="dlock", charset="UTF-8"`)
			http.Error(w, "authentication required", http.StatusUnauthorized)
		case auth.password == nil && auth.localOnly && !ownName(r.Host):
			// This prevents DNS rebinding: a web page could point its own name at this address and read the
			// response.
			http.Error(w, "use localhost or 127.0.0.1; to allow other hostnames, start dlock with --allow-remote",
				http.StatusForbidden)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

func (auth *serverAuth) authenticates(r *http.Request) bool {
	user, password, _ := r.BasicAuth()
	sum := sha256.Sum256([]byte(user + ":" + password))
	return subtle.ConstantTimeCompare(sum[:], auth.password[:]) == 1
}

// ownName reports whether a Host header is one that only this machine can have.
func ownName(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return strings.EqualFold(host, "localhost") || err == nil && ip.IsLoopback()
}

// keyPair is a certificate that is reloaded for each connection, so that a renewal needs no restart. While
// the files are unreadable, the last good one is used.
type keyPair struct {
	certFile, keyFile string

	last atomic.Pointer[tls.Certificate]
}

func (k *keyPair) load() error {
	cert, err := settings.ReadPEM(k.certFile)
	if err != nil {
		return exit.Usagef("cannot read the --web-cert file: %s", settings.OSReason(err))
	}
	key, err := settings.ReadPEM(k.keyFile)
	if err != nil {
		return exit.Usagef("cannot read the --web-key file: %s", settings.OSReason(err))
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return exit.Usagef("--web-cert and --web-key are not a valid key pair: %s",
			strings.TrimPrefix(err.Error(), "tls: "))
	}
	k.last.Store(&pair)
	return nil
}

func (k *keyPair) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	_ = k.load() // the first load was checked before listening
	return k.last.Load(), nil
}
