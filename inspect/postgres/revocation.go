package postgres

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// checkRevocation adds libpq's check of sslcrl and sslcrldir to a TLS config. As there, it applies only
// where the server's certificate is verified, and a file that does not exist is ignored.
func checkRevocation(c *tls.Config, file, dir string) {
	if c.InsecureSkipVerify && c.VerifyPeerCertificate == nil {
		return
	}
	if home, err := os.UserHomeDir(); err == nil && file == "" && dir == "" {
		file = filepath.Join(home, ".postgresql", "root.crl")
	}

	roots := c.RootCAs
	before := c.VerifyConnection
	c.VerifyConnection = func(state tls.ConnectionState) error {
		if before != nil {
			if err := before(state); err != nil {
				return err
			}
		}
		lists, err := readLists(file, dir) // for each connection, since the lists are renewed
		if err != nil || len(lists) == 0 && dir == "" {
			return err
		}
		return checkChain(state.PeerCertificates, roots, lists)
	}
}

func readLists(file, dir string) (lists []*x509.RevocationList, err error) {
	files := []string{file}
	entries, _ := os.ReadDir(dir) // without lists the connection fails
	for _, e := range entries {
		if hashed, _ := filepath.Match("*.r[0-9]*", e.Name()); hashed { // as named by openssl rehash
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}

	for _, name := range files {
		rest, err := os.ReadFile(name)
		if name == "" || errors.Is(err, os.ErrNotExist) {
			continue
		}
		found := len(lists)
		for block, rest := pem.Decode(rest); block != nil && err == nil; block, rest = pem.Decode(rest) {
			if block.Type == "X509 CRL" {
				var list *x509.RevocationList
				list, err = x509.ParseRevocationList(block.Bytes)
				lists = append(lists, list)
			}
		}
		if err != nil || len(lists) == found {
			return nil, fmt.Errorf("%s cannot be read as a revocation list (version 2, PEM); see sslcrl", name)
		}
	}
	return lists, nil
}

// checkChain requires a current list from each issuer in the chain, and none that has its certificate.
func checkChain(sent []*x509.Certificate, roots *x509.CertPool, lists []*x509.RevocationList) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, cert := range sent[1:] {
		options.Intermediates.AddCert(cert)
	}
	chains, err := sent[0].Verify(options)
	if err != nil {
		return err
	}

	chain := chains[0]
	for i, issuer := range chain[1:] {
		current := false
		for _, list := range lists {
			if issuer.CheckSignature(list.SignatureAlgorithm, list.RawTBSRevocationList, list.Signature) != nil {
				continue
			}
			isThisCertificate := func(e x509.RevocationListEntry) bool {
				return e.SerialNumber.Cmp(chain[i].SerialNumber) == 0
			}
			if slices.ContainsFunc(list.RevokedCertificateEntries, isThisCertificate) {
				return errors.New("the server's certificate or its issuer's certificate has been revoked")
			}
			current = current || list.NextUpdate.IsZero() || time.Now().Before(list.NextUpdate)
		}
		if !current {
			return fmt.Errorf("there is no current revocation list from the issuer %q; update the sslcrl file",
				issuer.Subject.CommonName)
		}
	}
	return nil
}
