# IQ Option. Its interface is unofficial. The messages are those of iqoptionapi/iqoptionapi@828c994 and quadcode/client-sdk-js@f35ebbc.
# The session opens the whole website, so no HTTP request is listed: the logout would end it for all bots. Trades with leverage are not
# listed either, because they can lose more than their stake.
name: iq-option
title: IQ Option
experimental: true
hosts: [iqoption.com]
secret_fields: {api_key: utf8} # the cookie ssid, which is also the secret
clock: {unit: ms, window: 60s}
attributes:
  binary:
    symbol: param('active_id')
    side: "'buy'"
    quote_qty: param('price') # the stake
    account: &account if(eq(recall(param('user_balance_id'), 'type'), '4'), 'demo', 'real') # 1 is real, and 2 a tournament
  digital:
    # doEURUSD202701150805PT5MCSPT in version 1.0, and later do1A20270115D080500T5MCSPT, with the asset's number
    symbol: capture(param('instrument_id'), '^do([A-Z0-9-]+?)(?:[0-9]{12}P|A[0-9]{8}D[0-9]{6})T[0-9]+M[CP][A-Z0-9]+$')
    side: "'buy'"
    quote_qty: param('amount')
    account: *account
    refuse:
      - if: not(starts_with(opt(param('instrument_id')), opt(cat('do', param('asset_id'), 'A'))))
        because: asset_id must be the asset in instrument_id
  closing: # the message names no balance, but the events and lists of positions do
    account: if(eq(recall(recall_each('position ', 'balance', 'options_ids', 'position_id', 'position_ids'), 'type'), '4'), 'demo', 'real')
params:
  message: name request_id local_time
  login: ssid protocol session_id client_session_id
  call: name version body{*}
  subscription: name version params{*}
  binary_call: name version body{binary}
  binary: user_balance_id active_id option_type_id direction expired expiration_size price profit_percent refund_value value
  digital_call: name version body{digital}
  digital: user_balance_id instrument_id instrument_index asset_id amount
  closing_call: name version body{closing}
  closing: options_ids[]|position_id|position_ids{*} # iqoptionapi puts its list into another one
