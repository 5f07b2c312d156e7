import assert from 'node:assert/strict';
import { isMix, isWhole, versionOf } from './files';
import type { Step } from './steps';
import type { ListedBackup, Observation } from './world';

/** A step with its effect. */
export interface Played {
  step: Step;
  source: ListedBackup | undefined;
  error: string | undefined;
  before: Observation;
  after: Observation;
  /** The acknowledged writes that it has taken out of the cluster. */
  replaced: string[];
  /** It follows an unfinished restore that would have kept the files. */
  keptFiles: boolean;
}

export function isHalfRestored({ unfinished }: Observation): boolean {
  return unfinished.some(({ halfRestored }) => halfRestored.length > 0);
}

/** Only the user starts the application on a mix. Empty places count as one, because the application would begin anew. */
export function checkStarts({ step, before, after }: Played): void {
  if (step.kind === 'start') return;
  for (const files of after.starts.slice(before.starts.length))
    if (!isWhole(files)) assert.fail(`The application was started on ${JSON.stringify(files)}.`);
  assert.ok(!after.isRunning || isWhole(after.files), 'The application runs on a mix.');
}

export function situationsOf({
  step,
  error,
  before,
  after,
  replaced,
  keptFiles,
}: Played): string[] {
  const wasMix = isMix(before.files);
  const ownWrites = after.ownWrites.slice(before.ownWrites.length);
  return [
    wasMix && `${step.kind} on a mix`,
    step.fault && !wasMix && isMix(after.files) && `${step.fault.kind} leaves a mix`,
    step.isDiskFull && error !== undefined && 'refused on a full disk',
    step.isDiskFull &&
      versionOf(before.files) !== versionOf(after.files) &&
      'restored on a full disk',
    after.unfinished.length > 0 && !isHalfRestored(after) && 'held on whole data',
    isHalfRestored(before) &&
      !wasMix &&
      step.kind === 'restore' &&
      'restore with an outdated record',
    isHalfRestored(before) &&
      after.backups.length < before.backups.length &&
      'pruned while half restored',
    keptFiles && step.kind === 'finish' && error === undefined && 'finishing keeps a share',
    step.kind === 'renameHost' && after.isRunning && 'renamed a running host',
    step.kind === 'backup' && step.clockDays !== undefined && 'backup with a wrong clock',
    step.kind === 'prune' && step.clockDays !== undefined && error !== undefined && 'pruning waits',
    // One of them is the write at its stop.
    ownWrites.filter((write) => replaced.includes(`a/${write}`)).length > 1 &&
      'replaced writes made during the restore',
  ].filter((situation) => typeof situation === 'string');
}
