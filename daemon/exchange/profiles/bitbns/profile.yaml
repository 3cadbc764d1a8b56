# Bitbns. github.com/bitbns-official/node-bitbns-api
# The signature covers the header X-BITBNS-PAYLOAD, which repeats the body. The documentation does not say that Bitbns compares the two.
name: bitbns
title: Bitbns
order_id: [/id]
hosts: [api.bitbns.com]
public_hosts: [bitbns.com]
spelling: {spot: "{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
# All clients send JSON, and declare it as a form.
untyped_body: json
ignores_content_type: true
schemes:
  # These requests are public, but need an API key.
  - name: key-only
    signature_covers: []
    match: {methods: [GET]}
    strip: ["header:X-BITBNS-APIKEY"]
    place: [{at: "header:X-BITBNS-APIKEY", value: cred('api_key')}]
  - name: payload
    signature_covers: []
    match: {methods: [POST], content: [json]}
    strip: ["header:X-BITBNS-APIKEY", "header:X-BITBNS-SIGNATURE"]
    insert:
      - {at: "header:X-BITBNS-PAYLOAD", value: "b64(cat('{\"timeStamp_nonce\":\"', ts, '\",\"body\":', jsonstr(body), '}'))", if_absent: true}
    let:
      - {name: payload, is: b64dec(header('X-BITBNS-PAYLOAD'))}
      # Only some clients write the endpoint and the symbol into the payload.
      - {name: target, is: "opt(json_of(payload, '/symbol'))"}
    require:
      - eq(json_of(payload, '/body'), body)
      - "any(empty(target), eq(target, path_strip('/api/trade/v1')), eq(target, cat(path_strip('/api/trade/v2'), '/', opt(json('/symbol')))))"
    time: json_of(payload, '/timeStamp_nonce')
    sign: hmac('sha512', cred('secret'), header('X-BITBNS-PAYLOAD'))
    place:
      - {at: "header:X-BITBNS-APIKEY", value: cred('api_key')}
      - {at: "header:X-BITBNS-SIGNATURE", value: hex(signature)}
attributes:
  # A bracket order (target_rate, trail_rate) places more orders after the first one is filled.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    price: param('rate')
    qty_in_coins: all(is('target_rate', ''), is('trail_rate', ''))
  buy: &limit {symbol: "part(path, '/', '5')", side: "'buy'", qty: param('quantity'), price: param('rate'), qty_in_coins: yes}
  sell: {<<: *limit, side: "'sell'"}
  # It is not documented which market these trade in.
  buy_other: {side: "'buy'", qty: param('quantity'), price: param('rate')}
  sell_other: {side: "'sell'", qty: param('quantity'), price: param('rate')}
  # The market BTC_USDT can also be written as the symbol BTC and the market USDT. If symbol and market contradict each other, there is no symbol.
  market:
    symbol: "if(is('market', 'USDT'), cat(part(part(path, '/', '5'), '_', '0'), '_USDT'), if(empty(opt(part(path, '_', '1'))), part(path, '/', '5'), ''))"
    side: param('side')
    qty: param('quantity')
    quote_qty: param('amount')
    qty_in_coins: all(is('target_rate', ''), is('trail_rate', ''))
  symbol: {symbol: param('symbol')}
  path: {symbol: "part(path, '/', '5')"}
  margin: {symbol: param('symbol'), kind: "'margin'", borrows: yes}
params:
  # Bitbns does not know these parameters. Some clients send them nevertheless.
  other: clientOrderId postOnly timeInForce stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/api/trade/v2/orders], class: trade, effect: increases, value: stated, attributes: order, params: symbol side quantity rate t_rate target_rate trail_rate +other}
  - {methods: [POST], paths: ["/api/trade/v1/placeBuyOrder/*"], class: trade, effect: increases, value: stated, attributes: buy, params: quantity rate}
  - {methods: [POST], paths: ["/api/trade/v1/placeSellOrder/*"], class: trade, effect: increases, value: stated, attributes: sell, params: quantity rate}
  - {methods: [POST], paths: ["/api/trade/v1/buyStopLoss/*"], class: trade, effect: increases, value: stated, attributes: buy, params: quantity rate t_rate}
  - {methods: [POST], paths: ["/api/trade/v1/sellStopLoss/*"], class: trade, effect: increases, value: stated, attributes: sell, params: quantity rate t_rate}
  - {methods: [POST], paths: ["/api/trade/v1/placeBuyOrderOther/*"], class: trade, effect: increases, value: none, attributes: buy_other, params: quantity rate}
  - {methods: [POST], paths: ["/api/trade/v1/placeSellOrderOther/*"], class: trade, effect: increases, value: none, attributes: sell_other, params: quantity rate}
  # The amount is in the currency of the market.
  - {methods: [POST], paths: ["/api/trade/v1/placeMarketOrder/*"], class: trade, effect: increases, value: stated, attributes: market, params: market side amount}
  - {methods: [POST], paths: ["/api/trade/v1/placeMarketOrderQnty/*"], class: trade, effect: increases, value: stated, attributes: market, params: market side quantity t_rate target_rate trail_rate +other}
  # Lends or borrows coins, or pays them back. The parameter side says what the request does. Some values only read.
  - {methods: [POST], paths: [/api/trade/v2/marginOrders], class: trade, effect: increases, value: none, attributes: margin, params: symbol side type qnty days renew rate id amt page}
  - {methods: [POST], paths: [/api/trade/v2/cancel], class: cancel, attributes: symbol}
  - {methods: [POST], paths: ["/api/trade/v1/cancelOrder/*", "/api/trade/v1/cancelStopLossOrder/*"], class: cancel, attributes: path}
  - {methods: [POST], paths: ["/api/trade/v1/cancelOrderOther/*"], class: cancel}
  - {methods: [POST], paths: [/api/trade/v1/getOrderSocketToken/USAGE], class: token}
  - {methods: [POST], paths: [/api/trade/v1/currentCoinBalance/EVERYTHING, /api/trade/v1/getApiUsageStatus/USAGE, /api/trade/v1/userHistoryNew], class: read}
  - {methods: [POST], paths: [/api/trade/v2/getordersnew], class: read, attributes: symbol}
  - methods: [POST]
    paths:
      - /api/trade/v1/currentCoinBalance/*
      - /api/trade/v1/orderStatus/*
      - /api/trade/v1/stopOrderStatus/*
      - /api/trade/v1/bracketOrderStatus/*
      - /api/trade/v1/depositHistory/*
      - /api/trade/v1/depositHistoryAll/*
      - /api/trade/v1/withdrawHistory/*
      - /api/trade/v1/withdrawHistoryAll/*
      - /api/trade/v1/listOpenOrders/*
      - /api/trade/v1/listOpenOrdersOther/*
      - /api/trade/v1/listOpenStopOrders/*
      - /api/trade/v1/listExecutedOrders/*
      - /api/trade/v1/getCoinAddress/*
    class: read
    attributes: path
  - {methods: [GET], paths: [/api/trade/v1/platform/status, /api/trade/v1/tickers, /api/trade/v1/getServerTime, "/api/trade/v1/orderbook/sell/*", "/api/trade/v1/orderbook/buy/*"], class: read}
refusals: [{status: 403, body: '{"data":"","status":0,"error":"{message}","code":403}'}]
test_fields: {bitbns: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: perhaps for ever; the documentation does not say
