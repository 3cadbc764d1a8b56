# Bithumb. apidocs.bithumb.com/docs/인증-헤더-만들기 (API 2), apidocs.bithumb.com/v1.2.0/docs/인증-헤더-만들기 (API 1)
name: bithumb
title: Bithumb
quote_first: true
order_id: [/order_id, /uuid, /algo_order_id, /batch_orders_response/0/order_id]
hosts: [api.bithumb.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {spot: "{quote}-{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  # API 2 uses a JWT with a hash of the parameters.
  - name: jwt
    match: {paths: [/v1/**, /v2/**]}
    signature_covers: [] # not the method and path, and parameters can move between query and body
    strip: ["header:Authorization"]
    let:
      - {name: nonce, is: "if(empty(opt(stripped('header:Authorization'))), uuid, json_of(b64urldec(part(part(stripped('header:Authorization'), ' ', '1'), '.', '1')), '/nonce'))"}
      - {name: timestamp, is: "if(empty(opt(stripped('header:Authorization'))), ts, json_of(b64urldec(part(part(stripped('header:Authorization'), ' ', '1'), '.', '1')), '/timestamp'))"}
      - {name: params, is: "if(empty(body), query, js_escapes(json_form('')))"}
      - {name: query_hash, is: "if(empty(params), '', cat(',\"query_hash\":\"', hex(sha512(params)), '\",\"query_hash_alg\":\"SHA512\"'))"}
      - {name: token, is: "cat(b64url('{\"alg\":\"HS256\",\"typ\":\"JWT\"}'), '.', b64url(cat('{\"access_key\":', jsonstr(cred('api_key')), ',\"nonce\":', jsonstr(nonce), ',\"timestamp\":', plus_whole(timestamp, '0'), query_hash, '}')))"}
    time: timestamp
    sign: hmac('sha256', cred('secret'), token)
    place: [{at: "header:Authorization", value: "cat('Bearer ', token, '.', b64url(signature))"}]
  - name: v1
    signature_covers: [method, path, body]
    strip: ["header:Api-Key", "header:Api-Sign"]
    insert: [{at: "header:Api-Nonce", value: ts, if_absent: true}]
    require: ["eq(param('endpoint'), path)"]
    time: header('Api-Nonce')
    sign: hmac('sha512', cred('secret'), bcat(path, hexdec('00'), body, hexdec('00'), header('Api-Nonce')))
    place:
      - {at: "header:Api-Key", value: cred('api_key')}
      - {at: "header:Api-Sign", value: b64(hex(signature))}
attributes:
  # The type is limit, market (sells coins), price (buys for money) or best. What price means in a best order was not verified.
  order:
    symbol: param('market')
    side: if(is('side', 'bid'), 'buy', if(is('side', 'ask'), 'sell', param('side')))
    qty: if(any(is('order_type', 'limit', 'market'), is('ord_type', 'limit', 'market')), param('volume'), '')
    quote_qty: if(any(is('order_type', 'price'), is('ord_type', 'price')), param('price'), '')
    price: if(any(is('order_type', 'limit'), is('ord_type', 'limit')), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # A TWAP order trades at any price. It buys for money if it has a price, and otherwise trades a volume.
  twap:
    symbol: param('market')
    side: if(is('side', 'bid'), 'buy', if(is('side', 'ask'), 'sell', param('side')))
    qty: if(is('price', ''), param('volume'), '')
    kind: "'spot'"
  v1:
    symbol: cat(param('payment_currency'), '-', param('order_currency'))
    side: if(is('type', 'bid'), 'buy', if(is('type', 'ask'), 'sell', param('type')))
    qty: param('units')
    price: param('price')
    qty_in_coins: yes
    kind: "'spot'"
  v1_market_buy: {symbol: "cat(param('payment_currency'), '-', param('order_currency'))", side: "'buy'", qty: param('units'), kind: "'spot'"}
  v1_market_sell: {symbol: "cat(param('payment_currency'), '-', param('order_currency'))", side: "'sell'", qty: param('units'), kind: "'spot'"}
  v1_symbol: {symbol: "cat(param('payment_currency'), '-', param('order_currency'))"}
  symbol: {symbol: "param('market', 'currency')"}
  amount: {symbol: param('currency'), qty: "param('amount', 'units')"}
  krw: {symbol: "'KRW'", qty: "param('amount', 'price')"}
params:
  # Bithumb does not know the parameters in the last line, and ignores them. Some clients send them nevertheless.
  order: >-
    market side volume price order_type|ord_type time_in_force client_order_id stp_type
    createMarketBuyOrderRequiresPrice cost triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
  v1: endpoint order_currency payment_currency units price type
endpoints:
  - {methods: [POST], paths: [/v2/orders, /v1/orders], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v2/orders/batch], class: trade, effect: increases, value: stated, attributes: "batch_orders[order]", params: "batch_orders[order]"}
  - {methods: [POST], paths: [/v1/twap], class: trade, effect: increases, value: none, attributes: twap, params: market side volume price duration frequency}
  - {methods: [POST], paths: [/trade/place], class: trade, effect: increases, value: stated, attributes: v1, params: +v1}
  - {methods: [POST], paths: [/trade/stop_limit], class: trade, effect: increases, value: stated, attributes: v1, params: +v1 watch_price}
  - {methods: [POST], paths: [/trade/market_buy], class: trade, effect: increases, value: none, attributes: v1_market_buy, params: endpoint order_currency payment_currency units}
  - {methods: [POST], paths: [/trade/market_sell], class: trade, effect: increases, value: none, attributes: v1_market_sell, params: endpoint order_currency payment_currency units}
  - methods: [POST]
    paths: [/v1/withdraws/coin]
    class: withdraw
    attributes: amount
    params: >-
      currency net_type amount address secondary_address exchange_name receiver_type receiver_ko_name receiver_en_name receiver_corp_ko_name
      receiver_corp_en_name
  - {methods: [POST], paths: [/v1/withdraws/krw], class: withdraw, attributes: krw, params: amount two_factor_type}
  - methods: [POST]
    paths: [/trade/btc_withdrawal]
    class: withdraw
    attributes: amount
    params: >-
      endpoint units address destination currency net_type exchange_name cust_type_cd ko_name en_name corp_ko_name corp_en_name
  - {methods: [POST], paths: [/trade/krw_withdrawal], class: withdraw, attributes: krw, params: endpoint bank account price}
  - {methods: [POST], paths: [/v1/deposits/krw], class: transfer, attributes: krw, params: amount two_factor_type}
  - {methods: [POST], paths: [/v1/deposits/generate_coin_address], class: transfer, attributes: symbol, params: currency net_type}
  - {methods: [POST], paths: [/trade/krw_deposit], class: transfer, params: endpoint}
  - {methods: [DELETE], paths: [/v2/order, /v1/order, /v1/withdraws/coin], class: cancel}
  - {methods: [DELETE], paths: [/v1/twap], class: cancel, scope: strategy}
  - {methods: [POST], paths: [/v2/orders/cancel], class: cancel}
  - {methods: [POST], paths: [/trade/cancel], class: cancel, attributes: v1_symbol}
  - {methods: [GET], paths: [/v1/api_keys], class: keymgmt}
  - {methods: [POST], paths: [/v2/orders/search], class: read, attributes: symbol}
  - {methods: [POST], paths: [/info/account, /info/balance, /info/wallet_address, /info/ticker, /info/orders, /info/user_transactions, /info/order_detail], class: read, attributes: v1_symbol}
  - methods: [GET]
    paths:
      - /v1/accounts
      - /v1/order
      - /v1/orders
      - /v1/orders/chance
      - /v2/orders/pending
      - /v2/orders/history
      - /v1/twap
      - /v1/withdraw
      - /v1/withdraws
      - /v1/withdraws/*
      - /v1/deposit
      - /v1/deposits
      - /v1/deposits/*
      - /v1/status/wallet
    class: read
    attributes: symbol
batches:
  - paths: [/v2/orders/batch]
    errors: {/batch_orders_response: '{"client_order_id":"{param:client_order_id}","name":"Method Not Allowed.(Access)","message":"{message}"}'}
refusals:
  - {status: 400, body: '{"error":{"name":"Method Not Allowed.(Access)","message":"{message}"}}', paths: [/v1/**, /v2/**]}
  - {status: 200, body: '{"status":"5600","message":"{message}"}'}
test_fields: {bithumb: {api_key: apiKey, secret: secret}}

notes:
  signature_covers: but method, path and body under `/info` and `/trade`
  signed_for_bots: read, cancel under `/info` and `/trade`
