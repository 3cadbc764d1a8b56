// Plays an operator who uses "warder console" in headless Chromium, for internal/e2e/console.
// Each line of stdin is a JSON list: the name of a step, and its arguments. Each line of stdout has a step's result or error.
// The script fails if a page runs foreign markup, breaks its policy, calls another host, or receives a secret that nobody has asked for.
/** @import { Locator } from "playwright-core" */
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { stripVTControlCharacters } from "node:util";
import { chromium } from "playwright-core";

const [executablePath, canary] = process.argv.slice(2);
const screenshots = process.env.WARDER_SCREENSHOTS;
const wide = { width: 1280, height: 800 };

const browser = await chromium.launch({ executablePath, args: ["--disable-gpu"] });
const page = await browser.newPage({ viewport: wide });
page.setDefaultTimeout(120_000);

/** @type {string[]} */
const faults = [];
page.on("pageerror", (error) => faults.push(`${error.stack}`));
page.on("dialog", (dialog) => faults.push(`a script has opened a dialog: ${dialog.message()}`));
page.on("console", (message) => /Content Security Policy|Trusted/.test(message.text()) && faults.push(message.text()));
page.on("request", (request) => /^(http:\/\/localhost:|file:|blob:)/.test(request.url()) || faults.push(`a request to ${request.url()}`));
/** @type {string[]} The calls that the nodes have denied since the console was opened. */
let denied = [];
page.on("response", async (response) => {
  const body = await response.text().catch(() => ""); // the page has been left
  if (!response.ok() && /PERMISSION_DENIED|NAMESPACE_FOREIGN/.test(body)) denied.push(response.url());
  if ([canary, btoa(canary).slice(0, 20)].some((secret) => body.includes(secret))) faults.push(`${response.url()} has returned a secret`);
});

const devtools = await page.context().newCDPSession(page);
await devtools.send("WebAuthn.enable");
await devtools.send("WebAuthn.addVirtualAuthenticator", {
  options: { protocol: "ctap2", transport: "usb", hasResidentKey: true, hasUserVerification: true, isUserVerified: true },
});

const main = page.locator("main");
const dialog = page.locator("dialog").last();

/** @param {string} name @param {Locator} within */
const press = (name, within = dialog) => within.getByRole("button", { name, exact: true }).click();

/** @param {string} text @param {Locator} within */
const see = (text, within = main) => within.getByText(text).filter({ visible: true }).first().waitFor();

/** @param {string} text */
const seeDone = (text) => see(text, page.locator(".toasts"));

const loaded = () => page.waitForFunction(() => !document.querySelector("[aria-busy=true]") && !document.body.innerText.includes("Loading"));

/** Opens a page anew. @param {string} name */
async function visit(name) {
  await page.evaluate((hash) => new Promise((resolve) => {
    addEventListener("hashchange", () => resolve(undefined), { once: true });
    location.hash = hash;
  }), `${name}?visit=${Date.now()}`);
  await loaded();
}

const pageNames = () => page.locator("nav a:not([hidden])").evaluateAll((links) => links.map((link) => link.getAttribute("href")?.slice(1) ?? ""));

async function checkMarkup() {
  assert.equal(await page.locator("b, img:not([src='icon.svg']), body script").count(), 0, "a text has become markup");
  assert.doesNotMatch(await page.locator("body").innerText(), /\u202e|undefined|NaN|\[object/);
}

/** @param {string} name */
async function picture(name, fullPage = false) {
  await checkMarkup();
  if (screenshots && fullPage) await page.evaluate(() => scrollTo(0, 0)); // otherwise the top bar hides a part of the page
  if (screenshots) await page.screenshot({ path: `${screenshots}/${name}.png`, fullPage });
}

/** @param {string} resource */
async function review(resource) {
  await visit("approvals");
  await page.getByRole("row").filter({ hasText: resource }).getByRole("button").click();
  await see("Exactly what is asked", dialog);
}

/** Opens the page of a bot. @param {string} name */
async function chooseBot(name) {
  await visit("bots");
  await press(name, main);
  await main.getByRole("heading", { name, exact: true }).waitFor();
}

/** @param {string} name */
const region = (name) => main.getByRole("region", { name, exact: true });

/** Returns a field's row in the editor of secrets. @param {string} name */
const fieldRow = (name) => dialog.getByRole("group", { name, exact: true });

/** Fails if the page is wider than a window of a phone, a tablet or half a screen. @param {string} name */
async function checkWidths(name) {
  for (const width of [380, 740, 800, 970]) {
    await page.setViewportSize({ width, height: 700 });
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `${name} is wider than a window of ${width} pixels`);
    if (width === 800) await picture(`${name}-${width}`, true);
  }
}

