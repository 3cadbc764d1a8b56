# Pocket Option. Its interface is unofficial. The messages are those of ChipaDevTeam/BinaryOptionsTools-v2@a56c52f and
# ChipaDevTeam/PocketOptionAPI@9cbdd1e. Pending orders are not listed: they state no account, and they would open during a halt.
name: pocket-option
title: Pocket Option
experimental: true
hosts: [api-eu.po.market, demo-api-eu.po.market]
secret_fields: {api_key: utf8} # the session in the event auth, which is also the secret
# BinaryOptionsTools parses the session of a real account as this record of PHP, followed by 32 characters.
lease_key: >-
  a:4:{s:10:"session_id";s:{length}:"{lease}";s:10:"ip_address";s:9:"127.0.0.1";s:10:"user_agent";s:6:"warder";s:13:"last_activity";i:0;}00000000000000000000000000000000
clock: {unit: ms, window: 60s}
attributes:
  # The host, the login and the order each say whether the account is demo. Nobody knows which of them decides, so all must agree.
  order:
    symbol: param('asset')
    side: "'buy'"
    quote_qty: param('amount')
    account: if(eq(host, 'demo-api-eu.po.market'), 'demo', 'real')
    refuse:
      - if: not(eq(opt(param('isDemo')), if(eq(host, 'demo-api-eu.po.market'), '1', '0')))
        because: isDemo must be 1 at a demo host, and 0 at any other
params:
  login: isDemo uid platform isFastHistory isOptimized
  order: asset amount action isDemo requestId optionType time
refusals: [{status: 403, body: '{"message":"{message}"}'}]
order_id: [/data/id]
sockets:
  - name: trade
    hosts:
      demo-api-eu.po.market: demo-api-eu.po.market
      try-demo-eu.po.market: demo-api-eu.po.market
      api-asia.po.market: api-eu.po.market
      api-c.po.market: api-eu.po.market
      api-eu.po.market: api-eu.po.market
      api-fin.po.market: api-eu.po.market
      api-fr.po.market: api-eu.po.market
      api-fr2.po.market: api-eu.po.market
      api-hk.po.market: api-eu.po.market
      api-in.po.market: api-eu.po.market
      api-l.po.market: api-eu.po.market
      api-msk.po.market: api-eu.po.market
      api-sc.po.market: api-eu.po.market
      api-spb.po.market: api-eu.po.market
      api-us-north.po.market: api-eu.po.market
      api-us-south.po.market: api-eu.po.market
      api-us2.po.market: api-eu.po.market
      api-us3.po.market: api-eu.po.market
      api-us4.po.market: api-eu.po.market
    paths: [/socket.io/]
    query: EIO transport
    headers: [User-Agent]
    add_headers: {Origin: "https://pocketoption.com"}
    framing: socket.io
    keep_alives: ["40", "3", '42["ps"]']
    message_name: json('/event')
    id: /data/requestId
    schemes:
      - name: browser # the session of a real account names the browser that has logged in
        match: {content: [none]}
        let: [{name: browser, is: "opt(capture(cred('api_key'), 'user_agent.;s:[0-9]+:.([^\"]+)'))"}]
        place: [{at: "header:User-Agent", value: browser, if: not(empty(browser)), for_credential: true, public: true}]
      - name: auth
        match: {rpc_methods: [auth]}
        strip: ["json:/data/session"]
        require: ["eq(json('/data/isDemo'), if(eq(host, 'demo-api-eu.po.market'), '1', '0'))"]
        place: [{at: "json:/data/session", value: cred('api_key')}]
    messages:
      - {rpc_methods: [openOrder], class: trade, effect: increases, value: stated, attributes: "data{order}", params: "event data{order}"}
      - {rpc_methods: [auth], class: read, params: "event data{login}"}
      - {rpc_methods: [ps, getBalance, assets/load, indicator/load, favorite/load, price-alert/load], class: read, params: event}
      - {rpc_methods: [changeSymbol, subfor, unsubfor, loadHistoryPeriod, loadHistoryPeriodFast], class: read, params: "event data{*}"}
    refusals:
      - {rpc_methods: [auth], body: '{"event":"NotAuthorized","data":{"message":"{message}"}}'}
      - rpc_methods: [openOrder] # BinaryOptionsTools finds the order by its asset and amount
        before: '451-["failopenOrder",{"_placeholder":true,"num":0}]'
        body: '{"error":"{message}","amount":"{json:/data/amount}","asset":"{json:/data/asset}"}'
      - rpc_methods: [openPendingOrder]
        before: '451-["failopenPendingOrder",{"_placeholder":true,"num":0}]'
        body: '{"error":"{message}","amount":"{json:/data/amount}","asset":"{json:/data/asset}"}'
      - {body: '{"event":"error","data":{"message":"{message}"}}'}
    incoming:
      id: if(is('/event', 'successopenOrder', 'failopenOrder'), field('/data/requestId'), '')
      rejected: is('/event', 'failopenOrder')
      greeting: is('/packet', '0', '40')
      ready: is('/packet', '40')
      login:
        accepted: is('/event', 'successauth')
        refused: any(is('/packet', '41'), is('/event', 'NotAuthorized'))
      redact: [session, sessionToken]
