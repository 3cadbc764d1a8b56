package broker

import (
	"errors"
	"slices"
	"sync"

	"warder/daemon/core/cache"
)

// incomingSpec says how to read the frames that a broker sends. Its expressions are those for the answers about an account.
type incomingSpec struct {
	// ID reads the ID of the message that a frame finally answers. It must be empty for a mere acknowledgement.
	ID expression `yaml:"id"`
	// Status reads a status as in HTTP. The default is 200. From 500 on, the broker may have executed the message.
	Status expression `yaml:"status"`
	// Body points to the part of an answer that OK, Rejected and OrderID read. The first pointer that exists is used, or else the whole answer.
	Body []string `yaml:"body"`
	// OK, Rejected and OrderID replace those for REST.
	OK       expression `yaml:"ok"`
	Rejected expression `yaml:"rejected"`
	OrderID  []string   `yaml:"order_id"`

	Greeting expression `yaml:"greeting"` // the broker sends the frame by itself on each new connection
	Fill     expression `yaml:"fill"`     // the frame reports a fill, or the end of an order
	// Ready is the frame after which the broker takes messages. Until then, the node sends only keep-alives.
	Ready expression `yaml:"ready"`
	Login loginSpec  `yaml:"login"`
	// Remember stores values that expressions read with recall(key, name).
	Remember []memoryRule `yaml:"remember"`
	// Redact adds to the profile's redact.
	Redact []string `yaml:"redact"`
}

// compile compiles the expressions, and lets the socket's profile read answers with them.
func (s *incomingSpec) compile(p *Profile) error {
	sc := newRowScope(p.isOwn)
	markGuards(&s.Fill, &s.Login.Refused)
	errs := []error{
		sc.compileAll(typeText, &s.ID, &s.Status), sc.compileAll(typeBool, &s.OK, &s.Rejected, &s.Greeting, &s.Fill), checkJSONPointers(slices.Concat(s.Body, s.OrderID)),
	}
	errs = append(errs, sc.compileAll(typeBool, &s.Ready, &s.Login.Accepted, &s.Login.Refused))
	for i := range s.Remember {
		errs = append(errs, s.Remember[i].compile(sc))
	}
	if s.OK.source != "" {
		p.Account.OK = s.OK
	}
	if s.Rejected.source != "" {
		p.Account.Rejected = s.Rejected
	}
	if len(s.OrderID) > 0 {
		p.OrderID = s.OrderID
	}
	p.Redact = slices.Concat(p.Redact, s.Redact)
	p.redact = p.compileRedact()
	return errors.Join(errs...)
}

// loginSpec says how a broker answers a login with a session, which can end at any time.
type loginSpec struct {
	// Accepted and Refused read the frames that follow a connection's first login.
	Accepted expression `yaml:"accepted"`
	Refused  expression `yaml:"refused"`
	// RefusedByClosing says that the broker can also refuse that login by closing the connection.
	RefusedByClosing bool `yaml:"refused_by_closing"`
	// RefusedStatus lists the statuses with which the broker refuses a login in the opening request.
	RefusedStatus []int `yaml:"refused_status"`
}

// memoryRule stores values from a broker's frames, because later messages of the bot only refer to them.
type memoryRule struct {
	If     expression             `yaml:"if"`   // reads the whole frame
	Rows   string                 `yaml:"rows"` // if set, the other fields read each element of this list
	Key    expression             `yaml:"key"`
	Values map[string]*expression `yaml:"values"`
	// Keep protects the values from being displaced by those of other rules. Use it for the few facts that the broker sends only once.
	Keep bool `yaml:"keep"`
}

func (m *memoryRule) compile(sc *scope) error {
	errs := []error{sc.compile(&m.If, typeBool), sc.compile(&m.Key, typeText), checkJSONPointers([]string{m.Rows})}
	for _, x := range m.Values {
		if x == nil {
			return errors.New("remember has an empty value")
		}
		errs = append(errs, sc.compile(x, typeText))
	}
	return errors.Join(errs...)
}

func (m *memoryRule) apply(frame Row, memory *streamMemory) {
	if !frame.reader().isTrue(&m.If) {
		return
	}
	rows := []Row{frame}
	if m.Rows != "" {
		rows, _ = frame.rowsAt(m.Rows) // a frame without the list adds nothing
	}
	for _, row := range rows {
		r := row.reader()
		key, values := r.text(&m.Key), map[string]string{}
		fits := key != "" && len(key) <= maxIdentifier
		for name, x := range m.Values {
			values[name] = r.text(x)
			fits = fits && len(values[name]) <= maxIdentifier
		}
		if fits && r.err == nil {
			memory.put(key, values, m.Keep)
		}
	}
}

// maxRemembered is how many keys a connection certainly remembers. It holds at most twice as many, and as many again for rules with keep.
const maxRemembered = 512

// streamMemory has the values that a connection remembers. It forgets those first that were neither stored nor read for the longest time.
type streamMemory struct {
	mu     sync.Mutex // guards the fields below
	kept   map[string]map[string]string
	recent cache.Generations[string, map[string]string]
}

func (m *streamMemory) put(key string, values map[string]string, keep bool) {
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

// recall returns a value that the connection has stored.
func (m *streamMemory) recall(key, name string) (text string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	values := m.kept[key]
	if values == nil {
		if values, _ = m.recent.Get(key); values != nil {
			m.recent.Put(key, values, maxRemembered)
		}
	}
	text, ok = values[name]
	return text, ok
}
