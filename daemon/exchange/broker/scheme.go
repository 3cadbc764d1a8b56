package broker

import (
	"errors"
	"fmt"
	"slices"
)

// scheme is one way to sign requests. It applies if the request meets Match and the credential has every field in Needs.
// Warder uses the profile's first scheme that applies.
type scheme struct {
	Name  string   `yaml:"name"`
	Match match    `yaml:"match"`
	Needs []string `yaml:"needs"` // the secret fields that a credential must have

	// Covers lists the parts of a request that nobody can change without making the signature invalid. There is
	// no default: if an author forgot the field, a default could claim too much.
	Covers *RequestParts `yaml:"signature_covers"`
	// SeparatesBody says that nobody can move text between query and body without making the signature invalid.
	SeparatesBody bool `yaml:"separates_body"`
	// ContainsSecret says that the signed request contains the credential's secret itself.
	ContainsSecret bool `yaml:"contains_secret"`

	// Nonce is where the request has a number that must be greater than in every earlier request with the same API key.
	Nonce *place `yaml:"nonce"`

	// The fields below are the steps of signing, in their order.

	Strip   []place      `yaml:"strip"`   // remove the key and signature that the caller sent
	Drop    []removal    `yaml:"drop"`    // remove what the caller has signed for its lease, and Warder cannot sign for the credential
	Insert  []assignment `yaml:"insert"`  // set values that the signature covers
	Let     []variable   `yaml:"let"`     // name values that several expressions use
	Require []expression `yaml:"require"` // refuse the request if one of these conditions is false
	Time    expression   `yaml:"time"`    // the request's timestamp
	// Expires is the time until which the broker accepts the request. Some brokers require it instead of a timestamp.
	Expires expression `yaml:"expires"`
	// Window is how long the request asks to stay valid, in milliseconds. Not every broker has such a parameter.
	Window expression `yaml:"window"`
	// WindowAt is the place of Window. If it is set, the gateway shortens a window that is too long instead of refusing the request.
	WindowAt *place `yaml:"window_at"`
	// CallerSignature is the signature that the caller made with a lease. Only schemes with ECDSA need it, see signP256.
	CallerSignature expression   `yaml:"caller_signature"`
	Sign            expression   `yaml:"sign"`
	Place           []assignment `yaml:"place"` // write the signature into the request; expressions can use it as "signature"
	// WalletAction replaces Sign and Place.
	WalletAction *walletAction `yaml:"wallet_action"`

	login *Login // whose tokens the scheme uses, or nil; set when the profile is loaded
}

// assignment is a signing step that writes a value into the request, for example into a header.
type assignment struct {
	At        place      `yaml:"at"`
	Value     expression `yaml:"value"`
	IfAbsent  bool       `yaml:"if_absent"`  // only if the caller did not set a value
	IfPresent bool       `yaml:"if_present"` // only if the caller set a value
	If        expression `yaml:"if"`         // only if the condition holds
	// ForCredential leaves the caller's value in place while a lease is verified.
	ForCredential bool `yaml:"for_credential"`
	// Public says that a value from the credential is no secret, so that responses may contain it.
	Public   bool `yaml:"public"`
	isSecret bool // the value depends on the credential; set when the profile is loaded
}

// removal is a signing step that removes values if a condition holds. It leaves them in place while a lease is verified.
type removal struct {
	If expression `yaml:"if"`
	At []place    `yaml:"at"`
}

// compile checks the scheme and compiles its expressions.
func (s *scheme) compile(p *Profile) error {
	if s.Covers == nil {
		return fmt.Errorf("add signature_covers: %v, without the parts that the signature does not cover", allParts().Names())
	}
	if err := errors.Join(s.Match.check(p), p.checkFieldNames(s.Needs)); err != nil {
		return err
	}
	sc := newRequestScope(p.isOwn)
	sc.secret = func(name string) (fieldType, bool, error) { return s.useField(p, name) }
	var errs []error
	for i := range s.Drop {
		errs = append(errs, sc.compile(&s.Drop[i].If, typeBool))
	}
	for i := range s.Insert {
		errs = append(errs, s.Insert[i].compile(sc))
	}
	for i := range s.Let {
		errs = append(errs, sc.define(&s.Let[i]))
	}
	for i := range s.Require {
		errs = append(errs, sc.compile(&s.Require[i], typeBool))
	}
	errs = append(errs, sc.compileAll(typeText, &s.Time, &s.Expires, &s.Window), sc.compileAll(typeBytes, &s.CallerSignature, &s.Sign))
	if s.Sign.evaluate != nil {
		sc.addVariable("signature", s.Sign.result)
	}
	for i := range s.Place {
		errs = append(errs, s.Place[i].compile(sc))
	}
	if s.WalletAction != nil {
		errs = append(errs, s.WalletAction.compile(p))
	} else if len(s.Place) == 0 {
		errs = append(errs, fmt.Errorf("place is required: it says where the signature goes"))
	}
	s.markSecretAssignments()
	return errors.Join(errs...)
}

func (a *assignment) compile(sc *scope) error {
	return errors.Join(sc.compile(&a.Value, typeText), sc.compileAll(typeBool, &a.If))
}

// markSecretAssignments sets isSecret on each assignment whose value depends on the credential.
func (s *scheme) markSecretAssignments() {
	secret := map[string]bool{"cred": true, "signature": true}
	mark := func(list []assignment) {
		for i := range list {
			list[i].isSecret = list[i].Value.tree.mentions(secret)
			if kind := list[i].At.kind; list[i].isSecret && (kind == placeJSON || kind == placeForm) {
				secret["body"] = true
			}
		}
	}
	mark(s.Insert)
	for _, v := range s.Let {
		secret[v.Name] = v.Is.tree.mentions(secret)
	}
	mark(s.Place)
}

// schemeFor returns the scheme that signs the request.
func (p *Profile) schemeFor(r *parsedRequest, f *Fields) (*scheme, error) {
	for i := range p.Schemes {
		s := &p.Schemes[i]
		if s.Match.matches(p, r) && !slices.ContainsFunc(s.Needs, func(name string) bool { return !f.has(name) }) {
			return s, nil
		}
	}
	if p.keyHint != "" {
		return nil, fmt.Errorf("%w: %s", ErrNoScheme, p.keyHint)
	}
	return nil, ErrNoScheme
}

// useField returns the type of a field that the scheme reads. If it is a login's token, useField notes that login.
func (s *scheme) useField(p *Profile, name string) (t fieldType, isToken bool, err error) {
	t, isKnown := p.typeOfField(name)
	l := p.loginWithToken(name)
	switch {
	case !isKnown:
		return t, false, fmt.Errorf("secret_fields has no field %q", name)
	case l == nil:
		return t, false, nil
	case name == RefreshToken || s.login != nil && s.login != l:
		return t, false, errors.New("a scheme can use the tokens of only one login, and no refresh token")
	}
	s.login = l
	return t, true, nil
}

// logsIn reports whether the scheme writes something that the bot has to prove with its lease.
func (s *scheme) logsIn() bool {
	return s.WalletAction != nil || slices.ContainsFunc(s.Place, func(a assignment) bool { return !a.ForCredential })
}
