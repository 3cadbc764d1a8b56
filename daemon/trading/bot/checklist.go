package bot

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/market"
	"warder/internal/wait"
)

// Result is the outcome of an [Item].
type Result int

// The results.
const (
	OK      Result = iota + 1
	Warning        // the bot can trade, but its owner should read the detail
	Failed
	Skipped // because an earlier item has failed
)

// Item is one line of a checklist.
type Item struct {
	Name     string
	Result   Result
	Detail   string
	Requests int
	Interval time.Duration // between two such readings while the bot trades; 0 if they are not regular
	Shapes   []Shape

	regular []sentRequest // what is sent in each Interval
}

// sentRequest is a request without its signature.
type sentRequest struct{ url, body string }

// checklist notes the requests of each item. Items run one after the other.
type checklist struct {
	withShapes bool
	items      []Item

	mu      sync.Mutex
	current Item // guarded by mu
}

// run adds an item. A step that sets no result has succeeded.
func (c *checklist) run(name string, interval time.Duration, step func(*Item)) {
	item := Item{Name: name, Result: OK, Interval: interval}
	step(&item)
	c.mu.Lock()
	defer c.mu.Unlock()
	if item.Requests, item.Shapes = c.current.Requests, c.current.Shapes; item.regular == nil {
		item.regular = c.current.regular
	}
	item.Detail = strings.ToValidUTF8(item.Detail, "?")
	c.items, c.current = append(c.items, item), Item{}
}

func (i *Item) set(result Result, format string, args ...any) {
	i.Result, i.Detail = result, fmt.Sprintf(format, args...)
}

func (c *checklist) note(r wire.Request, status int, body []byte) {
	var shape Shape
	if to, err := url.Parse(r.URL); err == nil && c.withShapes {
		shape = NewShape(r.Method, to.Host, to.Path, status, body)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.current.Requests++; status != http.StatusTooManyRequests {
		c.current.regular = append(c.current.regular, sentRequest{r.URL, string(r.Body)})
	}
	if shape.Request != "" && !slices.ContainsFunc(c.current.Shapes, func(s Shape) bool {
		return s.Request == shape.Request && s.Status == shape.Status && s.Code == shape.Code && slices.Equal(s.Fields, shape.Fields)
	}) {
		c.current.Shapes = append(c.current.Shapes, shape)
	}
}

type sending[Request any] = func(context.Context, Request) (int, []byte, error)
type sender = sending[broker.LeasedCall]

func (c *checklist) noting(send sender) sender {
	return func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
		status, body, err := send(ctx, call)
		c.note(call.Unsigned(), status, body)
		return status, body, err
	}
}

// limitedPause outlasts the windows in which brokers limit single endpoints.
const limitedPause = 2500 * time.Millisecond

// repeatingIfLimited repeats a read once after the status 429. A regular reading can have used up the endpoint's limit at that moment.
func repeatingIfLimited(send sender) sender {
	return func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
		status, body, err := send(ctx, call)
		if status != http.StatusTooManyRequests || wait.Sleep(ctx, limitedPause) != nil {
			return status, body, err
		}
		return send(ctx, call)
	}
}

// askingOnce reuses answers. Several items need the same one, and Bitget describes a key only once in a second.
// Some brokers have one long list for the lot sizes of all symbols.
func askingOnce[Request any](send sending[Request], unsigned func(Request) wire.Request) sending[Request] {
	var answers sync.Map // by sentRequest
	return func(ctx context.Context, request Request) (int, []byte, error) {
		r := unsigned(request)
		key := sentRequest{r.URL, string(r.Body)}
		if body, isKnown := answers.Load(key); isKnown {
			return http.StatusOK, body.([]byte), nil
		}
		status, body, err := send(ctx, request)
		if status == http.StatusOK && err == nil {
			answers.Store(key, body)
		}
		return status, body, err
	}
}

func (c *checklist) notingPublic(send PublicSender) PublicSender {
	return func(ctx context.Context, r wire.Request) (int, []byte, error) {
		status, body, err := send(ctx, r)
		c.note(r, status, body)
		return status, body, err
	}
}

func (c *checklist) notingPrices(fetch market.FetchFunc) market.FetchFunc {
	return func(ctx context.Context, address string) ([]byte, time.Time, error) {
		body, made, err := fetch(ctx, address)
		status := http.StatusOK
		if refused, isRefused := err.(market.StatusError); isRefused { //nolint:errorlint // a fetch does not wrap it
			status = refused.Status
		} else if err != nil {
			status = 0
		}
		c.note(wire.Request{Method: http.MethodGet, URL: address}, status, body)
		return body, made, err
	}
}

// Share returns how many per cent of the fullest quota the regular requests of some items use, and names that quota.
func Share(quotas []accountspec.Quota, items ...Item) (percent float64, fullest string) {
	for i := range quotas {
		q, used := &quotas[i], map[string]float64{}
		for _, item := range items {
			for _, r := range item.regular {
				to, err := url.Parse(r.url)
				if err != nil || item.Interval == 0 {
					continue
				}
				name, pool := to.Host, ""
				if q.PerPath {
					name, pool = to.Host+to.Path, to.Path
				}
				used[pool] += 100 * float64(q.WeightOf(r.url+" "+r.body)) / float64(q.Limit) * q.Window.Seconds() / item.Interval.Seconds()
				if used[pool] > percent {
					percent, fullest = used[pool], q.String()+" at "+name
				}
			}
		}
	}
	return percent, fullest
}
