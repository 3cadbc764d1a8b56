/** @import { Content } from "./dom.js" */
import { isUnanswered } from "./api.js";
import { button, h, note, problem, show } from "./dom.js";

/**
 * @typedef {object} Choice
 * @property {string} text
 * @property {() => Promise<unknown>} run If it throws, the dialog stays open and shows the error.
 * @property {boolean} [isDangerous]
 */

/** @param {HTMLInputElement} control */
const isForText = ({ type }) => type !== "checkbox" && type !== "file";

// A browser lets a page refuse only every second Escape. It can always refuse a call of requestClose.
addEventListener("keydown", (event) => {
  const topmost = [...document.querySelectorAll("dialog")].at(-1);
  if (event.key !== "Escape" || !topmost) return;
  event.preventDefault();
  topmost.requestClose();
});

/** Returns the texts in a form, as one text for comparisons. @param {HTMLFormElement} form */
function typedTexts(form) {
  const controls = [...[...form.querySelectorAll("input")].filter(isForText), ...form.querySelectorAll("textarea")];
  return JSON.stringify(controls.map(({ value }) => value).filter(Boolean));
}

/**
 * Opens a modal dialog, and reports whether a choice has run. Enter in a field takes the first choice.
 * Without a field, the focus is on the button that only closes the dialog. Escape asks before it discards typed text.
 * @param {string} title
 * @param {Content} content
 * @param {Choice[]} choices
 * @returns {Promise<boolean>}
 */
export function ask(title, content, ...choices) {
  const errors = h("div");
  const buttons = choices.map((choice) => h("button", { class: choice.isDangerous ? "danger" : "primary" }, choice.text));
  const close = button(choices.length ? "Cancel" : "OK", () => dialog.close());
  const form = h("form", {}, h("h2", {}, title), content, errors, h("footer", {}, close, buttons));
  const dialog = h("dialog", { "aria-label": title }, form);
  let isRunning = false;
  let hasRun = false;
  let mayHaveRun = false; // an attempt has got no answer
  const firstTexts = typedTexts(form);
  dialog.oncancel = async (event) => {
    if (event.target !== dialog || typedTexts(form) === firstTexts) return; // a cancelled choice of a file sends this event too
    event.preventDefault();
    if (await confirm("Discard what you have entered?", note("It is not saved."), "Discard")) dialog.close();
  };
  return new Promise((resolve) => {
    form.onsubmit = async (event) => {
      event.preventDefault();
      if (isRunning) return;
      isRunning = true;
      form.setAttribute("aria-busy", "true");
      show(errors);
      try {
        await choices[Math.max(0, buttons.findIndex((one) => one === event.submitter))].run();
        hasRun = true;
        dialog.close();
        resolve(true);
      } catch (error) {
        mayHaveRun ||= isUnanswered(error);
        show(errors, problem(error), mayHaveRun && note("An attempt in this dialog has got no answer, and may have had its effect."));
        if (!dialog.isConnected) { // it was closed meanwhile, but the error must be seen
          document.body.append(dialog);
          dialog.showModal();
        }
        errors.scrollIntoView({ block: "nearest" });
      }
      isRunning = false;
      form.removeAttribute("aria-busy");
    };
    dialog.onclose = () => {
      dialog.remove();
      resolve(hasRun);
    };
    document.body.append(dialog);
    dialog.showModal();
    ([...form.querySelectorAll("input")].find(isForText) ?? close).focus({ preventScroll: true });
    dialog.scrollTop = 0; // the browser has scrolled to the first button
  });
}

/**
 * Asks before a step that loses something, and reports whether the operator has agreed.
 * @param {string} question
 * @param {Content} content
 * @param {string} text That of the button which agrees.
 */
export const confirm = (question, content, text) => ask(question, content, { text, isDangerous: true, run: async () => {} });

/**
 * Shows a dialog until a slow read has ended. It returns undefined if the operator has cancelled.
 * @template Result
 * @param {string} title
 * @param {string} text
 * @param {Promise<Result>} reading
 */
export async function whileWaiting(title, text, reading) {
  const dialog = h("dialog", { "aria-label": title });
  dialog.append(h("form", {}, h("h2", {}, title), note(text), h("footer", {}, button("Cancel", () => dialog.close()))));
  document.body.append(dialog);
  dialog.showModal();
  const [result] = await Promise.allSettled([reading]);
  const isWanted = dialog.open;
  dialog.close();
  dialog.remove();
  return isWanted ? result : undefined;
}
