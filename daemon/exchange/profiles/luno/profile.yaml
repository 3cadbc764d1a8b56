# Luno. luno.com/en/developers/api (Authentication: HTTP basic authentication)
name: luno
title: Luno
order_id: [/order_id]
hosts: [api.luno.com]
controls: [no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: basic
    signature_covers: []
    contains_secret: true
    strip: ["header:Authorization"]
    place: [{at: "header:Authorization", value: "cat('Basic ', b64(join(':', cred('api_key'), cred('secret'))))"}]
attributes:
  order:
    symbol: param('pair')
    side: if(is('type', 'BID', 'BUY'), 'buy', if(is('type', 'ASK', 'SELL'), 'sell', param('type')))
    qty: param('volume')
    price: param('price')
    qty_in_coins: yes
    kind: "'spot'"
  # A market order buys for counter_volume, an amount of money, or sells base_volume, an amount of coins.
  market:
    symbol: param('pair')
    side: param('type')
    qty: if(is('type', 'SELL'), param('base_volume'), '')
    quote_qty: if(is('type', 'BUY'), param('counter_volume'), '')
    kind: "'spot'"
  symbol: {symbol: "param('pair', 'asset', 'currency')"}
  asset: {symbol: param('asset')}
  amount: {symbol: param('currency'), qty: param('amount')}
params:
  common: pair type base_account_id counter_account_id client_order_id timestamp ttl +other
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  other: reduceOnly postOnly timeInForce clientOrderId stopPrice triggerPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
  send: >-
    amount currency address description message external_id account_id has_destination_tag destination_tag has_memo memo is_drb is_forex_send
    beneficiary_name beneficiary_country beneficiary_date_of_birth beneficiary_wallet_ownership_status beneficiary_wallet_type
    beneficiary_institution_name beneficiary_is_legal_entity beneficiary_address network network_id
endpoints:
  - {methods: [POST], paths: [/api/1/postorder], class: trade, effect: increases, value: stated, attributes: order, params: +common volume price post_only stop_price stop_direction time_in_force}
  - {methods: [POST], paths: [/api/1/marketorder], class: trade, effect: increases, value: stated, attributes: market, params: +common base_volume|counter_volume}
  - {methods: [POST], paths: [/api/exchange/1/convert], class: trade, effect: increases, value: none, params: ""} # its parameters are not known, so Warder refuses requests that have some
  - {methods: [POST], paths: [/api/1/stoporder], class: cancel}
  - {methods: [DELETE], paths: ["/api/1/withdrawals/*"], class: cancel}
  - {methods: [POST], paths: [/api/1/send], class: withdraw, attributes: amount, params: +send}
  - {methods: [POST], paths: [/api/1/withdrawals], class: withdraw, attributes: amount, params: type amount beneficiary_id reference fast external_id}
  # These decide which bank accounts withdrawals can go to.
  - {methods: [POST], paths: [/api/1/beneficiaries], class: withdraw, params: account_type bank_account_number bank_name bank_recipient bank_country}
  - {methods: [DELETE], paths: ["/api/1/beneficiaries/*"], class: withdraw, params: ""}
  - {methods: [POST], paths: [/api/exchange/1/move], class: transfer, attributes: amount, params: amount credit_account_id debit_account_id client_move_id}
  - {methods: [POST], paths: [/api/1/funding_address], class: transfer, attributes: asset, params: asset name account_id network network_id}
  - {methods: [POST], paths: [/api/1/accounts], class: transfer, params: currency name}
  - {methods: [PUT], paths: ["/api/1/accounts/*/name"], class: transfer, params: name}
  - {methods: [POST], paths: [/api/1/oauth2/grant], class: token}
  - {methods: [POST], paths: [/api/1/address/validate], class: read}
  - {methods: [GET], paths: [/api/1/**, /api/exchange/1/**, /api/exchange/2/**, /api/exchange/3/**], class: read, attributes: symbol}
refusals: [{status: 403, body: '{"error":"{message}","error_code":"ErrInsufficientPerms"}'}]
redact: [access_token, refresh_token]
test_fields: {luno: {api_key: apiKey, secret: secret}}
