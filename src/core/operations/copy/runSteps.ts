import { throwIfCancelled, toErrorInfo } from '../../errors';
import { isDamageCode } from '../verifySource';
import type { CopyReport } from './copyTypes';

/** After these errors, no other request to the location can succeed. */
const FATAL_CODES = ['copies.unreachable', 'vault.notMounted', 'vault.lockLost'];
/** An error that repeats this often concerns the whole step, and not one backup. */
export const MAX_SAME_FAILURES = 3;

/** Adds a failure to a report, unless the report has it already. */
export function addFailure(report: CopyReport, error: unknown): void {
  const info = toErrorInfo(error);
  const known = [report.error, ...(report.moreErrors ?? [])];
  if (known.some((one) => one?.message === info.message)) return;
  if (report.error === undefined) report.error = info;
  else (report.moreErrors ??= []).push(info);
}

/**
 * Does one step of a run for each item. A failure is added to the report, and does not stop the other items.
 *
 * @throws if the run is cancelled, or the location is gone
 */
export async function forEachItem<T>(
  items: Iterable<T>,
  report: CopyReport,
  signal: AbortSignal,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  let codes: string[] = [];
  for (const item of items) {
    try {
      await work(item);
      codes = [];
    } catch (error) {
      throwIfCancelled(signal);
      const { code } = toErrorInfo(error);
      if (FATAL_CODES.includes(code)) throw error;
      addFailure(report, error);
      if (!isDamageCode(code)) codes.push(code);
      if (codes.filter((one) => one === code).length === MAX_SAME_FAILURES) return;
    }
  }
}
