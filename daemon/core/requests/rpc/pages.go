package rpc

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	defaultPage = 100
	maxPage     = 1000
)

// Paginate sorts the items by name, and returns one page and the token of the next one. The token holds the name of the page's last item.
func Paginate[T any](items []T, size uint32, token string, name func(T) string) (some []T, next string, err error) {
	slices.SortFunc(items, func(a, b T) int { return strings.Compare(name(a), name(b)) })
	after, err := decodePageToken(token)
	if err != nil {
		return nil, "", err
	}
	some, more := pageAfter(items, after, size, name)
	if more {
		next = base64.RawURLEncoding.EncodeToString([]byte(name(some[len(some)-1])))
	}
	return some, next, nil
}

func decodePageToken(token string) (string, error) {
	after, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil {
		return "", fmt.Errorf("%w: page_token must come from an earlier response of the same method", ErrField)
	}
	return string(after), nil
}

// pageAfter returns the sorted items that follow a name, at most size of them.
func pageAfter[T any](items []T, after string, size uint32, name func(T) string) (some []T, more bool) {
	from, found := slices.BinarySearchFunc(items, after, func(item T, after string) int { return strings.Compare(name(item), after) })
	if found && after != "" {
		from++
	}
	count := int(size)
	if count == 0 || count > maxPage {
		count = defaultPage
	}
	return items[from:min(from+count, len(items))], from+count < len(items)
}

// Lister remembers the sorted names of long lists between their pages, so that a whole list costs time in proportion to its length. Names are
// blinded in the store, which therefore cannot continue a list. A list lacks the items that were added after its first page.
type Lister struct {
	id      string // in each page token, so that a node uses only names that it has read since the list began
	mu      sync.Mutex
	byScope map[string]*listing
}

type listing struct {
	names  []string
	forget *time.Timer
}

// listingLifetime is how long the names of a list stay in memory after the last request for a page.
const listingLifetime = time.Minute

// NewLister returns a lister that remembers no list yet.
func NewLister() *Lister { return &Lister{id: rand.Text()[:8], byScope: map[string]*listing{}} }

// Page returns the names on one page of a list, and the token of the next. scope identifies the list, and read returns all its names.
func (l *Lister) Page(scope string, size uint32, token string, read func() ([]string, error)) (names []string, next string, err error) {
	after, err := decodePageToken(token)
	if err != nil {
		return nil, "", err
	}
	after, id, _ := strings.Cut(after, "\x00")
	l.mu.Lock()
	kept := l.byScope[scope]
	l.mu.Unlock()
	if id == l.id && kept != nil {
		names = kept.names
		kept.forget.Reset(listingLifetime)
	} else {
		if names, err = read(); err != nil {
			return nil, "", err
		}
		slices.Sort(names)
		l.keep(scope, names)
	}
	names, more := pageAfter(names, after, size, func(name string) string { return name })
	if more {
		next = l.TokenAfter(names[len(names)-1])
	}
	return names, next, nil
}

func (l *Lister) keep(scope string, names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.byScope[scope]; old != nil {
		old.forget.Stop()
		delete(l.byScope, scope)
	}
	if len(names) <= defaultPage { // cheap to read again
		return
	}
	l.byScope[scope] = &listing{names, time.AfterFunc(listingLifetime, func() { l.keep(scope, nil) })}
}

// TokenAfter returns the token of the page that follows a name.
func (l *Lister) TokenAfter(name string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(name + "\x00" + l.id))
}

// MaxNotices is how many items a status shows of each list, such as the halts.
const MaxNotices = 20
