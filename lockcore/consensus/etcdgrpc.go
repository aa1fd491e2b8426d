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
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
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
	const key, rangeEnd, limit, atRevision, keysOnly = 1, 2, 3, 4, 8 // fields of RangeRequest
	body := make([]byte, grpcHeader)
	body = protowire.AppendBytes(protowire.AppendTag(body, key, protowire.BytesType), from)
	body = protowire.AppendBytes(protowire.AppendTag(body, rangeEnd, protowire.BytesType), end)
	body = protowire.AppendVarint(protowire.AppendTag(body, limit, protowire.VarintType), pageKeys)
	body = protowire.AppendVarint(protowire.AppendTag(body, atRevision, protowire.VarintType), uint64(revision))
	body = protowire.AppendVarint(protowire.AppendTag(body, keysOnly, protowire.VarintType), 1)
	binary.BigEndian.PutUint32(body[1:], uint32(len(body)-grpcHeader))
	return body
}

// parsePage reads the keys of a RangeResponse.
func parsePage(message []byte) (p Page, ok bool) {
	const kvs, more = 2, 3 // fields of RangeResponse
	keysOK := true
	ok = eachField(message, func(field protowire.Number, number uint64, data []byte) {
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
	ok = eachField(message, func(field protowire.Number, number uint64, data []byte) {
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
func eachField(message []byte, visit func(field protowire.Number, number uint64, data []byte)) bool {
	for len(message) > 0 {
		field, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return false
		}
		message = message[n:]

		var number uint64
		var data []byte
		switch kind {
		case protowire.VarintType:
			number, n = protowire.ConsumeVarint(message)
		case protowire.BytesType:
			data, n = protowire.ConsumeBytes(message)
		default: // etcd's ranges have no other type
			return false
		}
		if n < 0 {
			return false
		}
		visit(field, number, slices.Clip(data))
		message = message[n:]
	}
	return true
}
