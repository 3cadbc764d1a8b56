package approval

import (
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"warder/daemon/core/base/effect"
	"warder/daemon/core/requests/access"
	"warder/internal/pkcs10"
)

// maxShownBinary is the longest binary value that approvers see in full, in bytes. They see the SHA-256 of a longer one.
const maxShownBinary = 4096

// maxRecordedValue is the longest value that the audit log gets in full, in bytes. It gets the SHA-256 of a longer one.
const maxRecordedValue = 1024

// describeRequest returns the text that approvers see, and a digest of everything that they approve. The digest covers secrets, so it must
// not be stored or shown to others.
func describeRequest(asked access.ApprovalRequest, message proto.Message) (text string, digest []byte) {
	sum := sha256.New()
	c := content{digest: sum}
	c.addToDigest("request", fmt.Append(nil, asked.Caller.Principal, asked.Caller.Epoch, asked.Target.Resource, asked.Demands))
	c.addToDigest("method", []byte(asked.Operation.Name))
	c.addMessage("", message.ProtoReflect())
	for _, name := range slices.Sorted(maps.Keys(asked.Target.Context)) {
		c.addText("context."+name, fmt.Sprint(asked.Target.Context[name]))
	}
	for _, e := range asked.Effects {
		if e.Kind == effect.Loosening && !e.DependsOnTrading { // what a change interrupts depends on what runs at the moment
			c.addToDigest("effect", []byte(e.String()))
		}
		fmt.Fprintf(&c.text, "%s\n", escapeLine(e.String()))
	}
	for _, replaced := range asked.Replaced {
		c.addToDigest("replaces", []byte(replaced))
	}
	return c.text.String(), sum.Sum(nil)
}

// DescribeForAudit returns the fields of a request as one line of ASCII, without its secrets.
func DescribeForAudit(message any) string {
	c := content{digest: io.Discard, isForAudit: true}
	if message, ok := message.(proto.Message); ok {
		c.addMessage("", message.ProtoReflect())
	}
	return strings.ReplaceAll(strings.TrimSuffix(c.text.String(), "\n"), "\n", "; ")
}

// content builds the text and the digest of a request together, so that both describe the same fields.
type content struct {
	text       strings.Builder
	digest     io.Writer
	isForAudit bool // each value has one line, and a long one is replaced by its hash
}

func (c *content) addToDigest(path string, value []byte) {
	fmt.Fprintf(c.digest, "%s %d ", path, len(value))
	_, _ = c.digest.Write(value) // a hash never fails
}

func (c *content) add(path string, value []byte, shown string) {
	c.addToDigest(path, value)
	fmt.Fprintf(&c.text, "%s: %s\n", path, shown)
}

// addMessage adds the fields that are set. Requests have no maps and no unknown fields.
func (c *content) addMessage(prefix string, message protoreflect.Message) {
	fields := message.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		switch path := prefix + string(field.Name()); {
		case !message.Has(field):
		case field.IsList():
			list := message.Get(field).List()
			for j := range list.Len() {
				c.addValue(fmt.Sprintf("%s[%d]", path, j), field, list.Get(j))
			}
		default:
			c.addValue(path, field, message.Get(field))
		}
	}
}

func (c *content) addValue(path string, field protoreflect.FieldDescriptor, value protoreflect.Value) {
	if options, _ := field.Options().(*descriptorpb.FieldOptions); options.GetDebugRedact() {
		fmt.Fprintf(&c.text, "%s: (secret, not shown)\n", path)
		if c.isForAudit {
			return
		}
		c = &content{digest: c.digest} // discards the value's text
	}
	switch value := value.Interface().(type) {
	case protoreflect.Message:
		if proto.Size(value.Interface()) == 0 {
			c.add(path, nil, "{}")
		}
		c.addMessage(path+".", value)
	case protoreflect.EnumNumber:
		name := fmt.Sprint(value)
		if known := field.Enum().Values().ByNumber(value); known != nil {
			name = string(known.Name())
		}
		c.add(path, []byte(name), name)
	case string:
		c.addText(path, value)
	case []byte:
		c.addBytes(path, value)
	default:
		c.add(path, fmt.Append(nil, value), fmt.Sprint(value))
	}
}

func (c *content) addBytes(path string, value []byte) {
	if path == "csr" {
		// Leave out the CSR's signature. A repeated command creates a new signature, but must match the approved request.
		if csr, err := pkcs10.Parse(value); err == nil {
			c.add("csr.key", csr.RawTBSCertificateRequest, fmt.Sprintf("sha256:%x", sha256.Sum256(csr.RawSubjectPublicKeyInfo)))
			return
		}
	}
	switch {
	case utf8.Valid(value):
		c.addText(path, string(value))
	case len(value) <= maxShownBinary && !c.isForAudit:
		c.add(path, value, fmt.Sprintf("0x%x", value))
	default:
		c.add(path, value, fmt.Sprintf("(%d bytes with the SHA-256 %x)", len(value), sha256.Sum256(value)))
	}
}

// addText escapes everything except printable ASCII. So a text cannot control a terminal, hide characters, or look like another field.
func (c *content) addText(path, value string) {
	if c.isForAudit && len(value) > maxRecordedValue {
		c.add(path, nil, fmt.Sprintf("(%d bytes with the SHA-256 %x)", len(value), sha256.Sum256([]byte(value))))
		return
	}
	if c.isForAudit || !strings.Contains(value, "\n") {
		c.add(path, []byte(value), strconv.QuoteToASCII(value))
		return
	}
	c.addToDigest(path, []byte(value))
	fmt.Fprintf(&c.text, "%s:\n", path)
	for line := range strings.SplitSeq(value, "\n") {
		fmt.Fprintf(&c.text, "  | %s\n", escapeLine(line))
	}
}

func escapeLine(line string) string {
	quoted := strconv.QuoteToASCII(line)
	return strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`)
}
