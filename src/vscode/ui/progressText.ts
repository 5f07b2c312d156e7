import type { ProgressUpdate } from '../../core/ports';
import { bytesText, phaseText } from '../../text/figures';
import { ProgressMeter, timeLeftText, type Pace } from '../../text/progressMeter';

/** "Backing up (12 MB of 400 MB, 2 minutes left)". VS Code puts a title and a colon before it. */
export function progressText(update: ProgressUpdate, pace: Pace = {}): string {
  return phaseText(update, paceTexts(update, pace));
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
