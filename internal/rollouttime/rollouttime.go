// Package rollouttime has the time on which the agents and the cluster must agree in a rollout.
package rollouttime

import "time"

// Steady is how long after its pass a program can still fail. Until then, a failure counts against its new values.
const Steady = time.Minute
