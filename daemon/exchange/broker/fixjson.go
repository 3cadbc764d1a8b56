package broker

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxFIXFields is how many fields a bot's message can have.
const maxFIXFields = 2048

// Profiles see a FIX message as a JSON object whose member names are the tags, so that params, attributes and schemes work as for REST:
//
//	35=U6|73=2|11=a|38=1|11=b|38=2    with the params 73[order]: {"35":"U6","73":[{"11":"a","38":"1"},{"11":"b","38":"2"}]}
//	                                  with the params 73{order}: {"35":"U6","73":{"11":"a","38":"1","next":{"11":"b","38":"2"}}}
//
// The second form is for orders that depend on each other. The broker gets the fields of this object, and nothing else.

// nextEntry is the member of a group's entry that contains the following entry.
const nextEntry = "next"

// fixToJSON converts a bot's fields.
type fixToJSON struct {
	firstTags map[int]int // by the tag that counts a group's entries
	rest      FIXMessage
	text      []byte
}

// toJSON converts a bot's fields. groups maps the tag that counts a group's entries to the tag with which each begins.
func (m FIXMessage) toJSON(allowed *paramSet, groups map[int]int) (*jsonIndex, error) {
	if len(m) > maxFIXFields {
		return nil, malformed("the message has more than %d fields", maxFIXFields)
	}
	c := fixToJSON{firstTags: groups, rest: m, text: append(make([]byte, 0, 256), '{')}
	if err := c.members(allowed, 0); err != nil {
		return nil, err
	}
	if len(c.text) >= MaxBody {
		return nil, malformed("the message is longer than %d bytes", MaxBody)
	}
	return indexJSON(append(c.text, '}'))
}

// members converts fields for as long as they belong to one object. first is the tag with which a group's entries begin, or 0 for the message.
func (c *fixToJSON) members(set *paramSet, first int) error {
	seen := make([]int, 0, 32)
	for len(c.rest) > 0 {
		f := c.rest[0]
		name := strconv.Itoa(f.Tag)
		param, isListed := set.params[name]
		if first != 0 && (!isListed || f.Tag == first && len(seen) > 0) {
			break
		}
		if slices.Contains(seen, f.Tag) {
			return malformed("the tag %d is given twice", f.Tag)
		}
		if len(seen) > 0 {
			c.text = append(c.text, ',')
		}
		seen, c.rest, c.text = append(seen, f.Tag), c.rest[1:], append(append(append(c.text, '"'), name...), '"', ':')
		convert := c.plain
		if param.set != nil {
			convert = func(count FIXField) error { return c.group(count, param) }
		}
		if err := convert(f); err != nil {
			return err
		}
	}
	return nil
}

func (c *fixToJSON) plain(f FIXField) error {
	switch {
	case f.Value == "" || strings.ContainsFunc(f.Value, isControl):
		return malformed("the value of the tag %d must be UTF-8 without control characters, and not empty", f.Tag)
	case strings.ContainsFunc(f.Value, func(r rune) bool { return r == '"' || r == '\\' || r >= utf8.RuneSelf }):
		c.text = append(c.text, quoteJSON(f.Value)...)
	default:
		c.text = append(append(append(c.text, '"'), f.Value...), '"')
	}
	return nil
}

// group converts the entries of a repeating group. Each must begin with the group's first tag, or the broker could divide them differently.
func (c *fixToJSON) group(count FIXField, param allowedParam) error {
	first, set, closing := c.firstTags[count.Tag], param.set, ""
	if param.isList {
		c.text, closing = append(c.text, '['), "]"
	}
	entries := 0
	for ; len(c.rest) > 0 && c.rest[0].Tag == first; entries++ {
		switch {
		case entries == 0:
		case param.isList:
			c.text = append(c.text, ',')
		case set.params[nextEntry].set == nil:
			return malformed("the group %d can have at most %d entries", count.Tag, entries)
		default:
			c.text, set = append(c.text, `,"`+nextEntry+`":`...), set.params[nextEntry].set
		}
		c.text = append(c.text, '{')
		if err := c.members(set, first); err != nil {
			return err
		}
		if param.isList {
			c.text = append(c.text, '}')
		} else {
			closing += "}"
		}
	}
	if entries == 0 || count.Value != strconv.Itoa(entries) {
		return malformed("the tag %d must count the entries that follow it; found %d that begin with the tag %d and have only listed tags", count.Tag, entries, first)
	}
	c.text = append(c.text, closing...)
	return nil
}

// appendFIXFields appends the fields of the JSON object at position i. It leaves out the members whose names are no tags.
func appendFIXFields(m FIXMessage, x *jsonIndex, i int) FIXMessage {
	for at := i + 1; at < x.nodes[i].after; at = x.nodes[at].after {
		node := &x.nodes[at]
		tag, isTag := fixNumber(node.name)
		switch {
		case node.name == nextEntry:
			m = appendFIXFields(m, x, at)
		case !isTag, node.kind == jsonString && node.value == "": // signing has dropped the value
		case node.kind == jsonArray:
			m = append(m, FIXField{tag, strconv.Itoa(node.members)})
			for _, entry := range x.children(at) {
				m = appendFIXFields(m, x, entry)
			}
		case node.kind == jsonObject:
			entries := 1
			for x.byPointer[node.pointer+strings.Repeat("/"+nextEntry, entries)] != 0 {
				entries++
			}
			m = appendFIXFields(append(m, FIXField{tag, strconv.Itoa(entries)}), x, at)
		case tag == tagRawData:
			m = append(m, FIXField{tagRawDataLength, strconv.Itoa(len(node.value))}, FIXField{tag, node.value})
		default:
			m = append(m, FIXField{tag, node.value})
		}
	}
	return m
}

// checkTags checks that a set of parameters has only tags, and that the first tag of each group is known.
func checkTags(set *paramSet, groups map[int]int) error {
	if set.allowsAny {
		return errors.New("params must list each tag")
	}
	for name, param := range set.params {
		tag, isTag := fixNumber(name)
		switch {
		case (!isTag || name[0] == '0') && (name != nextEntry || param.set == nil || param.isList):
			return fmt.Errorf("params: %q is no tag", name)
		case dataTagOf(tag) != 0 || param.isAny || param.listOfLists || param.isList && param.set == nil:
			return fmt.Errorf("params: the tag %s must be a plain value or a group, and not the length of a data field", name)
		case param.set == nil:
			continue
		}
		if _, ok := param.set.params[strconv.Itoa(groups[tag])]; isTag && !ok {
			return fmt.Errorf("groups must say with which of its tags each entry of %d begins", tag)
		}
		if next := param.set.params[nextEntry].set; next != nil && !maps.EqualFunc(withoutNext(next), withoutNext(param.set), func(a, b allowedParam) bool { return a.isList == b.isList }) {
			return fmt.Errorf("params: all entries of %s must have the same tags", name)
		}
		if err := checkTags(param.set, groups); err != nil {
			return err
		}
	}
	return nil
}

func withoutNext(set *paramSet) map[string]allowedParam {
	params := maps.Clone(set.params)
	delete(params, nextEntry)
	return params
}
