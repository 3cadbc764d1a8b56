// The list of secrets and other credentials.
/** @import { Content, ListedSecret } from "./types.js" */
/** @import { Duty } from "./due.js" */
import { read, seldom } from "./api.js";
import { badge, button, detail, h, note, select, warning, when } from "./dom.js";
import { activeVersion, dueCell, dutiesOfCredential, rotationStatus } from "./due.js";
import { createSecret, setValues } from "./editor.js";
import { proveFactor } from "./factor.js";
import { fullName } from "./format.js";
import { dueStates, inventoryPage, versionCell } from "./inventory.js";
import { refreshAll } from "./panel.js";
import { may } from "./rights.js";
import { fieldList, hasPage, secretLink, secretPage } from "./secret.js";

/** @typedef {ListedSecret & {duties: Duty[]}} Row */

export const furtherSteps = () => h("p", { class: "message warn" }, "Secrets that need a second factor or approvals are left out. ",
  button("Confirm that it is you", () => proveFactor().then(refreshAll)));

/** Begins the page tokens of the deleted secrets, in a list that also has the others. */
const deletedPart = "deleted ";

/** Returns a page of a list in which the deleted secrets follow the others. @param {{pageToken: string}} request */
async function readWithDeleted(request) {
  if (!request.pageToken.startsWith(deletedPart)) {
    const page = await read("secrets", request);
    return { ...page, nextPageToken: page.nextPageToken || deletedPart };
  }
  const page = await read("secrets", { ...request, deleted: true, pageToken: request.pageToken.slice(deletedPart.length) });
  return { ...page, nextPageToken: page.nextPageToken && deletedPart + page.nextPageToken };
}

/** @param {URLSearchParams} parameters */
export function secretsPage(parameters) {
  const [, namespace, name] = /^([a-z0-9-]+)\/([a-z0-9-]+)$/.exec(parameters.get("secret") ?? "") ?? []; // the page puts it into commands
  if (name) return secretPage({ namespace, name });
  const filter = select([["", "All secrets"], ["expiring", "Expiring"], ["deleted", "Deleted"]]);
  filter.setAttribute("aria-label", "Show");
  let whole = { total: 0, needsFurtherSteps: false }; // only the first page has these
  return inventoryPage({
    title: "Secrets",
    headings: ["Name", "Owner", "Kind and fields", "Versions", "Due"],
    filter,
    actions: [
      may("credential.rotate") && button("Set values", setValues),
      may("credential.write") && button("New secret", createSecret, { class: "primary" }),
    ],
    spansNamespaces: true,
    async list(request, search) {
      const only = { expiring: filter.value === "expiring", deleted: filter.value === "deleted" };
      const [page, status] = await Promise.all([
        search && !filter.value ? readWithDeleted(request) : read("secrets", { ...request, ...only }),
        rotationStatus(request.namespace, seldom),
      ]);
      if (!request.pageToken) whole = page;
      const ofRotations = may("system.status") ? status.missing : note("Open a secret to see whether a program still uses an old version.");
      return {
        items: page.secrets.map((secret) => ({ ...secret, duties: dutiesOfCredential(secret.credential, status) })),
        nextPageToken: page.nextPageToken,
        total: whole.total,
        otherNamespaces: page.secrets.map(({ credential }) => credential.namespace),
        missing: [whole.needsFurtherSteps && furtherSteps(), ofRotations, status.doubts.map(warning)],
      };
    },
    texts: (/** @type {Row} */ { credential: secret, duties }) => [
      fullName(secret), secret.owner, secret.description, secret.profile, secret.environment,
      ...dueStates({ duties }), ...(activeVersion(secret)?.fieldNames ?? []),
    ],
    cells,
  });
}

/** @param {Row} row @returns {Content[]} */
function cells(row) {
  const { credential: secret, restorableUntil, duties } = row;
  const name = [h("div", { class: "name" }, h("strong", {}, secretLink(row))), h("small", { class: "clamped" }, secret.description)];
  if (restorableUntil) return [name, "–", secret.profile, badge("deleted"), ["is destroyed ", when(restorableUntil)]];
  if (!secret.versions.length) {
    return [[name, detail("You may read only its value.")], detail("not shown"), secret.profile, detail("not shown"), detail("not shown")];
  }
  const active = activeVersion(secret);
  return [
    name, secret.owner || "–", [secret.profile, secret.environment && `, ${secret.environment}`, detail(fieldList(active?.fieldNames))],
    hasPage(row) && active ? [`version ${active.number}`, detail("stored ", when(active.createdAt))] : versionCell(secret), dueCell(duties),
  ];
}
