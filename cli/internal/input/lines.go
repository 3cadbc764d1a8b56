package input

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"

	"warder/cli/internal/failure"
)

// Line is a line of a stream, without its line end.
type Line struct {
	Number int
	Text   []byte // longer than the limit if the line was cut
}

// EachLines passes the lines of a file, or of stdin if the path is "-", to handle as they arrive. It leaves out empty ones. It returns at
// the end of the input, or when ctx ends.
func (r *Reader) EachLines(ctx context.Context, what, path string, limit int, handle func([]Line) error) error {
	file, err := r.open(what, path)
	if err != nil {
		return err
	}
	defer file.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	batches := make(chan []Line)
	var readErr error
	go func() { // nothing interrupts a read from stdin, so nobody waits for this goroutine
		defer close(batches)
		readErr = readLines(ctx, bufio.NewReaderSize(file, 64<<10), limit, batches)
	}()
	for {
		select {
		case <-ctx.Done():
			return failure.New("nothing after the last output was handled", "%s: interrupted", what)
		case lines, more := <-batches:
			if !more && readErr != nil {
				return failure.New("check the input", "%s: %w", what, readErr)
			} else if !more {
				return nil
			} else if err := handle(lines); err != nil {
				return err
			}
		}
	}
}

// readLines sends the lines that have arrived before it waits for more.
func readLines(ctx context.Context, from *bufio.Reader, limit int, batches chan<- []Line) error {
	var lines []Line
	var text []byte
	for number := 1; ctx.Err() == nil; {
		part, err := from.ReadSlice('\n')
		if text = append(text, part[:max(0, min(len(part), limit+8-len(text)))]...); errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if number == 1 {
			text = bytes.TrimPrefix(text, []byte("\uFEFF"))
		}
		if text = TrimLineEnding(text); len(text) > 0 {
			lines = append(lines, Line{number, text})
		}
		text, number = nil, number+1
		if waiting, _ := from.Peek(from.Buffered()); len(lines) > 0 && bytes.IndexByte(waiting, '\n') < 0 {
			select {
			case batches <- lines:
			case <-ctx.Done():
			}
			lines = nil
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return ctx.Err()
}
