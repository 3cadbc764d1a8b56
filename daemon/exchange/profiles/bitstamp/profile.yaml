# Bitstamp v2. www.bitstamp.net/api/#section/Authentication
name: bitstamp
title: Bitstamp
order_id: [/id]
hosts: [www.bitstamp.net]
secret_fields: {api_key: utf8, secret: utf8}
rate_limits: # bitstamp.net/api, "Request limits"
  - {per: credential, limit: 400, window: 1s}
  - {per: credential, limit: 10000, window: 10m}
clock: {unit: ms, window: 60s}
schemes:
  - name: v2
    signature_covers: [method, host, path, query, body]
    match: {methods: [GET, POST]}
    strip: ["header:X-Auth", "header:X-Auth-Signature"]
    insert:
      - {at: "header:X-Auth-Nonce", value: uuid, if_absent: true}
      - {at: "header:X-Auth-Timestamp", value: ts, if_absent: true}
      - {at: "header:X-Auth-Version", value: "'v2'"}
    time: header('X-Auth-Timestamp')
    # The signed text has no separators. If it contained a second timestamp, a part of it could be sent as the body of another request.
    let: [{name: message, is: "cat('BITSTAMP ', cred('api_key'), method, host, path, query, opt(header('Content-Type')), header('X-Auth-Nonce'), header('X-Auth-Timestamp'), 'v2', body)"}]
    require: ["single(message, '[0-9]{13}v2')"]
    sign: hmac('sha256', cred('secret'), message)
    place:
      - {at: "header:X-Auth", value: "cat('BITSTAMP ', cred('api_key'))"}
      - {at: "header:X-Auth-Signature", value: hex(signature)}
attributes:
  limit:
    symbol: part(path, '/', '4')
    side: part(path, '/', '3')
    qty: param('amount')
    price: param('price')
    qty_in_coins: yes
    leverage: param('leverage')
    borrows: any(on('margin_mode'), on('leverage'))
    no_value: all(eq(part(path, '/', '3'), 'sell'), on('limit_price')) # the purchase that follows can cost more than the sale
    parts:
      - {role: attached, attributes: follow_up}
  market:
    symbol: part(path, '/', '5')
    side: part(path, '/', '3')
    qty: param('amount')
    qty_in_coins: yes
    leverage: param('leverage')
    borrows: any(on('margin_mode'), on('leverage'))
  # The amount of an instant order is in quote currency when it buys, and in coins when it sells without amount_in_counter.
  instant: {symbol: "part(path, '/', '5')", side: "part(path, '/', '3')", qty: param('amount'), qty_in_quote: "any(eq(opt(part(path, '/', '3')), 'buy'), on('amount_in_counter'))"}
  replace: {qty: param('amount'), price: param('price'), amends: yes}
  close: {symbol: param('market'), kind: "'futures'"}
  path: {symbol: "if(eq(part(path, '/', '4'), 'all'), '', part(path, '/', '4'))"}
  fee: {symbol: "part(path, '/', '5')"}
  currency: {symbol: param('currency'), qty: param('amount')}
  amount: {qty: param('amount')}
  # With limit_price, Bitstamp places the opposite order after the first one is filled.
  follow_up: {price: param('limit_price')}
params:
  # Some clients also send trigger prices in parameters that the broker does not know and ignores.
  order: >-
    amount limit_price daily_order ioc_order fok_order moc_order gtd_order expire_time client_order_id margin_mode leverage stop_price
    activation_price trigger trailing_delta subtype reduce_only reduceOnly timeInForce postOnly triggerPrice
    stopLossPrice takeProfitPrice
  withdrawal: >-
    amount address destination_tag memo_id network vasp_uuid contact_uuid contact_thirdparty transaction_purpose
  bank: >-
    amount account_currency name iban bic address postal_code city country type bank_name bank_address bank_postal_code bank_city
    bank_country currency comment intermed_routing_num_or_bic international
