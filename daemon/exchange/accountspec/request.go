package accountspec

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// Arguments are the values for the placeholders of a request that Warder makes itself.
type Arguments struct {
	Symbol, ID string
	Since, Now time.Time
	Page       string // [Page.Next] of the previous page, or "" for the first
	// Symbols finds the symbols for the names in the answer. It can be nil.
	Symbols trade.SymbolLookup
	Timeout time.Duration // of a timer
	// AccountID is the broker's name for the account, for a request that [RequestTemplate.NamesAccount].
	AccountID string

	symbolID string // the broker's ID for Symbol
	fields   any    // the row that {field:/pointer} reads
	orders   string // the text for {orders}
	terms    Terms

	hasRelativePrices bool // see [ClosingRequest]
}

var relativePrice = lazy.Regexp(`^[+-][0-9.]{1,32}%?$`)

// RequestTemplate is a request that Warder makes itself. Its URL has a host of the default environment.
type RequestTemplate struct {
	Method  string            `yaml:"method"`
	URL     string            `yaml:"url"`
	Body    string            `yaml:"body"`
	Headers map[string]string `yaml:"headers"`

	profile    *Profile
	purpose    requestPurpose
	host, path string
	pageParam  string
	isPublic   bool // the request has no signature, so the profile's endpoints need not list it
}

// requestPurpose says what one of Warder's own requests may do.
type requestPurpose int

const (
	reads requestPurpose = iota
	cancels
	closes
)

// compile prepares a request. The request may use only the allowed placeholders, and those for the present time.
func (t *RequestTemplate) compile(p *Profile, purpose requestPurpose, allowed ...string) error {
	t.profile, t.purpose, t.Method = p, purpose, cmp.Or(t.Method, http.MethodGet)
	address, _, _ := strings.Cut(strings.TrimPrefix(t.URL, "https://"), "?")
	t.host, t.path, _ = strings.Cut(address, "/")
	t.path = "/" + t.path
	if !slices.Contains(p.Environments[0].Hosts, t.host) {
		return fmt.Errorf("the url %q must begin with https:// and a host of the first environment", t.URL)
	}
	if purpose == closes {
		allowed = append(slices.Clip(allowed), "account_id")
	}
	if strings.Contains(t.URL+t.Body, "{uuid_client_id}") {
		p.Account.usesUUIDs = true
	}
	return syntax.CheckPlaceholders(t.URL+t.Body, append([]string{"nonce", "now_ms", "day_time", "day"}, allowed...))
}

// check builds the request for each environment, with made-up values. orders is the template of one order in a batch.
func (t *RequestTemplate) check(orders string) error {
	example := *t
	example.URL, example.Body = withExampleValues(t.URL), withExampleValues(t.Body)
	for i := range t.profile.Environments {
		e := &t.profile.Environments[i]
		if !t.ExistsIn(e) || t.isPublic {
			continue
		}
		arguments := Arguments{orders: withExampleValues(orders)}
		if t.pageParam != "" {
			arguments.Page = "2"
		}
		if err := t.profile.Check(&example, e, arguments, false); err != nil {
			return fmt.Errorf("in the environment %s: %w", e.Name, err)
		}
	}
	return nil
}

func withExampleValues(text string) string {
	return syntax.Placeholder().ReplaceAllStringFunc(text, func(name string) string {
		if name == "{orders}" {
			return name
		}
		return "1"
	})
}

// ExistsIn reports whether an environment serves the request.
func (t *RequestTemplate) ExistsIn(e *wire.Environment) bool { return t.HostIn(e) != "" }

// HostIn returns the host that serves the request in an environment, or "".
func (t *RequestTemplate) HostIn(e *wire.Environment) string { return e.HostFor(t.host, t.path) }

// PerSymbol reports whether the request is for one symbol.
func (t *RequestTemplate) PerSymbol() bool { return t.uses("{symbol}") }

// PerOrder reports whether the request is for one order.
func (t *RequestTemplate) PerOrder() bool { return t.uses("{id}") }

// NamesAccount reports whether the request needs the account's ID, which the check of the key reads.
func (t *RequestTemplate) NamesAccount() bool { return t.uses("{account_id}") }

func (t *RequestTemplate) uses(text string) bool { return strings.Contains(t.URL+t.Body, text) }

func (t *RequestTemplate) hasJSONBody() bool {
	return strings.HasPrefix(t.Body, `{"`) || strings.HasPrefix(t.Body, "[") || t.Body == "{}"
}

