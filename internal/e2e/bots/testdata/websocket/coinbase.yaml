symbols: [BTC-USDT, ETH-USDT]
fields: {api_key: id, ed25519_seed: secret}
ccxt:
  - {name: spot, class: coinbase, symbol: BTC/USDT, amount: 0.002, credentials: {apiKey: $api_key, secret: $ec_key}}
