package apply

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/internal/durationtext"
	"warder/internal/usertext"
)

const maxPolicy = input.MaxPolicy

// keysOf returns the fields of a message that are keys in files. The others are in the file's path, or are set by the nodes.
func keysOf(m protoreflect.Message) (keys []protoreflect.FieldDescriptor) {
	hidden := map[protoreflect.Name][]protoreflect.Name{
		"TradingLimit":  {"namespace", "name", "identity", "revision", "orders_sent", "cancels_sent"},
		"TradingRate":   {"used"},
		"DeviceProfile": {"namespace", "name"},
		"AccountLink":   {"principal"},
		"DatabaseRole":  {"namespace", "name", "survives_outage"},
	}[m.Descriptor().Name()]
	only := map[protoreflect.Name][]protoreflect.Name{"Identity": {"groups", "state"}, "Policy": {"text"}}[m.Descriptor().Name()]
	for i, fields := 0, m.Descriptor().Fields(); i < fields.Len(); i++ {
		if name := fields.Get(i).Name(); !slices.Contains(hidden, name) && (only == nil || slices.Contains(only, name)) {
			keys = append(keys, fields.Get(i))
		}
	}
	return keys
}

// parse returns the object in a file's text.
func parse(r ref, text []byte) (o *object, err error) {
	if r.kind == policy {
		statements, err := cedar.NewPolicyListFromBytes("", text)
		if err == nil && len(statements) == 0 {
			err = errors.New("the policy has no statement")
		}
		return &object{settings: &warderv1.Policy{Text: string(text)}}, err
	}
	if err := usertext.CheckYAML(text, usertext.MaxSettings); err != nil {
		return nil, err
	}
	var document, second yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	switch err := decoder.Decode(&document); {
	case errors.Is(err, io.EOF): // a file that was cut off must not take away an identity's groups
		return nil, errors.New("the file is empty; write {} for an object without settings")
	case err != nil:
		return nil, usertext.ExplainYAML(text, err)
	case !errors.Is(decoder.Decode(&second), io.EOF):
		return nil, errors.New("the file has several YAML documents; each object needs a file of its own")
	}
	o = &object{settings: r.kind.newSettings()}
	if r.kind == workload {
		if o.links, err = cutLinks(document.Content[0]); err != nil {
			return nil, err
		}
	}
	if err := parseMessage(document.Content[0], o.settings.ProtoReflect(), r.namespace); err != nil {
		return nil, err
	}
	o.omitsProviderOnly = o.isForPeople() && !hasKey(document.Content[0], providerOnlyKey)
	o.omitsListedOnly = o.hasManufacturer() && !hasKey(document.Content[0], listedOnlyKey)
	return o, nil
}

func parseMessage(node *yaml.Node, m protoreflect.Message, namespace string) error {
	keys := keysOf(m)
	names := make([]string, len(keys))
	for i, key := range keys {
		names[i] = string(key.Name())
	}
	known := strings.Join(names, ", ")
	if m.Descriptor().Name() == "Identity" {
		known += ", and for a workload " + linksKey
	}
	if node.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: want KEY: VALUE, with the keys %s", node.Line, known)
	}
	seen := map[string]bool{}
	for pair := range slices.Chunk(node.Content, 2) {
		name, value := pair[0].Value, pair[1]
		at := slices.Index(names, name)
		switch {
		case at < 0:
			return fmt.Errorf("line %d: unknown key %.40q; the keys are %s", pair[0].Line, name, known)
		case seen[name]:
			return fmt.Errorf("line %d: the key %s appears twice", pair[0].Line, name)
		}
		seen[name] = true
		field := keys[at]
		if removesBound(field, value) {
			return fmt.Errorf("line %d: %s cannot be empty; leave the key out for none", value.Line, name)
		}
		if !field.IsList() {
			parsed, err := parseValue(value, field, m.NewField(field), namespace)
			if err != nil {
				return err
			}
			m.Set(field, parsed)
			continue
		}
		if value.Kind != yaml.SequenceNode {
			return fmt.Errorf("line %d: %s must be a list, such as [a, b]", value.Line, name)
		}
		list := m.Mutable(field).List()
		for _, item := range value.Content {
			parsed, err := parseValue(item, field, list.NewElement(), namespace)
			if err != nil {
				return err
			}
			list.Append(parsed)
		}
	}
	return nil
}

// removesBound reports whether a key of a trading limit is empty, which a node would take for no bound. normalizeLimit checks amounts of 0.
func removesBound(field protoreflect.FieldDescriptor, value *yaml.Node) bool {
	if message := field.ContainingMessage().Name(); message != "TradingLimit" && message != "SymbolLimit" {
		return false
	}
	return value.Value == "" && len(value.Content) == 0
}

