import { clockText, dayText, monthText } from '../../text/localTime';

/** Milliseconds since 1970. */
export interface TimeRange {
  from: number;
  until: number;
}

/** Maps times to pixels. */
export interface Scale extends TimeRange {
  width: number;
  /** Times outside the range are at its edges. */
  x(time: number): number;
}

/** In pixels. The left one has room for the count of older marks. */
const LEFT_MARGIN = 56;
const RIGHT_MARGIN = 14;
const MIN_TICK_GAP = 64;

export function scaleOf({ from, until }: TimeRange, width: number): Scale {
  const length = Math.max(1, width - LEFT_MARGIN - RIGHT_MARGIN);
  const x = (time: number) => {
    if (time < from) return LEFT_MARGIN / 2;
    return LEFT_MARGIN + length * Math.min(1, (time - from) / Math.max(1, until - from));
  };
  return { from, until, width, x };
}

const MINUTE = 60_000;
const UNIT_MS = { minute: MINUTE, hour: 60 * MINUTE, day: 1440 * MINUTE, month: 43_200 * MINUTE };

type Step = readonly [unit: keyof typeof UNIT_MS, count: number];

const STEPS: readonly Step[] = [
  ...[1, 5, 15, 30].map((count): Step => ['minute', count]),
  ...[1, 3, 6, 12].map((count): Step => ['hour', count]),
  ...[1, 2, 7, 14].map((count): Step => ['day', count]),
  ...[1, 2, 3, 6, 12, 24, 60, 240].map((count): Step => ['month', count]),
];

export interface Tick {
  x: number;
  text: string;
}

/** Returns round times of the user's calendar, as many as have room for their labels. */
export function ticksOf(scale: Scale): Tick[] {
  const pixelsPerMs = (scale.x(scale.until) - scale.x(scale.from)) / (scale.until - scale.from);
  const step = STEPS.find(([unit, count]) => UNIT_MS[unit] * count * pixelsPerMs >= MIN_TICK_GAP);
  if (step === undefined) return [];
  const ticks: Tick[] = [];
  for (let index = 0; ; index++) {
    const date = roundTime(scale.from, step, index);
    if (date.getTime() > scale.until) return ticks;
    const x = scale.x(date.getTime());
    // An hour that the clocks skipped is the same time as the next one.
    if (date.getTime() >= scale.from && x !== ticks.at(-1)?.x)
      ticks.push({ x, text: tickText(date, step) });
  }
}

/** Returns the time that is `index` steps after the round time before `start`. Weeks start on Monday. */
function roundTime(start: number, [unit, count]: Step, index: number): Date {
  const date = new Date(start);
  const year = date.getFullYear();
  const month = date.getMonth();
  const day = date.getDate();
  const stepped = (value: number) => value - (value % count) + index * count;
  switch (unit) {
    case 'minute':
      return new Date(year, month, day, date.getHours(), stepped(date.getMinutes()));
    case 'hour':
      return new Date(year, month, day, stepped(date.getHours()));
    case 'day':
      return new Date(year, month, day - (count < 7 ? 0 : (date.getDay() + 6) % 7) + index * count);
    case 'month':
      return new Date(1900, stepped((year - 1900) * 12 + month));
  }
}

function tickText(date: Date, [unit]: Step): string {
  if (unit === 'month') return date.getMonth() === 0 ? String(date.getFullYear()) : monthText(date);
  const clock = clockText(date);
  // The year would not fit.
  return unit === 'day' || clock === '00:00' ? dayText(date, date) : clock;
}
