package console

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"warder/api/client"
)

const testHost = "localhost:4711"

// post sends a request as the page does, after change has altered it.
func post(s *server, name, secret, body string, change func(*http.Request)) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodPost, "http://"+testHost+"/api/"+name, strings.NewReader(body))
	request.Header.Set("Origin", "http://"+testHost)
	request.Header.Set("Authorization", "Bearer "+secret)
	if change != nil {
		change(request)
	}
	response := httptest.NewRecorder()
	s.ServeHTTP(response, request)
	return response
}

func ticketOf(s *server) string {
	_, ticket, _ := strings.Cut(s.address(), "#ticket=")
	return ticket
}

func TestAddressWorksOnce(t *testing.T) {
	s := newServer(testHost, nil)
	fromOtherPage := func(r *http.Request) { r.Header.Set("Origin", "http://localhost:1") }
	if post(s, "open", "wrong", "", nil).Code != 401 || post(s, "open", ticketOf(s), "", fromOtherPage).Code != 403 {
		t.Fatal("a wrong ticket or another page has opened the console")
	}
	first, second := post(s, "open", ticketOf(s), "", nil), post(s, "open", ticketOf(s), "", nil)
	if first.Code != 200 || !strings.Contains(first.Body.String(), s.key) || first.Header().Get("Set-Cookie") != "" {
		t.Errorf("the first use got %d %s with %v", first.Code, first.Body, first.Header())
	}
	if second.Code != 401 || !strings.Contains(second.Body.String(), "already used") || strings.Contains(second.Body.String(), s.key) {
		t.Errorf("the second use got %d %s", second.Code, second.Body)
	}
}

func TestOnlyThePageCanCall(t *testing.T) {
	calls := 0
	s := newServer(testHost, map[string]call{"HaltTrading": func(context.Context, []byte) (any, error) { calls++; return calls, nil }})
	header := func(name, value string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set(name, value) }
	}
	for name, c := range map[string]struct {
		change func(*http.Request)
		body   string
		want   int
	}{
		"the page":           {want: 200},
		"DNS rebinding":      {change: func(r *http.Request) { r.Host = "example.com:4711" }, want: 403},
		"another port":       {change: header("Origin", "http://localhost:4712"), want: 403},
		"a sandboxed page":   {change: header("Origin", "null"), want: 403},
		"no origin":          {change: header("Origin", ""), want: 403},
		"no key":             {change: header("Authorization", ""), want: 401},
		"an empty key":       {change: header("Authorization", "Bearer "), want: 401},
		"the ticket as key":  {change: header("Authorization", "Bearer "+ticketOf(s)), want: 401},
		"a link":             {change: func(r *http.Request) { r.Method = http.MethodGet }, want: 405},
		"a preflight":        {change: func(r *http.Request) { r.Method = http.MethodOptions }, want: 405},
		"an RPC not offered": {change: func(r *http.Request) { r.URL.Path = "/api/RevealCredential" }, want: 404},
		"a large request":    {body: strings.Repeat(" ", maxRequest+1), want: 413},
	} {
		before := calls
		response := post(s, "HaltTrading", s.key, c.body, c.change)
		if response.Code != c.want || (calls > before) != (c.want == 200) {
			t.Errorf("%s: got %d after %d calls, want %d", name, response.Code, calls-before, c.want)
		}
		policy := response.Header().Get("Content-Security-Policy")
		if !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") || response.Header().Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("%s: the headers are %v", name, response.Header())
		}
	}
}

func TestFilesHaveNoSecret(t *testing.T) {
	s := newServer(testHost, nil)
	for path, want := range map[string]string{
		"/": "text/html", "/main.js": "text/javascript", "/style.css": "text/css", "/types.d.ts": "", "/../server.go": "", "/.": "", "//": "",
	} {
		response := post(s, "", "", "", func(r *http.Request) { r.Method, r.URL.Path = http.MethodGet, path })
		if got := response.Header().Get("Content-Type"); (response.Code == 200) != (want != "") || !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %d %s, want %q", path, response.Code, got, want)
		}
		if body := response.Body.String(); strings.Contains(body, s.key) || strings.Contains(body, s.ticket) {
			t.Errorf("%s contains a secret", path)
		}
	}
}

