package bots_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wire"
	"warder/daemon/exchange/wsstream"
)

// frameSocket is a WebSocket to a node or an agent.
type frameSocket interface {
	Read(context.Context) (data []byte, isBinary bool, err error)
	Write(data []byte, isBinary bool) error
	Close()
}

// botSocket is a session's WebSocket through a node.
type botSocket struct {
	*session
	socket frameSocket
	url    string
	token  string

	signing sync.Mutex // guards signer
	signer  *wsstream.Stream

	mu       sync.Mutex
	waiting  map[string]chan answer // by the message's ID; guarded by mu, like frames
	frames   []string               // that answer no message
	ended    chan struct{}
	endError error // set before ended is closed
}

func (s *session) leaseText() string { return string(leaseText.Find(s.leaseFields["api_key"])) }

// openSocket opens a WebSocket through the client, and sends the login without waiting for its answer.
func (s *session) openSocket(through *client.Client, spec *orderSocket) (*botSocket, error) {
	return s.openSocketWith(spec, func(url string) (frameSocket, error) {
		return through.OpenBrokerSocket(s.t.Context(), client.BrokerSocketRequest{URL: url, Lease: s.leaseText()})
	})
}

func (s *session) openSocketWith(spec *orderSocket, dial func(url string) (frameSocket, error)) (*botSocket, error) {
	b := &botSocket{session: s, waiting: map[string]chan answer{}, ended: make(chan struct{})}
	if spec.Token != nil {
		a := s.send(s.newRequest(s.random, spec.Token.At, nil, order{}))
		if b.token = wire.TextAt(wire.DecodeAnswer([]byte(a.body)), spec.Token.Pointer); b.token == "" {
			return nil, fmt.Errorf("the request for a token got %+v", a)
		}
	}
	b.url = "wss://" + strings.ReplaceAll(spec.URL, "$token", b.token)
	var err error
	if b.signer, err = b.newStream(); err != nil {
		return nil, err
	}
	if b.socket, err = dial(b.url); err != nil {
		return nil, err
	}
	go b.read()
	s.t.Cleanup(b.close)
	for _, message := range spec.Login {
		data, err := b.sign(s.newRequest(s.random, "WS "+spec.URL, message, order{}), fmt.Sprint(messageIDs+sequence.Add(1)))
		if err != nil {
			return nil, err
		}
		if err := b.socket.Write(data, false); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// messageIDs is the first ID of messages. No other number in an answer has as many digits.
const messageIDs = 7_770_000_000

func (b *botSocket) newStream() (*wsstream.Stream, error) {
	profiles, err := catalog.Builtin()
	if err != nil {
		return nil, err
	}
	return wsstream.New(b.url, profiles.All())
}

func (b *botSocket) close() {
	b.socket.Close()
	<-b.ended
}

func (b *botSocket) read() {
	defer close(b.ended)
	stream, _ := b.newStream() // it has worked for the signer
	for {
		data, _, err := b.socket.Read(context.Background())
		if b.endError = err; err != nil {
			return
		}
		text, answered := string(data), stream.Read(framing.Frame{Data: data}).AnswerTo
		b.mu.Lock()
		b.frames = append(b.frames, text)
		for id, waiting := range b.waiting {
			switch {
			case strings.Contains(text, "Warder: ") && strings.Contains(text, id):
				waiting <- answer{gateway.Refused, text}
			case answered == id:
				waiting <- answer{gateway.Answered, text}
			default:
				continue
			}
			delete(b.waiting, id)
		}
		b.mu.Unlock()
	}
}

// hasFrame returns an error unless the socket has received a frame with all of the texts.
func (b *botSocket) hasFrame(texts ...string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, frame := range b.frames {
		isMatch := true
		for _, text := range texts {
			isMatch = isMatch && strings.Contains(frame, text)
		}
		if isMatch {
			return nil
		}
	}
	return fmt.Errorf("no frame has %q; the last ones are %.500q", texts, b.frames[max(0, len(b.frames)-3):])
}

// sign returns a message with its ID, signed with the lease. A message that the profile does not parse stays unsigned.
func (b *botSocket) sign(r request, id string) ([]byte, error) {
	now := time.Now()
	data := []byte(strings.NewReplacer(
		`"#$message_id"`, id, "$message_id", id, "$token", b.token, `"#$seconds"`, fmt.Sprint(now.Unix()), "$seconds", fmt.Sprint(now.Unix()),
		"$expires", fmt.Sprint(now.Add(10*time.Second).UnixMilli()),
	).Replace(toJSON(r.params)))
	b.signing.Lock()
	defer b.signing.Unlock()
	call, err := b.signer.Parse(framing.Frame{Data: data})
	if errors.Is(err, wire.ErrMalformed) || errors.Is(err, broker.ErrUnclassified) {
		return data, nil
	} else if err != nil {
		return nil, err
	}
	signed, err := call.Sign(b.lease, now)
	return signed.Body, err
}

// send sends a message, and waits for its answer or the end of the connection.
func (b *botSocket) send(r request) answer {
	id, waiting := fmt.Sprint(messageIDs+sequence.Add(1)), make(chan answer, 1)
	data, err := b.sign(r, id)
	if err != nil {
		return answer{malformed, err.Error()}
	}
	b.mu.Lock()
	b.waiting[id] = waiting
	b.mu.Unlock()
	_ = b.socket.Write(data, false) // the connection then ends
	select {
	case a := <-waiting:
		return a
	case <-b.ended:
		if len(waiting) > 0 {
			return <-waiting
		}
		return answer{gateway.Unknown, b.endError.Error()}
	case <-time.After(patience):
		b.t.Errorf("no answer to %s: %v", data, b.hasFrame(id))
		return answer{gateway.Unknown, "no answer"}
	}
}

// plainMessage is [session.plainRequest] for a WebSocket. ok is false if the socket has no order for the instrument's market.
func (s *session) plainMessage(spec *orderSocket, o order) (r request, ok bool) {
	for _, t := range spec.Requests {
		if t.Market == o.Market {
			return s.newRequest(s.random, "WS "+spec.URL, t.Params, o), true
		}
	}
	return r, false
}
