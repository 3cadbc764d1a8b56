// Shows which errors ccxt raises. Standard input is a JSON array of responses, each with the host that sends it.
// The script prints a JSON object with the name of the error for each exchange and host.
import ccxt from 'ccxt'
import { readFileSync } from 'node:fs'

/** @type {{host: string, status: number, body: string}[]} */
const responses = JSON.parse(readFileSync(0, 'utf8'))
/** @type {Record<string, string>} */
const errors = {}
for (const name of ccxt.exchanges) {
  const exchange = new ccxt[name]()
  const urls = JSON.stringify(exchange.urls.api).replaceAll('{hostname}', exchange.hostname)
  for (const { host, status, body } of responses.filter(({ host }) => urls.includes('//' + host))) {
    const error = await exchange.handleRestResponse(new Response(body, { status }), `https://${host}/order`, 'POST', {}, '').catch((error) => error)
    errors[`${name} ${host}`] = error?.constructor.name
  }
}
console.log(JSON.stringify(errors))
