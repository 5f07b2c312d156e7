import { coreErrors, throwIfCancelled } from '../../errors';
import type { RunContext } from '../../ports';
import { copyConfiguration } from '../copy/copyConfiguration';
import { isShared } from '../copy/locationState';
import { recordPlainCopies } from '../copy/plainCopies';
import { withLockedLocation } from '../copy/lockedLocation';
import { cleanUpKilledBackup } from '../interruptedRuns';
import { runWithLock } from '../optionalWrite';
import { EncryptionTester } from './encryptionTester';
import type {
  EncryptionDependencies,
  EncryptionPlan,
  LeftFile,
  OutdatedFile,
  Replacements,
} from './encryptionTypes';
import { leftFile } from './leftFiles';
import { forEachLocation, isIndexOutdated } from './planEncryption';
import { replaceAtLocation, replaceInFolder } from './replaceFiles';
import {
  keptVersions,
  type Survey,
  type SurveyedBackup,
  surveyFolder,
  surveyLocation,
} from './survey';
import { removePreviousPasswords } from './previousPasswords';

/**
 * Brings the planned files to the configured encryption: those in the backup folder, the index, and then the
 * copies. A file or a location that fails does not stop the others. After a crash, the next run does the rest.
 *
 * @throws `vault.locked`, `core.cancelled`
 */
export async function applyEncryption(
  deps: EncryptionDependencies,
  plan: EncryptionPlan,
  context: RunContext,
): Promise<Replacements> {
  const { backupFolder, cluster } = deps;
  const tester = await EncryptionTester.create(deps, plan.current, context);
  const result: Replacements = { files: [], copies: [], left: [] };
  await runWithLock(await backupFolder.lock(cluster, 'encrypting'), context, async (locked) => {
    await cleanUpKilledBackup({ backupFolder, name: cluster }, locked);
    const survey = await surveyFolder(deps, tester, locked);
    try {
      await replaceAll(survey, 'files', plan, result, locked, (one, c) =>
        replaceInFolder(deps, one, tester, c),
      );
      await removePreviousPasswords(deps, undefined, survey, result, locked);
    } finally {
      await removeOutdatedIndex(deps, tester, result.left);
    }
  });
  const unlisted = plan.left.filter(({ file }) => file === undefined);
  result.left.push(...unlisted);
  const locations = deps.locations.filter((to) => !unlisted.some(({ at }) => at === to));
  // Backups are not blocked while the copies are replaced, which may take hours.
  await forEachLocation(locations, result.left, context, (to) =>
    withLockedLocation(deps, to, context, async (location, locked) => {
      // This also deletes the temporary folder that a crash has left.
      await deps.withTemporaryFolder(to, () => Promise.resolve());
      const survey = await surveyLocation(location, tester, locked);
      await replaceAll(survey, 'copies', plan, result, locked, (one, c) =>
        replaceAtLocation(deps, location, one, tester, c),
      );
      await removePreviousPasswords(deps, location, survey, result, locked);
      await copyConfiguration(location, { isDue: true, isShared: isShared(survey.state) }, locked);
      await recordPlainCopies(location, survey.state, locked);
      const replacedIds = [...survey.replacedIds, ...survey.backups.flatMap(({ ids }) => ids)];
      result.left.push(...(await keptVersions(location, replacedIds, locked.signal)));
    }),
  );
  return result;
}

async function replaceAll<B extends SurveyedBackup>(
  { backups, left: unknownFiles }: Survey<B>,
  kind: 'files' | 'copies',
  plan: Replacements,
  { [kind]: replaced, left }: Replacements,
  context: RunContext,
  replace: (backup: B, context: RunContext) => Promise<void>,
): Promise<void> {
  const keyOf = ({ at, file }: OutdatedFile) => `${at}/${file}`;
  const planned = new Set(plan[kind].map(keyOf));
  let unreachable: LeftFile | undefined;
  for (const [index, backup] of backups.entries()) {
    throwIfCancelled(context.signal);
    const phase = `${kind === 'files' ? 'Backup' : 'Copy'} ${index + 1} of ${backups.length}`;
    const files = backup.outdated.map(({ shown }) => shown);
    if (!files.every((file) => planned.has(keyOf(file)))) {
      const unplanned = coreErrors.planChanged({
        message: 'The file was not in the plan.',
        next: 'Re-encrypt the backups again.',
      });
      for (const { shown, obstacle } of backup.outdated)
        left.push(leftFile(shown, obstacle ?? unplanned));
      continue;
    }
    // An unreachable location is not tried again, because each attempt could take minutes.
    if (unreachable !== undefined) {
      for (const file of files) left.push({ ...unreachable, ...file });
      continue;
    }
    try {
      await replace(backup, {
        ...context,
        progress: (update) => context.progress({ ...update, phase }),
      });
      replaced.push(...files);
    } catch (error) {
      throwIfCancelled(context.signal);
      const failed = files.map((file) => leftFile(file, error));
      left.push(...failed);
      unreachable = failed.find(({ reason }) => reason === 'unreachable');
    }
  }
  left.push(...unknownFiles);
}

/** The index is a cache, which the next search fills again. */
async function removeOutdatedIndex(
  deps: EncryptionDependencies,
  tester: EncryptionTester,
  left: LeftFile[],
): Promise<void> {
  const { backupFolder, cluster } = deps;
  try {
    if (await isIndexOutdated(deps, tester)) await backupFolder.records.index.remove(cluster);
  } catch (error) {
    left.push(leftFile({ file: '.notes', at: backupFolder.location, encryption: 'old' }, error));
  }
}
