# BigONE. open.bigone.com/docs/guides/authentication
# The signature is a JWT with the key and the time. It does not contain the request.
name: bigone
title: BigONE
order_id: [/data/id]
hosts: [big.one, api.big.one, bigone.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ns, window: 30s}
schemes:
  - name: jwt
    signature_covers: []
    strip: ["header:Authorization"]
    let:
      - {name: nonce, is: "if(empty(opt(stripped('header:Authorization'))), ts, json_of(b64urldec(part(part(stripped('header:Authorization'), ' ', '1'), '.', '1')), '/nonce'))"}
      - {name: token, is: "cat(b64url('{\"alg\":\"HS256\",\"typ\":\"JWT\"}'), '.', b64url(cat('{\"type\":\"OpenAPIV2\",\"sub\":', jsonstr(cred('api_key')), ',\"nonce\":', jsonstr(nonce), '}')))"}
    time: nonce
    sign: hmac('sha256', cred('secret'), token)
    place: [{at: "header:Authorization", value: "cat('Bearer ', token, '.', b64url(signature))"}]
attributes:
  # A market order buys for money, and sells coins. ccxt and BigONE's guide disagree on the former; the requests in vectors.json follow ccxt.
  spot:
    symbol: param('asset_pair_name')
    side: if(is('side', 'BID'), 'buy', if(is('side', 'ASK'), 'sell', param('side')))
    qty: if(is('type', 'LIMIT', 'STOP_LIMIT', 'MARKET', 'STOP_MARKET'), param('amount'), '')
    price: if(is('type', 'LIMIT', 'STOP_LIMIT'), param('price'), '')
    qty_in_quote: all(is('type', 'MARKET', 'STOP_MARKET'), not(is('side', 'ASK')))
    qty_in_coins: yes
    kind: "'spot'"
  # The size counts contracts.
  contract:
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    price: if(is('type', 'LIMIT', 'IOC', 'FOK', 'POST_ONLY'), param('price'), '')
    reduce_only: eq(opt(param('reduceOnly')), 'true')
    kind: "'futures'"
    at_market: is('type', 'MARKET')
  symbol: {symbol: "param('asset_pair_name', 'asset_symbol', 'symbol')"}
  in_path: {symbol: "part(path, '/', '5')"}
  amount: {symbol: param('symbol'), qty: param('amount')}
  margin:
    symbol: part(path, '/', '5')
    kind: "'futures'"
    leverage: param('leverage')
    margin_mode: if(is('isCross', ''), '', if(on('isCross'), 'cross', 'isolated'))
params:
  # BigONE does not know the parameters in the last line. Some clients send them nevertheless.
  spot: >-
    asset_pair_name side amount price type operator immediate_or_cancel post_only stop_price client_order_id
    stopLossPrice takeProfitPrice reduceOnly
  contract: symbol size type side price reduceOnly conditional{condition}
  condition: type price priceType
endpoints:
  - {methods: [POST], paths: [/api/v3/viewer/orders], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/api/contract/v2/orders], class: trade, effect: increases, value: none, attributes: contract, params: +contract}
  - {methods: [POST], paths: [/api/contract/v2/orders/batch], class: trade, effect: increases, value: none, attributes: "[contract]", params: "[contract]"}
  - {methods: [PUT], paths: [/api/contract/v2/positions/*/margin], class: trade, effect: setting, attributes: margin, params: margin leverage isCross}
  - {methods: [PUT], paths: [/api/contract/v2/positions/*/risk-limit], class: trade, effect: setting, attributes: margin, params: notional}
  - {methods: [POST], paths: [/api/v3/viewer/withdrawals], class: withdraw, attributes: amount, params: symbol target_address amount memo gateway_name guid}
  # Moves money between the accounts of a user, or to and from a sub-account.
  - {methods: [POST], paths: [/api/v3/viewer/transfer], class: transfer, attributes: amount, params: symbol amount from to guid type sub_account}
  - {methods: [POST], paths: [/api/v3/viewer/orders/*/cancel, /api/v3/viewer/orders/cancel], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/api/v3/viewer/order/cancel], class: cancel}
  - {methods: [DELETE], paths: [/api/contract/v2/orders/*], class: cancel, attributes: symbol}
  - {methods: [GET], paths: [/api/v3/viewer/assets/*/address], class: read, attributes: in_path}
  - methods: [GET]
    paths:
      - /api/v3/viewer/accounts
      - /api/v3/viewer/fund/accounts
      - /api/v3/viewer/orders
      - /api/v3/viewer/orders/*
      - /api/v3/viewer/trades
      - /api/v3/viewer/transfer
      - /api/v3/viewer/withdrawals
      - /api/v3/viewer/deposits
      - /api/contract/v2/accounts
      - /api/contract/v2/orders
      - /api/contract/v2/orders/*
      - /api/contract/v2/orders/opening/count
      - /api/contract/v2/trades
      - /api/contract/v2/trades/count
    class: read
    attributes: symbol
  - {methods: [GET], paths: [/api/v3/viewer/order, /api/v3/viewer/trading_fees], class: read}
  - {methods: [GET], paths: [/api/v3/viewer/accounts/*], class: read, attributes: in_path}
batches: # no error of a single order is published, so it has the form of other errors
  - paths: [/api/contract/v2/orders/batch]
    errors: {"": '{"code":10403,"message":"{message}"}'}
refusals: [{status: 200, body: '{"code":10403,"message":"{message}"}'}]
test_fields: {bigone: {api_key: apiKey, secret: secret}}
