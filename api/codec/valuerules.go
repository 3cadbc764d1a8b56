package codec

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/internal/durationtext"
)

// The functions in this file return the rules in the order in which protovalidate checks them. The first broken rule gives the message.

func (c *compiler) compileString(options *validate.StringRules) ([]rule, error) {
	if err := requireOnly(options, "len", "min_len", "max_len", "min_bytes", "max_bytes", "pattern", "prefix", "in"); err != nil {
		return nil, err
	}
	if options == nil {
		return nil, nil
	}
	characters := func(value protoreflect.Value) int { return utf8.RuneCountInString(value.String()) }
	bytes := func(value protoreflect.Value) int { return len(value.String()) }
	rules := slices.Concat(
		exactly(options.Len, characters, "must be %d characters"),
		atLeast(options.MinLen, characters, "must be at least %d characters"),
		atMost(options.MaxLen, characters, "must be at most %d characters"),
		atLeast(options.MinBytes, bytes, "must be at least %d bytes"),
		atMost(options.MaxBytes, bytes, "must be at most %d bytes"),
	)
	if options.HasPattern() {
		matches, err := c.compilePattern(options.GetPattern())
		if err != nil {
			return nil, err
		}
		rules = append(rules, matches)
	}
	if prefix := options.GetPrefix(); prefix != "" {
		hasPrefix := func(value protoreflect.Value) bool { return strings.HasPrefix(value.String(), prefix) }
		rules = append(rules, rule{hasPrefix, "does not have prefix `" + prefix + "`"})
	}
	if allowed := options.GetIn(); len(allowed) > 0 {
		isAllowed := func(value protoreflect.Value) bool { return slices.Contains(allowed, value.String()) }
		rules = append(rules, rule{isAllowed, "must be in list [" + strings.Join(allowed, ", ") + "]"})
	}
	return rules, nil
}

func (c *compiler) compilePattern(pattern string) (rule, error) {
	expression := c.patterns[pattern]
	if expression == nil {
		var err error
		if expression, err = regexp.Compile(pattern); err != nil {
			return rule{}, err
		}
		c.patterns[pattern] = expression
	}
	matches := func(value protoreflect.Value) bool { return expression.MatchString(value.String()) }
	if description := patterns[pattern]; description != "" {
		return rule{matches, "must be " + description}, nil
	}
	return rule{matches, "does not match regex pattern `" + pattern + "`"}, nil
}

func compileBytes(options *validate.BytesRules) ([]rule, error) {
	if err := requireOnly(options, "len", "min_len", "max_len"); err != nil {
		return nil, err
	}
	if options == nil {
		return nil, nil
	}
	bytes := func(value protoreflect.Value) int { return len(value.Bytes()) }
	return slices.Concat(
		exactly(options.Len, bytes, "must be %d bytes"),
		atLeast(options.MinLen, bytes, "must be at least %d bytes"),
		atMost(options.MaxLen, bytes, "must be at most %d bytes"),
	), nil
}

func compileEnum(enum protoreflect.EnumDescriptor, options *validate.EnumRules) ([]rule, error) {
	if err := requireOnly(options, "defined_only", "not_in"); err != nil {
		return nil, err
	}
	var rules []rule
	if options.GetDefinedOnly() {
		isDefined := func(value protoreflect.Value) bool { return enum.Values().ByNumber(value.Enum()) != nil }
		rules = append(rules, rule{isDefined, "must be " + enumForm(enum)})
	}
	if refused := options.GetNotIn(); len(refused) > 0 {
		isAllowed := func(value protoreflect.Value) bool { return !slices.Contains(refused, int32(value.Enum())) }
		rules = append(rules, rule{isAllowed, "must be " + enumForm(enum)})
	}
	return rules, nil
}

