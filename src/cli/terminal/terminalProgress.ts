import type { ProgressUpdate } from '../../core/ports';
import { bytesText } from '../../text/figures';
import { ProgressMeter, timeLeftText, type Pace } from '../../text/progressMeter';

const MAX_REDRAWS_PER_SECOND = 10;
const BAR_WIDTH = 20;
const CLEAR_LINE = '\r\x1b[K';

export interface ProgressOptions {
  write(text: string): void;
  columns(): number;
  /** The time in milliseconds, from any origin. */
  now(): number;
  /** Whether the terminal may not understand UTF-8. */
  isAscii?: boolean;
}

/** The line at the bottom of a terminal that shows the current phase, its progress, the time left and its rate. */
export class TerminalProgress {
  private drawn = false;
  private lastDraw = -Infinity;
  private phase = '';
  private readonly meter: ProgressMeter;

  constructor(private readonly options: ProgressOptions) {
    this.meter = new ProgressMeter(() => options.now());
  }

  /** Redraws the line at a limited rate. A new phase is shown immediately. */
  update(update: ProgressUpdate): void {
    const now = this.options.now();
    const newPhase = update.phase !== this.phase;
    this.phase = update.phase;
    const pace = this.meter.measure(update);
    if (!newPhase && now - this.lastDraw < 1000 / MAX_REDRAWS_PER_SECOND) return;
    this.lastDraw = now;
    const width = Math.max(10, this.options.columns() - 1);
    const text = formatProgressLine(update, pace, width);
    const line = (this.options.isAscii ? toAscii(text) : text).slice(0, width);
    this.options.write(CLEAR_LINE + line);
    this.drawn = true;
  }

  /** Removes the line, so that something else can be printed. */
  clear(): void {
    if (!this.drawn) return;
    this.drawn = false;
    this.lastDraw = -Infinity;
    this.options.write(CLEAR_LINE);
  }
}

/** Decomposing turns "…" into "..." and separates accents from their letters. */
function toAscii(text: string): string {
  return text
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replace(/[‘’]/g, "'")
    .replace(/[^ -~]/gu, '?');
}

/** In a narrow terminal, the rate and the bar give way to the time left, and then the phase is shortened. */
export function formatProgressLine(
  { phase, done, unit, total = unit === 'percent' ? 100 : 0 }: ProgressUpdate,
  { perSecond, secondsLeft }: Pace = {},
  width = Infinity,
): string {
  if (done === undefined) return `${phase}…`;
  const amount = (count: number) =>
    unit === 'bytes' ? bytesText(count) : String(Math.floor(count));
  const fraction = Math.min(1, done / total);
  const filled = Math.floor(fraction * BAR_WIDTH);
  const bar = total > 0 && `[${'#'.repeat(filled)}${'.'.repeat(BAR_WIDTH - filled)}]`;
  const percent = total > 0 && `${Math.floor(fraction * 100)}%`.padStart(4);
  // "42 of 100" would only repeat the percentage.
  const hasAmounts = unit !== 'percent';
  const amounts = hasAmounts && (total > 0 ? `${amount(done)} of ${amount(total)}` : amount(done));
  const left = secondsLeft !== undefined && timeLeftText(secondsLeft);
  const rate = hasAmounts && perSecond !== undefined && `${amount(perSecond)}/s`;
  const joined = (...parts: (string | false)[]) => parts.filter(Boolean).join('  ');
  const forms = [
    joined(phase, bar, percent, amounts, left, rate),
    joined(phase, bar, percent, amounts, left),
    joined(phase, percent, amounts, left),
  ];
  const figures = joined(percent || amounts, left);
  const shortest = joined(phase.slice(0, Math.max(1, width - figures.length - 2)), figures);
  return forms.find(({ length }) => length <= width) ?? shortest;
}
