// Long lists, and the pages of keys, signers and devices.
/** @import { Device, Key, Signer, Versioned } from "./types.js" */
/** @import { Content } from "./dom.js" */
/** @import { Duty } from "./due.js" */
import { act, done, outdated, readLatest } from "./action.js";
import { ignoreDenial, namespaces, read, seldom, wherePermitted } from "./api.js";
import { ask } from "./dialog.js";
import { badge, button, code, detail, empty, field, h, input, matches, note, pager, searchBox, select, show, table, warning, when } from "./dom.js";
import { activeVersion, dueCell, dutiesOfKey, rotationStatus } from "./due.js";
import { amount, clock, dateAndClock, enumText, fullName, plural, principalText } from "./format.js";
import { Panel, refreshAll } from "./panel.js";
import { recall, remember } from "./place.js";
import { may } from "./rights.js";

const perPage = 25;
const searchedAtOnce = 1000;

/** The namespace that the operator has chosen, for all these pages. */
let chosenNamespace = "";

/** Stands for all namespaces, in the lists that have `others`. */
const everywhere = "*";

/**
 * @template Item
 * @typedef {{items: Item[], nextPageToken: string, total?: number, missing?: Content, otherNamespaces?: string[]}} Page
 */

/**
 * @template Item
 * @typedef {object} Inventory
 * @property {string} title
 * @property {string[]} headings
 * @property {(request: {namespace: string, pageToken: string, pageSize: number}, search: string) => Promise<Page<Item>>} list
 * @property {(item: Item) => string[]} [texts] What a search looks at. Without it, the nodes search.
 * @property {(item: Item, withNamespace: boolean) => Content[]} cells
 * @property {HTMLSelectElement} [filter]
 * @property {Content} [actions] Buttons beside the search.
 * @property {boolean} [spansNamespaces] Without a namespace, it lists all. The page begins with that.
 * @property {"ListKeys" | "ListDevices"} [others] The call that names the other namespaces which have such items.
 */

/** Returns the other namespaces in which the operator may list something. @param {"ListKeys" | "ListDevices"} call @param {string} namespace */
async function otherNamespaces(call, namespace) {
  try {
    return (await read(call, { namespace, withOtherNamespaces: true, pageSize: 1 }, seldom)).otherNamespaces;
  } catch (error) {
    return ignoreDenial(error);
  }
}

/**
 * Returns a list that goes through several namespaces. Its page tokens begin with the namespace.
 * @template Item
 * @param {Inventory<Item>["list"]} list
 * @param {string[]} all
 * @returns {Inventory<Item>["list"]}
 */
const acrossNamespaces = (list, all) => async ({ pageToken, pageSize }, search) => {
  const [namespace, ownToken] = pageToken ? pageToken.split(" ") : [all[0], ""];
  const page = await list({ namespace, pageToken: ownToken, pageSize }, search);
  const next = page.nextPageToken ? namespace : all.find((other) => other > namespace);
  return { ...page, nextPageToken: next ? `${next} ${page.nextPageToken}` : "" };
};

/**
 * Shows a list of any length. Where the nodes cannot search, a search reads on until the page is full.
 * Later searches skip the parts of the list that had no match, and read the others again. So the entries that they show are current.
 * @template Item
 * @param {Inventory<Item>} inventory
 */
