// Prints the requests that unmodified ccxt makes for the ordinary tasks of a futures bot, one on each line. It opens no connection.
//
//	node ccxttasks.mjs > ../../../daemon/exchange/broker/testdata/ccxt.tsv
import ccxt from 'ccxt'

/** @typedef {Record<string, any>} Params */

/** @type {{profile: string, name?: string, class?: string, id: string, quote?: string, options?: Params, clientID?: string, isSocket?: boolean}[]} */
const exchanges = [
  { profile: 'binance', id: 'BTCUSDT' },
  { profile: 'binance', id: 'BTCUSDT', isSocket: true },
  { profile: 'bitget', id: 'BTCUSDT', options: { uta: false } },
  { profile: 'bitget', name: 'bitget-unified', id: 'BTCUSDT', options: { uta: true } },
  { profile: 'bybit', id: 'BTCUSDT', options: { enableUnifiedAccount: true, enableUnifiedMargin: false, unifiedMarginStatus: 6 } },
  { profile: 'bybit', id: 'BTCUSDT', options: { enableUnifiedAccount: true, enableUnifiedMargin: false, unifiedMarginStatus: 6 }, isSocket: true },
  { profile: 'gate', id: 'BTC_USDT', options: { unifiedAccount: false }, clientID: 't-mine' },
  { profile: 'hyperliquid', id: '0', quote: 'USDC', options: { builderFee: false, refSet: true, enableUnifiedMargin: false }, clientID: '0x' + '1'.repeat(32) },
  { profile: 'kraken-futures', class: 'krakenfutures', id: 'PF_XBTUSD', quote: 'USD' },
  { profile: 'kucoin', id: 'XBTUSDTM', options: { uta: false } },
  { profile: 'okx', id: 'BTC-USDT-SWAP' },
  { profile: 'okx', id: 'BTC-USDT-SWAP', isSocket: true },
]

/** The orders, as type, side, price and parameters. The market is at 50000, and the exits close a long position. @type {Record<string, any[]>} */
const entries = {
  'limit entry': ['limit', 'buy', 49000, {}],
  'post-only entry': ['limit', 'buy', 49000, { postOnly: true }],
  'market entry': ['market', 'buy', undefined, {}],
  'stop entry': ['market', 'buy', undefined, { triggerPrice: 51000, triggerDirection: 'ascending' }],
  'entry with stops': ['limit', 'buy', 49000, { stopLoss: { triggerPrice: 48000 }, takeProfit: { triggerPrice: 52000 } }],
}
/** @type {Record<string, any[]>} */
const exits = {
  'limit exit': ['limit', 'sell', 51000, {}],
  'market exit': ['market', 'sell', undefined, {}],
  'trigger order': ['market', 'sell', undefined, { triggerPrice: 48000, triggerDirection: 'descending' }],
  'stop': ['market', 'sell', undefined, { stopLossPrice: 48000 }],
  'stop-limit': ['limit', 'sell', 47900, { stopLossPrice: 48000 }],
  'take-profit': ['market', 'sell', undefined, { takeProfitPrice: 52000 }],
  'stop with take-profit': ['market', 'sell', undefined, { stopLossPrice: 48000, takeProfitPrice: 52000 }],
}

/** ccxt ignores a trailing parameter that it does not know for an exchange, or passes it on. @type {Record<string, Params>} */
const trailing = {
  binance: { trailingPercent: 1, trailingTriggerPrice: 51000 },
  bitget: { trailingPercent: 1, trailingTriggerPrice: 51000 },
  bybit: { trailingAmount: 500, trailingTriggerPrice: 51000 },
  okx: { trailingPercent: 1 },
}

class Recorded extends Error {}

