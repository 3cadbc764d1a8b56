/** @import { Content } from "./dom.js" */
import { button, h, note, problem, show } from "./dom.js";

/**
 * @typedef {object} Choice
 * @property {string} text
 * @property {() => Promise<unknown>} run If it throws, the dialog stays open and shows the error.
 * @property {boolean} [isDangerous]
 */

/** @param {HTMLInputElement} control */
const isForText = ({ type }) => type !== "checkbox" && type !== "file";

/**
 * Opens a modal dialog, and reports whether a choice has run. Enter in a field takes the first choice.
 * Without a field, the focus is on the button that only closes the dialog.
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
        show(errors, problem(error));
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
