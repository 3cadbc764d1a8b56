// Trades with unmodified @deriv/deriv-api through the agent.
//
// The arguments are the API (legacy or current), the agent's address and the lease. The script prints a line when it has traded, and then
// waits for the end of standard input.
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { once } from 'node:events'
import http from 'node:http'
import { createRequire } from 'node:module'
import { json } from 'node:stream/consumers'
import WebSocket from 'ws'

const [version, agent, lease] = process.argv.slice(2)

// Every URL must lead to the agent, whose address needs no lookup.
Object.assign(dns, { lookup: (/** @type {string} */ host) => assert.fail(`the bot connects to ${host} directly`) })
Object.assign(globalThis, { WebSocket }) // the library expects a browser's
const DerivAPIBasic = createRequire(import.meta.url)('@deriv/deriv-api/dist/DerivAPIBasic.js')
setTimeout(() => assert.fail('the run takes too long'), 100_000).unref()

/** @param {string} method @param {string} path @returns {Promise<any>} */
async function request(method, path) {
  const headers = { Authorization: `Bearer ${lease}`, 'Deriv-App-ID': '1' }
  const [response] = await once(http.request(`http://${agent}/x/api.derivws.com/trading/v1/options${path}`, { method, headers }).end(), 'response')
  return json(response)
}

async function connect() {
  if (version === 'legacy') {
    const api = new DerivAPIBasic({ endpoint: `ws://${agent}/x/ws.derivws.com/`, app_id: 1 })
    assert.equal((await api.authorize(lease)).authorize.is_virtual, 1)
    return api
  }
  const demo = (await request('GET', '/accounts')).data.find((/** @type {any} */ account) => account.account_type === 'demo')
  return new DerivAPIBasic({ connection: new WebSocket((await request('POST', `/accounts/${demo.account_id}/otp`)).data.url) })
}

/** @param {number} amount */
const terms = (amount) => ({
  [version === 'legacy' ? 'symbol' : 'underlying_symbol']: 'R_100',
  amount, basis: 'stake', contract_type: 'CALL', currency: 'USD', duration: 5, duration_unit: 't',
})

/** @param {Promise<unknown>} call @param {RegExp} reason */
const isRefused = (call, reason) => assert.rejects(call, (/** @type {any} */ { error }) => error.code === 'PermissionDenied' && reason.test(error.message))

const api = await connect()
assert.equal((await api.balance()).balance.currency, 'USD')
// The library's proposal() insists on the legacy API's name for the symbol.
const { proposal } = await (version === 'legacy' ? api.proposal({ proposal: 1, ...terms(10) }) : api.send({ proposal: 1, ...terms(10) }))
const first = (await api.buy({ buy: proposal.id, price: proposal.ask_price })).buy
assert.equal((await api.send({ buy: 1, price: 20, parameters: terms(20) })).buy.buy_price, 20)

await isRefused(api.send({ buy: 1, price: 500, parameters: terms(500) }), /at most 100/)
await isRefused(api.send({ transfer_between_accounts: 1 }), /transfer_between_accounts/)

assert.equal((await api.sell({ sell: first.contract_id, price: 0 })).sell.contract_id, first.contract_id)
assert.equal((await api.ping()).ping, 'pong')
console.log('traded')
await once(process.stdin.resume(), 'end')
process.exit()
