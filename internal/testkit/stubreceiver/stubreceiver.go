// Package stubreceiver runs receivers of notifications on loopback, for tests. They share no code with the sender.
package stubreceiver

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"

	"warder/internal/testkit/memnet"
)

// Secret is a part of every secret and secret address of the receivers.
const Secret = "canarycanarycanarycanarycanarycanary"

// Message is an accepted message.
type Message struct {
	Type string // of the receiver
	ID   string // empty at the chat services
	Text string // the title and the text
	Raw  string
	To   []string // the mailboxes that have an e-mail
}

// Server has a receiver of each type.
type Server struct {
	web         *httptest.Server
	smtp, smtps string // the addresses of the mail servers

	mu       sync.Mutex
	messages []Message
	refusals map[string]http.HandlerFunc // by the receiver's type
	mail     Mail
	updates  []update
	news     chan struct{} // closed at the next update
	ended    <-chan struct{}
}

// Mail changes how the mail servers behave.
type Mail struct {
	Auth     string            // the one mechanism that they offer; by default PLAIN
	Refusals map[string]string // the answer to RCPT, by mailbox
}

// SetMail applies to later sessions.
func (s *Server) SetMail(m Mail) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mail = m
}

// Refuse lets a handler answer the valid messages of a type. nil ends that.
func (s *Server) Refuse(kind string, answer http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusals[kind] = answer
}

// New starts the receivers, and stops them when the test ends.
func New(t testing.TB) *Server {
	t.Helper()
	s := &Server{refusals: map[string]http.HandlerFunc{}, news: make(chan struct{}), ended: t.Context().Done()}
	s.web = memnet.NewUnstartedServer(t, http.HandlerFunc(s.serveHTTP))
	s.web.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.web.StartTLS()
	t.Cleanup(s.web.Close)
	s.smtp = s.listenForMail(t, func(conn net.Conn) net.Conn { return conn })
	s.smtps = s.listenForMail(t, s.secure)
	return s
}

// listenForMail starts a mail server, and returns its address.
func (s *Server) listenForMail(t testing.TB, wrap func(net.Conn) net.Conn) string {
	t.Helper()
	listener, err := memnet.Of(t).Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var sessions sync.WaitGroup
	sessions.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			sessions.Go(func() { s.serveMail(wrap(conn)) })
		}
	})
	t.Cleanup(func() { _ = listener.Close(); sessions.Wait() })
	return listener.Addr().String()
}

func (s *Server) secure(conn net.Conn) net.Conn {
	return tls.Server(conn, &tls.Config{Certificates: s.web.TLS.Certificates, MinVersion: tls.VersionTLS12})
}

// SMTPS returns the field server for a mail server that begins with TLS.
func (s *Server) SMTPS() string { return "smtps://" + s.smtps }

// Fields returns the fields of a credential for a type of receiver.
func (s *Server) Fields(kind string) map[string]string {
	fields := map[string]map[string]string{
		"webhook":   {"url": s.web.URL + "/hook/" + Secret, "secret": "whsec_" + Secret},
		"slack":     {"url": s.web.URL + "/services/" + Secret},
		"discord":   {"url": s.web.URL + "/api/webhooks/1/" + Secret},
		"ntfy":      {"url": s.web.URL + "/" + Secret, "token": "tk_" + Secret},
		"heartbeat": {"url": s.web.URL + "/ping/" + Secret},
		"telegram":  {"api_url": s.web.URL, "token": "123:" + Secret, "chat_id": "-42"},
		"email":     {"server": "smtp://" + s.smtp, "from": "Warder <w@example.com>", "to": "a@example.com, b@example.com", "username": "w", "password": Secret},
	}[kind]
	fields["ca"] = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.web.Certificate().Raw}))
	return fields
}

// Messages returns the messages of a type that contain a text.
func (s *Server) Messages(kind, text string) []Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.messages), func(m Message) bool { return m.Type != kind || !strings.Contains(m.Text, text) })
}

func (s *Server) accept(m Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages = append(s.messages, m)
}

