package channel

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"warder/internal/lazy"
)

const (
	// maxAnswer is how many bytes of a receiver's answer a node reads.
	maxAnswer = 64 << 10
	// defaultWait applies to the status 429 without a time, as ntfy sends it.
	defaultWait = time.Minute
	maxWait     = 24 * time.Hour
)

type object = map[string]any

// service is a receiver that gets JSON over HTTP.
type service struct {
	address *url.URL
	encode  func(*Message) any
	sign    func(header http.Header, m *Message, body []byte) // may be nil
	// secrets are removed from the reason in a refusal. If it is nil, the answer's body is not read.
	secrets Fields
	// goneStatus means the same as 410, if it is not 0.
	goneStatus int
}

func (s service) channel() *Channel {
	return &Channel{server: s.address, send: func(ctx context.Context, conn net.Conn, _ *tls.Config, m *Message) (Result, error) {
		request, body, err := newPost(ctx, s.address, s.encode(m))
		if err != nil {
			return Result{}, err
		}
		if s.sign != nil {
			s.sign(request.Header, m, body)
		}
		response, err := roundTrip(conn, request, maxAnswer) //nolint:bodyclose // see roundTrip
		if err != nil {
			return Result{}, err
		}
		return s.judge(response)
	}}
}

func newPost(ctx context.Context, address *url.URL, content any) (_ *http.Request, body []byte, _ error) {
	var buffer bytes.Buffer
	encoder := json.NewEncoder(&buffer)
	encoder.SetEscapeHTML(false) // six bytes for each such character could exceed the 8 KiB that ntfy reads
	if err := encoder.Encode(content); err != nil {
		return nil, nil, err
	}
	body = bytes.TrimSpace(buffer.Bytes()) // so that a receiver that trims the body verifies the signature
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address.String(), bytes.NewReader(body))
	if err == nil {
		request.Header.Set("Content-Type", "application/json")
	}
	return request, body, err
}

// roundTrip returns the final response. The caller closes the connection instead of the body, whose Close would read it to its end.
func roundTrip(conn net.Conn, request *http.Request, limit int64) (*http.Response, error) {
	request.Close = true
	request.Header.Set("User-Agent", cmp.Or(request.Header.Get("User-Agent"), "warder"))
	if err := request.Write(conn); err != nil {
		return nil, err
	}
	for answers := bufio.NewReader(io.LimitReader(conn, limit)); ; {
		if response, err := http.ReadResponse(answers, request); err != nil || response.StatusCode >= http.StatusOK {
			return response, err
		}
	}
}

// judge returns an error unless the status is one of success.
func (s service) judge(response *http.Response) (result Result, _ error) {
	status, header := response.StatusCode, response.Header
	if header.Get("X-RateLimit-Remaining") == "0" { // Discord announces that it would refuse the next message
		result.Wait = parseWait(header.Get("X-RateLimit-Reset-After"))
	}
	if status < http.StatusMultipleChoices {
		return result, nil
	}
	text := fmt.Sprintf("the receiver answered with the status %d", status)
	result.Wait = max(result.Wait, parseWait(header.Get("Retry-After")))
	if s.secrets != nil {
		body, _ := io.ReadAll(response.Body) // the status says enough
		reason, wait := parseRefusal(body)
		if result.Wait = max(result.Wait, wait); reason != "" {
			text += ` and "` + s.secrets.hideIn(reason) + `"`
		}
	}
	if status == http.StatusTooManyRequests && result.Wait == 0 {
		result.Wait = defaultWait
	}
	result.IsGone = status == http.StatusGone || status == s.goneStatus
	return result, failure(text)
}

// parseWait parses seconds or a date (RFC 9110, section 10.2.3). It returns 0 for anything else.
func parseWait(text string) time.Duration {
	seconds, _ := strconv.ParseFloat(text, 64)
	if date, err := http.ParseTime(text); err == nil {
		seconds = time.Until(date).Seconds()
	}
	if !(seconds > 0) { // also NaN
		return 0
	}
	return time.Duration(min(seconds, maxWait.Seconds()) * float64(time.Second))
}

var (
	slackReason = lazy.Regexp(`^[a-z_]+$`)
	word        = lazy.Regexp(`[\pL\pN_-]+`)
)

// parseRefusal parses the body of a chat service's refusal.
func parseRefusal(body []byte) (reason string, wait time.Duration) {
	if body = bytes.TrimSpace(body); slackReason().Match(body) {
		return string(body), 0
	}
	type pause struct {
		RetryAfter json.Number `json:"retry_after"`
	}
	var answer struct {
		pause              // Discord
		Parameters  pause  // Telegram
		Description string // Telegram
		Message     string // Discord
		Error       string // ntfy
	}
	_ = json.Unmarshal(body, &answer) // a proxy's page has no reason
	return cmp.Or(answer.Description, answer.Message, answer.Error), parseWait(string(cmp.Or(answer.RetryAfter, answer.Parameters.RetryAfter)))
}

// hideIn returns a receiver's words as one short line, without those that a field has. A server may repeat the request in its refusal.
func (f Fields) hideIn(reason string) string {
	const longestWord, shortestSecret = 40, 8
	var parts []string
	for name, value := range f {
		if name != "ca" {
			parts = append(parts, word().FindAllString(value, -1)...)
		}
	}
	if f["password"] != "" {
		parts = append(parts, word().FindAllString(basicAuth(f), -1)...)
	}
	m := Message{Title: word().ReplaceAllStringFunc(reason, func(found string) string {
		for _, part := range parts {
			if found == part || len(found) > longestWord || len(part) >= shortestSecret && strings.Contains(found, part) {
				return "..."
			}
		}
		return found
	})}
	line, _ := m.plain()
	return line
}
