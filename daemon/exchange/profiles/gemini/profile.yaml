# Gemini. developer.gemini.com/authentication/api-key
# Gemini reads the parameters from the header X-GEMINI-PAYLOAD. Each request of a key must have a higher nonce than the previous one. The
# caller supplies the nonce: the current time, in any unit.
name: gemini
title: Gemini
order_id: [/order_id]
hosts: [api.gemini.com, api.sandbox.gemini.com]
public_hosts: [docs.gemini.com, exchange.gemini.com]
spelling: {futures: "{base}{quote}PERP"}
secret_fields: {api_key: utf8, secret: utf8}
lease_key: account-{lease} # ccxt signs only with the key of an account
clock: {unit: any, window: 60s}
untyped_body: json
payload_header: X-GEMINI-PAYLOAD
schemes:
  - name: payload
    # The documentation does not say that only the documented method is accepted.
    signature_covers: [path, body]
    match: {content: [json]}
    strip: ["header:X-GEMINI-APIKEY", "header:X-GEMINI-PAYLOAD", "header:X-GEMINI-SIGNATURE"]
    insert:
      - {at: "json:/request", value: path, if_absent: true}
      - {at: "json:/nonce", value: ts, if_absent: true}
    # Gemini refuses a request if the path in the payload is not the path of the URL (EndpointMismatch).
    require: ["eq(json('/request'), path)"]
    nonce: json:/nonce
    time: json('/nonce')
    let: [{name: payload, is: b64(body)}]
    sign: hmac('sha384', cred('secret'), payload)
    place:
      - {at: "header:X-GEMINI-APIKEY", value: cred('api_key')}
      - {at: "header:X-GEMINI-PAYLOAD", value: payload}
      - {at: "header:X-GEMINI-SIGNATURE", value: hex(signature)}
attributes:
  # All orders are limit orders; price is the limit, and stop_price the trigger.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('amount')
    price: if(is('type', 'exchange limit', 'exchange stop limit'), param('price'), '')
    qty_in_coins: yes
    borrows: on('margin_order')
  wrap: {symbol: "part(path, '/', '3')", side: param('side'), qty: param('amount')}
  clearing: {symbol: param('symbol'), qty: param('amount')}
  instant: {symbol: param('symbol'), side: param('side')} # not verified in which currency the quantity is
  contracts: {symbol: param('symbol'), side: param('side'), qty: param('quantity'), price: param('price')}
  symbol: {symbol: param('symbol')}
  path: {symbol: "part(path, '/', '3')"}
  amount: {symbol: "part(path, '/', '3')", qty: param('amount')}
  transfer: {symbol: "part(path, '/', '4')", qty: param('amount')}
  stake: {symbol: param('currency'), qty: param('amount')}
  ticker: {symbol: "part(path, '/', '4')", qty: param('amount')}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    client_order_id symbol amount price side type options[] stop_price account margin_order
    reduceOnly postOnly timeInForce triggerPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
  contracts: symbol orderType side quantity price outcome timeInForce clientOrderId account
  clearing: counterparty_id source_counterparty_id target_counterparty_id expires_in_hrs symbol amount price side account
  withdrawal: address amount account client_transfer_id memo network
