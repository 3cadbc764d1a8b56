// The commands for what the console does not do with a secret.
/** @import { Named } from "./types.js" */
import { announce } from "./action.js";
import { ask } from "./dialog.js";
import { button, code, problem, table } from "./dom.js";
import { fullName } from "./format.js";

/** @param {string} command */
const copy = (command) => navigator.clipboard.writeText(command).then(
  () => announce("Copied the command."),
  (/** @type {unknown} */ error) => ask("The browser did not copy the command", problem(error)));

/**
 * The names of stored secrets and fields need no quotes in a shell.
 * @param {Named} secret
 * @param {string[]} fields Those of the active version.
 */
export function commandList(secret, fields) {
  const name = fullName(secret);
  const field = fields.find((one) => one !== "warder.vault") ?? "FIELD";
  const commands = [
    ["Print a value", `warder secret get ${name} ${field}`],
    ["Run a program with it", `warder exec --env-from ${name} -- PROGRAM`],
    ["Let a workload read it", `warder secret allow ${name} workload:${secret.namespace}/NAME`],
    ["Change a value", `warder secret update ${name} --field ${field}=-`],
  ];
  return table(["To", "Run", ""], commands.map(([purpose, command]) => [
    purpose, code(command), button("Copy", () => copy(command), { "aria-label": `Copy the command: ${purpose}` }),
  ]));
}
