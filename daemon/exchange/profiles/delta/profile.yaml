# Delta Exchange. docs.delta.exchange/#authentication
name: delta
title: Delta Exchange
order_id: [/result/id]
hosts: [api.delta.exchange, api.india.delta.exchange, testnet-api.delta.exchange, cdn-ind.testnet.deltaex.org]
spelling: {example: "27"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: s, window: 5s}
schemes:
  - name: v2
    signature_covers: [method, path, query, body]
    strip: ["header:api-key", "header:signature"]
    insert: [{at: "header:timestamp", value: ts, if_absent: true}]
    time: header('timestamp')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(method, header('timestamp'), target, body))
    place:
      - {at: "header:api-key", value: cred('api_key')}
      - {at: "header:signature", value: hex(signature)}
attributes:
  # Delta identifies a market by its number or by its name, and policies see the one that the request has. The size counts contracts.
  order:
    symbol: "param('product_id', 'product_symbol')"
    side: param('side')
    qty: param('size')
    price: if(is('order_type', 'limit_order'), param('limit_price'), '')
    reduce_only: eq(opt(param('reduce_only')), 'true')
    at_market: is('order_type', 'market_order')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  amend: {symbol: "param('product_id', 'product_symbol')", qty: param('size'), price: param('limit_price'), amends: yes}
  symbol: {symbol: "param('product_id', 'product_symbol')"}
  path: {symbol: "part(path, '/', '3')"}
  read: {symbol: "param('product_id', 'product_ids', 'asset_symbol', 'asset_ids')"}
  amount: {symbol: param('asset_symbol'), qty: param('amount')}
  bracket:
    symbol: param('product_id', 'product_symbol')
    parts:
      - {role: attached, attributes: "take_profit_order{leg}"}
      - {role: attached, attributes: "stop_loss_order{leg}"}
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  leg: {price: param('limit_price')}
  take_profit: {price: param('bracket_take_profit_limit_price')}
  stop_loss: {price: param('bracket_stop_loss_limit_price')}
  leverage: {symbol: "param('product_id', 'product_symbol')", leverage: param('leverage')}
  path_leverage: {symbol: "part(path, '/', '3')", leverage: param('leverage')}
  mode: {margin_mode: param('margin_mode')}
  any_futures: {kind: "'futures'"}
params:
  product: product_id|product_symbol
  # Delta does not know the parameters in ignored. Some clients send them nevertheless.
  ignored: >-
    triggerPrice stopPrice stopLossPrice takeProfitPrice triggerDirection postOnly timeInForce marginMode leverage stopLoss{attached}
    takeProfit{attached}
  attached: triggerPrice price type
  order: >-
    limit_price size side order_type stop_order_type stop_price trail_amount stop_trigger_method bracket_stop_trigger_method
    bracket_stop_loss_limit_price bracket_stop_loss_price bracket_trail_amount bracket_take_profit_limit_price bracket_take_profit_price
    time_in_force mmp post_only reduce_only client_order_id cancel_orders_accepted
  amend: id client_order_id limit_price size mmp post_only stop_price trail_amount
  stop: order_type stop_price trail_amount limit_price
endpoints:
  - {methods: [POST], paths: [/v2/orders], class: trade, effect: increases, value: none, attributes: order, params: +product +order +ignored}
  - {methods: [POST], paths: [/v2/orders/batch], class: trade, effect: increases, value: none, attributes: "orders[order]", params: "+product orders[order]"}
  - {methods: [PUT], paths: [/v2/orders], class: trade, effect: increases, value: none, attributes: amend, params: +product +amend}
  - {methods: [PUT], paths: [/v2/orders/batch], class: trade, effect: increases, value: none, attributes: "orders[amend]", params: "+product orders[amend]"}
  # A bracket closes the whole position at one of two prices.
  - {methods: [POST], paths: [/v2/orders/bracket], class: trade, effect: reduces, attributes: bracket, params: "+product stop_loss_order{stop} take_profit_order{stop} bracket_stop_trigger_method"}
  - methods: [PUT]
    paths: [/v2/orders/bracket]
    class: trade
    effect: reduces
    attributes: bracket
    params: >-
      +product id bracket_stop_loss_limit_price bracket_stop_loss_price bracket_take_profit_limit_price bracket_take_profit_price
      bracket_trail_amount bracket_stop_trigger_method
  - {methods: [POST], paths: [/v2/products/*/orders/leverage], class: trade, effect: setting, attributes: path_leverage, params: leverage}
  - {methods: [POST], paths: [/v2/orders/leverage], class: trade, effect: setting, attributes: leverage, params: +product leverage}
  - {methods: [POST], paths: [/v2/positions/change_margin], class: trade, effect: setting, attributes: symbol, params: +product delta_margin}
  - {methods: [PUT], paths: [/v2/positions/auto_topup], class: trade, effect: setting, attributes: symbol, params: +product auto_topup}
  - {methods: [POST], paths: [/v2/positions/close_all], class: trade, effect: reduces, attributes: any_futures, params: close_all_portfolio close_all_isolated user_id}
  - {methods: [PUT], paths: [/v2/users/margin_mode], class: trade, effect: setting, scope: account, attributes: mode, params: margin_mode subaccount_user_id}
  - {methods: [PUT], paths: [/v2/users/update_mmp], class: trade, effect: setting, scope: account, params: asset window_interval freeze_interval trade_limit delta_limit vega_limit mmp}
  - {methods: [PUT], paths: [/v2/users/reset_mmp], class: trade, effect: setting, params: asset window_interval freeze_interval trade_limit delta_limit vega_limit mmp}
  # These settings include emails about liquidations, and the automatic increase of margins. Warder refuses requests with any of them.
  - {methods: [PUT], paths: [/v2/users/trading_preferences], class: trade, effect: setting, scope: account, params: ""}
  - {methods: [DELETE], paths: [/v2/orders, /v2/orders/all, /v2/orders/batch], class: cancel, attributes: symbol}
  # Delta cancels the orders if these requests stop.
  - {methods: [POST], paths: [/v2/heartbeat, /v2/heartbeat/create, /v2/orders/cancel_after], class: cancel}
  - {methods: [POST], paths: [/v2/wallets/sub_account_balance_transfer], class: transfer, attributes: amount, params: transferrer_user_id transferee_user_id asset_symbol amount}
  - {methods: [GET], paths: [/v2/products/*/orders/leverage], class: read, attributes: path}
  - methods: [GET]
    paths:
      - /v2/orders
      - /v2/orders/**
      - /v2/positions
      - /v2/positions/margined
      - /v2/fills
      - /v2/fills/history/download/csv
      - /v2/wallet/balances
      - /v2/wallet/transactions
      - /v2/wallet/transactions/download
      - /v2/wallets/sub_accounts_transfer_history
      - /v2/users/trading_preferences
      - /v2/sub_accounts
      - /v2/profile
      - /v2/rate_limits/quota
      - /v2/heartbeat
      - /v2/deposits/address
    class: read
    attributes: read
batches: # no error of a single order is published, so it has the form of other errors
  - paths: [/v2/orders/batch]
    errors: {/result: '{"client_order_id":"{param:client_order_id}","error":{"code":"immediate_liquidation","context":{"message":"{message}"}}}'}
refusals: [{status: 400, body: '{"success":false,"error":{"code":"immediate_liquidation","context":{"message":"{message}"}}}'}]
test_fields: {delta: {api_key: apiKey, secret: secret}}
