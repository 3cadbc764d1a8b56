# Upbit. docs.upbit.com/kr/reference/auth
# The signature is a JWT with a hash of the parameters. It contains no time: Upbit only asks for a new nonce in every request.
name: upbit
title: Upbit
quote_first: true
order_id: [/uuid]
hosts: [api.upbit.com, sg-api.upbit.com, id-api.upbit.com, th-api.upbit.com, api.upbit.co.id]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {spot: "{quote}-{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: jwt
    signature_covers: [] # not the method and path, and parameters can move between query and body
    strip: ["header:Authorization"]
    let:
      - {name: algorithm, is: "if(empty(opt(stripped('header:Authorization'))), 'HS256', json_of(b64urldec(part(part(stripped('header:Authorization'), ' ', '1'), '.', '0')), '/alg'))"}
      - {name: nonce, is: "if(empty(opt(stripped('header:Authorization'))), uuid, json_of(b64urldec(part(part(stripped('header:Authorization'), ' ', '1'), '.', '1')), '/nonce'))"}
      - {name: params, is: "if(empty(body), query_decoded, pctdec(json_form('')))"}
      - {name: query_hash, is: "if(empty(params), '', cat(',\"query_hash\":\"', hex(sha512(params)), '\",\"query_hash_alg\":\"SHA512\"'))"}
      - {name: token, is: "cat(b64url(cat('{\"alg\":\"', if(eq(algorithm, 'HS512'), 'HS512', 'HS256'), '\",\"typ\":\"JWT\"}')), '.', b64url(cat('{\"access_key\":', jsonstr(cred('api_key')), ',\"nonce\":', jsonstr(nonce), query_hash, '}')))"}
    sign: if(eq(algorithm, 'HS512'), hmac('sha512', cred('secret'), token), hmac('sha256', cred('secret'), token))
    place: [{at: "header:Authorization", value: "cat('Bearer ', token, '.', b64url(signature))"}]
attributes:
  # ord_type is limit, market (sells coins), price (buys for money) or best (buys for money or sells coins, at the best price).
  order:
    symbol: param('market')
    side: if(is('side', 'bid'), 'buy', if(is('side', 'ask'), 'sell', param('side')))
    qty: if(any(is('ord_type', 'limit', 'market'), all(is('ord_type', 'best'), is('side', 'ask'))), param('volume'), '')
    quote_qty: if(any(is('ord_type', 'price'), all(is('ord_type', 'best'), is('side', 'bid'))), param('price'), '')
    price: if(is('ord_type', 'limit'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # The new order has the market and side of the old one. new_volume can be remain_only, which is what remains of the old order.
  replace:
    qty: if(all(not(is('new_volume', 'remain_only')), any(is('new_ord_type', 'limit', 'market'), all(is('new_ord_type', 'best'), is('new_price', '')))), param('new_volume'), '')
    quote_qty: if(any(is('new_ord_type', 'price'), all(is('new_ord_type', 'best'), is('new_volume', ''))), param('new_price'), '')
    price: if(is('new_ord_type', 'limit'), param('new_price'), '')
    qty_in_coins: yes
    kind: "'spot'"
    amends: yes
  symbol: {symbol: "param('market', 'currency')"}
  amount: {symbol: param('currency'), qty: param('amount')}
  krw: {symbol: "'KRW'", qty: param('amount')}
params:
  # Upbit does not know the parameters in the last line of each set, and ignores them. Some clients send them nevertheless.
  order: >-
    market side volume price ord_type identifier time_in_force smp_type
    triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
  replace: >-
    prev_order_uuid prev_order_identifier new_ord_type new_volume new_price new_identifier new_time_in_force new_smp_type
    timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/v1/orders, /v1/orders/test], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v1/orders/cancel_and_new], class: trade, effect: increases, value: stated, attributes: replace, params: +replace}
  - {methods: [POST], paths: [/v1/withdraws/coin], class: withdraw, attributes: amount, params: currency net_type amount address secondary_address transaction_type}
  - {methods: [POST], paths: [/v1/withdraws/krw], class: withdraw, attributes: krw, params: amount two_factor_type}
  - {methods: [POST], paths: [/v1/deposits/krw], class: transfer, attributes: krw, params: amount two_factor_type}
  - {methods: [POST], paths: [/v1/deposits/generate_coin_address], class: transfer, attributes: symbol, params: currency net_type}
  # Pockets are parts of an account.
  - {methods: [POST], paths: [/v1/pockets/universal_transfers, /v1/pockets/transfers], class: transfer, attributes: amount, params: from to currency amount identifier}
  # Names the exchange that a deposit came from. Upbit then credits the deposit.
  - {methods: [POST], paths: [/v1/travel_rule/deposit/uuid, /v1/travel_rule/deposit/txid], class: transfer, attributes: symbol, params: vasp_uuid deposit_uuid txid currency net_type}
  - {methods: [DELETE], paths: [/v1/order, /v1/orders/open, /v1/orders/uuids, /v1/withdraws/coin], class: cancel}
  - {methods: [GET], paths: [/v1/api_keys, /v1/pockets/api_keys], class: keymgmt}
  - methods: [GET]
    paths:
      - /v1/accounts
      - /v1/order
      - /v1/orders
      - /v1/orders/*
      - /v1/withdraw
      - /v1/withdraws
      - /v1/withdraws/*
      - /v1/deposit
      - /v1/deposits
      - /v1/deposits/*
      - /v1/deposits/chance/coin
      - /v1/travel_rule/vasps
      - /v1/status/wallet
      - /v1/pockets
      - /v1/pockets/*
    class: read
    attributes: symbol
refusals: [{status: 400, body: '{"error":{"name":"out_of_scope","message":"{message}"}}'}]
test_fields: {upbit: {api_key: apiKey, secret: secret}}
