// The banner that says on every page which nodes have failed. While it shows, panels do not repeat the cause.
/** @import { NodeStatus } from "./types.js" */
import { isOutage, read } from "./api.js";
import { h } from "./dom.js";
import { showsNodes } from "./rights.js";

/** @param {NodeStatus} node */
export const isReady = ({ status }) => status && !status.sealed && !status.problems.length;

/** @param {NodeStatus[]} nodes @param {string} ofOne @param {string} ofSeveral */
function sentenceAbout(nodes, ofOne, ofSeveral) {
  const names = new Intl.ListFormat("en-GB").format(nodes.map(({ id }) => id));
  return nodes.length > 0 && (nodes.length === 1 ? `Node ${names} ${ofOne}. ` : `Nodes ${names} ${ofSeveral}. `);
}

async function failedNodes() {
  const { nodes } = await read("nodes");
  const failed = nodes.filter((node) => !isReady(node));
  const hasQuorum = failed.length < nodes.length / 2;
  return failed.length > 0 && h("p", { class: `outage ${hasQuorum ? "warn" : "bad"}` },
    h("strong", {},
      sentenceAbout(failed.filter(({ status }) => !status), "does not answer", "do not answer"),
      sentenceAbout(failed.filter(({ status }) => status), "is not ready", "are not ready")),
    hasQuorum ? "The others still serve requests. " : "Changes and halts can fail. ",
    h("a", { href: "#overview" }, "See the nodes"));
}

export async function nodeBanner() {
  try {
    if (showsNodes()) return await failedNodes();
    await read("ListOwnActions"); // needs no permit, and shows whether any node answers
    return false;
  } catch (error) {
    return isOutage(error) && h("p", { class: "outage bad" }, h("strong", {}, "The cluster does not answer: "), error instanceof Error && error.message);
  }
}
