package book_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
)

// The simulation can check the book only while nothing but its arguments decides what it does. Packages risk and simulation test its rules.
func TestBookHasNoClockNetworkOrStorage(t *testing.T) {
	forbidden := regexp.MustCompile(`(?m)time\.(Now|Since|Until|Sleep|After|NewT)|^\s*go |"(context|sync|os|net|io|log|\w+/rand|warder/keystore|warder/cluster)[/"]`)
	files, err := filepath.Glob("*.go")
	ofLoss, _ := filepath.Glob("../loss/*.go")
	files = append(files, ofLoss...)
	if err != nil || len(ofLoss) == 0 {
		t.Fatalf("found the files %q, %v", files, err)
	}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if found := forbidden.Find(text); found != nil && !strings.HasSuffix(name, "_test.go") {
			t.Errorf("%s has %s", name, found)
		}
	}
}

func TestRecordWithTheDroppedFieldsOfRelease050Opens(t *testing.T) {
	const slot, at = `"symbol":"BTCUSDT","kind":"futures","side":"buy"`, `"2027-01-01T12:00:00Z"`
	b, err := book.Decode([]byte(`{
		"reading":{"began":` + at + `,"exposures":[{` + slot + `,"value":70000000000}],"sizes":{"futures BTCUSDT":{"net":700000000,
			"round_trip":{` + slot + `,"value":70000000000,"qty":700000000,"at":` + at + `,"unbooked":1,"change":-1,"changed":` + at + `}}}},
		"unstated_exits":[{` + slot + `,"id":"2","sent":` + at + `,"open":` + at + `,"shown":1}],
		"orders":[{"key":"a-1",` + slot + `,"id":"3","qty":100000000,"value":10000000000,"unshown":100000000,"open_at":` + at + `}]
	}`))
	if err != nil {
		t.Fatal(err)
	}
	used := b.Used(book.Bound{Covers: func(book.Slot) bool { return true }})
	if net := b.Reading.Sizes["futures BTCUSDT"].Net; used != money.Int(800) || net != money.Int(7) {
		t.Errorf("the book counts %s, and has a position of %s", used, net)
	}
}

// A node of release 0.9.0 rewrites the record without the members that it does not know.
func TestSaleSinceABackupCountsOnceBesideRelease090(t *testing.T) {
	backup := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	restored := backup.Add(time.Hour)
	owner := identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("trading"), Name: identity.MustName("bot")}
	facts := trade.OrderFacts{Symbol: "BTCUSDT", Kind: trade.Spot, Side: book.Sell, Qty: money.Int(4)}
	sale := trade.ListedOrder{OrderFacts: facts, ID: "1", Created: backup.Add(time.Minute), Ended: true, Filled: facts.Qty}
	at := book.NewOrder("", owner, book.Sell, &facts, backup).Place

	b := &book.Book{Reading: book.Reading{Began: backup}}
	b.Assign(at, money.Int(10), money.Int(100), false)
	b.NoteRestore(restored)
	b.SearchSinceBackup(restored)
	key := b.SalesSinceBackup(at)[0].Key
	report := &book.Report{
		Validity: time.Minute, Began: restored, Asked: []string{key},
		Searches: map[string]book.History{key: {Ended: []trade.ListedOrder{sale}}},
	}
	for range 2 {
		b.ApplyReport(report, restored)
		if own, _ := b.CoinsOf(owner, facts.Symbol); own.Qty != money.Int(6) {
			t.Fatalf("the bot has %s coins, want 6", own.Qty)
		}
		text, err := b.Encode()
		if err == nil {
			b, err = book.Decode([]byte(strings.NewReplacer(`"lacked"`, `"dropped"`, `"filled"`, `"dropped"`).Replace(string(text))))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
