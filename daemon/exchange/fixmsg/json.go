package fixmsg

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/wire"
)

// maxFields is how many fields a bot's message can have.
const maxFields = 2048

// Profiles see a FIX message as a JSON object whose member names are the tags, so that params, attributes and schemes work as for REST:
//
//	35=U6|73=2|11=a|38=1|11=b|38=2    with the params 73[order]: {"35":"U6","73":[{"11":"a","38":"1"},{"11":"b","38":"2"}]}
//	                                  with the params 73{order}: {"35":"U6","73":{"11":"a","38":"1","next":{"11":"b","38":"2"}}}
//
// The second form is for orders that depend on each other. The broker gets the fields of this object, and nothing else.

// nextEntry is the member of a group's entry that contains the following entry.
const nextEntry = "next"

// converter converts a bot's fields.
type converter struct {
	firstTags map[int]int // by the tag that counts a group's entries
	rest      Message
	text      []byte
}

// ToJSON converts a bot's fields. groups maps the tag that counts a group's entries to the tag with which each begins.
func (m Message) ToJSON(allowed *allowlist.Set, groups map[int]int) (*wire.JSON, error) {
	if len(m) > maxFields {
		return nil, wire.Malformedf("the message has more than %d fields", maxFields)
	}
	c := converter{firstTags: groups, rest: m, text: append(make([]byte, 0, 256), '{')}
	if err := c.members(allowed, 0); err != nil {
		return nil, err
	}
	if len(c.text) >= wire.MaxBody {
		return nil, wire.Malformedf("the message is longer than %d bytes", wire.MaxBody)
	}
	return wire.ParseJSON(append(c.text, '}'))
}

// members converts fields for as long as they belong to one object. first is the tag with which a group's entries begin, or 0 for the message.
func (c *converter) members(set *allowlist.Set, first int) error {
	seen := make([]int, 0, 32)
	for len(c.rest) > 0 {
		f := c.rest[0]
		name := strconv.Itoa(f.Tag)
		param, isListed := set.Params[name]
		if first != 0 && (!isListed || f.Tag == first && len(seen) > 0) {
			break
		}
		if slices.Contains(seen, f.Tag) {
			err := wire.Malformedf("the tag %d is given twice", f.Tag)
			if isListed { // another one can belong to a group that the profile does not know
				return &Fault{RepeatedTag, name, err}
			}
			return err
		}
		if len(seen) > 0 {
			c.text = append(c.text, ',')
		}
		seen, c.rest, c.text = append(seen, f.Tag), c.rest[1:], append(append(append(c.text, '"'), name...), '"', ':')
		convert := c.plain
		if param.Set != nil {
			convert = func(count Field) error { return c.group(count, param) }
		}
		if err := convert(f); err != nil {
			return err
		}
	}
	return nil
}

func (c *converter) plain(f Field) error {
	switch {
	case f.Value == "" || strings.ContainsFunc(f.Value, wire.IsControl):
		return wire.Malformedf("the value of the tag %d must be UTF-8 without control characters, and not empty", f.Tag)
	case strings.ContainsFunc(f.Value, func(r rune) bool { return r == '"' || r == '\\' || r >= utf8.RuneSelf }):
		c.text = append(c.text, wire.QuoteJSON(f.Value)...)
	default:
		c.text = append(append(append(c.text, '"'), f.Value...), '"')
	}
	return nil
}

// group converts the entries of a repeating group. Each must begin with the group's first tag, or the broker could divide them differently.
func (c *converter) group(count Field, param allowlist.Param) error {
	first, set, closing := c.firstTags[count.Tag], param.Set, ""
	if param.IsList {
		c.text, closing = append(c.text, '['), "]"
	}
	entries := 0
	for ; len(c.rest) > 0 && c.rest[0].Tag == first; entries++ {
		switch {
		case entries == 0:
		case param.IsList:
			c.text = append(c.text, ',')
		case set.Params[nextEntry].Set == nil:
			return wire.Malformedf("the group %d can have at most %d entries", count.Tag, entries)
		default:
			c.text, set = append(c.text, `,"`+nextEntry+`":`...), set.Params[nextEntry].Set
		}
		c.text = append(c.text, '{')
		if err := c.members(set, first); err != nil {
			return err
		}
		if param.IsList {
			c.text = append(c.text, '}')
		} else {
			closing += "}"
		}
	}
	if entries == 0 || count.Value != strconv.Itoa(entries) {
		err := wire.Malformedf("the tag %d must count the entries that follow it; found %d that begin with the tag %d and have only listed tags", count.Tag, entries, first)
		if entries > 0 && !slices.ContainsFunc(c.rest, func(f Field) bool { return f.Tag == first }) { // no unlisted tag has cut the group short
			return &Fault{WrongGroupLen, strconv.Itoa(count.Tag), err}
		}
		return err
	}
	c.text = append(c.text, closing...)
	return nil
}

// AppendFields appends the fields of the JSON object at position i. It leaves out the members whose names are no tags.
func AppendFields(m Message, x *wire.JSON, i int) Message {
	for at := i + 1; at < x.Nodes[i].After; at = x.Nodes[at].After {
		node := &x.Nodes[at]
		tag, isTag := Number(node.Name)
		switch {
		case node.Name == nextEntry:
			m = AppendFields(m, x, at)
		case !isTag, node.Kind == wire.JSONString && node.Value == "": // signing has dropped the value
		case node.Kind == wire.JSONArray:
			m = append(m, Field{tag, strconv.Itoa(node.Members)})
			for _, entry := range x.Children(at) {
				m = AppendFields(m, x, entry)
			}
		case node.Kind == wire.JSONObject:
			entries := 1
			for x.ByPointer[node.Pointer+strings.Repeat("/"+nextEntry, entries)] != 0 {
				entries++
			}
			m = AppendFields(append(m, Field{tag, strconv.Itoa(entries)}), x, at)
		case tag == TagRawData:
			m = append(m, Field{TagRawDataLength, strconv.Itoa(len(node.Value))}, Field{tag, node.Value})
		default:
			m = append(m, Field{tag, node.Value})
		}
	}
	return m
}

// CheckTags checks that a set of parameters has only tags, and that the first tag of each group is known.
func CheckTags(set *allowlist.Set, groups map[int]int) error {
	if set.AllowsAny {
		return errors.New("params must list each tag")
	}
	for name, param := range set.Params {
		tag, isTag := Number(name)
		switch {
		case (!isTag || name[0] == '0') && (name != nextEntry || param.Set == nil || param.IsList):
			return fmt.Errorf("params: %q is no tag", name)
		case DataTagOf(tag) != 0 || param.IsAny || param.ListOfLists || param.IsList && param.Set == nil:
			return fmt.Errorf("params: the tag %s must be a plain value or a group, and not the length of a data field", name)
		case param.Set == nil:
			continue
		}
		if _, ok := param.Set.Params[strconv.Itoa(groups[tag])]; isTag && !ok {
			return fmt.Errorf("groups must say with which of its tags each entry of %d begins", tag)
		}
		if next := param.Set.Params[nextEntry].Set; next != nil && !maps.EqualFunc(withoutNext(next), withoutNext(param.Set), func(a, b allowlist.Param) bool { return a.IsList == b.IsList }) {
			return fmt.Errorf("params: all entries of %s must have the same tags", name)
		}
		if err := CheckTags(param.Set, groups); err != nil {
			return err
		}
	}
	return nil
}

func withoutNext(set *allowlist.Set) map[string]allowlist.Param {
	params := maps.Clone(set.Params)
	delete(params, nextEntry)
	return params
}
