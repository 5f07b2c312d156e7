import { advise, nextStep } from '../core/advice';
import type { AdvicePart, NextStep } from '../core/advice';
import type { RestoreResult } from '../core/operations/restore/itemisedRestore';
import type { Revert } from '../core/operations/restore/revert';
import { shellWord } from '../text/escape';

/** A longer command could not be checked at a glance. */
const MAX_SELECTORS = 5;

const command = (words: readonly string[]): AdvicePart => ({
  text: ['cluster-backup', ...words].map(shellWord).join(' '),
  editorText: '',
  isCommand: true,
  needs: 'config',
});

/** The last line of a restore in a terminal. */
export function stepAfterRestore(
  cluster: string,
  { changes = [] }: RestoreResult,
  revert: Revert | string | undefined,
): NextStep {
  const first = changes.some(({ problem }) => problem !== undefined)
    ? 'Correct these causes, then run the same command again.'
    : 'Check that your applications work.';
  const words = typeof revert === 'object' ? revertWords(cluster, revert) : undefined;
  return nextStep(
    words === undefined
      ? advise`${first} Then run ${command(['backup', cluster])}.`
      : advise`${first} To go back, run ${command(words)}.`,
  );
}

function revertWords(cluster: string, revert: Revert): string[] | undefined {
  const { safetyBackup } = revert;
  const paths =
    revert.by === 'undo'
      ? revert.paths
      : (revert.choices?.only ?? []).map(({ kind, name }) => `${kind}/${name}`);
  if (paths.length > MAX_SELECTORS) return undefined;
  const options = ['--to', cluster, ...paths.flatMap((path) => ['--only', path])];
  if (revert.by === 'undo') return ['undo', safetyBackup, 'now', ...options];
  return [
    'restore',
    safetyBackup,
    ...options,
    ...(revert.choices ? ['--conflict', 'replace'] : []),
  ];
}
