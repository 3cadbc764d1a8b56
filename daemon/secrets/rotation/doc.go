// Package rotation knows which keys need replacing, and replaces them safely.
//
//   - [Checker] tries an exchange's key with a harmless request: before a rotation, when the key is stored, and once a day.
//   - [Schedules] rotates the signing keys in the cluster's custody by their age.
package rotation

import (
	"strings"
	"time"
)

// Failure is an attempt that has failed.
type Failure struct {
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
	// IsUnclear means that the exchange has not blamed the key: it was down, for example.
	IsUnclear bool `json:"unclear,omitempty"`
}

// maxMessage bounds the stored message of a failure, in bytes.
const maxMessage = 500

// NewFailure returns a failure whose message is short enough to store.
func NewFailure(now time.Time, message string) Failure {
	return Failure{Time: now.UTC(), Message: strings.ToValidUTF8(message[:min(len(message), maxMessage)], "?")}
}
