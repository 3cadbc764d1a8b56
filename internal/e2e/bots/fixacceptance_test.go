//go:build e2e

package bots_test

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange/fixexchange"
)

// definitionsEnv can name another folder with QuickFIX's acceptance definitions for a FIX 4.4 server than that of the module quickfixgo.
const definitionsEnv = "WARDER_FIX_DEFINITIONS"

// differences are the beginnings of the definitions that Warder does not pass. docs/guides/websockets.md has the reasons.
var differences = []string{"1c_", "1d_InvalidLogonBadSendingTime", "14e_", "19a_", "19b_", "21_"}

// TestFIXAcceptance runs QuickFIX's definitions against an agent and a node. Only the Logon is changed: it gets the lease.
//
//suite:short
func TestFIXAcceptance(t *testing.T) {
	t.Parallel()
	dir := os.Getenv(definitionsEnv)
	if dir == "" {
		module, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/quickfixgo/quickfix").Output()
		must(t, err)
		dir = filepath.Join(strings.TrimSpace(string(module)), "_test/definitions/server/fix44")
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.def"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has no definitions: %v", dir, err)
	}
	f := newFixture(t)
	e := f.addFIX(t, genericVenue("4.4", "FIX.4.4"))[0]
	f.gateways[e.address] = &echoExchange{fixExchange: e}
	f.startNode(t)
	first := f.newFIXSession(t, e)
	address, slots := first.startFIXAgent().Addr().String(), make(chan struct{}, 12)
	var running sync.WaitGroup
	defer running.Wait()
	for i, file := range files {
		s, fields := &fixSession{new(*first.session), e}, e.fields(first.key)
		s.credential, fields["sender_comp_id"] = fmt.Sprint("definition-", i), fmt.Sprint("FIRM", i)
		s.store(fields)
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			name := filepath.Base(file)
			t.Run(name, func(t *testing.T) {
				text, err := os.ReadFile(file)
				must(t, err)
				err = runDefinition(string(text), address, s.signLogon(s.leaseFields, nil))
				if differs := slices.ContainsFunc(differences, func(prefix string) bool { return strings.HasPrefix(name, prefix) }); differs && err != nil {
					t.Skip(err)
				} else if differs {
					t.Error("it passes; remove it from the differences and from the guide")
				}
				must(t, err)
			})
		})
	}
}

var (
	definitionLine = regexp.MustCompile(`^([iIeE])(?:(\d),)?(.*)`)
	relativeTime   = regexp.MustCompile(`<TIME([+-]\d+)?>`)
)

// runDefinition runs the lines of a definition: i connects or disconnects, I sends, E expects a message, and e expects the end.
func runDefinition(text, address string, credentials fixMessage) error {
	conns, readers := map[string]net.Conn{}, map[string]*bufio.Reader{}
	for line := range strings.Lines(text) {
		match := definitionLine.FindStringSubmatch(strings.TrimRight(line, "\r\n"))
		if match == nil {
			continue
		}
		id, body := cmp.Or(match[2], "1"), match[3]
		var err error
		switch match[1] {
		case "i":
			if body == "DISCONNECT" {
				err = conns[id].Close()
			} else if conns[id], err = net.Dial("tcp", address); err == nil {
				defer conns[id].Close()
				readers[id], err = bufio.NewReader(conns[id]), conns[id].SetDeadline(time.Now().Add(patience))
			}
		case "I":
			_, _ = io.WriteString(conns[id], completeMessage(body, credentials)) // the next expectation shows a closed connection
		case "e":
			if got, end := fixexchange.Read(readers[id]); len(got) > 0 || os.IsTimeout(end) {
				err = errors.Join(fmt.Errorf("got %v", fixexchange.Parse(string(got))), end)
			}
		case "E":
			got, end := fixexchange.Read(readers[id])
			if m := fixexchange.Parse(string(got)); !slices.EqualFunc(withoutFrame(fixexchange.Parse(body)), withoutFrame(m), isSameField) {
				err = errors.Join(fmt.Errorf("got %v", m), end)
			}
		}
		if err != nil {
			return fmt.Errorf("%s: %w", strings.ReplaceAll(match[0], "\x01", "|"), err)
		}
	}
	return nil
}

