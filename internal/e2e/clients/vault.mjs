// Reads secrets with node-vault, which VAULT_ADDR and VAULT_TOKEN configure. Each argument is a path below the mount "secret".
// For each, the script prints a line: the version and the fields as JSON, or the status of the error.
import nodeVault from 'node-vault'

const client = nodeVault()
for (const path of process.argv.slice(2)) {
  /** @type {string} */
  const line = await client.read(`secret/data/${path}`).then(
    ({ data }) => `${data.metadata.version} ${JSON.stringify(data.data)}`,
    (error) => `status ${error.response?.statusCode ?? error}`,
  )
  console.log(line)
}
