package broker

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wallet"
	"warder/daemon/exchange/wire"
)

// signer is the state of signing one request.
type signer struct {
	expr.Evaluation
	profile *Profile
	purpose signingPurpose
	placed  []string // the keys and signatures that the scheme has written into the request

	window time.Duration // see [LeasedCall.Window]
}

// sign signs e.request in place.
func (s *Scheme) sign(e *signer) error {
	e.Stripped = make([]expr.StrippedValue, 0, len(s.Strip))
	for _, at := range s.Strip {
		v, ok, err := e.Request.Remove(at)
		if err != nil {
			return err
		}
		if ok && e.purpose != signing {
			e.Stripped = append(e.Stripped, expr.StrippedValue{From: at, Text: v})
		}
	}
	if err := e.drop(s.Drop); err != nil {
		return err
	}
	if err := e.assign(s.Insert); err != nil {
		return err
	}
	for _, v := range s.Let {
		if err := e.setNextVariable(v.Is); err != nil {
			return err
		}
	}
	if err := s.check(e); err != nil {
		return err
	}
	if s.WalletAction != nil {
		return s.WalletAction.sign(e)
	}
	if s.Sign.Evaluate != nil {
		if err := e.setNextVariable(s.Sign); err != nil {
			return err
		}
	}
	return e.assign(s.Place)
}

func (e *signer) setNextVariable(x expr.Expression) error {
	v, err := x.Evaluate(&e.Evaluation)
	e.Vars = append(e.Vars, v)
	return err
}

// check refuses a request that does not meet the scheme's conditions, or that the broker would accept for too long.
func (s *Scheme) check(e *signer) error {
	for _, required := range s.Require {
		v, err := required.Evaluate(&e.Evaluation)
		if err != nil {
			return err
		}
		if !v.IsTrue {
			return wire.Malformedf("the signing scheme %s requires %s", s.Name, required.Source)
		}
	}
	if s.CallerSignature.Evaluate != nil && e.purpose == verifying {
		v, err := s.CallerSignature.Evaluate(&e.Evaluation)
		if err != nil {
			return err
		}
		e.CallerSignature = v.Bytes
	}
	if err := e.checkText(&s.Time, e.checkTimestamp); errors.Is(err, wire.ErrAbsent) {
		return wire.Malformedf("%s requires a nonce that is the current time; add one to the request", e.profile.Title)
	} else if err != nil {
		return err
	}
	if err := e.checkText(&s.Expires, e.checkExpiry); err != nil {
		return err
	}
	return e.checkText(&s.Window, func(written string) error { return e.limitValidityWindow(s.WindowAt, written) })
}

// checkText checks the value of an expression, if the scheme has it.
func (e *signer) checkText(x *expr.Expression, check func(string) error) error {
	if x.Evaluate == nil {
		return nil
	}
	v, err := x.Evaluate(&e.Evaluation)
	if err != nil {
		return err
	}
	return check(string(v.Bytes))
}

// drop removes the values of each step whose condition holds.
func (e *signer) drop(steps []removal) error {
	if e.purpose == verifying {
		return nil
	}
	for _, step := range steps {
		applies, err := step.If.Evaluate(&e.Evaluation)
		if err != nil {
			return err
		}
		if !applies.IsTrue {
			continue
		}
		for _, at := range step.At {
			if _, _, err := e.Request.Remove(at); err != nil {
				return err
			}
		}
	}
	return nil
}

// assign writes each value to its place in the request.
func (e *signer) assign(list []assignment) error {
	for _, a := range list {
		if a.IfAbsent && e.Request.Has(a.At) || a.IfPresent && !e.Request.Has(a.At) || a.ForCredential && e.purpose == verifying {
			continue
		}
		if a.If.Evaluate != nil {
			if applies, err := a.If.Evaluate(&e.Evaluation); err != nil {
				return err
			} else if !applies.IsTrue {
				continue
			}
		}
		v, err := a.Value.Evaluate(&e.Evaluation)
		if err != nil {
			return err
		}
		text := string(v.Bytes)
		if err := e.Request.Put(a.At, text); err != nil {
			return err
		}
		if a.isSecret && !a.Public {
			e.placed = append(e.placed, text)
		}
	}
	return nil
}

// maxFutureOffset is how far in the future a request's timestamp may be. Brokers compute the end of a request's validity from its
// timestamp, so a later timestamp would make the signed request valid for longer.
const maxFutureOffset = 5 * time.Second

