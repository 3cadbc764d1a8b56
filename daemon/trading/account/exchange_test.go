package account_test

import (
	"context"
	_ "embed"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

//go:embed testdata/example.yaml
var exampleProfile string

var loadExample = sync.OnceValues(func() (*broker.Profile, error) { return broker.Load([]byte(exampleProfile)) })

// exchange answers requests with prepared texts.
type exchange struct {
	t testing.TB

	mu sync.Mutex
	// answers has the answers for each request, which is written as "path?query body". The last answer is repeated. Other requests get an empty list.
	// An answer is the value of "data", or a status followed by a whole body.
	answers  map[string][]string
	requests []string
	hosts    []string // with the header X-Demo, if a request has it
}

const lostAnswer = "lost"

func (e *exchange) send(_ context.Context, call broker.LeasedCall) (int, []byte, error) {
	profile, _ := loadExample()
	key, err := profile.DecodeFields(map[string][]byte{"api_key": []byte("key"), "secret": []byte("secret")})
	if err != nil {
		return 0, nil, err
	}
	signed, err := call.Resign(key, now())
	if err != nil {
		return 0, nil, err
	}
	request := strings.TrimSpace(strings.TrimPrefix(signed.URL, "https://"+call.Host()) + " " + string(signed.Body))
	e.mu.Lock()
	defer e.mu.Unlock()
	e.requests, e.hosts = append(e.requests, request), append(e.hosts, call.Host()+signed.Header.Get("X-Demo"))
	answer := "[]"
	if prepared := e.answers[request]; len(prepared) > 0 {
		answer, e.answers[request] = prepared[0], prepared[min(1, len(prepared)-1):]
	}
	if answer == lostAnswer {
		return 0, nil, errors.New("the answer was lost")
	}
	if first, body, hasBody := strings.Cut(answer, " "); hasBody && len(first) == 3 {
		if status, err := strconv.Atoi(first); err == nil {
			return status, []byte(body), nil
		}
	}
	return http.StatusOK, []byte(`{"code":0,"data":` + answer + `}`), nil
}

// wantRequests checks the requests that contain a text, in any order.
func (e *exchange) wantRequests(containing string, want ...string) {
	e.t.Helper()
	got := slices.DeleteFunc(slices.Clone(e.requests), func(request string) bool { return !strings.Contains(request, containing) })
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		e.t.Errorf("the exchange got the requests\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func now() time.Time { return time.Unix(1_800_000_000, 0).UTC() }

type answers = map[string][]string

const noAccess = `200 {"code":"no-access"}`

func newClient(t testing.TB, prepared answers) (account.Client, *exchange) {
	t.Helper()
	profile, err := loadExample()
	if err != nil {
		t.Fatal(err)
	}
	e := &exchange{t: t, answers: prepared}
	return account.Client{Profile: profile, Send: e.send, Clock: now}, e
}

// orders returns a list of purchases of a symbol.
func orders(symbol string, ids ...string) string {
	rows := make([]string, len(ids))
	for i, id := range ids {
		rows[i] = `{"id":"` + id + `","symbol":"` + symbol + `","side":"buy","qty":"1","price":"10","filled":"0"}`
	}
	return "[" + strings.Join(rows, ",") + "]"
}

func idsOf(listed []trade.ListedOrder) string {
	ids := make([]string, len(listed))
	for i, order := range listed {
		ids[i] = order.ID
	}
	return strings.Join(ids, " ")
}

func wantError(t testing.TB, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one that contains %q", err, text)
	}
}
