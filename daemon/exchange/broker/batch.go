package broker

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// batchForm describes requests whose orders the exchange accepts or refuses one by one. Warder can then send some of them, and refuse the others.
type batchForm struct {
	Match `yaml:",inline"`
	// Linked is the condition under which the orders of a request depend on each other after all.
	Linked expr.Expression `yaml:"linked"`
	// Number is the member that numbers the orders of a request or an answer, from FirstNumber on. Total is the request's member that counts them.
	Number      string       `yaml:"number"`
	FirstNumber int          `yaml:"first_number"`
	Total       string       `yaml:"total"`
	Single      *singleOrder `yaml:"single"`

	// Errors maps the JSON pointers of the answer's lists to what they have for a refused order.
	Errors map[string]string `yaml:"errors"`
	// TryAgain replaces texts in these errors, if the order can pass later.
	TryAgain map[string]string `yaml:"try_again"`
	// Accepted points to the list of accepted orders, if Errors has a list with only the refused ones.
	Accepted string `yaml:"accepted"`
	// Partly maps a JSON pointer to its text in an answer without errors, and to that in an answer with some.
	Partly map[string][]string `yaml:"partly"`
	// Answer is the answer with empty lists, for a batch of which nothing is sent. It has the placeholders of a [SocketRefusal].
	Answer   string `yaml:"answer"`
	TimeUnit string `yaml:"time_unit"`
}

// singleOrder says how to send the last order of a batch alone, at an exchange whose batches need two orders.
type singleOrder struct {
	Path string `yaml:"path"`
	// Message is the name of the message for one order. NameAt points to the name, in messages and in their answers.
	Message string `yaml:"message"`
	NameAt  string `yaml:"name_at"`
	// Result is the order's element in the answer to the batch. "{json:/pointer}" stands for a value of the exchange's answer.
	Result string `yaml:"result"`
}

func (p *Profile) compileBatches() error {
	var errs []error
	for i := range p.Batches {
		errs = append(errs, syntax.Within(fmt.Sprintf("batch %d", i+1), p.Batches[i].compile(p)))
	}
	return errors.Join(errs...)
}

func (f *batchForm) compile(p *Profile) error {
	templates := append(slices.Collect(maps.Values(f.Errors)), cmp.Or(f.Answer, "{}"))
	pointers := slices.AppendSeq(slices.AppendSeq([]string{f.Accepted}, maps.Keys(f.Errors)), maps.Keys(f.Partly))
	if s := f.Single; s != nil {
		if f.Answer == "" || len(f.Errors) != 1 || s.Path != "" && (s.Path[0] != '/' || wire.CheckPath(s.Path) != nil) {
			return errors.New("single needs answer and one list in errors, and its path must be valid")
		}
		templates, pointers = append(templates, s.Result), append(pointers, s.NameAt)
	}
	switch {
	case slices.ContainsFunc(templates, func(text string) bool { return !json.Valid([]byte(text)) }):
		return errors.New("errors, answer and result must be JSON")
	case syntax.HasValue(f.Partly, func(texts []string) bool { return len(texts) != 2 }):
		return errors.New("each entry of partly needs two texts")
	case f.FirstNumber != 0 && f.FirstNumber != 1:
		return errors.New("first_number must be 0 or 1")
	case f.TimeUnit != "" && expr.CheckTimeUnit([]string{f.TimeUnit}) != nil:
		return fmt.Errorf("unknown time_unit %q", f.TimeUnit)
	}
	expr.MarkGuards(&f.Linked)
	return errors.Join(f.check(p), syntax.CheckJSONPointers(pointers), expr.NewRequestScope(p.IsOwn).CompileAll(expr.Bool, &f.Linked))
}

// Batch is a request with orders that do not depend on each other.
type Batch struct {
	call    *Call
	form    *batchForm
	objects []*wire.Object
	// Parts has a request for each element of the batch, with only that element. An order's own stops stay in it.
	Parts []LeasedCall
}

// LinksOrders reports whether the further orders of a request depend on its first one, as the stops of an entry do.
func (c *Call) LinksOrders() bool {
	if len(c.orders) < 2 {
		return false
	}
	objects, _ := c.endpoint.Attributes.findOrders(wire.RootObject(c.request)) // they were read before
	form := c.batchForm()
	return len(objects) == 1 || form != nil && form.links(c, objects)
}

func (c *Call) batchForm() *batchForm {
	return syntax.Find(c.profile.Batches, func(f *batchForm) bool { return f.Matches(c.profile, c.request) })
}

