package broker

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// socketRefusal describes the frames with which a broker refuses a message. Warder uses the first entry that matches, or else the last.
type socketRefusal struct {
	match `yaml:",inline"`
	// When is as in refusalTemplate. "rate-limit" applies to each refusal after which the bot may try again.
	When string `yaml:"when"`
	// Before, if set, is a text frame that announces Body. Body is then a binary frame, as in Socket.IO.
	Before string `yaml:"before"`
	// Body is JSON with {message} inside a string. The string "{json:/id}" stands for that value of the bot's message, or for null.
	// {name} stands for the message's name.
	Body string `yaml:"body"`
}

var refusalPlaceholder = regexp.MustCompile(`\{message\}|\{name\}|"\{json:(/[^"{}]*)?\}"`)

func (r *socketRefusal) compile(p *Profile, isLast bool) error {
	if r.When != "" && (r.When != whenClock && r.When != whenRateLimit || isLast) {
		return errors.New("when must be clock or rate-limit, and the last refusal cannot have it")
	}
	if !strings.Contains(r.Body, messagePlaceholder) || !json.Valid([]byte(r.Body)) {
		return fmt.Errorf("a refusal needs a body in JSON that contains %s", messagePlaceholder)
	}
	return r.check(p)
}

// Refusal returns the frames with which the broker would refuse a bot's frame. The frame can be one that [Stream.Parse] does not accept.
// cause is as in [Profile.RefusalResponse]. mayRetry means that the same message can succeed later.
func (s *Stream) Refusal(refused Frame, cause error, mayRetry bool, message string) []Frame {
	rows := s.socket.Refusals
	row, name := &rows[len(rows)-1], ""
	if request, err := s.readMessage(refused); err == nil {
		name = request.messageName
		if at := slices.IndexFunc(rows, func(r socketRefusal) bool {
			return (r.When == "" || r.When == whenRateLimit && mayRetry || r.When == whenClock && errors.Is(cause, ErrClock)) && r.matches(s.socket.profile, request)
		}); at >= 0 {
			row = &rows[at]
		}
	}
	text, _ := s.framing.readOutgoing(refused) // without a text, the values are null
	body := row.bodyFor(DecodeAnswer(text), name, message)
	if row.Before != "" {
		return []Frame{{Data: []byte(row.Before)}, {Data: body, IsBinary: true}}
	}
	frame, err := s.framing.write(refused, body)
	if err != nil || string(frame.Data) == string(body) { // brokers send plain JSON as text
		frame = Frame{Data: body}
	}
	return []Frame{frame}
}

func (r *socketRefusal) bodyFor(refused any, name, message string) []byte {
	return refusalPlaceholder.ReplaceAllFunc([]byte(r.Body), func(placeholder []byte) []byte {
		pointer, isValue := strings.CutPrefix(strings.TrimSuffix(string(placeholder), `}"`), `"{json:`)
		if !isValue {
			quoted := quoteJSON(message)
			if string(placeholder) == "{name}" {
				quoted = quoteJSON(name)
			}
			return []byte(quoted[1 : len(quoted)-1])
		}
		value, _ := ValueAt(refused, pointer)
		text, _ := json.Marshal(value) // cannot fail for decoded JSON
		return text
	})
}
