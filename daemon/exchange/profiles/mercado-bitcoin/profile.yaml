# Mercado Bitcoin. www.mercadobitcoin.com.br/trade-api
# All requests have the same path. The signature covers this path and the body.
# Each request of a key must have a higher nonce than the previous one. The caller supplies it: the current time, in any unit.
name: mercado-bitcoin
title: Mercado Bitcoin
order_id: [/response_data/order/order_id]
hosts: [www.mercadobitcoin.net, api.mercadobitcoin.net]
public_hosts: [www.mercadobitcoin.com.br]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s} # Mercado Bitcoin has no time limit
rpc_method: tapi_method
schemes:
  - name: tapi
    signature_covers: [method, path, body]
    strip: ["header:TAPI-ID", "header:TAPI-MAC"]
    nonce: form:tapi_nonce
    time: param('tapi_nonce')
    sign: hmac('sha512', cred('secret'), cat('/tapi/v3/?', body))
    place:
      - {at: "header:TAPI-ID", value: cred('api_key')}
      - {at: "header:TAPI-MAC", value: hex(signature)}
attributes:
  buy: {symbol: param('coin_pair'), side: "'buy'", qty: param('quantity'), price: param('limit_price'), qty_in_coins: yes, kind: "'spot'"}
  sell: {symbol: param('coin_pair'), side: "'sell'", qty: param('quantity'), price: param('limit_price'), qty_in_coins: yes, kind: "'spot'"}
  market_buy: {symbol: param('coin_pair'), side: "'buy'", quote_qty: param('cost'), kind: "'spot'"}
  market_sell: {symbol: param('coin_pair'), side: "'sell'", qty: param('quantity'), kind: "'spot'"}
  symbol: {symbol: "param('coin_pair', 'coin')"}
  amount: {symbol: param('coin'), qty: param('quantity')}
params:
  signed: tapi_method tapi_nonce
  # Mercado Bitcoin does not know these parameters. Some clients send them nevertheless.
  ignored: clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/tapi/v3/], rpc_methods: [place_buy_order], class: trade, effect: increases, value: stated, attributes: buy, params: +signed coin_pair quantity limit_price async +ignored}
  - {methods: [POST], paths: [/tapi/v3/], rpc_methods: [place_sell_order], class: trade, effect: increases, value: stated, attributes: sell, params: +signed coin_pair quantity limit_price async +ignored}
  - {methods: [POST], paths: [/tapi/v3/], rpc_methods: [place_market_buy_order], class: trade, effect: increases, value: stated, attributes: market_buy, params: +signed coin_pair cost async +ignored}
  - {methods: [POST], paths: [/tapi/v3/], rpc_methods: [place_market_sell_order], class: trade, effect: increases, value: none, attributes: market_sell, params: +signed coin_pair quantity async +ignored}
  - methods: [POST]
    paths: [/tapi/v3/]
    rpc_methods: [withdraw_coin]
    class: withdraw
    attributes: amount
    params: +signed coin quantity address account_ref destination_tag tx_fee tx_aggregate via_blockchain description network
  - {methods: [POST], paths: [/tapi/v3/], rpc_methods: [cancel_order], class: cancel, attributes: symbol, params: +signed coin_pair order_id async clientOrderId}
  - {methods: [POST], paths: [/tapi/v3/], rpc_methods: [get_account_info, list_system_messages], class: read, params: +signed level}
  - methods: [POST]
    paths: [/tapi/v3/]
    rpc_methods: [get_order, list_orders, list_orderbook, get_withdrawal]
    class: read
    attributes: symbol
    params: +signed coin_pair coin order_id order_type status_list has_fills from_id to_id from_timestamp to_timestamp full withdrawal_id
  # ccxt has functions for API 4, and signs them in this way. API 4 requires a login instead, so it refuses them.
  - methods: [POST, PATCH]
    paths: [/api/v4/v3/]
    rpc_methods:
      - accounts
      - accounts/{accountId}/{symbol}/transfers/internal
      - accounts/{accountId}/wallet/{symbol}/deposits/{depositId}
    class: withdraw
    params: +signed
    signature_does_not_cover: [method, path]
  - {methods: [POST], paths: [/api/v4/v3/], rpc_methods: [oauth2/token], class: token, params: +signed, signature_does_not_cover: [method, path]}
refusals: [{status: 200, body: '{"status_code":403,"error_message":"{message}"}'}]
redact: [access_token]
test_fields: {mercado: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
