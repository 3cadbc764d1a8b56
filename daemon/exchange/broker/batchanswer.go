package broker

import (
	"net/http"
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// PartRefusal is Warder's refusal of one part of a [Batch].
type PartRefusal struct {
	Place    int // in [Batch.Parts]
	Message  string
	MayRetry bool // the same order can pass later
}

// RefusalOfAll returns the exchange's answer to a batch whose orders it refuses one by one, or nil if the profile does not have it.
func (b *Batch) RefusalOfAll(refused []PartRefusal) []byte {
	if b.form.Answer == "" {
		return nil
	}
	answer, err := wire.ParseJSON(b.emptyAnswer())
	if err != nil {
		return nil
	}
	return b.withErrors(&wire.Parsed{JSON: answer}, refused)
}

func (b *Batch) emptyAnswer() []byte {
	template := SocketRefusal{Body: b.form.Answer, TimeUnit: b.form.TimeUnit}
	return template.BodyFor(wire.DecodeAnswer(b.call.request.Body()), b.call.MessageName(), "")
}

// Answer returns the answer to the whole batch. body is the exchange's answer to the parts that were sent, and refused has the others, sorted by
// their places. An answer that lists no order is an error for the whole request, and stays as it is.
func (b *Batch) Answer(body []byte, refused []PartRefusal) []byte {
	x, err := wire.ParseJSON(body)
	if err != nil || len(refused) == 0 {
		return body
	}
	answer := &wire.Parsed{JSON: x}
	if b.form.Single != nil && len(refused) == len(b.Parts)-1 {
		answer = b.answerFromSingle(answer)
	}
	listsOrders := b.form.Accepted != "" && len(elementsAt(answer, b.form.Accepted)) > 0
	for pointer := range b.form.Errors {
		listsOrders = listsOrders || len(elementsAt(answer, pointer)) > 0
	}
	if !listsOrders {
		return answer.JSON.Text
	}
	for pointer, texts := range b.form.Partly {
		if answer.JSONText(pointer) == texts[0] && answer.Put(wire.Place{Kind: wire.InJSON, Name: pointer}, texts[1]) != nil {
			return body
		}
	}
	if whole := b.withErrors(answer, refused); whole != nil {
		return whole
	}
	return body
}

// answerFromSingle turns the answer to a single order into that to a batch with only this order.
func (b *Batch) answerFromSingle(answer *wire.Parsed) *wire.Parsed {
	single, body := b.form.Single, answer.JSON.Text
	if !b.call.Succeeded(http.StatusOK, body) {
		named := *answer
		if name := (wire.Place{Kind: wire.InJSON, Name: single.NameAt}); single.NameAt != "" && named.Has(name) && named.Put(name, b.call.MessageName()) == nil {
			return &named
		}
		return answer
	}
	x, err := wire.ParseJSON(b.emptyAnswer())
	batch, result := &wire.Parsed{JSON: x}, (&SocketRefusal{Body: single.Result}).BodyFor(wire.DecodeAnswer(body), "", "")
	for pointer := range b.form.Errors {
		if err != nil || batch.PutJSON(pointer, wire.ListOf([]string{string(result)})) != nil {
			return answer
		}
	}
	return batch
}

// elementsAt returns the texts of a list's elements, or nil if there is no list at the pointer.
func elementsAt(answer *wire.Parsed, pointer string) (texts []string) {
	x := answer.JSON
	at, exists := x.ByPointer[pointer]
	if !exists || x.Nodes[at].Kind != wire.JSONArray {
		return nil
	}
	texts = []string{}
	for _, i := range x.Children(at) {
		texts = append(texts, x.Raw(i))
	}
	return texts
}

// withErrors adds the errors to the lists of an answer. It returns nil if the answer has no room for them.
func (b *Batch) withErrors(answer *wire.Parsed, refused []PartRefusal) []byte {
	form := b.form
	placeInBatch := func(sent int) int {
		for _, r := range refused {
			if r.Place <= sent {
				sent++
			}
		}
		return sent
	}
	renumberedAt := func(pointer string) []string {
		rows := elementsAt(answer, pointer)
		for i := range rows {
			rows[i] = form.renumbered(rows[i], placeInBatch)
		}
		return rows
	}
	if rows := renumberedAt(form.Accepted); form.Accepted != "" && rows != nil && answer.PutJSON(form.Accepted, wire.ListOf(rows)) != nil {
		return nil
	}
	for pointer, template := range form.Errors {
		rows := renumberedAt(pointer)
		if rows == nil && form.Accepted == "" { // another version of the API has this list
			continue
		}
		for _, r := range refused {
			at := min(r.Place, len(rows))
			if form.Accepted != "" {
				at = len(rows)
			}
			rows = slices.Insert(rows, at, form.renumbered(b.errorFor(template, r), func(int) int { return r.Place }))
		}
		if answer.PutJSON(pointer, wire.ListOf(rows)) != nil {
			return nil
		}
	}
	return answer.JSON.Text
}

var errorPlaceholder = lazy.Regexp(`\{message\}|\{param:[^"{}]+\}`)

// errorFor fills in a template. {param:NAME} stands for a parameter of the refused order, or for nothing.
func (b *Batch) errorFor(template string, r PartRefusal) string {
	for final, passing := range b.form.TryAgain {
		if r.MayRetry {
			template = strings.Replace(template, final, passing, 1)
		}
	}
	return errorPlaceholder().ReplaceAllStringFunc(template, func(placeholder string) string {
		text := r.Message
		if name, isParam := strings.CutPrefix(strings.TrimSuffix(placeholder, "}"), "{param:"); isParam {
			text, _ = b.objects[r.Place].Get(name)
		}
		quoted := wire.QuoteJSON(text)
		return quoted[1 : len(quoted)-1]
	})
}