// Cancels reports whether the request cancels orders.
func (t *RequestTemplate) Cancels() bool { return t.purpose == cancels }

// Closes reports whether the request places an order of a [ClosingSpec] or a [TestOrderSpec].
func (t *RequestTemplate) Closes() bool { return t.purpose == closes }

// Build fills in the placeholders.
func (t *RequestTemplate) Build(e *wire.Environment, a Arguments) (wire.Request, error) {
	host := t.HostIn(e)
	if host == "" {
		return wire.Request{}, fmt.Errorf("%s%s does not exist in the environment %s", t.host, t.path, e.Name)
	}
	target, err := a.fill(strings.Replace(t.URL, t.host, host, 1), false)
	if err != nil {
		return wire.Request{}, err
	}
	body, err := a.fill(t.Body, t.hasJSONBody())
	if err != nil {
		return wire.Request{}, err
	}
	r := wire.Request{Method: t.Method, URL: target, Header: http.Header{}, Body: []byte(body)}
	wire.WithHeaders(r.Header, t.profile.Account.Headers, t.Headers, e.Headers)
	if t.hasJSONBody() {
		r.Header.Set("Content-Type", "application/json")
	} else if body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	err = t.setPage(&r, a.Page)
	return r, err
}

// setPage adds the parameter that selects a page to the body, or to the query if there is no body.
func (t *RequestTemplate) setPage(r *wire.Request, page string) error {
	if page == "" {
		return nil
	}
	if t.hasJSONBody() {
		body, err := wire.ParseJSON(r.Body)
		if err == nil {
			r.Body, err = body.Set("/"+t.pageParam, page)
		}
		return err
	}
	// Some brokers percent-encode their cursors themselves, so only the characters of base64 are escaped here.
	param := t.pageParam + "=" + strings.NewReplacer("+", "%2B", "/", "%2F", "=", "%3D").Replace(page)
	switch {
	case len(r.Body) > 0:
		r.Body = append(r.Body, "&"+param...)
	case strings.Contains(r.URL, "?"):
		r.URL += "&" + param
	default:
		r.URL += "?" + param
	}
	return nil
}

// fill replaces the placeholders in a URL, a form or a JSON text. It fails if a value could change the meaning of the text around it.
func (a Arguments) fill(text string, isJSON bool) (filled string, err error) {
	filled = syntax.Placeholder().ReplaceAllStringFunc(text, func(found string) string {
		name, pointer, _ := strings.Cut(found[1:len(found)-1], ":")
		if name == "orders" {
			return a.orders
		}
		value := a.valueOf(name, pointer)
		if !wire.IsSafeIdentifier(value) && (!a.hasRelativePrices || !relativePrice().MatchString(value)) {
			err = fmt.Errorf("the value for %s is empty, too long, or has unusual characters", found)
		}
		if isJSON {
			return value
		}
		return url.QueryEscape(value)
	})
	return filled, err
}

func (a Arguments) valueOf(name, pointer string) string {
	switch name {
	case "symbol":
		return a.Symbol
	case "symbol_id":
		return a.symbolID
	case "id":
		return a.ID
	case "account_id":
		return a.AccountID
	case "field":
		return wire.TextAt(a.fields, pointer)
	case "since_ms":
		return strconv.FormatInt(a.Since.UnixMilli(), 10)
	case "since_s":
		return strconv.FormatInt(a.Since.Unix(), 10)
	case "since_iso":
		return a.Since.UTC().Format(time.RFC3339)
	case "since_time":
		return a.Since.UTC().Format(expr.LayoutMS)
	case "day", "day_time": // {day:/-7} is the date of seven days ago
		days, err := strconv.Atoi(strings.TrimPrefix(pointer, "/"))
		if at := a.Now.UTC().AddDate(0, 0, days); err == nil && name == "day" {
			return at.Format(time.DateOnly)
		} else if err == nil {
			return at.Format(expr.LayoutMS)
		}
	case "now_ms":
		return strconv.FormatInt(a.Now.UnixMilli(), 10)
	case "timeout_s":
		return strconv.FormatInt(int64(a.Timeout/time.Second), 10)
	case "timeout_ms":
		return strconv.FormatInt(a.Timeout.Milliseconds(), 10)
	case "deadline_ms":
		return strconv.FormatInt(a.Now.Add(a.Timeout).UnixMilli(), 10)
	case "nonce":
		return strconv.FormatInt(a.Now.UnixMicro(), 10)
	}
	return a.terms.valueOf(name)
}
