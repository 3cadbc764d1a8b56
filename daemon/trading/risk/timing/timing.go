// Package timing has the constants of time of package risk and of the packages below it.
//
// None of them decides what has become of an order. That takes the exchange's word, or its history after the lag that its profile states.
package timing

import "time"

// What Warder assumes of exchanges and clocks.
const (
	// Listing is how long a confirmed order usually takes to appear in the exchange's lists: a second, and one more for the nodes' clocks.
	Listing = 2 * time.Second
	// NodeOffset is how far a node's clock may differ from the others' if it relies on their readings.
	NodeOffset = 500 * time.Millisecond
	// ClockError is how far a node can be wrong about the exchange's time.
	ClockError = 2 * time.Second
	// Delivery is how long an order can take to reach any exchange. After that, the exchange refuses its timestamp.
	Delivery = 2 * time.Minute
	// History is how far back exchanges list ended orders and transfers at once.
	History = 23 * time.Hour
	// Unexplained is how long a fall of the equity must last before Warder sells, if trading does not explain it.
	Unexplained = 45 * time.Second
	// Day is the length of a day in UTC.
	Day = 24 * time.Hour
)

// How long a node waits.
const (
	// Exit is the deadline of all waits of an exit that can go on without the answer.
	Exit = 1500 * time.Millisecond
	// Undecided is how long an order waits to pass as an entry if it reverses a position, or while the exchange shows no position for it.
	// Late positions may hide one. Binance refuses a timestamp after five seconds.
	Undecided = 4 * time.Second
	// Sending is the part of a request's validity that an entry keeps for its way to the exchange.
	Sending = time.Second
	// ShortestWindow is the validity with which a request counts if it states a shorter one. It leaves time for a reading.
	ShortestWindow = 3 * time.Second
	// Postponement is for how long a bot is told to try an entry again, before the order only closes the position.
	Postponement = 10 * time.Second
	// Brief is how long an exit waits for a fresher price than the one that it has. It is also the pause between a reversal's reads.
	Brief = 200 * time.Millisecond
	// Prices is how long the orders of a request wait for prices together. Those that can pass as exits instead wait for BriefPrices.
	Prices, BriefPrices = 5 * time.Second, time.Second
	// Observation is how long a request waits for the prices, readings and quota of a limit that only observes.
	Observation = 2 * time.Second
	// Store bounds a transaction that no order waits for.
	Store = 2 * time.Second
	// Read bounds one reading of an account.
	Read = 8 * time.Second
	// Answer bounds the wait for the answer to an order.
	Answer = time.Minute
	// Slow is for how long sales in doubt do not wait for an exchange whose answer has taken too long.
	Slow = 10 * time.Second
)

// How nodes share the book and the limits.
const (
	// Tick is how often a node publishes its orders, counts and halts, and checks whether a reading is due.
	Tick = time.Second
	// PublishPause is the shortest time between two transactions that publish spot orders before the next tick.
	PublishPause = 200 * time.Millisecond
	// Publish is how long a node usually needs to publish the ID of an order.
	Publish = 5 * time.Second
	// Allowance is how long a node may use its part of a position limit after it has last stored it.
	Allowance = 10 * time.Second
	// Unused is how long a node keeps a part of a limit that no order uses.
	Unused = 5 * time.Second
	// LookAhead is how long before the end of a window a node reserves quota for the next window.
	LookAhead = time.Second
	// RatioWindow is the length of the windows in which orders and cancellations are counted.
	RatioWindow = 10 * time.Minute
	// Repeats is how long a count of repeated orders outlives its window. It exceeds the difference between the nodes' clocks.
	Repeats = 2 * time.Minute
)

// How often a node reads an account.
const (
	// Active is for how long after the last entry a node reads at the exchange's interval. Afterwards it reads once in Idle.
	Active, Idle = 5 * time.Minute, time.Minute
	// Cheap is the longest interval of an exchange with a generous rate limit, and the shortest pause before a read is repeated.
	Cheap = 5 * time.Second
	// Balances is how old the balances may be. A difference to the bots' coins counts after half of it.
	Balances = 30 * time.Second
	// Refunds is the time between two reads of the futures orders that have ended, and their overlap. A used turnover causes one in RefundPause.
	Refunds, RefundPause = 2 * time.Minute, 10 * time.Second
	// FlowStep is how old a valuation must be before transfers are read only from then on.
	FlowStep = 10 * time.Minute
)

// How long the book remembers.
const (
	// Memory is how long the book keeps the IDs of ended orders, an order that the exchange denies, and a balance as a bound on doubt.
	Memory = time.Hour
	// Return is for how long missing coins can come back to the bots. An exchange's balance can be wrong for some minutes.
	Return = 15 * time.Minute
)

// How the leader renews the timers of dead-man switches.
const (
	// SwitchTick is the pause between two checks of all switches.
	SwitchTick = 250 * time.Millisecond
	// A failed request is repeated after a sixth of the timeout, within these bounds. OKX allows one request a second.
	ShortestRetry, LongestRetry = time.Second, 10 * time.Second
	// A request may take a third of the timeout, within these bounds.
	ShortestWait, LongestWait = 2 * time.Second, 10 * time.Second
)

// The time between the journal's points grows with their age. StepToday is also the time between two writes.
const StepToday, StepInWeek, StepLater = 5 * time.Minute, time.Hour, 6 * time.Hour