var secretName = regexp.MustCompile(`^(token|password|secret|private_key|renewal|leaves|share)`)

// secretIn returns a field of a message that can hold a secret, or "".
func secretIn(message protoreflect.MessageDescriptor) protoreflect.FullName {
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		if field.Kind() == protoreflect.BoolKind { // such as shares_credential
			continue
		}
		if field.Options().(*descriptorpb.FieldOptions).GetDebugRedact() || secretName.MatchString(string(field.Name())) {
			return field.FullName()
		}
		if field.Message() != nil && secretIn(field.Message()) != "" {
			return secretIn(field.Message())
		}
	}
	return ""
}

func TestNoRPCReturnsASecret(t *testing.T) {
	response := func(method string) protoreflect.MessageDescriptor {
		found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(strings.TrimPrefix(method, "/"), "/", ".")))
		if err != nil {
			t.Fatalf("%s: %v", method, err)
		}
		return found.(protoreflect.MethodDescriptor).Output()
	}
	for _, method := range []string{"CredentialService/RevealCredential", "LeaseService/CreateLease", "TokenService/IssueToken", "FactorService/AddFactor"} {
		if secretIn(response("warder.v1."+method)) == "" {
			t.Errorf("this test overlooks the secret of %s", method)
		}
	}
	for _, method := range []string{"CredentialService/PutCredential", "CredentialService/RotateCredential", "ApprovalService/GetApproval"} {
		if field := secretIn(response("warder.v1." + method)); field != "" {
			t.Errorf("a call in lower case returns %s", field)
		}
	}
	if field := secretIn(response("warder.v1.SecretService/ListSecrets").Fields().ByName("secrets").Message()); field != "" {
		t.Errorf("listSecrets returns %s", field)
	}
	c, err := client.Dial(client.Config{Endpoints: []string{"unix://" + filepath.Join(t.TempDir(), "none")}, Retry: client.Retry{Attempts: 1}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for name, rpc := range rpcs(c) {
		_, err := rpc(t.Context(), []byte("{}"))
		failed, ok := errors.AsType[*client.Error](err) // it names the RPC that was really called
		if !ok || !strings.HasSuffix(failed.Method, "/"+name) {
			t.Fatalf("%s: %v", name, err)
		}
		if field := secretIn(response(failed.Method)); field != "" {
			t.Errorf("%s returns %s", name, field)
		}
	}
}

func TestChartCoversItsValues(t *testing.T) {
	for values, want := range map[string]string{"0, 0": "0 1", "-7.7, 0.5": "-10 -5 0 5", "0.01, 0.035": "0.000 0.010 0.020 0.030 0.040", "1e300, 0": "", "1": ""} {
		result, err := handle(drawChart)(t.Context(), []byte(`{"ticks": [{"value": 1}, {"value": 2}], "series": [{"class": "line", "x": [1, 2], "y": [`+values+`]}]}`))
		encoded, _ := json.Marshal(result)
		var chart struct{ Shapes []shape }
		json.Unmarshal(encoded, &chart)
		var labels []string
		for _, s := range chart.Shapes {
			if s.Text != "" {
				labels = append(labels, s.Text)
			}
		}
		if got := strings.Join(labels, " "); got != want || (err == nil) != strings.Contains(string(encoded), `"line`) {
			t.Errorf("%s: got the labels %q and %v, want %q", values, got, err, want)
		}
	}
}

func TestPageThroughATunnelOnAnotherPortSaysWhatToDo(t *testing.T) {
	response := httptest.NewRecorder()
	newServer(testHost, nil).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "http://localhost:9000/", nil))
	if response.Code != http.StatusForbidden || !strings.Contains(response.Body.String(), "ssh -L 4711:localhost:4711") {
		t.Errorf("got %d: %s", response.Code, response.Body)
	}
}
