package channel

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// pollTime is how long Telegram holds a request for updates while there are none.
	pollTime = 25 * time.Second
	// maxUpdates is how many bytes of updates a node reads. Telegram sends up to 100 at once.
	maxUpdates      = 16 << 20
	maxCommandUsers = 20
)

// chat is a Telegram chat in which some users may give commands.
type chat struct {
	updates, me url.URL // of getUpdates and getMe
	id          string  // a number, or @ and a name
	users       []int64
	secrets     Fields
}

// parseUsers parses the field command_users.
func parseUsers(text string) (users []int64, _ error) {
	for part := range strings.SplitSeq(text, ",") {
		user, err := strconv.ParseInt(strings.TrimSpace(part), 10, 64)
		if users = append(users, user); err != nil || user <= 0 || len(users) > maxCommandUsers {
			return nil, errors.New("the field command_users must have 1 to 20 numeric IDs of Telegram users, with commas between them")
		}
	}
	return users, nil
}

// HasCommandUsers reports whether the channel lists users who may give commands.
func (c *Channel) HasCommandUsers() bool { return c.chat != nil }

// Command is a message in the channel's chat that begins with a slash.
type Command struct {
	User     int64
	IsListed bool // the user is in the field command_users
	Text     string
	Time     time.Time // by Telegram's clock
	Bot      string    // the name of Warder's Telegram bot; "" if Telegram has not said it
}

// Updates is the result of [Sender.Poll].
type Updates struct {
	Commands []Command
	// Offset confirms these updates in the next poll. It is 0 if there are none, because Telegram can begin anew with lower numbers.
	Offset int64
	// IsConflict means that another program gets the bot's updates.
	IsConflict bool
	Wait       time.Duration // see [Result]
}

// Poll calls getUpdates of the Bot API, and waits for a message. It sends no allowed_updates, because Telegram would keep that setting for
// other programs that use the bot.
func (s Sender) Poll(ctx context.Context, c *Channel, offset int64) (updates Updates, err error) {
	if c.chat == nil {
		return updates, failure("the credential has no field command_users")
	}
	polling, cancel := context.WithTimeout(ctx, pollTime+Timeout)
	defer cancel()
	err = s.connect(polling, c, func(conn net.Conn, _ *tls.Config) error {
		request, _, err := newPost(polling, &c.chat.updates, object{"offset": offset, "timeout": int(pollTime.Seconds())})
		if err != nil {
			return err
		}
		response, err := roundTrip(conn, request, maxUpdates) //nolint:bodyclose // see roundTrip
		if err != nil {
			return err
		}
		result, err := service{secrets: c.chat.secrets}.judge(response)
		if updates.Wait, updates.IsConflict = result.Wait, response.StatusCode == http.StatusConflict; err == nil {
			updates, err = c.chat.parseUpdates(response.Body)
		}
		return err
	})
	if len(updates.Commands) > 0 {
		updates.Commands = keepOwn(updates.Commands, s.askName(ctx, c))
	}
	return updates, err
}

// Verb returns the command's first word, and the bot that it names after an @. Both are in lower case.
func (c Command) Verb() (verb, addressee string) {
	verb, addressee, _ = strings.Cut(strings.ToLower(strings.Fields(c.Text)[0]), "@")
	return verb, addressee
}

// keepOwn leaves out the commands for other bots. A bot that administers its group gets these too.
func keepOwn(commands []Command, name string) (own []Command) {
	for _, c := range commands {
		c.Bot = name
		if _, addressee := c.Verb(); addressee == "" || name == "" || addressee == strings.ToLower(name) {
			own = append(own, c)
		}
	}
	return own
}

// askName calls getMe. It returns "" after an error, because a command that names no bot needs no name.
func (s Sender) askName(ctx context.Context, c *Channel) string {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var answer struct{ Result struct{ Username string } }
	_ = s.connect(ctx, c, func(conn net.Conn, _ *tls.Config) error {
		request, _, err := newPost(ctx, &c.chat.me, object{})
		if err != nil {
			return err
		}
		response, err := roundTrip(conn, request, maxUpdates) //nolint:bodyclose // see roundTrip
		if err != nil {
			return err
		}
		return json.NewDecoder(response.Body).Decode(&answer)
	})
	return answer.Result.Username
}

// parseUpdates leaves out edits, other chats, and what a user has only forwarded or sent in the name of a group.
func (c *chat) parseUpdates(body io.Reader) (updates Updates, _ error) {
	type party struct {
		ID       int64
		Username string
	}
	var answer struct {
		OK     bool
		Result []struct {
			ID      int64 `json:"update_id"`
			Message struct {
				From, Chat    party
				Date          int64
				Text          string
				ForwardOrigin json.RawMessage `json:"forward_origin"`
				ForwardDate   json.RawMessage `json:"forward_date"`
				ViaBot        json.RawMessage `json:"via_bot"`
				SenderChat    json.RawMessage `json:"sender_chat"`
			}
		}
	}
	if err := json.NewDecoder(body).Decode(&answer); err != nil || !answer.OK {
		return updates, errors.Join(errors.New("malformed updates"), err)
	}
	for _, update := range answer.Result {
		m := &update.Message
		updates.Offset = max(updates.Offset, update.ID+1)
		isOwn := len(m.ForwardOrigin)+len(m.ForwardDate)+len(m.ViaBot)+len(m.SenderChat) == 0
		isHere := c.id == strconv.FormatInt(m.Chat.ID, 10) || m.Chat.Username != "" && strings.EqualFold(c.id, "@"+m.Chat.Username)
		if isOwn && isHere && strings.HasPrefix(m.Text, "/") {
			updates.Commands = append(updates.Commands, Command{User: m.From.ID, IsListed: slices.Contains(c.users, m.From.ID), Text: m.Text, Time: time.Unix(m.Date, 0)})
		}
	}
	return updates, nil
}