func withoutFrame(m fixMessage) fixMessage { return m.With(9, "").With(10, "") }

func isSameField(want, got fixexchange.Field) bool {
	if want.Tag == 52 || want.Tag == 60 || want.Tag == 122 {
		_, err := time.Parse("20060102-15:04:05", got.Value)
		return got.Tag == want.Tag && err == nil
	}
	return got == want
}

// completeMessage writes the times, and adds the length and the checksum unless the definition has its own.
func completeMessage(text string, credentials fixMessage) string {
	text = relativeTime.ReplaceAllStringFunc(text, func(placeholder string) string {
		seconds, _ := strconv.Atoi(relativeTime.FindStringSubmatch(placeholder)[1])
		if seconds > 0 {
			seconds++ // the format rounds down, which could move the time back within the tolerance
		}
		return time.Now().UTC().Add(time.Duration(seconds) * time.Second).Format("20060102-15:04:05")
	})
	if strings.Contains(text, "\x0135=A\x01") {
		text += strings.ReplaceAll(credentials.String(), "|", "\x01")
	}
	version, rest, _ := strings.Cut(text, "\x01")
	if !strings.HasPrefix(version, "8=") {
		return text
	}
	rest, checksum, hasChecksum := strings.Cut(rest, "\x0110=")
	if hasChecksum {
		rest += "\x01"
	}
	if !strings.Contains("\x01"+rest, "\x019=") {
		rest = fmt.Sprintf("9=%d\x01%s", len(rest), rest)
	}
	text = version + "\x01" + rest
	var sum byte
	for _, b := range []byte(text) {
		sum += b
	}
	return text + "10=" + cmp.Or(checksum, fmt.Sprintf("%03d\x01", sum))
}

// echoExchange is the application that the definitions expect. It returns each order with its fields sorted, and checks nothing.
// Like QuickFIX, it begins each connection with the number 1, and takes one connection for each session.
type echoExchange struct {
	*fixExchange
	connected sync.Map // by SenderCompID
}

func (e *echoExchange) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	plain, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer plain.Close()
	_, _ = io.WriteString(plain, "HTTP/1.1 200 OK\r\n\r\n")
	host, _, _ := strings.Cut(r.Host, ":")
	conn := tls.Server(plain, e.books.TLSConfig(host))
	for reader, number := bufio.NewReader(conn), 1; ; {
		raw, err := fixexchange.Read(reader)
		if err != nil {
			return
		}
		m := withoutFrame(fixexchange.Parse(string(raw)))
		kind, body := m.Type(), fixMessage{}
		switch kind {
		case "A":
			if _, isConnected := e.connected.LoadOrStore(m.Get(49), true); isConnected {
				return
			}
			defer e.connected.Delete(m.Get(49))
			body = fixexchange.Messagef("98=0|108=%s", m.Get(108))
		case "0", "5":
		case "1":
			kind, body = "0", body.With(112, m.Get(112))
		default:
			body = slices.DeleteFunc(slices.Clone(m), func(f fixexchange.Field) bool { return slices.Contains([]int{8, 34, 35, 49, 52, 56}, f.Tag) })
			slices.SortStableFunc(body, func(a, b fixexchange.Field) int { return a.Tag - b.Tag })
		}
		header := fixexchange.Messagef("35=%s|34=%d|49=%s|52=%s|56=%s", kind, number, m.Get(56), time.Now().UTC().Format(fixexchange.TimeFormat), m.Get(49))
		_, _ = conn.Write(append(header, body...).Encode(e.version)) // the next read notices a closed connection
		if number++; kind == "5" {
			return
		}
	}
}
