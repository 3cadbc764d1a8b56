package recovery

// Interpolate combines shares without checking them, as an attacker would.
func Interpolate(shares []Share) [KeySize]byte { return interpolate(shares) }
