package broker

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/loginspec"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// Scheme is one way to sign requests. It applies if the request meets Match and the credential has every field in Needs.
// Warder uses the profile's first scheme that applies.
type Scheme struct {
	Name  string   `yaml:"name"`
	Match Match    `yaml:"match"`
	Needs []string `yaml:"needs"` // the secret fields that a credential must have

	// Covers lists the parts of a request that nobody can change without making the signature invalid. There is
	// no default: if an author forgot the field, a default could claim too much.
	Covers *RequestParts `yaml:"signature_covers"`
	// SeparatesBody says that nobody can move text between query and body without making the signature invalid.
	SeparatesBody bool `yaml:"separates_body"`
	// ContainsSecret says that the signed request contains the credential's secret itself.
	ContainsSecret bool `yaml:"contains_secret"`

	// Nonce is where the request has a number that must be greater than in every earlier request with the same API key.
	Nonce *wire.Place `yaml:"nonce"`

	// The fields below are the steps of signing, in their order.

	Strip   []wire.Place      `yaml:"strip"`   // remove the key and signature that the caller sent
	Drop    []removal         `yaml:"drop"`    // remove what the caller has signed for its lease, and Warder cannot sign for the credential
	Insert  []assignment      `yaml:"insert"`  // set values that the signature covers
	Let     []expr.Variable   `yaml:"let"`     // name values that several expressions use
	Require []expr.Expression `yaml:"require"` // refuse the request if one of these conditions is false
	Time    expr.Expression   `yaml:"time"`    // the request's timestamp
	// Expires is the time until which the broker accepts the request. Some brokers require it instead of a timestamp.
	Expires expr.Expression `yaml:"expires"`
	// Window is how long the request asks to stay valid, in milliseconds. Not every broker has such a parameter.
	Window expr.Expression `yaml:"window"`
	// WindowAt is the place of Window. If it is set, the gateway shortens a window that is too long instead of refusing the request.
	WindowAt *wire.Place `yaml:"window_at"`
	// CallerSignature is the signature that the caller made with a lease. Only schemes with ECDSA need it, see signP256.
	CallerSignature expr.Expression `yaml:"caller_signature"`
	Sign            expr.Expression `yaml:"sign"`
	Place           []assignment    `yaml:"place"` // write the signature into the request; expressions can use it as "signature"
	// WalletAction replaces Sign and Place.
	WalletAction *walletAction `yaml:"wallet_action"`

	login *loginspec.Login // whose tokens the scheme uses, or nil; set when the profile is loaded
}

// assignment is a signing step that writes a value into the request, for example into a header.
type assignment struct {
	At        wire.Place      `yaml:"at"`
	Value     expr.Expression `yaml:"value"`
	IfAbsent  bool            `yaml:"if_absent"`  // only if the caller did not set a value
	IfPresent bool            `yaml:"if_present"` // only if the caller set a value
	If        expr.Expression `yaml:"if"`         // only if the condition holds
	// ForCredential leaves the caller's value in place while a lease is verified.
	ForCredential bool `yaml:"for_credential"`
	// Public says that a value from the credential is no secret, so that responses may contain it.
	Public   bool `yaml:"public"`
	isSecret bool // the value depends on the credential; set when the profile is loaded
}

// removal is a signing step that removes values if a condition holds. It leaves them in place while a lease is verified.
type removal struct {
	If expr.Expression `yaml:"if"`
	At []wire.Place    `yaml:"at"`
}

