package testnode

import (
	"errors"
	"io"
)

// ReceiveAll returns the messages of an RPC's stream, and the error with which the stream has broken off, if any.
func ReceiveAll[Message any](stream interface{ Receive() (*Message, error) }) ([]*Message, error) {
	var messages []*Message
	for {
		message, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return messages, nil
		}
		if err != nil {
			return messages, err
		}
		messages = append(messages, message)
	}
}
