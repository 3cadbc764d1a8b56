package group

// This file has the stored form of a member, which release 0.8.0 reads and writes too.

// UnmarshalText reads the verdict "late" of release 0.8.0 as [Suspected].
func (v *Verdict) UnmarshalText(text []byte) error {
	if *v = Verdict(text); *v == "late" {
		*v = Suspected
	}
	return nil
}
