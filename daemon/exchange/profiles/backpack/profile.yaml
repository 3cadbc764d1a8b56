# Backpack. docs.backpack.exchange/#section/Authentication
name: backpack
title: Backpack
order_id: [/id, /0/id, /rfqId]
hosts: [api.backpack.exchange]
secret_fields: {api_key: utf8, ed25519_seed: seed start}
clock: {unit: ms, window: 60s}
schemes:
  # The signed text begins with the name of an instruction, which stands for the method and the path. Clients that do not know an endpoint's
  # instruction leave it empty.
  - &write
    name: write
    signature_covers: [method, path, body] # the documentation does not say that the query of such a request must be empty
    match: {methods: [POST, PATCH, DELETE]}
    strip: ["header:X-API-Key", "header:X-Signature"]
    insert: &time
      - {at: "header:X-Timestamp", value: ts, if_absent: true}
      - {at: "header:X-Window", value: "'5000'", if_absent: true}
    time: header('X-Timestamp')
    window: header('X-Window')
    let:
      - name: instruction
        is: >-
          lookup(cat(method, ' ', path), '',
          'POST /api/v1/order', 'orderExecute', 'POST /api/v1/orders', 'orderExecute',
          'DELETE /api/v1/order', 'orderCancel', 'DELETE /api/v1/orders', 'orderCancelAll',
          'POST /wapi/v1/capital/withdrawals', 'withdraw', 'POST /api/v1/borrowLend', 'borrowLendExecute', 'PATCH /api/v1/account', 'accountUpdate',
          'POST /api/v1/rfq', 'rfqSubmit', 'POST /api/v1/rfq/accept', 'quoteAccept', 'POST /api/v1/rfq/cancel', 'rfqCancel',
          'POST /api/v1/rfq/quote', 'quoteSubmit', 'POST /api/v1/account/convertDust', 'convertDust',
          'DELETE /api/v1/strategy', 'strategyCancel', 'DELETE /api/v1/strategies', 'strategyCancelAll')
    sign: ed25519(cred('ed25519_seed'), cat(json_queries(cat('instruction=', instruction)), '&timestamp=', header('X-Timestamp'), '&window=', header('X-Window')))
    place:
      - {at: "header:X-API-Key", value: cred('api_key')}
      - {at: "header:X-Signature", value: b64(signature)}
  - <<: *write
    name: read
    signature_covers: [method, path, query, body]
    match: {methods: [GET]}
    let:
      - name: instruction
        is: >-
          lookup(path, '',
          '/api/v1/account', 'accountQuery', '/api/v1/capital', 'balanceQuery', '/api/v1/capital/collateral', 'collateralQuery',
          '/api/v1/account/limits/borrow', 'maxBorrowQuantity', '/api/v1/account/limits/order', 'maxOrderQuantity',
          '/api/v1/account/limits/withdrawal', 'maxWithdrawalQuantity', '/api/v1/borrowLend/positions', 'borrowLendPositionQuery',
          '/api/v1/order', 'orderQuery', '/api/v1/orders', 'orderQueryAll', '/api/v1/position', 'positionQuery', '/api/v1/rfqs', 'rfqQuery',
          '/wapi/v1/capital/deposit/address', 'depositAddressQuery', '/wapi/v1/capital/deposits', 'depositQueryAll',
          '/wapi/v1/capital/withdrawals', 'withdrawalQueryAll', '/wapi/v1/history/borrowLend', 'borrowHistoryQueryAll',
          '/wapi/v1/history/borrowLend/positions', 'borrowPositionHistoryQueryAll', '/wapi/v1/history/dust', 'dustHistoryQueryAll',
          '/wapi/v1/history/fills', 'fillHistoryQueryAll', '/wapi/v1/history/funding', 'fundingHistoryQueryAll',
          '/wapi/v1/history/interest', 'interestHistoryQueryAll', '/wapi/v1/history/orders', 'orderHistoryQueryAll',
          '/wapi/v1/history/pnl', 'pnlHistoryQueryAll', '/wapi/v1/history/rfq', 'rfqHistoryQueryAll',
          '/wapi/v1/history/rfq/fill', 'rfqFillHistoryQueryAll', '/wapi/v1/history/quote', 'quoteHistoryQueryAll',
          '/wapi/v1/history/quote/fill', 'quoteFillHistoryQueryAll', '/wapi/v1/history/settlement', 'settlementHistoryQueryAll',
          '/wapi/v1/history/strategies', 'strategyHistoryQueryAll', '/wapi/v1/history/position', 'positionHistoryQueryAll',
          '/wapi/v1/history/vault/mint', 'vaultMintHistoryQueryAll', '/wapi/v1/history/vault/redeem', 'vaultRedeemHistoryQueryAll',
          '/api/v1/strategy', 'strategyQuery', '/api/v1/strategies', 'strategyQueryAll')
      - {name: params, is: "if(empty(query), '', cat('&', query_sorted))"}
    sign: ed25519(cred('ed25519_seed'), cat('instruction=', instruction, params, '&timestamp=', header('X-Timestamp'), '&window=', header('X-Window')))
