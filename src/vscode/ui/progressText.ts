import type { ProgressUpdate } from '../../core/ports';
import { amountText, bytesText } from '../../text/figures';
import { ProgressMeter, timeLeftText, type Pace } from '../../text/progressMeter';

/** "Backing up (12 MB of 400 MB, 2 minutes left)". VS Code puts a title and a colon before it. */
export function progressText(update: ProgressUpdate, pace: Pace = {}): string {
  const amount = amountText(update);
  if (amount === '') return update.phase;
  return `${update.phase} (${[amount, ...paceTexts(update, pace)].join(', ')})`;
}

/** A notification has room for only one of them. */
function paceTexts({ unit }: ProgressUpdate, { perSecond, secondsLeft }: Pace): string[] {
  if (secondsLeft !== undefined) return [timeLeftText(secondsLeft)];
  return unit === 'bytes' && perSecond !== undefined ? [`${bytesText(perSecond)}/s`] : [];
}

/** Returns a listener for the progress of one operation, which reports it as text. */
export function progressAsText(report: (text: string) => void): (update: ProgressUpdate) => void {
  const meter = new ProgressMeter();
  return (update) => report(progressText(update, meter.measure(update)));
}
