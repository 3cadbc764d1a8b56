package cli

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	warderv1 "warder/api/warder/v1"
)

// progressDelay is the time before the first line of progress, and between two lines. Short work prints nothing.
const progressDelay = 2 * time.Second

// reportFunc receives the progress of long work. It ignores nil, and is safe for concurrent use.
type reportFunc func(*warderv1.Progress)

// withProgress runs work, and regularly prints its latest progress on stderr. work must not write to stderr itself.
func (a *app) withProgress(work func(reportFunc) error) error {
	var latest atomic.Pointer[warderv1.Progress]
	var printer sync.WaitGroup
	finished := make(chan struct{})
	defer printer.Wait()
	defer close(finished)
	printer.Go(func() {
		for {
			select {
			case <-finished:
				return
			case <-time.After(progressDelay):
			}
			if progress := latest.Load(); progress != nil {
				a.logf("%s", terminalSafe(formatProgress(progress)))
			}
		}
	})
	return work(func(progress *warderv1.Progress) {
		if progress != nil {
			latest.Store(progress)
		}
	})
}

func formatProgress(p *warderv1.Progress) string {
	switch {
	case p.GetTotal() > 0:
		return fmt.Sprintf("%s: %d of %d %s", p.GetStep(), min(p.GetDone(), p.GetTotal()), p.GetTotal(), p.GetUnit())
	case p.GetDone() > 0:
		return fmt.Sprintf("%s: %d %s", p.GetStep(), p.GetDone(), p.GetUnit())
	}
	return p.GetStep()
}

// receiveAll calls handle for each message of a stream, and closes the stream. err is the error of the call that opened it.
func receiveAll[Message any](stream *connect.ServerStreamForClient[Message], err error, handle func(*Message) error) error {
	if err != nil {
		return err
	}
	defer stream.Close()
	for stream.Receive() {
		if err := handle(stream.Msg()); err != nil {
			return err
		}
	}
	return stream.Err()
}
