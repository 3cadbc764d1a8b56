package channel

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"warder/internal/lazy"
)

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
	sign := func(header http.Header, m *Message, body []byte) {
		now, mac := strconv.FormatInt(time.Now().Unix(), 10), hmac.New(sha256.New, key)
		mac.Write([]byte(m.ID + "." + now + "."))
		mac.Write(body)
		header.Set("Webhook-Id", m.ID)
		header.Set("Webhook-Timestamp", now)
		header.Set("Webhook-Signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	return service{address: address, encode: func(m *Message) any { return m }, sign: sign}.channel(), nil
}

// newSlack posts to an incoming webhook. Slack parses mentions and links between angle brackets, so the text has none.
func newSlack(fields Fields) (*Channel, error) {
	address, err := parseServer("url", fields.get("url"), "https://hooks.slack.com/services/...", httpPorts)
	if err != nil {
		return nil, err
	}
	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace
	return service{address: address, secrets: fields, encode: func(m *Message) any {
		title, text := m.plain()
		text = shorten(escape(title+"\n"+text), 3000)
		return object{
			"text": escape(title), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false,
			"blocks": []object{{"type": "section", "text": object{"type": "plain_text", "text": text, "emoji": false}}},
		}
	}}.channel(), nil
}

// newDiscord calls Execute Webhook. The text is a block of code, in which Discord shows no links or markup, and it may mention nobody.
func newDiscord(fields Fields) (*Channel, error) {
	address, err := parseServer("url", fields.get("url"), "https://discord.com/api/webhooks/...", httpPorts)
	if err != nil {
		return nil, err
	}
	query := address.Query()
	query.Set("wait", "true") // otherwise Discord reports no error for a message that it drops
	address.RawQuery = query.Encode()
	const maxContent, suppressEmbeds, fence = 2000, 1 << 2, "```"
	return service{
		address: address, secrets: fields,
		goneStatus: http.StatusNotFound, // Discord blocks addresses that go on using a deleted webhook
		sign: func(header http.Header, _ *Message, _ []byte) {
			header.Set("User-Agent", "DiscordBot (https://warder.invalid, 1)") // Discord may block other forms
		},
		encode: func(m *Message) any {
			title, text := m.plain()
			text = title + "\n" + text
			for strings.Contains(text, "``") {
				text = strings.ReplaceAll(text, "``", "` `")
			}
			content := fence + "\n" + shorten(text, maxContent-2*len(fence+"\n")) + "\n" + fence
			return object{"content": content, "allowed_mentions": object{"parse": []string{}}, "flags": suppressEmbeds}
		},
	}.channel(), nil
}

var (
	ntfyTopic = lazy.Regexp(`^[-_A-Za-z0-9]{1,64}$`)
	ntfyToken = lazy.Regexp(`^[!-~]*$`)
)

// newNtfy publishes JSON, which goes to the server's root. ntfy shows plain text of up to 4096 bytes.
func newNtfy(fields Fields) (*Channel, error) {
	const example = "https://ntfy.sh/TOPIC"
	address, err := parseServer("url", fields.get("url"), example, httpPorts)
	if err != nil {
		return nil, err
	}
	root, topic := path.Split(strings.TrimSuffix(address.Path, "/"))
	if !ntfyTopic().MatchString(topic) || address.RawQuery != "" {
		return nil, errors.New("the field url must end with a topic of 1 to 64 letters, digits, - and _, such as " + example)
	}
	address.Path, address.RawPath = root, ""
	_, password, err := fields.login()
	if err != nil {
		return nil, err
	}
	s, token := service{address: address, secrets: fields}, fields.get("token")
	switch {
	case !ntfyToken().MatchString(token) || token != "" && password != "":
		return nil, errors.New("the credential can have the field token, as ntfy shows it, or the fields username and password")
	case token != "":
		s.sign = func(header http.Header, _ *Message, _ []byte) { header.Set("Authorization", "Bearer "+token) }
	case password != "":
		s.sign = func(header http.Header, _ *Message, _ []byte) {
			header.Set("Authorization", "Basic "+basicAuth(fields))
		}
	}
	s.encode = func(m *Message) any {
		title, text := m.plain()
		return object{"topic": topic, "title": notEncoded(title), "message": cmp.Or(text, title)}
	}
	return s.channel(), nil
}

// basicAuth encodes the fields username and password as RFC 7617 says.
func basicAuth(fields Fields) string {
	username, password, _ := fields.login() // the constructors check them
	return base64.StdEncoding.EncodeToString([]byte(username + ":" + password))
}

var telegramToken = lazy.Regexp(`^[0-9]+:[A-Za-z0-9_-]+$`)

// newTelegram calls sendMessage of the Bot API. The whole text is preformatted, so that Telegram finds no links, mentions or commands in it.
func newTelegram(fields Fields) (*Channel, error) {
	api, err := parseServer("api_url", cmp.Or(fields.get("api_url"), "https://api.telegram.org"), "https://api.telegram.org", httpPorts)
	if err != nil {
		return nil, err
	}
	token, chatID := fields.get("token"), fields.get("chat_id")
	if strings.Trim(api.Path, "/") != "" || api.RawQuery != "" { // another path could lead to somebody else on the same server
		return nil, errors.New("the field api_url must have neither a path nor a query")
	}
	if !telegramToken().MatchString(token) || chatID == "" {
		return nil, errors.New("the credential needs the fields token, as BotFather shows it, and chat_id")
	}
	api.Path = "/bot" + token + "/sendMessage"
	c := service{address: api, secrets: fields, encode: func(m *Message) any {
		title, text := m.plain()
		text = strings.TrimSpace(title + "\n" + text)
		return object{
			"chat_id": chatID, "text": text, "link_preview_options": object{"is_disabled": true},
			"entities": []object{{"type": "pre", "offset": 0, "length": len(utf16.Encode([]rune(text)))}},
		}
	}}.channel()
	c.bot, _, _ = strings.Cut(token, ":")
	if users := fields.get("command_users"); users != "" {
		c.chat = &chat{updates: *api, me: *api, id: chatID, secrets: fields}
		c.chat.updates.Path, c.chat.me.Path = "/bot"+token+"/getUpdates", "/bot"+token+"/getMe"
		c.chat.users, err = parseUsers(users)
	}
	return c, err
}