// checkTimestamp refuses a timestamp that is older than the broker accepts or more than maxFutureOffset in the future.
func (e *signer) checkTimestamp(written string) error {
	clock := e.profile.Clock
	t, err := expr.ParseTime(clock.Unit, written)
	if err != nil && clock.Unit == expr.UnitAny {
		return wire.Malformedf("the nonce must be the current time in seconds or a smaller unit")
	}
	if err != nil {
		return wire.Malformedf("the timestamp must be in the unit that %s expects: %s", e.profile.Title, clock.Unit)
	}
	// Sub saturates at 292 years, and the smallest duration has no negative. So each direction needs its own subtraction.
	if age := e.Now.Sub(t); age > clock.Window {
		return fmt.Errorf("%w: the request is %s old; at most %s is allowed", ErrClock, age.Round(time.Millisecond), clock.Window)
	}
	if ahead := t.Sub(e.Now); ahead > maxFutureOffset {
		return fmt.Errorf("%w: the timestamp is %s in the future; at most %s is allowed", ErrClock, ahead.Round(time.Millisecond), maxFutureOffset)
	}
	return nil
}

// checkExpiry refuses a request that has expired, or that the broker would accept for longer than the profile allows.
func (e *signer) checkExpiry(written string) error {
	clock := e.profile.Clock
	t, err := expr.ParseTime(clock.Unit, written)
	if err != nil {
		return wire.Malformedf("the end of the request's validity must be in the unit that %s expects: %s", e.profile.Title, clock.Unit)
	}
	if ago := e.Now.Sub(t); ago > 0 {
		return fmt.Errorf("%w: the request expired %s ago", ErrClock, ago.Round(time.Millisecond))
	}
	if left := t.Sub(e.Now); left > clock.Window {
		return fmt.Errorf("%w: the request expires in %s; at most %s is allowed", ErrClock, left.Round(time.Millisecond), clock.Window)
	}
	return nil
}

// usualWindow is for how long Binance, Bybit and most others accept a request that sets no validity window.
const usualWindow = 5 * time.Second

// limitValidityWindow refuses a request whose validity window is longer than the profile allows. written is the window in milliseconds, or ""
// if the request sets none. If the window's place is known, the gateway shortens it instead, after the lease has been verified.
func (e *signer) limitValidityWindow(at *wire.Place, written string) error {
	milliseconds, _ := strconv.ParseInt(written, 10, 32) // 0 if it is no whole number
	e.window = cmp.Or(time.Duration(milliseconds)*time.Millisecond, usualWindow)
	asked, isNumber := money.ParsePlain(written)
	switch allowed := e.profile.Clock.Window; {
	case written == "" || isNumber && !money.Int(allowed.Milliseconds()).Less(asked):
		return nil
	case at == nil || !isNumber || e.purpose == signing:
		return fmt.Errorf("%w: the request asks the exchange to accept it for longer than %s", ErrClock, allowed)
	case e.purpose == verifying:
		return nil
	default:
		return e.Request.Put(*at, strconv.FormatInt(allowed.Milliseconds(), 10))
	}
}

// walletAction is the signing step for Hyperliquid's trading actions. It signs an object with the members action and nonce, and writes
// expiresAfter and signature into it. It refuses a vaultAddress: limits would read another account than the one that trades.
type walletAction struct {
	At        string   `yaml:"at"`  // a JSON pointer to the object
	Key       string   `yaml:"key"` // the name of a secret field
	TestHosts []string `yaml:"test_hosts"`
}

func (w *walletAction) compile(p *Profile) error {
	if p.SecretFields[w.Key] != secretfield.Wallet {
		return fmt.Errorf("wallet_action: key must name a secret field of the type %s", secretfield.Wallet)
	}
	return syntax.Within("wallet_action", syntax.CheckJSONPointers([]string{w.At}), (&Match{Hosts: w.TestHosts}).check(p))
}

