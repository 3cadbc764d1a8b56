package broker

import (
	"crypto/sha512"
	"time"
)

// Try parses an unsigned request, and checks that a scheme can sign it. The key is made up.
func (p *Profile) Try(r Request, now time.Time) (*Call, error) {
	call, err := p.Parse(r)
	if err != nil {
		return nil, err
	}
	values, err := p.LeaseFields("EXAMPLE", func(field string) [64]byte { return sha512.Sum512([]byte(field)) })
	if err != nil {
		return nil, err
	}
	fields, err := p.DecodeFields(values)
	if err == nil {
		_, err = call.Sign(fields, now)
	}
	return call, err
}
