# BloFin. docs.blofin.com/index.html#authentication
name: blofin
title: BloFin
order_id: [/data/0/orderId, /data/tpslId, /data/algoId]
hosts: [openapi.blofin.com, demo-trading-openapi.blofin.com]
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v1
    signature_covers: [method, path, query, body]
    separates_body: true
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGN", "header:ACCESS-PASSPHRASE"]
    insert: [{at: "header:ACCESS-TIMESTAMP", value: ts, if_absent: true}, {at: "header:ACCESS-NONCE", value: uuid, if_absent: true}]
    time: header('ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    # BloFin signs the parts without separators, and the client chooses the nonce. These conditions allow only one way to split the text.
    require:
      - single(header('ACCESS-NONCE'), '^[0-9a-z-]+$')
      - single(cat(target, method, header('ACCESS-TIMESTAMP')), '(GET|POST|PUT|PATCH|DELETE)[0-9]')
    # The signature is the base64 form of the hexadecimal text.
    sign: hmac('sha256', cred('secret'), cat(target, method, header('ACCESS-TIMESTAMP'), header('ACCESS-NONCE'), body))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-PASSPHRASE", value: cred('passphrase')}
      - {at: "header:ACCESS-SIGN", value: b64(hex(signature))}
attributes:
  # The size counts contracts, which stand for different numbers of coins.
  order:
    symbol: param('instId')
    side: param('side')
    qty: param('size')
    price: if(is('orderType', 'limit', 'post_only', 'fok', 'ioc'), param('price'), '')
    kind: "'futures'"
    reduce_only: eq(opt(param('reduceOnly')), 'true')
    at_market: is('orderType', 'market')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  # The price -1 means a market order.
  algo:
    symbol: param('instId')
    side: param('side')
    qty: if(is('size', '-1'), '', param('size'))
    price: if(is('orderPrice', '-1'), '', param('orderPrice'))
    kind: "'futures'"
    reduce_only: eq(opt(param('reduceOnly')), 'true')
    at_market: is('orderPrice', '-1')
    parts:
      - {role: attached, attributes: "attachAlgoOrders[take_profit]"}
      - {role: attached, attributes: "attachAlgoOrders[stop_loss]"}
  # The size -1 means the whole position. If stop-loss and take-profit both have a price, it is unknown which one will be used.
  tpsl:
    symbol: param('instId')
    side: param('side')
    qty: if(is('size', '-1'), '', param('size'))
    price: "if(any(is('slOrderPrice', '-1'), is('tpOrderPrice', '-1'), not(any(is('slOrderPrice', ''), is('tpOrderPrice', '')))), '', param('slOrderPrice', 'tpOrderPrice'))"
    kind: "'futures'"
    reduce_only: eq(opt(param('reduceOnly')), 'true')
    at_market: all(is('slOrderPrice', '', '-1'), is('tpOrderPrice', '', '-1'))
  amend: {symbol: param('instId'), kind: "'futures'", amends: yes}
  spot: {symbol: param('instId'), side: param('side'), kind: "'spot'"}
  symbol: {symbol: param('instId')}
  read: {symbol: "param('instId', 'currency')"}
  amount: {symbol: param('currency'), qty: param('amount')}
  take_profit: {price: "if(is('tpOrderPrice', '-1'), '', param('tpOrderPrice'))"}
  stop_loss: {price: "if(is('slOrderPrice', '-1'), '', param('slOrderPrice'))"}
  leverage: {symbol: param('instId'), kind: "'futures'", leverage: param('leverage'), margin_mode: param('marginMode')}
  mode: {kind: "'futures'", margin_mode: param('marginMode')}
  position: {symbol: param('instId'), kind: "'futures'"}
  any_futures: {kind: "'futures'"}
params:
  # ccxt also sends type, for post-only orders.
  order: >-
    instId marginMode positionSide side orderType price size reduceOnly clientOrderId tpTriggerPrice tpOrderPrice slTriggerPrice slOrderPrice
    brokerId type leverage
  algo: >-
    instId marginMode positionSide side orderType size clientOrderId orderPrice triggerPrice triggerPriceType reduceOnly brokerId
    attachAlgoOrders[attached] type triggerDirection
  attached: tpTriggerPrice tpOrderPrice tpTriggerPriceType slTriggerPrice slOrderPrice slTriggerPriceType
  tpsl: >-
    instId marginMode positionSide side tpTriggerPrice tpOrderPrice slTriggerPrice slOrderPrice size reduceOnly clientOrderId brokerId
  # ccxt sends some of these to endpoints that do not read them.
  account: instId leverage marginMode positionMode positionSide side
  # The names were not compared with the documentation.
  amend: instId orderId tpslId algoId clientOrderId newClientOrderId newSize newPrice price size triggerPrice orderPrice
  copy_close: instId marginMode positionSide closeType size orderId clientOrderId brokerId
endpoints:
  - {methods: [POST], paths: [/api/v1/trade/order], class: trade, effect: increases, value: none, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/trade/batch-orders], class: trade, effect: increases, value: none, attributes: "[order]", params: "[order]"}
  - {methods: [POST], paths: [/api/v1/trade/order-algo], class: trade, effect: increases, value: none, attributes: algo, params: +algo}
  - {methods: [POST], paths: [/api/v1/trade/order-tpsl], class: trade, effect: increases, value: none, attributes: tpsl, params: +tpsl}
  - {methods: [POST], paths: [/api/v1/copytrading/trade/place-order], class: trade, effect: increases, value: none, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/trade/amend-order, /api/v1/trade/amend-algo, /api/v1/trade/amend-tpsl], class: trade, effect: increases, value: none, attributes: amend, params: +amend}
  - {methods: [POST], paths: [/api/v1/trade/amend-batch-orders], class: trade, effect: increases, value: none, attributes: "[amend]", params: "[amend]"}
  # The documentation's unit of the size was not checked for the spot market, so these orders have no quantity.
  - {methods: [POST], paths: [/api/v1/spot/trade/order], class: trade, effect: increases, value: stated, attributes: spot, params: +order}
  - {methods: [POST], paths: [/api/v1/spot/trade/batch-orders], class: trade, effect: increases, value: stated, attributes: "[spot]", params: "[order]"}
  - {methods: [POST], paths: [/api/v1/spot/trade/order-algo], class: trade, effect: increases, value: stated, attributes: spot, params: +algo}
  - {methods: [POST], paths: [/api/v1/trade/close-position], class: trade, effect: reduces, attributes: position, params: +account clientOrderId brokerId}
  - methods: [POST]
    paths:
      - /api/v1/copytrading/trade/close-position-by-order
      - /api/v1/copytrading/trade/close-position-by-contract
      - /api/v1/copytrading/trade/place-tpsl-by-contract
      - /api/v1/copytrading/trade/place-tpsl-by-order
    class: trade
    effect: reduces
    attributes: any_futures
    params: +copy_close tpTriggerPrice slTriggerPrice
  - {methods: [POST], paths: [/api/v1/account/set-leverage, /api/v1/copytrading/account/set-leverage], class: trade, effect: setting, attributes: leverage, params: +account}
  # These apply to all symbols.
  - {methods: [POST], paths: [/api/v1/account/set-margin-mode, /api/v1/account/set-position-mode, /api/v1/copytrading/account/set-position-mode], class: trade, effect: setting, attributes: mode, params: +account}
  - {methods: [POST], paths: [/api/v1/trade/cancel-batch-orders, /api/v1/trade/cancel-tpsl, /api/v1/spot/trade/cancel-batch-orders], class: cancel, attributes: "[symbol]"}
  - {methods: [POST], paths: [/api/v1/trade/cancel-order, /api/v1/trade/cancel-algo, /api/v1/spot/trade/cancel-order, /api/v1/spot/trade/cancel-algo], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/api/v1/copytrading/trade/cancel-order, /api/v1/copytrading/trade/cancel-tpsl-by-contract, /api/v1/copytrading/trade/cancel-tpsl-by-order], class: cancel}
  - {methods: [POST], paths: [/api/v1/asset/withdrawal-apply], class: withdraw, attributes: amount, params: currency amount address addrType chain dest tag clientId areaCode}
  - {methods: [POST], paths: [/api/v1/asset/transfer], class: transfer, attributes: amount, params: currency amount fromAccount toAccount clientId}
  - {methods: [POST], paths: [/api/v1/asset/demo-apply-money], class: transfer, params: ""} # play money for tests
  - {methods: [GET], paths: [/api/v1/asset/deposit-address], class: read}
  - {methods: [GET], paths: [/api/v1/asset/**, /api/v1/account/**, /api/v1/trade/**, /api/v1/spot/trade/**, /api/v1/copytrading/**, /api/v1/affiliate/**, /api/v1/user/query-apikey], class: read, attributes: read}
batches:
  - paths: [/api/v1/trade/batch-orders, /api/v1/spot/trade/batch-orders]
    errors: {/data: '{"orderId":null,"clientOrderId":"{param:clientOrderId}","code":"152404","msg":"{message}"}'}
  - paths: [/api/v1/trade/amend-batch-orders]
    errors: {/data: '{"orderId":"{param:orderId}","clientOrderId":"{param:clientOrderId}","code":"152404","msg":"{message}"}'}
refusals:
  - {when: rate-limit, status: 429, body: '{"code":"429","msg":"{message}"}'}
  - {when: clock, status: 200, body: '{"code":"152405","msg":"{message}"}'}
  - {status: 200, body: '{"code":"152404","msg":"{message}"}'}
test_fields: {blofin: {api_key: apiKey, secret: secret, passphrase: password}}