export function inventoryPage({ title, headings, list, texts, cells, filter, actions, spansNamespaces, others }) {
  const start = { pageToken: "", offset: 0 };
  const noun = title.toLowerCase();
  let [search, places, loads] = [recall("search"), [start], 0]; // places has the start of each page up to the shown one
  if (filter) filter.value = recall("only");
  /** @param {typeof places} next */
  const go = (next) => {
    places = next;
    remember({ namespace: chosen || undefined, only: filter?.value || undefined, search: search || undefined });
    void result.refresh();
  };
  const suggestions = h("datalist", { id: "namespaces" });
  /** @type {Set<string>} */
  const suggested = new Set();
  /** @param {string[]} names */
  const suggest = (names) => {
    for (const name of names) suggested.add(name);
    show(suggestions, [...suggested].map((value) => h("option", { value })));
  };
  let chosen = recall("namespace") || (spansNamespaces ? "" : chosenNamespace);
  const namespaceBox = input({ list: "namespaces", value: chosen, placeholder: spansNamespaces && "all" });
  /** @param {string} namespace */
  const probe = (namespace) => list({ namespace, pageToken: "", pageSize: 1 }, "");
  /** @param {string} namespace */
  const choose = (namespace) => {
    namespaceBox.value = chosen = namespace;
    if (namespace !== everywhere) chosenNamespace = namespace;
    go([start]);
  };
  namespaceBox.onchange = () => choose(namespaceBox.value.trim());
  if (filter) filter.onchange = () => go([start]);
  const box = searchBox(`Search ${noun}`, search, (text) => {
    search = text;
    go([start]);
  });
  /** @type {Map<string, {texts: string[], nextPageToken: string, readAt: number}>} What searches have read, by request. */
  const searched = new Map();
  /** @type {Page<Item> | undefined} */
  let latest;
  const refresh = () => {
    searched.clear();
    refreshAll();
  };
  /** @type {Panel} */
  const result = new Panel(title, async (body) => {
    const load = ++loads;
    const isWanted = () => load === loads && result.element.isConnected;
    const all = spansNamespaces ? [] : await namespaces();
    suggest(all);
    if (!chosen && !spansNamespaces) {
      const first = await wherePermitted((namespace) => probe(namespace).then(() => namespace)).catch(ignoreDenial) ?? all[0];
      if (!chosen) namespaceBox.value = chosen = first;
    }
    const [namespace, items] = [chosen, /** @type {Item[]} */ ([])];
    const isEverywhere = namespace === everywhere;
    const home = isEverywhere ? await wherePermitted((one) => probe(one).then(() => one)) : namespace;
    const elsewhere = others && await otherNamespaces(others, home);
    if (isEverywhere && !elsewhere) return empty(`This list of ${noun} needs a namespace.`);
    suggest(elsewhere?.length ? [...elsewhere, everywhere] : []);
    const listChosen = isEverywhere ? acrossNamespaces(list, [home, ...elsewhere ?? []].sort()) : list;
    const toAll = elsewhere && elsewhere.length > 0 && !isEverywhere && button("Show all namespaces", () => choose(everywhere), { class: "link" });
    const cellsOf = (/** @type {Item} */ item) => cells(item, isEverywhere);
    let { pageToken, offset } = places.at(-1) ?? start;
    /** @type {typeof start | undefined} */
    let next;
    const ownSearch = texts ? search : "";
    let [count, oldest] = [0, Infinity];
    /** @type {string[]} */
    let hinted = [];
    do {
      const request = { namespace, pageToken, pageSize: ownSearch ? searchedAtOnce : 4 * perPage };
      const id = JSON.stringify([request, filter?.value]);
      const known = searched.get(id);
      if (known && !known.texts.some((text) => matches(search, text))) {
        [pageToken, offset, count, oldest] = [known.nextPageToken, 0, count + known.texts.length, Math.min(oldest, known.readAt)];
        continue;
      }
      if (count > 0 && ownSearch && !known) show(body, items.length > 0 && table(headings, items.map(cellsOf)), note(`Searching… ${amount(count)} ${noun} so far.`));
      const page = await listChosen(request, search);
      hinted = page.otherNamespaces ?? [];
      suggest(hinted);
      const pageTexts = page.items.map((item) => texts?.(item).join("\n") ?? "");
      if (request.pageSize === searchedAtOnce) searched.set(id, { texts: pageTexts, nextPageToken: page.nextPageToken, readAt: Date.now() });
      for (; offset < page.items.length && !next; offset++) {
        if (!matches(ownSearch, pageTexts[offset])) continue;
        if (items.length < perPage) items.push(page.items[offset]);
        else next = { pageToken, offset };
      }
      [pageToken, offset, count, latest] = [page.nextPageToken, 0, count + page.items.length, page];
    } while (pageToken && !next && isWanted());
    const age = oldest < Infinity && note(`This search can miss what has changed since ${clock(oldest)}. Refresh reads the list again.`);
    const { missing, total } = latest ?? {};
    if (!items.length && places.length === 1) {
      if (spansNamespaces || isEverywhere) return [missing, empty(search || namespace || filter?.value ? `No ${noun} match.` : `There are no ${noun} that you may see.`), age];
      const candidates = [...new Set([...elsewhere ?? [], ...hinted, ...all])].filter((other) => other !== namespace).slice(0, 20);
      const counts = await Promise.all(candidates.map((other) => probe(other).then(({ items }) => items.length, () => 0)));
      const filled = candidates.filter((_, i) => counts[i] > 0).slice(0, 8);
      return [empty(search || filter?.value ? `No ${noun} match in the namespace ${namespace}.` : `The namespace ${namespace} has no ${noun}.`,
        filled.length > 0 && [" Look in ", filled.map((other, i) => [i > 0 && ", ", button(other, () => choose(other), { class: "link" })]), ". "], toAll), age];
    }
    const [before, after] = [(places.length - 1) * perPage, next];
    return [
      missing,
      table(headings, items.map(cellsOf)),
      pager(`${before + 1} to ${before + items.length}${total && !search ? ` of ${amount(total)}` : ""}`,
        before > 0 && (() => go(places.slice(0, -1))), after ? () => go([...places, after]) : false),
      toAll && note(`This is the namespace ${namespace}. `, toAll),
      age,
    ];
  }, { once: true, tools: h("div", { class: "tools" }, field("Namespace", namespaceBox), suggestions, filter, box, button("Refresh", refresh), actions) });
  return [result.element];
}