// compileList compiles the rules for a repeated field as a whole, without those for its items.
func compileList(field protoreflect.FieldDescriptor, options *validate.RepeatedRules) ([]rule, error) {
	if err := requireOnly(options, "min_items", "max_items", "unique", "items"); err != nil {
		return nil, err
	}
	if options == nil {
		return nil, nil
	}
	items := func(value protoreflect.Value) int { return value.List().Len() }
	rules := slices.Concat(
		atLeast(options.MinItems, items, "must contain at least %d item(s)"),
		atMost(options.MaxItems, items, "must contain no more than %d item(s)"),
	)
	if !options.GetUnique() {
		return rules, nil
	}
	if field.Kind() != protoreflect.StringKind && field.Kind() != protoreflect.EnumKind {
		return nil, errors.New("the rule unique is supported only for strings and enums")
	}
	return append(rules, rule{hasUniqueItems, "repeated value must contain unique items"}), nil
}

func hasUniqueItems(value protoreflect.Value) bool {
	items, seen := value.List(), map[string]bool{}
	for i := range items.Len() {
		item := items.Get(i).String() // an enum gives its number
		if seen[item] {
			return false
		}
		seen[item] = true
	}
	return true
}

// sizeFunc returns the size of a value, in the unit of a rule.
type sizeFunc func(protoreflect.Value) int

// exactly, atLeast and atMost return the rule for a limit on a size, or no rule if limit is nil. format has a verb for the limit.
func exactly(limit *uint64, size sizeFunc, format string) []rule {
	return sizeRule(limit, size, format, func(size, limit uint64) bool { return size == limit })
}

func atLeast(limit *uint64, size sizeFunc, format string) []rule {
	return sizeRule(limit, size, format, func(size, limit uint64) bool { return size >= limit })
}

func atMost(limit *uint64, size sizeFunc, format string) []rule {
	return sizeRule(limit, size, format, func(size, limit uint64) bool { return size <= limit })
}

func sizeRule(limit *uint64, size sizeFunc, format string, isWithin func(size, limit uint64) bool) []rule {
	if limit == nil {
		return nil
	}
	holds := func(value protoreflect.Value) bool { return isWithin(uint64(size(value)), *limit) } //nolint:gosec // a size is not negative
	return []rule{{holds, fmt.Sprintf(format, *limit)}}
}

// scale is a type whose rules are a lower and an upper bound.
type scale[T cmp.Ordered] struct {
	read   func(protoreflect.Value) T // of a field or a bound
	format func(T) string
}

var (
	unsignedNumbers = scale[uint64]{protoreflect.Value.Uint, func(n uint64) string { return strconv.FormatUint(n, 10) }}
	durations       = scale[time.Duration]{readDuration, durationtext.Format}
)

// readDuration reads a google.protobuf.Duration. A value that does not fit becomes the longest or the most negative duration.
func readDuration(value protoreflect.Value) time.Duration {
	return value.Message().Interface().(*durationpb.Duration).AsDuration()
}

// compile returns a single rule for all bounds, so that its message names the whole range.
func (s scale[T]) compile(options proto.Message) ([]rule, error) {
	if err := requireOnly(options, "gt", "gte", "lte"); err != nil {
		return nil, err
	}
	above, hasAbove := s.bound(options, "gt")
	least, hasLeast := s.bound(options, "gte")
	most, hasMost := s.bound(options, "lte")
	if hasMost && most < max(above, least) { // for protovalidate, that excludes the range between the bounds
		return nil, errors.New("an upper bound below the lower bound is not supported")
	}
	var conditions []string
	if hasAbove {
		conditions = append(conditions, "greater than "+s.format(above))
	}
	if hasLeast {
		conditions = append(conditions, "greater than or equal to "+s.format(least))
	}
	if hasMost {
		conditions = append(conditions, "less than or equal to "+s.format(most))
	}
	if len(conditions) == 0 {
		return nil, nil
	}
	isInRange := func(value protoreflect.Value) bool {
		n := s.read(value)
		if hasAbove && n <= above {
			return false
		}
		if hasLeast && n < least {
			return false
		}
		return !hasMost || n <= most
	}
	return []rule{{isInRange, "must be " + strings.Join(conditions, " and ")}}, nil
}

func (s scale[T]) bound(options proto.Message, name protoreflect.Name) (bound T, isSet bool) {
	rules := options.ProtoReflect()
	field := rules.Descriptor().Fields().ByName(name)
	if !rules.Has(field) {
		return bound, false
	}
	return s.read(rules.Get(field)), true
}
