package channel

import (
	"fmt"
	"strings"
	"testing"
)

const updateForm = `{"ok":true,"result":[{"update_id":9,%q:{"from":{"id":%d},"chat":{"id":%d},"date":1,"text":%q%s}}]}`

func TestOnlyOwnMessagesInTheChatAreCommands(t *testing.T) {
	c := &chat{id: "-42", users: []int64{7}}
	for body, want := range map[string]string{
		fmt.Sprintf(updateForm, "message", 7, -42, "/halt", ""):                                  "/halt true",
		fmt.Sprintf(updateForm, "message", 8, -42, "/halt", ""):                                  "/halt false",
		fmt.Sprintf(updateForm, "message", 7, 7, "/halt", ""):                                    "",
		fmt.Sprintf(updateForm, "message", 7, -42, "do not /halt", ""):                           "",
		fmt.Sprintf(updateForm, "edited_message", 7, -42, "/halt", ""):                           "",
		fmt.Sprintf(updateForm, "message", 7, -42, "/halt", `,"forward_origin":{"type":"user"}`): "",
		fmt.Sprintf(updateForm, "message", 7, -42, "/halt", `,"via_bot":{"id":1}`):               "",
		fmt.Sprintf(updateForm, "message", 7, -42, "/halt", `,"sender_chat":{"id":-42}`):         "",
	} {
		updates, err := c.parseUpdates(strings.NewReader(body))
		got := ""
		for _, command := range updates.Commands {
			got += fmt.Sprint(command.Text, " ", command.IsListed)
		}
		if got != want || updates.Offset != 10 || err != nil {
			t.Errorf("%s: got %v, %v", body, updates, err)
		}
	}
}

func TestCommandUsersAreNumbersThatARotationCannotChange(t *testing.T) {
	servers := map[string]bool{}
	for users, isValid := range map[string]bool{"": true, "7": true, "7, 8": true, "@alice": false, "7,": false, "0": false, "-42": false} {
		c, err := New("telegram", Fields{"token": "1:a", "chat_id": "7", "command_users": users})
		if (err == nil) != isValid || isValid && servers[c.Server()] {
			t.Errorf("%q: %v", users, err)
		} else if isValid {
			servers[c.Server()] = true
		}
	}
}

func FuzzParseUpdates(f *testing.F) {
	f.Add(fmt.Sprintf(updateForm, "message", 7, -42, "/halt", ""))
	f.Add(`{"ok":true,"result":[{"message":{"chat":{"id":-42},"text":"/"}},null]}`)
	f.Fuzz(func(t *testing.T, body string) {
		updates, _ := (&chat{id: "-42", users: []int64{7}}).parseUpdates(strings.NewReader(body))
		for _, c := range updates.Commands {
			if c.IsListed != (c.User == 7) || !strings.HasPrefix(c.Text, "/") {
				t.Errorf("got %v", c)
			}
		}
	})
}
