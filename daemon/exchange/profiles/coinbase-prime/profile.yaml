# Coinbase Prime, over FIX only. docs.cdp.coinbase.com/prime/fix-api, and github.com/coinbase-samples/prime-fix-go
name: coinbase-prime
title: Coinbase Prime
hosts: [api.prime.coinbase.com, api.exchange.coinbase.com]
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
clock: {unit: ms, window: 30s}
refusals: [{status: 403, body: '{"message":"{message}"}'}]
markets: # Prime publishes no prices, so those of Coinbase Exchange stand in
  spot: {kind: spot, symbol: "{base}-{quote}", ticker: {url: "https://api.exchange.coinbase.com/products/{symbol}/ticker", price: /price}}
attributes:
  # TargetStrategy (847) is L (limit), M (market), T (TWAP), V (VWAP), SL (stop-limit) or R (accepts a quote).
  order:
    symbol: param('55')
    market: "'spot'"
    qty_in_coins: yes
    side: lookup(opt(param('54')), 'unknown', '1', 'buy', '2', 'sell')
    qty: param('38')
    quote_qty: param('152')
    price: if(is('40', '1'), '', param('44'))
    at_market: is('40', '1')
    trigger: if(all(on('168'), is('54', '2')), 'scheduled', param('99'))
    trigger_when: "'unknown'"
    client_id: param('11')
    refuse:
      - if: not(single(cat(opt(param('847')), ':', opt(param('40'))), '^(M?:1|[LTV]?:2|(SL)?:4|R?:D)$'))
        because: "TargetStrategy (847) and OrdType (40) must be M and 1; L, T or V and 2; SL and 4; or R and D"
  # The stored order decides about the side and the symbol.
  change: {qty: param('38'), quote_qty: param('152'), price: param('44'), kind: "'spot'", amends: yes}
  symbol: {symbol: param('55')}
params:
  order: 1 11 18 21 38|152 40 44 54 55 59 60 99 126 168 210 847 849 8999
fix:
  - name: order-entry
    addresses: {"fix.prime.coinbase.com:4198": api.prime.coinbase.com}
    versions: [FIX.4.2]
    rules: {keeps_numbers: true}
    logon: 1 9406
    schemes:
      - name: logon
        strip: ["json:/96", "json:/554", "json:/9407"]
        time: fix_ms(json('/52'))
        sign: hmac('sha256', cred('secret'), cat(json('/52'), 'A', json('/34'), cred('api_key'), json('/56'), cred('passphrase')))
        place:
          - {at: "json:/96", value: b64(signature)}
          - {at: "json:/554", value: cred('passphrase')}
          - {at: "json:/9407", value: cred('api_key')}
      - name: key
        match: {rpc_methods: [D, F, G, H, R], has: ["json:/9407"]}
        place: [{at: "json:/9407", value: cred('api_key'), for_credential: true}]
    messages:
      - {rpc_methods: [D], class: trade, effect: increases, value: market, attributes: order, params: +order 117 120}
      - {rpc_methods: [G], class: trade, effect: increases, value: none, attributes: change, params: +order 37 41}
      - {rpc_methods: [F], class: cancel, attributes: symbol, params: 1 11 37 38 41 54 55 60 152}
      - {rpc_methods: [H], class: read, attributes: symbol, params: 1 11 37 54 55}
      - {rpc_methods: [R], class: read, attributes: symbol, params: 1 131 38|152 40 44 54 55 59 60 120} # only D accepts the quote
    answers: {repeats: [55, 54]}

notes:
  fix: one session for each key
  fix_value: with the prices of Coinbase Exchange; not for `G`
