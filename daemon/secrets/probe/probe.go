// Package probe knows which consumers can test their programs, and carries a rotation's questions to them and their answers back.
//
// A consumer has one record, which its waiting request watches. It has the last question, and the answer to that.
package probe

import (
	"context"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const prefix = "secret-probe"

var errUnknownConsumer = problem.Public(problem.NotFound, "the consumer has not reported yet", problem.Hint("call ReportUse first"))

// Question asks for one probe. warder.v1.ProbeQuestion describes the fields.
type Question struct {
	ID       string            `json:"id"`
	Secret   credential.Handle `json:"secret"` // whose rotation asks
	Timeout  time.Duration     `json:"timeout"`
	Patience time.Duration     `json:"patience,omitempty"`
}

// Answer is the result of a probe.
type Answer string

// The answers.
const (
	None   Answer = ""
	Passed Answer = "passed"
	Failed Answer = "failed"
)

// Record is that of a consumer with a probe.
type Record struct {
	consumer.Key
	Question Question `json:"question,omitzero"`
	Answer   Answer   `json:"answer,omitempty"`
}

// Key returns the key of a consumer's [Record].
func Key(c consumer.Key) kv.Key { return kv.K(prefix, c.Identity.String(), c.ID) }

// Find returns a consumer's record. Without one, the consumer cannot be asked.
func Find(tx *kv.Tx, c consumer.Key) (r Record, found bool, err error) {
	found, err = kvjson.Find(tx, Key(c), &r)
	return r, found, err
}

// Offer notes that a consumer has a probe. That bounds the records by those of the consumers.
func Offer(tx *kv.Tx, c consumer.Key) error {
	if _, found, err := Find(tx, c); err != nil || found {
		return err
	}
	_, revision, err := tx.Get(c.RecordKey())
	if err != nil {
		return err
	}
	if revision == 0 {
		return errUnknownConsumer
	}
	return kvjson.Put(tx, Key(c), Record{Key: c})
}

// Ask replaces a consumer's question.
func Ask(tx *kv.Tx, c consumer.Key, q Question) error {
	return kvjson.Put(tx, Key(c), Record{Key: c, Question: q})
}

// Report stores the first answer to a consumer's present question, and ignores any other.
func Report(tx *kv.Tx, c consumer.Key, question string, answer Answer) error {
	r, _, err := Find(tx, c)
	if err != nil || r.Question.ID != question || r.Answer != None {
		return err
	}
	r.Answer = answer
	return kvjson.Put(tx, Key(c), r)
}

// AnswerOf returns a consumer's answer to a question.
func AnswerOf(tx *kv.Tx, c consumer.Key, question string) (Answer, error) {
	r, _, err := Find(tx, c)
	if r.Question.ID != question {
		return None, err
	}
	return r.Answer, err
}

// Sweep deletes the records whose consumers are gone. The leader calls it regularly.
func Sweep(ctx context.Context, db *kv.DB) error {
	var gone []consumer.Key
	err := db.View(ctx, func(tx *kv.Tx) error {
		all, err := kvjson.List[Record](tx, kv.K(prefix))
		for _, r := range all {
			_, revision, err := tx.Get(r.RecordKey())
			if err != nil {
				return err
			}
			if revision == 0 {
				gone = append(gone, r.Key)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	const perBatch = 100
	return kvwrite.Each(ctx, db, gone, perBatch, func(tx *kv.Tx, c consumer.Key) error {
		tx.Delete(Key(c)) // a consumer that has just come back offers its probe again
		return nil
	})
}
