package settings

import (
	"crypto/tls"
	"fmt"
	"strings"

	"dlock/lockcore/node"
)

// MaxPEM is how large a file of certificates or of a key may be.
const MaxPEM = 1 << 20

// tlsConfig reads what the settings say about TLS, nil for the defaults.
func (s *Settings) tlsConfig() (*tls.Config, error) {
	if s.hasTLSOnlyForExporter() {
		return nil, nil
	}
	parts := node.TLSParts{ServerName: s.sni, Insecure: s.Insecure}
	var given, files []string // where each came from
	if s.sni != "" {
		given = append(given, s.origins["sni"].String())
	}
	if s.Insecure {
		given = append(given, s.origins["insecure"].String())
	}

	for _, one := range []struct {
		flag, file string
		to         *[]byte
	}{{"cacert", s.cacert, &parts.CA}, {"cert", s.cert, &parts.Cert}, {"key", s.key, &parts.Key}} {
		if one.file == "" {
			continue
		}
		from := s.origins[one.flag].String()
		data, err := ReadPEM(one.file)
		if err != nil {
			return nil, fmt.Errorf("%s: the file cannot be read: %s", from, OSReason(err))
		}
		if len(data) == 0 {
			return nil, fmt.Errorf("%s: the file is empty", from)
		}
		*one.to = data
		files = append(files, from)
	}

	given = append(given, files...)
	switch {
	case len(given) == 0:
		return nil, nil
	case !s.encrypts():
		return nil, fmt.Errorf("%s is a TLS setting but no node uses TLS; add --tls, or use rediss://", given[0])
	}
	config, err := parts.Config()
	if err != nil {
		return nil, fmt.Errorf("%s: %s", strings.Join(files, ", "), err)
	}
	return config, nil
}

// encrypts reports whether TLS is used with some node.
func (s *Settings) encrypts() bool {
	hasInvalidURL := len(s.urls()) < len(s.Nodes) // it is reported later
	return s.TLS || s.anyURL(func(u node.URL) bool { return u.TLS }) || hasInvalidURL
}

// InsecureBy names what says that certificates are not checked, "" if nothing does.
func (s *Settings) InsecureBy() string {
	switch {
	case s.Insecure:
		return s.From("insecure").String()
	case s.anyURL(func(u node.URL) bool { return u.Insecure }):
		return "skip_verify or ssl_cert_reqs=none in " + s.From("node").String()
	}
	return ""
}
