# OANDA v20: a personal access token as a bearer token. Source: json/v20.json in github.com/oanda/v20-openapi.
# That file predates guaranteed stops and candles/latest, which are in developer.oanda.com/rest-live-v20.
name: oanda
title: OANDA
order_id: [/orderCreateTransaction/id, /longOrderCreateTransaction/id, /shortOrderCreateTransaction/id]
hosts: [api-fxtrade.oanda.com, api-fxpractice.oanda.com]
secret_fields: {api_key: utf8, account_id: utf8}
account_id: {after: /v3/accounts}
rate_limits: # developer.oanda.com/rest-live-v20/development-guide
  - {per: address, limit: 120, window: 1s}
clock: {unit: ms, window: 60s}
schemes:
  - name: bearer
    signature_covers: []
    contains_secret: true
    strip: ["header:Authorization"]
    place: [{at: "header:Authorization", value: "cat('Bearer ', cred('api_key'))"}]
controls: [markets, max-leverage]
markets: # a unit is one of the instrument's first currency, or one contract that is worth its price
  cfd:
    kind: futures
    symbol: "{base}_{quote}"
    ticker: {url: "https://{host}/v3/accounts/this_account/pricing?instruments={symbol}", price: /prices/*/closeoutAsk, needs_key: true}
attributes:
  # The last four types belong to an open trade, which they name by its ID. OANDA fills them at its own price.
  order:
    symbol: param('instrument')
    side: side(param('units'))
    qty: abs(param('units'))
    qty_in_coins: yes
    market: "'cfd'"
    price: if(is('type', 'LIMIT'), param('price'), '')
    at_market: not(is('type', 'LIMIT'))
    trigger: if(is('type', '', 'MARKET', 'LIMIT'), '', param('price'))
    trigger_when: if(is('type', 'STOP'), if(contains('units', '-'), 'falls', 'rises'), if(is('type', 'MARKET_IF_TOUCHED'), 'reached', 'unknown'))
    reduce_only: any(eq(opt(param('positionFill')), 'REDUCE_ONLY'), is('type', 'TAKE_PROFIT', 'STOP_LOSS', 'GUARANTEED_STOP_LOSS', 'TRAILING_STOP_LOSS'))
    by_id: is('type', 'TAKE_PROFIT', 'STOP_LOSS', 'GUARANTEED_STOP_LOSS', 'TRAILING_STOP_LOSS')
    client_id: param('clientExtensions/id')
    listed_in: "'orders'"
    refuse:
      - if: not(is('type', '', 'MARKET', 'LIMIT', 'STOP', 'MARKET_IF_TOUCHED', 'TAKE_PROFIT', 'STOP_LOSS', 'GUARANTEED_STOP_LOSS', 'TRAILING_STOP_LOSS'))
        because: the order's type is not known
      - if: all(is('type', 'TAKE_PROFIT', 'STOP_LOSS', 'GUARANTEED_STOP_LOSS', 'TRAILING_STOP_LOSS'), any(on('instrument'), on('units')))
        because: an order for a trade cannot have an instrument or units
      - if: all(is('positionFill', 'REDUCE_ONLY'), not(eq(param('positionFill'), 'REDUCE_ONLY')))
        because: write REDUCE_ONLY in upper case
    parts:
      - {role: attached, attributes: "takeProfitOnFill{take_profit}"}
      - {role: attached, attributes: "stopLossOnFill{stop_loss}"}
      - {role: attached, attributes: "guaranteedStopLossOnFill{stop_loss}"}
      - {role: attached, attributes: "trailingStopLossOnFill{stop_loss}"}
  take_profit: {price: param('price')}
  stop_loss: {trigger: param('price'), at_market: yes}
  position: {symbol: "part(path, '/', '5')", market: "'cfd'"}
  trade: {market: "'cfd'", by_id: yes}
  configuration: {leverage: "opt(if(positive(param('marginRate')), divided('1', param('marginRate')), '0'))"}
params:
  order: >-
    type instrument units price|distance priceBound timeInForce gtdTime positionFill triggerCondition tradeID|clientTradeID guaranteed
    clientExtensions{extensions} tradeClientExtensions{extensions} takeProfitOnFill{exit} stopLossOnFill{exit} trailingStopLossOnFill{exit}
    guaranteedStopLossOnFill{exit}
  exit: price|distance timeInForce gtdTime guaranteed clientExtensions{extensions}
  extensions: id tag comment
endpoints:
  - {methods: [POST], paths: [/v3/accounts/*/orders], class: trade, effect: increases, value: market, attributes: "order{order}", params: "order{order}"}
  # OANDA cancels the old order, and creates a new one from the body.
  - {methods: [PUT], paths: [/v3/accounts/*/orders/*], class: trade, effect: increases, value: market, attributes: "order{order}", params: "order{order}"}
  - {methods: [PUT], paths: [/v3/accounts/*/orders/*/cancel], class: cancel}
  - methods: [PUT]
    paths: [/v3/accounts/*/positions/*/close]
    class: trade
    effect: reduces
    attributes: position
    params: longUnits shortUnits longClientExtensions{extensions} shortClientExtensions{extensions}
  - {methods: [PUT], paths: [/v3/accounts/*/trades/*/close], class: trade, effect: reduces, attributes: trade, params: units}
  - {methods: [PUT], paths: [/v3/accounts/*/trades/*/orders], class: trade, effect: reduces, attributes: trade, params: "takeProfit{exit} stopLoss{exit} trailingStopLoss{exit} guaranteedStopLoss{exit}"}
  - methods: [PUT]
    paths: [/v3/accounts/*/orders/*/clientExtensions, /v3/accounts/*/trades/*/clientExtensions]
    class: trade
    effect: setting
    params: clientExtensions{extensions} tradeClientExtensions{extensions}
  - {methods: [PATCH], paths: [/v3/accounts/*/configuration], class: trade, effect: setting, scope: account, attributes: configuration, params: alias marginRate}
  - methods: [GET]
    paths: [/v3/accounts, /v3/accounts/*, /v3/accounts/*/summary, /v3/accounts/*/instruments, /v3/accounts/*/instruments/*/candles, /v3/accounts/*/changes,
      /v3/accounts/*/orders, /v3/accounts/*/orders/*, /v3/accounts/*/pendingOrders, /v3/accounts/*/trades, /v3/accounts/*/trades/*, /v3/accounts/*/openTrades,
      /v3/accounts/*/positions, /v3/accounts/*/positions/*, /v3/accounts/*/openPositions, /v3/accounts/*/transactions, /v3/accounts/*/transactions/*,
      /v3/accounts/*/pricing, /v3/accounts/*/candles/latest, /v3/instruments/*/candles, /v3/instruments/*/orderBook, /v3/instruments/*/positionBook]
    class: read
