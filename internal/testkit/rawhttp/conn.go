package rawhttp

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
)

// Conn is an HTTP/1.1 connection that sends one request at a time.
type Conn struct {
	net.Conn
	// Request is the encoded request that Do sends.
	Request []byte
	// ReadErrors makes Do parse the body of every error response. Otherwise it parses only some: see errorSample.
	ReadErrors bool
	reader     *bufio.Reader
	responses  int
}

// Dial connects to a server from the IP address source. The certificate may be nil. Dial does not verify the server's certificate.
func Dial(ctx context.Context, address string, source net.IP, certificate *tls.Certificate) (*Conn, error) {
	config := &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, NextProtos: []string{"http/1.1"}}
	if certificate != nil {
		config.Certificates = []tls.Certificate{*certificate}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	dialer := tls.Dialer{NetDialer: &net.Dialer{LocalAddr: &net.TCPAddr{IP: source}}, Config: config}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return New(conn), nil
}

// New returns a Conn that uses an open connection.
func New(conn net.Conn) *Conn { return &Conn{Conn: conn, reader: bufio.NewReaderSize(conn, 2<<10)} }

// Get sends a GET request for path and returns the status code.
func (c *Conn) Get(path string) (int, error) {
	c.Request = []byte("GET " + path + " HTTP/1.1\r\nHost: node\r\n\r\n")
	response, err := c.Do()
	return response.Status, err
}

// Response is a parsed response.
type Response struct {
	Status        int
	Reason        warderv1.Reason // of an error whose body was parsed
	HasRetryAfter bool            // an error that says when to try again
}

// errorSample makes Do parse only every 16th error body, which leaves more CPU time for the node.
// For the other errors, Do reads only the status and the Retry-After header.
const errorSample = 16

// Do sends c.Request and reads the response.
func (c *Conn) Do() (Response, error) {
	if _, err := c.Write(c.Request); err != nil {
		return Response{}, err
	}
	response, length, err := c.readHeader()
	if err != nil {
		return Response{}, err
	}
	c.responses++
	if response.Status == http.StatusOK || !c.ReadErrors && c.responses%errorSample != 0 {
		_, err := c.reader.Discard(length)
		return response, err
	}
	body := make([]byte, length)
	_, err = io.ReadFull(c.reader, body)
	info := parseError(body)
	response.Reason, response.HasRetryAfter = info.GetReason(), response.HasRetryAfter && info.GetRetryAfter().AsDuration() > 0
	return response, err
}

// readHeader reads a response up to its body, and returns the body's length.
func (c *Conn) readHeader() (response Response, length int, err error) {
	for first := true; ; first = false {
		line, err := c.reader.ReadSlice('\n')
		line = bytes.TrimRight(line, "\r\n")
		switch name, value, _ := bytes.Cut(line, []byte(": ")); {
		case err != nil:
			return response, 0, err
		case first && len(line) >= 12:
			response.Status, err = strconv.Atoi(string(line[9:12]))
		case len(line) == 0:
			return response, length, nil
		case string(name) == "Content-Length":
			length, err = strconv.Atoi(string(value))
		case string(name) == "Retry-After":
			response.HasRetryAfter = len(value) > 0
		case string(name) == "Transfer-Encoding":
			err = fmt.Errorf("unsupported response header: %s", line)
		}
		if err != nil {
			return response, 0, err
		}
	}
}

// Summary returns the status code, and the reason if it is known: "503" or "503 OVERLOADED".
func (r Response) Summary() string {
	if r.Reason == 0 {
		return strconv.Itoa(r.Status)
	}
	return fmt.Sprintf("%d %s", r.Status, strings.TrimPrefix(r.Reason.String(), "REASON_"))
}

// parseError returns Warder's details in a Connect error, or nil if it has none.
func parseError(body []byte) *warderv1.ErrorInfo {
	var connectError struct {
		Details []struct {
			Value string `json:"value"`
		} `json:"details"`
	}
	if json.Unmarshal(body, &connectError) != nil || len(connectError.Details) == 0 {
		return nil
	}
	value, err := base64.RawStdEncoding.DecodeString(connectError.Details[0].Value)
	info := &warderv1.ErrorInfo{}
	if err != nil || proto.Unmarshal(value, info) != nil {
		return nil
	}
	return info
}

// Post encodes a POST request with a JSON body. The token may be empty.
func Post(path, token, body string) []byte {
	authorization := ""
	if token != "" {
		authorization = "Authorization: Bearer " + token + "\r\n"
	}
	return fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n%s",
		path, authorization, len(body), body)
}
