// Trades with the unmodified npm packages binance and okx-api, over a WebSocket and REST. The argument is the run in JSON.
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { once } from 'node:events'
import binance from 'binance'
import * as okx from 'okx-api'

const { agent, lease, exchange, step, instIdCode } = JSON.parse(process.argv[2])
// Every URL must lead to the agent, whose address needs no lookup.
Object.assign(dns, { lookup: (host) => assert.fail(`the bot connects to ${host} directly`) })
setTimeout(() => assert.fail(`the step ${step} hangs`), 100_000)
const quiet = { trace() {}, info() {}, error() {} }
const binanceKey = { api_key: lease.api_key, api_secret: lease.secret, recvWindow: 60000 }
const binanceAPI = { ...binanceKey, wsUrl: `ws://${agent}/x/ws-api.binance.com`, muteLatencyWarning: true, attachEventListeners: false }
const binanceOrder = { symbol: 'BTCUSDT', side: 'BUY', type: 'LIMIT', timeInForce: 'GTC', quantity: 0.001, price: 49900 }

/** Returns a function for each way to place an order. */
function waysToOrder() {
  if (exchange === 'binance') {
    const socket = new binance.WebsocketAPIClient({ ...binanceAPI, pongTimeout: 60000 }, quiet)
    const rest = new binance.MainClient({ ...binanceKey, baseUrl: `http://${agent}/x/api.binance.com` }, { proxy: false })
    const afterReading = (place) => rest.getExchangeInfo().then(place) // the client sends its key there too
    return [() => socket.submitNewSpotOrder({ ...binanceOrder, timestamp: Date.now() }), () => afterReading(() => rest.submitNewOrder({ ...binanceOrder }))]
  }
  const key = { apiKey: lease.api_key, apiSecret: lease.secret, apiPass: lease.passphrase }
  const order = { instId: 'BTC-USDT', tdMode: 'cash', side: 'buy', ordType: 'limit', sz: '0.001', px: '49900' }
  const wsUrl = `ws://${agent}/x/ws.okx.com:8443/ws/v5/private`
  const socket = new okx.WebsocketAPIClient({ accounts: [key], wsUrl, pongTimeout: 60000, attachEventListeners: false }, quiet)
  const rest = new okx.RestClient({ ...key, baseUrl: `http://${agent}/x/www.okx.com` }, { proxy: false })
  return [() => socket.submitNewOrder({ ...order, instIdCode }), () => rest.submitOrder({ ...order })]
}

/** Waits for a pong, makes the exchange stop reading, and waits until the client has noticed. */
async function noticeStall(client, key, stall) {
  await once(client.getWsStore().getWs(key), 'pong')
  const noticed = once(client, 'reconnecting')
  stall().catch(() => {})
  await noticed
}

if (step === 'stall') {
  const pings = { pingInterval: 2000, pongTimeout: 1900, reconnectTimeout: 100_000 }
  const stream = new binance.WebsocketClient({ ...pings, wsUrl: `ws://${agent}/x/stream.binance.com:9443` }, quiet)
  const api = new binance.WebsocketAPIClient({ ...binanceAPI, ...pings }, quiet)
  await stream.connect('main')
  await api.getSpotAccountInformation({ timestamp: Date.now() })
  await Promise.all([
    noticeStall(stream, 'main', async () => stream.subscribe(['stall@trade'], 'main')),
    noticeStall(api.getWSClient(), 'mainWSAPI', () => api.getSpotOrderStatus({ symbol: 'BTCUSDT', origClientOrderId: 'stall', timestamp: Date.now() })),
  ])
} else {
  for (const place of waysToOrder()) {
    if (step === 'halt') {
      await assert.rejects(place(), (error) => /Warder: .*halted/.test(JSON.stringify(error)) || assert.fail(JSON.stringify(error)))
    } else {
      await place().catch((error) => assert.fail(JSON.stringify(error) + error.message))
    }
  }
}
process.exit(0)
