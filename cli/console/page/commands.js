// The commands with which a terminal or a program uses a secret.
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
 * @param {string[]} rotated Those that the secret's source sets.
 */
export function commandList(secret, fields, rotated) {
  const name = fullName(secret);
  const field = fields[0] ?? "FIELD";
  const ownField = fields.find((one) => !rotated.includes(one));
  const commands = [
    ["Print a value", `warder secret get ${name} ${field}`],
    ["Run a program with it", `warder exec --env-from ${name} -- PROGRAM`],
    ["Let a workload read it", `warder secret allow ${name} workload:${secret.namespace}/NAME`],
  ];
  if (rotated.length) commands.push([`Change ${rotated.join(" and ")}`, `warder rotation start ${name}`]);
  if (ownField) commands.push(["Change a value", `warder secret update ${name} --field ${ownField}=-`]);
  return table(["To", "Run", ""], commands.map(([purpose, command]) => [
    purpose, code(command), button("Copy", () => copy(command), { "aria-label": `Copy the command: ${purpose}` }),
  ]));
}
