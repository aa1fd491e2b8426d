package exported

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"syscall"
	"time"

	"dlock/ui/internal/settings"
)

const (
	// replyWait is how soon the exporter must begin a reply, and readWait how long that may then take.
	replyWait = 4 * time.Second
	readWait  = 10 * time.Second
	// retryPause is the mean pause after a reply that the exporter is busy.
	retryPause = 200 * time.Millisecond
	// unexplainedRetries is for HTTP 503 without [BusyRetryAfter], which is that of a proxy.
	unexplainedRetries = 3
)

// BusyRetryAfter is the header Retry-After with which the exporter says that it runs, but cannot reply yet.
const BusyRetryAfter = "1"

// Each error of this package completes a sentence whose subject is the exporter. None repeats a text of its reply.
var (
	// ErrNoReply is also the result of a tunnel that waits at a prompt.
	ErrNoReply = errors.New("does not reply in time; check the address")
	errBusy    = errors.New("is busy with other clients or still starting (HTTP 503); try again")
	errSlow    = fmt.Errorf("has not sent all locks within %s", readWait)
)

// Fetch requests what the exporter knows. If the list of locks is too long, too slow or cut off, it returns the
// reply so far together with the error. now is the clock of the inspectors.
func Fetch(ctx context.Context, e settings.Exporter, q Query, now func() time.Time) (*Reply, error) {
	transport := &http.Transport{
		TLSClientConfig:        e.TLS,
		DialContext:            e.Dial,
		MaxResponseHeaderBytes: 64 << 10,
		DisableKeepAlives:      true,
	}
	defer transport.CloseIdleConnections() // and ends a dial that is still running
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	limit := time.AfterFunc(replyWait+e.DialTime, func() { cancel(ErrNoReply) })
	sent := now()
	response, err := request(ctx, transport, e, q)
	limit.Stop()
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	limit = time.AfterFunc(readWait, func() { cancel(errSlow) })
	defer limit.Stop()
	r := &Reply{now: now, sent: sent, received: now()}
	err = r.read(response.Body)
	if errors.Is(err, ErrCut) && ctx.Err() != nil { // any other fault is the reply's, however long it took to find
		err = context.Cause(ctx)
	}
	isPartial := len(r.deployments) > 0 && (errors.Is(err, errSlow) || errors.Is(err, errTooLarge) || errors.Is(err, ErrCut))
	if err != nil && !isPartial {
		return nil, err
	}
	return r, err
}

// request follows no redirect, which could lead the password to another host.
func request(ctx context.Context, transport *http.Transport, e settings.Exporter, q Query) (*http.Response, error) {
	query := e.URL.Query()
	maps.Copy(query, q.values())
	query.Set(FormParameter, ShortForm)
	e.URL.RawQuery = query.Encode()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, e.URL.String(), nil)
	if err != nil {
		return nil, errors.New("has an invalid URL")
	}
	if e.Password != "" {
		r.SetBasicAuth(e.User, e.Password)
	}

	var unavailable error // the cause of the last HTTP 503
	for retries := 0; ; retries++ {
		response, err := transport.RoundTrip(r)
		switch {
		case err != nil && unavailable != nil && ctx.Err() != nil:
			return nil, unavailable
		case err != nil && ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case err != nil:
			return nil, connectionError(err, e)
		case response.StatusCode == http.StatusOK:
			return response, nil
		}
		_ = response.Body.Close()
		unavailable = statusError(response.StatusCode, e)
		switch {
		case response.StatusCode != http.StatusServiceUnavailable:
			return nil, unavailable
		case response.Header.Get("Retry-After") == BusyRetryAfter:
			unavailable = errBusy
		case retries >= unexplainedRetries:
			return nil, unavailable
		}
		select {
		case <-ctx.Done():
			return nil, unavailable
		case <-time.After(retryPause/2 + rand.N(retryPause)):
		}
	}
}

func statusError(code int, e settings.Exporter) error {
	switch {
	case code == http.StatusUnauthorized && e.Password == "":
		return errors.New("needs a password; put USER@ before the host, and set DLOCK_EXPORTER_PASSWORD")
	case code == http.StatusUnauthorized:
		return errors.New("rejects the user name or the password; check its --web-auth file")
	case code == http.StatusForbidden:
		return errors.New("rejects this host name (HTTP 403); start it with --allow-remote")
	case code == http.StatusBadRequest && e.TLS == nil:
		return errors.New("rejects the request (HTTP 400); if it uses TLS, write https://")
	case code == http.StatusNotFound && e.URL.Query().Has("deployment"):
		return errors.New("has no such deployment (HTTP 404); use the name of one of its profiles")
	case code == http.StatusBadGateway, code == http.StatusServiceUnavailable, code == http.StatusGatewayTimeout:
		return fmt.Errorf("is down, or its proxy cannot reach it (HTTP %d); check that it runs", code)
	}
	return fmt.Errorf("replies with HTTP %d; check the address", code)
}

func connectionError(err error, e settings.Exporter) error {
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, isPlain := errors.AsType[tls.RecordHeaderError](err)
	_, isUnknownHost := errors.AsType[*net.DNSError](err)
	errno, isSystemError := errors.AsType[syscall.Errno](err)
	switch {
	case isUntrusted:
		return errors.New("has a certificate that cannot be verified for this host; specify its CA file with --cacert")
	case isPlain:
		return errors.New("does not use TLS; write http://")
	case e.Dial != nil:
		return errors.New("cannot be reached with --via; check the address as the command sees it")
	case isUnknownHost:
		return errors.New("has a host name that cannot be resolved; check the address")
	case isSystemError:
		return fmt.Errorf("is unreachable (%s); check that it runs", errno.Error())
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("has closed the connection without a reply; check that it runs")
	}
	return errors.New("does not reply with HTTP; check the address")
}
