// Turns the API's values into text.
/** @import { Named, Principal } from "./types.js" */

/** Returns "ed25519" for KEY_ALGORITHM_ED25519 and the prefix KEY_ALGORITHM. @param {string} value @param {string} prefix */
export const enumText = (value, prefix) => value.slice(prefix.length + 1).toLowerCase().replaceAll("_", "-");

/** @param {Named} object */
export const fullName = ({ namespace, name }) => [namespace, name].filter(Boolean).join("/");

/** @param {Principal | undefined} principal */
export const principalText = (principal) => (principal ? `${enumText(principal.kind, "PRINCIPAL_KIND")}:${fullName(principal)}` : "");

/** @param {string} text Such as "workload:trading/grid". @returns {Principal} */
export function parsePrincipal(text) {
  const [kind, namespace, name] = text.split(/[:/]/);
  return { kind: `PRINCIPAL_KIND_${kind.toUpperCase()}`, namespace, name };
}

/** Prepares a node's sentence: it gets local times, and a capital unless it begins with a name. @param {string} text */
export const sentence = (text) => withLocalTimes(text).replace(/^[a-z](?=[a-z]*[:,]? )/, (c) => c.toUpperCase());

/** @param {string | number} value */
export function amount(value, unit = "") {
  const number = Number(value);
  return `${number.toLocaleString("en", { maximumFractionDigits: Math.abs(number) < 1 ? 8 : 2 })} ${unit}`.trim();
}

/** Shows an amount with all its decimals. @param {string} decimal */
export const exact = (decimal) => decimal.replace(/\d+/, (whole) => BigInt(whole).toLocaleString("en"));

/** Gives separators to the amounts in a node's sentence, such as "250000 USDT". @param {string} text */
export const withSeparators = (text) => text.replace(/\b\d+(\.\d+)?(?= [A-Z]{3,5}\b)/g, (decimal) => exact(decimal));

/** Shows a gain or a loss. @param {number} value */
export function signed(value, unit = "") {
  const number = value.toLocaleString("en", { minimumFractionDigits: 2, maximumFractionDigits: 2, signDisplay: "exceptZero" });
  return `${number} ${unit}`.trim();
}

/** @param {number} count @param {string} noun */
export const plural = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 2 * 86400 ? `${Math.round(seconds / 3600)} h` : plural(Math.round(seconds / 86400), "day");
}

/** @param {string} time */
export const secondsUntil = (time) => (Date.parse(time) - Date.now()) / 1000;

/** @param {string} time */
export function relative(time) {
  const seconds = secondsUntil(time);
  if (Math.abs(seconds) < 5) return "just now";
  return seconds > 0 ? `in ${duration(seconds)}` : `${duration(-seconds)} ago`;
}

/** Returns the time of day in the browser's time zone. @param {string | number} time */
export const clock = (time) => new Date(time).toLocaleTimeString("en-GB");

/** Returns a day, such as "2 Mar". @param {string | number} time @param {string} [timeZone] The default is the browser's. */
export const dayText = (time, timeZone) => new Date(time).toLocaleDateString("en-GB", { day: "numeric", month: "short", timeZone });

/** @param {string} time */
export const dateAndClock = (time) => `${new Date(time).toLocaleDateString("en-GB", { day: "numeric", month: "short", year: "numeric" })}, ${clock(time)}`;

/**
 * Gives a typed date or time the browser's zone, unless it has one. Other texts stay as they are, such as the age "7d".
 * @param {string} text
 * @param {number} laterDays Only for a date without a time. With 1, the result is the end of that day.
 */
export function inBrowserZone(text, laterDays = 0) {
  const [, date, time] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d)?))?$/i.exec(text) ?? [];
  const local = new Date(`${date}T${time ?? "00:00"}`);
  if (!date || local.getDate() !== Number(date.slice(-2))) return text; // also for 30 February
  if (!time) local.setHours(24 * laterDays);
  return local.toISOString();
}

/** Replaces the times in UTC in a node's sentence. Those of today lose their date. A flag keeps its value. @param {string} text */
export const withLocalTimes = (text) => text.replace(/(?<!--[a-z-]+[ =])\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, (time) => {
  if (Number.isNaN(Date.parse(time))) return time;
  return new Date(time).toDateString() === new Date().toDateString() ? clock(time) : dateAndClock(time);
});
