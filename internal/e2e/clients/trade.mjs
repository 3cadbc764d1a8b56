// Trades with ccxt on several exchanges, as a bot does. The arguments are the price of all orders, the entry point of the
// agent, and its address. Standard input is a JSON array of accounts. For each call, the script prints a line of JSON with its result.
import ccxt from 'ccxt'
import { readFileSync } from 'node:fs'

const [price, entryPoint, address] = process.argv.slice(2)

// These are the only settings that a bot needs for the agent. docs/guides/bots.md describes them.
function connect(exchange) {
  if (entryPoint === 'proxyUrl') exchange.proxyUrl = address + '/'
  if (entryPoint === 'httpsProxy') exchange.httpsProxy = address
  if (entryPoint === 'baseUrl') exchange.urls.api = replaceHosts(exchange.urls.api)
}

function replaceHosts(urls) {
  if (typeof urls === 'string') return urls.replace(/^https?:\/\//, address + '/x/')
  return Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, replaceHosts(url)]))
}

async function trade({ exchange: name, ...credentials }) {
  const exchange = new ccxt[name](credentials)
  connect(exchange)
  const call = async (title, method, ...args) => {
    const result = { exchange: name, call: title }
    try {
      return await exchange[method](...args)
    } catch (error) {
      result.error = error.message
      result.type = error.constructor.name
      result.retried = error instanceof ccxt.NetworkError // bots repeat such calls
    } finally {
      console.log(JSON.stringify(result))
    }
  }
  const symbol = 'BTC/USDT'
  await call('markets', 'loadMarkets')
  await call('balance', 'fetchBalance')
  const order = await call('small order', 'createOrder', symbol, 'limit', 'buy', 0.001, Number(price))
  await call('large order', 'createOrder', symbol, 'limit', 'buy', 1, Number(price))
  await call('open orders', 'fetchOpenOrders', symbol)
  await call('cancel', 'cancelOrder', order?.id ?? '1', symbol)
}

// One after the other: a busy process would send its requests so late that exchanges refuse their timestamps.
for (const account of JSON.parse(readFileSync(0, 'utf8'))) await trade(account)
