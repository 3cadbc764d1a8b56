# Bitfinex v2. docs.bitfinex.com/docs/rest-auth
# Each request of a key must have a higher nonce than the previous one. The caller supplies the nonce: the current time,
# in any unit.
name: bitfinex
title: Bitfinex
order_id: [/4/0/4/0/0, /4/0/4/0, /4/0/0] # batches first: there, /4/0/0 is a time
hosts: [api.bitfinex.com]
public_hosts: [api-pub.bitfinex.com]
spelling: {spot: "t{base}:{quote}", futures: "t{base}F0:{quote}F0", coins: {USDT: UST, USDC: UDC}} # short names have no colon, and match too
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  # The WebSocket login accepts a signature of any text that the client sends. Signatures of requests may therefore be valid there.
  - name: v2
    signature_covers: []
    strip: ["header:bfx-apikey", "header:bfx-signature"]
    nonce: header:bfx-nonce
    time: header('bfx-nonce')
    sign: hmac('sha384', cred('secret'), cat('/api', path, header('bfx-nonce'), body))
    place:
      - {at: "header:bfx-apikey", value: cred('api_key')}
      - {at: "header:bfx-signature", value: hex(signature)}
attributes:
  # The sign of the amount gives the side. For a stop-limit order, price_aux_limit is the limit and price is the trigger.
  # Flag 512 closes the whole position, and the amount has no effect. Flag 16384 adds a stop order, which fills at any price.
  # In a list of operations, an order may be a change of another order, and its price may be a trigger.
  order:
    symbol: param('symbol')
    side: side(param('amount'))
    qty: if(bit('flags', '512'), '', abs(param('amount')))
    price: "if(bit('flags', '16384'), '', if(is('type', '', 'LIMIT', 'EXCHANGE LIMIT', 'FOK', 'EXCHANGE FOK', 'IOC', 'EXCHANGE IOC'), param('price'), if(contains('type', 'STOP LIMIT'), param('price_aux_limit'), '')))"
    qty_in_coins: eq(path, '/v2/auth/w/order/submit')
    leverage: param('lev')
    # The other types trade on margin. A change of an order has an id and no type.
    borrows: not(any(contains('type', 'EXCHANGE'), all(is('type', ''), not(is('id', '')))))
    amends: not(is('id', ''))
    reduce_only: all(eq(path, '/v2/auth/w/order/submit'), bit('flags', '1024'), not(bit('flags', '16384')), is('type', 'LIMIT', 'MARKET', 'STOP', 'STOP LIMIT', 'TRAILING STOP', 'FOK', 'IOC'))
    at_market: all(eq(path, '/v2/auth/w/order/submit'), not(bit('flags', '16384')), is('type', 'MARKET', 'EXCHANGE MARKET', 'STOP', 'EXCHANGE STOP'))
  # Which of price and price_aux_limit is the limit depends on the type of the stored order, which the request does not state.
  update: {side: side(param('amount')), qty: abs(param('amount')), price: "if(is('price_aux_limit', ''), param('price'), '')", leverage: param('lev'), amends: yes}
  symbol: {symbol: param('symbol')}
  path: {symbol: "part(path, '/', '5')"}
  amount: {symbol: param('currency'), qty: param('amount')}
  position: {symbol: param('symbol'), kind: "if(contains('symbol', 'F0:'), 'futures', 'margin')"}
params:
  # Some clients also send trigger prices in parameters that the broker does not know and ignores.
  order: >-
    gid cid type symbol price amount lev price_trailing price_aux_limit price_oco_stop tif flags meta{meta}
    triggerPrice stopLossPrice takeProfitPrice
  update: id gid price amount|delta price_aux_limit price_trailing tif flags cid cid_date lev meta{meta}
  operation: +order +update all
  loan: id type
  meta: aff_code make_visible protect_selfmatch
