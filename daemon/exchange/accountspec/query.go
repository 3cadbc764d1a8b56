package accountspec

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// Errors of [Query.Parse].
var (
	// ErrNoAccess means that the key or the account has no such market.
	ErrNoAccess = problem.Internal("the credential has no access to this market")
	// ErrNotFound means that the broker says that it does not know an order.
	ErrNotFound = problem.Internal("the exchange does not know the order")
	// ErrKeyRejected means that the broker says that a key is invalid, or not valid from this address.
	ErrKeyRejected = problem.Internal("the exchange has rejected the key")
)

// Query is a request that reads a part of an account, with the rules for reading its answer.
type Query struct {
	RequestTemplate `yaml:",inline"`

	// Rows points to a list of rows, or to an object whose members are the rows. Row points to a single row. Without both, the answer is a list
	// of rows, or a single row if the query does not expect a list.
	Rows *string `yaml:"rows"`
	Row  *string `yaml:"row"`
	// OrRows points to the rows of an answer that has none at Rows.
	OrRows *string `yaml:"or_rows"`
	// Empty lists, with spaces, what the broker writes in the place of the rows if it has none: [], {} or null. It can also be never.
	Empty string `yaml:"empty"`
	// Children points to a list in a row whose elements are rows too, and can have children themselves.
	Children string `yaml:"children"`
	// Limit is the number of rows in a full page, or 0.
	Limit    int `yaml:"limit"`
	NextPage struct {
		Cursor expr.Expression `yaml:"cursor"` // the value of the parameter Param
		Param  string          `yaml:"param"`
		Number string          `yaml:"number"` // the parameter for the page's number, from 1
		Offset string          `yaml:"offset"` // the parameter for the number of earlier rows
		More   expr.Expression `yaml:"more"`   // the condition under which another page follows
	} `yaml:"next_page"`

	// OK and NoAccess override the conditions of the profile's account.
	OK       expr.Expression `yaml:"ok"`
	NoAccess expr.Expression `yaml:"no_access"`
	NotFound expr.Expression `yaml:"not_found"`
	// Optional means that some of the broker's sites lack the request. The status 404 then means no access, whatever the body is.
	Optional bool `yaml:"optional"`
	// Order overrides expressions of the list's order for the rows of this query.
	Order orderExpressions `yaml:"order"`

	// InMode names a mode of the account. In other modes, the request is not sent, and counts as one without access.
	InMode string `yaml:"in_mode"`

	expects answerShape
	// timeOfRow is set if the broker lists the newest rows first, and Warder needs only those since some time.
	timeOfRow *expr.Expression
	// keyRejected is set if the query checks a key.
	keyRejected *expr.Expression
}

// The values of [Query.Empty] that accept every answer without rows, and none.
const anyEmpty, neverEmpty = "[] {} null", "never"

var validEmpty = lazy.Regexp(`^(never|((\[]|\{}|null)( |$))+)$`)

// answerShape says whether an object at the top of an answer can be a row.
type answerShape bool

const (
	listOfRows   answerShape = true
	listOrObject answerShape = false
)

// Page is the answer to one request of a [Query].
type Page struct {
	Rows []expr.Row
	// HasMore means that the broker may have further rows. Next selects their page. It is empty if Warder cannot ask for them.
	HasMore bool
	Next    string
}

func (q *Query) compile(sc *accountScope, expects answerShape, placeholders ...string) error {
	account, next := sc.profile.Account, &q.NextPage
	q.expects, q.pageParam = expects, next.Param+next.Number+next.Offset
	q.OK.Source, q.NoAccess.Source = cmp.Or(q.OK.Source, account.OK.Source), cmp.Or(q.NoAccess.Source, account.NoAccess.Source)
	q.Empty = cmp.Or(q.Empty, account.Empty, anyEmpty)
	switch {
	case !validEmpty().MatchString(q.Empty):
		return fmt.Errorf("empty must be %s, or some of: %s", neverEmpty, anyEmpty)
	case q.Rows != nil && q.Row != nil:
		return errors.New("set rows or row, not both")
	case q.pageParam != cmp.Or(next.Param, next.Number, next.Offset) || (next.Param == "") != (next.Cursor.Source == ""):
		return errors.New("next_page needs either cursor and param, or number, or offset")
	case next.Number+next.Offset != "" && q.Limit == 0 && next.More.Source == "":
		return errors.New("next_page with number or offset needs limit or more")
	}
	for _, pointer := range []*string{q.Rows, q.Row, q.OrRows, &q.Children} {
		if pointer != nil && syntax.CheckJSONPointers([]string{*pointer}) != nil {
			return fmt.Errorf("%q must be a JSON pointer", *pointer)
		}
	}
	if err := q.RequestTemplate.compile(sc.profile, reads, placeholders...); err != nil {
		return err
	}
	expr.MarkGuards(&next.More)
	return errors.Join(q.check(""), sc.CompileAll(expr.Bool, &q.OK, &q.NoAccess, &q.NotFound, &next.More), sc.CompileAll(expr.Text, &next.Cursor))
}

