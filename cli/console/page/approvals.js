/** @import { Approval } from "./types.js" */
import { act, done, prepare } from "./action.js";
import { operator, readPages } from "./api.js";
import { ask } from "./dialog.js";
import { badge, button, code, detail, empty, facts, field, h, input, lines, matches, note, rejectedBefore, table, when } from "./dom.js";
import { amount, enumText, fullName, principalText } from "./format.js";
import { listPanel } from "./list.js";
import { replayOf } from "./review.js";

/** @param {Approval} approval */
const stateOf = (approval) => enumText(approval.state, "APPROVAL_STATE");

/** @param {Approval} approval */
const isPending = (approval) => stateOf(approval) === "pending";

/** @param {Approval} approval */
const resourceOf = ({ resource }) => (resource ? [resource.type, fullName(resource)].filter(Boolean).join(":") : "");

/** Several calls share an action, so a request is named after its call. These names would mislead. @type {Record<string, string>} */
const callTitles = {
  PutCredential: "Create a secret or key",
  RotateCredential: "Change values",
  AnnotateSecret: "Change owner, description or expiry",
  DeleteCredential: "Delete a secret or key",
  RestoreSecret: "Restore a version",
  PutPolicy: "Store a policy",
};

/** Returns what a request does, such as "Set limit", or the order that a bot wants to send. @param {Approval} approval */
function titleOf({ method, entry }) {
  if (entry) return `${entry.side || "trade"} ${entry.symbol} for ${amount(entry.value, entry.currency)}`;
  const call = method.slice(method.lastIndexOf("/") + 1);
  return callTitles[call] ?? call.replace(/(?<=[a-z])[A-Z][a-z]*/g, (word) => ` ${word.length > 1 ? word.toLowerCase() : word}`);
}

const allApprovals = async () => (await readPages("ListApprovals", {})).flatMap((page) => page.approvals);

export const pendingApprovals = async () => (await allApprovals()).filter(isPending);

export const approvalsPage = () => [listPanel("Requests for approval", "Search requests", async ({ search, page }) => {
  const found = (await allApprovals()).filter((one) => matches(search, one.hash, titleOf(one), one.action, resourceOf(one), principalText(one.requester), stateOf(one)))
    .sort((a, b) => Number(isPending(b)) - Number(isPending(a)) || Date.parse(b.expiresAt) - Date.parse(a.expiresAt));
  if (!found.length) return empty(search ? "No request matches." : "No request waits for approval.");
  return page(found, (shown) => table(["Request", "By", "State", "Expires", ""], shown.map((one) => [
    [h("strong", {}, titleOf(one)), detail(resourceOf(one))],
    principalText(one.requester),
    stateCell(one),
    when(one.expiresAt),
    button(isPending(one) ? "Review" : "Show", () => review(one.hash), { "aria-label": `${isPending(one) ? "Review" : "Show"} ${titleOf(one)} ${resourceOf(one)}` }),
  ])));
})];

/** @param {Approval} approval */
function stateBadge(approval) {
  const state = stateOf(approval);
  return badge(state, state === "pending" ? "warn" : state === "approved" ? "good" : "plain");
}

/** @param {Approval} approval */
const stateCell = (approval) => [
  stateBadge(approval),
  isPending(approval) && [
    approval.earlierRejection && [" ", badge("rejected before", "bad")],
    detail(approval.demands.map(({ approvedBy, count }) => `${approvedBy.length} of ${count}`).join(", "), " approved"),
  ],
  approval.rejectionReason && detail(approval.rejectionReason),
];

const nonASCII = /(\P{ASCII}+)/u;

/** @param {string} line */
const markNonASCII = (line) => line.split(nonASCII).map((part, i) => (i % 2 ? h("mark", {}, part) : part));

/** @type {Record<string, string>} */
const effectKinds = { loosens: "Widens access or raises risk", interrupts: "Interrupts" };

/** Repeats the request's last lines, which say what it does. No value can pass for one, because those are quoted or indented. @param {string[]} content */
const effectsIn = (content) => content.map((line) => {
  const [, kind, text] = /^(loosens|interrupts): (.*)/.exec(line) ?? [];
  return kind && h("p", { class: "message warn" }, h("strong", {}, effectKinds[kind], ": "), markNonASCII(text));
});

/** @param {string} hash */
async function review(hash) {
  const { approval, policyChanges = [] } = (await prepare("approval", { hash })) ?? {};
  if (!approval) return;
  const isOwn = principalText(approval.requester) === (await operator()).identity;
  const approve = {
    text: "Approve",
    async run() {
      const reply = await act("Approve", { hash });
      const next = approval.entry ? "The bot can now send the order again, within ten minutes." : "The requester can now repeat the request.";
      done(`Approved. ${isPending(reply.approval) ? "The request needs further approvals." : next}`);
    },
  };
  const mayReject = ["pending", "approved"].includes(stateOf(approval));
  const { entry } = approval;
  const content = (approval.content.trimEnd() || "The request has no fields.").split("\n");
  await ask(entry ? "A bot asks to send an order" : `${titleOf(approval)}: ${resourceOf(approval)}`, [
    rejectedBefore(approval.earlierRejection),
    effectsIn(content),
    facts([
      ["Order", entry && h("strong", {}, titleOf(approval))],
      ["Market", entry?.market],
      ["Credential", entry && approval.resource && fullName(approval.resource)],
      ["Requested by", principalText(approval.requester)],
      ["State", stateBadge(approval)],
      ["Action", !entry && [approval.action, detail(approval.method)]],
      ["Approved by", entry && approval.demands[0].approvedBy.map(principalText).join(", ")],
      ["Demanded by", !entry && approval.demands.map(({ policy, count, approvedBy }) =>
        h("div", {}, `${policy}: ${approvedBy.length} of ${count} approved`, detail(approvedBy.map(principalText).join(", "))))],
      ["Rejected by", principalText(approval.rejectedBy)],
      ["Reason", approval.rejectionReason],
      ["Break-glass", approval.breakGlassReason],
      ["Expires", when(approval.expiresAt)],
      ["Hash", code(hash)],
    ]),
    entry ? note(`An approval sends nothing. It lets the bot send one such order for up to ${amount(entry.highestValue, entry.currency)}, ` +
      "within ten minutes. All its limits still apply.") : [
      h("h3", {}, "Exactly what is asked, without secrets"),
      lines(content.map(markNonASCII)),
      nonASCII.test(approval.content) && note("Marked characters are not ASCII. Such a letter can look like another one."),
      policyChanges.length > 0 && replayOf(hash),
    ],
    isOwn && isPending(approval) && note("This is your own request, so others must approve it."),
  ], ...(mayReject ? [{ text: "Reject…", isDangerous: true, run: async () => void reject(hash) }] : []), ...(isPending(approval) && !isOwn ? [approve] : []));
}

/** @param {string} hash */
function reject(hash) {
  const reason = input({ maxlength: 128 });
  return ask("Reject the request?", field("Reason, which the requester sees", reason), {
    text: "Reject",
    isDangerous: true,
    async run() {
      await act("Reject", { hash, reason: reason.value.trim() });
      done("Rejected the request.");
    },
  });
}
