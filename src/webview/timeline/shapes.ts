import type { Mark, MarkStyle } from '../../runtime/messages/timelineMark';
import type { Scale } from './axis';

export type { Mark, MarkStyle };

/** In the order of drawing, so that a problem is never covered. Each has its own shape and colour. */
export const MARK_STYLES = ['minor', 'open', 'info', 'good', 'warning', 'bad'] as const;

/** In pixels. */
export const MARK_RADIUS = 4.5;
const MINOR_OFFSET = 7;
const MINOR_RADIUS = 3.5;
/** Marks that are closer than this are drawn as one, so that the drawing does not grow with their number. */
const RESOLUTION = 2;
/** A pointer hits the marks within this distance of the nearest one. */
const HIT_SPREAD = 3;
const HIT_DISTANCE = 14;

const rounded = (value: number) => Math.round(value * 10) / 10;

export function shapePath(style: MarkStyle, centre: number, y: number, radius: number): string {
  const x = rounded(centre);
  const r = rounded(radius);
  switch (style) {
    case 'minor':
      return `M${x - r} ${y}L${x} ${y - r}L${x + r} ${y}L${x} ${y + r}Z`;
    case 'info':
      return `M${x - r} ${y - r}h${2 * r}v${2 * r}h${-2 * r}Z`;
    case 'warning':
      return `M${x - r - 1} ${y + r}L${x} ${y - r - 1}L${x + r + 1} ${y + r}Z`;
    case 'bad':
      return `M${x - r} ${y - r}l${2 * r} ${2 * r}m0 ${-2 * r}l${-2 * r} ${2 * r}`;
    default:
      return `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
  }
}

/**
 * Returns the SVG path of the marks of one style. Dense marks overlap, because a smaller one would seem to mean something.
 *
 * @param marks oldest first, as everywhere in this file
 */
export function marksPath(marks: readonly Mark[], style: MarkStyle, scale: Scale, y: number) {
  const ofStyle = marks.filter((mark) => mark.style === style && mark.time >= scale.from);
  const xs = columnsOf(ofStyle, scale).map(({ x }) => x);
  // A safety backup is often made right after another backup, which would cover it.
  if (style === 'minor')
    return xs.map((x) => shapePath(style, x, y + MINOR_OFFSET, MINOR_RADIUS)).join('');
  return xs.map((x) => shapePath(style, x, y, MARK_RADIUS)).join('');
}

/** Returns the SVG path of the bars. Their height grows with the square root, so that a small change is still visible. */
export function barsPath(marks: readonly Mark[], scale: Scale, height: number): string {
  const changed = marks.filter(({ amount, time }) => amount && time >= scale.from);
  const columns = columnsOf(changed, scale);
  const amounts = columns.map((column) => largest(column.marks.map(({ amount = 0 }) => amount)));
  const xs = columns.map(({ x }) => x);
  const most = largest(amounts);
  const bars = xs.map((x, index) => {
    const width = rounded(clamp(gapAt(xs, index) - 1, 1, 5));
    const length = rounded(Math.max(2, height * Math.sqrt((amounts[index] ?? 0) / most)));
    return `M${rounded(x - width / 2)} ${height}v${-length}h${width}v${length}Z`;
  });
  return bars.join('');
}

/** Returns the SVG paths of the line of sizes and of the area below it, from zero up to the largest size. */
export function sizePaths(marks: readonly Mark[], scale: Scale, height: number) {
  const sized = marks.filter(({ size, time }) => size && time >= scale.from);
  const columns = columnsOf(sized, scale);
  // Each column keeps its extremes and its last size, so that no jump is lost.
  const drawn = columns.flatMap(({ x, marks: inColumn }) => {
    const sizes = inColumn.map(({ size = 0 }) => size);
    const extremes = [smallest(sizes), largest(sizes)].sort(
      (a, b) => sizes.indexOf(a) - sizes.indexOf(b),
    );
    return [...extremes, sizes.at(-1) ?? 0]
      .filter((size, at, all) => size !== all[at - 1])
      .map((size) => ({ x, size }));
  });
  const most = largest(drawn.map(({ size }) => size));
  const points = drawn.map(
    ({ x, size }) => `${rounded(x)} ${rounded(height - ((height - 1) * size) / most)}`,
  );
  const [first, second] = drawn;
  if (first === undefined || second === undefined) return undefined;
  const line = `M${points.join('L')}`;
  return { line, area: `${line}V${height}H${rounded(first.x)}Z` };
}

/** Returns the marks that a pointer at `x` can't tell apart, newest first. */
export function marksAt(marks: readonly Mark[], scale: Scale, x: number): Mark[] {
  const distances = marks.map(({ time }) => Math.abs(scale.x(time) - x));
  const least = smallest(distances);
  const nearest = marks[distances.indexOf(least)];
  if (nearest === undefined || least > HIT_DISTANCE) return [];
  const centre = scale.x(nearest.time);
  return marks.filter(({ time }) => Math.abs(scale.x(time) - centre) <= HIT_SPREAD).reverse();
}

function columnsOf(marks: readonly Mark[], scale: Scale): { x: number; marks: Mark[] }[] {
  const columns: { x: number; marks: Mark[] }[] = [];
  for (const mark of marks) {
    const x = scale.x(mark.time);
    const last = columns.at(-1);
    if (last !== undefined && x - last.x < RESOLUTION) last.marks.push(mark);
    else columns.push({ x, marks: [mark] });
  }
  return columns;
}

function gapAt(xs: readonly number[], index: number): number {
  const x = xs[index] ?? 0;
  return Math.min(x - (xs[index - 1] ?? -Infinity), (xs[index + 1] ?? Infinity) - x);
}

const clamp = (value: number, min: number, max: number) => Math.min(max, Math.max(min, value));

/** `Math.max(...values)` overflows the stack for long lists. */
const largest = (values: readonly number[]) => values.reduce((a, b) => Math.max(a, b), -Infinity);
const smallest = (values: readonly number[]) => values.reduce((a, b) => Math.min(a, b), Infinity);
