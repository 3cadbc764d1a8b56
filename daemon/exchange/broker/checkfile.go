package broker

import (
	"crypto/sha512"
	"fmt"
	"time"
)

// CheckVector is [Registry.CheckVector] for one profile. A profile without test_fields reads the vector's fields by their own names.
func (p *Profile) CheckVector(v Vector) (*Call, error) {
	fields, ok := p.TestFields[v.Broker]
	if !ok && v.Broker != p.Name {
		return nil, fmt.Errorf("%w: the vector is for %q, and the profile is %s", ErrUnknownProfile, v.Broker, p.Name)
	}
	if !ok {
		fields = map[string]string{}
		for name := range v.Credential {
			fields[name] = name
		}
	}
	return p.checkVector(v, fields)
}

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
