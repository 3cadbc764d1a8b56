package accountspec

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/syntax"
)

// Quota is a published rate limit, with the weights of Warder's own requests. It only serves to say what readings cost.
// Its texts are looked for in a request's URL and body.
type Quota struct {
	For     syntax.OneOrMany[string] `yaml:"for"`    // the request contains one of these texts; empty for all requests
	Except  syntax.OneOrMany[string] `yaml:"except"` // and none of these
	Limit   int64                    `yaml:"limit"`
	Window  time.Duration            `yaml:"window"`
	PerPath bool                     `yaml:"per_path"` // each path has a limit of its own
	// Weights has the weight of the requests that contain a text. The longest text decides, and the default is 1.
	Weights map[string]int64 `yaml:"weights"`
}

func (q *Quota) check() error {
	if q.Limit <= 0 || q.Window <= 0 || syntax.HasValue(q.Weights, func(weight int64) bool { return weight < 0 }) {
		return errors.New("limit and window must be positive, and no weight may be negative")
	}
	return nil
}

// WeightOf returns what a request costs. request is its URL and its body.
func (q *Quota) WeightOf(request string) int64 {
	isIn := func(text string) bool { return strings.Contains(request, text) }
	if len(q.For) > 0 && !slices.ContainsFunc(q.For, isIn) || slices.ContainsFunc(q.Except, isIn) {
		return 0
	}
	weight, longest := int64(1), -1
	for text, w := range q.Weights {
		if isIn(text) && (len(text) > longest || len(text) == longest && w > weight) {
			weight, longest = w, len(text)
		}
	}
	return weight
}

func (q *Quota) String() string { return fmt.Sprintf("%d in %g s", q.Limit, q.Window.Seconds()) }
