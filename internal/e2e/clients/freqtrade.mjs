// Makes the private calls of a freqtrade run with unmodified ccxt. The calls follow freqtrade/exchange/exchange.py
// (github.com/freqtrade/freqtrade); ../bots/testdata/README.md describes the settings of a run.
//
// The argument is the run in JSON. The script prints a line of JSON for each failed call, and for each step that the test must take.
// After a step, it waits for a line on standard input.
import ccxt from 'ccxt'
import { createInterface } from 'node:readline'

/**
 * @typedef {'buy' | 'sell'} Side
 * @typedef {Record<string, any>} Params
 * @typedef {{side: Side, amount: number}} Trade
 */

const { agent, credentials, moves, run } = JSON.parse(process.argv[2])
const { symbol } = run
// ccxt's own pauses would make the run take many minutes.
const exchange = new ccxt[run.class]({ ...credentials, options: run.options ?? {}, enableRateLimit: false, timeout: 60000, proxyUrl: agent + '/' })
const input = createInterface({ input: process.stdin })
const replies = input[Symbol.asyncIterator]()
const price = 50000

/** Asks the test to take a step. @param {string} step */
async function ask(step) {
  console.log(JSON.stringify({ step }))
  await replies.next()
}

/**
 * Calls a method of ccxt. Like freqtrade, it waits and repeats a call that meets a rate limit, but never an order.
 * @param {string} method
 * @param {...any} args
 */
async function call(method, ...args) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await exchange[method](...args)
    } catch (error) {
      const isRateLimit = error instanceof ccxt.RateLimitExceeded || error instanceof ccxt.DDoSProtection
      if (isRateLimit && method !== 'createOrder' && attempt < 60) {
        await exchange.sleep(1000)
        continue
      }
      if (!(error instanceof ccxt.NoChange)) { // the setting already has this value
        console.log(JSON.stringify({ call: `${method} ${JSON.stringify(args)}`, error: `${error.constructor.name}: ${error.message}` }))
      }
      return undefined
    }
  }
}

/**
 * Replaces the placeholders in a run's settings.
 * @param {any} value
 * @param {Side} side of the trade's entry
 * @param {number} [stop]
 * @returns {any}
 */
