symbols: [BTC_USDC-PERPETUAL, ETH_USDC-PERPETUAL]
ccxt:
  - {name: futures, class: deribit, symbol: "BTC/USDC:USDC", amount: 0.002}
orders:
  - url: www.deribit.com/ws/api/v2
    login:
      - {jsonrpc: "2.0", id: 1, method: public/auth, params: {grant_type: client_signature, client_id: key, signature: any, timestamp: "#$nonce", nonce: $client_id, data: ""}}
    requests:
      - market: all
        changes: "params{order}"
        params: &order
          jsonrpc: "2.0"
          id: "#$message_id"
          method: "private/$side(buy,sell)"
          params: &limit {instrument_name: $symbol, type: limit, amount: "#$qty", price: "#$price"}
      - market: all
        changes: "params{order}"
        params: {<<: *order, params: {instrument_name: $symbol, type: market, amount: "#$qty", reduce_only: "#true|#false"}}
      - market: all
        changes: "params{order}"
        params: {<<: *order, params: {<<: *limit, type: stop_limit|stop_market|take_limit|take_market, trigger_price: "#$stop|#$profit"}}
      - market: all
        changes: "params{edit}"
        params: {<<: *order, method: private/edit, params: {order_id: $id, amount: "#$qty", price: "#$price"}}
      - market: all
        params: {<<: *order, method: private/cancel, params: {order_id: $id}}
