package broker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/internal/fixwire"
)

// fixRefusal describes the messages with which a broker refuses a bot's message. Warder uses the first entry that matches.
type fixRefusal struct {
	Types    []string `yaml:"types"`    // of the bot's message; empty for all
	Versions []string `yaml:"versions"` // empty for all
	// EachOrder is sent once for each ClOrdID (11) of the bot's message, and Once after that. Both list fields, beginning with the type:
	// "39=8" is a value, "55" copies the bot's field if there is one, and "37?NONE" has a value in case there is none.
	// A value can be {message}, {uuid}, {now}, or the bot's field with another tag, such as {34}.
	EachOrder string `yaml:"each_order"`
	Once      string `yaml:"once"`
}

// standardFIXRefusals returns the refusals of the FIX standard. The last one applies to all messages.
func standardFIXRefusals() []fixRefusal {
	const report = "37=NONE 11 66 17={uuid} 150=8 39=8 1 55?NONE 54?1 38 152 40 44 151=0 14=0 6=0 60={now} 58={message}"
	orders, old := []string{"D", "E"}, []string{"FIX.4.2"}
	return []fixRefusal{
		{Types: orders, Versions: old, EachOrder: "35=8 20=0 103=0 " + report},
		{Types: orders, EachOrder: "35=8 103=99 " + report},
		{Types: []string{"F"}, Once: "35=9 37?NONE 11?NONE 41?NONE 39=8 434=1 102=2 58={message}"},
		{Types: []string{"G"}, Once: "35=9 37?NONE 11?NONE 41?NONE 39=8 434=2 102=2 58={message}"},
		{Types: []string{"q"}, Once: "35=r 11 37=NONE 530?7 531=0 532=99 58={message}"},
		{Types: []string{"S", "i"}, Versions: old, Once: "35=b 117 297=5 58={message}"},
		{Types: []string{"S"}, Once: "35=AI 131 117?NONE 55?NONE 297=5 58={message}"},
		{Types: []string{"i"}, Once: "35=b 117 297=5 300=99 58={message}"},
		{Once: "35=j 45={34} 372={35} 379={11} 380=0 58={message}"},
	}
}

func (r *fixRefusal) compile() error {
	if !strings.Contains(r.EachOrder+r.Once, messagePlaceholder) {
		return fmt.Errorf("a refusal needs each_order or once, with %s", messagePlaceholder)
	}
	for _, template := range []string{r.EachOrder, r.Once} {
		if template != "" && !strings.HasPrefix(template, "35=") {
			return errors.New("a refusal must begin with its type, such as 35=8")
		}
		for word := range strings.FieldsSeq(template) {
			if tag, _, _ := cutFIXTemplate(word); tag == 0 {
				return fmt.Errorf("cannot parse %q; write TAG, TAG=VALUE or TAG?VALUE", word)
			}
		}
	}
	return nil
}

// cutFIXTemplate parses one field of a refusal. The tag is 0 if it is invalid.
func cutFIXTemplate(word string) (tag int, copies bool, value string) {
	name, value, isFixed := strings.Cut(word, "=")
	if !isFixed {
		name, value, _ = strings.Cut(word, "?")
	}
	if tag, ok := fixNumber(name); ok {
		return tag, !isFixed, value
	}
	return 0, false, ""
}

// maxRefusedOrders is the largest number of reports for one list. A longer list gets the refusal of other messages.
const maxRefusedOrders = 100

// Refusal returns the types and bodies of the messages with which the broker would refuse a bot's whole message. That message can be one
// that [FIXSession.Parse] does not accept. If it says that it may be a repetition, the result says nothing about the state of its orders.
func (s *FIXSession) Refusal(refused FIXMessage, message string, now time.Time) (messages []FIXMessage) {
	orders := refused.orders()
	row := s.gateway.Refusals[slices.IndexFunc(s.gateway.Refusals, func(r fixRefusal) bool {
		fits := !refused.mayBeRepeated() && (r.EachOrder == "" || len(orders) > 0 && len(orders) <= maxRefusedOrders)
		return emptyOrContains(r.Versions, s.logon.Get(tagBeginString)) && (len(r.Types) == 0 || fits && slices.Contains(r.Types, refused.Type()))
	})]
	message = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return ' '
		}
		return r
	}, message)
	const listID = 66
	list := FIXField{listID, refused.Get(listID)}
	for i := 0; i < len(orders) && row.EachOrder != ""; i++ {
		messages = append(messages, fillFIXTemplate(row.EachOrder, append(slices.Clip(orders[i]), list), message, now))
	}
	if row.Once != "" {
		messages = append(messages, fillFIXTemplate(row.Once, refused, message, now))
	}
	return messages
}

func fillFIXTemplate(template string, refused FIXMessage, message string, now time.Time) (m FIXMessage) {
	copyOf := func(tag int) string {
		if value := refused.Get(tag); len(value) <= maxIdentifier && !strings.ContainsFunc(value, isControl) {
			return value
		}
		return ""
	}
	for word := range strings.FieldsSeq(template) {
		tag, copies, value := cutFIXTemplate(word)
		switch other, isTag := fixNumber(strings.Trim(value, "{}")); {
		case value == messagePlaceholder:
			value = message
		case value == "{uuid}":
			value = newUUID()
		case value == "{now}":
			value = now.UTC().Format(fixwire.TimeFormat)
		case isTag && value[0] == '{':
			value = copyOf(other)
		}
		if copies {
			value = cmp.Or(copyOf(tag), value)
		}
		if value != "" {
			m = append(m, FIXField{tag, value})
		}
	}
	return m
}