environments:
  - {name: live, hosts: [api-fxtrade.oanda.com]}
  - {name: practice, hosts: [api-fxpractice.oanda.com], replace: {api-fxtrade.oanda.com: api-fxpractice.oanda.com}}
account:
  empty: "[]"
  ok: yes # a new order has the status 201
  rejected: any(eq(status, '400'), eq(status, '401'), eq(status, '403'), eq(status, '404'), eq(status, '429'))
  key_rejected: any(eq(status, '401'), all(eq(status, '403'), has('/errorMessage')))
  key: {request: {url: "https://api-fxtrade.oanda.com/v3/accounts/this_account/summary"}}
  modes:
    - request: {url: "https://api-fxtrade.oanda.com/v3/accounts/this_account/summary", row: /account}
      mode: if(is('/hedgingEnabled', 'false'), '', 'hedging')
  hedge_modes: [hedging]
  not_covered: [the stop-losses and take-profits of open trades]
  closing:
    orders:
      - markets: [cfd]
        method: POST
        url: https://api-fxtrade.oanda.com/v3/accounts/this_account/orders
        body: '{"order":{"type":"MARKET","instrument":"{symbol}","units":"{signed_qty}","timeInForce":"IOC","positionFill":"REDUCE_ONLY"}}'
  orders:
    - name: orders
      market: cfd
      open: {url: "https://api-fxtrade.oanda.com/v3/accounts/this_account/pendingOrders", rows: /orders}
      order:
        skip: has('/tradeID')
        id: field('/id')
        client_id: field('/clientExtensions/id')
        symbol: field('/instrument')
        side: side(field('/units'))
        qty: abs(field('/units'))
        price: if(is('/type', 'LIMIT'), field('/price'), '')
        trigger: if(is('/type', 'LIMIT'), '', field('/price'))
        trigger_when: if(is('/type', 'STOP'), if(contains('/units', '-'), 'falls', 'rises'), 'reached')
        reduce_only: is('/positionFill', 'REDUCE_ONLY')
        created: field('/createTime')
      answer:
        row: /orderFillTransaction
        order: {id: field('/orderID'), trigger: "''", filled: abs(field('/units')), cost: "times(abs(field('/units')), field('/fullVWAP', '/price'))"}
      # A pending order fills at once or not at all, so one that can be cancelled has no fill.
      cancelled_stop: if(ends_with(path, '/cancel'), field('/orderCancelTransaction/orderID'), '')
      cancel: {method: PUT, url: "https://api-fxtrade.oanda.com/v3/accounts/this_account/orders/{id}/cancel"}
  positions: # an account with hedging can have both sides
    - market: cfd
      request: {url: "https://api-fxtrade.oanda.com/v3/accounts/this_account/openPositions", rows: /positions}
      position: {symbol: field('/instrument'), qty: field('/long/units')}
    - market: cfd
      request: {url: "https://api-fxtrade.oanda.com/v3/accounts/this_account/openPositions", rows: /positions}
      position: {symbol: field('/instrument'), side: "'sell'", qty: field('/short/units')}
  equity:
    # OANDA lists transfers only by ranges of IDs. So the value is the account's result since it was opened, which transfers do not change.
    - markets: [cfd]
      request: {url: "https://api-fxtrade.oanda.com/v3/accounts/this_account/summary", row: /account}
      currency: field('/currency')
      collateral: field('/NAV')
      value: >-
        if(all(has('/pl'), has('/unrealizedPL')), minus(plus(plus(number('/pl'), number('/unrealizedPL')), number('/financing')),
        plus(abs(number('/commission')), abs(number('/guaranteedExecutionFees')))), '')
refusals: [{status: 403, body: '{"errorMessage":"{message}"}'}]
test_fields: {oanda: {api_key: apiKey, account_id: account}}

clients: {no_ccxt: true}
