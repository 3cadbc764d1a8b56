package channel

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
)

// maxAnswer is how many bytes of a receiver's answer a node reads.
const maxAnswer = 64 << 10

type object = map[string]any

// newHTTP returns a channel that posts JSON. sign may be nil.
func newHTTP(address *url.URL, encode func(*Message) any, sign func(header http.Header, m *Message, body []byte)) *Channel {
	return &Channel{server: address, send: func(ctx context.Context, conn net.Conn, _ *tls.Config, m *Message) error {
		body, err := json.Marshal(encode(m))
		if err != nil {
			return err
		}
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, address.String(), bytes.NewReader(body))
		if err != nil {
			return err
		}
		request.Close, request.Header = true, http.Header{"Content-Type": {"application/json"}, "User-Agent": {"warder"}}
		if sign != nil {
			sign(request.Header, m, body)
		}
		if err := request.Write(conn); err != nil {
			return err
		}
		for answers := bufio.NewReader(io.LimitReader(conn, maxAnswer)); ; {
			response, err := http.ReadResponse(answers, request) //nolint:bodyclose // the caller closes the connection, and Close would read the body
			switch {
			case err != nil:
				return err
			case response.StatusCode >= http.StatusMultipleChoices:
				return failure(fmt.Sprintf("the receiver answered with the status %d", response.StatusCode))
			case response.StatusCode >= http.StatusOK:
				return nil
			}
		}
	}}
}

// minSecret is the length of the shortest key of a webhook, in bytes.
const minSecret = 24

// newWebhook signs as Standard Webhooks 1.0 says: HMAC-SHA-256 of "ID.TIME.BODY".
func newWebhook(fields Fields) (*Channel, error) {
	address, err := parseServer("url", fields.get("url"), "https://example.com/hook", httpPorts)
	if err != nil {
		return nil, err
	}
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(fields.get("secret"), "whsec_"))
	if err != nil || len(key) < minSecret {
		return nil, fmt.Errorf(`the credential needs the field secret, with at least %d bytes in Base64; make one with "openssl rand -base64 32"`, minSecret)
	}
	return newHTTP(address, func(m *Message) any { return m }, func(header http.Header, m *Message, body []byte) {
		now, mac := strconv.FormatInt(time.Now().Unix(), 10), hmac.New(sha256.New, key)
		mac.Write([]byte(m.ID + "." + now + "."))
		mac.Write(body)
		header.Set("Webhook-Id", m.ID)
		header.Set("Webhook-Timestamp", now)
		header.Set("Webhook-Signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}), nil
}

// newSlack posts to an incoming webhook. Slack parses mentions and links between angle brackets, so the text has none.
func newSlack(fields Fields) (*Channel, error) {
	address, err := parseServer("url", fields.get("url"), "https://hooks.slack.com/services/...", httpPorts)
	if err != nil {
		return nil, err
	}
	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace
	return newHTTP(address, func(m *Message) any {
		title, text := m.plain()
		text = escape(title + "\n" + text)
		text = strings.ToValidUTF8(text[:min(len(text), 3000)], "")
		return object{
			"text": escape(title), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false,
			"blocks": []object{{"type": "section", "text": object{"type": "plain_text", "text": text, "emoji": false}}},
		}
	}, nil), nil
}

var telegramToken = regexp.MustCompile(`^[0-9]+:[A-Za-z0-9_-]+$`)

// newTelegram calls sendMessage of the Bot API. The whole text is preformatted, so that Telegram finds no links, mentions or commands in it.
func newTelegram(fields Fields) (*Channel, error) {
	api, err := parseServer("api_url", cmp.Or(fields.get("api_url"), "https://api.telegram.org"), "https://api.telegram.org", httpPorts)
	if err != nil {
		return nil, err
	}
	token, chat := fields.get("token"), fields.get("chat_id")
	if strings.Trim(api.Path, "/") != "" || api.RawQuery != "" { // another path could lead to somebody else on the same server
		return nil, errors.New("the field api_url must have neither a path nor a query")
	}
	if !telegramToken.MatchString(token) || chat == "" {
		return nil, errors.New("the credential needs the fields token, as BotFather shows it, and chat_id")
	}
	api.Path = "/bot" + token + "/sendMessage"
	return newHTTP(api, func(m *Message) any {
		title, text := m.plain()
		text = strings.TrimSpace(title + "\n" + text)
		return object{
			"chat_id": chat, "text": text, "link_preview_options": object{"is_disabled": true},
			"entities": []object{{"type": "pre", "offset": 0, "length": len(utf16.Encode([]rune(text)))}},
		}
	}, nil), nil
}