// parseValue parses one value of a field. It reads a number as its text, so that no digit is lost.
func parseValue(node *yaml.Node, field protoreflect.FieldDescriptor, empty protoreflect.Value, namespace string) (protoreflect.Value, error) {
	var message protoreflect.Name
	if field.Message() != nil {
		if message = field.Message().Name(); message != "Duration" && message != "Principal" {
			return empty, parseMessage(node, empty.Message(), namespace)
		}
	}
	invalid := func(want string) (protoreflect.Value, error) {
		return empty, fmt.Errorf("line %d: %s must be %s", node.Line, field.Name(), want)
	}
	switch text := node.Value; {
	case node.Kind != yaml.ScalarNode || node.ShortTag() == "!!null":
		return invalid("one value; leave the key out for none")
	case message == "Duration":
		d, err := input.ParseDuration(text)
		if err != nil || d < 0 {
			return invalid("a duration such as 30d, 12h or 1m30s")
		}
		return protoreflect.ValueOfMessage(durationpb.New(d).ProtoReflect()), nil
	case message == "Principal":
		p, err := input.ParsePrincipal(text, namespace)
		if err != nil || !identityRef(p).kind.isIdentity() || !isName(p.GetNamespace()) || !isName(p.GetName()) {
			return invalid("an identity such as workload:shop/web")
		}
		return protoreflect.ValueOfMessage(p.ProtoReflect()), nil
	case field.Name() == "database_role", field.Name() == "database", field.Name() == "ca": // commands print these names with their namespace
		name := strings.TrimPrefix(text, namespace+"/")
		if strings.Contains(name, "/") {
			return invalid("in the namespace " + namespace)
		}
		return protoreflect.ValueOfString(name), nil
	case field.Kind() == protoreflect.BoolKind:
		text = strings.ToLower(text)
		if text != "true" && text != "false" {
			return invalid("true or false")
		}
		return protoreflect.ValueOfBool(text == "true"), nil
	case field.Kind() == protoreflect.Uint32Kind:
		number, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return invalid("a whole number")
		}
		return protoreflect.ValueOfUint32(uint32(number)), nil
	case field.Kind() == protoreflect.EnumKind:
		var known []string
		for i, values := 1, field.Enum().Values(); i < values.Len(); i++ {
			known = append(known, enumName(field, values.Get(i).Number()))
			if strings.EqualFold(known[i-1], text) {
				return protoreflect.ValueOfEnum(values.Get(i).Number()), nil
			}
		}
		return invalid("one of " + strings.Join(known, ", "))
	}
	return protoreflect.ValueOfString(node.Value), nil
}

func enumName(field protoreflect.FieldDescriptor, number protoreflect.EnumNumber) string {
	enum, _ := protoregistry.GlobalTypes.FindEnumByName(field.Enum().FullName()) // the API's package registers its enums
	return output.Enum(enum.New(number))
}

// render returns the text of an object's file, or "" for nil. The text names a variable in place of a client secret.
func render(r ref, o *object) string {
	if o == nil || r.kind == policy {
		return o.policyText()
	}
	settings := proto.Clone(o.settings)
	if s, ok := settings.(*warderv1.IssuerSettings); ok && s.GetPublicClientSecret() != "" {
		s.PublicClientSecret = "env:WARDER_CLIENT_SECRET_" + strings.ToUpper(strings.ReplaceAll(r.name, "-", "_"))
	}
	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	node := renderMessage(settings.ProtoReflect())
	renderLinks(node, o.links)
	if o.isForPeople() {
		spellOutFalse(node, providerOnlyKey)
	}
	if o.hasManufacturer() {
		spellOutFalse(node, listedOnlyKey)
	}
	_ = encoder.Encode(node) // the API's texts are valid UTF-8, and writing to a buffer cannot fail
	return text.String()
}

func renderMessage(m protoreflect.Message) *yaml.Node {
	node := &yaml.Node{Kind: yaml.MappingNode}
	for _, field := range keysOf(m) {
		if !m.Has(field) {
			continue
		}
		value := &yaml.Node{Kind: yaml.SequenceNode}
		if field.IsList() {
			for i, list := 0, m.Get(field).List(); i < list.Len(); i++ {
				value.Content = append(value.Content, renderValue(field, list.Get(i)))
			}
		} else {
			value = renderValue(field, m.Get(field))
		}
		node.Content = append(node.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: string(field.Name())}, value)
	}
	return node
}

func renderValue(field protoreflect.FieldDescriptor, value protoreflect.Value) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode}
	switch v := value.Interface().(type) {
	case bool:
		node.Value = strconv.FormatBool(v)
	case uint32:
		node.Value = strconv.FormatUint(uint64(v), 10)
	case protoreflect.EnumNumber:
		node.Value = enumName(field, v)
	case string:
		node.Value = v
		var back struct{ Key yaml.Node }
		// The encoder neither quotes a text such as "null", nor keeps every text with white space at its start.
		if text, err := yaml.Marshal(map[string]*yaml.Node{"key": node}); err != nil || yaml.Unmarshal(text, &back) != nil ||
			back.Key.Value != v || back.Key.ShortTag() == "!!null" || strings.TrimLeft(v, " \t\n\u0085\u2028\u2029") != v {
			node.Style = yaml.DoubleQuotedStyle
		}
	case protoreflect.Message:
		switch m := v.Interface().(type) {
		case *durationpb.Duration:
			node.Value = durationtext.Format(m.AsDuration())
		case *warderv1.Principal:
			node.Value = output.Principal(m)
		default:
			return renderMessage(v)
		}
	}
	return node
}

// spellOutFalse adds a setting that is off to a file, because a new cluster would otherwise turn it on.
func spellOutFalse(mapping *yaml.Node, key string) {
	if !hasKey(mapping, key) {
		mapping.Content = append(mapping.Content,
			&yaml.Node{Kind: yaml.ScalarNode, Value: key}, &yaml.Node{Kind: yaml.ScalarNode, Value: "false"})
	}
}
