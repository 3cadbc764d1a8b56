# Any FIX gateway that takes a user name (553) and a password (554). The credential says where it is. FIX.md describes the format.
# The tags are those of the FIX standard (fixtrading.org) that cannot change an order's size, price or side in another way.
name: fix
title: Generic FIX
hosts: [fix.invalid] # policies see this name; the node connects to the credential's host
secret_fields: {api_key: utf8, secret: utf8, host: utf8, port: utf8, version: utf8, sender_comp_id: utf8, target_comp_id: utf8}
settings:
  host: # a name's last label begins with a letter, because proxies read 127.1 and 0xa.1 as addresses
    pattern: '([a-z0-9-]+\.)*[a-z][a-z0-9-]*|((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){3}(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)'
    means: a name in lower case or an IPv4 address, without a port, such as fix.example.com
  port: {pattern: '[1-9]\d{0,3}|[1-5]\d{4}|6[0-4]\d{3}|65[0-4]\d\d|655[0-2]\d|6553[0-5]', means: a number from 1 to 65535}
  version: {pattern: '4\.2|4\.4|5\.0SP2', means: "4.2, 4.4 or 5.0SP2"}
  sender_comp_id: &comp_id {pattern: '[ -~]{1,64}', means: at most 64 ASCII characters}
  target_comp_id: *comp_id
clock: {unit: ms, window: 2m} # as in QuickFIX
refusals: [{status: 403, body: '{"error":"{message}"}'}]

attributes:
  # Warder knows neither the gateway's prices nor what 38 counts. So only an amount of money (152) has a value.
  order: &order
    symbol: param('55')
    side: lookup(opt(param('54')), 'unknown', '1', 'buy', '2', 'sell', '5', 'sell', '6', 'sell')
    # Currency (15) can change the unit: with the quote currency a size may be money, and with the base currency an amount may be a size.
    derived: &unit
      unit: >-
        if(is('15', ''), '', if(ends_with(upper(opt(param('55'))), upper(opt(param('15')))), 'quote',
        if(starts_with(upper(opt(param('55'))), upper(opt(param('15')))), 'base', '')))
    qty: if(is('unit', 'quote'), '', param('38'))
    quote_qty: if(is('unit', 'base'), '', param('152'))
    price: if(is('40', '2', '4'), param('44'), '')
    at_market: is('40', '1', '3')
    trigger: if(is('40', '3', '4'), param('99'), '')
    trigger_when: if(is('54', '1'), 'rises', 'falls')
    no_value: not(is('40', '1', '2', '3', '4'))
    borrows: is('54', '5', '6')
    client_id: param('11')
  change: {<<: *order, amends: yes}
  # A quote is an order to buy, an order to sell, or both.
  quote:
    symbol: param('55')
    side: if(on('132'), 'buy', 'sell')
    derived: *unit
    qty: if(is('unit', 'quote'), '', if(on('132'), param('134'), param('135')))
    price: if(on('132'), param('132'), param('133'))
    parts: [{role: additional, if: "all(on('132'), any(on('133'), on('135')))", attributes: offer}]
    refuse: [{if: "all(on('134'), not(on('132')))", because: BidSize (134) needs BidPx (132)}]
  offer: {side: "'sell'", qty: "if(is('unit', 'quote'), '', param('135'))", price: param('133')}
  symbol: {symbol: param('55')}
  # The gateway may prefer SecurityID (48) to the symbol, and a mass cancellation names no order.
  selection: {symbol: "if(is('48', ''), opt(param('55')), '')"}
params:
  header: 50 57 142 143
  # The symbol alone must name the instrument, so SecurityID (48) and the tags of derivatives are missing.
  instrument: 55 167 207 460
  # A message that places nothing can repeat all that describes its order.
  named: +instrument 48 22 65 107 200 201 202 231 461 541 15
  party: 448 447 452
  order: 11 526 1 453[party] 21 18 110 111 100 +instrument 54 114 60 38|152 40 44 99 15 59 168 126 432 47 528 58 77 1138 386[session]
  session: 336 625
  listed: 67 +order
  quote_set: 302 304 295[quote]
  quote: 299 +instrument 132 133 134 135 62 60 15
  quoted: +instrument
  entry_type: "269"

fix:
  - name: fix
    versions: [FIX.4.2, FIX.4.4, FIXT.1.1]
    rules: {keeps_numbers: true}
    logon: +header 1137 383 464
    schemes:
      - name: password
        strip: ["json:/553", "json:/554"]
        time: fix_ms(json('/52'))
        require: ["eq(opt(json('/1137')), if(eq(json('/8'), 'FIXT.1.1'), '9', ''))"]
        place:
          - {at: "json:/553", value: cred('api_key')}
          - {at: "json:/554", value: cred('secret')}
          - {at: "json:/8", value: "lookup(cred('version'), 'FIXT.1.1', '4.2', 'FIX.4.2', '4.4', 'FIX.4.4')", <<: &setting {for_credential: true, public: true}}
          - {at: "json:/49", value: cred('sender_comp_id'), <<: *setting}
          - {at: "json:/56", value: cred('target_comp_id'), <<: *setting}
          - {at: "json:/host", value: cred('host'), <<: *setting}
          - {at: "json:/port", value: cred('port'), <<: *setting}
    groups: {73: 11, 146: 55, 267: 269, 295: 299, 296: 302, 386: 336, 453: 448}
    batches: [{rpc_methods: [E], number: "67", first_number: 1, total: "68"}]
    messages:
      - {rpc_methods: [D], <<: &trade {class: trade, effect: increases, value: stated}, attributes: order, params: +header +order}
      - {rpc_methods: [G], <<: *trade, attributes: change, params: +header +order 37 41}
      - {rpc_methods: [E], <<: *trade, attributes: "73[order]", params: "+header 66 394 68 433 73[listed]"}
      - {rpc_methods: [S], <<: *trade, attributes: quote, params: +header 117 131 301 537 1 +instrument 132 133 134 135 62 60 15}
      - {rpc_methods: [i], <<: *trade, attributes: "296/*/295[quote]", params: "+header 117 131 301 537 1 296[quote_set]"}
      - {rpc_methods: [F], class: cancel, attributes: symbol, params: "+header 11 526 583 37 41 586 66 1 581 660 453[party] +named 21 100 54 60 38 152 40 44 59 376 58"}
      - {rpc_methods: [q], class: cancel, attributes: selection, params: "+header 11 526 530 1 453[party] 336 625 +named 54 60 58"}
      - {rpc_methods: [K], class: cancel, params: +header 66 60 58}
      - {rpc_methods: [Z], class: cancel, params: "+header 117 131 298 301 1 453[party]"}
      - {rpc_methods: [H, AF, M], class: read, attributes: selection, params: "+header 11 526 37 66 584 585 790 1 453[party] +named 54"}
      - {rpc_methods: [AN], class: read, params: +header 710 724 263 1 581 715 60}
      - {rpc_methods: [V], class: read, params: "+header 262 263 264 265 266 267[entry_type] 146[quoted]"}
      - {rpc_methods: [x], class: read, params: +header 320 559 263 +instrument}

notes:
  fix: any gateway with a user name (553) and a password (554)
  fix_value: only for an amount of money (152)
