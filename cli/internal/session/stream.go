package session

import (
	"connectrpc.com/connect"
)

// ReceiveAll calls handle for each message of a stream, and closes the stream. err is the error of the call that opened it.
func ReceiveAll[Message any](stream *connect.ServerStreamForClient[Message], err error, handle func(*Message) error) error {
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
