ccxt:
  - {name: futures, class: hyperliquid, symbol: "BTC/USDC:USDC", amount: 0.002, credentials: &wallet {privateKey: $private_key, walletAddress: $wallet_address}}
  - {name: spot, class: hyperliquid, symbol: BTC/USDC, amount: 0.002, credentials: *wallet, options: {defaultType: spot}}
orders:
  - url: api.hyperliquid.xyz/ws
    requests:
      - market: perpetuals
        changes: "request{post_orders}"
        params: &order
          method: post
          id: "#$message_id"
          request:
            type: action
            payload:
              nonce: "#$nonce"
              action: {type: order, grouping: na, orders: [&limit {a: "#$asset", b: "#$side(true,false)", p: $price, s: $qty, r: false, t: {limit: {tif: Gtc}}}]}
      - {market: spot, changes: "request{post_orders}", params: *order}
      - market: perpetuals
        changes: "request{post_modifies}"
        params: {<<: *order, request: {type: action, payload: {nonce: "#$nonce", action: {type: batchModify, modifies: [{oid: "#$id", order: *limit}]}}}}
      - market: perpetuals
        params: {<<: *order, request: {type: action, payload: {nonce: "#$nonce", action: {type: modify, oid: "#$id", order: *limit}}}}
      - market: perpetuals
        params: {<<: *order, request: {type: action, payload: {nonce: "#$nonce", action: {type: updateLeverage, asset: "#$asset", isCross: true, leverage: "#$leverage"}}}}
      - market: perpetuals
        params: {<<: *order, request: {type: action, payload: {nonce: "#$nonce", action: {type: cancel, cancels: [{a: "#$asset", o: "#$id"}]}}}}
