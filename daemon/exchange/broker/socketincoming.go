package broker

import (
	"errors"
	"slices"
	"sync"

	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// IncomingSpec says how to read the frames that a broker sends. Its expressions are those for the answers about an account.
type IncomingSpec struct {
	// ID reads the ID of the message that a frame finally answers. It must be empty for a mere acknowledgement.
	ID expr.Expression `yaml:"id"`
	// Status reads a status as in HTTP. The default is 200. From 500 on, the broker may have executed the message.
	Status expr.Expression `yaml:"status"`
	// Body points to the part of an answer that OK, Rejected and OrderID read. The first pointer that exists is used, or else the whole answer.
	Body []string `yaml:"body"`
	// OK, Rejected and OrderID replace those for REST.
	OK       expr.Expression `yaml:"ok"`
	Rejected expr.Expression `yaml:"rejected"`
	OrderID  []string        `yaml:"order_id"`

	Greeting expr.Expression `yaml:"greeting"` // the broker sends the frame by itself on each new connection
	Fill     expr.Expression `yaml:"fill"`     // the frame reports a fill, or the end of an order
	// Ready is the frame after which the broker takes messages. Until then, the node sends only keep-alives.
	Ready expr.Expression `yaml:"ready"`
	Login LoginSpec       `yaml:"login"`
	// Remember stores values that expressions read with recall(key, name).
	Remember []MemoryRule `yaml:"remember"`
	// Redact adds to the profile's redact.
	Redact []string `yaml:"redact"`
}

// compile compiles the expressions, and lets the socket's profile read answers with them.
func (s *IncomingSpec) compile(p *Profile) error {
	sc := expr.NewRowScope(p.IsOwn)
	expr.MarkGuards(&s.Fill, &s.Login.Refused)
	errs := []error{
		sc.CompileAll(expr.Text, &s.ID, &s.Status), sc.CompileAll(expr.Bool, &s.OK, &s.Rejected, &s.Greeting, &s.Fill), syntax.CheckJSONPointers(slices.Concat(s.Body, s.OrderID)),
	}
	errs = append(errs, sc.CompileAll(expr.Bool, &s.Ready, &s.Login.Accepted, &s.Login.Refused))
	for i := range s.Remember {
		errs = append(errs, s.Remember[i].compile(sc))
	}
	if s.OK.Source != "" {
		p.Account.OK = s.OK
	}
	if s.Rejected.Source != "" {
		p.Account.Rejected = s.Rejected
	}
	if len(s.OrderID) > 0 {
		p.OrderID = s.OrderID
	}
	p.Redact = slices.Concat(p.Redact, s.Redact)
	p.redact = p.compileRedact()
	return errors.Join(errs...)
}

// LoginSpec says how a broker answers a login with a session, which can end at any time.
type LoginSpec struct {
	// Accepted and Refused read the frames that follow a connection's first login.
	Accepted expr.Expression `yaml:"accepted"`
	Refused  expr.Expression `yaml:"refused"`
	// RefusedByClosing says that the broker can also refuse that login by closing the connection.
	RefusedByClosing bool `yaml:"refused_by_closing"`
	// RefusedStatus lists the statuses with which the broker refuses a login in the opening request.
	RefusedStatus []int `yaml:"refused_status"`
}

// MemoryRule stores values from a broker's frames, because later messages of the bot only refer to them.
type MemoryRule struct {
	If     expr.Expression             `yaml:"if"`   // reads the whole frame
	Rows   string                      `yaml:"rows"` // if set, the other fields read each element of this list
	Key    expr.Expression             `yaml:"key"`
	Values map[string]*expr.Expression `yaml:"values"`
	// Keep protects the values from being displaced by those of other rules. Use it for the few facts that the broker sends only once.
	Keep bool `yaml:"keep"`
	// Shared lets the credential's other connections to the node recall the values, also later ones.
	Shared bool `yaml:"shared"`
}

func (m *MemoryRule) compile(sc *expr.Scope) error {
	errs := []error{sc.Compile(&m.If, expr.Bool), sc.Compile(&m.Key, expr.Text), syntax.CheckJSONPointers([]string{m.Rows})}
	for _, x := range m.Values {
		if x == nil {
			return errors.New("remember has an empty value")
		}
		errs = append(errs, sc.Compile(x, expr.Text))
	}
	return errors.Join(errs...)
}

func (m *MemoryRule) Apply(frame expr.Row, memory *StreamMemory) {
	if !frame.Reader().IsTrue(&m.If) {
		return
	}
	if m.Shared && memory.Shared != nil {
		memory = memory.Shared
	}
	rows := []expr.Row{frame}
	if m.Rows != "" {
		rows, _ = frame.RowsAt(m.Rows) // a frame without the list adds nothing
	}
	for _, row := range rows {
		r := row.Reader()
		key, values := r.Text(&m.Key), map[string]string{}
		fits := key != "" && len(key) <= wire.MaxIdentifier
		for name, x := range m.Values {
			values[name] = r.Text(x)
			fits = fits && len(values[name]) <= wire.MaxIdentifier
		}
		if fits && r.Err == nil {
			memory.put(key, values, m.Keep)
		}
	}
}

// maxRemembered is how many keys a connection certainly remembers. It holds at most twice as many, and as many again for rules with keep.
const maxRemembered = 512

// StreamMemory has the values that a connection remembers. It forgets those first that were neither stored nor read for the longest time.
type StreamMemory struct {
	Shared *StreamMemory // that of the credential, or nil; set it before the first frame

	mu     sync.Mutex // guards the fields below
	kept   map[string]map[string]string
	recent cache.Generations[string, map[string]string]
}

func (m *StreamMemory) put(key string, values map[string]string, keep bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.kept[key] == nil && (!keep || len(m.kept) == maxRemembered) {
		m.recent.Put(key, values, maxRemembered)
		return
	}
	if m.kept == nil {
		m.kept = map[string]map[string]string{}
	}
	m.kept[key] = values
}

// Recall returns a value that the connection has stored.
func (m *StreamMemory) Recall(key, name string) (text string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	values := m.kept[key]
	if values == nil {
		if values, _ = m.recent.Get(key); values != nil {
			m.recent.Put(key, values, maxRemembered)
		}
	}
	if values == nil && m.Shared != nil {
		return m.Shared.Recall(key, name)
	}
	text, ok = values[name]
	return text, ok
}
