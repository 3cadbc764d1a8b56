package ship

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"warder/internal/lazy"
	"warder/internal/slicesx"
)

// RELP sends syslog messages with the Reliable Event Logging Protocol, in which the server acknowledges each one (librelp, doc/relp.md).
// Each batch has a connection of its own. Commands and responses have this frame, whose number pairs them:
//
//	NUMBER SP COMMAND SP LENGTH [SP DATA] LF
type RELP struct {
	Dial func(context.Context) (Conn, error)
}

const (
	relpOffers  = "relp_version=0\nrelp_software=warder\ncommands=syslog" // librelp has only the version 0
	relpWindow  = 128                                                     // commands without a response; so few responses fit into any socket's buffer
	maxRELPData = 128 << 10
)

// Send implements [Receiver].
func (r RELP) Send(ctx context.Context, records []Record) error {
	conn, err := r.Dial(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // the session reports it
	s := relpSession{out: conn, in: bufio.NewReader(conn)}
	if err := s.call("open", relpOffers); err != nil {
		return fmt.Errorf("open a RELP session: %w; does the port take RELP, and not plain syslog?", causeOf(ctx, err))
	}
	for window := range slices.Chunk(records, relpWindow) {
		messages := slicesx.Map(window, syslogMessage)
		if err := s.call("syslog", messages...); err != nil {
			return fmt.Errorf("the RELP server has not acknowledged the records: %w", causeOf(ctx, err))
		}
	}
	_ = s.call("close", "") // the server has all records
	return nil
}

type relpSession struct {
	out  io.Writer
	in   *bufio.Reader
	last int // the number of the last command
}

// call sends a command for each text. It returns nil if the server has answered each with the status 200.
func (s *relpSession) call(command string, texts ...string) error {
	var frames []byte
	open := map[int]bool{}
	for _, text := range texts {
		s.last++
		open[s.last] = true
		if frames = fmt.Appendf(frames, "%d %s %d", s.last, command, len(text)); text != "" {
			frames = append(append(frames, ' '), text...)
		}
		frames = append(frames, '\n')
	}
	if _, err := s.out.Write(frames); err != nil {
		return err
	}
	for len(open) > 0 {
		number, answer, data, err := readRELPFrame(s.in)
		status, _, _ := strings.Cut(data, "\n")
		switch code, _, _ := strings.Cut(status, " "); {
		case err != nil:
			return err
		case answer != "rsp" || !open[number]:
			return fmt.Errorf("the server has sent %s with the number %d", answer, number)
		case code != "200":
			return fmt.Errorf("the server has answered %.100q", status)
		}
		delete(open, number)
	}
	return nil
}

// relpHeader matches a frame up to its data, or a whole frame without data.
var relpHeader = lazy.Regexp(`\A(\d{1,9}) ([a-zA-Z]{1,32}) (\d{1,9})[ \n]\z`)

func readRELPFrame(in *bufio.Reader) (number int, command, data string, err error) {
	const maxHeader = 9 + 32 + 9 + 3
	errFrame := errors.New("the answer is not RELP")
	var header []byte
	for separators := 0; separators < 3 && len(header) < maxHeader; {
		next, err := in.ReadByte()
		if err != nil {
			return 0, "", "", err
		}
		if header = append(header, next); next == ' ' || next == '\n' {
			separators++
		}
	}
	parts := relpHeader().FindStringSubmatch(string(header))
	if parts == nil {
		return 0, "", "", errFrame
	}
	number, _ = strconv.Atoi(parts[1]) // the pattern has checked both numbers
	length, _ := strconv.Atoi(parts[3])
	switch hasEnded := header[len(header)-1] == '\n'; {
	case hasEnded && length == 0:
		return number, parts[2], "", nil
	case hasEnded || length > maxRELPData:
		return 0, "", "", errFrame
	}
	rest := make([]byte, length+1)
	if _, err := io.ReadFull(in, rest); err != nil {
		return 0, "", "", err
	}
	if rest[length] != '\n' {
		return 0, "", "", errFrame
	}
	return number, parts[2], string(rest[:length]), nil
}

// causeOf returns the error of ctx if it has ended, because that closes the connection. Otherwise it returns err.
func causeOf(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
