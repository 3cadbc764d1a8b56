// Runs four ordinary strategies with unmodified ccxt: market entries, regular purchases, a grid and a trailing stop.
// ../bots/testdata/README.md describes the settings of a run.
//
// The argument has the run and a list of bots, in JSON. The bots trade one after the other. The script prints a line of JSON after each
// order, for each failed call, and to move the market. After each line, it reads the market's price from standard input.
import ccxt from 'ccxt'
import { createInterface } from 'node:readline'

/**
 * @typedef {'buy' | 'sell'} Side
 * @typedef {Record<string, any>} Params
 */

const { bots, budget, run } = JSON.parse(process.argv[2])
const { symbol } = run
const input = createInterface({ input: process.stdin })
const replies = input[Symbol.asyncIterator]()

/** Replaces the placeholders in a run's settings. All trades are long. @param {any} value @param {number} [stop] @returns {any} */
function fill(value, stop) {
  return JSON.parse(JSON.stringify(value ?? {}), (_, v) => {
    const bySide = typeof v === 'string' && v.match(/^\$side\((.*),.*\)$/)
    if (bySide) return bySide[1].replace(/^#/, '')
    return v === '$symbol' ? symbol : v === '$stop' ? stop : v
  })
}

class Bot {
  /** @param {number} index @param {{proxy: string, credentials: Params, pause: number}} settings */
  constructor(index, { proxy, credentials, pause }) {
    this.index = index
    this.pause = pause
    this.exchange = new ccxt[run.class]({ ...credentials, options: run.options ?? {}, enableRateLimit: false, timeout: 60000, proxyUrl: proxy + '/' })
    this.price = 0
    this.ownersCoins = 0
  }

  get market() { return this.exchange.market(symbol) }

  /** Tells the test something, and notes the market's price. @param {Params} message */
  async report(message) {
    console.log(JSON.stringify({ bot: this.index, ...message }))
    this.price = Number((await replies.next()).value)
  }

  /** @param {number} factor */
  movePrice(factor) { return this.report({ factor }) }

  /** Calls a method of ccxt. It repeats a call that meets a rate limit, but never an order. @param {string} method @param {...any} args */
  async call(method, ...args) {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.exchange[method](...args)
      } catch (error) {
        const isRateLimit = error instanceof ccxt.RateLimitExceeded || error instanceof ccxt.DDoSProtection
        if (!isRateLimit || method === 'createOrder' || attempt === 60) {
          if (!(error instanceof ccxt.NoChange)) await this.report({ error: `${method} ${JSON.stringify(args)}: ${error.message}` })
          return undefined
        }
        await this.exchange.sleep(1000)
      }
    }
  }

  async start() {
    await this.call('loadMarkets')
    for (const [method, ...args] of [...run.start ?? [], ...run.prepare ?? []]) await this.call(method, ...fill(args))
    this.ownersCoins = await this.holding()
    await this.movePrice(1)
  }

  /** Returns the bot's coins or contracts. */
  async holding() {
    if (!this.market.spot) {
      const positions = await this.call('fetchPositions', [symbol]) ?? []
      return positions.reduce((/** @type {number} */ sum, /** @type {Params} */ p) => sum + (p.contracts ?? 0), 0)
    }
    const coins = (await this.call('fetchBalance'))?.total[this.market.base] ?? 0
    return Number((coins - this.ownersCoins).toFixed(9))
  }

  /** Returns what the bot may spend: its budget, unless fees have left less cash. */
  async stake() {
    if (!this.market.spot) return budget
    return Math.min(budget, (await this.call('fetchBalance'))?.free[this.market.quote] ?? 0)
  }

  /** Returns the amount that is worth a value. @param {number} value */
  amountFor(value) { return Number(this.exchange.amountToPrecision(symbol, value / this.price / (this.market.contractSize ?? 1))) }

  /** @param {string} what @param {string} type @param {Side} side @param {number} amount @param {number | undefined} price @param {Params} params */
  async place(what, type, side, amount, price, params) {
    const order = await this.call('createOrder', symbol, type, side, amount, price, params)
    await this.report({ order: what })
    await this.exchange.sleep(this.pause)
    return order
  }

  /** Places an entry or an exit. Without a limit, it is a market order. @param {Side} side @param {number} amount @param {number} [limit] */
  trade(side, amount, limit) {
    const [what, params] = side === 'buy' ? ['entry', run.entry_params] : ['exit', run.exit_params]
    const price = limit ?? (run.market_needs_price ? this.price : undefined)
    return this.place(what, limit ? 'limit' : 'market', side, amount, price, fill(params))
  }

  /** Sells what the bot has, unless that is dust. @param {number} [limit] */
  async sellAll(limit) {
    const held = await this.holding()
    if (held * this.price * (this.market.contractSize ?? 1) > 20) await this.trade('sell', held, limit)
  }

  /** Places a stop-loss, if the exchange has any. @param {number} amount @param {number} trigger */
  protect(amount, trigger) {
    const [kind, type] = Object.entries(run.stop_types ?? {})[0] ?? []
    if (!kind) return undefined
    const params = { ...fill(run.exit_params), ...fill(run.stop_params, Number(this.exchange.priceToPrecision(symbol, trigger))) }
    return this.place('stop', type, 'sell', amount, kind === 'limit' ? trigger * 0.99 : undefined, params)
  }

  /** @param {{id: string} | undefined} order @param {Params} [params] */
  async cancel(order, params) {
    if (order) await this.call('cancelOrder', order.id, symbol, { ...params })
  }
}

