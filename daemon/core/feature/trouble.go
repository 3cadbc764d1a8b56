package feature

import (
	"time"

	"warder/daemon/core/identity"
)

// Trouble is a lasting condition that needs a person. The receivers of alerts get one message each time that it begins.
type Trouble struct {
	// Kind is for programs, such as "backup-failed". With Subject, it identifies the trouble on every node.
	Kind, Subject string
	// Namespace is whose receivers get the message, besides those of "system". If it is zero, every receiver gets it.
	Namespace identity.Name
	// Title is a short clause. Text has the form of a warning, "problem: remedy".
	Title, Text string
	// Patience is how long the trouble must last before the message.
	Patience time.Duration
}

// DownTime is how long a node may serve no requests before that is worth a message. A restart or an election takes less.
const DownTime = 45 * time.Second
