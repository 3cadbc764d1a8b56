package codec_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/codec"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

const maxBytes = 4096

// policyService counts the requests that reach its handler.
type policyService struct {
	warderv1connect.UnimplementedPolicyServiceHandler
	requests int
}

func (p *policyService) PutPolicy(_ context.Context, request *warderv1.PutPolicyRequest) (*warderv1.PutPolicyResponse, error) {
	p.requests++
	return &warderv1.PutPolicyResponse{Policy: &warderv1.Policy{Namespace: request.GetNamespace()}}, nil
}

func newChecker(t testing.TB) *codec.Checker {
	t.Helper()
	checker, err := codec.NewChecker()
	if err != nil {
		t.Fatal(err)
	}
	return checker
}

func startServer(t *testing.T) (*httptest.Server, *policyService) {
	t.Helper()
	handler := &policyService{}
	mux := http.NewServeMux()
	rpcs := connect.NewServer(newChecker(t).Interceptor())
	warderv1connect.RegisterPolicyServiceHandler(rpcs, handler)
	connecthttp.Mount(mux, rpcs, codec.HandlerOptions(maxBytes)...)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server, handler
}

func TestInvalidJSONRequestsAreRefused(t *testing.T) {
	const secret = "canary-7f3a"
	tests := map[string]struct {
		body, status string
		want         string
	}{
		"valid":          {`{"namespace":"a","name":"b","text":"permit"}`, "200", `"namespace"`},
		"unknown field":  {`{"namespace":"a","name":"b","txt":"x"}`, "400", "has no field \\\"txt\\\""},
		"wrong type":     {`{"namespace":"a","name":"b","text":{"` + secret + `":1}}`, "400", "cannot parse"},
		"bad number":     {`{"namespace":"a","name":"b","expectedRevision":"` + secret + `"}`, "400", "cannot parse"},
		"truncated":      {`{"namespace":"a","na`, "400", "cannot parse"},
		"duplicate":      {`{"namespace":"a","namespace":"b"}`, "400", "cannot parse"},
		"two spellings":  {`{"namespace":"a","name":"b","text":"x","expectedRevision":"1","expected_revision":"1"}`, "400", "cannot parse"},
		"invalid UTF-8":  {"{\"namespace\":\"a\",\"name\":\"b\",\"text\":\"\xff\"}", "400", "cannot parse"},
		"upper-case":     {`{"namespace":"A","name":"b","text":"x"}`, "400", "namespace"},
		"broken rule":    {`{"namespace":"a","name":"` + secret + `!","text":"x"}`, "400", "name"},
		"double dash":    {`{"namespace":"a--b","name":"b","text":"x"}`, "400", "namespace"},
		"no text":        {`{"namespace":"a","name":"b"}`, "400", "text"},
		"too large":      {`{"namespace":"a","name":"b","text":"` + strings.Repeat("x", maxBytes) + `"}`, "429", "larger"},
		"far too large":  {`{"namespace":"a","name":"b","text":"` + strings.Repeat("x", 3*maxBytes) + `"}`, "429", "larger"},
		"deep nesting":   {strings.Repeat(`{"a":`, 50) + "1" + strings.Repeat("}", 50), "400", ""},
		"empty message":  {`{}`, "400", "namespace"},
		"empty body":     {``, "400", "namespace"},
		"secret as name": {`{"` + secret + strings.Repeat("x", 100) + `":1}`, "400", "cannot parse"},
	}
	server, handler := startServer(t)
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			before := handler.requests
			response, err := http.Post(server.URL+warderv1connect.PolicyServicePutPolicyProcedure, "application/json", strings.NewReader(test.body))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = response.Body.Close() }()
			body, _ := io.ReadAll(response.Body)
			if !strings.HasPrefix(response.Status, test.status) || !strings.Contains(string(body), test.want) {
				t.Errorf("got %s %s, want %s and %q", response.Status, body, test.status, test.want)
			}
			if strings.Contains(string(body), secret) {
				t.Errorf("the refusal quotes the body: %s", body)
			}
			if reached := handler.requests > before; reached != (test.status == "200") {
				t.Errorf("the request reached the handler: %v", reached)
			}
		})
	}
}

