package policy

import (
	"sync"

	"warder/daemon/core/storage/cache"
)

// The cache has room for the policies of a plan, unless they are unusually long.
const (
	cachedDocuments = 1024
	maxCachedText   = 2 << 10 // bytes
)

// recentDocuments saves most of the time of a plan, whose check, rehearsal, replay and write need each document a dozen times.
var recentDocuments struct {
	sync.Mutex
	compiled cache.Generations[Document, *compiledDocument]
}

// compileDocument parses and validates a document. Its errors are [InvalidError]. Callers must not modify the result.
func compileDocument(doc Document) (*compiledDocument, error) {
	recentDocuments.Lock()
	compiled, isCached := recentDocuments.compiled.Get(doc)
	recentDocuments.Unlock()
	if isCached {
		return compiled, nil
	}
	compiled, err := validateDocument(doc)
	if err == nil && len(doc.Text) <= maxCachedText {
		recentDocuments.Lock()
		defer recentDocuments.Unlock()
		recentDocuments.compiled.Put(doc, compiled, cachedDocuments)
	}
	return compiled, err
}
