# Deepcoin. deepcoin.com/docs/authentication
name: deepcoin
title: Deepcoin
order_id: [/data/ordId]
hosts: [api.deepcoin.com]
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
clock: {unit: iso_ms, window: 30s}
schemes:
  - name: v1
    signature_covers: [method, path, query, body]
    strip: ["header:DC-ACCESS-KEY", "header:DC-ACCESS-SIGN", "header:DC-ACCESS-PASSPHRASE"]
    insert: [{at: "header:DC-ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('DC-ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('DC-ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:DC-ACCESS-KEY", value: cred('api_key')}
      - {at: "header:DC-ACCESS-PASSPHRASE", value: cred('passphrase')}
      - {at: "header:DC-ACCESS-SIGN", value: b64(signature)}
attributes:
  # sz counts contracts for swaps, and coins for spot orders. For a spot order at the market's price, tgtCcy can make it an amount of money.
  order:
    symbol: param('instId')
    side: param('side')
    qty: if(any(contains('instId', '-SWAP'), is('tgtCcy', 'base_ccy'), all(is('tgtCcy', ''), not(is('ordType', 'market')))), param('sz'), '')
    quote_qty: if(all(not(contains('instId', '-SWAP')), is('tgtCcy', 'quote_ccy'), is('ordType', 'market')), param('sz'), '')
    price: if(is('ordType', 'limit', 'post_only'), param('px'), '')
    qty_in_coins: not(contains('instId', '-SWAP'))
    kind: if(contains('instId', '-SWAP'), 'futures', if(is('tdMode', '', 'cash'), 'spot', 'margin'))
  # The documentation does not name the unit of a spot order that buys at the market's price.
  trigger:
    symbol: param('instId')
    side: param('side')
    qty: if(all(not(contains('instId', '-SWAP')), is('orderType', 'market'), is('side', 'buy')), '', param('sz'))
    price: if(is('orderType', 'limit'), param('price'), '')
    qty_in_coins: all(not(contains('instId', '-SWAP')), is('productGroup', 'Spot'))
    # ccxt sends the mode cross with every trigger order for spot, so that mode shows no market here.
    kind: if(any(contains('instId', '-SWAP'), is('productGroup', 'Swap')), 'futures', if(is('tdMode', '', 'cash'), 'spot', if(is('tdMode', 'cross'), '', 'margin')))
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  position_stops:
    symbol: param('instId')
    kind: if(contains('instId', '-SWAP'), 'futures', 'spot')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  amend: {qty: param('volume'), price: param('price'), amends: yes}
  symbol: {symbol: "param('instId', 'InstrumentID')"}
  read: {symbol: "param('instId', 'ccy', 'coin', 'currency_id')"}
  amount: {symbol: "param('currency_id', 'coin')", qty: param('amount')}
  take_profit: {price: "if(is('tpOrdPx', '-1'), '', param('tpOrdPx'))"}
  stop_loss: {price: "if(is('slOrdPx', '-1'), '', param('slOrdPx'))"}
  leverage: {symbol: param('instId'), leverage: param('lever'), margin_mode: param('mgnMode')}
  close: {symbol: param('instId'), kind: "if(all(is('productGroup', 'Spot'), not(contains('instId', '-SWAP'))), '', 'futures')"}
  by_path: {kind: "if(ends_with(path, '/amend-trigger-order'), '', 'futures')"}
params:
  # Deepcoin does not know the parameters in ignored. Some clients send them nevertheless.
  ignored: stopPrice stopLossPrice takeProfitPrice triggerDirection leverage marginMode
  order: >-
    instId tdMode ccy clOrdId tag side posSide mrgPosition closePosId ordType sz px reduceOnly tgtCcy tpTriggerPx slTriggerPx +ignored
  trigger: >-
    instId productGroup sz side posSide price isCrossMargin orderType triggerPrice triggerPxType mrgPosition closePosId tdMode clOrdId
    reduceOnly tpTriggerPx tpTriggerPxType tpOrdPx slTriggerPx slTriggerPxType slOrdPx +ignored
  position_stops: instType instId ordId posSide mrgPosition tdMode posId sz tpTriggerPx tpTriggerPxType tpOrdPx slTriggerPx slTriggerPxType slOrdPx
endpoints:
  - {methods: [POST], paths: [/deepcoin/trade/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/deepcoin/trade/trigger-order], class: trade, effect: increases, value: stated, attributes: trigger, params: +trigger}
  - {methods: [POST], paths: [/deepcoin/trade/replace-order], class: trade, effect: increases, value: none, attributes: amend, params: OrderSysID price volume}
  - {methods: [POST], paths: [/deepcoin/trade/replace-order-sltp], class: trade, effect: reduces, params: orderSysID OrderSysID tpTriggerPx slTriggerPx}
  - {methods: [POST], paths: [/deepcoin/trade/set-position-sltp, /deepcoin/trade/modify-position-sltp], class: trade, effect: reduces, attributes: position_stops, params: +position_stops}
  - {methods: [POST], paths: [/deepcoin/trade/batch-close-position, /deepcoin/trade/close-position-by-ids], class: trade, effect: reduces, attributes: close, params: "productGroup instId positionIds[]"}
  - {methods: [POST], paths: [/deepcoin/account/set-leverage], class: trade, effect: setting, attributes: leverage, params: instId lever mgnMode mrgPosition}
  # The parameters of these endpoints are not known, so Warder refuses requests that have any.
  - methods: [POST]
    paths:
      - /deepcoin/trade/amend-trigger-order
      - /deepcoin/trade/increase-position
      - /deepcoin/trade/merge-positions
      - /deepcoin/copytrading/leader-settings
      - /deepcoin/copytrading/set-contracts
    class: trade
    effect: increases
    value: none
    attributes: by_path
    params: ""
  # Decides how much of the commission other users get.
  - {methods: [POST], paths: [/deepcoin/rebate/config], class: transfer, params: ""}
  - methods: [POST]
    paths:
      - /deepcoin/trade/cancel-order
      - /deepcoin/trade/batch-cancel-order
      - /deepcoin/trade/cancel-trigger-order
      - /deepcoin/trade/cancel-position-sltp
      - /deepcoin/trade/swap/cancel-all
      - /deepcoin/trade/swap/cancel-trigger-all
    class: cancel
    attributes: symbol
  # Sends money to another user.
  - {methods: [POST], paths: [/deepcoin/internal-transfer], class: withdraw, attributes: amount, params: amount coin receiverAccount accountType receiverUID}
  - {methods: [POST], paths: [/deepcoin/asset/transfer], class: transfer, attributes: amount, params: currency_id amount from_id to_id uid}
  - methods: [GET, POST]
    paths: [/deepcoin/sub-account/sub-account-apikey, /deepcoin/sub-account/create-sub-account, /deepcoin/sub-account/delete-sub-account-apikey]
    class: keymgmt
  - {methods: [GET], paths: [/deepcoin/listenkey/acquire, /deepcoin/listenkey/extend], class: token}
  - {methods: [POST], paths: [/deepcoin/trade/batch-order-query], class: read}
  - methods: [GET]
    paths:
      - /deepcoin/account/*
      - /deepcoin/trade/**
      - /deepcoin/copytrading/*
      - /deepcoin/internal-transfer/support
      - /deepcoin/internal-transfer/history-order
      - /deepcoin/rebate/config
      - /deepcoin/agents/**
      - /deepcoin/asset/deposit-list
      - /deepcoin/asset/withdraw-list
      - /deepcoin/asset/withdrawal-status
      - /deepcoin/asset/recharge-chain-list
      - /deepcoin/sub-account/sub-account-balance-total
    class: read
    attributes: read
refusals: [{status: 200, body: '{"code":"0","msg":"","data":{"sCode":"194","sMsg":"{message}"}}'}]
redact: [listenkey, apiKey, secretKey, passphrase]
test_fields: {deepcoin: {api_key: apiKey, secret: secret, passphrase: password}}
