package broker

import (
	"errors"
	"sync"

	"warder/daemon/core/cache"
)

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
