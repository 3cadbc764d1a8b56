package fix_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/daemon/trading/gateway/gatewaytest"
	"warder/internal/fixwire"
)

func TestAFaultyMessageIsRejectedAndTheSessionGoesOn(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		for message, want := range map[string]string{
			"35=0|0=x":                            "373=0|371=0",
			"35=0|7000=x":                         "373=0|371=7000",
			"35=0|38=1":                           "373=2|371=38",
			"35=?":                                "373=11|372=?",
			"35=D|55=BTC-USD":                     "373=1|371=11",
			order("a") + "|43=Y":                  "373=1|371=122",
			order("a") + "|115=FIRM|58=":          "373=4|371=58|128=FIRM",
			order("a") + "|44=+1":                 "373=6|371=44",
			order("a") + "|126=tomorrow":          "373=6|371=126",
			order("a") + "|54=2":                  "373=13|371=54",
			order("a") + "|453=2|448=x":           "373=16|371=453",
			"35=D|11=a|55=X|54=1|40=z|9999=other": "373=5|371=40",
		} {
			bot.send(message)
			bot.expect(fmt.Sprintf("35=3|45=%d|%s", bot.next-1, want))
		}
		late := fmt.Sprintf("%s|49=BOT|56=WARDER|34=%d|52=%s|", order("a"), bot.next, inFIX(time.Now()))
		_ = bot.write(fixwire.AppendMessage(nil, bot.version, []byte(strings.ReplaceAll(late, "|", "\x01"))))
		bot.expect("35=3|373=14|371=49")
		bot.next++
		bot.send("35=4|34=0|36=2")
		bot.expect("35=3|45=0|373=5")
		bot.send("35=0|553=again", accepted("a"))
		bot.expect("35=j|372=8|380=3")
		placeOrder(bot, exchange, "b")
	})
}

func TestAGarbledMessageIsAskedForAgain(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		for i, change := range [][2]string{{"152=10", "152=11"}, {"152=10", "152=1000"}, {"8=FIX", "GET /"}, {"\x0110=", "\x011="}, {"55=B", "5B=5"}} { // the last keeps the checksum right
			id, number := fmt.Sprint(i), bot.next
			time.Sleep(time.Second)
			_ = bot.write(bytes.Replace(bot.encode(order(id)), []byte(change[0]), []byte(change[1]), 1))
			bot.send("35=1|112=behind")
			bot.expect(fmt.Sprintf("35=2|7=%d|16=0", number))
			bot.send(fmt.Sprintf("%s|34=%d|43=Y|122=%s", order(id), number, inFIX(time.Now())))
			bot.expect("35=0|112=behind")
			exchange.expect(order(id))
		}
	})
}

func TestAWrongCompIDOrTimeEndsTheSession(t *testing.T) {
	for reason, spoil := range map[string]func(*peer){
		"9":  func(p *peer) { p.sender = "OTHER" },
		"10": func(p *peer) { p.behind = 3 * time.Minute },
	} {
		inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
			bot, exchange := n.logOn(l)
			wrong := *bot
			spoil(&wrong)
			wrong.send(order("a"))
			bot.expect("35=3|45=2|373=" + reason)
			exchange.expect("35=5")
			bot.expect("35=5")
			bot.expectEnd()
		})
	}
}

func TestALogonInsideTheSessionResetsTheBotsNumbers(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		placeOrder(bot, exchange, "a")
		bot.next = 1
		bot.send("35=A|98=0|141=Y" + quiet)
		bot.expect("35=A|34=1|141=Y")
		bot.send("35=2|7=1|16=0")
		bot.expect("35=4|34=1|36=2")
		placeOrder(bot, exchange, "b")
	})
}
