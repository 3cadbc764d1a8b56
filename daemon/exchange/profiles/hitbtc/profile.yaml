# HitBTC v3, also at Bequant and FMFW.io. api.hitbtc.com/#hs256
name: hitbtc
title: HitBTC
order_id: [/id]
hosts: [api.hitbtc.com, api.demo.hitbtc.com, api.bequant.io, api.fmfw.io]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: hs256
    signature_covers: [method, path, query, body]
    strip: ["header:Authorization"]
    let:
      - {name: stamp, is: "if(empty(opt(stripped('header:Authorization'))), ts, part(b64dec(part(stripped('header:Authorization'), ' ', '1')), ':', '2'))"}
      - {name: target, is: "if(empty(query), path, cat(path, '?', query))"}
    time: stamp
    sign: hmac('sha256', cred('secret'), cat(method, target, body, stamp))
    place:
      - at: "header:Authorization"
        value: cat('HS256 ', b64(join(':', cred('api_key'), hex(signature), stamp)))
attributes:
  order:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('close_position'), '', param('quantity'))
    price: if(is('type', '', 'limit', 'stopLimit', 'takeProfitLimit'), param('price'), '')
    qty_in_coins: eq(method, 'POST') # a new price in a change of an order may have no effect
    kind: part(path, '/', '3')
    borrows: eq(part(path, '/', '3'), 'margin')
    amends: eq(method, 'PATCH')
    reduce_only: all(not(eq(part(path, '/', '3'), 'spot')), eq(opt(param('reduce_only')), 'true'))
    at_market: is('type', 'market', 'stopMarket', 'takeProfitMarket')
  position: {symbol: "part(path, '/', '6')", price: param('price'), kind: "part(path, '/', '3')"}
  positions: {symbol: param('symbol'), kind: "part(path, '/', '3')"}
  symbol: {symbol: "param('symbol', 'currency')"}
  cancel: {symbol: param('symbol')}
  amount: {symbol: param('currency'), qty: param('amount')}
  account: {symbol: "part(path, '/', '6')", leverage: param('leverage'), kind: "part(path, '/', '3')"}
  settings: {leverage: param('leverage')}
params:
  # Some clients also send trigger prices in parameters that the broker does not know and ignores.
  order: >-
    client_order_id symbol side type time_in_force quantity price stop_price expire_time strict_validate post_only display_quantity take_rate
    make_rate margin_mode reduce_only close_position triggerPrice stopLossPrice takeProfitPrice
  replace: client_order_id new_client_order_id quantity price stop_price strict_validate
  position: symbol margin_mode margin_balance leverage strict_validate
endpoints:
  - {methods: [POST], paths: [/api/3/spot/order, /api/3/futures/order, /api/3/margin/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [PATCH], paths: [/api/3/spot/order/*, /api/3/futures/order/*, /api/3/margin/order/*], class: trade, effect: increases, value: stated, attributes: order, params: +replace}
  - {methods: [POST], paths: [/api/3/spot/order/list, /api/3/futures/order/list, /api/3/margin/order/list], class: trade, effect: increases, value: stated, attributes: "orders[order]", params: "order_list_id contingency_type orders[order]"}
  - {methods: [DELETE], paths: [/api/3/spot/order, /api/3/futures/order, /api/3/margin/order], class: cancel, attributes: cancel}
  - {methods: [DELETE], paths: [/api/3/spot/order/*, /api/3/futures/order/*, /api/3/margin/order/*], class: cancel} # the order's id alone determines what is cancelled
  - {methods: [DELETE], paths: [/api/3/margin/position, /api/3/futures/position], class: trade, effect: reduces, attributes: positions, params: symbol}
  - {methods: [DELETE], paths: [/api/3/margin/position/*/*, /api/3/futures/position/*/*], class: trade, effect: reduces, attributes: position, params: +position price}
  - {methods: [PUT], paths: [/api/3/margin/account/*/*, /api/3/futures/account/*/*], class: trade, effect: setting, attributes: account, params: +position}
  - {methods: [PUT], paths: [/api/3/futures/margin-settings/*, /api/3/margin-settings/*, /api/3/margin/margin-settings/*], class: trade, effect: setting, scope: account, attributes: settings, params: +position enabled}
  # A withdrawal can be prepared first. PUT confirms it, and DELETE cancels it.
  - {methods: [PUT], paths: [/api/3/wallet/crypto/withdraw/*], class: withdraw, params: id}
  - {methods: [DELETE], paths: [/api/3/wallet/crypto/withdraw/*], class: cancel}
  - {methods: [POST], paths: [/api/3/wallet/crypto/withdraw], class: withdraw, attributes: amount, params: currency amount address payment_id include_fee auto_commit use_offchain fee_level public_comment network_code}
  - {methods: [POST], paths: [/api/3/wallet/internal/withdraw], class: withdraw, attributes: amount, params: currency amount identifier by public_comment}
  - {methods: [POST], paths: [/api/3/wallet/convert], class: trade, effect: increases, value: none, params: from_currency to_currency amount}
  - {methods: [POST], paths: [/api/3/wallet/airdrops/*/claim], class: transfer, params: id}
  - {methods: [POST], paths: [/api/3/sub-account/transfer, /api/3/sub-account/transfer/sub-to-super, /api/3/sub-account/transfer/sub-to-sub], class: transfer, attributes: amount, params: sub_account_id sub_account_id_to sub_account_email_to type currency amount}
  - {methods: [POST], paths: [/api/3/sub-account/freeze, /api/3/sub-account/activate, /api/3/sub-account/acl], class: keymgmt}
  - {methods: [GET], paths: [/api/3/user/api-keys], class: keymgmt}
  - {methods: [POST], paths: [/api/3/wallet/crypto/check-offchain-available, /api/3/wallet/crypto/fees/estimate, /api/3/wallet/crypto/fee/estimate/bulk], class: read}
  - {methods: [POST], paths: [/api/3/wallet/transfer], class: transfer, attributes: amount, params: currency amount source destination}
  - {methods: [POST], paths: [/api/3/wallet/crypto/address], class: transfer, attributes: symbol, params: currency network_code network}
  - {methods: [GET], paths: [/api/3/spot/**, /api/3/margin/**, /api/3/futures/**, /api/3/wallet/**, /api/3/margin-settings, /api/3/sub-account, /api/3/sub-account/**], class: read, attributes: symbol}
refusals: [{status: 403, body: '{"error":{"code":1003,"message":"Action is forbidden for this API key","description":"{message}"}}'}]
test_fields: {hitbtc: {api_key: apiKey, secret: secret}, bequant: {api_key: apiKey, secret: secret}, fmfwio: {api_key: apiKey, secret: secret}}
