# WhiteBIT v4. docs.whitebit.com/private/http-auth
name: whitebit
title: WhiteBIT
order_id: [/orderId]
hosts: [whitebit.com]
spelling: {futures: "{base}_PERP"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: payload
    signature_covers: [method, body]
    match: {methods: [POST], content: [json]}
    strip: ["header:X-TXC-APIKEY", "header:X-TXC-PAYLOAD", "header:X-TXC-SIGNATURE"]
    insert:
      - {at: "json:/request", value: path, if_absent: true}
      - {at: "json:/nonce", value: ts, if_absent: true}
    # The broker acts on the path in the body. It must be the path of the URL, which determines the class.
    require: ["eq(json('/request'), path)"]
    time: json('/nonce')
    let: [{name: payload, is: b64(body)}]
    sign: hmac('sha512', cred('secret'), payload)
    place:
      - {at: "header:X-TXC-APIKEY", value: cred('api_key')}
      - {at: "header:X-TXC-PAYLOAD", value: payload}
      - {at: "header:X-TXC-SIGNATURE", value: hex(signature)}
attributes:
  order:
    symbol: param('market')
    side: param('side')
    qty: param('amount')
    price: if(is('bboRole', ''), param('price'), '')
    qty_in_coins: yes
    borrows: eq(opt(part(path, '/', '4')), 'collateral')
  # The amount of a spot market order is in quote currency when it buys. Stock and collateral orders are always in coins.
  market: {symbol: param('market'), side: param('side'), qty: param('amount'), qty_in_quote: "not(is('side', 'sell'))"}
  modify: {symbol: param('market'), qty: param('amount'), quote_qty: param('total'), price: param('price'), amends: yes}
  pair: {symbol: param('market'), side: param('side'), qty: param('amount'), borrows: "eq(opt(part(path, '/', '4')), 'collateral')"}
  symbol: {symbol: "param('market', 'ticker')"}
  amount: {symbol: param('ticker'), qty: param('amount')}
  setting: {leverage: param('leverage'), kind: "if(ends_with(path, '/hedge-mode/update'), 'futures', '')"}
  position: {symbol: param('market'), kind: "if(ends_with(opt(param('market')), '_PERP'), 'futures', 'margin')"}
params:
  # Some clients also send trigger prices and the time in force in parameters that the broker does not know and ignores.
  order: >-
    nonceWindow market side amount price activation_price clientOrderId postOnly ioc bboRole stp rpi positionSide reduceOnly stopLoss
    takeProfit stopLossPrice takeProfitPrice timeInForce
  withdrawal: >-
    nonceWindow ticker amount address uniqueId memo provider network partialEnable paymentDescription beneficiary{beneficiary}
    travelRule{travel_rule}
  beneficiary: firstName lastName tin phone email
  travel_rule: type vasp name address
  sub_account: nonceWindow id direction amount ticker
  deposit: nonceWindow ticker provider amount uniqueId customer{customer} successLink failureLink returnLink
  customer: firstName lastName email address{address}
  address: zipCode city countryCode addressLine1 addressLine2
endpoints:
  - {methods: [POST], paths: [/api/v4/order/new, /api/v4/order/stop_limit, /api/v4/order/collateral/limit, /api/v4/order/collateral/stop-limit, /api/v1/order/new], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v4/order/stock_market, /api/v4/order/collateral/market, /api/v4/order/collateral/trigger-market], class: trade, effect: increases, value: none, attributes: pair, params: +order}
  - {methods: [POST], paths: [/api/v4/order/market, /api/v4/order/stop_market], class: trade, effect: increases, value: stated, attributes: market, params: +order}
  - {methods: [POST], paths: [/api/v4/order/collateral/oco], class: trade, effect: increases, value: none, attributes: pair, params: +order stop_limit_price}
  - {methods: [POST], paths: [/api/v4/order/bulk, /api/v4/order/collateral/bulk], class: trade, effect: increases, value: stated, attributes: "orders[order]", params: "nonceWindow stopOnFail orders[order]"}
  - {methods: [POST], paths: [/api/v4/order/modify], class: trade, effect: increases, value: stated, attributes: modify, params: nonceWindow market orderId clientOrderId amount|total price activation_price}
  - {methods: [POST], paths: [/api/v4/collateral-account/position/close], class: trade, effect: reduces, attributes: position, params: nonceWindow market positionId positionSide}
  - {methods: [POST], paths: [/api/v4/convert/confirm], class: trade, effect: increases, value: none, params: nonceWindow quoteId}
  - {methods: [POST], paths: [/api/v4/collateral-account/leverage], class: trade, effect: setting, scope: account, attributes: setting, params: nonceWindow leverage hedgeMode}
  - {methods: [POST], paths: [/api/v4/collateral-account/hedge-mode/update], class: trade, effect: setting, attributes: setting, params: nonceWindow leverage hedgeMode}
  - {methods: [POST], paths: [/api/v4/order/cancel, /api/v4/order/cancel/all, /api/v4/order/kill-switch, /api/v4/order/conditional-cancel, /api/v4/order/oco-cancel, /api/v4/order/oto-cancel, /api/v1/order/cancel], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/api/v4/order/cancel/bulk], class: cancel}
  - {methods: [POST], paths: [/api/v4/main-account/withdraw, /api/v4/main-account/withdraw-pay], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/api/v4/main-account/codes], class: withdraw, attributes: amount, params: nonceWindow ticker amount passphrase description}
  - {methods: [POST], paths: [/api/v4/main-account/transfer], class: transfer, attributes: amount, params: nonceWindow ticker amount from to method}
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/api/v4/main-account/express-withdraw/token, /api/v4/mining/payout-destination/edit], class: withdraw, params: ""}
  - methods: [POST]
    paths:
      - /api/v4/main-account/smart/investment
      - /api/v4/main-account/smart/investment/close
      - /api/v4/main-account/smart-flex/investments/invest
      - /api/v4/main-account/smart-flex/investments/withdraw
      - /api/v4/main-account/smart-flex/investments/close
      - /api/v4/main-account/smart-flex/investments/auto-invest
      - /api/v4/travel-rule/deposit/verification
    class: transfer
    params: ""
  - {methods: [POST], paths: [/api/v4/main-account/codes/apply], class: transfer, params: nonceWindow code passphrase}
  - {methods: [POST], paths: [/api/v4/main-account/fiat-deposit-url], class: transfer, attributes: amount, params: +deposit}
  - {methods: [POST], paths: [/api/v4/sub-account/transfer], class: transfer, attributes: amount, params: +sub_account}
  - methods: [POST]
    paths:
      - /api/v4/sub-account/create
      - /api/v4/sub-account/delete
      - /api/v4/sub-account/edit
      - /api/v4/sub-account/block
      - /api/v4/sub-account/unblock
      - /api/v4/sub-account/api-key/**
      - /api/v4/mining/watcher-links/create
      - /api/v4/mining/accounts/create
    class: keymgmt
  - {methods: [POST], paths: [/api/v4/main-account/create-new-address], class: transfer, attributes: symbol, params: nonceWindow ticker network type}
  - {methods: [POST], paths: [/api/v4/profile/websocket_token, /api/v4/jwt], class: token}
  - {methods: [POST], paths: [/api/v4/trade-account/**, /api/v4/main-account/balance, /api/v4/main-account/history, /api/v4/main-account/address, /api/v4/main-account/fee, /api/v4/orders, /api/v4/orders/conditional, /api/v4/orders/oco, /api/v4/collateral-account/positions, /api/v4/collateral-account/positions/open, /api/v4/collateral-account/positions/history, /api/v4/collateral-account/funding-history, /api/v4/collateral-account/balance, /api/v4/collateral-account/balance-summary, /api/v4/collateral-account/summary, /api/v4/convert/estimate, /api/v4/sub-account/list, /api/v4/convert/history, /api/v4/market/fee, /api/v1/account/executed_history, /api/v1/account/executed_history/all, /api/v1/account/balance, /api/v1/account/order, /api/v1/account/order_history, /api/v1/orders, /api/v4/collateral-account/positions/closed-pnl, /api/v4/main-account/codes/my, /api/v4/main-account/codes/history, /api/v4/main-account/smart/plans, /api/v4/main-account/smart/investments, /api/v4/main-account/smart/interest-payment-history, /api/v4/main-account/smart-flex/plans, /api/v4/main-account/smart-flex/investments, /api/v4/main-account/smart-flex/investments/history, /api/v4/main-account/smart-flex/investments/payment-history, /api/v4/order/kill-switch/status, /api/v4/oco-orders, /api/v4/conditional-orders, /api/v4/sub-account/balances, /api/v4/sub-account/transfer/history, /api/v4/mining/rewards, /api/v4/mining/hashrate, /api/v4/mining/payout-destination, /api/v4/mining/miners/info, /api/v4/mining/workers/names, /api/v4/mining/workers/hashrate, /api/v4/mining/watcher-links/list, /api/v4/mining/accounts, /api/v4/market/fee/single, /api/v4/travel-rule/vasps], class: read, attributes: symbol}
batches:
  - paths: [/api/v4/order/bulk, /api/v4/order/collateral/bulk]
    errors: {"": '{"result":null,"error":{"code":2,"message":"{message}","errors":{}}}'}
    linked: on('stopOnFail')
refusals: [{status: 403, body: '{"code":2,"message":"This action is unauthorized. {message}"}'}]
redact: [websocket_token, token, apiSecret, secretKey]
test_fields: {whitebit: {api_key: apiKey, secret: secret}}
