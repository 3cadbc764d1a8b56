// Connects to DATABASE_URL with node-postgres, and prints whether the session has TLS, its search path, and its user.
import pg from 'pg'

const client = new pg.Client({ connectionString: process.env.DATABASE_URL })
await client.connect()
await client.query('SET ROLE NONE') // only the login itself sees its session
const { rows } = await client.query("SELECT ssl, current_setting('search_path'), session_user FROM pg_stat_ssl WHERE pid = pg_backend_pid()")
console.log(Object.values(rows[0]).join(' '))
await client.end()
