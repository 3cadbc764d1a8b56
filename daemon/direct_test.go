package daemon_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// Parts of an answer that differ when the same request is repeated.
var (
	incidents = regexp.MustCompile(`[A-Z2-7]{26}`)
	newValues = regexp.MustCompile(`"(token|id|expiresAt|createdAt|revision|notAfter|signature|url)": ?"[^"]*"`)
	newNames  = regexp.MustCompile(`new-[0-9]+`)
	detail    = regexp.MustCompile(`"value":"[^"]*","debug"`) // encoded error details, with the incident id
)

// comparableText returns an answer without the parts that differ each time.
func comparableText(body []byte) string {
	text := detail.ReplaceAllString(incidents.ReplaceAllString(string(body), "ID"), `"value":"…","debug"`)
	return newNames.ReplaceAllString(newValues.ReplaceAllString(text, `"$1":"…"`), "new")
}

//suite:slow
func TestDirectHandlers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := benchNode(t)
		testnode.Case(t, "protobuf", func() { checkDirectHandlersAcceptProtobuf(t, n, bot) })
		testnode.Case(t, "unusual requests", func() { checkDirectHandlersLeaveUnusualRequestsToConnect(t, n, bot) })
		testnode.Case(t, "like Connect", func() { checkDirectHandlersAnswerLikeConnect(t, n, bot) })
	})
}

// TestDirectHandlersAnswerLikeConnect calls each method that has a direct handler twice: once so that this handler answers, and once
// with a content type that only Connect's handler accepts. The answers must be equal, and each request must be recorded once.
func checkDirectHandlersAnswerLikeConnect(t *testing.T, n *testnode.Node, bot testnode.Caller) {
	stranger := n.Workload(t, "default", "stranger")
	const forDirect, forConnect = "application/json", "application/json; charset=utf-8"
	number := 0
	send := func(who testnode.Caller, procedure, contentType, body string) testnode.Answer {
		number++
		return n.Send(t, who, procedure, contentType, []byte(strings.ReplaceAll(body, "new-0", fmt.Sprintf("new-%d", number))))
	}
	write := hotRequest{
		"write", "/warder.v1.CredentialService/PutCredential",
		`{"namespace":"default","name":"new-0","profile":"static","fields":[{"name":"secret","value":"c2VjcmV0"}]}`, true,
	}
	for _, one := range append(hotRequests(), write) {
		who := bot
		if one.withoutToken {
			who.Token = ""
		}
		bodies := map[string]string{
			"valid": one.body, "empty": ``, "no fields": `{}`, "an unknown field": `{"namespace":"default","nmae":"x"}`, "broken": `{"namespace":`,
			"large": `{"namespace":"` + strings.Repeat("x", 12<<10) + `"}`, "too large": `{"namespace":"` + strings.Repeat("x", 520<<10) + `"}`,
			"a missing object": `{"namespace":"default","name":"nothing"}`, "an existing object": strings.ReplaceAll(one.body, "new-0", "static"),
			"escapes": strings.ReplaceAll(one.body, "default", "d\\u0065fault"), "null": strings.Replace(one.body, `"default"`, "null", 1),
			"a field twice": strings.Replace(one.body, "{", `{"namespace":"default",`, 1),
		}
		for name, body := range bodies {
			for of, caller := range map[string]testnode.Caller{
				"a permitted caller": who, "a caller without rights": stranger, "an anonymous caller": n.Caller(t, nil),
			} {
				before := n.RecordedOrCounted(t)
				direct, connect := send(caller, one.procedure, forDirect, body), send(caller, one.procedure, forConnect, body)
				if records := n.RecordedOrCounted(t) - before; records != 2 {
					t.Errorf("%s, %s, by %s: %d records; want 2", one.name, name, of, records)
				}
				if direct.Status != connect.Status || direct.Reason != connect.Reason || comparableText(direct.Body) != comparableText(connect.Body) {
					t.Errorf("%s, %s, by %s: %d %s; want %d %s, as from Connect",
						one.name, name, of, direct.Status, direct.Body, connect.Status, connect.Body)
				}
			}
		}
	}
}

