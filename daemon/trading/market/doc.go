// Package market values orders with the prices that brokers publish, for trading limits.
//
// The first order for a symbol waits until its price has arrived. From then on, the node fetches the price again every second, so that later
// orders do not wait. It stops five minutes after the last order. An order is never valued with a price that is older than two seconds: if the
// broker does not answer, the order's value is unknown, and limits refuse it. A profile can lengthen both times by up to four seconds.
// For exits, a [StaleError] has the order's deviation from an older price.
//
// A failed request never replaces a price. The pause after it doubles from 1 to 16 seconds.
//
// The sizes of contracts change rarely. A node fetches them every hour, and when it does not know a symbol.
package market