for (const e of exchanges) {
  const quote = e.quote ?? 'USDT'
  const symbol = `BTC/${quote}:${quote}`
  const clientOrderId = e.clientID ?? 'mine'
  const exchange = new ccxt.pro[e.class ?? e.profile]({
    apiKey: 'key', secret: 'c2VjcmV0', password: 'phrase', walletAddress: '0x' + '2'.repeat(40), privateKey: '0x' + '3'.repeat(64),
    enableRateLimit: false, options: { defaultType: 'swap', ...e.options },
  })
  exchange.setMarkets([exchange.safeMarketStructure({
    id: e.id, symbol, base: 'BTC', quote, settle: quote, baseId: e.profile === 'hyperliquid' ? '0' : 'BTC', quoteId: quote, settleId: e.profile === 'gate' ? 'usdt' : quote,
    baseName: 'BTC', instIdCode: 1, type: 'swap', subType: 'linear', spot: false, margin: false, swap: true, future: false, option: false, contract: true, linear: true,
    inverse: false, active: true, contractSize: 1, precision: { amount: 1, price: 1 },
    info: { orderTypes: ['LIMIT', 'MARKET', 'STOP', 'STOP_MARKET', 'TAKE_PROFIT', 'TAKE_PROFIT_MARKET', 'TRAILING_STOP_MARKET'] },
  })])
  exchange.milliseconds = () => 1700000000000
  exchange.uuid = exchange.uuid22 = exchange.uuid16 = () => 'random'
  exchange.initializeClient = exchange.authenticate = async () => {}
  exchange.fetch = async (/** @type {string} */ url, method = 'GET', /** @type {Params} */ headers = {}, body = '') => {
    throw new Recorded([method, url, headers['Content-Type'] ?? '', body].join('\t'))
  }
  exchange.watch = async (/** @type {string} */ url, /** @type {string} */ _, /** @type {Params} */ message) => {
    throw new Recorded(['WS', url, '', JSON.stringify(message)].join('\t'))
  }

  /** A task that ccxt itself refuses has no line. @param {string} task @param {string} method @param {...any} args */
  const record = async (task, method, ...args) => {
    try {
      await exchange[e.isSocket ? method + 'Ws' : method](...structuredClone(args))
    } catch (error) {
      if (error instanceof Recorded) {
        console.log([e.profile, (e.name ?? e.profile) + (e.isSocket ? '-socket' : ''), task, error.message].join('\t'))
      } else {
        console.error(e.name ?? e.profile, task, String(error))
      }
    }
  }
  /** @param {string} task @param {any[]} order @param {Params} more */
  const create = (task, [type, side, price, params], more) => {
    const { triggerDirection, ...common } = params // only Bybit needs the direction
    price ??= e.profile === 'hyperliquid' ? 50000 : undefined
    return record(task, 'createOrder', symbol, type, side, 1, price, { ...(e.profile === 'bybit' ? params : common), ...more })
  }

  for (const [task, order] of Object.entries(entries)) {
    await create(task, order, {})
    await create(task + ', client ID', order, { clientOrderId })
    await create(task + ', not reduceOnly', order, { reduceOnly: false })
  }
  const trailingStop = e.profile in trailing ? { 'trailing stop': ['market', 'sell', undefined, trailing[e.profile]] } : {}
  for (const [task, order] of Object.entries({ ...exits, ...trailingStop })) {
    await create(task, order, {})
    await create(task + ', reduceOnly', order, { reduceOnly: true })
    await create(task + ', reduceOnly, client ID', order, { reduceOnly: true, clientOrderId })
  }
  // ccxt has no common way to name an order by its client ID.
  const byClientID = e.profile === 'gate' ? [clientOrderId, {}] : [undefined, { clientOrderId }]
  for (const [by, id, params] of /** @type {[string, string | undefined, Params][]} */ ([['', '7', {}], [', client ID', ...byClientID]])) {
    const named = e.profile === 'bybit' && !id ? { orderLinkId: clientOrderId } : params
    const lookUp = e.profile === 'bybit' ? { ...named, acknowledged: true } : named
    await record('look up' + by, 'fetchOrder', id, symbol, lookUp)
    await record('look up stop' + by, 'fetchOrder', id, symbol, { ...lookUp, trigger: true })
    await record('cancel' + by, 'cancelOrder', id, symbol, named)
    await record('cancel stop' + by, 'cancelOrder', id, symbol, { ...named, trigger: true })
    await record('amend' + by, 'editOrder', id, symbol, 'limit', 'sell', 1, 51500, params)
    await record('amend, reduceOnly' + by, 'editOrder', id, symbol, 'limit', 'sell', 1, 51500, { ...params, reduceOnly: true })
    const [stopType, stopParams] = e.profile === 'okx' ? ['conditional', { ...params, newSlOrdPx: -1 }] : ['market', params]
    await record('amend stop' + by, 'editOrder', id, symbol, stopType, 'sell', 1, undefined, { ...stopParams, stopLossPrice: 48500 })
    if (['bitget', 'bybit', 'okx'].includes(e.profile)) {
      const stopLoss = e.profile === 'bybit' ? '48500' : { triggerPrice: 48500 } // Bybit would get the object itself
      await record('amend attached stop' + by, 'editOrder', id, symbol, 'limit', 'buy', 1, 49000, { ...params, stopLoss })
    }
  }
}
