import { editConfig } from '../../core/config/edit';
import type { ClusterConfig } from '../../core/config/parse';
import { readEntry, withEntryAgain } from '../../core/config/removedCluster';
import { coreErrors } from '../../core/errors';
import { succeeds } from '../../core/util/catchErrors';
import type { SetupCaller } from './caller';

/**
 * Removes a cluster from its file, and keeps its settings for a later set-up.
 *
 * @returns a function that undoes this, keeps later edits of the file, and throws like `withEntryAgain`
 */
export async function removeCluster(
  { machine, changeConfig }: Pick<SetupCaller, 'machine' | 'changeConfig'>,
  { name, file, system, backupFolder, connection }: ClusterConfig,
): Promise<() => Promise<void>> {
  const texts = { before: '', after: '', entry: '' };
  await changeConfig(file, async (before) => {
    const entry = readEntry(before, name);
    if (entry === undefined) {
      throw coreErrors.planChanged({
        message: `${file} no longer has a cluster named "${name}", so nothing was removed.`,
        next: 'Check the file, and save it if you are editing it.',
      });
    }
    const record = { name, file, system, backupFolder, connection, entry: entry.fields };
    await machine.call('recordRemovedCluster', record);
    const after = editConfig(before, ['clusters', name], undefined);
    Object.assign(texts, { before, after, entry: entry.source });
    return after;
  });
  return async () => {
    await changeConfig(file, (text) =>
      text === texts.after ? texts.before : withEntryAgain(text, name, texts.entry),
    );
    // The record of a configured cluster is ignored.
    await succeeds(machine.call('forgetRemovedCluster', { name, file }));
  };
}