func (f *batchForm) links(c *Call, objects []*wire.Object) bool {
	return slices.ContainsFunc(objects, func(o *wire.Object) bool {
		r := orderReader{profile: c.profile, endpoint: c.endpoint, Request: c.request, Order: o}
		return r.holds(&f.Linked) || r.err != nil
	})
}

// Split returns the request as a batch, or nil if it must pass or fail as a whole. Each part is checked and read like a bot's request.
// symbols is as in [Call.WithSymbols].
func (c LeasedCall) Split(symbols trade.SymbolLookup) *Batch {
	if len(c.orders) < 2 || c.endpoint.Effect != trade.Increases {
		return nil
	}
	b := &Batch{call: c.Call, form: c.batchForm()}
	if b.form == nil {
		return nil
	}
	b.objects, _ = c.endpoint.Attributes.findOrders(wire.RootObject(c.request)) // they were read before
	if len(b.objects) < 2 || !wire.AreWholeList(b.objects) || b.form.links(c.Call, b.objects) {
		return nil
	}
	for _, o := range b.objects {
		request := c.request.Clone()
		if request.SetList(o, []string{o.Text()}) != nil {
			return nil
		}
		part, err := c.withRequest(request, symbols)
		if err != nil {
			return nil
		}
		b.Parts = append(b.Parts, part)
	}
	return b
}

// withRequest classifies, checks and reads a changed request. Its endpoint can be another: a batch of only cancellations cancels.
func (c *Call) withRequest(request *wire.Parsed, symbols trade.SymbolLookup) (_ LeasedCall, err error) {
	changed := &Call{profile: c.profile, request: request, endpoint: c.endpoint, standIns: c.standIns, tokens: c.tokens}
	if request.Method != methodFIX {
		if changed.endpoint, err = c.profile.classify(request); err != nil {
			return LeasedCall{}, err
		}
	}
	if changed, err = c.profile.readCall(changed); err == nil && changed.lacksSymbols {
		changed, err = changed.WithSymbols(symbols)
	}
	return LeasedCall{changed}, err
}

// Join returns the request with some of the parts, of which the caller may have changed the orders. There must be at least one.
func (b *Batch) Join(parts []LeasedCall, symbols trade.SymbolLookup) (LeasedCall, error) {
	source := &b.call.endpoint.Attributes
	var texts []string
	for i, part := range parts {
		objects, err := source.findOrders(wire.RootObject(part.request))
		if err != nil || len(objects) != 1 {
			return LeasedCall{}, wire.Malformedf("a part of the batch has lost its order")
		}
		texts = append(texts, b.form.renumbered(objects[0].Text(), func(int) int { return i }))
	}
	if slices.EqualFunc(texts, b.objects, func(text string, o *wire.Object) bool { return text == o.Text() }) {
		return LeasedCall{b.call}, nil
	}
	request := b.call.request.Clone()
	err := request.SetList(b.objects[0], texts)
	if total := (wire.Place{Kind: wire.InJSON, Name: "/" + b.form.Total}); err == nil && request.Has(total) {
		err = request.PutNumber(total, uint64(len(parts)))
	}
	if err == nil && len(parts) == 1 && b.form.Single != nil {
		err = b.form.Single.convert(request, source)
	}
	if err != nil {
		return LeasedCall{}, err
	}
	return b.call.withRequest(request, symbols)
}

// renumbered returns a JSON object with the number of another place in the batch. Places count from 0.
func (f *batchForm) renumbered(object string, place func(old int) int) string {
	if f.Number == "" {
		return object
	}
	x, err := wire.ParseJSON([]byte(object))
	if err != nil {
		return object
	}
	parsed, at := &wire.Parsed{JSON: x}, wire.Place{Kind: wire.InJSON, Name: "/" + f.Number}
	old, err := strconv.Atoi(parsed.JSONText(at.Name))
	if err != nil || parsed.PutNumber(at, uint64(max(0, place(old-f.FirstNumber)+f.FirstNumber))) != nil {
		return object
	}
	return string(parsed.JSON.Text)
}

// convert turns a batch with one order into a request for that order.
func (s *singleOrder) convert(request *wire.Parsed, source *AttributeSource) error {
	objects, err := source.findOrders(wire.RootObject(request))
	if err == nil {
		err = request.Unwrap(objects[0])
	}
	if err == nil && s.NameAt != "" {
		request.MessageName, err = s.Message, request.Put(wire.Place{Kind: wire.InJSON, Name: s.NameAt}, s.Message)
	}
	if s.Path != "" {
		request.Path, request.Segments = s.Path, strings.Split(s.Path[1:], "/")
	}
	return err
}