/** @param {Record<string, string>} texts By the labels of their fields. */
async function searchAudit(texts) {
  await visit("audit");
  for (const [label, text] of Object.entries(texts)) await main.getByLabel(label).fill(text);
  await press("Search", main);
  await loaded();
}

/** Returns an answer of GetResults for 90 days, of which the 4th to 6th before today have no readings. */
function longJournal() {
  const [hour, now] = [3_600_000, Date.now()];
  const today = now - (now % (24 * hour));
  /** @param {number} time */
  const iso = (time) => new Date(time).toISOString();
  /** @param {number} time */
  const gained = (time) => Math.round(((time - today) / hour) * 0.6 + 260 * Math.sin((time - today) / hour / 70) + 60 * Math.sin((time - today) / hour / 9));
  /** @param {number} time */
  const equity = (time) => String(25_000 + gained(time) + (time > today - 40 * 24 * hour ? 2000 : 0)); // a deposit
  const starts = Array.from({ length: 91 }, (_, i) => today - (90 - i) * 24 * hour).filter((start) => ![4, 5, 6].includes((today - start) / 24 / hour));
  const times = starts.flatMap((start) => [0, 6, 12, 18].map((hours) => start + hours * hour)).filter((time) => time <= now);
  return {
    notRecorded: "",
    equity: times.map((time, i) => ({ readAt: iso(time), equity: equity(time), afterGap: time - times[i - 1] > 6 * hour })),
    days: starts.map((start) => {
      const [since, until] = [start + (start === today - 72 * hour ? 9.5 * hour : 0), Math.min(start + 24 * hour - 60_000, now)];
      return { date: iso(start).slice(0, 10), since: iso(since), until: iso(until), result: String(gained(until) - gained(since)), equity: equity(until) };
    }),
  };
}

