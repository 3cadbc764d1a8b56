package audit

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
)

// maxCosignatureAge allows for the clocks of this machine and of a witness. A node that was rolled back can only show old cosignatures.
const maxCosignatureAge = 5 * time.Minute

var (
	errWitness     = errors.New("a witness has not cosigned the log")
	errWitnessDown = errors.New("a witness does not answer the node")
)

// cosignature is a witness's confirmation of a log.
type cosignature struct {
	Witness string    `json:"witness"`
	Entries uint64    `json:"entries"`
	Time    time.Time `json:"time"`
}

// checkWitnesses demands a new cosignature of the whole signed log from each of the keys. It adds the cosigned checkpoints to the evidence,
// so that the entries must match them. A refusal that the node reports counts also without a key.
func checkWitnesses(keys []verify.Witness, answers []*warderv1.AuditWitness, signed verify.Checkpoint, held *verify.Evidence) (all []cosignature, down error) {
	for _, answer := range answers {
		if answer.GetRefusal() != "" {
			return nil, fmt.Errorf("%w: %s refuses, because %s", errWitness, answer.GetName(), answer.GetRefusal())
		}
	}
	for _, key := range keys {
		at := slices.IndexFunc(answers, func(answer *warderv1.AuditWitness) bool { return answer.GetName() == key.Name() })
		if at < 0 {
			return nil, fmt.Errorf("%w: the node's audit.witnesses lacks %s", errWitness, key.Name())
		}
		one, err := checkCosignature(key, answers[at].GetCheckpoint(), signed, held)
		if outage := answers[at].GetOutage(); err != nil && outage != "" {
			down = fmt.Errorf("%w: %s: %s", errWitnessDown, key.Name(), outage)
		} else if err != nil {
			return nil, fmt.Errorf("%w: %w", errWitness, err)
		} else {
			all = append(all, one)
		}
	}
	return all, down
}

func checkCosignature(key verify.Witness, note []byte, signed verify.Checkpoint, held *verify.Evidence) (cosignature, error) {
	signature, err := key.Verify(note)
	if err != nil {
		return cosignature{}, err
	}
	cosigned, err := verify.OpenWitnessedCheckpoint(note, held.Keys...)
	if err != nil || cosigned.Origin != signed.Origin {
		return cosignature{}, fmt.Errorf("the cosignature of %s is for another log", key.Name())
	}
	cosigned.Time = signature.Time
	held.Saved = append(held.Saved, verify.Saved{Anchor: verify.Anchor(cosigned), By: "the witness " + key.Name()})
	if cosigned.Size < signed.Size || time.Since(signature.Time) > maxCosignatureAge {
		return cosignature{}, fmt.Errorf("the last cosignature of %s is old: it is from %s, for %d of %d entries",
			key.Name(), signature.Time.Format(time.RFC3339), cosigned.Size, signed.Size)
	}
	return cosignature{key.Name(), cosigned.Size, signature.Time}, nil
}
