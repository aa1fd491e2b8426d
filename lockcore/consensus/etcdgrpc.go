package consensus

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net/http"
	"net/url"
)

// A long listing is read over gRPC, since the gateway's JSON costs etcd several times what the
// read does. Failures are not reported from here: the gateway repeats the request and explains them.

// grpcTransport speaks HTTP/2 over the connections of a.
func grpcTransport(a access) *http.Transport {
	a.options.TLSConfig = cmp.Or(a.options.TLSConfig, &tls.Config{MinVersion: tls.VersionTLS12}).Clone()
	a.options.TLSConfig.NextProtos = []string{"h2"}
	t := &http.Transport{DialContext: a.dial, Protocols: new(http.Protocols), DisableCompression: true}
	t.Protocols.SetUnencryptedHTTP2(true) // TLS is the dialer's
	return t
}

// The wire types of protobuf that etcd's ranges use.
const (
	wireVarint = 0
	wireBytes  = 2
)

// grpcHeader is the size of a message's compression flag and length.
const grpcHeader = 5

// keysOverGRPC reads one page of keys from the current member.
func (c *Etcd) keysOverGRPC(
	ctx context.Context, t *http.Transport, from, end []byte, revision int64,
) (p Page, ok bool) {
	body := rangeRequest(from, end, revision)
	ctx, cancel := context.WithTimeout(ctx, c.options.DialTimeout+c.options.Timeout)
	defer cancel()
	to := url.URL{Scheme: "http", Host: c.Member(), Path: "/etcdserverpb.KV/Range"}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), bytes.NewReader(body))
	if err != nil {
		return p, false
	}
	req.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}, "Hasleader": {"true"}}
	if token := c.token.Load(); token != nil && *token != "" {
		req.Header.Set("Token", *token)
	}

	c.requests.Add(1)
	resp, err := t.RoundTrip(req)
	if err != nil {
		return p, false
	}
	defer func() { _ = resp.Body.Close() }()

	reply, err := io.ReadAll(io.LimitReader(resp.Body, maxReplySize))
	if err != nil || resp.Trailer.Get("Grpc-Status") != "0" {
		return p, false
	}
	isUncompressed := len(reply) >= grpcHeader && reply[0] == 0
	if !isUncompressed {
		return p, false
	}
	return parsePage(reply[grpcHeader:])
}

// rangeRequest encodes the gRPC message for one page of keys.
func rangeRequest(from, end []byte, revision int64) []byte {
	// The fields of RangeRequest: key, range_end, limit, revision and keys_only.
	body := make([]byte, grpcHeader)
	body = append(binary.AppendUvarint(append(body, 1<<3|wireBytes), uint64(len(from))), from...)
	body = append(binary.AppendUvarint(append(body, 2<<3|wireBytes), uint64(len(end))), end...)
	body = binary.AppendUvarint(append(body, 3<<3|wireVarint), pageKeys)
	body = binary.AppendUvarint(append(body, 4<<3|wireVarint), uint64(revision))
	body = append(body, 8<<3|wireVarint, 1)
	binary.BigEndian.PutUint32(body[1:], uint32(len(body)-grpcHeader))
	return body
}

// parsePage reads the keys of a RangeResponse.
func parsePage(message []byte) (p Page, ok bool) {
	const kvs, more = 2, 3 // fields of RangeResponse
	keysOK := true
	ok = eachField(message, func(field, number uint64, data []byte) {
		switch field {
		case more:
			p.More = number != 0
		case kvs:
			kv, complete := parseKV(data)
			keysOK = keysOK && complete
			p.KVs = append(p.KVs, kv)
		}
	})
	return p, ok && keysOK
}

func parseKV(message []byte) (kv KV, ok bool) {
	const key, created, lease = 1, 2, 6 // fields of KeyValue
	ok = eachField(message, func(field, number uint64, data []byte) {
		switch field {
		case key:
			kv.Key = data
		case created:
			kv.Created = int64(number)
		case lease:
			kv.Lease = int64(number)
		}
	})
	return kv, ok
}

// eachField visits the fields of a protobuf message, and reports whether all could be read.
func eachField(message []byte, visit func(field, number uint64, data []byte)) bool {
	for len(message) > 0 {
		tag, n := binary.Uvarint(message)
		if n <= 0 {
			return false
		}
		number, m := binary.Uvarint(message[n:])
		if m <= 0 {
			return false
		}
		message = message[n+m:]
		switch {
		case tag&7 == wireVarint:
			visit(tag>>3, number, nil)
		case tag&7 == wireBytes && number <= uint64(len(message)):
			visit(tag>>3, 0, message[:number:number])
			message = message[number:]
		default:
			return false
		}
	}
	return true
}
