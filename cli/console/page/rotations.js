// The overview's list of the rotations that run or have failed.
import { address, empty, h, note, table, warning } from "./dom.js";
import { dueCell, dutiesOfSource, rotationStatus } from "./due.js";
import { fullName, plural } from "./format.js";

const maxRotations = 10;

export async function rotationList() {
  const { sources = [], missing, doubts } = await rotationStatus();
  const failed = sources.filter(({ remedy }) => remedy);
  const running = sources.filter(({ step, remedy }) => !remedy && step !== "ROTATION_STEP_UNSPECIFIED");
  const all = [...failed, ...running];
  if (!all.length) return missing || empty("No rotation is running, and none has failed.");
  return [
    table(["Secret", "State"], all.slice(0, maxRotations).map((source) => [
      h("div", { class: "name" }, h("a", { href: address("secrets", { secret: fullName(source) }) }, fullName(source))),
      dueCell(dutiesOfSource(source)),
    ])),
    all.length > maxRotations && note(`And ${plural(all.length - maxRotations, "more rotation")}. warder rotation status lists all.`),
    missing,
    doubts.map(warning),
  ];
}
