package channel

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/smtp"
	"net/textproto"
	"slices"
	"strings"
	"time"

	"warder/internal/slicesx"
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
	var e email
	if e.from, err = mail.ParseAddress(fields.get("from")); err != nil {
		return nil, errors.New("the credential needs the field from, with one e-mail address")
	}
	if e.to, err = mail.ParseAddressList(fields.get("to")); err != nil || len(e.to) == 0 || len(e.to) > maxRecipients {
		return nil, fmt.Errorf("the credential needs the field to, with 1 to %d e-mail addresses and commas between them", maxRecipients)
	}
	if e.username, e.password, err = fields.login(); err != nil {
		return nil, err
	}
	return &Channel{server: server, send: e.send}, nil
}

// limitedConn ends a connection whose server sends too much.
type limitedConn struct {
	net.Conn
	answers io.Reader
}

func (c limitedConn) Read(buffer []byte) (int, error) { return c.answers.Read(buffer) }

// passwordAuth is AUTH PLAIN (RFC 4616), or AUTH LOGIN where the server offers only that. smtp.PlainAuth does not recognize TLS below a limitedConn.
type passwordAuth struct {
	*email
	answers []string // to the server's next challenges
}

func (a *passwordAuth) Start(server *smtp.ServerInfo) (string, []byte, error) {
	offers := func(name string) bool {
		return slices.ContainsFunc(server.Auth, func(offered string) bool { return strings.EqualFold(offered, name) })
	}
	switch {
	case offers("PLAIN") || len(server.Auth) == 0:
		return "PLAIN", []byte("\x00" + a.username + "\x00" + a.password), nil
	case offers("LOGIN"):
		a.answers = []string{a.username, a.password} // servers word their two challenges differently
		return "LOGIN", nil, nil
	}
	return "", nil, failure("the mail server offers neither AUTH PLAIN nor AUTH LOGIN")
}

func (a *passwordAuth) Next(_ []byte, more bool) (answer []byte, _ error) {
	if !more {
		return nil, nil
	}
	if len(a.answers) == 0 {
		return nil, failure("the mail server asks for more than a user name and a password")
	}
	answer, a.answers = []byte(a.answers[0]), a.answers[1:]
	return answer, nil
}

// begin returns a session that waits for the recipients.
func (e *email) begin(conn net.Conn, settings *tls.Config) (*smtp.Client, error) {
	client, err := smtp.NewClient(limitedConn{conn, io.LimitReader(conn, maxAnswer)}, settings.ServerName)
	if err != nil {
		return nil, err
	}
	if err := client.Hello("warder.invalid"); err != nil {
		return nil, err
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
		err = client.Auth(&passwordAuth{email: e})
		if answer, ok := errors.AsType[*textproto.Error](err); ok {
			err = failure(fmt.Sprintf("the mail server answered with the code %d to the user name and the password", answer.Code))
		}
	}
	if err == nil {
		err = client.Mail(e.from.Address)
	}
	return client, err
}

// send delivers to each mailbox that accepts. It fails if none has the message, or if one may accept it later (RFC 5321, section 4.2.1).
func (e *email) send(_ context.Context, conn net.Conn, settings *tls.Config, m *Message) (Result, error) {
	result := Result{Served: m.Served}
	client, err := e.begin(conn, settings)
	if err != nil {
		return result, err
	}
	var accepted, refusals []string
	mayAcceptLater := false
	for i, to := range e.to {
		digest := sha256.Sum256([]byte(to.Address))
		id := hex.EncodeToString(digest[:8])
		if slices.Contains(m.Served, id) {
			continue
		}
		err := client.Rcpt(to.Address)
		if answer, ok := errors.AsType[*textproto.Error](err); ok {
			refusals = append(refusals, fmt.Sprintf("the code %d for mailbox %d", answer.Code, i+1))
			mayAcceptLater = mayAcceptLater || answer.Code < 500
		} else if err != nil {
			return result, err
		} else {
			accepted = append(accepted, id)
		}
	}
	if len(accepted) > 0 {
		data, err := client.Data()
		if err != nil {
			return result, err
		}
		if err := errors.Join(e.write(data, m), data.Close()); err != nil {
			return result, err
		}
		result.Served = slices.Concat(m.Served, accepted)
	}
	_ = client.Quit() // the server has accepted the message
	if len(refusals) == 0 {
		return result, nil
	}
	problem := "the mail server answered with " + strings.Join(refusals, " and ") + " of the field to"
	if len(result.Served) == 0 {
		return result, failure(problem)
	}
	if problem += "; the other mailboxes have the message"; mayAcceptLater {
		return result, failure(problem)
	}
	result.Problem = problem
	return result, nil
}

// write writes the message as plain text (RFC 5322, RFC 2045).
func (e *email) write(w io.Writer, m *Message) error {
	title, text := m.plain()
	to := slicesx.Map(e.to, (*mail.Address).String)
	subject := mime.QEncoding.Encode("utf-8", notEncoded(title))
	_, err := fmt.Fprintf(w, "From: %s\nTo: %s\nSubject: %s\nDate: %s\nMessage-ID: <%s@warder.invalid>\nAuto-Submitted: auto-generated\n"+
		"MIME-Version: 1.0\nContent-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: quoted-printable\n\n",
		e.from, strings.Join(to, ",\n "), strings.ReplaceAll(subject, "?= =?", "?=\n =?"), m.Time.Format(time.RFC1123Z), m.ID)
	body := quotedprintable.NewWriter(w)
	_, bodyErr := io.WriteString(body, text+"\n")
	return errors.Join(err, bodyErr, body.Close())
}

// notEncoded changes what a reader would decode as an encoded word (RFC 2047).
func notEncoded(title string) string { return strings.ReplaceAll(title, "=?", "= ?") }
