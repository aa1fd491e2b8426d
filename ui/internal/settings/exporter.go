package settings

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"dlock/lockcore/node"
)

// This file reads the setting exporter: the address of a dlock export whose evidence other commands start with.

const (
	flagExporter = "exporter"
	exporterPort = "9187"
)

// Exporter says how to reach a dlock export.
type Exporter struct {
	// URL is that of its /locks, without credentials.
	URL            url.URL
	User, Password string
	// TLS is nil for plain HTTP.
	TLS *tls.Config
	// Dial is nil for a direct connection. DialTime is how long it may take then.
	Dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	DialTime time.Duration
}

// HasExporter reports whether the setting names one.
func (s *Settings) HasExporter() bool { return s.exporterURL != nil || s.exporterErr != nil }

// CheckExporterURL is for the commands that use the exporter.
func (s *Settings) CheckExporterURL() error { return s.exporterErr }

// resolveExporter fails only for the option. A variable or a profile also reaches commands that need no exporter.
func (s *Settings) resolveExporter() error {
	if s.exporter == "" || s.exporter == "none" {
		return nil
	}
	u, err := parseExporter(s.exporter)
	if err != nil {
		s.exporterErr = fmt.Errorf("%s: %w", s.From(flagExporter), err)
	}
	s.exporterURL = u
	if s.From(flagExporter).Kind == FromFlag {
		return s.exporterErr
	}
	return nil
}

// parseExporter also takes a bare address, and the URL of one of the endpoints. No error repeats the text.
func parseExporter(raw string) (*url.URL, error) {
	raw = strings.TrimSpace(raw)
	hasScheme := strings.Contains(raw, "://")
	if !hasScheme {
		raw = "http://" + raw
	}
	u, err := url.Parse(raw)
	// A password with one of these characters ends the host early, and would be shown as a part of the address.
	if err != nil || u.Hostname() == "" || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") {
		return nil, errors.New("expected a URL such as http://monitor:9187; percent-encode special characters in a password")
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("the exporter's URL must start with http:// or https://")
	}
	if !hasScheme && u.Port() == "" {
		u.Host = net.JoinHostPort(u.Hostname(), exporterPort)
	}

	base := strings.TrimRight(u.Path, "/")
	base = strings.TrimSuffix(strings.TrimSuffix(base, "/metrics"), "/locks")
	clean := &url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host, Path: base}
	deployment := u.Query().Get("deployment")
	if deployment != "" {
		clean.RawQuery = url.Values{"deployment": {deployment}}.Encode()
	}
	return clean, nil
}

// Exporter needs [Settings.HasExporter]. It reads the password and the CA file only now, so that a fault in them stops
// no command that does without the exporter.
func (s *Settings) Exporter() (e Exporter, err error) {
	if s.exporterErr != nil {
		return e, s.exporterErr
	}
	e.URL = *s.exporterURL
	e.URL.User = nil
	e.URL.Path += "/locks"
	e.User = s.exporterURL.User.Username()
	e.Password, _ = s.exporterURL.User.Password()
	if e.User != "" && e.Password == "" {
		if e.Password, _, err = s.readExporterPassword(); err != nil {
			return e, err
		}
	}
	if s.exporterUsesTLS() {
		if e.TLS, err = s.exporterTLS(); err != nil {
			return e, err
		}
	}
	if s.Tunnel != nil {
		e.Dial = s.Tunnel.Dial
		e.DialTime = s.commandTimeout
		err = s.checkTunnelToExporter()
	}
	return e, err
}

// readExporterPassword works on a copy, since the settings are shared by then.
func (s *Settings) readExporterPassword() (string, Origin, error) {
	scratch := *s
	scratch.Exposed = nil
	scratch.unused = nil
	return scratch.readPassword(passwordSource{
		variable: "DLOCK_EXPORTER_PASSWORD",
		fileVar:  "DLOCK_EXPORTER_PASSWORD_FILE",
		keyEnv:   keyExporterPasswordEnv,
		keyFile:  keyExporterPasswordFile,
		changing: new(node.PasswordSource),
	})
}

func (a Access) exporterUsesTLS() bool {
	return a.exporterURL != nil && a.exporterURL.Scheme == "https"
}

// hasTLSOnlyForExporter reports whether --cacert or --insecure is set for an exporter, and not for nodes that lack TLS
// by mistake. An exporter that is overridden counts too, since its CA file stays in the profile.
func (s *Settings) hasTLSOnlyForExporter() bool {
	isSet := s.cacert != "" || s.Insecure
	if !isSet || s.encrypts() || s.cert+s.key+s.sni != "" {
		return false
	}
	isTurnedOff := s.exporter == "none" && s.From(flagExporter).Kind == FromFlag
	named := append([]string{s.exporter, s.env.First("DLOCK_EXPORTER")}, s.chosen[flagExporter].values...)
	return isTurnedOff || slices.ContainsFunc(named, func(raw string) bool {
		return strings.HasPrefix(strings.ToLower(strings.TrimSpace(raw)), "https://")
	})
}

// exporterTLS trusts the system's authorities besides that of --cacert, which may be only the nodes'.
func (s *Settings) exporterTLS() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: s.Insecure}
	if s.cacert == "" {
		return config, nil
	}
	pem, err := ReadPEM(s.cacert)
	if err != nil {
		return nil, fmt.Errorf("%s: the file cannot be read: %s", s.From("cacert"), OSReason(err))
	}
	if config.RootCAs, err = x509.SystemCertPool(); err != nil {
		config.RootCAs = x509.NewCertPool()
	}
	if !config.RootCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s: the file has no PEM certificate", s.From("cacert"))
	}
	return config, nil
}

// checkTunnelToExporter rejects a command that leads to one fixed server, which would get the exporter's password.
func (s *Settings) checkTunnelToExporter() error {
	line, _ := s.Tunnel.Line("one:1")
	withOtherPort, _ := s.Tunnel.Line("one:2")
	if line == withOtherPort {
		return fmt.Errorf("%s: the command cannot reach the exporter; use %%h for the host and %%p for the port", s.From("via"))
	}
	return nil
}

// ShownExporter is the setting without a password, or "". A user name alone is left out if it may be a mistyped password.
func (s *Settings) ShownExporter() string {
	if s.exporterErr != nil {
		return "(invalid)"
	}
	if s.exporterURL == nil {
		return ""
	}
	shown := *s.exporterURL
	_, hasPassword := shown.User.Password()
	if hasPassword {
		shown.User = url.User(shown.User.Username())
	} else if shown.User != nil && !s.hasSeparateExporterPassword() {
		shown.User = nil
	}
	return shown.String()
}

func (s *Settings) hasSeparateExporterPassword() bool {
	_, hasFile := s.chosen[keyExporterPasswordFile]
	_, hasVariable := s.chosen[keyExporterPasswordEnv]
	return hasFile || hasVariable || s.env.First("DLOCK_EXPORTER_PASSWORD", "DLOCK_EXPORTER_PASSWORD_FILE") != ""
}

// repeatedExporter is the option for another command, if this one was given it.
func (s *Settings) repeatedExporter() []string {
	switch {
	case s.From(flagExporter).Kind != FromFlag:
		return nil
	case s.exporterURL == nil:
		return []string{"--" + flagExporter, "none"}
	}
	return []string{"--" + flagExporter, s.ShownExporter()}
}