func TestInvalidBinaryRequestsAreRefused(t *testing.T) {
	good, err := proto.Marshal(&warderv1.PutPolicyRequest{Namespace: "a", Name: "b", Text: "x"})
	if err != nil {
		t.Fatal(err)
	}
	unknown := protowire.AppendVarint(protowire.AppendTag(bytes.Clone(good), 999, protowire.VarintType), 1)
	large := append(bytes.Clone(good), bytes.Repeat([]byte{0}, maxBytes)...)
	tests := map[string]struct {
		body []byte
		want warderv1.Reason
	}{
		"valid":         {good, warderv1.Reason_REASON_UNSPECIFIED},
		"unknown field": {unknown, warderv1.Reason_REASON_UNKNOWN_FIELD},
		"truncated":     {good[:len(good)-1], warderv1.Reason_REASON_INVALID_ARGUMENT},
		"too large":     {large, warderv1.Reason_REASON_TOO_LARGE},
	}
	server, _ := startServer(t)
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			transport := connecthttp.NewTransport(server.Client(), server.URL, connecthttp.WithCodecs(&rawCodec{request: test.body}))
			_, err := warderv1connect.NewPolicyServiceClient(connect.NewClient(transport)).PutPolicy(t.Context(), &warderv1.PutPolicyRequest{})
			if got := reason.Of(err); got != test.want || (err == nil) != (test.want == 0) {
				t.Errorf("got %v (%v), want %v", got, err, test.want)
			}
		})
	}
}

// rawCodec sends fixed bytes instead of the message.
type rawCodec struct {
	connectproto.BinaryCodec
	request []byte
}

func (r *rawCodec) MarshalWrite(_ context.Context, dst io.Writer, _ any) error {
	_, err := dst.Write(r.request)
	return err
}

func TestValidationRulesOfEveryMessageCompile(t *testing.T) {
	var messages []proto.Message
	protoregistry.GlobalTypes.RangeMessages(func(kind protoreflect.MessageType) bool {
		if kind.Descriptor().ParentFile().Package() == "warder.v1" {
			messages = append(messages, kind.New().Interface())
		}
		return true
	})
	checker, err := codec.NewChecker(messages...)
	if err != nil {
		t.Fatal(err)
	}
	for _, message := range messages {
		if got := reason.Of(checker.Check(message)); got == warderv1.Reason_REASON_INTERNAL {
			t.Errorf("cannot evaluate the validation rules of %T", message)
		}
	}
}

func TestUnknownFieldInNestedMessageIsRefused(t *testing.T) {
	checker := newChecker(t)
	principal := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "a", Name: "b"}
	request := &warderv1.GetIdentityRequest{Principal: principal}
	if err := checker.Check(request); err != nil {
		t.Fatal(err)
	}
	principal.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 77, protowire.VarintType), 1))
	if got := reason.Of(checker.Check(request)); got != warderv1.Reason_REASON_UNKNOWN_FIELD {
		t.Errorf("got %v", got)
	}
}

func TestInvalidNestedJSONIsRefused(t *testing.T) {
	const invalid, unknown = warderv1.Reason_REASON_INVALID_ARGUMENT, warderv1.Reason_REASON_UNKNOWN_FIELD
	checker := newChecker(t)
	for resource, want := range map[string]warderv1.Reason{
		`"type":"credential","name":"a"`:            warderv1.Reason_REASON_UNSPECIFIED,
		`"type":"credential","name":"a","name":"a"`: invalid,
		`"type":"credential","name":null,"name":""`: invalid,
		`"type":"credential","names":"a"`:           unknown,
		`"type":"credential","names":null`:          unknown,
		"\"type\":\"credential\",\"name\":\"\xff\"": invalid,
	} {
		request := &warderv1.IssueTokenRequest{}
		body := `{"ttl":"60s","grants":[{"actions":["credential.sign"],"resource":{` + resource + `}}]}`
		if err := codec.JSON(maxBytes).Unmarshal([]byte(body), request); err != nil {
			t.Fatal(err)
		}
		if err := checker.Check(request); reason.Of(err) != want {
			t.Errorf("%s: got %v, want %v", resource, err, want)
		}
	}
}

