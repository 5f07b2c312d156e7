import { devNull } from 'node:os';
import type { DataPath, HelperShell, RunContext } from '../../core/ports';
import type { Repository } from '../repository';
import { readInHelper } from './inPlace/helperRestore';

type SavedPath = Omit<DataPath, 'repository'>;

/** Reads all data at a path, and discards it. @throws `restic.failed` if any is damaged */
export function readAllHere(
  repository: Repository,
  { snapshot, path }: SavedPath,
  signal: AbortSignal,
): Promise<void> {
  // A pipe would allow for progress, but takes three times as long.
  const args = ['dump', '--no-lock', `--target=${devNull}`, snapshot, path];
  return repository.run(args, { purpose: 'read data from', signal });
}

/** As `readAllHere`, on the helper's node. */
export async function readAllInHelper(
  target: { repository: Repository; shell: HelperShell },
  { snapshot, path }: SavedPath,
  context: RunContext,
): Promise<void> {
  const args = ['dump', '--target=/dev/null', snapshot, path];
  await readInHelper(target, { purpose: 'read all files', args }, context);
}
