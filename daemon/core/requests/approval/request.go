package approval

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// State says whether a request may run.
type State string

// The states of a request. A request is open while it is pending or approved.
const (
	Pending  State = "pending"
	Approved State = "approved"
	Rejected State = "rejected"
	Used     State = "used"
	Expired  State = "expired"
)

// Request is a stored request. Its key is approval/<requester>/<hash>.
type Request struct {
	Hash string `json:"hash"`
	// HashKey is random and never leaves the cluster. Otherwise approvers could test guesses of a secret against the hash.
	HashKey   []byte             `json:"hash_key"`
	Requester identity.Principal `json:"requester"`
	Method    string             `json:"method"`
	Action    policy.Action      `json:"action"`
	Resource  Resource           `json:"resource"`
	Demands   []policy.Demand    `json:"demands"`
	Expires   time.Time          `json:"expires"`
	Entry     *Entry             `json:"entry,omitempty"` // set if a bot asks to send an order
	// ApproverNeeds are rights that each approver must have.
	ApproverNeeds []Right `json:"approver_needs,omitempty"`

	Votes      []Vote `json:"votes,omitempty"`
	Rejection  *Vote  `json:"rejection,omitempty"`
	BreakGlass *Vote  `json:"break_glass,omitempty"`
	Used       bool   `json:"used,omitempty"`
	// EarlierRejection has ended an identical request before. It only informs, so a node of 0.9.0 may drop it.
	EarlierRejection *Vote `json:"earlier_rejection,omitempty"`
}

// Resource names what a request acts on, as the API does.
type Resource struct {
	Type      string `json:"type"`
	Namespace string `json:"namespace"`
	Name      string `json:"name,omitempty"`
}

// Right is an action on a resource.
type Right struct {
	Action   policy.Action `json:"action"`
	Resource Resource      `json:"resource"`
}

func resourceOf(on policy.Resource) Resource {
	return Resource{Type: access.ResourceTypeName(on.Type), Namespace: on.Namespace.String(), Name: on.Name.String()}
}

// Vote is one caller's approval, rejection or use of break-glass.
type Vote struct {
	By     identity.Principal `json:"by"`
	Epoch  uint64             `json:"epoch"` // the vote stops counting when the identity gets a new epoch
	SignIn identity.SignIn    `json:"sign_in"`
	Time   time.Time          `json:"time"`
	Reason string             `json:"reason,omitempty"`
}

// contentRecord holds the text that approvers see.
// Its key is approval-content/<hash>, and Requester lets the store find a request by its hash alone.
type contentRecord struct {
	Requester identity.Principal `json:"requester"`
	Text      []byte             `json:"text"`
}

const requestPrefix = "approval"

func (r Request) key() kv.Key { return kv.K(requestPrefix, r.Requester.String(), r.Hash) }

func contentKey(hash string) kv.Key { return kv.K("approval-content", hash) }

func lastBreakGlassKey() kv.Key { return kv.K("approval-break-glass") }

// hashOf returns the hash for a digest from describeRequest: the first 128 bits of an HMAC-SHA-256 (RFC 2104, section 5).
func (r Request) hashOf(digest []byte) string {
	mac := hmac.New(sha256.New, r.HashKey)
	mac.Write(digest)
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

func (r Request) isOpen(now time.Time) bool {
	return !r.Used && r.Rejection == nil && now.Before(r.Expires)
}

func (r Request) delete(tx *kv.Tx) {
	tx.Delete(r.key())
	tx.Delete(contentKey(r.Hash))
}

// FindRevocations reports the requests that are open in the earlier state, but closed in the later one.
// They could run again after a restore of the earlier state.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	now := time.Now()
	return earlier.EachChanged(kv.K(requestPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Request](item.Value)
		if err != nil {
			return err
		}
		after, _ := kvjson.Decode[Request](laterValue) // a deleted request is not open
		if before.isOpen(now) && !after.isOpen(now) {
			report("approval "+before.Hash, "was used or rejected")
		}
		return nil
	})
}
