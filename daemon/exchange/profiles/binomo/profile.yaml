# Binomo. Its interface is unofficial. The messages are those of ChipaDevTeam/BinomoAPI@3561c6d and hert0t/Binomo-API@1f765ff.
# The token opens the whole website, so the only HTTP request is that for the balances.
name: binomo
title: Binomo
experimental: true
hosts: [api.binomo.com]
public_socket_hosts: [as.binomo.com]
secret_fields: {api_key: utf8, device_id: utf8} # the cookies authtoken, which is also the secret, and device_id
clock: {unit: ms, window: 60s}
schemes:
  - name: token
    signature_covers: []
    contains_secret: true
    strip: ["header:Authorization-Token"]
    place:
      - {at: "header:Authorization-Token", value: cred('api_key')}
      - &device {at: "header:Device-Id", value: cred('device_id'), for_credential: true}
attributes:
  order:
    symbol: param('ric', 'asset')
    side: "'buy'"
    quote_qty: param('amount') # probably hundredths, but the clients disagree; as whole units, no limit sees too small a stake
    account: if(all(eq(param('deal_type'), 'demo'), empty(opt(param('tournament_id')))), 'demo', 'real')
params:
  message: topic event ref join_ref
  deal: amount trend deal_type option_type expire_at created_at tournament_id is_state
  order: +deal ric
  old_order: +deal asset
  empty: ""
endpoints:
  - {methods: [GET], paths: [/bank/v1/read], class: read, params: locale}
refusals: [{status: 403, body: '{"success":false,"errors":[{"code":"forbidden","message":"{message}"}]}'}]
redact: [authtoken, auth_token]
order_id: [/payload/response/id, /payload/response/uuid]
sockets:
  - name: channels
    hosts: {ws.binomo.com: api.binomo.com}
    paths: [/]
    query: v vsn device device_id
    headers: [Authorization-Token, Cookie, User-Agent]
    add_headers: {Origin: "https://binomo.com", Device-Type: web}
    message_name: join(':', part(json('/topic'), ':', '0'), json('/event'))
    id: /ref
    schemes: # Wherever the bot has its lease, Binomo gets the token in the headers and in the cookies, and no other cookie.
      - name: query
        match: {content: [none], has: ["query:authtoken"]}
        strip: ["query:authtoken"]
        place:
          - {at: "query:authtoken", value: pctenc(cred('api_key'))}
          - {at: "query:device_id", value: pctenc(cred('device_id')), for_credential: true}
          - &token {at: "header:Authorization-Token", value: cred('api_key'), for_credential: true}
          - &cookies {at: "header:Cookie", value: "cat('authtoken=', cred('api_key'), '; device_id=', cred('device_id'), '; device_type=web')", for_credential: true}
          - *device
      - name: header
        match: {content: [none], headers: [Authorization-Token]}
        place: [{at: "header:Authorization-Token", value: cred('api_key')}, *cookies, *device]
      - name: cookie
        match: {content: [none], headers: [Cookie]}
        place:
          - at: "header:Cookie" # stays as it is only if it has the lease
            value: "''"
            if: not(eq(opt(capture(header('Cookie'), '(?:^|; *)authtoken=([^;]*)')), cred('api_key')))
          - *token
          - *cookies
          - *device
    messages:
      - {rpc_methods: ["bo:create"], class: trade, effect: increases, value: stated, attributes: "payload{order}", params: "+message payload{order}"}
      - {rpc_methods: ["base:create_deal"], class: trade, effect: increases, value: stated, attributes: "payload{order}", params: "+message payload{old_order}"}
      - class: read
        params: "+message payload{empty}"
        rpc_methods:
          - phoenix:heartbeat
          - connection:phx_join
          - connection:ping
          - account:phx_join
          - user:phx_join
          - base:phx_join
          - base:ping
          - bo:phx_join
          - asset:phx_join
          - asset:phx_leave
    refusals:
      - body: >-
          {"topic":"{json:/topic}","event":"phx_reply","ref":"{json:/ref}","join_ref":"{json:/join_ref}",
          "payload":{"status":"error","response":{"reasons":[{"field":"amount","validation":"{message}"}]}}}
    incoming:
      id: if(is('/event', 'phx_reply'), field('/ref'), '')
      rejected: is('/payload/status', 'error')
      login: {refused_status: [401]}
test_fields: {binomo: {api_key: apiKey, device_id: device}}