// compile checks the scheme and compiles its expressions.
func (s *Scheme) compile(p *Profile) error {
	if s.Covers == nil {
		return fmt.Errorf("add signature_covers: %v, without the parts that the signature does not cover", allParts().Names())
	}
	if err := errors.Join(s.Match.check(p), p.checkFieldNames(s.Needs)); err != nil {
		return err
	}
	sc := expr.NewRequestScope(p.IsOwn)
	sc.Secret = func(name string) (secretfield.Type, bool, error) { return s.useField(p, name) }
	var errs []error
	for i := range s.Drop {
		errs = append(errs, sc.Compile(&s.Drop[i].If, expr.Bool))
	}
	for i := range s.Insert {
		errs = append(errs, s.Insert[i].compile(sc))
	}
	for i := range s.Let {
		errs = append(errs, sc.Define(&s.Let[i]))
	}
	for i := range s.Require {
		errs = append(errs, sc.Compile(&s.Require[i], expr.Bool))
	}
	errs = append(errs, sc.CompileAll(expr.Text, &s.Time, &s.Expires, &s.Window), sc.CompileAll(expr.Bytes, &s.CallerSignature, &s.Sign))
	if s.Sign.Evaluate != nil {
		sc.AddVariable("signature", s.Sign.Result)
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

func (a *assignment) compile(sc *expr.Scope) error {
	return errors.Join(sc.Compile(&a.Value, expr.Text), sc.CompileAll(expr.Bool, &a.If))
}

// markSecretAssignments sets isSecret on each assignment whose value depends on the credential.
func (s *Scheme) markSecretAssignments() {
	secret := map[string]bool{"cred": true, "signature": true}
	mark := func(list []assignment) {
		for i := range list {
			list[i].isSecret = list[i].Value.Tree.Mentions(secret)
			if kind := list[i].At.Kind; list[i].isSecret && (kind == wire.InJSON || kind == wire.InForm) {
				secret["body"] = true
			}
		}
	}
	mark(s.Insert)
	for _, v := range s.Let {
		secret[v.Name] = v.Is.Tree.Mentions(secret)
	}
	mark(s.Place)
}

// SignaturePlaces returns where the profile's requests and messages have a signature or a secret. See warderv1.Broker.SignaturePlaces.
func (p *Profile) SignaturePlaces() []string {
	places := p.signaturePlaces("")
	for i := range p.Sockets {
		var nameAt string
		if match := nameInJSON().FindStringSubmatch(p.Sockets[i].MessageName.Source); match != nil {
			nameAt = match[1]
		}
		places = append(places, p.Sockets[i].Profile.signaturePlaces(nameAt)...)
	}
	slices.Sort(places)
	return slices.Compact(places)
}

var nameInJSON = lazy.Regexp(`^json\('(/[^']*)'\)$`)

// signaturePlaces names an element of a JSON array only together with the message's name, which is at the pointer nameAt. Public messages have
// such elements too.
func (p *Profile) signaturePlaces(nameAt string) (places []string) {
	for i := range p.Schemes {
		s := &p.Schemes[i]
		for _, step := range slices.Concat(s.Insert, s.Place) {
			place := string(step.At.Kind) + ":" + step.At.Name
			isSecret := step.Value.Tree.Mentions(map[string]bool{"signature": true}) || s.ContainsSecret && step.isSecret && !step.ForCredential
			isElement := step.At.Kind == wire.InJSON && strings.HasSuffix(strings.TrimRight(step.At.Name, "0123456789"), "/")
			if isSecret && !isElement {
				places = append(places, place)
			} else if isSecret && nameAt != "" {
				for _, name := range s.Match.RPCMethods {
					places = append(places, place+" if "+nameAt+"="+name)
				}
			}
		}
	}
	return places
}

// schemeFor returns the scheme that signs the request.
func (p *Profile) schemeFor(r *wire.Parsed, f *secretfield.Fields) (*Scheme, error) {
	for i := range p.Schemes {
		s := &p.Schemes[i]
		if s.Match.Matches(p, r) && !slices.ContainsFunc(s.Needs, func(name string) bool { return !f.Has(name) }) {
			return s, nil
		}
	}
	if p.keyHint != "" {
		return nil, fmt.Errorf("%w: %s", ErrNoScheme, p.keyHint)
	}
	return nil, ErrNoScheme
}

// useField returns the type of a field that the scheme reads. If it is a login's token, useField notes that login.
func (s *Scheme) useField(p *Profile, name string) (t secretfield.Type, isToken bool, err error) {
	t, isKnown := p.typeOfField(name)
	l := p.loginWithToken(name)
	switch {
	case !isKnown:
		return t, false, fmt.Errorf("secret_fields has no field %q", name)
	case l == nil:
		return t, false, nil
	case name == loginspec.RefreshToken || s.login != nil && s.login != l:
		return t, false, errors.New("a scheme can use the tokens of only one login, and no refresh token")
	}
	s.login = l
	return t, true, nil
}

// logsIn reports whether the scheme writes something that the bot has to prove with its lease.
func (s *Scheme) logsIn() bool {
	return s.WalletAction != nil || slices.ContainsFunc(s.Place, func(a assignment) bool { return !a.ForCredential })
}
