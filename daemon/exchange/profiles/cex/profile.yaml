# CEX.IO Spot Trading. trade.cex.io/docs (REST API, Private API calls)
name: cex
title: CEX.IO
order_id: [/data/orderId]
hosts: [trade.cex.io]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {spot: "{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: s, window: 60s}
schemes:
  - name: action
    # The action is the last part of the path. The method is not signed.
    signature_covers: [path, body]
    strip: ["header:X-AGGR-KEY", "header:X-AGGR-SIGNATURE"]
    insert: [{at: "header:X-AGGR-TIMESTAMP", value: ts, if_absent: true}]
    time: header('X-AGGR-TIMESTAMP')
    sign: hmac('sha256', cred('secret'), cat(part(path, '/', '4'), header('X-AGGR-TIMESTAMP'), body))
    place:
      - {at: "header:X-AGGR-KEY", value: cred('api_key')}
      - {at: "header:X-AGGR-SIGNATURE", value: b64(signature)}
attributes:
  # The symbol is the currency that is bought or sold. It does not name the currency in which the order is paid (currency2). So amounts in
  # that currency are attributes only if it is money; otherwise 1 could be one dollar or one bitcoin.
  order:
    symbol: param('currency1')
    side: param('side')
    qty: param('amountCcy1')
    quote_qty: if(is('currency2', 'USD', 'EUR', 'GBP', 'USDT', 'USDC'), param('amountCcy2'), '')
    price: if(all(is('orderType', 'Limit', 'StopLimit', 'Stop Limit'), is('type', '', 'Stop Limit')), param('price'), '') # ccxt sends type for stop orders
    qty_in_coins: is('currency2', 'USD', 'EUR', 'GBP', 'USDT', 'USDC')
    kind: "'spot'"
  symbol: {symbol: "param('pair', 'currency')"}
  amount: {symbol: param('currency'), qty: param('amount')}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    clientOrderId currency1 currency2 accountId orderType side timestamp amountCcy1|amountCcy2 price timeInForce expireTime stopPrice type comment
    reduceOnly postOnly stopLossPrice takeProfitPrice trailingAmount trailingPercent
endpoints:
  - {methods: [POST], paths: [/api/spot/rest/do_my_new_order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/spot/rest/do_cancel_my_order, /api/spot/rest/do_cancel_all_orders], class: cancel}
  - {methods: [POST], paths: [/api/spot/rest/do_my_internal_transfer], class: transfer, attributes: amount, params: currency amount fromAccountId toAccountId}
  - {methods: [POST], paths: [/api/spot/rest/do_deposit_funds_from_wallet, /api/spot/rest/do_withdrawal_funds_to_wallet], class: transfer, attributes: amount, params: currency amount accountId clientTxId}
  - {methods: [POST], paths: [/api/spot/rest/do_create_account], class: keymgmt}
  - {methods: [POST], paths: ["/api/spot/rest/get_*"], class: read, attributes: symbol}
refusals:
  - {when: rate-limit, status: 429, body: '{"error":"API rate limit reached","message":"{message}"}'}
  - {status: 400, body: '{"error":"{message}"}'}
test_fields: {cex: {api_key: apiKey, secret: secret}}