func TestRefusalNamesTheFieldAndItsForm(t *testing.T) {
	const purposes = "must be one of KEY_PURPOSE_"
	csr := `"csr":"` + strings.Repeat("canary00", 12) + `"`
	token, delegated := &warderv1.IssueTokenRequest{}, &warderv1.IssueDelegatedTokenRequest{}
	for _, test := range []struct {
		request           proto.Message
		body, field, form string
	}{
		{delegated, `{` + csr + `,"purpose":"canary"}`, "purpose", purposes},
		{delegated, `{` + csr + `,"ttl":"60s"}`, "purpose", purposes},
		{delegated, `{` + csr + `,"purpose":99}`, "purpose", purposes},
		{delegated, `{"csr":"-----BEGIN canary"}`, "csr", "base64"},
		{delegated, `{}`, "csr", "it is missing or empty"},
		{delegated, `canary.json`, "", "the body is not valid JSON (line 1:1)"},
		{token, `{"ttl":"5m"}`, "ttl", `seconds, such as "300s"`},
		{token, `{"max_uses":-1}`, "max_uses", "a whole number"},
		{token, `{"grants":{"canary":1}}`, "grants", "a list"},
		{token, `{"grants":[{}, "canary"]}`, "grants[1]", "an object"},
		{token, `{"grants":[{"actions":"canary"}]}`, "grants[0].actions", "a list"},
		{token, `{"grants":[{}, {"resource": {"name":["canary"]}}]}`, "grants[1].resource.name", "a string"},
	} {
		if err := codec.JSON(maxBytes).Unmarshal([]byte(test.body), test.request); err != nil {
			t.Fatal(err)
		}
		err := newChecker(t).Check(test.request)
		if info, _ := reason.Info(err); info.GetReason() != warderv1.Reason_REASON_INVALID_ARGUMENT || info.GetField() != test.field {
			t.Fatalf("%s: got %v for the field %q; want %s", test.body, err, info.GetField(), test.field)
		}
		if !strings.Contains(err.Error(), test.form) || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: got %v; want %q, and nothing of the value", test.body, err, test.form)
		}
	}
}

func FuzzCheck(f *testing.F) {
	checker := newChecker(f)
	f.Add([]byte("\x0a\x01a\x12\x01b\x1a\x01x"))
	f.Add([]byte("\xfa\xff\xff\xff\x0f\x01L"))
	f.Fuzz(func(t *testing.T, data []byte) {
		request := &warderv1.SignWithCredentialRequest{}
		if proto.Unmarshal(data, request) != nil {
			return
		}
		if got := reason.Of(checker.Check(request)); got == warderv1.Reason_REASON_INTERNAL {
			t.Errorf("cannot evaluate the validation rules for %x", data)
		}
	})
}

