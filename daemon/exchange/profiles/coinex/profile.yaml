# CoinEx v2, and v1 of its perpetuals. docs.coinex.com/api/v2/authorization
# In v2, a bot can sign with an HMAC, as documented, or with a hash of the message and the secret, as ccxt does. Warder sends the second form.
name: coinex
title: CoinEx
order_id: [/data/order_id]
hosts: [api.coinex.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v2
    signature_covers: [method, path, query, body]
    match: {paths: [/v2/**]}
    strip: ["header:X-COINEX-KEY", "header:X-COINEX-SIGN"]
    insert: [{at: "header:X-COINEX-TIMESTAMP", value: ts, if_absent: true}]
    time: header('X-COINEX-TIMESTAMP')
    window: opt(header('X-COINEX-WINDOWTIME'))
    let:
      - {name: target, is: "if(empty(query), path, cat(path, '?', query))"}
      - {name: message, is: "cat(method, target, body, header('X-COINEX-TIMESTAMP'))"}
      - {name: mac, is: "hmac('sha256', cred('secret'), message)"}
    # eq does not take constant time, so it compares digests of the signatures.
    sign: if(eq(sha256(opt(stripped('header:X-COINEX-SIGN'))), sha256(hex(mac))), mac, sha256(cat(message, cred('secret'))))
    place:
      - {at: "header:X-COINEX-KEY", value: cred('api_key')}
      - {at: "header:X-COINEX-SIGN", value: hex(signature)}
  - name: perpetual-v1
    signature_covers: []
    match: {paths: [/perpetual/v1/**], content: [form]}
    strip: ["header:AccessId", "header:Authorization"]
    insert:
      - {at: "form:access_id", value: cred('api_key')}
      - {at: "form:timestamp", value: ts, if_absent: true}
    time: param('timestamp')
    window: cat(opt(param('windowtime')), opt(param('recvWindow')))
    # If the caller signed the request, its parameters are already in the right order. Otherwise, Warder signs them sorted by name.
    sign: sha256(cat(if(empty(opt(stripped('header:AccessId'))), body_sorted, body), '&secret_key=', cred('secret')))
    place:
      - {at: "header:AccessId", value: cred('api_key')}
      - {at: "header:Authorization", value: hex(signature)}
attributes:
  # ccy names the unit of a spot market order. Without ccy, the unit is unclear for orders that buy, so they have no quantity.
  spot:
    symbol: param('market')
    side: param('side')
    qty: if(all(is('type', 'market'), not(all(is('ccy', ''), is('side', 'sell')))), '', param('amount'))
    price: if(is('type', 'market'), '', param('price'))
    qty_in_coins: is('ccy', '')
    kind: if(is('market_type', 'MARGIN'), 'margin', 'spot')
  # Quantities are in coins for USDT markets, and in dollars for inverse markets such as BTCUSD.
  futures:
    symbol: param('market')
    side: param('side')
    qty: param('amount')
    price: if(is('type', 'market'), '', param('price'))
    qty_in_coins: contains('market', 'USDT')
    kind: "'futures'"
  # Only limit orders can be changed, and stop orders. A stop order may become a market order, whose amount is in an unknown currency.
  modify:
    symbol: param('market')
    qty: param('amount')
    price: param('price')
    qty_in_coins: "any(eq(part(path, '/', '2'), 'spot'), contains('market', 'USDT'))"
    kind: &modified if(starts_with(path, '/v2/futures/'), 'futures', if(is('market_type', 'MARGIN'), 'margin', 'spot'))
    amends: yes
  modify_stop: {symbol: param('market'), kind: *modified, amends: yes}
  symbol: {symbol: "param('market', 'ccy')"}
  cancel: {symbol: param('market')}
  amount: {symbol: param('ccy'), qty: "param('amount', 'borrow_amount')"}
  close: {symbol: param('market'), kind: "'futures'", price: "if(is('type', 'market'), '', param('price'))"}
  setting:
    symbol: param('market')
    kind: "'futures'"
    leverage: param('leverage')
    margin_mode: opt(lookup(param('margin_mode', 'position_type'), 'unknown', 'isolated', 'isolated', '1', 'isolated', 'cross', 'cross', '2', 'cross'))
params:
  order: market market_type side type ccy amount price client_id is_hide stp_mode trigger_price trigger_price_type
  modify: market market_type order_id stop_id amount price trigger_price
  position: market market_type margin_mode leverage amount type price client_id is_hide stop_loss_type stop_loss_price take_profit_type take_profit_price
  position_stop: stop_loss_id stop_loss_amount take_profit_id take_profit_amount
  withdrawal: ccy chain to_address withdraw_method memo amount extra{extra} remark
  extra: chain_id
  transfer: from_account_type to_account_type from_user_name to_user_name ccy amount market account_type
endpoints:
  - {methods: [POST], paths: [/v2/spot/order, /v2/spot/stop-order], class: trade, effect: increases, value: stated, attributes: spot, params: +order}
  - {methods: [POST], paths: [/v2/futures/order, /v2/futures/stop-order], class: trade, effect: increases, value: stated, attributes: futures, params: +order}
  - {methods: [POST], paths: [/v2/spot/batch-order, /v2/spot/batch-stop-order], class: trade, effect: increases, value: stated, attributes: "orders[spot]", params: "market orders[order]"}
  - {methods: [POST], paths: [/v2/futures/batch-order, /v2/futures/batch-stop-order], class: trade, effect: increases, value: stated, attributes: "orders[futures]", params: "market orders[order]"}
  - {methods: [POST], paths: [/v2/spot/modify-order, /v2/futures/modify-order], class: trade, effect: increases, value: stated, attributes: modify, params: +modify}
  - {methods: [POST], paths: [/v2/spot/modify-stop-order, /v2/futures/modify-stop-order], class: trade, effect: increases, value: none, attributes: modify_stop, params: +modify}
  - methods: [POST]
    paths:
      - /v2/futures/close-position
      - /v2/futures/set-position-stop-loss
      - /v2/futures/set-position-take-profit
      - /v2/futures/modify-position-stop-loss
      - /v2/futures/modify-position-take-profit
    class: trade
    effect: reduces
    attributes: close
    params: +position +position_stop
  - {methods: [POST], paths: [/v2/futures/adjust-position-margin, /v2/futures/adjust-position-leverage], class: trade, effect: setting, attributes: setting, params: +position}
  - {methods: [POST], paths: [/v2/spot/cancel-order, /v2/spot/cancel-all-order, /v2/spot/cancel-batch-order, /v2/spot/cancel-stop-order, /v2/spot/cancel-order-by-client-id, /v2/spot/cancel-batch-stop-order, /v2/spot/cancel-stop-order-by-client-id, /v2/futures/cancel-batch-stop-order, /v2/futures/cancel-stop-order-by-client-id, /v2/futures/cancel-order, /v2/futures/cancel-all-order, /v2/futures/cancel-batch-order, /v2/futures/cancel-stop-order, /v2/futures/cancel-order-by-client-id, /v2/assets/cancel-withdraw], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v2/futures/cancel-position-stop-loss, /v2/futures/cancel-position-take-profit], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v2/assets/withdraw], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/v2/assets/transfer, /v2/account/subs/transfer], class: transfer, attributes: amount, params: +transfer}
  - {methods: [POST], paths: [/v2/assets/margin/borrow, /v2/assets/margin/repay], class: transfer, attributes: amount, params: market ccy borrow_id amount|borrow_amount is_auto_renew}
  - {methods: [POST], paths: [/v2/assets/renewal-deposit-address], class: transfer, attributes: symbol, params: ccy chain}
  - {methods: [POST], paths: [/v2/account/subs, /v2/account/subs/frozen, /v2/account/subs/unfrozen, /v2/account/subs/api, /v2/account/subs/edit-api, /v2/account/subs/delete-api], class: keymgmt}
  - {methods: [GET], paths: [/v2/account/subs/api, /v2/account/subs/api-detail], class: keymgmt} # the response contains the keys' secrets
  - {methods: [POST], paths: [/perpetual/v1/market/adjust_leverage], class: trade, effect: setting, attributes: setting, params: market leverage position_type windowtime}
  - {methods: [GET], paths: [/v2/account/**, /v2/assets/**, /v2/spot/**, /v2/futures/**], class: read, attributes: symbol}
# Tested with ccxt 4.4.90. Later versions do not support CoinEx.
batches:
  - paths: [/v2/spot/batch-order, /v2/spot/batch-stop-order, /v2/futures/batch-order, /v2/futures/batch-stop-order]
    errors: {/data: '{"code":4011,"data":{},"message":"{message}"}'}
refusals: [{status: 200, body: '{"code":4011,"data":{},"message":"{message}"}'}]
redact: [secret_key]
test_fields: {coinex: {api_key: apiKey, secret: secret}}

notes:
  signature_covers: nothing in `/perpetual/v1`
  signed_for_bots: all in `/v2`
  signature_lifetime: 'in `/v2`: as long as the exchange allows, because the receive-window header is not signed'