/** @param {Versioned} object */
export function versionCell(object) {
  const active = activeVersion(object);
  const text = plural(object.versions.length, "version");
  return [
    button(text, () => showVersions(object), { class: "link", "aria-label": `${text} of ${object.name}` }),
    active ? detail(`version ${active.number}, created `, when(active.createdAt)) : detail("none is active"),
  ];
}

/** @param {Versioned} object */
const showVersions = (object) => ask(`Versions of ${fullName(object)}`, table(["Version", "State", "Created", "Retired"],
  [...object.versions].reverse().map(({ number, state, createdAt, retiredAt }) => [
    number, badge(enumText(state, "VERSION_STATE"), number === object.activeVersion ? "good" : "plain"), dateAndClock(createdAt), retiredAt ? dateAndClock(retiredAt) : "–",
  ])));

/** @param {{duties: Duty[]}} item */
export const dueStates = ({ duties }) => duties.map(({ state }) => state);

/** @param {Key} key */
const algorithm = (key) => enumText(key.algorithm, "KEY_ALGORITHM");

export const keysPage = () => inventoryPage({
  title: "Keys",
  others: "ListKeys",
  headings: ["Name", "Algorithm", "Purpose", "Versions", "Due", ""],
  async list(request) {
    const { keys, nextPageToken } = await read("ListKeys", request);
    const status = await rotationStatus(request.namespace);
    return { items: keys.map((key) => ({ ...key, duties: dutiesOfKey(key, status) })), nextPageToken, missing: status.missing };
  },
  texts: (/** @type {Key & {duties: Duty[]}} */ key) => [fullName(key), algorithm(key), enumText(key.purpose, "KEY_PURPOSE"), principalText(key.owner), ...dueStates(key)],
  cells: (key, withNamespace) => [
    h("strong", {}, withNamespace ? fullName(key) : key.name),
    [algorithm(key), detail(key.custody === "KEY_CUSTODY_HSM" ? "in the HSM" : "sealed")],
    [enumText(key.purpose, "KEY_PURPOSE"), detail(principalText(key.owner))],
    versionCell(key),
    dueCell(key.duties),
    may("key.rotate") && button("Rotate", () => rotate(key), { "aria-label": `Rotate ${key.name}` }),
  ],
});

/** @param {Key} key */
function effectsOfRotation({ purpose }) {
  if (purpose === "KEY_PURPOSE_ENCRYPTION") {
    return [
      h("p", {}, "A new version encrypts from now on. Data that is already encrypted stays as it is, and the old versions still decrypt it."),
      note("Until a backup has the new version, a restore loses the data that it encrypts. ",
        "With a schedule, a backup follows within about a minute. Without one, run ", code("warder backup create"), "."),
    ];
  }
  return [
    h("p", {}, "A new version signs from now on. The present one's public key still verifies old signatures."),
    note(purpose === "KEY_PURPOSE_FIRMWARE"
      ? "Devices that have shipped refuse what the new version signs. Sign their firmware with --key-version; warder firmware list shows what each version has signed."
      : "The present version signs no more. Whoever verifies signatures needs the new public key."),
  ];
}

