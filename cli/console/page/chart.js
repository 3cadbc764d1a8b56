// Charts over time. The command lays them out, and the style sheet colours them.
import { read } from "./api.js";
import { clock, dayText } from "./format.js";

/**
 * x is in minutes since 1970. With `isBand`, each bar with a y of 1 has the chart's whole height.
 * @typedef {{class: string, isBars?: boolean, isBand?: boolean, x: number[], y: number[]}} Series
 */

/** @param {string} tag @param {Record<string, string | number | undefined>} attributes */
function svg(tag, attributes) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) if (value !== undefined) element.setAttribute(name, String(value));
  return element;
}

const oneDay = 24 * 60;

/**
 * Returns about four labelled ticks, and the two ends.
 * @param {number} first @param {number} last @param {boolean} inDays The days are those of UTC.
 */
function timeTicks(first, last, inDays) {
  const step = [1, 2, 5, 15, 30, 60, 120, 360, 720, ...[1, 2, 4, 7, 14].map((days) => days * oneDay)].find((minutes) => (last - first) / minutes <= 4) ?? 21 * oneDay;
  const offset = inDays ? oneDay / 2 : new Date(last * 60_000).getTimezoneOffset(); // a day's label is below the middle of its bar
  const ticks = [];
  for (let minute = Math.ceil((first - offset) / step) * step + offset; minute <= last; minute += step) {
    const time = minute * 60_000;
    // With an hour more, a midnight keeps its date although summer time has ended since.
    ticks.push({ value: minute, label: step < oneDay ? clock(time).slice(0, 5) : dayText(time + 3_600_000, inDays ? "UTC" : undefined) });
  }
  if (ticks[0]?.value !== first) ticks.unshift({ value: first, label: "" });
  if (ticks.at(-1)?.value !== last) ticks.push({ value: last, label: "" });
  return ticks;
}

/**
 * @param {HTMLElement} container
 * @param {string} description For those who cannot see the chart.
 * @param {Series[]} series
 * @param {{inDays?: boolean, withoutZero?: boolean}} options With `inDays`, each bar is a day in UTC.
 */
export async function chart(container, description, series, { inDays = false, withoutZero = false } = {}) {
  const [times, unit] = [series.flatMap((one) => one.x), inDays ? oneDay : 1];
  const ticks = timeTicks(Math.floor(Math.min(...times) / unit) * unit, (Math.floor(Math.max(...times) / unit) + 1) * unit, inDays);
  const wholeNumbers = !inDays && series.some((one) => one.isBars);
  const { width, height, shapes } = await read("chart", { width: container.clientWidth, height: 170, ticks, wholeNumbers, withoutZero, series });
  const image = svg("svg", { class: "chart", viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": description });
  for (const shape of shapes) {
    image.appendChild(svg(shape.path ? "path" : "text", { class: shape.class, d: shape.path, x: shape.x, y: shape.y })).textContent = shape.text ?? "";
  }
  return image;
}