func (s *Server) serveHTTP(w http.ResponseWriter, r *http.Request) {
	if check, isPing := strings.CutPrefix(r.URL.Path, "/ping/"); isPing {
		s.servePing(w, check)
		return
	}
	if r.URL.Path == "/bot123:"+Secret+"/getUpdates" {
		s.serveUpdates(w, r)
		return
	}
	if r.URL.Path == "/bot123:"+Secret+"/getMe" {
		s.serveName(w, r)
		return
	}
	raw, _ := io.ReadAll(r.Body)
	var body struct {
		Title, Text, Content, Topic, Message string
		Mentions                             struct{ Parse []string } `json:"allowed_mentions"`
		Chat                                 string                   `json:"chat_id"`
		ParseMode                            string                   `json:"parse_mode"`
		Entities                             []struct{ Length int }
		Blocks                               []struct{ Text struct{ Type, Text string } }
	}
	m, isValid := Message{Raw: string(raw)}, json.Unmarshal(raw, &body) == nil && r.Method == http.MethodPost && r.Header.Get("Content-Type") == "application/json"
	switch r.URL.Path {
	case "/hook/" + Secret:
		m.Type, m.ID, m.Text = "webhook", r.Header.Get("Webhook-Id"), body.Title+"\n"+body.Text
		key, _ := base64.StdEncoding.DecodeString(Secret)
		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "%s.%s.%s", m.ID, r.Header.Get("Webhook-Timestamp"), raw)
		isValid = isValid && r.Header.Get("Webhook-Signature") == "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))
	case "/services/" + Secret:
		if isValid = isValid && len(body.Blocks) == 1; isValid {
			block := body.Blocks[0].Text
			m.Type, m.Text = "slack", strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&").Replace(block.Text)
			isValid = block.Type == "plain_text" && len([]rune(block.Text)) <= 3000 && !strings.ContainsAny(block.Text+body.Text, "<>")
		}
	case "/api/webhooks/1/" + Secret:
		inner, isOpened := strings.CutPrefix(body.Content, "```\n")
		inner, isClosed := strings.CutSuffix(inner, "\n```")
		m.Type, m.Text = "discord", inner
		isValid = isValid && isOpened && isClosed && !strings.Contains(inner, "```") && len(utf16.Encode([]rune(body.Content))) <= 2000 &&
			body.Mentions.Parse != nil && len(body.Mentions.Parse) == 0 && r.URL.Query().Get("wait") == "true" && strings.HasPrefix(r.UserAgent(), "DiscordBot (")
	case "/":
		username, password, _ := r.BasicAuth()
		m.Type, m.Text = "ntfy", body.Title+"\n"+body.Message
		isValid = isValid && body.Topic == Secret && len(body.Message) <= 4096 && len(raw) <= 8192 &&
			(r.Header.Get("Authorization") == "Bearer tk_"+Secret || username == "w" && password == Secret)
	case "/bot123:" + Secret + "/sendMessage":
		length := len(utf16.Encode([]rune(body.Text)))
		m.Type, m.Text = "telegram", body.Text
		isValid = isValid && body.Chat == "-42" && body.ParseMode == "" && length <= 4096 && len(body.Entities) == 1 && body.Entities[0].Length == length
	default:
		isValid = false
	}
	if !isValid {
		http.Error(w, "invalid request to "+r.URL.Path, http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	refuse := s.refusals[m.Type]
	s.mu.Unlock()
	if refuse != nil {
		refuse(w, r)
		return
	}
	s.accept(m)
}

// servePing answers like healthchecks.io.
func (s *Server) servePing(w http.ResponseWriter, check string) {
	if check != Secret {
		_, _ = io.WriteString(w, "OK (not found)")
		return
	}
	s.accept(Message{Type: "heartbeat"})
	_, _ = io.WriteString(w, "OK")
}

// serveMail demands TLS and a password.
func (s *Server) serveMail(conn net.Conn) {
	defer conn.Close()
	_, isSecure := conn.(*tls.Conn)
	text, isKnown := textproto.NewConn(conn), false
	s.mu.Lock()
	auth, refusals := cmp.Or(s.mail.Auth, "PLAIN"), s.mail.Refusals
	s.mu.Unlock()
	encode := func(plain string) string { return base64.StdEncoding.EncodeToString([]byte(plain)) }
	ask := func(challenge string) string {
		_ = text.PrintfLine("334 %s", encode(challenge))
		line, _ := text.ReadLine()
		return line
	}
	var to []string
	for answer := "220 stub"; text.PrintfLine("%s", answer) == nil; {
		line, err := text.ReadLine()
		switch verb, _, _ := strings.Cut(line, " "); {
		case err != nil:
			return
		case verb == "EHLO":
			answer = "250-stub\r\n250-STARTTLS\r\n250 AUTH " + auth
		case verb == "STARTTLS":
			_ = text.PrintfLine("220 go on")
			text, isSecure = textproto.NewConn(s.secure(conn)), true
			_, _ = text.ReadLine() // the second EHLO
			answer = "250-stub\r\n250 AUTH " + auth
		case isSecure && auth == "PLAIN" && line == "AUTH PLAIN "+encode("\x00w\x00"+Secret),
			isSecure && auth == "LOGIN" && line == "AUTH LOGIN" && ask("Username:") == encode("w") && ask("Password:") == encode(Secret):
			answer, isKnown = "235 welcome", true
		case verb == "QUIT":
			answer = "221 bye"
		case !isKnown:
			answer = "535 refused: " + line
		case verb == "RCPT":
			mailbox := strings.TrimSuffix(strings.TrimPrefix(line, "RCPT TO:<"), ">")
			if answer = refusals[mailbox]; answer == "" {
				answer, to = "250 ok", append(to, mailbox)
			}
		case verb == "DATA":
			_ = text.PrintfLine("354 go on")
			raw, _ := text.ReadDotBytes()
			answer = s.acceptMail(raw, to)
		default:
			answer = "250 ok"
		}
	}
}

func (s *Server) acceptMail(raw []byte, to []string) (answer string) {
	m, err := mail.ReadMessage(bytes.NewReader(raw))
	if err != nil || !strings.HasPrefix(m.Header.Get("Content-Type"), "text/plain") || m.Header.Get("Bcc") != "" {
		return "554 malformed"
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	s.accept(Message{Type: "email", ID: m.Header.Get("Message-ID"), Text: subject + "\n" + strings.TrimSuffix(string(body), "\n"), Raw: string(raw), To: to})
	return "250 queued"
}
