ccxt:
  - {name: spot, ci: true, class: binance, symbol: BTC/USDT, amount: 0.002}
  - {name: futures, class: binance, symbol: "BTC/USDT:USDT", amount: 0.002, options: {defaultType: swap}}
orders:
  - url: ws-api.binance.com/ws-api/v3
    requests:
      - market: spot
        changes: "params{ws_order}"
        params: &place
          id: $message_id
          method: order.place
          params: &limit
            <<: &order
              <<: &signed {symbol: $symbol, timestamp: "#$nonce", apiKey: key, signature: signature}
              side: "$side(BUY,SELL)"
              quantity: $qty
            type: LIMIT
            timeInForce: GTC
            price: $price
      - {market: spot, changes: "params{ws_order}", params: {<<: *place, method: order.place|sor.order.place, params: &market {<<: *order, type: MARKET}}}
      - market: spot
        changes: "params{ws_replace}"
        params: {<<: *place, method: order.cancelReplace, params: {<<: *limit, cancelOrderId: "#$id", cancelReplaceMode: STOP_ON_FAILURE|ALLOW_FAILURE}}
      - market: spot
        changes: "params{ws_old_oco}"
        params: {<<: *place, method: orderList.place, params: {<<: *order, price: $profit, stopPrice: $stop, stopLimitPrice: $stop_limit, stopLimitTimeInForce: GTC}}
      - market: spot
        changes: "params{ws_oco}"
        params: {<<: *place, method: orderList.place.oco, params: {<<: *order, aboveType: LIMIT_MAKER, abovePrice: $profit, belowType: STOP_LOSS, belowStopPrice: $stop}}
      - market: spot
        changes: "params{ws_oto}"
        params:
          <<: *place
          method: orderList.place.oto
          params:
            <<: &working {<<: *signed, workingType: LIMIT, workingSide: "$side(BUY,SELL)", workingQuantity: $qty, workingPrice: $price, pendingSide: "$side(SELL,BUY)"}
            pendingType: LIMIT
            pendingPrice: $stop
            pendingQuantity: $qty
      - market: spot
        changes: "params{ws_otoco}"
        params:
          <<: *place
          method: orderList.place.opoco
          params: {<<: *working, pendingAboveType: LIMIT_MAKER, pendingAbovePrice: $stop, pendingBelowType: STOP_LOSS, pendingBelowStopPrice: $profit}
      - {market: spot, params: {<<: *place, method: order.amend.keepPriority, params: {<<: *signed, orderId: "#$id", newQty: $qty}}}
      - {market: spot, params: &cancel {<<: *place, method: order.cancel, params: {<<: *signed, orderId: "#$id"}}}
  - url: ws-fapi.binance.com/ws-fapi/v1
    requests:
      - {market: um, changes: "params{ws_futures}", params: *place}
      - {market: um, changes: "params{ws_futures}", params: {<<: *place, params: {<<: *market, reduceOnly: true|false}}}
      - {market: um, changes: "params{ws_futures_edit}", params: {<<: *place, method: order.modify, params: {<<: *order, orderId: "#$id", price: $price}}}
      - market: um
        changes: "params{ws_algo}"
        params: {<<: *place, method: algoOrder.place, params: {<<: *order, algoType: CONDITIONAL, type: STOP_MARKET, triggerPrice: $stop}}
      - {market: um, params: *cancel}
