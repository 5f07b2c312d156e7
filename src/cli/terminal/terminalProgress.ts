import type { ProgressUpdate } from '../../core/ports';
import { bytesText } from '../../text/figures';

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

/** The line at the bottom of a terminal that shows the current phase, its progress and its rate. */
export class TerminalProgress {
  private drawn = false;
  private lastDraw = -Infinity;
  private phase = '';
  private phaseStart = 0;
  private doneAtPhaseStart = 0;

  constructor(private readonly options: ProgressOptions) {}

  /** Redraws the line at a limited rate. A new phase is shown immediately. */
  update(update: ProgressUpdate): void {
    const now = this.options.now();
    const newPhase = update.phase !== this.phase;
    if (newPhase) {
      this.phase = update.phase;
      this.phaseStart = now;
      this.doneAtPhaseStart = update.done ?? 0;
    }
    if (!newPhase && now - this.lastDraw < 1000 / MAX_REDRAWS_PER_SECOND) return;
    this.lastDraw = now;
    const seconds = (now - this.phaseStart) / 1000;
    const rate =
      update.done === undefined || seconds < 0.5
        ? undefined
        : (update.done - this.doneAtPhaseStart) / seconds;
    const text = formatProgressLine(update, rate);
    const width = Math.max(10, this.options.columns() - 1);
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

/** @param rate in units per second; omitted while it is too early to measure */
export function formatProgressLine(update: ProgressUpdate, rate?: number): string {
  const { phase, done, total } = update;
  if (done === undefined) return `${phase}…`;
  const amount = (n: number) => (update.unit === 'bytes' ? bytesText(n) : String(Math.floor(n)));
  const parts = [phase];
  if (total !== undefined && total > 0) {
    const fraction = Math.min(1, done / total);
    const filled = Math.floor(fraction * BAR_WIDTH);
    parts.push(`[${'#'.repeat(filled)}${'.'.repeat(BAR_WIDTH - filled)}]`);
    parts.push(`${Math.floor(fraction * 100)}%`.padStart(4));
    // "42 of 100" would only repeat the percentage.
    if (update.unit === 'percent') return parts.join('  ');
    parts.push(`${amount(done)} of ${amount(total)}`);
  } else if (update.unit === 'percent') {
    return formatProgressLine({ ...update, total: 100 });
  } else {
    parts.push(amount(done));
  }
  if (rate !== undefined && rate > 0) parts.push(`${amount(rate)}/s`);
  return parts.join('  ');
}
