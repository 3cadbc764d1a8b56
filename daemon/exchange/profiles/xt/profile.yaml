# XT.COM. doc.xt.com
name: xt
title: XT.COM
order_id: [/result/orderId, /result]
hosts: [sapi.xt.com, api.xt.com, fapi.xt.com, dapi.xt.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v4
    signature_covers: [method, path, query, body]
    match: {paths: [/v4/**], content: [none, json]}
    strip: ["header:xt-validate-appkey", "header:xt-validate-signature"]
    insert:
      - {at: "header:xt-validate-algorithms", value: "'HmacSHA256'", if_absent: true}
      - {at: "header:xt-validate-recvwindow", value: "'5000'", if_absent: true}
      - {at: "header:xt-validate-timestamp", value: ts, if_absent: true}
    time: header('xt-validate-timestamp')
    window: header('xt-validate-recvwindow')
    # XT signs the decoded query and the body, with "#" between them. So the query must not contain another "#".
    require:
      - eq(header('xt-validate-algorithms'), 'HmacSHA256')
      - single(cat(query_decoded, '#'), '#')
    let:
      - {name: head, is: "cat('xt-validate-algorithms=HmacSHA256&xt-validate-appkey=', cred('api_key'), '&xt-validate-recvwindow=', header('xt-validate-recvwindow'), '&xt-validate-timestamp=', header('xt-validate-timestamp'))"}
      - {name: tail, is: "cat(if(empty(query), '', cat('#', pctdec(query_sorted))), if(empty(body), '', cat('#', body)))"}
    sign: hmac('sha256', cred('secret'), cat(head, '#', method, '#', path, tail))
    place:
      - {at: "header:xt-validate-appkey", value: cred('api_key')}
      - {at: "header:xt-validate-signature", value: hex(signature)}
  # The futures API reads the parameters from the query or from the body, and does not sign the method.
  - name: futures
    signature_covers: [path]
    match: {paths: [/future/**]}
    strip: ["header:xt-validate-appkey", "header:xt-validate-signature"]
    insert: [{at: "header:xt-validate-timestamp", value: ts, if_absent: true}]
    time: header('xt-validate-timestamp')
    let: [{name: params, is: "cat(query_sorted, if(empty(body_sorted), body, body_sorted))"}]
    sign: hmac('sha256', cred('secret'), cat('xt-validate-appkey=', cred('api_key'), '&xt-validate-timestamp=', header('xt-validate-timestamp'), '#', path, if(empty(params), '', cat('#', params))))
    place:
      - {at: "header:xt-validate-appkey", value: cred('api_key')}
      - {at: "header:xt-validate-signature", value: hex(signature)}
attributes:
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('quoteQty')
    price: if(is('type', 'LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: if(is('bizType', 'LEVER'), 'margin', 'spot')
  # The quantity counts contracts.
  futures:
    symbol: param('symbol')
    side: param('orderSide')
    qty: param('origQty')
    price: if(any(is('orderType', 'LIMIT'), is('entrustType', 'STOP', 'TAKE_PROFIT')), param('price'), '')
    kind: "'futures'"
    reduce_only: any(all(is('orderSide', 'SELL'), eq(opt(param('positionSide')), 'LONG')), all(is('orderSide', 'BUY'), eq(opt(param('positionSide')), 'SHORT')))
    at_market: all(is('price', ''), any(is('orderType', 'MARKET'), contains('entrustType', '_MARKET')))
  amend: {qty: "param('quantity', 'origQty')", price: param('price'), kind: "if(starts_with(path, '/future/'), 'futures', '')", amends: yes}
  symbol: {symbol: param('symbol')}
  read: {symbol: "param('symbol', 'currency', 'coin')"}
  amount: {symbol: param('currency'), qty: param('amount')}
  setting:
    symbol: param('symbol')
    kind: "'futures'"
    leverage: param('leverage')
    margin_mode: if(is('positionType', 'ISOLATED'), 'isolated', if(is('positionType', 'CROSSED'), 'cross', opt(param('positionType'))))
  position: {symbol: param('symbol'), kind: "'futures'"}
params:
  # XT does not know the parameters in ignored. Some clients send them nevertheless.
  ignored: stopLossPrice takeProfitPrice triggerDirection reduceOnly marginMode leverage stopLoss{stop} takeProfit{stop}
  stop: triggerPrice price type
  spot: symbol clientOrderId side type timeInForce bizType price quantity|quoteQty nftId media triggerPrice stopPrice +ignored
  futures: >-
    symbol clientOrderId orderSide orderType entrustType origQty price timeInForce positionSide positionType triggerProfitPrice
    triggerStopPrice triggerPriceType stopPrice expireTime callback callbackVal activationPrice clientMedia +ignored
  position: symbol positionSide positionType leverage margin type autoMargin
  transfer: bizId from to currency symbol amount
endpoints:
  - {methods: [POST], paths: [/v4/order], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [PUT], paths: [/v4/order/*], class: trade, effect: increases, value: none, attributes: amend, params: price quantity}
  - {methods: [POST], paths: [/future/trade/v1/entrust/create-profit], class: trade, effect: reduces, attributes: futures, params: +futures}
  - methods: [POST]
    paths: [/future/trade/v1/order/create, /future/trade/v1/entrust/create-plan, /future/trade/v1/entrust/create-track]
    class: trade
    effect: increases
    value: none
    attributes: futures
    params: +futures
  - {methods: [POST], paths: [/future/trade/v1/order/create-batch], class: trade, effect: increases, value: none, attributes: "list[futures]", params: "list[futures] clientMedia"}
  - {methods: [POST], paths: [/future/trade/v1/order/update], class: trade, effect: increases, value: none, attributes: amend, params: orderId price origQty triggerProfitPrice triggerStopPrice}
  - {methods: [POST], paths: [/future/trade/v1/entrust/update-profit-stop], class: trade, effect: reduces, attributes: position, params: profitId triggerProfitPrice triggerStopPrice}
  - {methods: [POST], paths: [/future/user/v1/position/close-all], class: trade, effect: reduces, attributes: position, params: symbol}
  - {methods: [POST], paths: [/future/copytrade/order/v1/copy-trade/close], class: trade, effect: reduces, attributes: position, params: trackNo leaderOrder}
  - {methods: [POST], paths: [/future/copytrade/order/v1/copy-trade/close-all], class: trade, effect: reduces, attributes: position, params: symbol closeLongShortType}
  # This GET ends the account's role as a leader in copy trading.
  - {methods: [GET], paths: [/future/copytrade/user/v1/copy-trade/cancel-leader], class: trade, effect: setting, scope: account, params: ""}
  - methods: [POST]
    paths:
      - /future/user/v1/account/open
    class: trade
    effect: setting
    scope: account
    attributes: setting
    params: +position
  - methods: [POST]
    paths:
      - /future/user/v1/position/adjust-leverage
      - /future/user/v1/position/auto-margin
      - /future/user/v1/position/margin
      - /future/user/v1/position/change-type
      - /future/user/v1/user/collection/add
      - /future/user/v1/user/collection/cancel
    class: trade
    effect: setting
    attributes: setting
    params: +position
  - {methods: [DELETE], paths: [/v4/order/*, /v4/batch-order, /v4/open-order], class: cancel, attributes: symbol}
  - methods: [POST]
    paths:
      - /future/trade/v1/order/cancel
      - /future/trade/v1/order/cancel-all
      - /future/trade/v1/order/cancel-batch
      - /future/trade/v1/entrust/cancel-plan
      - /future/trade/v1/entrust/cancel-all-plan
      - /future/trade/v1/entrust/cancel-profit-stop
      - /future/trade/v1/entrust/cancel-all-profit-stop
      - /future/trade/v1/entrust/cancel-track
      - /future/trade/v1/entrust/cancel-all-track
    class: cancel
    attributes: symbol
  # toAccountId is another user of XT.
  - {methods: [POST], paths: [/v4/withdraw], class: withdraw, attributes: amount, params: currency chain clientOrderId amount address memo toAccountId}
  - {methods: [POST], paths: [/v4/balance/transfer], class: transfer, attributes: amount, params: +transfer}
  - {methods: [POST], paths: [/v4/balance/account/transfer], class: transfer, attributes: amount, params: +transfer toAccountId fromAccountId}
  # Sub-accounts and API keys. The GET returns the secrets.
  - {methods: [GET, POST, PUT], paths: [/v4/user/account/api-key], class: keymgmt}
  - {methods: [DELETE], paths: [/v4/user/account/*, /v4/user/account/api-key/*], class: keymgmt}
  - {methods: [POST], paths: [/v4/user/account], class: keymgmt}
  - {methods: [POST], paths: [/v4/ws-token], class: token}
  - {methods: [GET], paths: [/future/user/v1/user/listen-key], class: token}
  - methods: [GET]
    paths:
      - /v4/balance
      - /v4/balances
      - /v4/batch-order
      - /v4/deposit/*
      - /v4/history-order
      - /v4/lever/balance
      - /v4/open-order
      - /v4/order
      - /v4/order/*
      - /v4/trade
      - /v4/user/account
      - /v4/withdraw
      - /v4/withdraw/history
      - /future/trade/v1/**
      - /future/copytrade/order/v1/copy-trade/follower-order-history
      - /future/copytrade/order/v1/copy-trade/follower-order-list
      - /future/copytrade/order/v1/copy-trade/follower-order-page
      - /future/copytrade/order/v1/copy-trade/leader-order-history
      - /future/copytrade/order/v1/copy-trade/leader-order-list
      - /future/copytrade/order/v1/copy-trade/leader-order-page
      - /future/copytrade/order/v1/position/list
      - /future/copytrade/user/v1/copy-trade/*
      - /future/user/v1/account/info
      - /future/user/v1/auto-deleverage/history
      - /future/user/v1/balance/*
      - /future/user/v1/compat/balance/*
      - /future/user/v1/position
      - /future/user/v1/position/*
      - /future/user/v1/taker-over/list
      - /future/user/v1/user/step-rate
      - /future/user/v1/user/collection/list
    class: read
    attributes: read
batches: [{paths: [/future/trade/v1/order/create-batch]}] # the answer says nothing about single orders
refusals:
  - {status: 200, paths: [/future/**], body: '{"returnCode":1,"msgInfo":"failure","error":{"code":"AUTH_106","msg":"{message}"},"result":null}'}
  - {status: 200, body: '{"rc":1,"mc":"AUTH_106","ma":["{message}"],"result":null}'}
redact: [accessKey, secretKey, accessToken, refreshToken, listenKey]
test_fields: {xt: {api_key: apiKey, secret: secret}}

notes:
  signature_covers: only the path on the futures hosts
  signed_for_bots: all under `/v4`