function fill(value, side, stop) {
  return JSON.parse(JSON.stringify(value ?? {}), (_, v) => {
    const bySide = typeof v === 'string' && v.match(/^\$side\((.*),(.*)\)$/)
    if (bySide) return bySide[side === 'buy' ? 1 : 2].replace(/^#/, '')
    return v === '$symbol' ? symbol : v === '$stop' ? stop : v
  })
}

/** @param {any[][] | undefined} calls @param {Side} side */
async function callAll(calls, side) {
  for (const [method, ...args] of calls ?? []) await call(method, ...fill(args, side))
}

/** @param {Side} side @returns {Side} */
const opposite = side => (side === 'buy' ? 'sell' : 'buy')

/** Returns a price that is worse for the side by a share. @param {Side} side @param {number} share @param {number} [from] */
const worse = (side, share, from = price) => Number(exchange.priceToPrecision(symbol, from * (side === 'buy' ? 1 + share : 1 - share)))

/** @param {string} type @param {Side} side @param {number} amount @param {number} limit @param {Params} params */
const place = (type, side, amount, limit, params) =>
  call('createOrder', symbol, type, side, amount, type === 'market' && !run.market_needs_price ? undefined : limit, params)

/** Fetches an order as freqtrade does. @param {string} id @param {Params} [params] */
async function find(id, params = run.find_params) {
  if (exchange.has.fetchOrder) return call('fetchOrder', id, symbol, { ...params })
  const orders = [...await call('fetchOpenOrders', symbol) ?? [], ...await call('fetchClosedOrders', symbol) ?? []]
  return orders.find(order => order.id === id)
}

/** Returns how many coins the account has. */
const coins = async () => (await call('fetchBalance'))?.total[exchange.market(symbol).base] ?? 0

/**
 * Opens a trade of about 100 in the quote currency. On spot, the trade has only the coins that arrive after the fee.
 * @param {string} type @param {Side} side @param {string} [timeInForce]
 * @returns {Promise<Trade>}
 */
async function enter(type, side, timeInForce = 'GTC') {
  const market = exchange.market(symbol)
  const amount = market.inverse ? 100 / market.contractSize : 100 / price / (market.contractSize ?? 1)
  const before = market.spot ? await coins() : 0
  const params = fill(run.entry_params, side)
  if (timeInForce !== 'GTC') params.timeInForce = timeInForce
  await callAll(run.prepare, side)
  const order = await place(type, side, amount, type === 'market' ? price : worse(side, timeInForce === 'PO' ? -0.001 : 0.001), params)
  if (timeInForce === 'PO') await ask('fill')
  if (order) await find(order.id)
  const received = market.spot ? Number((await coins() - before).toFixed(9)) : amount
  return { side, amount: received > 0 ? Number(exchange.amountToPrecision(symbol, received)) : amount }
}

/** Places an exit. @param {string} type @param {Trade} trade @param {number} [share] by which its price is worse than the market */
async function exit(type, trade, share = 0.001) {
  const side = opposite(trade.side)
  const order = await place(type, side, trade.amount, worse(side, share), fill(run.exit_params, trade.side))
  if (order) await find(order.id)
  return order
}

/** Places a stop-loss. @param {string} kind limit or market @param {Trade} trade @param {number} distance from the market, as a share */
async function protect(kind, trade, distance) {
  const side = opposite(trade.side)
  const stop = worse(side, distance)
  await callAll(run.prepare, trade.side)
  const params = { ...fill(run.exit_params, trade.side), ...fill(run.stop_params, trade.side, stop) }
  return call('createOrder', symbol, run.stop_types[kind], side, trade.amount, kind === 'limit' ? worse(side, 0.01, stop) : undefined, params)
}

/** @param {{id: string} | undefined} order @param {Params} [params] */
const cancel = (order, params) => order && call('cancelOrder', order.id, symbol, { ...params })

const stopKinds = Object.keys(run.stop_types ?? {})

/** Places, fetches and cancels each kind of stop-loss. @param {Trade} trade */
async function tryStops(trade) {
  for (const kind of stopKinds) {
    const stop = await protect(kind, trade, 0.1)
    if (stop && run.stops_in_lists) await call('fetchOpenOrders', symbol, undefined, undefined, { ...run.find_stop_params })
    else if (stop) await find(stop.id, run.find_stop_params)
    await cancel(stop, run.find_stop_params)
  }
}

await call('loadMarkets')
const isSpot = exchange.market(symbol).spot
await callAll(run.start, 'buy')
await call('fetchBalance')
if (!isSpot) await call('fetchPositions', [symbol])

// An entry that does not fill in time.
await callAll(run.prepare, 'buy')
const unfilled = await place('limit', 'buy', 100 / price / (exchange.market(symbol).contractSize ?? 1), worse('buy', -0.02), fill(run.entry_params, 'buy'))
await call('fetchOpenOrders', symbol)
await cancel(unfilled)

for (const timeInForce of run.time_in_force ?? ['GTC']) await exit('limit', await enter('limit', 'buy', timeInForce))
for (const side of isSpot ? ['buy'] : ['buy', 'sell']) {
  const trade = await enter('market', side)
  await tryStops(trade)
  await cancel(await exit('limit', trade, -0.02))
  await exit('market', trade)
}

const [first, second] = [await enter('limit', 'buy'), await enter('limit', 'buy')]
for (let move = 0; move < moves && stopKinds.length > 0; move++) {
  await cancel(await protect(stopKinds[move % stopKinds.length], first, 0.1 - 0.09 * move / moves), run.find_stop_params)
  if (run.pause) await exchange.sleep(run.pause)
}
for (const [step, trade, type] of [['use up the limit', first, 'limit'], ['halt', second, 'market']]) {
  await ask(step)
  await tryStops(trade)
  await exit(type, trade)
}
await ask('end')
input.close()
