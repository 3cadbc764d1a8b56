package vaultdraft

import (
	"fmt"
	"slices"
	"strings"
)

// pattern is a set of paths. The segment "+" stands for any one segment.
type pattern struct {
	segments []string
	isPrefix bool // any text can follow the last segment, also slashes
	isFolder bool // the paths of a prefix must end with a slash
}

func parsePattern(path string) pattern {
	path, isPrefix := strings.CutSuffix(path, "*")
	return pattern{segments: strings.Split(path, "/"), isPrefix: isPrefix}
}

func (p pattern) last() string { return p.segments[len(p.segments)-1] }

// withSlash returns the set in which each path has a further slash at its end.
func (p pattern) withSlash() pattern {
	if p.isPrefix {
		return pattern{p.segments, true, true}
	}
	return pattern{segments: slices.Concat(p.segments, []string{""})}
}

// below returns the paths inside a folder such as "secret/data", without that folder. found is false if there are none.
func (p pattern) below(folder string) (_ pattern, found bool) {
	for name := range strings.SplitSeq(folder, "/") {
		first := p.segments[0]
		if len(p.segments) == 1 {
			return parsePattern("*"), p.isPrefix && (first == "+" || strings.HasPrefix(name, first))
		} else if first != "+" && first != name {
			return p, false
		}
		p.segments = p.segments[1:]
	}
	return p, true
}

// overlaps reports whether a path can be in both sets. It ignores isFolder.
func (p pattern) overlaps(q pattern) bool {
	for i := range min(len(p.segments), len(q.segments)) {
		a, b := p.segments[i], q.segments[i]
		aIsOpen, bIsOpen := p.isPrefix && i == len(p.segments)-1, q.isPrefix && i == len(q.segments)-1
		if a != "+" && b != "+" && a != b && !(aIsOpen && strings.HasPrefix(b, a)) && !(bIsOpen && strings.HasPrefix(a, b)) {
			return false
		} else if aIsOpen || bIsOpen {
			return true
		}
	}
	return len(p.segments) == len(q.segments)
}

// Cedar's wildcard also matches slashes. So a condition for "+" excludes the paths that match with two segments in its place. That is exact
// unless the pattern is a prefix with a name after the "+": a/+/db/* matches a/x/db/db/y in both ways.

// narrowWildcards returns the positions of the wildcards that need such an exclusion.
func (p pattern) narrowWildcards() (positions []int) {
	for i, segment := range p.segments {
		after := p.segments[i+1:]
		if p.isPrefix && p.last() == "" && len(after) > 0 {
			after = after[:len(after)-1]
		}
		if segment == "+" && (!p.isPrefix || slices.ContainsFunc(after, func(s string) bool { return s != "+" })) {
			positions = append(positions, i)
		}
	}
	return positions
}

// isApproximate reports whether [pattern.atMost] and [pattern.atLeast] differ.
func (p pattern) isApproximate() bool { return p.isPrefix && len(p.narrowWildcards()) > 0 }

// atMost returns a condition that holds for no path outside the set, in a mount.
func (p pattern) atMost(mount string) string {
	condition := p.compare(mount, -1)
	for _, position := range p.narrowWildcards() {
		condition += " && !(" + p.compare(mount, position) + ")"
	}
	return condition
}

// atLeast returns a condition that holds for each path of the set, in a mount.
func (p pattern) atLeast(mount string) string {
	if p.isApproximate() {
		return p.compare(mount, -1)
	}
	return p.atMost(mount)
}

// compare returns Cedar's comparison of the path with the pattern. The wildcard at the position doubled counts as two.
func (p pattern) compare(mount string, doubled int) string {
	if !p.isPrefix && !slices.Contains(p.segments, "+") {
		return `context.vault_path == "` + escape(mount+"/"+strings.Join(p.segments, "/"), "*") + `"`
	}
	text := escape(mount, `\*`)
	for i, segment := range p.segments {
		switch {
		case i == doubled:
			text += "/*/*"
		case segment == "+":
			text += "/*"
		default:
			text += "/" + escape(segment, `\*`)
		}
	}
	if p.isPrefix && p.last() != "+" {
		text += "*"
	}
	if p.isFolder {
		text += "/"
	}
	return `context.vault_path like "` + text + `"`
}

// escape returns a text for a string of Cedar, with star for each asterisk. Nodes refuse some characters, and count brackets also in strings.
func escape(text, star string) string {
	var escaped strings.Builder
	for _, c := range text {
		switch {
		case c == '*':
			escaped.WriteString(star)
		case c < ' ' || c > '~' || strings.ContainsRune(`"\([{`, c):
			fmt.Fprintf(&escaped, `\u{%x}`, c)
		default:
			escaped.WriteRune(c)
		}
	}
	return escaped.String()
}
