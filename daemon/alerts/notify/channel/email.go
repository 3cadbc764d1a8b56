package channel

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/smtp"
	"strings"
	"time"
)

const maxRecipients = 20

type email struct {
	from               *mail.Address
	to                 []*mail.Address
	username, password string
}

// newEmail submits mail over TLS (smtps) or with STARTTLS (smtp).
func newEmail(fields Fields) (*Channel, error) {
	server, err := parseServer("server", fields.get("server"), "smtp://mail.example.com:587", mailPorts)
	if err != nil {
		return nil, err
	}
	e := email{username: fields.get("username"), password: strings.TrimRight(fields["password"], "\r\n")}
	if e.from, err = mail.ParseAddress(fields.get("from")); err != nil {
		return nil, errors.New("the credential needs the field from, with one e-mail address")
	}
	if e.to, err = mail.ParseAddressList(fields.get("to")); err != nil || len(e.to) == 0 || len(e.to) > maxRecipients {
		return nil, fmt.Errorf("the credential needs the field to, with 1 to %d e-mail addresses and commas between them", maxRecipients)
	}
	if (e.username == "") != (e.password == "") {
		return nil, errors.New("the credential needs both of the fields username and password, or neither")
	}
	return &Channel{server: server, send: e.send}, nil
}

// limitedConn ends a connection whose server sends too much.
type limitedConn struct {
	net.Conn
	answers io.Reader
}

func (c limitedConn) Read(buffer []byte) (int, error) { return c.answers.Read(buffer) }

// plainAuth is AUTH PLAIN (RFC 4616). smtp.PlainAuth does not recognize TLS below a limitedConn.
type plainAuth struct{ *email }

func (a plainAuth) Start(*smtp.ServerInfo) (string, []byte, error) {
	return "PLAIN", []byte("\x00" + a.username + "\x00" + a.password), nil
}

func (plainAuth) Next(_ []byte, more bool) ([]byte, error) {
	if more {
		return nil, failure("the mail server does not accept AUTH PLAIN")
	}
	return nil, nil
}

func (e *email) send(_ context.Context, conn net.Conn, settings *tls.Config, m *Message) error {
	client, err := smtp.NewClient(limitedConn{conn, io.LimitReader(conn, maxAnswer)}, settings.ServerName)
	if err != nil {
		return err
	}
	if err := client.Hello("warder.invalid"); err != nil {
		return err
	}
	if plain, lacksTLS := conn.(listedConn); lacksTLS {
		switch offersTLS, _ := client.Extension("STARTTLS"); {
		case offersTLS:
			err = client.StartTLS(settings)
		case e.password != "":
			err = failure("the mail server offers no TLS, so it does not get the password")
		case !plain.isListed:
			err = errPlainText
		}
	}
	if err == nil && e.password != "" {
		err = client.Auth(plainAuth{e})
	}
	if err == nil {
		err = client.Mail(e.from.Address)
	}
	for _, to := range e.to {
		if err == nil {
			err = client.Rcpt(to.Address)
		}
	}
	if err != nil {
		return err
	}
	data, err := client.Data()
	if err != nil {
		return err
	}
	if err := errors.Join(e.write(data, m), data.Close()); err != nil {
		return err
	}
	_ = client.Quit() // the server has accepted the message
	return nil
}

// write writes the message as plain text (RFC 5322, RFC 2045).
func (e *email) write(w io.Writer, m *Message) error {
	title, text := m.plain()
	var to []string
	for _, address := range e.to {
		to = append(to, address.String())
	}
	subject := mime.QEncoding.Encode("utf-8", strings.ReplaceAll(title, "=?", "= ?")) // a reader would decode what looks encoded
	_, err := fmt.Fprintf(w, "From: %s\nTo: %s\nSubject: %s\nDate: %s\nMessage-ID: <%s@warder.invalid>\nAuto-Submitted: auto-generated\n"+
		"MIME-Version: 1.0\nContent-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: quoted-printable\n\n",
		e.from, strings.Join(to, ",\n "), strings.ReplaceAll(subject, "?= =?", "?=\n =?"), m.Time.Format(time.RFC1123Z), m.ID)
	body := quotedprintable.NewWriter(w)
	_, bodyErr := io.WriteString(body, text+"\n")
	return errors.Join(err, bodyErr, body.Close())
}
