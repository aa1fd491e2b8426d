package etcd

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
)

// start runs a further etcd until the test ends.
func (r *rig) start(args ...string) {
	cmd := exec.CommandContext(r.Context(), "etcd", append(args, "--data-dir", filepath.Join(r.TempDir(), "data"),
		"--heartbeat-interval", "50", "--election-timeout", "500", "--unsafe-no-fsync", "--logger", "zap", "--log-level", "error")...)
	cmd.Stderr = r.Output()
	r.must(cmd.Start())
	r.Cleanup(func() { _ = cmd.Wait() })
}

// says waits until a listing's result has the text.
func (r *rig) says(in *inspect.Inspector, text string) {
	var message string
	defer func() { r.Log(message) }()
	labtest.Eventually(r, text, func() bool {
		snap, err := in.Look(r.Context())
		message = fmt.Sprintf("%+v %v", snap, err)
		return strings.Contains(message, text)
	})
}

func TestALearnerIsSkipped(t *testing.T) {
	r := newRig(t)
	r.hold("a")
	addr, peer := labtest.FreeAddr(t), "http://"+labtest.FreeAddr(t)
	out, err := r.command("member add learner --learner --peer-urls " + peer).Output()
	r.must(err)
	_, cluster, _ := strings.Cut(string(out), `ETCD_INITIAL_CLUSTER="`)
	cluster, _, _ = strings.Cut(cluster, `"`)
	r.start("--name", "learner", "--initial-cluster-state", "existing", "--initial-cluster", cluster,
		"--listen-client-urls", "http://"+addr, "--advertise-client-urls", "http://"+addr, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)
	r.says(r.open("etcd://"+addr, access.Options{}), "use a voting member")

	both := "etcd://" + addr + "," + r.node.Addr()
	if snap, err := r.open(both, access.Options{}).Look(t.Context()); err != nil || !snap.Complete || len(snap.Locks) != 1 {
		t.Errorf("%+v, %v", snap, err)
	}
	r.execute(r.open(both, access.Options{}), r.plan("a"), inspect.OutReleased)
}

// selfSigned writes a certificate for 127.0.0.1 and its key into one file.
func (r *rig) selfSigned(usage ...x509.ExtKeyUsage) (file string, cert []byte) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	r.must(err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: usage}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	r.must(err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	r.must(err)
	file, cert = filepath.Join(r.TempDir(), "server.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	r.must(os.WriteFile(file, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), cert...), 0o600))
	return file, cert
}

func TestClientCertAuth(t *testing.T) {
	labtest.Need(t, lab.Etcd)
	t.Parallel()
	for want, usage := range map[string][]x509.ExtKeyUsage{
		"Complete:true":                  {x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		"needs the key usage clientAuth": {x509.ExtKeyUsageServerAuth},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			r, ca := &rig{T: t}, labtest.NewAuthority(t)
			server, cert := r.selfSigned(usage...)
			trusted := filepath.Join(t.TempDir(), "trusted.pem")
			r.must(os.WriteFile(trusted, append(cert, ca.PEM...), 0o600))
			addr, peer := labtest.FreeAddr(t), "http://"+labtest.FreeAddr(t)
			r.start("--client-cert-auth", "--cert-file", server, "--key-file", server, "--trusted-ca-file", trusted, "--initial-cluster", "default="+peer,
				"--listen-client-urls", "https://"+addr, "--advertise-client-urls", "https://"+addr,
				"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)
			pair, err := tls.X509KeyPair(ca.Issue(t, "dlock", time.Hour))
			r.must(err)
			roots := x509.NewCertPool()
			roots.AppendCertsFromPEM(cert)
			r.says(r.open("etcds://"+addr, access.Options{TLS: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}}), want)
		})
	}
}
