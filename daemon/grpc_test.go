package daemon_test

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"warder/internal/testkit/testnode"
)

// grpcAnswer is the answer to a request over gRPC.
type grpcAnswer struct {
	httpStatus      int
	contentType     string
	status, message string // from the trailers
	body            []byte
}

func callGRPC(t testing.TB, n *testnode.Node, who testnode.Caller, procedure, timeout string, body []byte) grpcAnswer {
	t.Helper()
	request := n.Request(t.Context(), who, procedure, body)
	request.ContentLength = -1 // like gRPC's own clients
	request.Header.Set("Content-Type", "application/grpc+proto")
	request.Header.Set("Te", "trailers")
	if timeout != "" {
		request.Header.Set("Grpc-Timeout", timeout)
	}
	got := who.Ask(t, request)
	return grpcAnswer{
		got.Status, got.Header.Get("Content-Type"), got.Trailer.Get("Grpc-Status"), comparableText([]byte(got.Trailer.Get("Grpc-Message"))), got.Body,
	}
}

// overHTTP2 returns the caller with a client that uses HTTP/2.
func overHTTP2(t testing.TB, c testnode.Caller) testnode.Caller {
	t.Helper()
	transport := c.HTTP.Transport.(*http.Transport).Clone()
	transport.ForceAttemptHTTP2 = true
	t.Cleanup(transport.CloseIdleConnections)
	c.HTTP = &http.Client{Transport: transport, Timeout: testnode.Timeout}
	return c
}

// TestGRPCRequestsAreRecorded sends valid and malformed gRPC requests. Each must leave one audit record.
func TestGRPCRequestsAreRecorded(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := benchNode(t)
		bot = overHTTP2(t, bot)
		good := requestOf(t, testnode.RevealRPC, `{"namespace":"default","name":"static"}`)
		for name, test := range map[string]struct {
			body   []byte
			status string
		}{
			"valid":             {testnode.Framed(0, good), "0"},
			"empty message":     {testnode.Framed(0, nil), "3"},
			"no message":        {nil, "12"},
			"truncated prefix":  {[]byte{0, 0}, "13"},
			"truncated message": {testnode.Framed(0, good)[:len(good)], "13"},
			"two messages":      {append(testnode.Framed(0, good), testnode.Framed(0, good)...), "12"},
			"unknown field":     {testnode.Framed(0, append(bytes.Clone(good), 0xfa, 0x07, 1, 'x')), "3"},
			"too large":         {testnode.Framed(0, make([]byte, 520<<10)), "8"},
		} {
			before := n.RecordedOrCounted(t)
			if got := callGRPC(t, n, bot, testnode.RevealRPC, "", test.body); got.status != test.status {
				t.Errorf("%s: status %s %s; want %s", name, got.status, got.message, test.status)
			}
			if records := n.RecordedOrCounted(t) - before; records != 1 {
				t.Errorf("%s: %d records; want 1", name, records)
			}
		}
	})
}

// TestGRPCTimeouts sends requests with enough time, with too little, and with malformed timeouts.
func TestGRPCTimeouts(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := benchNode(t)
		bot = overHTTP2(t, bot)
		body := testnode.Framed(0, requestOf(t, testnode.RevealRPC, `{"namespace":"default","name":"static"}`))
		for timeout, want := range map[string]string{"5S": "0", "5000m": "0", "99999999u": "0", "0n": "4", "0S": "4", "soon": "3", "5": "3", "123456789S": "3"} {
			before := n.AuditRecords(t)
			got := callGRPC(t, n, bot, testnode.RevealRPC, timeout, body)
			if got.status != want {
				t.Errorf("%s: status %s %s; want %s", timeout, got.status, got.message, want)
			}
			if records := n.AuditRecords(t) - before; records != 1 {
				t.Errorf("%s: %d records; want 1", timeout, records)
			}
		}
	})
}

// requestOf converts a request from JSON to binary protobuf.
func requestOf(t testing.TB, procedure, body string) []byte {
	t.Helper()
	service, method, _ := bytes.Cut([]byte(procedure[1:]), []byte("/"))
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
	if err != nil {
		t.Fatal(err)
	}
	input := found.(protoreflect.ServiceDescriptor).Methods().ByName(protoreflect.Name(method)).Input()
	made, err := protoregistry.GlobalTypes.FindMessageByName(input.FullName())
	if err != nil {
		t.Fatal(err)
	}
	message := made.New().Interface()
	if err := protojson.Unmarshal([]byte(body), message); err != nil {
		t.Fatal(err)
	}
	wire, err := proto.Marshal(message)
	if err != nil {
		t.Fatal(err)
	}
	return wire
}

// TestErrorMetadataIsWhereEachProtocolHasIt uses the challenge for an invalid DPoP token. gRPC lacks it: HTTP forbids it in a trailer.
func TestErrorMetadataIsWhereEachProtocolHasIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		stranger := overHTTP2(t, n.Caller(t, nil))
		const unary, stream = "/warder.v1.ClusterService/ListMembers", "/warder.v1.AuditService/TailAudit"
		plain := []byte("{}")
		framed := testnode.Framed(0, plain)
		for _, test := range []struct {
			procedure, contentType string
			body                   []byte
			want                   string
		}{
			{unary, "application/json", plain, "header"},
			{testnode.RevealRPC, "application/json", plain, "header"}, // a fast path
			{unary, "application/grpc-web+json", framed, "header"},    // a response with only trailers
			{stream, "application/connect+json", framed, "body"},
		} {
			request := n.Request(t.Context(), stranger, test.procedure, test.body)
			request.Header.Set("Content-Type", test.contentType)
			request.Header.Set("Authorization", "DPoP invalid")
			got := stranger.Ask(t, request)
			for place, isThere := range map[string]bool{
				"header": got.Header.Get("WWW-Authenticate") != "",
				"body":   bytes.Contains(got.Body, []byte(`"Www-Authenticate":["DPoP`)),
			} {
				if isThere != (place == test.want) {
					t.Errorf("%s as %s: the %s has the challenge: %t; want it in the %s", test.procedure, test.contentType, place, isThere, test.want)
				}
			}
		}
	})
}

//suite:slow
func TestGRPCHasRetryAfterInItsTrailer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		stranger := overHTTP2(t, n.Caller(t, nil))
		for range 20000 {
			request := n.Request(t.Context(), stranger, "/warder.v1.DeviceService/EnrolDevice", testnode.Framed(0, nil))
			request.Header.Set("Content-Type", "application/grpc")
			got := stranger.Ask(t, request)
			if got.Trailer.Get("Grpc-Status") != "8" { // resource exhausted
				continue
			}
			if got.Trailer.Get("Retry-After") == "" || got.Header.Get("Retry-After") != "" {
				t.Errorf("got the header %v and the trailer %v", got.Header, got.Trailer)
			}
			return
		}
		t.Error("no request was rate limited")
	})
}

// TestUnknownMethodGetsAPlain404 matters during an upgrade: only then does a client try another node.
func TestUnknownMethodGetsAPlain404(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		got := n.Operator.Ask(t, n.Request(t.Context(), n.Operator, "/warder.v1.ClusterService/MethodOfALaterRelease", []byte("{}")))
		if got.Status != http.StatusNotFound || !strings.HasPrefix(got.Header.Get("Content-Type"), "text/plain") {
			t.Errorf("got %d %s", got.Status, got.Body)
		}
	})
}
