package accountspec

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
)

// BalanceSpec says how Warder reads the coins or shares that spot orders can sell.
type BalanceSpec struct {
	Request Query           `yaml:"request"`
	Asset   expr.Expression `yaml:"asset"`
	Amount  expr.Expression `yaml:"amount"` // with the part that open orders lock
	Skip    expr.Expression `yaml:"skip"`
	// Available is the part that an order can sell now. If it yields no number, that is all of Amount.
	Available expr.Expression `yaml:"available"`
}

func (s *BalanceSpec) compile(sc *accountScope) error {
	return errors.Join(s.Request.compile(sc, listOfRows, "account_id"), syntax.Within("asset", sc.Compile(&s.Asset, expr.Text)),
		syntax.Within("amount", sc.Compile(&s.Amount, expr.Text)), sc.CompileAll(expr.Bool, &s.Skip), sc.CompileAll(expr.Text, &s.Available))
}

// ReadAvailable returns how much of an asset an order can sell now. Call it for rows that [BalanceSpec.Read] has accepted.
func (s *BalanceSpec) ReadAvailable(rows []expr.Row, asset string) (sum money.Amount) {
	for _, row := range rows {
		r := row.Reader()
		if strings.ToUpper(r.Text(&s.Asset)) != asset || r.IsTrue(&s.Skip) {
			continue
		}
		available, isStated := money.Parse(r.Text(&s.Available))
		if !isStated {
			available = r.Exact("amount", &s.Amount, true)
		}
		sum = sum.Add(trade.RoundDown(available))
	}
	return sum
}

// Read returns the balances of some assets, whose names are in upper case. It ignores the rows of other assets, also unreadable ones.
func (s *BalanceSpec) Read(rows []expr.Row, assets []string) (balances []trade.Balance, err error) {
	for _, row := range rows {
		r := row.Reader()
		asset := strings.ToUpper(r.Text(&s.Asset))
		if !slices.Contains(assets, asset) || r.IsTrue(&s.Skip) {
			continue
		}
		balances = append(balances, trade.Balance{Asset: asset, Amount: trade.RoundDown(r.Exact("amount", &s.Amount, true))})
		if r.Err != nil {
			return nil, fmt.Errorf("the balance of %s: %w", asset, r.Err)
		}
	}
	return balances, nil
}

// SplitSpec says how Warder reads the splits of shares. A split has two rows: one removes the old shares, and one adds the new ones.
type SplitSpec struct {
	Request Query           `yaml:"request"`
	ID      expr.Expression `yaml:"id"`
	Asset   expr.Expression `yaml:"asset"`
	Amount  expr.Expression `yaml:"amount"` // negative for the old shares
	Skip    expr.Expression `yaml:"skip"`
}

func (s *SplitSpec) compile(sc *accountScope) error {
	return errors.Join(s.Request.compile(sc, listOfRows, "since_ms", "since_s", "since_iso"), syntax.Within("id", sc.Compile(&s.ID, expr.Text)),
		syntax.Within("asset", sc.Compile(&s.Asset, expr.Text)), syntax.Within("amount", sc.Compile(&s.Amount, expr.Text)), sc.CompileAll(expr.Bool, &s.Skip))
}

// Read returns the splits of which it can read both rows, in the order of the rows.
func (s *SplitSpec) Read(rows []expr.Row) (splits []trade.Split) {
	halves := map[string]trade.Split{}
	for _, row := range rows {
		r := row.Reader()
		asset, amount, id := strings.ToUpper(r.Text(&s.Asset)), r.Exact("amount", &s.Amount, true), r.Text(&s.ID)
		if r.IsTrue(&s.Skip) || r.Err != nil || amount.IsZero() {
			continue
		}
		split := halves[asset]
		if split.Asset = asset; amount.Sign() < 0 {
			split.Old = trade.RoundDown(amount.Neg())
		} else {
			split.ID, split.New = shortDigest(id), trade.RoundDown(amount)
		}
		if halves[asset] = split; !split.Old.IsZero() && !split.New.IsZero() {
			splits = append(splits, split)
			delete(halves, asset)
		}
	}
	return splits
}