// FuzzJSON checks that the codec never fails, and that every request it accepts is JSON, has no duplicate field and survives
// being encoded and decoded again.
func FuzzJSON(f *testing.F) {
	for _, text := range []string{
		`{"grants":[{"actions":["credential.sign"],"resource":{"type":"credential","name":"x"}},{}],"ttl":"60s","maxUses":7}`,
		`{"grants":[],"grants":[]}`, `{"maxUses":1,"max_uses":1}`, `{"grants":[{"actions":["a"],"actions":["b"]}]}`, `{"ttl":null}`, `{"maxUses":"1"}`,
		`{"maxUses":1e1}`, `{"maxUses":0e}`, `{"maxUses":-1}`, `{"ttl":"1.5s"}`, `{"grants":[{}{}]}`, `{}{}`, `{"gr\u0061nts":[]}`, `{"unknown":1}`, `[]`, ``,
	} {
		f.Add([]byte(text))
	}
	form := codec.JSON(maxBytes)
	f.Fuzz(func(t *testing.T, data []byte) {
		request, again := &warderv1.IssueTokenRequest{}, &warderv1.IssueTokenRequest{}
		if err := form.Unmarshal(data, request); err != nil {
			t.Fatal(err)
		}
		if len(request.ProtoReflect().GetUnknown()) > 0 || len(data) == 0 {
			return // refused by Check
		}
		if !json.Valid(data) {
			t.Fatalf("%s is accepted, but it is not JSON", data)
		}
		if name, found := duplicateName(json.NewDecoder(bytes.NewReader(data))); found {
			t.Errorf("%s is accepted, but it has two fields %q", data, name)
		}
		encoded, err := form.Marshal(request)
		if err != nil {
			t.Fatalf("%s: %v", data, err)
		}
		if err := form.Unmarshal(encoded, again); err != nil || !proto.Equal(request, again) {
			t.Errorf("%s is decoded as %v, and then as %v: %v", data, request, again, err)
		}
	})
}

// duplicateName reads one JSON value and returns the first name that an object in it has twice.
func duplicateName(decoder *json.Decoder) (string, bool) {
	start, err := decoder.Token()
	if err != nil || start != json.Delim('{') && start != json.Delim('[') {
		return "", false
	}
	names := map[string]bool{}
	for decoder.More() {
		if start == json.Delim('{') {
			name, _ := decoder.Token()
			text, _ := name.(string)
			if names[text] {
				return text, true
			}
			names[text] = true
		}
		if name, found := duplicateName(decoder); found {
			return name, true
		}
	}
	_, _ = decoder.Token() // the end of the object or list
	return "", false
}

func validIssueToken() *warderv1.IssueTokenRequest {
	return &warderv1.IssueTokenRequest{
		Grants: []*warderv1.Grant{{Actions: []string{"credential.sign"},
			Resource: &warderv1.Resource{Type: "credential", Namespace: "default", Name: "x"}}},
		Ttl: &durationpb.Duration{Seconds: 60}, MaxUses: 7,
	}
}

func validSign() *warderv1.SignWithCredentialRequest {
	return &warderv1.SignWithCredentialRequest{Namespace: "trading", Name: "binance-main", Request: &warderv1.HttpRequest{
		Method: warderv1.HttpMethod_HTTP_METHOD_POST, Url: "https://api.binance.com/api/v3/order?symbol=LTCBTC",
		Headers: []*warderv1.HttpHeader{{Name: "Content-Type", Value: "application/x-www-form-urlencoded"}},
	}}
}

// BenchmarkJSON measures what the codec adds to a JSON request: decode, check and encode the response.
func BenchmarkJSON(b *testing.B) {
	form, checker := codec.JSON(maxBytes), newChecker(b)
	for name, test := range map[string]struct{ request, response proto.Message }{
		"reveal": {&warderv1.RevealCredentialRequest{Namespace: "default", Name: "static"}, &warderv1.RevealCredentialResponse{
			Version: 1, State: warderv1.VersionState_VERSION_STATE_ACTIVE, Fields: []*warderv1.SecretField{{Name: "secret", Value: make([]byte, 256)}},
		}},
		"token": {validIssueToken(), &warderv1.IssueTokenResponse{Token: strings.Repeat("x", 700), Id: "x", ExpiresAt: &timestamppb.Timestamp{Seconds: 1}}},
		"sign":  {validSign(), &warderv1.SignWithCredentialResponse{Request: validSign().GetRequest(), EndpointClass: 1, Version: 1}},
	} {
		body, err := form.Marshal(test.request)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := form.Unmarshal(body, test.request); err != nil {
					b.Fatal(err)
				}
				if err := checker.Check(test.request); err != nil {
					b.Fatal(err)
				}
				if _, err := form.Marshal(test.response); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
