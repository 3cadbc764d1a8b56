# Crypto.com Exchange v1. exchange-docs.crypto.com/exchange/v1/rest-ws/index.html#digital-signature
name: cryptocom
title: Crypto.com Exchange
order_id: [/result/order_id, /result/0/order_id, /result/result_list/0/order_id]
hosts: [api.crypto.com, deriv-api.crypto.com, uat-api.3ona.co]
environments:
  - {name: production, hosts: [api.crypto.com, deriv-api.crypto.com]}
  - {name: uat, hosts: [uat-api.3ona.co], replace: {api.crypto.com: uat-api.3ona.co}}
controls: [markets, no-borrowing]
spot_needs_coins: true
rate_limits: # "Rate Limits"; the other limits are counted in tenths of a second
  - {paths: [/exchange/v1/private/get-order-history, /exchange/v1/private/get-trades], per: endpoint, limit: 1, window: 1s}
secret_fields: {api_key: utf8, secret: utf8}
# The code means a timeout. ccxt would treat plain text as a refusal.
unknown_outcome: {status: 504, body: '{"code":40801,"message":"{message}"}'}
clock: {unit: ms, window: 60s}
schemes:
  - name: v1
    signature_covers: [method, body]
    match: {methods: [POST], content: [json]}
    strip: ["json:/sig"]
    insert: [{at: "json:/api_key", value: cred('api_key')}, {at: "json:/nonce", value: ts, if_absent: true}]
    # The broker acts on the method in the body. It must be the method in the path, which determines the class.
    require: ["eq(json('/method'), if(eq(part(path, '/', '1'), 'v2'), part(path, 'v2/', '1'), part(path, 'v1/', '1')))"]
    time: json('/nonce')
    # ccxt signs attached stops (stopLoss, takeProfit) as "[object Object]". Crypto.com has no such parameters, so Warder refuses them.
    sign: hmac('sha256', cred('secret'), cat(json('/method'), opt(json('/id')), json('/api_key'), opt(json_flat('/params')), json('/nonce')))
    place: [{at: "json:/sig", value: hex(signature)}]
