package broker

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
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

// Incoming is what a broker's frame says. The zero value is a frame that Warder need not know.
type Incoming struct {
	AnswerTo           string // the ID of the message that the frame answers, or ""
	IsGreeting, IsFill bool
	IsReady            bool
	Login              LoginAnswer

	spec *incomingSpec
	row  Row
	text []byte
}

// maxIncoming is the size in bytes above which Warder passes a frame on without parsing it.
const maxIncoming = 1 << 20

// Read reads the broker's next frame. Call it for each frame, before [Stream.Redact].
func (s *Stream) Read(f Frame) Incoming {
	spec, text := &s.socket.Incoming, s.framing.readIncoming(f)
	if len(text) == 0 || len(text) > maxIncoming {
		return Incoming{}
	}
	root := DecodeAnswer(text)
	if root == nil {
		return Incoming{}
	}
	row := (&answer{status: http.StatusOK, root: root, path: s.path, host: s.api.host}).whole()
	for i := range spec.Remember {
		spec.Remember[i].apply(row, &s.memory)
	}
	r := row.reader()
	return Incoming{
		AnswerTo: r.text(&spec.ID), IsGreeting: r.isTrue(&spec.Greeting), IsFill: r.isTrue(&spec.Fill), spec: spec, row: row, text: text,
		IsReady: r.isTrue(&spec.Ready), Login: readLogin(&spec.Login, r),
	}
}

// Answer returns the answer to a message in the form of a response to a request. Call it only if AnswerTo is set.
func (in Incoming) Answer() (status int, body []byte) {
	status = http.StatusOK
	if text := in.row.reader().text(&in.spec.Status); text != "" {
		var err error
		if status, err = strconv.Atoi(text); err != nil || http.StatusText(status) == "" {
			status = http.StatusInternalServerError
		}
	}
	for _, pointer := range in.spec.Body {
		if part, _ := ValueAt(in.row.fields, pointer); part != nil {
			body, _ = json.Marshal(part) // cannot fail for decoded JSON
			return status, body
		}
	}
	return status, in.text
}
