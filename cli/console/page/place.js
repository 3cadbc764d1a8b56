// The address keeps the operator's place on a page, so that reloading and going back return to it.

const parameters = () => new URLSearchParams(location.hash.split("?")[1]);

/** @param {string} name */
export const recall = (name) => parameters().get(name) ?? "";

/** Changes the address without a new entry in the history. @param {Record<string, string | undefined>} values Undefined removes one. */
export function remember(values) {
  const next = parameters();
  for (const [name, value] of Object.entries(values)) {
    if (value === undefined) next.delete(name);
    else next.set(name, value);
  }
  history.replaceState(null, "", [location.hash.split("?")[0] || "#overview", String(next)].filter(Boolean).join("?"));
}