markets:
  all: # the spot market; stored orders have this name
    kind: spot
    bounds_purchases: true
    symbol: "{base}_{quote}"
    ticker: &ticker {url: "https://{host}/exchange/v1/public/get-tickers?instrument_name={symbol}", price: /result/data/*/a}
  # Warder reads only the prices of these markets.
  margin: {kind: margin, symbol: "{base}_{quote}", ticker: *ticker}
  futures: {kind: futures, ticker: *ticker}
  warrants: {kind: options, ticker: *ticker}
attributes:
  order:
    derived:
      instructions: join(',', opt(param('exec_inst/0')), opt(param('exec_inst/1')), opt(param('exec_inst/2')), opt(param('exec_inst/3')), opt(param('exec_inst/4')))
    symbol: param('instrument_name')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('notional')
    price: if(is('type', 'LIMIT', 'STOP_LIMIT', 'TAKE_PROFIT_LIMIT'), param('price'), '')
    qty_in_coins: empty(opt(part(param('instrument_name'), '-', '2'))) # true for BTC_USDT and BTCUSD-PERP, false for the warrant BTCUSD-230630-CW30000
    market: >-
      if(contains('instrument_name', '-'), if(empty(opt(part(param('instrument_name'), '-', '2'))), 'futures', 'warrants'),
      if(any(is('spot_margin', 'MARGIN'), contains('instructions', 'MARGIN')), 'margin', 'all'))
    borrows: >-
      any(is('spot_margin', 'MARGIN'), contains('instructions', 'MARGIN_ORDER'),
      all(contains('instructions', 'ISOLATED_MARGIN'), not(contains('instrument_name', '-'))))
    # REDUCE_ONLY counts only for futures, in upper case, and for single orders of the current API.
    reduce_only: >-
      all(single(opt(param('instrument_name')), '^[^-]+-[^-]+$'), starts_with(path, '/exchange/v1/'), ends_with(path, '/create-order'),
      single(opt(param('instructions')), '(^|,)REDUCE_ONLY(,|$)'))
    leverage: param('leverage')
    at_market: any(is('type', 'MARKET'), all(is('type', 'STOP_LOSS', 'TAKE_PROFIT'), positive(opt(param('ref_price', 'trigger_price')))))
    trigger: if(is('type', 'STOP_LOSS', 'STOP_LIMIT', 'TAKE_PROFIT', 'TAKE_PROFIT_LIMIT'), param('ref_price', 'trigger_price'), '')
    trigger_when: if(contains('type', 'STOP'), if(is('side', 'SELL'), 'falls', 'rises'), if(is('side', 'SELL'), 'rises', 'falls'))
    client_id: param('client_oid')
    new_client_id: client_oid="{client_id}"
    # Warder follows the spot orders of the current API, unless they depend on another order.
    listed_in: >-
      if(any(not(starts_with(path, '/exchange/v1/')), contains('instrument_name', '-'), is('spot_margin', 'MARGIN'), contains('instructions', 'MARGIN'),
      not(is('contingency_type', '', 'LIST')), not(is('attach_order_id', ''))), '', if(ends_with(path, '/advanced/create-order'), 'stops', 'orders'))
    price_bound: >-
      type="LIMIT" time_in_force="IMMEDIATE_OR_CANCEL" price="{price}" |
      type="STOP_LIMIT" price="{price}" |
      type="TAKE_PROFIT_LIMIT" price="{price}"
    refuse:
      - {if: "not(eq(opt(param('ref_price', 'trigger_price')), opt(param('trigger_price', 'ref_price'))))", because: ref_price and trigger_price must not differ}
      - {if: "not(single(opt(param('instructions')), '^[^,]*(,[^,]*){4}$'))", because: an element of exec_inst must not contain a comma}
      - {if: "positive(minus(count('exec_inst'), '5'))", because: exec_inst can have at most five elements}
  amend: &amend # order_id has priority over a client ID
    qty: param('new_quantity')
    price: param('new_price')
    amends: yes
    amended_id: param('order_id')
    id_instead: orig_client_oid=order_id
  trigger_amend: # the price 0 turns a stop with a limit into one without
    <<: *amend
    at_market: not(positive(opt(param('new_price'))))
    trigger: param('new_ref_price')
    trigger_when: "'unknown'"
    amended_id: if(is('client_oid', ''), param('order_id'), '')
    id_instead: client_oid=order_id
  close: {symbol: param('instrument_name'), price: "if(is('type', 'LIMIT'), param('price'), '')", market: "'futures'"}
  symbol: {symbol: "param('instrument_name', 'currency')"}
  cancel: {symbol: "param('instrument_name')", cancelled: {row_id: field('/result/order_id'), only: plain}}
  cancel_stop: {cancelled: {row_id: field('/result/order_id'), only: stops}}
  amount: {symbol: "param('currency', 'instrument_name')", qty: "param('amount', 'quantity')"}
  setting: {symbol: param('instrument_name'), leverage: param('leverage')}
params:
  # Some clients also send reduceOnly, which the broker does not know and ignores.
  order: >-
    instrument_name side type price quantity|notional client_oid exec_inst[] time_in_force spot_margin stp_scope stp_inst stp_id ref_price
    ref_price_type fee_instrument_name isolation_id leverage isolated_margin_amount broker_id reduceOnly trigger_price
  orders: contingency_type order_list[order]
  amend: order_id client_oid orig_client_oid new_price new_quantity
  trigger_order: +order attach_order_id attach_isolation_id
  trigger_amend: order_id client_oid new_price new_quantity new_ref_price
  close: instrument_name type price isolation_id
  leverage: account_id instrument_name leverage isolation_id stp_scope stp_inst stp_id
  withdrawal: currency amount address address_tag network_id client_wid
  transfer: from to currency amount
  stake: instrument_name quantity from_instrument_name to_instrument_name expected_rate from_quantity slippage_tolerance_bps
  isolated: isolation_id direction amount currency instrument_name
  otc: >-
    base_currency quote_currency base_currency_size|quote_currency_size direction quote_id client_oid side instrument_name quantity price
    settle_later isolation_id
  bot: bot_id bot_type
  none: ""
endpoints:
  - {methods: [POST], paths: [/exchange/v1/private/create-order, /v*/private/create-order], class: trade, effect: increases, value: market, attributes: "params{order}", params: "id method params{order}"}
  - {methods: [POST], paths: [/exchange/v1/private/create-order-list, /v*/private/create-order-list], class: trade, effect: increases, value: market, attributes: "params/order_list[order]", params: "id method params{orders}"}
  - {methods: [POST], paths: [/exchange/v1/private/amend-order, /v*/private/amend-order], class: trade, effect: increases, value: none, attributes: "params{amend}", params: "id method params{amend}"}
  # Orders with a trigger
  - {methods: [POST], paths: [/exchange/v1/private/advanced/create-order], class: trade, effect: increases, value: market, attributes: "params{order}", params: "id method params{trigger_order}"}
  - {methods: [POST], paths: [/exchange/v1/private/advanced/amend-order], class: trade, effect: increases, value: none, attributes: "params{trigger_amend}", params: "id method params{trigger_amend}"}
  - {methods: [POST], paths: [/exchange/v1/private/close-position, /v*/private/close-position], class: trade, effect: reduces, attributes: "params{close}", params: "id method params{close}"}
  - {methods: [POST], paths: [/exchange/v1/private/change-account-leverage, /exchange/v1/private/change-account-settings, /v*/private/change-account-leverage, /v*/private/change-account-settings], class: trade, effect: setting, scope: account, attributes: "params{setting}", params: "id method params{leverage}"}
  - {methods: [POST], paths: [/exchange/v1/private/change-isolated-margin-leverage, /v*/private/change-isolated-margin-leverage], class: trade, effect: setting, attributes: "params{setting}", params: "id method params{leverage}"}
  - {methods: [POST], paths: ["/v*/private/otc/request-quote", "/v*/private/otc/accept-quote", "/v*/private/otc/create-order", "/v*/private/convert-collateral"], class: trade, effect: increases, value: none, params: "id method params{otc}"}
  - {methods: [POST], paths: [/exchange/v1/private/bot/terminate-trading-bot, /exchange/v1/private/bot/pause-trading-bot], class: trade, effect: stops, scope: strategy, params: "id method params{bot}"}
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - methods: [POST]
    paths: [/exchange/v1/private/bot/create-trading-bot, /exchange/v1/private/bot/update-trading-bot, /exchange/v1/private/bot/resume-trading-bot]
    class: trade
    effect: increases
    value: none
    params: id method params{none}
  - {methods: [POST], paths: [/exchange/v1/private/fiat/fiat-create-withdraw], class: withdraw, params: "id method params{none}"}
  - {methods: [POST], paths: [/exchange/v1/private/cancel-order-list, /v*/private/cancel-order-list], class: cancel, attributes: "params/order_list[symbol]"}
  - {methods: [POST], paths: [/exchange/v1/private/cancel-order], class: cancel, attributes: "params{cancel}"}
  - {methods: [POST], paths: [/exchange/v1/private/cancel-all-orders, /exchange/v1/private/set-cancel-on-disconnect, /v*/private/cancel-order, /v*/private/cancel-all-orders, /v*/private/set-cancel-on-disconnect], class: cancel, attributes: "params{symbol}"}
  # Orders with a trigger, and groups of orders
  - {methods: [POST], paths: [/exchange/v1/private/advanced/cancel-all-orders], class: cancel, attributes: "params{symbol}"}
  - {methods: [POST], paths: [/exchange/v1/private/advanced/cancel-order], class: cancel, attributes: "params{cancel_stop}"}
  - methods: [POST]
    paths:
      - /exchange/v1/private/advanced/cancel-order-list
      - /exchange/v1/private/advanced/cancel-oco
      - /exchange/v1/private/advanced/cancel-oto
      - /exchange/v1/private/advanced/cancel-otoco
    class: cancel
  - {methods: [POST], paths: [/exchange/v1/private/create-withdrawal, /v*/private/create-withdrawal], class: withdraw, attributes: "params{amount}", params: "id method params{withdrawal}"}
  - {methods: [POST], paths: [/exchange/v1/private/create-isolated-margin-transfer], class: transfer, attributes: "params{amount}", params: "id method params{isolated}"}
  - {methods: [POST], paths: [/exchange/v1/private/create-subaccount-transfer, /v*/private/create-subaccount-transfer], class: transfer, attributes: "params{amount}", params: "id method params{transfer}"}
  - {methods: [POST], paths: [/exchange/v1/private/staking/stake, /exchange/v1/private/staking/unstake, /exchange/v1/private/staking/convert, /v*/private/staking/stake, /v*/private/staking/unstake], class: transfer, attributes: "params{amount}", params: "id method params{stake}"}
  - methods: [POST]
    paths:
      - /exchange/v1/private/get-*
      - /exchange/v1/private/user-balance
      - /exchange/v1/private/user-balance-history
      - /exchange/v1/private/fiat/fiat-deposit-info
      - /exchange/v1/private/fiat/fiat-deposit-history
      - /exchange/v1/private/fiat/fiat-withdraw-history
      - /exchange/v1/private/fiat/fiat-transaction-quota
      - /exchange/v1/private/fiat/fiat-transaction-limit
      - /exchange/v1/private/fiat/fiat-get-bank-accounts
      - /exchange/v1/private/staking/get-*
      - /exchange/v1/private/bot/get-*
      - /exchange/v1/private/advanced/get-open-orders
      - /exchange/v1/private/advanced/get-order-detail
      - /exchange/v1/private/advanced/get-order-history
      - /v*/private/get-*
      - /v*/private/user-balance
      - /v*/private/user-balance-history
      - /v*/private/otc/get-*
      - /v*/private/export/*
    class: read
    attributes: "params{symbol}"
account: # exchange-docs.crypto.com/exchange/v1/rest-ws, with "Response and Reason Codes"
  empty: "[]"
  selectors: id nonce api_key sig params
  ok: is('/code', '0')
  # 40801 is a timeout, and 50001 an internal error. After 43012, self-trade prevention, a part may have been filled.
  rejected: all(any(eq(status, '400'), eq(status, '401'), eq(status, '429')), has('/code'), not(is('/code', '0', '40801', '43012', '50001')))
  overloaded: >- # most refusals have the status 500
    is('/code', '206', '210', '211', '215', '219', '301', '302', '303', '304', '305', '306', '309', '310', '311', '312', '313', '320', '321', '406', '410',
    '411', '412', '415', '501', '43003', '43005', '140001')
  key_rejected: is('/code', '40101', '40103')
  key: # no request lists the key's rights
    request: &balance {method: POST, url: "https://api.crypto.com/exchange/v1/private/user-balance", body: '{"id":{now_ms},"method":"private/user-balance","params":{}}'}
  quotas: [{for: /private/, except: get-order-history, limit: 30, window: 1s, per_path: true}, {for: get-order-history, limit: 1, window: 1s, per_path: true}]
  test_orders:
    - markets: [all]
      <<: &place {method: POST, url: "https://api.crypto.com/exchange/v1/private/create-order"}
      body: >-
        {"id":{now_ms},"method":"private/create-order","params":{"instrument_name":"{symbol}","side":"BUY","spot_margin":"SPOT",
        "quantity":"{qty}","client_oid":"{client_id}","type":"LIMIT","price":"{price}","exec_inst":["POST_ONLY"]}}
      cancel: &cancel_one
        method: POST
        url: https://api.crypto.com/exchange/v1/private/cancel-order
        body: '{"id":{now_ms},"method":"private/cancel-order","params":{"order_id":"{id}"}}'
  closing:
    orders:
      - markets: [all]
        <<: *place
        body: >-
          {"id":{now_ms},"method":"private/create-order","params":{"instrument_name":"{symbol}","side":"SELL","spot_margin":"SPOT",
          "quantity":"{qty}","client_oid":"{client_id}","type":"MARKET"}}
      - markets: [all]
        <<: *place
        body: >-
          {"id":{now_ms},"method":"private/create-order","params":{"instrument_name":"{symbol}","side":"SELL","spot_margin":"SPOT",
          "quantity":"{qty}","client_oid":"{client_id}","type":"LIMIT","price":"{price}","time_in_force":"IMMEDIATE_OR_CANCEL"}}
    cancel: [{<<: *cancel_one, list: orders}]
    stops:
      - markets: [all]
        if: is('/order_type', 'STOP_LOSS', 'TAKE_PROFIT')
        <<: &place_stop {method: POST, url: "https://api.crypto.com/exchange/v1/private/advanced/create-order"}
        body: >-
          {"id":{now_ms},"method":"private/advanced/create-order","params":{"instrument_name":"{symbol}","side":"SELL","spot_margin":"SPOT",
          "quantity":"{qty}","client_oid":"{client_id}","type":"{field:/order_type}","ref_price":"{trigger}"}}
      - markets: [all]
        if: is('/order_type', 'STOP_LIMIT', 'TAKE_PROFIT_LIMIT')
        <<: *place_stop
        body: >-
          {"id":{now_ms},"method":"private/advanced/create-order","params":{"instrument_name":"{symbol}","side":"SELL","spot_margin":"SPOT",
          "quantity":"{qty}","client_oid":"{client_id}","type":"{field:/order_type}","ref_price":"{trigger}","price":"{price}"}}
      - markets: [all]
        if: is('/order_type', 'LIMIT')
        <<: *place
        body: >-
          {"id":{now_ms},"method":"private/create-order","params":{"instrument_name":"{symbol}","side":"SELL","spot_margin":"SPOT",
          "quantity":"{qty}","client_oid":"{client_id}","type":"LIMIT","price":"{price}"}}
    lots: # the request has no filter, and states no smallest value
      - markets: [all]
        request: {url: "https://api.crypto.com/exchange/v1/public/get-instruments", rows: /result/data}
        skip: not(eq(field('/symbol'), symbol))
        status: if(is('/tradable', 'false'), 'halted', '')
        step: field('/qty_tick_size')
        min_buy_value: if(starts_with(field('/quote_ccy'), 'USD'), '1', '')
        tick: field('/price_tick_size')
  orders:
    - name: stops # Crypto.com has moved the orders with a trigger to its advanced API
      read_first: true
      open:
        method: POST
        url: https://api.crypto.com/exchange/v1/private/advanced/get-open-orders
        body: '{"id":{now_ms},"method":"private/advanced/get-open-orders","params":{}}'
        rows: /result/data
        optional: true
      lookup:
        method: POST
        url: https://api.crypto.com/exchange/v1/private/advanced/get-order-detail
        body: '{"id":{now_ms},"method":"private/advanced/get-order-detail","params":{"order_id":"{id}"}}'
        row: /result
        not_found: is('/code', '212', '40401')
      recent: &ended_stops
        method: POST
        url: https://api.crypto.com/exchange/v1/private/advanced/get-order-history
        body: '{"id":{now_ms},"method":"private/advanced/get-order-history","params":{"instrument_name":"{symbol}","start_time":"{since_ms}","limit":100}}'
        rows: /result/data
        limit: 100
        next_page: {cursor: "last('/create_time_ns')", param: params/end_time}
      history: {<<: *ended_stops, body: '{"id":{now_ms},"method":"private/advanced/get-order-history","params":{"start_time":"{since_ms}","limit":100}}'}
      order: &order
        id: field('/order_id')
        client_id: field('/client_oid')
        symbol: field('/instrument_name')
        market: >-
          if(contains('/instrument_name', '-'), if(single(field('/instrument_name'), '^[^-]+-[^-]+$'), 'futures', 'warrants'),
          if(any(contains('/exec_inst', 'MARGIN'), is('/spot_margin', 'MARGIN')), 'margin', 'all'))
        side: field('/side')
        qty: field('/quantity')
        quote_qty: if(positive(number('/quantity')), '', field('/order_value'))
        price: if(contains('/order_type', 'LIMIT'), field('/limit_price'), '')
        trigger: if(contains('/order_type', 'STOP', 'TAKE_PROFIT'), field('/ref_price'), '')
        trigger_when: if(contains('/order_type', 'STOP'), if(is('/side', 'SELL'), 'falls', 'rises'), if(is('/side', 'SELL'), 'rises', 'falls'))
        reduce_only: all(contains('/instrument_name', '-'), contains('/exec_inst', 'REDUCE_ONLY'))
        created: field('/create_time')
        filled: field('/cumulative_quantity')
        cost: field('/cumulative_value')
        fee: if(starts_with(symbol, cat(field('/fee_instrument_name'), '_')), field('/cumulative_fee'), '')
        quote_fee: if(ends_with(symbol, cat('_', field('/fee_instrument_name'))), field('/cumulative_fee'), '')
        other_fee: >-
          if(any(starts_with(symbol, cat(field('/fee_instrument_name'), '_')), ends_with(symbol, cat('_', field('/fee_instrument_name')))), '',
          field('/cumulative_fee'))
        other_fee_asset: field('/fee_instrument_name')
        ended: is('/status', 'FILLED', 'CANCELED', 'REJECTED', 'EXPIRED')
      cancel: # the documents promise cancel-all-orders only for groups of orders
        method: POST
        url: https://api.crypto.com/exchange/v1/private/advanced/cancel-order
        body: '{"id":{now_ms},"method":"private/advanced/cancel-order","params":{"order_id":"{id}"}}'
    - name: orders
      open:
        method: POST
        url: https://api.crypto.com/exchange/v1/private/get-open-orders
        body: '{"id":{now_ms},"method":"private/get-open-orders","params":{}}'
        rows: /result/data
      lookup:
        method: POST
        url: https://api.crypto.com/exchange/v1/private/get-order-detail
        body: '{"id":{now_ms},"method":"private/get-order-detail","params":{"order_id":"{id}"}}'
        row: /result
        not_found: is('/code', '212', '40401')
      recent: &ended
        method: POST
        url: https://api.crypto.com/exchange/v1/private/get-order-history
        body: '{"id":{now_ms},"method":"private/get-order-history","params":{"instrument_name":"{symbol}","start_time":"{since_ms}","limit":100}}'
        rows: /result/data
        limit: 100
        next_page: {cursor: "last('/create_time_ns')", param: params/end_time}
      history: {<<: *ended, body: '{"id":{now_ms},"method":"private/get-order-history","params":{"start_time":"{since_ms}","limit":100}}'}
      order: *order
      cancel:
        method: POST
        url: https://api.crypto.com/exchange/v1/private/cancel-all-orders
        body: '{"id":{now_ms},"method":"private/cancel-all-orders","params":{"instrument_name":"{symbol}","type":"ALL"}}'
  not_covered: [trading bots]
  balances:
    - request: {<<: *balance, rows: /result/data/*/position_balances}
      asset: field('/instrument_name')
      amount: field('/quantity')
      available: minus(field('/quantity'), number('/reserved_qty'))
batches:
  - paths: [/exchange/v1/private/create-order-list, "/v*/private/create-order-list"]
    linked: not(is('contingency_type', 'LIST'))
    errors:
      /result: &order_error '{"index":0,"code":10002,"message":"{message}","client_oid":"{param:client_oid}"}'
      /result/result_list: *order_error
    number: index
refusals:
  - {when: rate-limit, status: 429, body: '{"id":-1,"method":"","code":42901,"message":"{message}"}'}
  - {when: clock, status: 400, body: '{"id":-1,"method":"","code":40102,"message":"{message}"}'}
  - {status: 401, body: '{"id":-1,"method":"","code":10002,"message":"{message}"}'}
test_fields: {cryptocom: {api_key: apiKey, secret: secret}}

notes:
  review_fills: all markets