/** Buys with nearly the whole stake, and sets its stop 2 % below the fill. @param {Bot} bot */
async function marketEntries(bot) {
  for (const factor of [1.003, 0.998, 1.001]) {
    const entry = await bot.trade('buy', bot.amountFor(0.99 * await bot.stake()))
    const stop = await bot.protect(await bot.holding(), 0.98 * (entry?.average || bot.price))
    await bot.movePrice(factor)
    await bot.cancel(stop, run.find_stop_params)
    await bot.sellAll()
  }
}

/** Buys a tenth of the stake at the market, nine times. @param {Bot} bot */
async function regularPurchases(bot) {
  const part = 0.105 * await bot.stake()
  for (let purchase = 0; purchase < 9; purchase++) {
    await bot.trade('buy', bot.amountFor(part))
    await bot.movePrice(purchase % 3 === 0 ? 1.003 : 0.998)
  }
  await bot.sellAll(bot.price * 0.999)
}

/** Keeps one order at each of five levels: a bid, or after its fill a sale one level higher. @param {Bot} bot */
async function grid(bot) {
  const step = 0.004
  const amount = bot.amountFor(0.19 * await bot.stake())
  const afterFees = bot.market.spot ? amount * 0.995 : amount
  const levels = []
  for (let level = 1; level <= 5; level++) {
    const price = bot.price * (1 - level * step)
    levels.push({ price, isBid: true, order: await bot.trade('buy', amount, price) })
  }
  for (const factor of [0.991, 1.006, 0.988, 1.009, 0.994, 1.012]) {
    await bot.movePrice(factor)
    const open = (await bot.call('fetchOpenOrders', symbol) ?? []).map((/** @type {Params} */ order) => order.id)
    for (const level of levels.filter(level => level.order && !open.includes(level.order.id))) {
      level.isBid = !level.isBid
      level.order = level.isBid ? await bot.trade('buy', amount, level.price) : await bot.trade('sell', afterFees, level.price * (1 + step))
    }
  }
  for (const level of levels) await bot.cancel(level.order)
  await bot.sellAll()
}

/** Buys, moves its stop up behind the price, and is stopped out. @param {Bot} bot */
async function trailingStop(bot) {
  await bot.trade('buy', bot.amountFor(0.95 * await bot.stake()), bot.price * 1.001)
  const amount = await bot.holding()
  let stop
  for (let move = 0; move < 5; move++) {
    await bot.cancel(stop, run.find_stop_params)
    stop = await bot.protect(amount, bot.price * 0.99)
    await bot.movePrice(1.003)
  }
  await bot.movePrice(0.985)
  await bot.sellAll()
}

for (const [index, settings] of bots.entries()) {
  const bot = new Bot(index, settings)
  await bot.start()
  for (const strategy of [marketEntries, regularPurchases, grid, trailingStop]) await strategy(bot)
}
input.close()
