// Opens the console, and shows the page that the address names.
/** @import { Operator } from "./types.js" */
import { toasts } from "./action.js";
import { alertsPage } from "./alerts.js";
import { forgetReads, open, operator } from "./api.js";
import { approvalsPage } from "./approvals.js";
import { auditPage } from "./audit.js";
import { botsPage } from "./bots.js";
import { button, h, note, problem } from "./dom.js";
import { halt, haltBanner, widestScope } from "./halts.js";
import { devicesPage, keysPage, signersPage } from "./inventory.js";
import { nodeBanner } from "./nodes.js";
import { overviewPage } from "./overview.js";
import { freshness, Panel, startPolling } from "./panel.js";
import { reviewPage } from "./review.js";
import { followRights, isOff, may, showsBots, showsDevices, showsHalt, showsSecrets, showsTrading } from "./rights.js";
import { secretsPage } from "./secrets.js";

/** @type {{name: string, title: string, build: (parameters: URLSearchParams) => Node[], isShown?: () => boolean, product?: string}[]} */
const pages = [
  { name: "overview", title: "Overview", build: overviewPage },
  { name: "bots", title: "Bots", build: botsPage, isShown: showsBots, product: "trading" },
  { name: "alerts", title: "Alerts", build: alertsPage, isShown: () => may("alert.read") },
  { name: "approvals", title: "Approvals", build: approvalsPage },
  { name: "secrets", title: "Secrets", build: secretsPage, isShown: () => showsSecrets() || may("credential.write", "credential.rotate") },
  { name: "keys", title: "Keys", build: keysPage, isShown: () => may("key.read") },
  { name: "signers", title: "Signers", build: signersPage, isShown: () => may("signer.read") },
  { name: "devices", title: "Devices", build: devicesPage, isShown: showsDevices, product: "devices" },
  { name: "review", title: "Review", build: reviewPage, isShown: () => may("audit.read", "policy.review") },
  { name: "audit", title: "Audit", build: auditPage, isShown: () => may("audit.read") },
];

/** @param {Operator} own */
async function start(own) {
  const links = pages.map(({ name, title }) => h("a", { href: `#${name}`, hidden: true }, title));
  const main = h("main", { class: "stack", tabindex: -1 }, note("Loading…"));
  const banner = new Panel("", async () => showsTrading() && haltBanner(), { class: "banner" });
  let hasStarted = false; // whether the first request for the rights has ended
  const outage = new Panel("", async () => hasStarted && nodeBanner(), { class: "banner" });
  const haltButton = button("Halt trading", () => halt(widestScope(own)), { class: "danger", hidden: true });
  document.body.append(
    h("div", { class: "top" },
      h("header", {},
        h("span", { class: "brand" }, h("img", { src: "icon.svg", alt: "" }), "Warder"),
        h("nav", { "aria-label": "Pages" }, links),
        freshness,
        haltButton),
      outage.element, banner.element),
    main,
    h("footer", { class: "note" }, `${own.identity} at ${own.cluster}. Times are in your browser's time zone.`),
    toasts);
  const showPage = () => {
    const [name, query] = location.hash.slice(1).split("?");
    const page = pages.find((one) => one.name === name && !isOff(one.product ?? "")) ?? pages[0];
    links.forEach((link, i) => link.setAttribute("aria-current", pages[i] === page ? "page" : "false"));
    document.title = `${page.title} – Warder`;
    main.replaceChildren(h("h1", { class: "unseen" }, page.title), ...page.build(new URLSearchParams(query)));
  };
  addEventListener("hashchange", () => {
    document.querySelector("dialog")?.requestClose(); // after a link in it, or the browser's Back
    forgetReads();
    showPage();
    void banner.refresh(); // it must not contradict the new page
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  });
  const showLinks = () => links.forEach((link, i) => (link.hidden = pages[i].isShown?.() === false));
  await followRights((changed) => {
    haltButton.hidden = !showsHalt();
    void banner.refresh();
    if (!hasStarted) return;
    showLinks();
    const isOverview = links[0].getAttribute("aria-current") === "page"; // it has panels for trading
    const hasOtherRights = changed.includes("actions") || changed.includes("productsOff");
    if (hasOtherRights) forgetReads();
    if (hasOtherRights || (isOverview && changed.includes("hasTrading"))) showPage();
  });
  hasStarted = true;
  void outage.refresh();
  showLinks();
  showPage();
  startPolling();
}

const readTicket = () => /^#ticket=(\w+)$/.exec(location.hash)?.[1];

// A browser does not load a page again if a new address differs only after the "#".
addEventListener("hashchange", () => readTicket() && location.reload());

try {
  const ticket = readTicket();
  if (ticket) {
    history.replaceState(null, "", "#overview");
    await open(ticket).catch((error) => operator().catch(() => Promise.reject(error))); // this browser may be the one that has used the ticket
  }
  await start(await operator());
} catch (error) {
  document.body.append(h("main", { class: "closed card" }, h("h1", {}, "The console is closed to this browser"), problem(error)));
}
