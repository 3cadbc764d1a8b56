// check-search.mjs SITE fails unless the site's search leads from the field's terms to the right guides.
// It runs the search library, the index and the ranking that a browser loads from SITE.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createContext, runInContext } from 'node:vm';

const guides = {
  'auto-unseal': 'operate/hsm',
  'disaster recovery': 'operate/backup-and-recovery',
  'dynamic secrets': 'guides/databases',
  'MFA': 'guides/sign-in',
  'mTLS': 'guides/mtls',
  'offboarding': 'guides/offboarding',
  'RBAC': 'guides/policies',
  'static role': 'guides/rotation',
  'undelete': 'guides/secrets',
  'zero downtime': 'guides/rotation',
};
const topResults = 3;

const site = process.argv[2];
const window = createContext({ search: {} });
window.window = window;
for (const script of ['elasticlunr', 'searchindex', 'guides-first']) {
  const file = readdirSync(site).find((name) => name.startsWith(`${script}-`)); // mdbook appends a hash
  if (!file) throw new Error(`${site} lacks the script ${script}`);
  runInContext(readFileSync(join(site, file), 'utf8'), window);
}

const { elasticlunr, search } = window;
const index = elasticlunr.Index.load(search.index);
for (const [term, guide] of Object.entries(guides)) {
  const urls = index.search(term, search.search_options).slice(0, topResults).map((result) => search.doc_urls[result.ref]);
  if (!urls.some((url) => url.startsWith(`${guide}.html`))) {
    console.error(`the first ${topResults} results for "${term}" must include ${guide}.md; found: ${urls.join(', ') || 'nothing'}`);
    process.exitCode = 1;
  }
}
