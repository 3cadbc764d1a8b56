package secrets

import (
	"cmp"
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

const (
	digits, upper, lower = "0123456789", "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "abcdefghijklmnopqrstuvwxyz"
	symbols              = "-._~" // they need no escaping in a URL (RFC 3986, section 2.3)

	minGenerated, maxGenerated = 8, 4096
)

// charsets has the classes of characters for each value of --charset. A generated value has a character of each class.
var charsets = map[string][]string{
	"alphanumeric": {digits, upper, lower}, "symbols": {digits, upper, lower, symbols}, "hex": {digits + "abcdef"},
}

// fieldFlags are the flags that give a version its values.
type fieldFlags struct {
	sources, generated []string
	length             int
	charset            string
}

func (f *fieldFlags) add(cmd *cobra.Command, of noun) {
	cmd.Flags().StringArrayVar(&f.sources, "field", nil, FieldHelp)
	if of == secret {
		cmd.Flags().StringSliceVar(&f.generated, "generate", nil, "`name` of a field that gets a random value; may be repeated")
		cmd.Flags().IntVar(&f.length, "length", 32, "length of each generated value, from 8 to 4096")
		cmd.Flags().StringVar(&f.charset, "charset", "alphanumeric", "for --generate: alphanumeric, hex, or symbols, which adds "+symbols)
		command.CompleteFlagValues(cmd, "charset", "alphanumeric", "hex", "symbols")
	}
}

func (f *fieldFlags) isEmpty() bool { return len(f.sources)+len(f.generated) == 0 }

func (f *fieldFlags) read(sess *session.Session) (fields []*warderv1.SecretField, err error) {
	if f.isEmpty() && f.charset != "" { // the command has --generate
		return nil, failure.New("add --generate password, or a field such as --field password=-", "no field given")
	}
	if len(f.generated) == 0 {
		return ReadFields(sess, f.sources)
	}
	if f.length < minGenerated || f.length > maxGenerated {
		return nil, failure.New("give a number from 8 to 4096", "--length is %d", f.length)
	}
	if err := input.CheckOneOf("--charset", f.charset, "alphanumeric", "hex", "symbols"); err != nil {
		return nil, err
	}
	if len(f.sources) > 0 {
		if fields, err = ReadFields(sess, f.sources); err != nil {
			return nil, err
		}
	}
	for _, name := range f.generated {
		fields = append(fields, &warderv1.SecretField{Name: name, Value: generate(charsets[f.charset], f.length)})
	}
	return fields, checkSize(fields)
}

// generate returns a value that is uniformly distributed among those with a character of each class, which many services demand.
func generate(classes []string, length int) []byte {
	alphabet, value := strings.Join(classes, ""), make([]byte, 0, length)
	for len(value) < length {
		var random [1]byte
		_, _ = rand.Read(random[:]) // it ends the process if it fails
		if int(random[0]) < len(alphabet) {
			value = append(value, alphabet[random[0]])
		}
	}
	for _, class := range classes {
		if !strings.ContainsAny(string(value), class) {
			return generate(classes, length)
		}
	}
	return value
}

// metadataFlags are the flags that describe a secret. message stays nil without them.
type metadataFlags struct{ message *warderv1.SecretMetadata }

func (m *metadataFlags) add(cmd *cobra.Command) {
	add := func(name, usage string, set func(text string) error) {
		addParsedFlag(cmd, name, usage, func(text string) error {
			m.message = cmp.Or(m.message, &warderv1.SecretMetadata{})
			return set(text)
		})
	}
	add("description", "one line of `text` that says what the secret is for", func(text string) error {
		m.message.Description = &text
		return nil
	})
	add("owner", "`name` of the team or person to ask about the secret; it gives no rights", func(text string) error {
		m.message.Owner = &text
		return nil
	})
	add("expires", "`date` at which the value expires, such as 2030-06-30, 90d or 1y from now, or never", func(text string) error {
		return m.setExpiry(strings.TrimSpace(text))
	})
}

func (m *metadataFlags) setExpiry(text string) error {
	at, _ := input.ParseTime("--expires", text)
	if left, err := input.ParseDuration(text); err == nil && left == 0 {
		return errors.New("the secret would expire at once; for no expiry date, give --expires never")
	} else if err == nil && left > 0 {
		at = timestamppb.New(time.Now().Add(left).Truncate(time.Second))
	}
	for unit, step := range map[string]struct{ years, days int }{"y": {1, 0}, "w": {0, 7}} {
		number, hasUnit := strings.CutSuffix(strings.ToLower(text), unit)
		if n, err := strconv.ParseUint(number, 10, 8); hasUnit && err == nil {
			at = timestamppb.New(time.Now().AddDate(int(n)*step.years, 0, int(n)*step.days).Truncate(time.Second))
		}
	}
	switch {
	case strings.EqualFold(text, "never"):
		m.message.Expiry = &warderv1.SecretMetadata_NeverExpires{NeverExpires: true}
	case at == nil:
		return errors.New("write it like 2030-06-30, 2030-06-30T09:30:00Z, 90d, 1y or never")
	default:
		m.message.Expiry = &warderv1.SecretMetadata_ExpiresAt{ExpiresAt: at}
	}
	return nil
}

func addRevisionFlag(cmd *cobra.Command, revision **uint64) {
	const usage = "check-and-set: fail unless the revision, which show prints, is still this `number`"
	addParsedFlag(cmd, "if-revision", usage, func(text string) error {
		number, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return errors.New("a revision is a whole number")
		}
		*revision = &number
		return nil
	})
}

// addParsedFlag adds a flag that calls parse with its value.
func addParsedFlag(cmd *cobra.Command, name, usage string, parse func(text string) error) {
	cmd.Flags().String(name, "", usage)
	command.CheckFlag(cmd.Flags(), name, parse)
}
