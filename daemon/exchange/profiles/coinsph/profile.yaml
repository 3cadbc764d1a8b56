# Coins.ph. coins-docs.github.io/rest-api
name: coinsph
title: Coins.ph
order_id: [/orderId]
hosts: [api.pro.coins.ph]
controls: [no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v1
    signature_covers: []
    strip: ["header:X-COINS-APIKEY", "param:signature"]
    insert: [{at: "param:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), cat(query, body))
    place:
      - {at: "header:X-COINS-APIKEY", value: cred('api_key')}
      - {at: "param:signature", value: hex(signature)}
attributes:
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('quoteOrderQty')
    price: if(is('type', 'LIMIT', 'LIMIT_MAKER', 'STOP_LOSS_LIMIT', 'TAKE_PROFIT_LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  symbol: {symbol: "param('symbol', 'coin')"}
  amount: {symbol: "param('coin', 'asset', 'currency', 'account')", qty: "param('amount', 'base_amount')"}
params:
  signed: recvWindow timestamp
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount reduceOnly postOnly hedged marginMode leverage clientOrderId
    stopLoss{attached} takeProfit{attached}
  attached: triggerPrice price type
  order: >-
    +signed symbol side type timeInForce quantity|quoteOrderQty price newClientOrderId stopPrice newOrderRespType stpFlag +ignored
  replace: cancelReplaceMode cancelOrderId cancelOrigClientOrderId cancelNewClientOrderId
  withdrawal: +signed coin network address addressTag amount withdrawOrderId
  recipient: >-
    recipientName recipientAccountNumber recipientAddress remarks recipientFirstName recipientMiddleName recipientLastName recipientBirthDate
    recipientNationality recipientStreetAddress recipientStreet2Address recipientCityAddress recipientProvinceAddress recipientCountryAddress
    recipientBarangayAddress recipientEmail recipientMobile
  sale: >-
    +signed payment_outlet base_amount currency bank_account_number bank_account_name recipient_phone_number recipient_bank_code
    external_transaction_id pay_with_wallet sender_first_name sender_middle_name sender_last_name sender_address sender_city sender_province
    sender_country sender_postal_code sender_phone sender_email sender_company_name
endpoints:
  - {methods: [POST], paths: [/openapi/wallet/v1/withdraw/apply, /openapi/v1/capital/withdraw/apply], class: withdraw, attributes: amount, params: +withdrawal}
  # These pay other people: users of Coins.ph, bank accounts and cash desks.
  - {methods: [POST], paths: [/openapi/transfer/v3/transfers, /openapi/transfer/v4/transfers], class: withdraw, attributes: amount, params: +signed client_transfer_id account target_address amount message}
  - {methods: [POST], paths: [/openapi/fiat/v1/cash-out], class: withdraw, attributes: amount, params: "+signed internalOrderId currency amount channelName channelSubject extendInfo{recipient}"}
  - {methods: [POST], paths: [/openapi/migration/v4/sellorder], class: withdraw, attributes: amount, params: +sale}
  - methods: [POST]
    paths: [/openapi/v1/sub-account/transfer/universal-transfer, /openapi/v1/sub-account/transfer/sub-to-master]
    class: transfer
    attributes: amount
    params: +signed fromEmail toEmail clientTranId asset amount
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - methods: [POST]
    paths:
      - /openapi/v1/fund-collect/collect-from-sub-account
      - /openapi/v1/capital/deposit/apply
      - /openapi/v3/payment-request/payment-requests
      - /openapi/v3/payment-request/payment-request-reminder
      - /merchant-api/v1/invoices
    class: transfer
    params: +signed
  - {methods: [POST], paths: [/openapi/otc-trade/v1/create-rfq, /openapi/otc-trade/v1/accept-rfq, /openapi/otc-trade/v1/manual-settle], class: trade, effect: increases, value: none, params: +signed}
  - {methods: [POST], paths: [/openapi/convert/v1/accept-quote], class: trade, effect: increases, value: none, params: +signed quoteId}
  - {methods: [POST], paths: [/openapi/v1/order, /openapi/v1/order/test], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/openapi/v1/order/cancelReplace], class: trade, effect: increases, value: stated, attributes: order, params: +order +replace}
  - {methods: [DELETE], paths: [/openapi/v1/order, /openapi/v1/openOrders], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/openapi/v3/payment-request/delete-payment-request, /merchant-api/v1/invoices-cancel, /openapi/fiat/v1/cancel_qr_code], class: cancel}
  - {methods: [POST], paths: [/openapi/v1/sub-account/create, /openapi/v1/sub-account/apikey/add-ip-restriction, /openapi/v1/sub-account/apikey/delete-ip-restriction], class: keymgmt}
  - {methods: [GET], paths: [/openapi/v1/api-keys, /openapi/v1/sub-account/apikey/ip-restriction], class: keymgmt}
  - {methods: [POST, PUT, DELETE], paths: [/openapi/v1/userDataStream], class: token}
  - methods: [POST]
    paths:
      - /openapi/convert/v1/get-supported-trading-pairs
      - /openapi/convert/v1/get-quote
      - /openapi/convert/v1/query-order-history
      - /openapi/otc-trade/v1/get-supported-trading-pairs
      - /openapi/otc-trade/v1/query-order-history
      - /openapi/fiat/v1/support-channel
      - /openapi/fiat/v1/history
      - /openapi/fiat/v2/history
      - /openapi/migration/v4/validate-field
    class: read
  - methods: [GET]
    paths:
      - /openapi/v1/check-sys-status
      - /openapi/wallet/v1/**
      - /openapi/v1/account
      - /openapi/v1/openOrders
      - /openapi/v1/asset/*
      - /openapi/v1/asset/transaction/history
      - /openapi/v1/order
      - /openapi/v1/historyOrders
      - /openapi/v1/myTrades
      - /openapi/v1/capital/deposit/history
      - /openapi/v1/capital/withdraw/history
      - /openapi/v3/payment-request/get-payment-request
      - /merchant-api/v1/get-invoices
      - /openapi/account/v3/crypto-accounts
      - /openapi/transfer/v3/transfers/*
      - /openapi/fiat/v1/details
      - /openapi/migration/v4/**
      - /openapi/v1/sub-account/list
      - /openapi/v1/sub-account/asset
      - /openapi/v1/sub-account/transfer/*
      - /openapi/v1/sub-account/wallet/deposit/*
      - /openapi/v1/fund-collect/get-fund-record
    class: read
    attributes: symbol
refusals:
  - {methods: [POST], paths: [/openapi/v1/order, /openapi/v1/order/test, /openapi/v1/order/cancelReplace], status: 400, body: '{"code":-2010,"msg":"{message}"}'}
  - {status: 400, body: '{"code":-1002,"msg":"{message}"}'}
redact: [listenKey]
test_fields: {coinsph: {api_key: apiKey, secret: secret}}
