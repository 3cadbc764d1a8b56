package broker

import "strconv"

// Nonce returns the number in the request that must be greater than in every earlier request with the same API key. ok is false if the
// broker has no such rule, or if the request has no nonce that Warder can change.
func (c LeasedCall) Nonce() (n uint64, ok bool) {
	at := c.noncePlace()
	if at == nil {
		return 0, false
	}
	var text string
	switch at.kind {
	case placeHeader:
		text = c.request.header.Get(at.name)
	case placeJSON:
		text = c.request.jsonText(at.name)
	default:
		text, _ = c.request.param(at.name) // without a nonce, text is empty
	}
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil
}

// WithNonce returns the same request with another nonce.
func (c LeasedCall) WithNonce(n uint64) (LeasedCall, error) {
	changed := *c.Call
	changed.request = c.request.clone()
	err := changed.request.putNumber(*c.noncePlace(), n)
	return LeasedCall{&changed}, err
}

// noncePlace returns where the request has its nonce, or nil.
func (c LeasedCall) noncePlace() *place {
	for i := range c.profile.Schemes {
		if s := &c.profile.Schemes[i]; s.Nonce != nil && s.Match.matches(c.profile, c.request) {
			return s.Nonce
		}
	}
	return nil
}