/** @param {Key} shown */
function rotate(shown) {
  const { namespace, name } = shown;
  const checkShown = async () => {
    const { key } = await readLatest("GetKey", { namespace, name });
    if (key.activeVersion !== shown.activeVersion) throw outdated(`the key was rotated meanwhile, and version ${key.activeVersion} is active.`);
  };
  return ask(`Rotate the key ${fullName(shown)}?`, [h("p", {}, `Version ${shown.activeVersion} is active.`), effectsOfRotation(shown)], {
    text: "Rotate key",
    async run() {
      const { key } = await act("RotateKey", { namespace, name }, checkShown);
      done(`Rotated ${fullName(key)}. Version ${key.activeVersion} is active.`);
    },
  });
}

export const signersPage = () => inventoryPage({
  title: "Signers",
  headings: ["Name", "Signs", "Keys"],
  list: ({ namespace }) => read("ListSigners", { namespace }).then(({ signers }) => ({ items: signers, nextPageToken: "" })),
  texts: (/** @type {Signer} */ signer) => [fullName(signer), signer.settings.issuerUrl || "ssh", ...signer.keys.map(({ id }) => id)],
  cells: (signer) => [
    [h("strong", {}, signer.name), signer.warning && warning(signer.warning)],
    signer.settings.ssh ? "SSH certificates" : ["tokens", detail(signer.settings.issuerUrl)],
    signer.keys.map(({ id, state, createdAt, unconfirmed }) =>
      detail(unconfirmed ? badge("unconfirmed", "warn") : badge(state, state === "active" ? "good" : "plain"), ` ${id}, created `, when(createdAt))),
  ],
});

/** @type {Record<string, "good" | "warn" | "bad" | "plain">} */
const deviceTones = { pending: "plain", active: "good", expired: "warn", suspended: "warn", revoked: "bad" };

/** Turns "plant/meter-7" into "meter-7", because the nodes search only the names within a namespace. @param {string} search @param {string} namespace */
function withoutNamespace(search, namespace) {
  const bare = (/** @type {string} */ word) => {
    const prefix = [`device:${namespace}/`, `${namespace}/`].find((one) => word.toLowerCase().startsWith(one));
    return word.slice(prefix?.length);
  };
  return search.split(/\s+/).map(bare).join(" ").trim();
}

export function devicesPage() {
  const filter = select([["", "All states"], ...Object.keys(deviceTones).map((state) => /** @type {[string, string]} */ ([`DEVICE_STATE_${state.toUpperCase()}`, state]))]);
  filter.setAttribute("aria-label", "State");
  return inventoryPage({
    title: "Devices",
    others: "ListDevices",
    headings: ["Name", "State", "Model and labels", "Last contact", "Certificate expires", ""],
    filter,
    async list(request, search) {
      const query = { state: filter.value || undefined, search: withoutNamespace(search, request.namespace) || undefined };
      const { devices, ...rest } = await read("ListDevices", { ...request, ...query });
      return { items: devices, ...rest };
    },
    cells: (/** @type {Device} */ device, withNamespace) => {
      const state = enumText(device.state, "DEVICE_STATE");
      return [
        [h("strong", {}, withNamespace ? fullName(device) : device.name), detail(device.id)],
        badge(state, deviceTones[state]),
        [device.model || "–", detail(device.labels.join(", "))],
        when(device.lastContact),
        when(device.certificateNotAfter),
        state !== "revoked" && may("device.set-state") && button("Revoke", () => revoke(device), { "aria-label": `Revoke ${device.name}` }),
      ];
    },
  });
}

/** @param {Device} device */
const revoke = ({ namespace, name }) => ask(`Revoke the device ${namespace}/${name}?`,
  h("p", {}, "Its certificates and tokens are refused for good. Only a new enrolment token readmits it."), {
    text: "Revoke device",
    isDangerous: true,
    async run() {
      await act("SetDeviceState", { namespace, name, state: "DEVICE_STATE_REVOKED" });
      done(`Revoked the device ${namespace}/${name}.`);
    },
  });
