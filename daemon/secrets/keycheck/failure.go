package keycheck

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
