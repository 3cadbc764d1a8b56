package bots_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// socketFile is a file in testdata/websocket.
type socketFile struct {
	Symbols []string          `yaml:"symbols"`
	Fields  map[string]string `yaml:"fields"`
	CCXT    []map[string]any  `yaml:"ccxt"`
	Orders  []*orderSocket    `yaml:"orders"`
}

// orderSocket is a WebSocket that takes orders.
type orderSocket struct {
	URL      string                        `yaml:"url"`
	Token    *struct{ At, Pointer string } `yaml:"token"`
	Login    []any                         `yaml:"login"`
	Requests []*struct {
		template  `yaml:",inline"`
		Changes   string   `yaml:"changes"`
		ChangesIn []string `yaml:"changes_in"`
	} `yaml:"requests"`
	Settings map[string]string `yaml:"settings"`
	Hedge    bool              `yaml:"hedge"`
}

// loadSocketFiles returns the exchanges that have WebSockets. It uses those of known that exist.
func loadSocketFiles(t *testing.T, known []*exchange) (exchanges []*exchange) {
	t.Helper()
	files, err := filepath.Glob("testdata/websocket/*.yaml")
	must(t, err)
	for _, file := range files {
		e := &exchange{name: strings.TrimSuffix(filepath.Base(file), ".yaml"), IDFormat: "%d"}
		if at := slices.IndexFunc(known, func(other *exchange) bool { return other.name == e.name }); at >= 0 {
			e = known[at]
		} else {
			e.loadProfile(t)
		}
		e.sockets = loadOnce(file, func() (sockets socketFile) {
			text, err := os.ReadFile(file)
			must(t, err)
			decoder := yaml.NewDecoder(bytes.NewReader(text))
			decoder.KnownFields(true)
			if err := decoder.Decode(&sockets); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			return sockets
		})
		e.Symbols = slices.Concat(e.Symbols, e.sockets.Symbols)
		exchanges = append(exchanges, e)
	}
	return exchanges
}
