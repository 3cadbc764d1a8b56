// What all actions share: the second factor, and the message of success.
/** @import { Report, Results } from "./types.js" */
import { awaitLatestChanges, Failure, reasonOf, send } from "./api.js";
import { ask } from "./dialog.js";
import { button, detail, h, problem } from "./dom.js";
import { proveFactor } from "./factor.js";
import { sentence } from "./format.js";
import { refreshAll } from "./panel.js";

/**
 * Sends the request of an action. If a policy demands a second factor, it asks for one and repeats the request.
 * @template {keyof Results} Name
 * @param {Name} name
 * @param {object} request
 * @param {() => Promise<void>} [checkShown] Throws if what the dialog shows is no longer true. It runs right before each attempt.
 */
export async function act(name, request, checkShown) {
  /** @type {(string | undefined)[]} */
  const proved = []; // a request can need a recent factor first, and then one for its change
  for (;;) {
    await checkShown?.();
    try {
      return await send(name, request);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (error.report.approval) throw await withEarlierRejection(error.report);
      if (reasonOf(error) !== "SECOND_FACTOR_REQUIRED") throw error;
      if (proved.includes(error.report.change) || !(await proveFactor(error.report))) throw error;
      proved.push(error.report.change);
    }
  }
}

/** Returns the error for a request that waits for approvals. @param {Report} report */
async function withEarlierRejection(report) {
  const reply = await send("approval", { hash: report.approval }).catch(() => undefined); // the approvers still see the rejection
  return new Failure({ ...report, earlierRejection: reply?.approval.earlierRejection });
}

/**
 * Reads the present state, even if another node has changed it a moment ago.
 * @template {keyof Results} Name
 * @param {Name} name
 * @param {object} request
 */
export function readLatest(name, request) {
  awaitLatestChanges();
  return act(name, request);
}

/** Returns the error for a dialog whose subject has changed, and updates the page behind it. @param {string} message */
export function outdated(message) {
  refreshAll();
  return new Failure({ message: `Nothing was done: ${message}`, next: "cancel, and decide again" });
}

/** Shows an error that no dialog has. @param {unknown} error */
export const showFailure = (error) => void ask("That did not work", problem(error));

/**
 * Reads what a dialog needs. After an error, it shows the error and returns undefined.
 * @template {keyof Results} Name
 * @param {Name} name
 * @param {object} request
 */
export const prepare = (name, request) => act(name, request).catch(showFailure);

export const toasts = h("div", { class: "toasts", role: "status" });

/** Says what was done. A message with warnings stays until it is dismissed. @param {string} text @param {string[]} warnings */
export function announce(text, warnings = []) {
  /** @type {HTMLElement} */
  const toast = h("div", { class: `toast ${warnings.length ? "warn" : "good"}` },
    h("p", {}, text, warnings.map((one) => detail(sentence(one)))), button("Dismiss", () => toast.remove()));
  for (const old of toasts.querySelectorAll(".good")) old.remove();
  toasts.append(toast);
  if (!warnings.length) setTimeout(() => toast.remove(), 6000);
}

/** Announces a change, and shows its effect. @param {Parameters<typeof announce>} parameters */
export function done(...parameters) {
  announce(...parameters);
  awaitLatestChanges();
  refreshAll();
}
