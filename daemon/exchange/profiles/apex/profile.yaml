# ApeX Omni v3. api-docs.omni.apex.exchange
# Orders and withdrawals also have a signature in the parameter signature, which the bot makes with its own zk key. Warder does not replace it.
name: apex
title: ApeX Omni
order_id: [/data/id]
hosts: [omni.apex.exchange, testnet.omni.apex.exchange, qa.omni.apex.exchange]
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: get
    signature_covers: [method, path, query, body]
    match: {methods: [GET]}
    strip: ["header:APEX-API-KEY", "header:APEX-PASSPHRASE", "header:APEX-SIGNATURE"]
    insert: [{at: "header:APEX-TIMESTAMP", value: ts, if_absent: true}]
    time: header('APEX-TIMESTAMP')
    sign: hmac('sha256', b64(cred('secret')), cat(header('APEX-TIMESTAMP'), method, path, if(empty(query), '', cat('?', query))))
    place: &headers
      - {at: "header:APEX-API-KEY", value: cred('api_key')}
      - {at: "header:APEX-PASSPHRASE", value: cred('passphrase')}
      - {at: "header:APEX-SIGNATURE", value: b64(signature)}
  # The parameters in the body are signed in the order of their names. Those in the query are not signed.
  - name: post
    signature_covers: [method, path, body]
    match: {methods: [POST], content: [none, form]}
    strip: ["header:APEX-API-KEY", "header:APEX-PASSPHRASE", "header:APEX-SIGNATURE"]
    insert: [{at: "header:APEX-TIMESTAMP", value: ts, if_absent: true}]
    time: header('APEX-TIMESTAMP')
    sign: hmac('sha256', b64(cred('secret')), cat(header('APEX-TIMESTAMP'), method, path, body_sorted))
    place: *headers
attributes:
  # The quantity is in coins. The price of a market order is the worst one that the bot accepts.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    price: if(is('type', 'LIMIT', 'STOP_LIMIT', 'TAKE_PROFIT_LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'futures'"
    reduce_only: eq(opt(param('reduceOnly')), 'true')
    at_market: is('type', 'MARKET', 'STOP_MARKET', 'TAKE_PROFIT_MARKET')
  symbol: {symbol: param('symbol')}
  amount: {symbol: "param('asset', 'token')", qty: param('amount')}
  margin_rate:
    symbol: param('symbol')
    kind: "'futures'"
    leverage: if(positive(opt(param('initialMarginRate'))), divided('1', param('initialMarginRate')), 'unknown')
params:
  # Attached stop orders are left out, because they have a quantity of their own.
  order: >-
    symbol side type size price limitFee expiration timeInForce clientId clientOrderId brokerId signature triggerPrice triggerPriceType
    trailingPercent reduceOnly postOnly isPositionTpsl sourceFlag
  transfer: >-
    amount asset expireTime clientId clientTransferId clientWithdrawId signature token address nonce zkAccountId subAccountId l2Key l1TargetAddress toChainId
    l2SourceTokenId l1TargetTokenId fee timestamp isFastWithdraw ethAddress receiverAccountId receiverZkAccountId receiverSubAccountId
    receiverAddress fastpoolAddress tokenId
endpoints:
  - {methods: [POST], paths: [/api/v3/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v3/set-initial-margin-rate], class: trade, effect: setting, attributes: margin_rate, params: symbol initialMarginRate}
  - {methods: [POST], paths: [/api/v3/delete-order, /api/v3/delete-client-order-id, /api/v3/delete-open-orders], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/api/v3/delete-orders, /api/v3/delete-client-order-ids], class: cancel}
  # Transfers name the account or address that gets the money, which can be anyone's.
  - methods: [POST]
    paths: [/api/v3/contract-transfer-out, /api/v3/contract-transfer-to, /api/v3/submit-withdraw-claim, /api/v3/transfer-out]
    class: withdraw
    attributes: amount
    params: +transfer
  - {methods: [POST], paths: [/api/v3/stock/generate-api, /api/v3/stock/register-account], class: keymgmt}
  - methods: [GET]
    paths:
      - /api/v3/account
      - /api/v3/account-balance
      - /api/v3/fills
      - /api/v3/funding
      - /api/v3/historical-pnl
      - /api/v3/history-orders
      - /api/v3/open-orders
      - /api/v3/order
      - /api/v3/order-by-client-order-id
      - /api/v3/order-fills
      - /api/v3/stock/account
      - /api/v3/transfer
      - /api/v3/transfers
      - /api/v3/user
      - /api/v3/get-worst-price
      - /api/v3/history-value
      - /api/v3/yesterday-pnl
      - /api/v3/contract-transfers
      - /api/v3/contract-transfer-limit
      - /api/v3/withdraw-fee
      - /api/v3/withdraw-list
      - /api/v3/withdraws-by-time-and-status
    class: read
    attributes: symbol
refusals: [{status: 200, body: '{"code":10016,"msg":"{message}","key":"PERMISSION_DENIED"}'}]
test_fields: {apex: {api_key: apiKey, secret: secret, passphrase: password}}

notes:
  signature_covers: not the query of a `POST`
  signed_for_bots: read, cancel
