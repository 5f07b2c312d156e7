import type { ProgressUpdate } from '../../core/ports';
import { amountText, bytesText } from '../../text/figures';

/** "Backing up (12 MB of 40 MB)". VS Code puts a title and a colon before it. */
export function progressText(update: ProgressUpdate, bytesPerSecond?: number): string {
  const amount = amountText(update);
  const rate = bytesPerSecond === undefined ? '' : `, ${bytesText(bytesPerSecond)}/s`;
  return amount === '' ? update.phase : `${update.phase} (${amount}${rate})`;
}

/** Measures bytes per second over the last few seconds of progress updates. */
export class RateMeter {
  readonly #samples: { at: number; done: number }[] = [];

  constructor(private readonly now: () => number = () => performance.now()) {}

  /** @returns bytes per second, or undefined until there are enough samples */
  update({ done, unit }: ProgressUpdate): number | undefined {
    if (done === undefined || unit !== 'bytes') return undefined;
    const at = this.now();
    const last = this.#samples.at(-1);
    if (last !== undefined && done < last.done) this.#samples.length = 0;
    this.#samples.push({ at, done });
    while (this.#samples.length > 2 && at - (this.#samples[0]?.at ?? at) > 4_000)
      this.#samples.shift();
    const first = this.#samples[0];
    if (first === undefined || at - first.at < 400) return undefined;
    return ((done - first.done) * 1000) / (at - first.at);
  }
}
