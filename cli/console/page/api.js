// Calls to the command that serves this page.
/** @import { Paged, Report, Results } from "./types.js" */

/** The error of a call. Without a reason, no node has answered. */
export class Failure extends Error {
  /** @param {Report} report */
  constructor(report) {
    super(report.message);
    this.report = report;
  }
}

/** @param {unknown} error */
export const reasonOf = (error) => (error instanceof Failure && error.report.reason) || "";

/** @param {unknown} error */
export const isDenial = (error) => ["PERMISSION_DENIED", "NAMESPACE_FOREIGN"].includes(reasonOf(error));

/**
 * For `catch`: returns undefined if the operator may not see something, and throws all other errors.
 * @param {unknown} error
 */
export function ignoreDenial(error) {
  if (!isDenial(error)) throw error;
  return undefined;
}

/** For `catch`: returns undefined if something does not exist, and throws all other errors. @param {unknown} error */
export function ignoreMissing(error) {
  if (reasonOf(error) !== "NOT_FOUND") throw error;
  return undefined;
}

/** Reports whether a call has failed because no node could serve it. @param {unknown} error */
export const isOutage = (error) => error instanceof Failure && Boolean(error.report.isOutage);

/** Reports whether a request has got no clear answer, so that it may have had its effect. @param {unknown} error */
export const isUnanswered = (error) => isOutage(error) || (error instanceof Failure && Boolean(error.report.isLost));

/**
 * For `catch`: throws the error with the labels of a form in place of the command line's words.
 * @param {[string, string][]} labels Such as ["--since", "Since"].
 * @returns {(error: unknown) => never}
 */
export const withLabels = (labels) => (error) => {
  if (!(error instanceof Failure)) throw error;
  const message = labels.reduce((text, [words, label]) => text.replaceAll(words, label), error.report.message);
  throw new Failure({ ...error.report, message });
};

// Unlike a cookie, this storage belongs to one port. The key is useless once the command has ended.
const storedKey = "key";

/** Exchanges the ticket of the one-time address for the key. @param {string} ticket */
export async function open(ticket) {
  localStorage.setItem(storedKey, (await post("open", {}, ticket)).key);
}

/**
 * @template {keyof Results} Name
 * @param {Name} name
 * @param {object} request
 * @param {string | null} key
 * @returns {Promise<Results[Name]>}
 */
async function post(name, request, key) {
  const path = `api/${name}${Date.now() < linearizableUntil ? "?linearizable" : ""}`;
  let response, body;
  try {
    response = await fetch(path, { method: "POST", headers: { Authorization: `Bearer ${key}` }, body: JSON.stringify(request) });
    body = await response.json();
  } catch {
    const next = "if it has ended, start it again, and open its new address";
    throw new Failure({ message: "the command warder console does not answer", next, isLost: true });
  }
  if (!response.ok) throw new Failure(body);
  return body;
}

let linearizableUntil = 0;

/** Makes the next calls wait for the latest changes, such as a second factor that another node has accepted. */
export function awaitLatestChanges() {
  linearizableUntil = Date.now() + 2000;
}

/** @type {Map<string, {expires: number, result: Promise<unknown>}>} */
const recentReads = new Map();

export const forgetReads = () => recentReads.clear();

/**
 * Sends a request at once.
 * @template {keyof Results} Name
 * @param {Name} name
 * @param {object} request
 */
export const send = (name, request) => post(name, request, localStorage.getItem(storedKey));

// A browser opens six connections to a host. Reads leave two of them free: for a halt, and for the state of the nodes.
let freeConnections = 4;
/** @type {((value?: unknown) => void)[]} */
const waiting = [];

/** @template Result @param {() => Promise<Result>} call */
async function inTurn(call) {
  if (--freeConnections < 0) await new Promise((resolve) => waiting.push(resolve));
  try {
    return await call();
  } finally {
    freeConnections++;
    waiting.shift()?.();
  }
}

/**
 * Sends a request that changes nothing. Callers share a result while it is being read, and for `keep` milliseconds.
 * @template {keyof Results} Name
 * @param {Name} name
 * @param {object} request
 * @returns {Promise<Results[Name]>}
 */
export function read(name, request = {}, keep = 1000) {
  for (const [id, { expires }] of recentReads) if (expires <= Date.now()) recentReads.delete(id);
  const id = name + JSON.stringify(request);
  const recent = recentReads.get(id);
  if (recent) return /** @type {Promise<Results[Name]>} */ (recent.result);
  const result = name === "nodes" ? send(name, request) : inTurn(() => send(name, request));
  const entry = { expires: Infinity, result };
  recentReads.set(id, entry);
  // A denial is kept too, so that an open page does not fill the audit log with refusals.
  result.then(() => (entry.expires = Date.now() + keep),
    (error) => (entry.expires = isDenial(error) ? Date.now() + 10 * seldom : 0));
  return result;
}

/**
 * Returns all pages of a list.
 * @template {{[N in keyof Results]: Results[N] extends Paged ? N : never}[keyof Results]} Name
 * @param {Name} name
 * @param {object} request
 * @returns {Promise<Results[Name][]>}
 */
export async function readPages(name, request, keep = 1000) {
  /** @type {Results[Name][]} */
  const pages = [];
  let pageToken = "";
  do {
    pages.push(await read(name, { ...request, pageSize: 1000, pageToken }, keep));
    pageToken = pages[pages.length - 1].nextPageToken;
  } while (pageToken);
  return pages;
}

/** How long lists that seldom change are kept, in milliseconds. */
export const seldom = 30_000;

export const operator = () => read("operator", {}, seldom);

/** Returns the context's namespace, and the others in which the operator may list credentials. */
export async function namespaces() {
  const { namespace } = await operator();
  const pages = await readPages("ListCredentials", { namespace, withOtherNamespaces: true, withoutSecrets: true }, seldom).catch(ignoreDenial);
  if (pages) return [namespace, ...(pages.at(-1)?.otherNamespaces ?? [])];
  const visible = await readPages("secrets", {}, seldom).catch(ignoreDenial);
  return [...new Set([namespace, ...(visible ?? []).flatMap(({ secrets }) => secrets.map(({ credential }) => credential.namespace))])];
}

/**
 * Asks in the context's namespace, or else in the first one that permits it: an operator of system may have permits only elsewhere.
 * @template Result
 * @param {(namespace: string) => Promise<Result>} ask
 */
export async function wherePermitted(ask) {
  try {
    return await ask((await operator()).namespace);
  } catch (error) {
    for (const namespace of isDenial(error) ? (await namespaces()).slice(1, 21) : []) {
      const result = await ask(namespace).catch(ignoreDenial);
      if (result) return result;
    }
    throw error;
  }
}
