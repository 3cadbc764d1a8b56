// Sends sequences of spot orders with unmodified ccxt that a bot with a budget of 1000 must be able to send.
// The argument is the run in JSON; ../bots/testdata/README.md describes its settings. The first call that fails ends the script.
import assert from 'node:assert/strict'
import ccxt from 'ccxt'

const { agent, credentials, run, price } = JSON.parse(process.argv[2])
const { symbol } = run
const exchange = new ccxt[run.class]({ ...credentials, options: run.options ?? {}, timeout: 60000, proxyUrl: agent + '/' })
await exchange.loadMarkets()

const balance = async () => (await exchange.fetchBalance()).total[exchange.market(symbol).base] ?? 0
const ownersCoins = await balance()
const holding = async () => Number((await balance() - ownersCoins).toFixed(9))

/** @param {'buy' | 'sell'} side @param {number} amount */
const atMarket = (side, amount) => exchange.createOrder(symbol, 'market', side, amount, run.market_needs_price ? price : undefined)

/** Returns the bot's coins after a purchase for 600. @param {() => Promise<unknown>} purchase */
async function buy(purchase) {
  await purchase()
  const coins = await holding()
  assert.ok(Math.abs(coins * price - 600) < 15, `the bot has ${coins} coins`)
  return coins
}

async function sellAll() {
  await atMarket('sell', await holding())
  assert.ok(await holding() * price < 5, 'the sale has left coins')
}

const coins = await buy(() => exchange.createOrder(symbol, 'limit', 'buy', 600 / price, price * 1.001))
for (let attempt = 0; attempt < 5; attempt++) {
  const sale = await exchange.createOrder(symbol, 'limit', 'sell', coins, price * 1.02)
  await exchange.cancelOrder(sale.id, symbol)
}
const stop = await exchange.createOrder(symbol, 'limit', 'sell', coins, price * 0.94, { stopLossPrice: price * 0.95 })
await exchange.cancelOrder(stop.id, symbol, { ...run.find_stop_params })
await sellAll()

await buy(() => atMarket('buy', 600 / price))
const sale = await exchange.createOrder(symbol, 'limit', 'sell', await holding(), price * 1.02)
await exchange.editOrder(sale.id, symbol, 'limit', 'sell', await holding(), price * 1.01)
assert.deepEqual((await exchange.fetchOpenOrders(symbol)).map((/** @type {{price: number}} */ order) => order.price), [price * 1.01])
await exchange.cancelOrder(sale.id, symbol)
await sellAll()

const resting = await exchange.createOrder(symbol, 'limit', 'buy', 500 / price, price * 0.97)
await exchange.editOrder(resting.id, symbol, 'limit', 'buy', 900 / price, price * 0.98)
assert.deepEqual((await exchange.fetchOpenOrders(symbol)).map((/** @type {{price: number}} */ order) => order.price), [price * 0.98])
await assert.rejects(exchange.editOrder(resting.id, symbol, 'limit', 'buy', 1200 / price, price * 0.98), /exceeds a trading limit/)
await buy(() => exchange.editOrder(resting.id, symbol, 'limit', 'buy', 600 / price, price * 1.001))
await sellAll()

for (let attempt = 0; attempt < 2; attempt++) {
  const bid = await exchange.createOrder(symbol, 'limit', 'buy', 600 / price, price * 0.98)
  await exchange.cancelOrder(bid.id, symbol)
}

if (exchange.id !== 'cryptocom') { // there, ccxt can only send a quantity
  await buy(() => exchange.createOrder(symbol, 'market', 'buy', 600 / price, price, { cost: 600 }))
  await sellAll()
}