attributes:
  # An order with a trigger price has a triggerQuantity instead of a quantity. Stops that come with an order can fill at any price.
  order:
    symbol: param('symbol')
    side: if(is('side', 'Bid'), 'buy', if(is('side', 'Ask'), 'sell', param('side')))
    qty: param('quantity', 'triggerQuantity')
    quote_qty: param('quoteQuantity')
    price: if(is('orderType', 'Limit'), param('price'), '')
    qty_in_coins: not(any(on('stopLossTriggerPrice'), on('takeProfitTriggerPrice')))
    kind: opt(if(ends_with(param('symbol'), '_PERP'), 'futures', 'spot'))
    reduce_only: all(ends_with(param('symbol'), '_PERP'), eq(opt(param('reduceOnly')), 'true'))
    borrows: on('autoBorrow')
    at_market: is('orderType', 'Market')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  symbol: {symbol: param('symbol')}
  amount: {symbol: param('symbol'), qty: param('quantity')}
  take_profit: {price: param('takeProfitLimitPrice')}
  stop_loss: {price: param('stopLossLimitPrice')}
  account: {leverage: param('leverageLimit'), borrows: on('autoBorrowSettlements')}
params:
  # Some clients also send parameters that the broker does not know and ignores.
  order: >-
    symbol side orderType quantity|triggerQuantity|quoteQuantity price timeInForce postOnly reduceOnly clientId brokerId selfTradePrevention
    triggerPrice triggerBy stopLossTriggerPrice stopLossLimitPrice stopLossTriggerBy takeProfitTriggerPrice takeProfitLimitPrice
    takeProfitTriggerBy autoBorrow autoBorrowRepay autoLend autoLendRedeem slippageTolerance slippageToleranceType
    stopLossPrice takeProfitPrice trailingPercent trailingAmount hedged marginMode leverage clientOrderId
endpoints:
  - methods: [POST]
    paths: [/wapi/v1/capital/withdrawals]
    class: withdraw
    attributes: amount
    params: symbol quantity address blockchain clientId twoFactorToken autoBorrow autoLendRedeem
  - {methods: [POST], paths: [/api/v1/borrowLend], class: transfer, attributes: amount, params: symbol side quantity}
  - {methods: [POST], paths: [/api/v1/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/orders], class: trade, effect: increases, value: stated, attributes: "[order]", params: "[order]"}
  - {methods: [POST], paths: [/api/v1/account/convertDust], class: trade, effect: increases, value: none, attributes: symbol, params: symbol}
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/api/v1/rfq, /api/v1/rfq/accept, /api/v1/rfq/quote, /api/v1/strategy], class: trade, effect: increases, value: none, params: ""}
  # Only the account has a leverage, so futures bots set that.
  - {methods: [PATCH], paths: [/api/v1/account], class: trade, effect: setting, attributes: account, params: leverageLimit, match_params: true}
  - {methods: [PATCH], paths: [/api/v1/account], class: trade, effect: setting, scope: account, attributes: account, params: autoBorrowSettlements autoLend autoRealizePnl autoRepayBorrows leverageLimit}
  - {methods: [DELETE], paths: [/api/v1/order, /api/v1/orders], class: cancel, attributes: symbol}
  - {methods: [DELETE], paths: [/api/v1/strategy, /api/v1/strategies], class: cancel, scope: strategy, attributes: symbol}
  - {methods: [POST], paths: [/api/v1/rfq/cancel], class: cancel}
  - methods: [GET]
    paths:
      - /api/v1/account
      - /api/v1/account/limits/*
      - /api/v1/borrowLend/positions
      - /api/v1/borrowLend/position/liquidationPrice
      - /api/v1/capital
      - /api/v1/capital/collateral
      - /api/v1/position
      - /api/v1/rfqs
      - /api/v1/strategy
      - /api/v1/strategies
      - /api/v1/order
      - /api/v1/orders
      - /wapi/v1/capital/deposits
      - /wapi/v1/capital/deposit/address
      - /wapi/v1/capital/withdrawals
      - /wapi/v1/history/**
    class: read
    attributes: symbol
batches: # no error of a single order is published, so it has the form of other errors
  - paths: [/api/v1/orders]
    errors: {"": '{"code":"INVALID_ORDER","message":"{message}"}'}
refusals:
  - {methods: [POST], paths: [/api/v1/order, /api/v1/orders], status: 400, body: '{"code":"INVALID_ORDER","message":"{message}"}'}
  - {status: 401, body: '{"code":"UNAUTHORIZED","message":"{message}"}'}
test_fields: {backpack: {api_key: apiKey, ed25519_seed: secret}}
