package fix

import (
	"fmt"
	"testing"
	"time"

	"warder/daemon/exchange/fixmsg"
	"warder/internal/testkit/ruletest"
)

func messageWith(fields map[int]string) (m received) {
	for tag, value := range fields {
		m.Message = append(m.Message, fixmsg.Field{Tag: tag, Value: value})
	}
	return m
}

func TestWhichRepeatedMessageIsCertainlyNew(t *testing.T) {
	const before, after = "20270104-12:00:00", "20270104-12:00:01"
	isNew := func(lastOriginal string, number uint32, fields map[int]string) bool {
		m := messageWith(fields)
		m.number, m.fillsGap = number, true
		return (&session{logonNumber: 5, lastOriginal: timeOf(lastOriginal)}).isProvedNew(m)
	}
	ruletest.True(t, map[string]bool{
		"a gap before the Logon":       isNew("", 4, nil),
		"made after the last original": isNew(before, 6, map[int]string{tagOrigSendingTime: after}),
	})
	ruletest.False(t, map[string]bool{
		"it may have had another number": isNew("", 4, map[int]string{tagPossResend: "Y"}),
		"made with the last original":    isNew(before, 6, map[int]string{tagOrigSendingTime: before}),
		"no original is known":           isNew("", 6, map[int]string{tagOrigSendingTime: after}),
	})
}

func TestHowLongAMessageHasWaitedInTheBotsEngine(t *testing.T) {
	waited := func(first string, fillsGap bool) time.Duration {
		m := messageWith(map[int]string{tagOrigSendingTime: "20270104-" + first, tagSendingTime: "20270104-12:00:00"})
		m.fillsGap = fillsGap
		return m.timeInEngine()
	}
	ruletest.Equal(t, "a minute", waited("11:59:00", true), time.Minute)
	ruletest.Equal(t, "at most", waited("11:00:00", true), 4*time.Minute)
	ruletest.Equal(t, "a clock that was set back", waited("12:01:00", true), 0)
	ruletest.Equal(t, "it fills no gap", waited("11:59:00", false), 0)
}

func TestAMessageIsOnlyAsOldAsBothClocksSay(t *testing.T) {
	now := timeOf("20270104-12:00:00")
	age := func(byBot, byExchange time.Duration) time.Duration {
		c := botClock{written: now, arrived: now}
		return c.age(&received{arrived: now.Add(byBot)}, now, now.Add(byExchange))
	}
	ruletest.Equal(t, "the bot's clock says less", age(time.Second, time.Minute), time.Second)
	ruletest.Equal(t, "the exchange's says less", age(time.Minute, time.Second), time.Second)
	ruletest.Equal(t, "only the exchange's says that it is ahead", age(time.Minute, -time.Second), 0)
	ruletest.Equal(t, "only the bot's says that it is ahead", age(-time.Minute, time.Second), 0)
	ruletest.Equal(t, "both say that it is ahead", age(-time.Minute, -time.Second), -time.Second)
}

func TestWhichMessagesCancelNamedOrders(t *testing.T) {
	for kind, want := range map[string]bool{"F": true, "K": true, "U4": true, "q": false, "D": false} {
		ruletest.Equal(t, "the type "+kind, cancelsNamedOrders(kind), want)
	}
	for tag, want := range map[int]bool{11: true, 41: true, 37: true, 66: true, 117: true, 100010: true, 55: false} {
		ruletest.Equal(t, fmt.Sprint("the tag ", tag), namesOrder(fixmsg.Field{Tag: tag}), want)
	}
}