endpoints:
  - {methods: [POST], paths: [/v1/order/new], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: ["/v1/wrap/*"], class: trade, effect: increases, value: none, attributes: wrap, params: amount side client_order_id account}
  # A cleared trade has any price and a chosen counterparty, so it can give coins away.
  - {methods: [POST], paths: [/v1/clearing/new, /v1/clearing/broker/new], class: withdraw, attributes: clearing, params: +clearing}
  - {methods: [POST], paths: [/v1/clearing/confirm], class: withdraw, attributes: clearing, params: clearing_id symbol amount price side account}
  - {methods: [POST], paths: [/v1/instant/execute], class: trade, effect: increases, value: none, attributes: instant, params: symbol side quantity price fee quoteId account}
  - {methods: [POST], paths: [/v1/prediction-markets/order], class: trade, effect: increases, value: none, attributes: contracts, params: +contracts}
  - {methods: [POST], paths: [/v1/prediction-markets/order/batch], class: trade, effect: increases, value: none, attributes: "orders[contracts]", params: "account orders[contracts]"}
  - {methods: [POST], paths: [/v1/prediction-markets/terms/accept], class: trade, effect: setting, scope: account, params: account}
  - {methods: [POST], paths: [/v1/order/cancel, /v1/order/cancel/session, /v1/order/cancel/all, /v1/clearing/cancel, /v1/prediction-markets/order/cancel, /v1/prediction-markets/order/batch/cancel], class: cancel}
  - {methods: [POST], paths: ["/v1/withdraw/*/feeEstimate", "/v2/withdraw/*/*/feeEstimate"], class: read, attributes: path}
  - {methods: [POST], paths: ["/v1/withdraw/*"], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: ["/v2/withdraw/*/*"], class: withdraw, attributes: ticker, params: +withdrawal}
  - {methods: [POST], paths: [/v1/payments/sen/withdraw], class: withdraw, params: amount bank_id account}
  # These decide which addresses and bank accounts withdrawals can go to.
  - {methods: [POST], paths: ["/v1/approvedAddresses/*/request", "/v1/approvedAddresses/*/remove"], class: withdraw, params: address label account memo}
  - {methods: [POST], paths: [/v1/payments/addbank, /v1/payments/addbank/cad], class: withdraw, params: accountnumber routing type name institution swiftcode branchnumber institutionnumber account}
  - {methods: [POST], paths: ["/v1/account/transfer/*"], class: transfer, attributes: transfer, params: sourceAccount targetAccount amount clientTransferId withdrawalId}
  - {methods: [POST], paths: [/v1/staking/stake, /v1/staking/unstake], class: transfer, attributes: stake, params: currency amount providerId account}
  - {methods: [POST], paths: ["/v1/deposit/*/newAddress"], class: transfer, attributes: path, params: label legacy account network}
  - {methods: [POST], paths: [/v1/account/create, /v1/account/rename, /v1/oauth/revokeByToken], class: keymgmt}
  - methods: [POST]
    paths:
      - /v1/order/status
      - /v1/orders
      - /v1/orders/history
      - /v1/mytrades
      - /v1/notionalvolume
      - /v1/tradevolume
      - /v1/balances
      - /v1/balances/staking
      - /v1/balances/earn
      - /v1/transfers
      - /v2/transfers
      - /v1/transactions
      - /v1/custodyaccountfees
      - /v1/payments/methods
      - /v1/staking/rewards
      - /v1/staking/history
      - /v1/earn/interest
      - /v1/earn/history
      - /v1/approvedAddresses/account/*
      - /v1/account
      - /v1/account/list
      - /v1/heartbeat
      - /v1/roles
      - /v1/clearing/status
      - /v1/clearing/list
      - /v1/clearing/broker/list
      - /v1/clearing/trades
      - /v1/instant/quote
      - /v1/margin
      - /v1/margin/account
      - /v1/margin/rates
      - /v1/margin/order/preview
      - /v1/positions
      - /v1/perpetuals/fundingPayment
      - /v1/perpetuals/fundingpaymentreport/records.json
      - /v1/prediction-markets/orders/active
      - /v1/prediction-markets/orders/history
      - /v1/prediction-markets/positions
      - /v1/prediction-markets/positions/settled
      - /v1/prediction-markets/metrics/volume
      - /v1/prediction-markets/maker-rebate/payouts
    class: read
    attributes: symbol
  - {methods: [POST], paths: ["/v1/addresses/*", "/v1/notionalbalances/*"], class: read}
  - {methods: [GET], paths: [/v1/perpetuals/**, /v1/prediction-markets/**, /v2/network/*, /v2/networks/*/assets], class: read, attributes: symbol}
  - {methods: [GET], paths: ["/v2/fxrate/*/*"], class: read}
refusals:
  - {when: clock, status: 400, body: '{"result":"error","reason":"InvalidNonce","message":"{message}"}'}
  - {status: 403, body: '{"result":"error","reason":"Forbidden","message":"{message}"}'}
test_fields: {gemini: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
