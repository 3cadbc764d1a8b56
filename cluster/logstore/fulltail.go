package logstore

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/hashicorp/raft-wal/types"
)

// tailObserver notices if the last segment is full when the log opens. That happens if a node stops before raft-wal has started the next
// segment. raft-wal v0.4.2 then refuses every append, also after a restart.
type tailObserver struct {
	types.SegmentFiler
	isFull bool
}

func (o *tailObserver) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	tail, err := o.SegmentFiler.RecoverTail(info)
	if err == nil {
		o.isFull, _, err = tail.Sealed()
	}
	return tail, err
}

// openWritableLog is openLog, but rewrites a log whose last segment is full. On a full disk, the log opens as it is, and can only be read.
func openWritableLog(dir string, create bool, cfg Config) (*Log, error) {
	l, err := openLog(dir, create, cfg)
	if err != nil || !l.tail.isFull {
		return l, err
	}
	if err := errors.Join(l.rewrite(0), l.Close()); err != nil && !errors.Is(err, syscall.ENOSPC) {
		return nil, fmt.Errorf("rewrite the log in %s: %w", dir, err)
	}
	return openLog(dir, false, cfg)
}
