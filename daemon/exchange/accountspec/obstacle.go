package accountspec

import (
	"errors"
	"fmt"
	"slices"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
)

// ObstacleSpec is a request whose answer can show that a bot could not enter, protect or exit a trade.
type ObstacleSpec struct {
	Request Query          `yaml:"request"`
	Cases   []ObstacleCase `yaml:"cases"`
}

// ObstacleCase is a right that the key lacks, or a mode of the account that Warder does not support.
type ObstacleCase struct {
	If      expr.Expression    `yaml:"if"`
	Kinds   []trade.MarketKind `yaml:"kinds"`   // empty for all
	Because string             `yaml:"because"` // with the next step
	// WithDailyLoss means that the case matters only under a limit on losses.
	WithDailyLoss bool `yaml:"with_daily_loss"`
}

func (s *ObstacleSpec) compile(sc *accountScope) error {
	errs := []error{s.Request.compile(sc, listOrObject)}
	for i := range s.Cases {
		c := &s.Cases[i]
		errs = append(errs, syntax.Within("if", sc.Compile(&c.If, expr.Bool)))
		if c.Because == "" {
			errs = append(errs, errors.New("a case needs because"))
		}
		for _, kind := range c.Kinds {
			if !slices.Contains(trade.MarketKinds(), kind) {
				errs = append(errs, fmt.Errorf("unknown kind of market %q", kind))
			}
		}
	}
	return errors.Join(errs...)
}

// Read returns the reasons of the cases that the rows show, as far as isWanted selects them.
func (s *ObstacleSpec) Read(rows []expr.Row, isWanted func(*ObstacleCase) bool) (reasons []string, err error) {
	r := &expr.RowReader{}
	for i := range s.Cases {
		c := &s.Cases[i]
		if isWanted(c) && slices.ContainsFunc(rows, func(row expr.Row) bool { r.Row = row; return r.IsTrue(&c.If) }) {
			reasons = append(reasons, c.Because)
		}
	}
	if r.Err != nil {
		return nil, r.Err
	}
	return reasons, nil
}
