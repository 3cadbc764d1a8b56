package fixexchange

import (
	"crypto/hmac"
	"encoding/base64"
	"errors"
	"hash"
	"regexp"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// The values of BeginString.
const fix42, fix44, fixt = "FIX.4.2", "FIX.4.4", "FIXT.1.1"

// dialect is what one exchange does in its own way.
type dialect struct {
	account  string // the stub's name for the exchange
	domains  []string
	versions []string
	compID   string // empty if the exchange accepts any

	checkLogon       func(stubexchange.Key, Message) error
	nonce            func(logon Message) int64 // if set, it must increase with each Logon of a key
	hasOneConnection bool                      // for each key
	// resets, if set, reports whose sequence numbers begin at 1 again, also without ResetSeqNumFlag.
	resets         func(logon Message) (client, server bool)
	refusesResends bool
	answerLogon    func(logon Message) Message // if set, returns fields for the exchange's Logon
	// cancelOnDisconnect, if set, reports whose orders the end of the connection cancels.
	cancelOnDisconnect func(logon Message) (session, account bool)

	clientID *regexp.Regexp
	// complete adds the instrument and the exchange's own tags to an order that has the standard ones.
	complete func(a *engine.Account, m Message, o *engine.Order) error
	handlers map[string]func(*session, Message) // by MsgType

	reportsAccount bool                                // a session also gets the reports of orders that it has not placed
	finishReport   func(engine.Order, Message) Message // if set, changes a standard execution report
}

func dialectOf(host string) *dialect {
	for _, d := range []*dialect{binance(), coinbaseExchange(), coinbasePrime(), kraken(), deribit()} {
		for _, domain := range d.domains {
			if strings.HasSuffix("."+host, "."+domain) {
				return d
			}
		}
	}
	return generic()
}

// generic imitates a broker that follows the standard. Its user name and password are the ID and the secret of the key.
func generic() *dialect {
	return &dialect{
		account: "fix", versions: []string{fix42, fix44, fixt}, clientID: regexp.MustCompile(`.`), complete: completeSpot,
		checkLogon: func(key stubexchange.Key, m Message) error {
			return require(m.Get(553) == key.ID && m.Get(554) == key.Secret, "invalid user name or password")
		},
		handlers: map[string]func(*session, Message){
			"D": (*session).newOrder, "G": (*session).replace, "F": (*session).cancel, "q": (*session).cancelAll, "H": (*session).status,
			"E": (*session).newOrders, "i": (*session).massQuote,
		},
	}
}

func completeSpot(a *engine.Account, m Message, o *engine.Order) (err error) {
	o.Instrument, err = a.Instrument("spot", m.Get(55))
	o.FeeInQuote, o.LocksFunds = true, true
	return err
}

const uuid = `[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}`

func require(isMet bool, problem string) error {
	if isMet {
		return nil
	}
	return errors.New(problem)
}

// values returns the values of tags, joined by a separator.
func (m Message) values(separator string, tags ...int) string {
	var values []string
	for _, tag := range tags {
		values = append(values, m.Get(tag))
	}
	return strings.Join(values, separator)
}

// base64MAC returns the HMAC of a text in base64.
func base64MAC(algorithm func() hash.Hash, secret []byte, text string) string {
	h := hmac.New(algorithm, secret)
	h.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(h.Sum(nil))
}

// decodedSecret returns nil if the secret is not base64.
func decodedSecret(key stubexchange.Key) []byte {
	secret, _ := base64.StdEncoding.DecodeString(key.Secret)
	return secret
}

// wasSentWithin reports whether SendingTime has this layout, and is near the present.
func (m Message) wasSentWithin(window time.Duration, layout string) bool {
	sent, err := time.Parse(layout, m.Get(52))
	return err == nil && time.Since(sent).Abs() <= window
}

// anyPrecision is the layout of a UTCTimestamp with or without fractions of a second.
const anyPrecision = "20060102-15:04:05"
