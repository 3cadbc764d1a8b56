# Bitvavo v2. docs.bitvavo.com/docs/rest-api (authentication)
name: bitvavo
title: Bitvavo
order_id: [/orderId]
hosts: [api.bitvavo.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spot_needs_coins: true
secret_fields: {api_key: utf8, secret: utf8}
rate_limits: # docs.bitvavo.com, "Rate limits"
  - {per: credential, window: 1m, response: {remaining: Bitvavo-Ratelimit-Remaining, limit: Bitvavo-Ratelimit-Limit, reset: Bitvavo-Ratelimit-Resetat}}
# The code means "operation may or may not have succeeded".
unknown_outcome: {status: 503, body: '{"errorCode":109,"error":"{message}"}'}
clock: {unit: ms, window: 60s}
schemes:
  - name: v2
    signature_covers: [method, path, query, body]
    strip: ["header:BITVAVO-ACCESS-KEY", "header:BITVAVO-ACCESS-SIGNATURE"]
    insert: [{at: "header:BITVAVO-ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('BITVAVO-ACCESS-TIMESTAMP')
    window: opt(header('BITVAVO-ACCESS-WINDOW'))
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('BITVAVO-ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:BITVAVO-ACCESS-KEY", value: cred('api_key')}
      - {at: "header:BITVAVO-ACCESS-SIGNATURE", value: hex(signature)}
markets: # one request reads all prices, and weighs as much as one for a single market
  spot:
    kind: spot
    bounds_purchases: true
    symbol: "{base}-{quote}"
    ticker: {url: "https://{host}/v2/ticker/price", symbol: /market, price: /price}
attributes:
  order:
    symbol: param('market')
    side: param('side')
    qty: param('amount')
    quote_qty: param('amountQuote')
    qty_in_coins: yes
    price: if(is('orderType', 'limit', 'stopLossLimit', 'takeProfitLimit'), param('price'), '')
    market: "'spot'"
    at_market: is('orderType', 'market', 'stopLoss', 'takeProfit')
    trigger: if(is('orderType', 'market', 'limit'), '', param('triggerAmount'))
    trigger_when: if(is('side', 'sell'), if(contains('orderType', 'stopLoss'), 'falls', 'rises'), if(contains('orderType', 'stopLoss'), 'rises', 'falls'))
    client_id: param('clientOrderId')
    listed_in: "'orders'"
    in_coins: amount="{qty}" amountQuote=null
    price_bound: >-
      orderType="limit" timeInForce="IOC" price="{price}" disableMarketProtection=null |
      orderType="stopLossLimit" price="{price}" disableMarketProtection=null |
      orderType="takeProfitLimit" price="{price}" disableMarketProtection=null
  # The stored order decides about the side and the type, and so whether price or amountQuote has an effect. A change therefore has no value.
  update:
    symbol: param('market')
    qty: param('amount')
    quote_qty: param('amountQuote')
    price: param('price')
    market: "'spot'"
    trigger: param('triggerAmount')
    trigger_when: "'unknown'"
    amends: yes
    # Bitvavo prefers the client ID. With amountRemaining, the order's new amount depends on its fills.
    amended_id: if(all(is('clientOrderId', ''), is('amountRemaining', '')), param('orderId'), '')
    id_instead: clientOrderId=orderId
  symbol: {symbol: "param('market', 'symbol')"}
  cancel: {symbol: param('market')}
  cancel_one: {symbol: param('market'), cancelled: {row_id: field('/orderId')}}
  cancel_all: {symbol: param('market'), cancelled: {all: yes}}
  amount: {symbol: param('symbol'), qty: param('amount')}
params:
  # Some clients send a network with withdrawals. The documentation does not list it.
  order: >-
    market side orderType amount|amountQuote price triggerAmount triggerType triggerReference timeInForce postOnly selfTradePrevention
    disableMarketProtection responseRequired clientOrderId operatorId
  update: >-
    market orderId clientOrderId amount|amountRemaining|amountQuote price triggerAmount timeInForce selfTradePrevention postOnly
    responseRequired operatorId
endpoints:
  - {methods: [POST], paths: [/v2/order], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [PUT], paths: [/v2/order], class: trade, effect: increases, value: none, attributes: update, params: +update}
  - {methods: [DELETE], paths: [/v2/order], class: cancel, attributes: cancel_one}
  - {methods: [DELETE], paths: [/v2/orders], class: cancel, attributes: cancel_all}
  - {methods: [POST], paths: [/v2/cancelOrdersAfter], class: cancel}
  - {methods: [POST], paths: [/v2/withdrawal, /v2/crypto/withdrawal], class: withdraw, attributes: amount, params: symbol amount address paymentId internal addWithdrawalFee network}
  - {methods: [DELETE], paths: [/v2/atomic/orders, /v2/institutional/subaccounts/order, /v2/institutional/subaccounts/orders], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v2/subaccounts/transfers], class: transfer, attributes: amount, params: symbol amount fromSubaccountId toSubaccountId sourceAccountId destinationAccountId subaccountId direction}
  - {methods: [POST], paths: [/v2/subaccounts], class: keymgmt}
  - {methods: [GET], paths: [/v2/account, /v2/account/**, /v2/balance, /v2/order, /v2/orders, /v2/ordersOpen, /v2/trades, /v2/deposit, /v2/depositHistory, /v2/withdrawalHistory, /v2/stakingBalance, /v2/subaccounts, /v2/subaccounts/transfers, /v2/subaccounts/transfers/*, /v2/institutional/subaccounts/balance, /v2/institutional/subaccounts/history, /v2/institutional/subaccounts/orders/open], class: read, attributes: symbol}
account: # docs.bitvavo.com/docs/rest-api, and "Handle errors". Each order and cancellation must name an operator; Warder's number is 1.
  empty: "[]"
  interval: 12s # the open orders of all markets weigh 100 of the 1,000 points in a minute
  selectors: market base orderId clientOrderId limit start end orderIdFrom orderIdTo
  ok: not(has('/errorCode'))
  rejected: all(any(eq(status, '400'), eq(status, '403'), eq(status, '429')), has('/errorCode'), not(is('/errorCode', '101', '109', '400', '404')))
  overloaded: is('/errorCode', '107')
  key_rejected: is('/errorCode', '301', '305', '306', '307', '308', '309')
  key: {request: {url: "https://api.bitvavo.com/v2/account", no_access: "is('/errorCode', '311')"}} # no request lists the key's rights
  quotas: # requests without a key count for the address
    - {except: /v2/ticker/, limit: 1000, window: 1m, weights: {/v2/ordersOpen: 100, "/v2/ordersOpen?market=": 5, "/v2/orders?": 5, /v2/balance: 5}}
    - {for: /v2/ticker/, limit: 1000, window: 1m}
  test_orders:
    - markets: [spot]
      <<: &place {method: POST, url: "https://api.bitvavo.com/v2/order"}
      body: >-
        {"market":"{symbol}","side":"buy","amount":"{qty}","clientOrderId":"{uuid_client_id}","operatorId":1,
        "orderType":"limit","price":"{price}","postOnly":true}
      cancel: &cancel_one {method: DELETE, url: "https://api.bitvavo.com/v2/order?market={symbol}&orderId={id}&operatorId=1"}
  closing:
    orders:
      - markets: [spot]
        <<: *place
        body: '{"market":"{symbol}","side":"sell","amount":"{qty}","clientOrderId":"{uuid_client_id}","operatorId":1,"orderType":"market"}'
      - markets: [spot]
        <<: *place
        body: >-
          {"market":"{symbol}","side":"sell","amount":"{qty}","clientOrderId":"{uuid_client_id}","operatorId":1,
          "orderType":"limit","price":"{price}","timeInForce":"IOC"}
    cancel: [*cancel_one]
    stops:
      - if: is('/orderType', 'stopLoss', 'takeProfit')
        <<: *place
        body: >-
          {"market":"{symbol}","side":"sell","amount":"{qty}","clientOrderId":"{uuid_client_id}","operatorId":1,"orderType":"{field:/orderType}",
          "triggerAmount":"{trigger}","triggerType":"price","triggerReference":"{field:/triggerReference}"}
      - if: is('/orderType', 'stopLossLimit', 'takeProfitLimit')
        <<: *place
        body: >-
          {"market":"{symbol}","side":"sell","amount":"{qty}","clientOrderId":"{uuid_client_id}","operatorId":1,"orderType":"{field:/orderType}",
          "price":"{price}","triggerAmount":"{trigger}","triggerType":"price","triggerReference":"{field:/triggerReference}"}
      - if: is('/orderType', 'limit')
        <<: *place
        body: '{"market":"{symbol}","side":"sell","amount":"{qty}","clientOrderId":"{uuid_client_id}","operatorId":1,"orderType":"limit","price":"{price}"}'
    lots:
      - markets: [spot]
        request: {url: "https://api.bitvavo.com/v2/markets?market={symbol}"}
        skip: not(eq(field('/market'), symbol))
        status: lookup(field('/status'), 'halted', '', '', 'trading', '', 'auction', 'limit_only', 'cancelOnly', 'cancel_only')
        decimals: field('/quantityDecimals')
        min_qty: field('/minOrderInBaseAsset')
        min_value: field('/minOrderInQuoteAsset')
        max_qty: field('/maxOrderInBaseAsset')
        max_limit_qty: field('/maxOrderInBaseAsset')
        max_value: field('/maxOrderInQuoteAsset')
        max_limit_value: field('/maxOrderInQuoteAsset')
        tick: field('/tickSize')
  orders:
    - name: orders # a stop order keeps its ID when it fires
      market: spot
      open: {url: "https://api.bitvavo.com/v2/ordersOpen"}
      open_in_symbol: {url: "https://api.bitvavo.com/v2/ordersOpen?market={symbol}", not_found: &no_market "is('/errorCode', '205', '219')"}
      most_symbols: 16
      lookup: {url: "https://api.bitvavo.com/v2/order?market={symbol}&orderId={id}", not_found: "is('/errorCode', '240')"}
      recent: &since
        url: "https://api.bitvavo.com/v2/orders?market={symbol}&start={since_ms}&limit=1000"
        limit: 1000
        next_page: {cursor: "last('/orderId')", param: orderIdTo}
      history: {<<: *since, not_found: *no_market}
      order:
        id: field('/orderId')
        client_id: field('/clientOrderId')
        symbol: field('/market')
        side: field('/side')
        qty: if(on('/amountQuote'), '', field('/amount'))
        quote_qty: field('/amountQuote')
        price: if(contains('/orderType', 'limit'), field('/price'), '')
        trigger: if(is('/status', 'awaitingTrigger'), field('/triggerPrice', '/triggerAmount'), '')
        trigger_when: if(is('/side', 'sell'), if(contains('/orderType', 'stopLoss'), 'falls', 'rises'), if(contains('/orderType', 'stopLoss'), 'rises', 'falls'))
        created: field('/created')
        filled: field('/filledAmount')
        cost: field('/filledAmountQuote')
        ended: any(is('/status', 'filled', 'expired', 'rejected'), starts_with(field('/status'), 'canceled')) # such as canceledIOC
      fees: # a fill has its fee only when it has settled
        rows: /fills
        skip: is('/settled', 'false')
        qty: field('/amount')
        fee: if(starts_with(symbol, cat(field('/feeCurrency'), '-')), field('/fee'), '')
        quote_fee: if(starts_with(symbol, cat(field('/feeCurrency'), '-')), '', field('/fee'))
      answer: {order: {skip: "not(has('/status'))"}} # with responseRequired=false, it has only the IDs
      cancel: {method: DELETE, url: "https://api.bitvavo.com/v2/orders?market={symbol}&operatorId=1"}
  balances: # the list leaves out the assets that the account lacks
    - request: {url: "https://api.bitvavo.com/v2/balance", no_access: "is('/errorCode', '311')"}
      asset: field('/symbol')
      amount: plus(field('/available'), field('/inOrder'))
      available: field('/available')
refusals: [{status: 403, body: '{"errorCode":310,"error":"{message}"}'}]
test_fields: {bitvavo: {api_key: apiKey, secret: secret}}

notes:
  review_fills: spot, for up to 20 symbols from `--symbols`