refusals: [{status: 403, body: '{"isSuccessful":false,"message":"{message}"}'}]
order_id: [/msg/id]
sockets:
  - name: echo
    hosts: {iqoption.com: iqoption.com, ws.iqoption.com: iqoption.com}
    paths: [/echo/websocket]
    headers: [User-Agent]
    message_name: >-
      if(any(eq(json('/name'), 'sendMessage'), eq(json('/name'), 'subscribeMessage')),
      join('/', json('/name'), json('/msg/name')), capture(json('/name'), '^([A-Za-z_]+)$'))
    id: /request_id
    schemes:
      - name: ssid
        match: {rpc_methods: [ssid]}
        strip: ["json:/msg"]
        place: [{at: "json:/msg", value: cred('api_key')}]
      - name: authenticate
        match: {rpc_methods: [authenticate]}
        strip: ["json:/msg/ssid"]
        require: ["eq(json('/msg/protocol'), '3')"]
        place: [{at: "json:/msg/ssid", value: cred('api_key')}]
    messages:
      - {rpc_methods: [sendMessage/binary-options.open-option], class: trade, effect: increases, value: stated, attributes: "msg/body{binary}", params: "+message msg{binary_call}"}
      - rpc_methods: [sendMessage/digital-options.place-digital-option]
        class: trade
        effect: increases
        value: stated
        attributes: "msg/body{digital}"
        params: "+message msg{digital_call}"
      - rpc_methods:
          - sendMessage/sell-options
          - sendMessage/binary-options.sell-options
          - sendMessage/digital-options.close-position
          - sendMessage/digital-options.close-position-batch
        class: trade
        effect: reduces
        attributes: "msg/body{closing}"
        params: "+message msg{closing_call}"
      - {rpc_methods: [ssid], class: read, params: +message}
      - {rpc_methods: [authenticate], class: read, params: "+message msg{login}"}
      - rpc_methods: [heartbeat, setOptions, setActives, unsubscribeMessage, api_option_init_all, api_game_betinfo, api_game_getoptions]
        class: read
        params: "+message msg{*}"
      - class: read
        params: "+message msg{call}"
        rpc_methods:
          - sendMessage/core.get-profile
          - sendMessage/get-balances
          - sendMessage/internal-billing.get-balances
          - sendMessage/get-initialization-data
          - sendMessage/get-instruments
          - sendMessage/get-underlying-list
          - sendMessage/get-strike-list
          - sendMessage/get-candles
          - sendMessage/get-options
          - sendMessage/get-order
          - sendMessage/get-position
          - sendMessage/get-positions
          - sendMessage/get-position-history
          - sendMessage/digital-options.get-position
          - sendMessage/digital-options.get-positions
          - sendMessage/portfolio.get-positions
          - sendMessage/portfolio.get-history-positions
      - class: read
        params: "+message msg{subscription}"
        rpc_methods:
          - subscribeMessage/candle-generated
          - subscribeMessage/candles-generated
          - subscribeMessage/commission-changed
          - subscribeMessage/instrument-quotes-generated
          - subscribeMessage/top-assets-updated
          - subscribeMessage/traders-mood-changed
          - subscribeMessage/internal-billing.balance-changed
          - subscribeMessage/portfolio.order-changed
          - subscribeMessage/portfolio.position-changed
    refusals: # iqoptionapi waits for ever unless the answer has the name that it expects
      - {rpc_methods: [ssid], body: '{"name":"profile","request_id":"{json:/request_id}","msg":false,"message":"{message}"}'}
      - {rpc_methods: [authenticate], body: '{"name":"authenticated","request_id":"{json:/request_id}","msg":false,"message":"{message}"}'}
      - rpc_methods: [sendMessage/binary-options.open-option]
        body: '{"name":"option","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'
      - rpc_methods: [sendMessage/digital-options.place-digital-option]
        body: '{"name":"digital-option-placed","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'
      - rpc_methods: [sendMessage/sell-options, sendMessage/binary-options.sell-options]
        body: '{"name":"sold-options","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'
      # close_digital_option waits for the first frame, and sell_digital_option for the second.
      - rpc_methods: [sendMessage/digital-options.close-position, sendMessage/digital-options.close-position-batch, sendMessage/close-position]
        body: &result '{"name":"result","request_id":"{json:/request_id}","status":4100,"msg":{"success":false,"message":"{message}"}}'
        then: '{"name":"position-closed","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'
      - {rpc_methods: [sendMessage/cancel-order], body: '{"name":"order-canceled","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'}
      - {rpc_methods: [sendMessage/change-tpsl], body: '{"name":"tpsl-changed","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'}
      - {rpc_methods: [sendMessage/change-auto-margin-call], body: '{"name":"auto-margin-call-changed","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'}
      - {rpc_methods: [sendMessage/get-available-leverages], body: '{"name":"available-leverages","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'}
      - {rpc_methods: [sendMessage/get-overnight-fee], body: '{"name":"overnight-fee","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'}
      - {rpc_methods: [sendMessage/get-deferred-orders], body: '{"name":"deferred-orders","request_id":"{json:/request_id}","status":4100,"msg":{"message":"{message}"}}'}
      - {rpc_methods: [sendMessage/reset-training-balance], body: '{"name":"training-balance-reset","request_id":"{json:/request_id}","status":4100,"msg":{"isSuccessful":false,"message":"{message}"}}'}
      - {body: *result}
    incoming:
      id: if(is('/name', 'result'), '', field('/request_id')) # result only acknowledges a message
      rejected: all(starts_with(field('/status'), '4'), not(has('/msg/id')))
      login:
        accepted: is('/name', 'profile', 'authenticated')
        refused: all(is('/name', 'profile', 'authenticated'), is('/msg', 'false'))
        refused_by_closing: true
      remember:
        - {if: "is('/name', 'profile')", rows: /msg/balances, key: field('/id'), values: {type: field('/type')}, keep: true}
        - {if: "is('/name', 'balances')", rows: /msg, key: field('/id'), values: {type: field('/type')}, keep: true}
        - {if: "is('/name', 'position-changed')", key: "cat('position ', field('/msg/external_id'))", values: {balance: field('/msg/user_balance_id')}, shared: true}
        - {if: "is('/name', 'positions')", rows: /msg/positions, key: "cat('position ', field('/external_id'))", values: {balance: field('/user_balance_id')}, shared: true}
      redact: [skey, ssid, address, phone, tin]
clients:
  lines:
    - name: iqoptionapi
      title: iqoptionapi, with the redirect in docs/reference/brokers.md#binary-options
      text: |-
        from iqoptionapi import global_value
        global_value.SSID = "{api_key}"  # before connect()
    - name: client
      title: any client
      text: |-
        session or token: {api_key}
        address: write {wss} instead of wss://
        for a client with fixed addresses, see docs/reference/brokers.md#binary-options
