package recovery

// Shares are computed in GF(2⁸), the field of AES (FIPS 197, section 4). Addition and subtraction are both XOR.
// These functions run in constant time: no branch and no memory address depends on their arguments.

// multiply returns a·b.
func multiply(a, b byte) byte {
	const reduction = 0x1b // x⁸ = x⁴ + x³ + x + 1
	var product byte
	for range 8 {
		product ^= a & -(b & 1) // the negative of a bit is a mask: 0x00 or 0xff
		a = a<<1 ^ (reduction & -(a >> 7))
		b >>= 1
	}
	return product
}

// invert returns 1/a, which equals a²⁵⁴ = a² · a⁴ · … · a¹²⁸. a must not be 0.
func invert(a byte) byte {
	inverse := byte(1)
	for range 7 {
		a = multiply(a, a)
		inverse = multiply(inverse, a)
	}
	return inverse
}
