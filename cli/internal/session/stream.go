package session

import (
	"errors"
	"io"
)

// Stream is the generated stream of an RPC's responses. Receive returns io.EOF after the last one.
type Stream[Message any] interface {
	Receive() (*Message, error)
	Close() error
}

// ReceiveAll calls handle for each message of a stream, and closes the stream. err is the error of the call that opened it.
func ReceiveAll[Message any](stream Stream[Message], err error, handle func(*Message) error) error {
	if err != nil {
		return err
	}
	defer stream.Close()
	for {
		message, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := handle(message); err != nil {
			return err
		}
	}
}
