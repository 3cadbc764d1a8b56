package group

import "encoding/json"

// This file has the stored form of a member.

// UnmarshalText reads the verdict "late" of release 0.8.0 as [Suspected].
func (v *Verdict) UnmarshalText(text []byte) error {
	if *v = Verdict(text); *v == "late" {
		*v = Suspected
	}
	return nil
}

// memberFields is a [Member] without its methods for JSON.
type memberFields Member

// storedMember has a member's [Health] as flags.
type storedMember struct {
	*memberFields
	WasInterrupted bool `json:"interrupted,omitempty"`
	IsBroken       bool `json:"broken,omitempty"`
	IsLooping      bool `json:"looping,omitempty"`
}

// MarshalJSON implements [json.Marshaler].
func (m *Member) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedMember{
		memberFields: (*memberFields)(m), WasInterrupted: m.Health == Interrupted, IsBroken: m.isBroken(), IsLooping: m.Health == Looping,
	})
}

// UnmarshalJSON implements [json.Unmarshaler]. Of several flags, the worst counts.
func (m *Member) UnmarshalJSON(text []byte) error {
	stored := storedMember{memberFields: (*memberFields)(m)}
	err := json.Unmarshal(text, &stored)
	switch {
	case stored.IsLooping:
		m.Health = Looping
	case stored.IsBroken:
		m.Health = Broken
	case stored.WasInterrupted:
		m.Health = Interrupted
	}
	return err
}