// TestDirectHandlersAcceptProtobuf sends a request in binary form.
func checkDirectHandlersAcceptProtobuf(t *testing.T, n *testnode.Node, bot testnode.Caller) {
	body, err := proto.Marshal(&warderv1.RevealCredentialRequest{Namespace: "default", Name: "static"})
	if err != nil {
		t.Fatal(err)
	}
	got := n.Send(t, bot, testnode.RevealRPC, "application/proto", body)
	var answer warderv1.RevealCredentialResponse
	if err := proto.Unmarshal(got.Body, &answer); err != nil || got.Status != http.StatusOK || len(answer.GetFields()) != 1 {
		t.Errorf("%d %q, %v", got.Status, got.Body, err)
	}
	got = n.Send(t, bot, testnode.RevealRPC, "application/proto", body[:len(body)-1])
	if got.Status != http.StatusBadRequest || got.Reason != "INVALID_ARGUMENT" {
		t.Errorf("a truncated message: %d %s", got.Status, got.Body)
	}
}

// TestDirectHandlersLeaveUnusualRequestsToConnect sends requests that the direct handlers must hand over to Connect: truncated bodies,
// unusual headers and other HTTP methods. Each must get the right status and be recorded once.
func checkDirectHandlersLeaveUnusualRequestsToConnect(t *testing.T, n *testnode.Node, bot testnode.Caller) {
	body := `{"namespace":"default","name":"static"}`
	for name, odd := range map[string]struct {
		method, header string
		length         int
		status         int
	}{
		"a usual request": {
			"POST", "Content-Type: application/json\r\nConnect-Protocol-Version: 1\r\nConnect-Timeout-Ms: 5000\r\n", len(body), 200,
		},
		"an expired deadline":      {"POST", "Content-Type: application/json\r\nConnect-Timeout-Ms: 0\r\n", len(body), 504},
		"an invalid deadline":      {"POST", "Content-Type: application/json\r\nConnect-Timeout-Ms: soon\r\n", len(body), 400},
		"another protocol version": {"POST", "Content-Type: application/json\r\nConnect-Protocol-Version: 2\r\n", len(body), 400},
		"another encoding":         {"POST", "Content-Type: application/json\r\nContent-Encoding: gzip\r\n", len(body), 501},
		"two content types":        {"POST", "Content-Type: application/json\r\nContent-Type: application/proto\r\n", len(body), 200},
		"no content type":          {"POST", "", len(body), 415},
		"another method":           {"PUT", "Content-Type: application/json\r\n", len(body), 405},
		"a truncated body":         {"POST", "Content-Type: application/json\r\n", len(body) + 10, 0},
	} {
		testnode.Case(t, name, func() {
			before := n.AuditRecords(t)
			got := sendRaw(t, n, bot, fmt.Sprintf("%s %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n%sContent-Length: %d\r\n\r\n%s",
				odd.method, testnode.RevealRPC, bot.Token, odd.header, odd.length, body), odd.length > len(body))
			if got.Status != odd.status && odd.status != 0 || got.Status == http.StatusOK && odd.status != http.StatusOK {
				t.Errorf("%d %s; want %d", got.Status, got.Body, odd.status)
			}
			if records := n.AuditRecords(t) - before; records != 1 {
				t.Errorf("%d records; want 1", records)
			}
		})
	}
}

// sendRaw sends the bytes of a request. If truncated is true, it then closes the connection for writing.
func sendRaw(t testing.TB, n *testnode.Node, who testnode.Caller, request string, truncated bool) testnode.Answer {
	t.Helper()
	conn, err := memnet.DialTLS(t, n.Config.API.Advertise, &tls.Config{
		Certificates: []tls.Certificate{*who.Certificate}, NextProtos: []string{"http/1.1"},
		InsecureSkipVerify: true, //nolint:gosec // the server's name is not what these tests are about
	})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, request); err != nil {
		t.Fatal(err)
	}
	if truncated {
		if err := conn.CloseWrite(); err != nil {
			t.Fatal(err)
		}
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return testnode.Answer{Status: response.StatusCode, Reason: testnode.ReasonIn(text), Body: text}
}