endpoints:
  - {methods: [POST], paths: [/api/v2/buy/instant/*/, /api/v2/sell/instant/*/], class: trade, effect: increases, value: stated, attributes: instant, params: amount amount_in_counter client_order_id}
  - {methods: [POST], paths: [/api/v2/buy/market/*/, /api/v2/sell/market/*/], class: trade, effect: increases, value: stated, attributes: market, params: +order}
  - {methods: [POST], paths: [/api/v2/buy/*/, /api/v2/sell/*/], class: trade, effect: increases, value: stated, attributes: limit, params: +order price}
  - {methods: [POST], paths: [/api/v2/replace_order/], class: trade, effect: increases, value: none, attributes: replace, params: id orig_client_order_id amount price client_order_id}
  # These only close positions, but count like market orders. With one exit in the profile, Warder would no longer spare the spot sales that it
  # cannot tell from entries, nor warn of them.
  - {methods: [POST], paths: [/api/v2/close_position/], class: trade, effect: increases, value: none, attributes: close, params: position_id}
  - {methods: [POST], paths: [/api/v2/close_positions/], class: trade, effect: increases, value: none, attributes: close, params: market margin_mode order_type}
  - {methods: [POST], paths: [/api/v2/cancel_order/, /api/v2/cancel_all_orders/, /api/v2/withdrawal/cancel/], class: cancel}
  # The "?" is not signed. So a signature for /cancel_all_orders/btcusd/ is also valid for /cancel_all_orders/?btcusd/, which cancels all orders.
  - {methods: [POST], paths: [/api/v2/cancel_all_orders/*/], class: cancel, attributes: path, signature_does_not_cover: [query]}
  - {methods: [POST], paths: ["/api/v2/*_withdrawal/"], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/api/v2/withdrawal/open/], class: withdraw, attributes: amount, params: +bank}
  # A rejected deposit goes back to its sender. Contacts and registrations decide where withdrawals can go.
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/api/v2/crypto-transactions/deposits/*/reject/], class: withdraw, params: ""}
  - methods: [POST]
    paths: [/api/v2/travel_rule/contacts/, /api/v2/travel_rule/utxo/xpub_registrations/, /api/v2/travel_rule/utxo/xpub_registrations/*/revoke/]
    class: withdraw
    params: ""
  - {methods: [POST], paths: [/api/v2/earn/subscribe/, /api/v2/earn/unsubscribe, /api/v2/earn/unsubscribe/, /api/v2/earn/subscriptions/setting/], class: transfer, attributes: currency, params: currency yield_type amount setting}
  - {methods: [POST], paths: [/api/v2/liquidation_address/new/], class: transfer, params: liquidation_currency}
  - {methods: [POST], paths: [/api/v2/revoke_all_api_keys/], class: keymgmt}
  - {methods: [POST], paths: [/api/v2/transfer-to-main/, /api/v2/transfer-from-main/], class: transfer, attributes: currency, params: amount currency subAccount}
  - {methods: [POST], paths: [/api/v2/websockets_token/], class: token}
  - {methods: [POST], paths: [/api/v2/fees/trading/*, /api/v2/fees/withdrawal/*/], class: read, attributes: fee, signature_does_not_cover: [query]}
  - {methods: [POST], paths: [/api/v2/balance/*/, /api/v2/account_balances/*/, /api/v2/open_orders/*/, /api/v2/user_transactions/*/, /api/v2/fees/trading/*/], class: read, attributes: path, signature_does_not_cover: [query]}
  - {methods: [POST], paths: [/api/v2/balance/, /api/v2/account_balances/, /api/v2/order_status/, /api/v2/user_transactions/, /api/v2/withdrawal-requests/, /api/v2/fees/trading/, /api/v2/fees/withdrawal/, /api/v2/crypto-transactions/, "/api/v2/*_address/", /api/v2/open_order, /api/v2/open_order/, /api/v2/my_trading_pairs/, /api/v2/withdrawal/status/, /api/v2/liquidation_address/info/, /api/v2/btc_unconfirmed/, /api/v2/get_max_order_amount/, /api/v2/order_data/, /api/v2/account_order_data/], class: read}
  - {methods: [GET], paths: [/api/v2/travel_rule/**, /api/v2/contacts/*/, /api/v2/crypto-transactions/deposits/, /api/v2/earn/subscriptions/, /api/v2/earn/transactions/, /api/v2/trade_history/, /api/v2/trade_history/*], class: read}
  - {methods: [POST], paths: [/api/v2/open_orders/, /api/v2/estimated_order_impact/, /api/v2/collateral_change_impact/, /api/v2/instant_convert_address/info/], class: read}
  - {methods: [GET], paths: [/api/v2/open_positions/*/, /api/v2/position_history/*/, /api/v2/trade_history/*/], class: read, attributes: path, signature_does_not_cover: [query]}
  - methods: [GET]
    paths:
      - /api/v2/open_positions/
      - /api/v2/position_status/*/
      - /api/v2/position_history/
      - /api/v2/position_settlement_transactions/
      - /api/v2/position_settlement_transactions/*/
      - /api/v2/margin_info/
      - /api/v2/leverage_settings/
      - /api/v2/collateral_currencies/
      - /api/v2/my_markets/
    class: read
account:
  orders:
    - name: orders
      open: {method: POST, url: "https://www.bitstamp.net/api/v2/open_orders/all/"}
      order: {id: "field('/id')", symbol: "field('/currency_pair')"}
      cancel: {method: POST, url: "https://www.bitstamp.net/api/v2/cancel_order/", body: "id={id}"}
refusals:
  - {when: clock, status: 403, body: '{"status":"error","reason":"Invalid nonce","code":"API0004","message":"{message}"}'}
  - {status: 403, body: '{"status":"error","reason":"No permission found","code":"API0003","error":"{message}"}'}
redact: [token]
test_fields: {bitstamp: {api_key: apiKey, secret: secret}}
