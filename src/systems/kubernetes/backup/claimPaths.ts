import { posix } from 'node:path';
import type { HelperShell } from '../../../core/ports';
import { SERVER_FILES } from '../../../core/protection/databaseFiles';
import { shellScript } from '../../../text/script';
import type { StoredDatabase } from '../../../databases/record';
import { runCommand } from '../../../databases/scripts';
import { aroundDatabases, nothingLeftOut } from '../../shared/excludedPaths';
import { startOf } from '../../shared/pathPatterns';
import { FILER_FOLDER, FILER_PATTERN } from '../archive/leftOut';
import { MOUNT } from '../data/helper/helperPod';
import lookAtClaim from './lookAtClaim.sh';

const LOOK = shellScript([lookAtClaim], {
  mount: MOUNT,
  filer_folder: FILER_FOLDER,
  server_files: [...SERVER_FILES.keys()].join(' '),
});

/** What a backup leaves out of one claim. */
export interface ClaimPaths {
  /** As `StoredVolume.excluded`. */
  excluded: string[];
  /** The configured patterns that name a path which the claim does not have. */
  missing: string[];
  notes: string[];
}

/** Looks at a claim in its helper. @param dumped the running servers in it */
export async function choosePaths(
  shell: HelperShell,
  {
    id,
    patterns,
    dumped,
  }: { id: string; patterns: readonly string[]; dumped: readonly StoredDatabase[] },
  signal: AbortSignal,
): Promise<ClaimPaths> {
  const starts = patterns.flatMap((one) => startOf(one)?.start ?? []);
  const command = ['sh', '-c', LOOK, patterns.length > 0 ? 'search' : 'sh', ...starts];
  const said = (await runCommand(shell, command, signal)).output.split('\0');
  const folders = said.flatMap((one) => (one.startsWith('./') ? posix.dirname(one).slice(2) : []));
  const { excluded, notes } =
    said.at(-1) === 'end' || patterns.length === 0
      ? aroundDatabases(id, patterns, folders, dumped)
      : nothingLeftOut(id, 'it could not be searched for databases');
  if (said.includes('filer')) {
    excluded.push(FILER_PATTERN);
    notes.push(
      `${id}/${FILER_FOLDER} is left out, because it is empty or has only other file systems, as on a filer.`,
    );
  }
  const missing = patterns.filter((one) => said.includes(startOf(one)?.start || '-'));
  return { excluded, missing, notes };
}
