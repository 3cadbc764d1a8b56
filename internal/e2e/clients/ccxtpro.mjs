// Watches the balance and the orders with unmodified ccxt pro, and trades over a WebSocket where ccxt can.
//
// The argument is the run in JSON. The script prints the methods that have worked, and then waits for the end of standard input.
import ccxt from 'ccxt'
import assert from 'node:assert/strict'
import dns from 'node:dns'
import http from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * @typedef {Record<string, any>} Params
 * @typedef {object} Run
 * @property {string} class of ccxt pro
 * @property {string} symbol
 * @property {number} amount worth about 100 at the price
 * @property {number} [price] of the market; the default is 50000
 * @property {Params} [options] of ccxt
 * @property {Params} [credentials] of ccxt; "$name" is that field of the lease
 * @property {Params} [settings] of the simulated account
 * @property {Params} [balance_params] of watchBalance
 * @property {Params} [order_params] of orders
 * @property {boolean} [cancels_without_symbol] ccxt refuses a symbol in a cancellation
 * @property {string} [first] a public method that the bot watches before it logs in, such as watchTicker
 */

/** @type {{agent: string, lease: Record<string, string>, run: Run}} */
const { agent, lease, run } = JSON.parse(process.argv[2])
const { symbol, amount, price = 50000 } = run

// Every URL must lead to the agent, whose address needs no lookup.
Object.assign(dns, { lookup: (/** @type {string} */ host) => assert.fail(`the bot connects to ${host} directly`) })

const credentials = Object.fromEntries(
  Object.entries(run.credentials ?? { apiKey: '$api_key', secret: '$secret', password: '$passphrase' })
    .map(([name, value]) => [name, value.startsWith('$') ? lease[value.slice(1)] : value]),
)
const exchange = new ccxt.pro[run.class]({ ...credentials, options: run.options ?? {}, enableRateLimit: false, timeout: 60000, httpAgent: new http.Agent() })
exchange.urls.api = JSON.parse(JSON.stringify(exchange.urls.api).replace(/"(http|ws)s:\/\//g, `"$1://${agent}/x/`))
const used = new Set()

/** Calls the method's form for WebSockets if ccxt has one. @param {string} method @param {...any} args */
function call(method, ...args) {
  const name = exchange.has[method + 'Ws'] ? method + 'Ws' : method
  used.add(name)
  return exchange[name](...args)
}

/** @param {number} size @param {number} limit */
const buy = (size, limit) => call('createOrder', symbol, 'limit', 'buy', size, limit, { ...run.order_params })

setTimeout(() => assert.fail(`the run takes too long; these have worked: ${[...used]}`), 100_000).unref()
await exchange.loadMarkets()
if (run.first) {
  await exchange[run.first](symbol)
  used.add(run.first)
}

// Nothing says when a subscription has begun, so the bot buys until each has reported something.
let watching = 0
for (const [method, ...args] of [['watchBalance', { ...run.balance_params }], ['watchOrders', symbol]]) {
  if (exchange.has[method]) {
    watching++
    exchange[method](...args).then((/** @type {any} */ update) => {
      const total = update.total ?? update[exchange.market(symbol).quote]?.total // at Deribit, ccxt nests a balance for each currency
      assert.ok(method === 'watchOrders' ? update.every((/** @type {Params} */ o) => o.id && o.symbol === symbol) : Object.keys(total).length > 0)
      used.add(method)
      watching--
    })
  }
}
assert.ok(watching > 0)
for (let pause = 200; watching > 0; pause *= 2) {
  await sleep(pause)
  assert.ok((await buy(amount, price * 1.001)).id)
  await Promise.race([sleep(pause), (async () => { while (watching > 0) await sleep(10) })()])
}

// A refusal must be no network error, because bots repeat an order after one. The connection must stay open.
const clients = Object.values(exchange.clients ?? {})
await assert.rejects(buy(amount * 100, price), (/** @type {Error} */ error) => {
  assert.ok(error instanceof ccxt.ExchangeError && error.message.includes('Warder'), `${error.constructor.name}: ${error.message}`)
  return true
})
const resting = await buy(amount, price * 0.99)
await call('cancelOrder', resting.id, run.cancels_without_symbol ? undefined : symbol)
assert.ok(clients.every((client) => Object.values(exchange.clients).includes(client)), 'a connection has ended')

console.log([...used].join(' '))
process.on('uncaughtException', () => {}) // the exchange now sends frames that ccxt does not know
process.stdin.on('end', () => process.exit(0)).resume()
