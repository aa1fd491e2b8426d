package redis

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"

	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// connectFailureOf goes by the innermost stage, since the connection to a sentinel has stages of its own.
func connectFailureOf(err error) evidence.ConnectFailure {
	setup, inSetup := errors.AsType[*node.StageError](err)
	if !inSetup {
		return evidence.ConnectOther
	}
	_, hasInnerStage := errors.AsType[*node.StageError](setup.Err)
	switch {
	case hasInnerStage:
		return connectFailureOf(setup.Err)
	case node.MayBeFull(setup):
		return evidence.ConnectClosed
	case setup.Stage == node.Via:
		return evidence.ConnectTunnel
	case setup.Stage == node.TLS:
		return handshakeFailureOf(setup.Err)
	case setup.Stage == node.Dial:
		return dialFailureOf(setup.Err)
	}
	return evidence.ConnectOther
}

func dialFailureOf(err error) evidence.ConnectFailure {
	_, isUnknownHost := errors.AsType[*net.DNSError](err)
	_, isOfNetwork := errors.AsType[*net.OpError](err)
	isOfSocketFile := errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission)
	switch {
	case isUnknownHost:
		return evidence.ConnectUnknownHost
	case node.RefusedByPeer(err):
		return evidence.ConnectRefused
	case node.Classify(err) == node.TimedOut, isOfNetwork && !isOfSocketFile:
		return evidence.ConnectNoResponse
	}
	return evidence.ConnectOther
}

func handshakeFailureOf(err error) evidence.ConnectFailure {
	_, isWrongName := errors.AsType[x509.HostnameError](err)
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	network, isOfNetwork := errors.AsType[*net.OpError](err)
	switch {
	case isWrongName:
		return evidence.ConnectWrongName
	case isInvalid && invalid.Reason == x509.Expired:
		return evidence.ConnectOther // no option helps, and the error says it all
	case isUntrusted:
		return evidence.ConnectUntrusted
	case isOfNetwork && network.Op == "remote error": // how crypto/tls returns the server's alert
		return alertFailureOf(network.Err)
	}
	return evidence.ConnectNoTLS
}

// alertFailures has the TLS alerts for which an option helps, by their numbers in RFC 8446.
var alertFailures = map[tls.AlertError]evidence.ConnectFailure{
	40:  evidence.ConnectClientCertificate, // handshake failure, which TLS 1.2 sends for lack of a certificate
	42:  evidence.ConnectClientCertificate, // bad certificate
	43:  evidence.ConnectClientCertificate, // unsupported certificate
	44:  evidence.ConnectClientCertificate, // revoked certificate
	45:  evidence.ConnectClientCertificate, // expired certificate
	46:  evidence.ConnectClientCertificate, // unknown certificate
	48:  evidence.ConnectClientCertificate, // unknown certificate authority
	112: evidence.ConnectWrongName,         // unrecognized name
	116: evidence.ConnectClientCertificate, // certificate required
}

// alertFailureOf compares texts, since crypto/tls does not export the type of an alert that it has received.
func alertFailureOf(received error) evidence.ConnectFailure {
	for alert, failure := range alertFailures {
		if received.Error() == alert.Error() {
			return failure
		}
	}
	return evidence.ConnectOther
}