endpoints:
  - {methods: [POST], paths: [/v2/auth/w/order/submit], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v2/auth/w/order/update], class: trade, effect: increases, value: none, attributes: update, params: +update}
  - {methods: [POST], paths: [/v2/auth/w/order/multi], class: trade, effect: increases, value: stated, attributes: "ops[order]", params: "ops[[operation]]"}
  - {methods: [POST], paths: [/v2/auth/w/deriv/collateral/set], class: trade, effect: setting, attributes: position, params: symbol collateral}
  - {methods: [POST], paths: [/v2/auth/w/position/update/funding/type], class: trade, effect: setting, attributes: position, params: id symbol amount type}
  - methods: [POST]
    paths: [/v2/auth/w/position/claim, /v2/auth/w/position/increase, /v2/auth/w/position/increase:]
    class: trade
    effect: increases
    value: none
    attributes: position
    params: id symbol amount type
  # A message when a price is reached
  - {methods: [POST], paths: [/v2/auth/w/alert/set], class: trade, effect: setting, attributes: symbol, params: type symbol price count}
  - {methods: [POST], paths: [/v2/auth/w/order/cancel, /v2/auth/w/order/cancel/multi, /v2/auth/w/funding/offer/cancel, /v2/auth/w/funding/offer/cancel/all, /v2/auth/w/alert/*/del], class: cancel}
  - {methods: [POST], paths: [/v2/auth/w/withdraw], class: withdraw, attributes: amount, params: wallet method amount address invoice payment_id fee_deduct note travel_rule_tos vasp_did vasp_name beneficiary_self}
  # With email_dst or user_id_dst, the money goes to another user.
  - {methods: [POST], paths: [/v2/auth/w/transfer], class: transfer, attributes: amount, params: from to currency currency_to amount, match_params: true}
  - {methods: [POST], paths: [/v2/auth/w/transfer], class: withdraw, attributes: amount, params: from to currency currency_to amount email_dst user_id_dst tfaToken}
  # Lends money to other users.
  - {methods: [POST], paths: [/v2/auth/w/funding/offer/submit, /v2/auth/w/funding/close, /v2/auth/w/funding/auto, /v2/auth/w/funding/keep], class: transfer, attributes: symbol, params: "id type symbol currency amount rate period flags status changes{loan}"}
  - {methods: [POST], paths: [/v2/auth/w/deposit/invoice], class: transfer, attributes: amount, params: wallet currency amount}
  # Between Bitfinex and a wallet elsewhere
  - {methods: [POST], paths: [/v2/auth/w/ext/wallets/withdrawals/request], class: withdraw, attributes: amount, params: provider wallet currency amount address}
  - {methods: [POST], paths: [/v2/auth/w/ext/wallets/deposits/request], class: transfer, attributes: amount, params: provider wallet currency amount address}
  # Settings of the account, and messages that other users can read
  - {methods: [POST], paths: [/v2/auth/w/settings/set, /v2/auth/w/settings/del, /v2/auth/w/pulse/add, /v2/auth/w/pulse/del], class: keymgmt}
  # This returns the address for deposits. With op_renew, Bitfinex makes another one; the old one stays valid.
  - {methods: [POST], paths: [/v2/auth/w/deposit/address], class: read}
  - {methods: [POST], paths: [/v2/auth/w/deriv/collateral/limits, /v2/auth/calc/order/avail], class: read, attributes: symbol}
  - {methods: [POST], paths: [/v2/auth/w/token], class: token}
  - {methods: [POST], paths: [/v2/auth/r/orders/hist, /v2/auth/r/trades/hist, /v2/auth/r/ledgers/hist, /v2/auth/r/movements/hist], class: read}
  - {methods: [POST], paths: [/v2/auth/r/orders/*, /v2/auth/r/orders/*/hist, /v2/auth/r/trades/*/hist, /v2/auth/r/ledgers/*/hist, /v2/auth/r/movements/*/hist], class: read, attributes: path}
  - {methods: [POST], paths: [/v2/auth/r/**], class: read}
# Bitfinex itself answers with status 500 and a list. Clients could take that for a fault of the server and try again.
refusals:
  - {when: clock, status: 400, body: '{"message":"10114","error":"{message}"}'}
  - {status: 400, body: '{"message":"10001","error":"{message}"}'} # 10001 means that the key has no permission
test_fields: {bitfinex: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
  signature_covers: anyone who has a signed request may be able to log in with it