// sign signs the request in place. While a lease is verified, it checks the caller's signature instead.
func (w *walletAction) sign(e *signer) error {
	r := e.Request
	key, hasKey := e.Fields.Get(w.Key).Key.(wallet.Key)
	if r.JSON == nil || !hasKey {
		return wire.ErrAbsent
	}
	sources := []string{"a", "b"}
	if slices.Contains(w.TestHosts, e.profile.listedHost(r.Host)) {
		slices.Reverse(sources)
	}
	if e.purpose == verifying {
		hash, err := wallet.ActionHash(r.JSON, w.At)
		// The Python SDK signs for the test network whenever its base URL is not the real one.
		isSigned := func(source string) bool {
			return key.HasSigned(wallet.AgentDigest(source, hash), wallet.CallerSignature(r.JSON, w.At))
		}
		if err == nil && !slices.ContainsFunc(sources, isSigned) {
			return wire.ErrLease
		}
		return err
	}
	expires := e.Now.Add(e.profile.Clock.Window).UnixMilli()
	if stated, err := strconv.ParseInt(r.JSONText(w.At+"/expiresAfter"), 10, 64); err == nil {
		expires = min(expires, stated)
	}
	if err := r.PutJSON(w.At+"/expiresAfter", strconv.FormatInt(expires, 10)); err != nil {
		return err
	}
	hash, err := wallet.ActionHash(r.JSON, w.At)
	if err != nil {
		return err
	}
	signature, _ := key.Sign(nil, wallet.AgentDigest(sources[0], hash), nil) // cannot fail
	first, second := hex.EncodeToString(signature[1:33]), hex.EncodeToString(signature[33:])
	e.placed = append(e.placed, strings.TrimLeft(first, "0"), strings.TrimLeft(second, "0"))
	return r.PutJSON(w.At+"/signature", fmt.Sprintf(`{"r":"0x%s","s":"0x%s","v":%d}`, first, second, signature[0]))
}

// KeylessURLs returns the hosts and paths of the requests that have a signature but no API key, such as api.example.com/exchange.
func (p *Profile) KeylessURLs() (urls []string) {
	for i := range p.Schemes {
		if s := &p.Schemes[i]; s.WalletAction != nil {
			for _, host := range p.Hosts {
				for _, path := range s.Match.Paths {
					urls = append(urls, host+path.String())
				}
			}
		}
	}
	for i := range p.Sockets {
		urls = append(urls, p.Sockets[i].Profile.KeylessURLs()...)
	}
	return urls
}

// Nonce returns the number in the request that must be greater than in every earlier request with the same API key. ok is false if the
// broker has no such rule, or if the request has no nonce that Warder can change.
func (c LeasedCall) Nonce() (n uint64, ok bool) {
	at := c.noncePlace()
	if at == nil {
		return 0, false
	}
	var text string
	switch at.Kind {
	case wire.InHeader:
		text = c.request.Header.Get(at.Name)
	case wire.InJSON:
		text = c.request.JSONText(at.Name)
	default:
		text, _ = c.request.Param(at.Name) // without a nonce, text is empty
	}
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil
}

// TimeOfNonce returns the time at which a bot has made a nonce. A verified request's nonce is always a time.
func (c LeasedCall) TimeOfNonce(n uint64) time.Time {
	t, _ := expr.ParseTime(c.profile.Clock.Unit, strconv.FormatUint(n, 10)) // zero for any other number
	return t
}

// WithNonce returns the same request with another nonce.
func (c LeasedCall) WithNonce(n uint64) (LeasedCall, error) {
	changed := *c.Call
	changed.request = c.request.Clone()
	err := changed.request.PutNumber(*c.noncePlace(), n)
	return LeasedCall{&changed}, err
}

// noncePlace returns where the request has its nonce, or nil.
func (c LeasedCall) noncePlace() *wire.Place {
	for i := range c.profile.Schemes {
		if s := &c.profile.Schemes[i]; s.Nonce != nil && s.Match.Matches(c.profile, c.request) {
			return s.Nonce
		}
	}
	return nil
}

// HasUnorderedNonce reports whether the broker accepts the request's nonce in any order, if it is unused. Such a nonce is a time in milliseconds.
func (c LeasedCall) HasUnorderedNonce() bool {
	return slices.ContainsFunc(c.profile.Schemes, func(s Scheme) bool {
		return s.Nonce != nil && s.WalletAction != nil && s.Match.Matches(c.profile, c.request)
	})
}

// OpensSocketWithNonces reports whether the call opens a WebSocket whose messages need the gateway's nonces.
func (c *Call) OpensSocketWithNonces() bool {
	return c.profile.socket != nil && c.request.Content == wire.ContentNone && c.profile.HasNonces()
}