// Parse parses the answer to the query's request with these arguments. An answer that Warder does not understand is an error, never an empty
// page: otherwise orders and positions could be overlooked.
func (q *Query) Parse(e *wire.Environment, a Arguments, status int, body []byte) (Page, error) {
	root := wire.DecodeAnswer(body)
	whole := expr.Row{Answer: &expr.Answer{Status: status, Root: root, Path: q.path, Host: q.HostIn(e), Symbols: a.Symbols}, Fields: root, Symbol: a.Symbol, ID: a.ID, Query: q}
	r := whole.Reader()
	switch {
	case isPassingFault(status):
		return Page{}, fmt.Errorf("the exchange has answered with the status %d", status)
	case q.Optional && status == http.StatusNotFound:
		return Page{}, ErrNoAccess
	case q.rejectsKey(whole.Reader(), status):
		return Page{}, fmt.Errorf("%w (status %d)", ErrKeyRejected, status)
	case root == nil:
		return Page{}, fmt.Errorf("the answer is not valid JSON (status %d)", status)
	case r.IsTrue(&q.NotFound):
		return Page{}, ErrNotFound
	case r.IsTrue(&q.NoAccess):
		return Page{}, ErrNoAccess
	case !r.IsSuccess(&q.OK, status):
		if r.Err != nil {
			return Page{}, r.Err
		}
		return Page{}, fmt.Errorf("the exchange has refused the request (status %d)", status)
	}
	rows, err := q.rowsOf(whole)
	if err == nil && len(rows) <= 1 { // {} can be the single row
		err = q.checkEmpty(root)
	}
	if err != nil {
		return Page{}, err
	}
	page := Page{Rows: rows}
	if len(rows) > 0 {
		whole.Answer.LastRow = rows[len(rows)-1].Fields
	}
	if len(rows) == 0 || !q.isOlder(rows[len(rows)-1], a.Since) {
		page.HasMore, page.Next = q.nextPage(r, a.Page, len(rows))
	}
	for i := 0; i < len(page.Rows) && q.Children != ""; i++ {
		if found, _ := wire.ValueAt(page.Rows[i].Fields, q.Children); found != nil {
			children, err := page.Rows[i].RowsAt(q.Children)
			if err != nil {
				return Page{}, err
			}
			page.Rows = append(page.Rows, children...)
		}
	}
	return page, r.Err
}

// rejectsKey reports whether the answer to a check blames the key, and not the clock, a rate limit or the broker itself.
func (q *Query) rejectsKey(r *expr.RowReader, status int) bool {
	if q.keyRejected == nil || r.IsSuccess(&q.OK, status) {
		return false
	}
	return q.keyRejected.Source == "" && status == http.StatusUnauthorized || r.IsTrue(q.keyRejected)
}

// stopAtOlderRows makes a query that cannot name a time end at the first page with an older row. Such lists begin with the newest row.
func (q *Query) stopAtOlderRows(timeOfRow *expr.Expression) {
	if !q.uses("{since_") {
		q.timeOfRow = timeOfRow
	}
}

func (q *Query) isOlder(row expr.Row, since time.Time) bool {
	if q.timeOfRow == nil {
		return false
	}
	at := row.Reader().Time("the time", q.timeOfRow)
	return !at.IsZero() && at.Before(since)
}

// isPassingFault reports whether a status says nothing about the account, whatever the body says.
func isPassingFault(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests
}

// checkEmpty refuses an answer that lacks its rows in another way than that of an empty account.
func (q *Query) checkEmpty(root any) error {
	pointer, _, _ := strings.Cut(*cmp.Or(q.Rows, q.Row, new("")), "/*")
	found, exists := wire.ValueAt(root, pointer)
	if !exists && q.OrRows != nil {
		found, _ = wire.ValueAt(root, *q.OrRows)
	}
	form, _ := json.Marshal(found) // cannot fail for decoded JSON
	if slices.Contains(strings.Fields(anyEmpty), string(form)) && !strings.Contains(q.Empty, string(form)) {
		return fmt.Errorf("the answer has only %s in the place of its rows, which is not how the exchange shows an empty account", form)
	}
	return nil
}

func (q *Query) rowsOf(whole expr.Row) ([]expr.Row, error) {
	_, isObject := whole.Fields.(map[string]any)
	_, isText := whole.Fields.(string)
	switch {
	case q.Rows != nil:
		rows, err := whole.RowsAt(*q.Rows)
		if err != nil && q.OrRows != nil {
			return whole.RowsAt(*q.OrRows)
		}
		return rows, err
	case q.Row != nil:
		found, exists := wire.ValueAt(whole.Fields, *q.Row)
		if fields, isRow := found.(map[string]any); isRow {
			return []expr.Row{whole.At(fields, "")}, nil
		}
		if !exists || found != nil {
			return nil, fmt.Errorf("the answer has no object at %q", *q.Row)
		}
		return nil, nil
	case !isObject && (!isText || q.expects == listOfRows):
		return whole.RowsAt("")
	case q.expects == listOfRows:
		return nil, errors.New("the answer is not a list")
	}
	return []expr.Row{whole}, nil
}

// safeCursor matches a cursor that means the same in a query, a form and JSON, once the characters of base64 are escaped.
var safeCursor = lazy.Regexp(`^[\w%.:,+/=-]{1,512}$`)

// nextPage reports whether a page follows the current one, which has some rows, and returns the value that selects it.
func (q *Query) nextPage(r *expr.RowReader, current string, rows int) (hasMore bool, next string) {
	paging := &q.NextPage
	next = r.Text(&paging.Cursor)
	switch {
	case paging.More.Source != "":
		hasMore = r.IsTrue(&paging.More)
	case q.Limit > 0:
		hasMore = rows >= q.Limit
	default:
		hasMore = rows > 0 && next != ""
	}
	position, _ := strconv.Atoi(current) // 0 for the first page
	switch {
	case paging.Number != "":
		next = strconv.Itoa(max(position, 1) + 1)
	case paging.Offset != "":
		next = strconv.Itoa(position + rows)
	}
	if !hasMore || next == current || !safeCursor().MatchString(next) {
		return hasMore, ""
	}
	return true, next
}
