// Package spelling finds the name that a person has probably meant, for error messages.
package spelling

import "strings"

// Nearest returns the known word that is most like a word, or "" if none is similar. It ignores case. Of equally similar words, it returns the first.
func Nearest(word string, known []string) string {
	best, least := "", 3+len(word)/6 // a word counts as similar if its distance is less than this
	for _, k := range known {
		if gap := min(len(word), maxCompared) - min(len(k), maxCompared); max(gap, -gap) >= least { // the distance is at least that
			continue
		}
		if d := editDistance(strings.ToLower(word), strings.ToLower(k)); d < least {
			best, least = k, d
		}
	}
	return best
}

// Hint returns the end of an error message, such as "; did you mean binance?". It returns "" if nearest is "".
func Hint(nearest string) string {
	if nearest == "" {
		return ""
	}
	return "; did you mean " + nearest + "?"
}

const maxCompared = 64 // bytes of a word

// editDistance returns the Levenshtein distance of two words, in bytes.
func editDistance(a, b string) int {
	a, b = a[:min(len(a), maxCompared)], b[:min(len(b), maxCompared)]
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost = 1 + min(diagonal, row[j], row[j+1])
			}
			diagonal, row[j+1] = row[j+1], cost
		}
	}
	return row[len(b)]
}
