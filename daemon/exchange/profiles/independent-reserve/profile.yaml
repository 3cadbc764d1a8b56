# Independent Reserve. www.independentreserve.com/features/api (Authentication)
# Each request of a key must have a higher nonce than the previous one. The caller supplies the nonce: the current time, in any unit.
name: independent-reserve
title: Independent Reserve
order_id: [/OrderGuid]
hosts: [api.independentreserve.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {spot: "{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: comma
    signature_covers: [method, host, path, body]
    match: {methods: [POST], content: [json]}
    strip: ["json:/signature"]
    insert: [{at: "json:/apiKey", value: cred('api_key')}, {at: "json:/nonce", value: ts, if_absent: true}]
    nonce: json:/nonce
    time: json('/nonce')
    let:
      - {name: head, is: "cat(origin, path, ',apiKey=', json('/apiKey'), ',nonce=', json('/nonce'))"}
      - {name: more, is: "json_pairs(',', 'apiKey', 'nonce', 'signature')"}
    sign: hmac('sha256', cred('secret'), if(empty(more), head, join(',', head, more)))
    place: [{at: "json:/signature", value: upper(hex(signature))}]
attributes:
  # The symbol is the cryptocurrency. It does not name the currency in which the order is paid, but that is always a fiat currency.
  order:
    symbol: param('primaryCurrencyCode')
    side: if(contains('orderType', 'Bid'), 'buy', if(contains('orderType', 'Offer'), 'sell', param('orderType')))
    qty: param('volume')
    qty_in_quote: not(is('volumeCurrencyType', '', 'Primary'))
    price: if(eq(path, '/Private/PlaceLimitOrder'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  symbol: {symbol: param('primaryCurrencyCode')}
  amount: {symbol: "param('primaryCurrencyCode', 'secondaryCurrencyCode')", qty: "param('amount', 'withdrawalAmount')"}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    primaryCurrencyCode secondaryCurrencyCode orderType volume price clientId timeInForce volumeCurrencyType allowedSlippagePercent
    reduceOnly postOnly clientOrderId stopPrice triggerPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
  crypto: primaryCurrencyCode amount withdrawalAddress comment destinationTag networkName clientId
  fiat: secondaryCurrencyCode withdrawalAmount withdrawalBankAccountName fiatBankAccountGuid useNpp comment clientId
endpoints:
  - {methods: [POST], paths: [/Private/PlaceLimitOrder, /Private/PlaceMarketOrder], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/Private/CancelOrder, /Private/CancelOrders], class: cancel}
  - {methods: [POST], paths: [/Private/WithdrawDigitalCurrency, /Private/WithdrawCrypto], class: withdraw, attributes: amount, params: +crypto}
  - {methods: [POST], paths: [/Private/RequestFiatWithdrawal, /Private/WithdrawFiatCurrency], class: withdraw, attributes: amount, params: +fiat}
  - {methods: [POST], paths: ["/Private/Get*", /Private/SynchDigitalCurrencyDepositAddressWithBlockchain], class: read, attributes: symbol}
refusals: [{status: 422, body: '{"Message":"{message}"}'}] # the broker answers 400, after which ccxt sends the request again
test_fields: {independentreserve: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
