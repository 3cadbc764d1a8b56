package expr

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
)

// An expression that reads an absent value is empty or false as a whole. A guard is an expression for which this result lets an order pass.
// This file finds guards that would have another result if the absent value were merely empty.

// outcomes is a set of results that an expression can have.
type outcomes uint8

const (
	mayBeOff outcomes = 1 << iota // empty or false
	mayBeOn                       // any other text, or true
)

func outcomeOf(isOn bool) outcomes {
	if isOn {
		return mayBeOn
	}
	return mayBeOff
}

func (o outcomes) negated() outcomes { return o>>1 | o&mayBeOff<<1 }

var (
	canBeAbsent = strings.Fields("param param_named only header json json_raw json_flat json_form json_query json_queries json_pairs json_of " +
		"stripped recall recall_each symbol_of part capture find")
	// keepsEmpty lists the operations that are empty, false or absent if their first argument is empty.
	keepsEmpty = strings.Fields("opt upper no_spaces pctdec abs neg side positive times divided part capture json_of symbol_of param_named")
)

// DisablingRead returns a part of a guard whose absence turns the guard off although it could otherwise apply. It returns "" if there is none.
func (n Node) DisablingRead() string {
	seen := map[string]bool{}
	for read := range n.All() {
		if slices.Contains(canBeAbsent, read.Name) && !seen[read.Source] {
			seen[read.Source] = true
			if _, ifRead := n.without(read); ifRead&mayBeOn != 0 {
				return read.Source
			}
		}
	}
	return ""
}

// without returns the results that n could have if the absent part were empty. ifRead has only those of evaluations that read it outside of opt.
func (n Node) without(absent Node) (results, ifRead outcomes) {
	if n.Source == absent.Source {
		return mayBeOff, mayBeOff
	}
	args, argsIfRead := make([]outcomes, len(n.Args)), make([]outcomes, len(n.Args))
	for i, arg := range n.Args {
		args[i], argsIfRead[i] = arg.without(absent)
	}
	for i, arg := range args {
		switch {
		case argsIfRead[i] == 0 || n.Name == "opt":
		case n.Name != "if" || i == 0:
			args[i] = argsIfRead[i]
			ifRead |= n.results(args, absent)
			args[i] = arg
		case args[0]&outcomeOf(i == 1) != 0:
			ifRead |= argsIfRead[i]
		}
	}
	return n.results(args, absent), ifRead
}

// results returns the results that n can have if its arguments have these.
func (n Node) results(args []outcomes, absent Node) (results outcomes) {
	isFirstOff := len(args) > 0 && args[0] == mayBeOff
	switch n.Name {
	case "", "yes":
		return outcomeOf(n.Text+n.Name != "")
	case "not", "empty":
		return args[0].negated()
	case "all", "any":
		deciding := outcomeOf(n.Name == "any")
		if slices.Contains(args, deciding) {
			return deciding
		}
		for _, arg := range args {
			results |= arg
		}
		return results
	case "if":
		if args[0] == mayBeOn|mayBeOff {
			return args[1] | args[2]
		}
		return args[1+args[0]&mayBeOff]
	case "eq", "starts_with", "ends_with":
		if isFirstOff && args[1] == mayBeOn || n.Name == "eq" && args[0] == mayBeOn && args[1] == mayBeOff {
			return mayBeOff
		}
	case "lookup":
		if isFirstOff && !slices.ContainsFunc(n.Args[2:], func(arg Node) bool { return arg.Text == "" }) {
			return args[1]
		}
	case "single":
		if matches, _ := regexp.MatchString(n.Args[1].Text, ""); isFirstOff { // the pattern has been compiled before
			return outcomeOf(matches)
		}
	case "on", "is", "contains", "bit":
		if absent.Name == "param" && slices.ContainsFunc(absent.Args, func(name Node) bool { return name.Text == n.Args[0].Text }) {
			return outcomeOf(slices.Contains(args[1:], mayBeOff))
		}
	}
	if isFirstOff && slices.Contains(keepsEmpty, n.Name) || n.Name == "times" && args[1] == mayBeOff {
		return mayBeOff
	}
	return mayBeOn | mayBeOff
}

// decideDespiteAbsence evaluates any or all in a guard. An operand with the deciding value decides, even if another one is absent.
// Profiles that were stored before guards were checked rely on this.
func decideDespiteAbsence(args []Expression, deciding bool) func(*Evaluation) (Value, error) {
	return func(e *Evaluation) (_ Value, absence error) {
		isDecided := false
		for i := range args {
			v, err := args[i].Evaluate(e)
			if errors.Is(err, wire.ErrAbsent) {
				absence = err
			} else if err != nil {
				return Value{}, err
			}
			isDecided = isDecided || err == nil && v.IsTrue == deciding
		}
		if isDecided {
			return boolValue(deciding), nil
		}
		return boolValue(!deciding && absence == nil), absence
	}
}

// MarkGuards marks expressions as guards. Call it before they are compiled.
func MarkGuards(guards ...*Expression) {
	for _, x := range guards {
		x.IsGuard = true
	}
}
