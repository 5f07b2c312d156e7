import { ENCRYPTED_ENDING, isPlain } from '../../copies/encryptedCopies';
import type { RunContext } from '../../ports';
import { writeIfPossible } from '../optionalWrite';
import type { OpenLocation } from './copyTypes';
import type { LocationState } from './locationState';

/**
 * Records whether a location still has unencrypted copies of an encrypted cluster, because the verdict does not list it.
 *
 * @param state after the run's deletions
 */
export async function recordPlainCopies(
  { backupFolder, cluster, to }: OpenLocation,
  { backups, leftBehind, unreadable }: LocationState,
  { log }: RunContext,
): Promise<void> {
  const readable = [...backups.flatMap(({ copies }) => copies), ...leftBehind];
  const sources = new Map(backups.map(({ source }) => [source?.manifest.id, source]));
  // Of a copy that can't be read, only the name is known. An import may be encrypted whatever its name is.
  const hasUnreadable = unreadable.some(({ name, bytes, id }) => {
    const source = id === undefined ? undefined : sources.get(id);
    return bytes !== undefined && !ENCRYPTED_ENDING.test(name) && (!source || isPlain(source));
  });
  const hasAny =
    hasUnreadable || readable.some(({ backup }) => backup.state === 'present' && isPlain(backup));
  const writing = backupFolder.records.plainCopies.mark(cluster, to, hasAny);
  await writeIfPossible(writing, 'Unencrypted copies may not be noticed.', log);
}
