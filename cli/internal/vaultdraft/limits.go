package vaultdraft

import (
	"fmt"
	"strings"

	hclscanner "github.com/hashicorp/hcl/hcl/scanner"
	hcltoken "github.com/hashicorp/hcl/hcl/token"
	jsonscanner "github.com/hashicorp/hcl/json/scanner"
	jsontoken "github.com/hashicorp/hcl/json/token"
)

// A policy beyond these limits counts as one that cannot be read.
const (
	maxText    = 1 << 20 // bytes
	maxNesting = 16
	maxPath    = 1024   // bytes
	maxRules   = 50_000 // in all policies
)

// Each permit can have an exception for each other rule. The permits beyond these limits are left out.
const (
	maxConditions    = 1 << 20     // bytes, for the reads or the lists of one policy
	maxAllConditions = 64 << 20    // bytes
	maxComparisons   = 200_000_000 // segments of paths
)

// work counts what a translation has used of those limits.
type work struct{ conditions, allConditions, comparisons int }

func (w *work) addCondition(size int) {
	w.conditions += size
	w.allConditions += size
}

func (w *work) check() error {
	switch {
	case w.conditions > maxConditions:
		return fmt.Errorf("the policy needs more than %d MiB of conditions", maxConditions>>20)
	case w.allConditions > maxAllConditions:
		return fmt.Errorf("all policies together need more than %d MiB of conditions", maxAllConditions>>20)
	case w.comparisons > maxComparisons:
		return fmt.Errorf("all policies together need more than %d comparisons", maxComparisons)
	}
	return nil
}

// checkText refuses a policy for which the parser would need too much memory. That grows with the square of the nesting.
func checkText(text string) (err error) {
	if len(text) > maxText {
		return fmt.Errorf("it is longer than %d MiB", maxText>>20)
	}
	next := scanTokens(text, func(line int, message string) { err = fmt.Errorf("line %d: %s", line, message) })
	var lists, objects int
	for token := next(); token != "" && err == nil; token = next() {
		switch token {
		case "[":
			lists++
		case "{":
			objects++
		case "]":
			lists = max(lists-1, 0)
		case "}":
			objects = max(objects-1, 0)
		}
		if lists+objects > maxNesting {
			return fmt.Errorf("its brackets are nested more than %d deep", maxNesting)
		}
	}
	return err
}

// scanTokens returns a function that returns each token that the parser will get, and then "".
func scanTokens(text string, fail func(line int, message string)) (next func() string) {
	if strings.HasPrefix(strings.TrimSpace(text), "{") {
		scanner := jsonscanner.New([]byte(text))
		scanner.Error = func(at jsontoken.Pos, message string) { fail(at.Line, message) }
		return func() string { return scanner.Scan().Text }
	}
	scanner := hclscanner.New([]byte(strings.ReplaceAll(text, "\r\n", "\n")))
	scanner.Error = func(at hcltoken.Pos, message string) { fail(at.Line, message) }
	return func() string { return scanner.Scan().Text }
}
