// Panels are the parts of a page that show data. Each one loads by itself, and says when its data is stale.
/** @import { Content } from "./dom.js" */
import { forgetReads, isDenial, isOutage, reasonOf } from "./api.js";
import { button, h, note, problem, show } from "./dom.js";
import { proveFactor } from "./factor.js";
import { clock, sentence } from "./format.js";

// In milliseconds.
const pollInterval = 5000;
const staleAfter = 15_000;

/** @type {WeakMap<Element, Panel>} */
const byElement = new WeakMap();

const panels = () => [...document.querySelectorAll(".panel")].flatMap((element) => byElement.get(element) ?? []);

export class Panel {
  #load;
  #notice = h("div");
  #body = h("div", { class: "body" }, note("Loading…"));
  #loads = 0;
  isLoading = false;
  hasAnswer = false;
  hasFailed = false;
  loadedAt = 0;

  /**
   * @param {string} title
   * @param {(body: HTMLElement) => Promise<Content>} load
   * @param {{tools?: Content, class?: string, href?: string, once?: boolean, optional?: boolean}} options
   *   With `once`, the panel is not loaded periodically, because that costs too much. With `optional`, a denial hides it.
   */
  constructor(title, load, options = {}) {
    this.#load = load;
    this.isPolled = !options.once;
    this.isOptional = Boolean(options.optional);
    this.element = h("section", { class: `panel ${options.class ?? "card"}`, "aria-label": title || undefined },
      title && h("header", {}, h("h2", {}, options.href ? h("a", { href: options.href }, title) : title), options.tools), this.#notice, this.#body);
    byElement.set(this.element, this);
    queueMicrotask(() => void this.refresh()); // by then, the element is in the page
  }

  async refresh() {
    const load = ++this.#loads;
    this.isLoading = true;
    this.element.setAttribute("aria-busy", String(!this.isPolled));
    const [result] = await Promise.allSettled([this.#load(this.#body)]);
    if (load !== this.#loads) return;
    this.isLoading = false;
    this.element.removeAttribute("aria-busy");
    [this.hasAnswer, this.hasFailed] = [true, false];
    this.element.hidden = this.isOptional && result.status === "rejected" && isDenial(result.reason);
    if (result.status === "fulfilled") {
      this.loadedAt = Date.now();
      show(this.#notice);
      show(this.#body, result.value);
    } else {
      this.#showFailure(result.reason);
    }
    showFreshness();
  }

  /** @param {unknown} error */
  #showFailure(error) {
    const cause = h("span", { class: isOutage(error) && "cause-of-outage" }, error instanceof Error && sentence(error.message));
    let notice;
    if (reasonOf(error) === "SECOND_FACTOR_REQUIRED") {
      notice = note("A policy demands a recent second factor. ", button("Confirm that it is you", () => proveFactor().then(refreshAll)));
    } else if (isDenial(error)) {
      notice = note("Your policies do not permit you to see this.");
    } else {
      this.hasFailed = true;
      notice = isOutage(error) ? note("No answer. ", cause) : problem(error);
    }
    if (!this.hasFailed || !this.isPolled || !this.loadedAt) { // the old data of other panels can belong to another search
      this.loadedAt = 0;
      show(this.#body);
    }
    show(this.#notice, this.loadedAt ? note(`From ${clock(this.loadedAt)}. Not updated. `, cause) : notice);
  }

  get isStale() {
    return this.isPolled && this.loadedAt > 0 && (this.hasFailed || Date.now() - this.loadedAt > staleAfter);
  }
}

/** @param {ConstructorParameters<typeof Panel>} parameters */
export const panel = (...parameters) => new Panel(...parameters).element;

export function refreshAll() {
  forgetReads();
  for (const one of panels()) void one.refresh();
}

/** The line in the top bar that says how old the data is. */
export const freshness = h("span", { class: "freshness", role: "status" });

function showFreshness() {
  const all = panels();
  for (const one of all) one.element.classList.toggle("stale", one.isStale);
  const stale = all.filter((one) => one.isStale).map((one) => one.loadedAt);
  const once = all.find((one) => !one.isPolled && one.loadedAt);
  let [tone, text] = ["good", "Live"];
  if (stale.length) [tone, text] = ["warn", `Stale since ${clock(Math.min(...stale))}`];
  else if (document.querySelector(".outage")) [tone, text] = ["warn", "Degraded"];
  else if (all.some((one) => one.isPolled && one.hasFailed)) [tone, text] = ["warn", "Incomplete"];
  else if (once) [tone, text] = ["plain", `As of ${clock(once.loadedAt)}`];
  else if (!all.some((one) => one.loadedAt)) [tone, text] = ["plain", all.every((one) => one.hasAnswer) ? "No data" : "Loading"];
  freshness.className = `freshness ${tone}`;
  show(freshness, text);
}

export function startPolling() {
  const poll = () => {
    if (document.hidden) return; // each read leaves an audit record
    for (const one of panels()) if (one.isPolled && !one.isLoading) void one.refresh();
  };
  setInterval(poll, pollInterval);
  setInterval(showFreshness, 1000);
  document.addEventListener("visibilitychange", poll);
}