/** @type {Record<string, (...args: string[]) => Promise<string | void>>} */
const steps = {
  async open(address) {
    await page.goto(address);
    await main.getByRole("region").first().waitFor();
    denied = [];
    await page.reload();
    await page.getByRole("link", { name: "Approvals" }).first().click();
    await see("Requests for approval");
    assert.doesNotMatch(page.url(), /ticket/);
    assert.deepEqual(await page.context().cookies(), []);
  },

  async openAsStranger(address, message) {
    const stranger = await browser.newPage();
    await stranger.goto(address);
    await stranger.getByText(message).waitFor();
    assert.equal(await stranger.getByRole("button").count(), 0);
    await stranger.close();
  },

  async see(name, ...texts) {
    await visit(name);
    for (const text of texts) await see(text);
  },

  seeHere: (text) => see(text),

  async seeRow(name, row, ...texts) {
    await visit(name);
    for (const text of texts) await see(text, main.getByRole("row").filter({ hasText: row }));
  },

  async seePanel(title, ...texts) {
    await visit("overview");
    for (const text of texts) await see(text, main.getByRole("region", { name: title }));
  },

  seeBackup: () => main.getByRole("region", { name: "Backups" }).locator("dd time").waitFor(),

  async typeEverywhere(hostile) {
    for (const name of await pageNames()) {
      await visit(name);
      for (const box of await main.locator("input:not([type=checkbox])").all()) {
        const before = await box.inputValue();
        for (const text of [hostile, before]) {
          await box.fill(text);
          await box.press("Enter");
          await loaded();
          await checkMarkup();
        }
      }
    }
  },

  async visitAll(state) {
    for (const name of await pageNames()) {
      await visit(name);
      assert.deepEqual(await main.getByRole("alert").allInnerTexts(), []);
      assert.doesNotMatch(await main.innerText(), /do not permit/);
      if (state === "full") await see("Halted: ", page.locator(".top"));
      await picture(`${name}-${state}-light`, true);
      await page.emulateMedia({ colorScheme: "dark" });
      await picture(`${name}-${state}-dark`, true);
      await page.emulateMedia({ colorScheme: "light" });
      await checkWidths(`${name}-${state}`);
      await page.setViewportSize({ width: 380, height: 700 });
      await visit(name);
      await picture(`${name}-${state}-narrow`, true);
      await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
      const button = page.getByRole("button", { name: "Halt trading", exact: true });
      if (["empty", "developer", "denied"].includes(state)) {
        for (const part of [button, region("Halts"), page.getByRole("link", { name: "Bots", exact: true })]) await part.waitFor({ state: "hidden" });
      } else {
        const halt = await button.boundingBox();
        assert(halt && halt.y >= 0 && halt.y < 100, `the button that halts is out of view on ${name}`);
      }
      await page.setViewportSize(wide);
    }
  },

  async seeOnlyPages(...names) {
    assert.deepEqual(await pageNames(), names);
    assert.deepEqual(denied, []);
  },

  async miss(...texts) {
    for (const text of texts) await page.getByText(text).filter({ visible: true }).first().waitFor({ state: "hidden" });
  },

  async seeIn(title, ...texts) {
    await texts.reduce((parts, text) => parts.filter({ hasText: text }), region(title).locator("tr, dl, p")).first().waitFor();
  },

  async pressHere(name) {
    await press(name, main);
    await loaded();
  },

  async copyCommand(purpose) {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await press(`Copy the command: ${purpose}`, main);
    await seeDone("Copied the command");
    return page.evaluate(() => navigator.clipboard.readText());
  },

  async seeUnbroken(...names) {
    for (const name of names) {
      const lines = await main.getByText(name, { exact: true }).first().evaluate((element) => {
        const text = document.createRange();
        text.selectNodeContents(element);
        return text.getClientRects().length;
      });
      assert.equal(lines, 1, `${name} has ${lines} lines`);
    }
  },

  async follow(name) {
    await main.getByRole("link", { name, exact: true }).click();
    await loaded();
  },

  async searchSecrets(only, search, text) {
    await visit("secrets");
    const started = Date.now();
    await main.getByLabel("Show").selectOption(only);
    await main.getByLabel("Search secrets").fill(search);
    await see(text);
    await loaded();
    return String(Date.now() - started);
  },

  async portray(name) {
    await loaded();
    await picture(name, true);
    await checkWidths(name);
    await page.setViewportSize({ width: 380, height: 700 });
    await picture(`${name}-narrow`, true);
    await page.setViewportSize(wide);
  },

  async portrayDialog(name) {
    await picture(`dialog-${name}`);
    await page.setViewportSize({ width: 380, height: 700 });
    await picture(`dialog-${name}-narrow`);
    assert(await dialog.evaluate((element) => element.scrollWidth <= element.clientWidth), `the dialog ${name} is wider than a narrow window`);
    await page.setViewportSize(wide);
  },

  async seeInDialog(...texts) {
    for (const text of texts) await see(text, dialog);
  },

  seeNoDialog: () => dialog.waitFor({ state: "detached" }),

  pressKey: (key) => page.keyboard.press(key),

  readField: (label) => dialog.getByLabel(label).first().inputValue(),

  // Returns the names of a panel's buttons.
  listButtons: async (title) => (await region(title).getByRole("button").allInnerTexts()).join(", "),

  // Returns the messages about what was done, and dismisses them.
  async takeMessages(text) {
    await seeDone(text);
    const messages = await page.locator(".toast p").allInnerTexts();
    await page.locator(".toast button").evaluateAll((buttons) => buttons.forEach((button) => button.click()));
    return messages.join("\n").replace(/\n+/g, " ");
  },

  async search(name, text, ...texts) {
    await visit(name);
    await main.getByRole("searchbox").first().fill(text);
    await page.waitForURL(/search/);
    await loaded();
    await texts.reduce((rows, one) => rows.filter({ hasText: one }), main.getByRole("row")).first().waitFor();
  },

  async chooseNamespace(namespace) {
    await main.locator("input[list=namespaces]").fill(namespace);
    await main.locator("input[list=namespaces]").blur();
    await loaded();
  },

  seeOnTop: (text) => see(text, page.locator(".top")),

  seeDone,

  fill: (label, text) => dialog.getByLabel(label).first().fill(text),

  tick: (label) => dialog.getByLabel(label).check(),

  choose: async (label, value) => void (await dialog.getByLabel(label).selectOption(value)),

  async openSecret(name) {
    await visit("secrets");
    await page.evaluate((secret) => (location.hash = `secrets?secret=${secret}`), name);
    await region("About").waitFor();
    await loaded();
  },

  async addField(name, value) {
    await press("Add a field");
    await page.keyboard.type(name);
    await page.keyboard.press("Enter");
    await page.keyboard.insertText(value);
  },

  typeValue: (name, value) => fieldRow(name).getByLabel("Value").fill(value),

  async appendToValue(name, text) {
    await press("Show", fieldRow(name));
    await fieldRow(name).getByRole("button", { name: "Hide" }).waitFor();
    await fieldRow(name).getByLabel("Value").press("Control+End");
    await page.keyboard.insertText(text);
  },

  pressInField: (name, text) => press(text, fieldRow(name)),

  // `bytes` is what the row says about a file that it cannot show.
  async chooseFile(name, path, bytes) {
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), press("From a file", fieldRow(name))]);
    await chooser.setFiles(path);
    await see(bytes ?? "changed", fieldRow(name));
  },

  async pasteEnv(text) {
    await press("Paste .env");
    await dialog.getByLabel("Text").fill(text);
    await press("Fill in");
    await page.locator("dialog[aria-label='Paste a .env text']").waitFor({ state: "detached" });
  },

  // Returns what the dialog copies.
  async showValue(name, text) {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await press(`Show the value of ${name}`, main);
    await see(text, dialog);
    await steps.portrayDialog("value");
    await press("Copy");
    await dialog.waitFor({ state: "detached" });
    return page.evaluate(() => navigator.clipboard.readText());
  },

  // Returns all that the browser has kept of the console.
  readRemains: () => page.evaluate(async () => JSON.stringify([
    { ...localStorage }, { ...sessionStorage }, document.cookie, await indexedDB.databases(), await caches.keys(), history.state,
    navigation.entries().map(({ url }) => url), document.documentElement.textContent, [...document.querySelectorAll("input, textarea")].map(({ value }) => value),
  ])),

  // At any time, the date in one of these zones differs from that in UTC.
  async searchToday(resource, text) {
    for (const timeZone of ["Pacific/Kiritimati", "Pacific/Pago_Pago"]) {
      await devtools.send("Emulation.setTimezoneOverride", { timezoneId: timeZone });
      const [today, since] = [0, 600_000].map((age) => new Date(Date.now() - age).toLocaleDateString("sv", { timeZone }));
      await searchAudit({ Since: since, Until: today, Resource: resource });
      await see(text, main.locator("tbody"));
    }
    await devtools.send("Emulation.setTimezoneOverride", { timezoneId: "" });
  },

  async searchAuditBy(label, value, text) {
    await searchAudit({ [label]: value });
    await see(text);
  },

  async openDetails(row) {
    await main.getByRole("row").filter({ hasText: row }).first().getByRole("button").click();
    return dialog.innerText();
  },

  // Returns the text of a field after a reload, a visit to another page, and the way back.
  async leaveAndReturn(label) {
    await page.reload();
    await page.getByRole("link", { name: "Approvals" }).first().click();
    await see("Requests for approval");
    await page.goBack();
    return main.getByLabel(label).inputValue();
  },

  chooseBot,

  seeChosenBot: (name) => main.getByRole("heading", { name, exact: true }).waitFor(),

  // Returns the start of the dialog, which must be in view.
  async openRequest(resource) {
    await review(resource);
    assert.equal(await dialog.evaluate((element) => element.scrollTop), 0);
    return (await dialog.innerText()).slice(0, 200);
  },

  pressOnTop: (name) => press(name, page.locator(".top")),

  failCall: async (name) => void (await page.route(`**/api/${name}*`, (route) => route.abort())),

  stallCall: async (name) => void (await page.route(`**/api/${name}*`, () => {})),

  // The next such call has its effect, and the page gets no answer.
  async loseAnswer(name) {
    await page.route(`**/api/${name}*`, async (route) => {
      const response = await route.fetch({ headers: { ...route.request().headers(), origin: new URL(page.url()).origin } });
      assert(response.ok(), await response.text());
      await route.abort();
    }, { times: 1 });
  },

  // The page gets the next answer again and again.
  async freezeCall(name) {
    const body = await (await page.waitForResponse(`**/api/${name}*`)).text();
    await page.route(`**/api/${name}*`, (route) => route.fulfill({ body }));
  },

  mendCalls: () => page.unrouteAll(),

  reload: async () => void (await page.reload()),

  seeHaltButton: () => see("Halt trading", page.locator(".top")),

  async seeCharts() {
    await page.getByRole("img", { name: "Orders in each minute" }).waitFor();
    await page.getByRole("img", { name: "A loss of" }).waitFor();
    await page.reload(); // the nodes have the earlier readings
    await page.getByRole("img", { name: "A loss of" }).waitFor();
    await picture("charts", true);
  },

  // The account holds more than the small bot may. That bot's gauge must count only its own coins.
  async seePositions(small, large) {
    await press(small, main);
    await see("long", main.getByRole("region", { name: "Positions of the account" }));
    await see("of 300 USDT");
    const share = await main.getByRole("meter", { name: "Position" }).last().getAttribute("value");
    assert(Number(share) > 0 && Number(share) < 1, `the bot uses ${share} of its position limit`);
    await press(large, main);
  },

  async seeFills(name, ...texts) {
    await chooseBot(name);
    const row = texts.reduce((rows, text) => rows.filter({ hasText: text }), region("Fills").getByRole("row").filter({ hasText: name }));
    await row.first().waitFor();
  },

  async seeFillsOfAll(other) {
    assert.equal(await region("Fills").getByText(other).count(), 0);
    await region("Fills").getByLabel("Of all bots").check();
    await see(other, region("Fills"));
  },

  async seeResults(name) {
    await chooseBot(name);
    await page.getByRole("img", { name: /^Result of each day: -[\d.]+ USDT in [12] days? with readings/ }).waitFor();
    await page.getByRole("img", { name: /^Equity: -[\d.]+ USDT on/ }).waitFor();
    await region("Days, in UTC").getByRole("row").nth(1).waitFor();
    await picture("journal-new", true);
  },

  // The cluster is only minutes old. The tests of package risk check what it stores in 90 days.
  async seeLongJournal() {
    await page.route("**/api/GetResults*", (route) => route.fulfill({ json: longJournal() }));
    await visit("bots");
    await page.getByRole("img", { name: "in 88 days with readings" }).waitFor();
    assert.equal(await region("Days, in UTC").getByRole("row").filter({ hasText: "no readings" }).count(), 3);
    await see("from 09:30", region("Days, in UTC"));
    const lines = region("Equity of the account").locator("path.line");
    assert.equal(await lines.count(), 2);
    await picture("journal-light", true);
    await page.emulateMedia({ colorScheme: "dark" });
    await picture("journal-dark", true);
    await page.emulateMedia({ colorScheme: "light" });
    await page.getByLabel("Period of the equity").selectOption("24 hours");
    await lines.nth(1).waitFor({ state: "detached" });
    await page.unroute("**/api/GetResults*");
    await visit("bots");
  },

  async seeState(name, state, reason) {
    await chooseBot(name);
    const row = region("Bots").getByRole("row").filter({ has: page.getByRole("button", { name, exact: true }) });
    await row.locator(".badge").getByText(state, { exact: true }).waitFor();
    await see(reason, row);
    await loaded();
    await picture(`state-${state.split(" ")[0]}`, true);
  },

  async seeAllStates() {
    await page.route("**/api/GetResults*", (route) => route.fulfill({ json: longJournal() }));
    await visit("bots");
    await page.getByRole("img", { name: "Equity: " }).waitFor();
    const { y = 0, height = 0 } = (await region("Equity of the account").boundingBox()) ?? {};
    await page.setViewportSize({ width: wide.width, height: Math.round(y + height + 12) });
    await picture("states-light"); // docs/guides/console.png
    await page.emulateMedia({ colorScheme: "dark" });
    await picture("states-dark");
    await page.emulateMedia({ colorScheme: "light" });
    await page.setViewportSize(wide);
    await page.unroute("**/api/GetResults*");
  },

  press: (name) => press(name),

  async planClosing(name, ...texts) {
    await visit("bots");
    await press(`Close the positions of ${name}`, main);
    for (const text of texts) await see(text, dialog);
    await picture(texts.includes("to close") ? "dialog-close-plan" : "dialog-close-without-plan");
  },

  async finishClosing(result, ...texts) {
    await dialog.getByRole("button", { name: /^Close/ }).click();
    for (const text of texts) await see(text, dialog);
    await picture(`dialog-close-${result}`);
    await page.setViewportSize({ width: 380, height: 700 });
    await picture(`dialog-close-${result}-narrow`);
    await page.setViewportSize(wide);
    await press("OK");
  },

  async askForApproval(action) {
    await press(action);
    await see("others must approve this first", dialog);
    await picture(`dialog-${action.split(" ")[0].toLowerCase()}-approval`);
    const request = await dialog.getByRole("alert").locator("code").innerText();
    await press("Cancel");
    return request;
  },

  async openResume(name) {
    await visit("bots");
    await press(`Resume ${name}`, main);
    await dialog.waitFor();
  },

  async tryResume(name, text) {
    await steps.openResume(name);
    await see(text, dialog);
    await press("OK");
  },

  // A halt that also covers other bots ends only if the operator ticks it.
  async resumeBot(name, widerHalt, message) {
    await steps.openResume(name);
    if (widerHalt) {
      await press("Resume");
      await see("Tick a halt", dialog);
      await dialog.getByLabel(widerHalt).check();
    } else {
      await picture(`dialog-resume-${name.split("/")[1]}`);
    }
    await press("Resume");
    await seeDone(message);
    if (message.includes("still covers trading/trend")) await picture("resumed-but-halted");
    for (const toast of (await page.locator(".toast.warn").all()).reverse()) await press("Dismiss", toast);
  },

  async failToCloseAndResume(name) {
    await press(`Close the positions of ${name}`, main);
    await see(`You may not close the positions of ${name}`, dialog);
    await picture("dialog-close-denied");
    await press("OK");
    await steps.openResume(name);
    await press("Resume");
    await see("no policy permits", dialog.getByRole("alert"));
    await picture("dialog-resume-denied");
    await press("Cancel");
  },

  // The operator uses only the keyboard.
  async haltAll(reason) {
    await visit("keys");
    while (!(await page.locator(".top button:focus").count())) await page.keyboard.press("Shift+Tab");
    await page.keyboard.press("Enter");
    await page.keyboard.type(reason);
    await picture("dialog-halt");
    await page.keyboard.press("Enter");
    await seeDone("Halted all trading");
    await see("Halted: all trading", page.locator(".top"));
  },

  async haltOnly(namespace) {
    await press("Halt trading", page.locator(".top"));
    await press("Halt now");
    await dialog.getByRole("alert").waitFor();
    await picture("dialog-denied");
    await dialog.getByLabel("Halt only this namespace").fill(namespace);
    await press("Halt now");
    await seeDone(`Halted namespace ${namespace}.`);
  },

  async haltOwnNamespace() {
    await press("Halt trading/grid", main);
    await press("Halt now");
    await seeDone("Halted workload:trading/grid.");
    await press("Halt trading", page.locator(".top"));
    await press("Halt now");
    await seeDone("Halted namespace trading.");
    await picture("own-namespace", true);
  },

  async haltBot(name, reason) {
    await visit("bots");
    await press(`Halt ${name}`, main);
    await dialog.getByLabel("Reason").fill(reason);
    await dialog.getByLabel("What bots may still do").selectOption("reduce");
    await press("Halt now");
    await see("reduce-only", page.getByRole("row").filter({ hasText: name }));
  },

  async resume(scope) {
    await visit("overview");
    await press(`Resume ${scope}`, main);
    await page.keyboard.press("Enter"); // does not confirm
    await dialog.waitFor({ state: "detached" });
    await press(`Resume ${scope}`, main);
    await picture("dialog-resume");
    await press("Resume");
    await see("Nothing is halted.");
  },

  async changeLimit(hostile) {
    await press("Change the limit for all bots of trading/grid", main);
    const [symbols, value] = [dialog.getByLabel("Symbols"), dialog.getByLabel("One order")];
    for (const [typed, message] of [["0", "cannot be 0"], ["1,5", "write a number"], [hostile, "write a number"]]) {
      await value.fill(typed);
      await press("Save limit");
      await see(message, dialog);
    }
    await value.fill("120");
    const allowed = await symbols.inputValue();
    await symbols.fill("<img/src=x>");
    await press("Save limit");
    await see("img", dialog.getByRole("alert"));
    await picture("dialog-limit");
    await symbols.fill(allowed);
    await press("Save limit");
    await see("at most 120 USDT");
  },

  async setOwnLimit() {
    await press("Set the limit for this bot alone", main);
    await dialog.getByLabel("Orders in a minute", { exact: true }).fill("77");
    await press("Save limit");
    await see("of 77");
  },

  async revokeLease(name, hostile) {
    await chooseBot(name);
    await press("Revoke by ID", main);
    await dialog.getByLabel("ID of the lease").fill(hostile);
    await press("Revoke lease");
    await dialog.getByRole("alert").waitFor();
    await press("Cancel");
    await main.getByRole("button", { name: "Revoke lease" }).click();
    await press("Revoke lease");
    await seeDone(`Revoked the lease of workload:${name}`);
  },

  async rotateKey(name) {
    await visit("keys");
    await press(`Rotate ${name}`, main);
    await press("Rotate key");
    await press(`2 versions of ${name}`, main);
    await see("retired", dialog.locator("tbody"));
    await picture("dialog-versions");
    await press("OK");
  },

  async pageDevices() {
    const started = Date.now();
    await visit("devices");
    const elapsed = Date.now() - started;
    for (const first of [25, 50, 75, 100, 125]) {
      await press("Next", main);
      await see(`meter-${String(first).padStart(6, "0")}`, main.locator("tbody tr").first());
    }
    await press("Previous", main);
    await see("101 to 125");
    assert.equal(await main.locator("tbody tr").count(), 25);
    return String(elapsed);
  },

  // The empty list of one namespace leads to another one.
  async findDevicesElsewhere(empty, other, device, back) {
    await steps.chooseNamespace(empty);
    await press(other, main);
    await see(device);
    await steps.chooseNamespace(back);
    await see("meter-000000");
  },

  async searchDevices(search, text) {
    const started = Date.now();
    await page.getByLabel("Search devices").fill(search);
    await see(text);
    await loaded();
    return String(Date.now() - started);
  },

  // The browser's node may not have the change yet.
  async refresh(text) {
    for (let attempts = 0; attempts < 10 && !(await main.getByText(text).count()); attempts++) {
      await press("Refresh", main);
      await loaded();
    }
    await see(text);
  },

  async revokeDevice(name) {
    await page.getByLabel("Search devices").fill(name);
    await press(`Revoke ${name}`, main);
    await press("Revoke device");
    await see("revoked", main.locator("tbody"));
    await page.getByLabel("Search devices").fill("");
    await page.getByLabel("State").selectOption("revoked");
    await loaded();
    await see(name, main.locator("tbody"));
    await picture("devices-hostile");
  },

  async approveWithApp(resource, content, password, code) {
    await review(resource);
    await see(content, dialog.locator("pre"));
    await picture("dialog-approval");
    await press("Approve");
    await dialog.getByLabel("Password").fill("wrong");
    await dialog.getByLabel("Code from your app").fill(code);
    await press("Confirm");
    await dialog.getByRole("alert").waitFor();
    await picture("dialog-factor");
    await dialog.getByLabel("Password").fill(password);
    await press("Confirm");
    await seeDone("Approved.");
  },

  async approveEntry(order, effect, password, code) {
    await visit("approvals");
    await picture("approvals-entry");
    await page.getByRole("row").filter({ hasText: order }).filter({ hasText: "pending" }).getByRole("button").click();
    await see("An approval sends nothing", dialog);
    await see(order, dialog);
    await picture("dialog-entry");
    await press("Approve");
    await see(effect, dialog.getByRole("list"));
    await picture("dialog-entry-factor");
    if (password) {
      await dialog.getByLabel("Password").fill(password);
      await dialog.getByLabel("Code from your app").fill(code);
    }
    await press(password ? "Confirm" : "Use security key");
    await seeDone("The bot can now send the order again");
  },

  async addSecurityKey(address) {
    await page.goto(address);
    await page.getByRole("button").click();
    await page.getByText("Done.").waitFor();
  },

  async approveWithKey(resource) {
    await review(resource);
    await press("Approve");
    await press("Use security key");
    await seeDone("Approved.");
  },

  async reject(resource, reason) {
    await review(resource);
    await press("Reject…");
    await dialog.getByLabel("Reason").fill(reason);
    await press("Reject");
    await seeDone("Rejected");
    await steps.seeRequest(resource, reason);
  },

  async seeRequest(resource, reason) {
    await review(resource);
    await see(reason, dialog.locator("dl"));
    await checkMarkup();
    await page.keyboard.press("Escape");
  },

  async acknowledge(credential, note) {
    const evidence = page.getByRole("row").filter({ hasText: credential }).filter({ hasText: "decoy" }).getByRole("button");
    await visit("alerts");
    await evidence.click();
    await dialog.getByLabel("Note").fill(note);
    await picture("dialog-alert");
    await press("Acknowledge");
    await see("acknowledged", main.locator("tbody"));
    await evidence.click();
    await see(note, dialog);
    await checkMarkup();
    await dialog.getByRole("link").first().click();
    await see("credential.reveal", main.locator("tbody"));
    await dialog.waitFor({ state: "detached" });
  },

  async acknowledgeWithKey(credential) {
    await visit("alerts");
    await page.getByRole("row").filter({ hasText: credential }).getByRole("button").click();
    await press("Acknowledge");
    await press("Use security key");
    await seeDone("Acknowledged");
  },

  async explainDenial(hostile) {
    await visit("audit");
    await page.getByLabel("Identity").fill(hostile);
    await press("Search", main);
    await main.getByRole("alert").waitFor();
    await page.getByLabel("Identity").fill("");
    await press("Search", main);
    await press("Older", main);
    await see("Page 2");
    await page.getByLabel("Identity").fill("workload:trading/grid");
    await page.getByLabel("Decision").selectOption("deny");
    await press("Search", main);
    const denials = page.getByRole("row").filter({ hasText: "at most 1100" });
    await loaded();
    while (!(await denials.count())) { // the bot repeats a refused order, so newer denials can fill pages
      await press("Older", main);
      await loaded();
    }
    await denials.first().getByRole("button").click();
    await see("at most 1100", dialog);
    await picture("dialog-denial");
    await press("OK");
    await visit("bots");
    await main.locator("a.time").first().click();
    await see("(outcome)");
    assert.equal(await main.locator("tbody tr").count(), 2);
  },

  async exportAudit() {
    await visit("audit");
    const [download] = await Promise.all([page.waitForEvent("download"), press("Export as CSV", main)]);
    return readFile(await download.path(), "utf8");
  },

  async reviewAccess(unused, kept, secret, reader) {
    await visit("review");
    await see(unused, main.getByRole("table").first());
    await see(kept, main.getByRole("table").last());
    await picture("review", true);
    await main.getByRole("link", { name: unused }).click();
    await see(`Who may use credential:${unused}`);
    await main.getByLabel("Only this secret or key").fill(secret);
    await press("Review", main);
    await main.getByRole("row").filter({ hasText: reader }).locator("time").waitFor();
    await picture("review-secret", true);
  },

  async seeReplay(resource, text) {
    do { // a busy machine can exceed the replay's two seconds
      await review(resource);
      await dialog.getByText("Replaying the recorded").waitFor({ state: "detached" });
    } while (await dialog.getByText("longer than two seconds").count());
    await see(text, dialog);
    await dialog.getByText("with today's groups").scrollIntoViewIfNeeded();
    await picture("replay");
  },

  async seeStale() {
    await see("Stale since", page.locator(".top"));
    await see("Not updated");
    await picture("stale");
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...args] = JSON.parse(line);
  try {
    const result = await steps[name](...args);
    await checkMarkup();
    assert.deepEqual(faults, []);
    console.log(JSON.stringify({ result }));
  } catch (error) {
    console.error(error, faults, await page.locator("body").innerText());
    console.log(JSON.stringify({ error: stripVTControlCharacters(String(error)).replace(/\s+/g, " ") }));
    await browser.close();
    process.exit(1);
  }
}
await browser.close();
