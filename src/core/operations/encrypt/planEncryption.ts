import { newPassphraseProblem } from '../../config/secrets';
import { configErrors } from '../../config/configErrors';
import { throwIfCancelled } from '../../errors';
import { readIndexHeader } from '../../index/encryptedIndex';
import type { RunContext } from '../../ports';
import {
  assertPassphraseFollowsRule,
  assertPassphraseOpensNewest,
} from '../backup/passphraseCheck';
import { EncryptionTester } from './encryptionTester';
import type {
  EncryptionDependencies,
  EncryptionPlan,
  LeftFile,
  OutdatedFile,
  Replacements,
} from './encryptionTypes';
import { leftFile } from './leftFiles';
import { hasCurrentSource, readableFiles } from './replaceFiles';
import { keptVersions, type SurveyedBackup, surveyFolder, surveyLocation } from './survey';

/**
 * Finds the files of a cluster that lack its configured encryption. It changes nothing.
 *
 * @throws `openpgp.badKey`, `openpgp.keyExpired`, or if the backup folder can't be listed
 */
export async function planEncryption(
  deps: EncryptionDependencies,
  context: RunContext,
): Promise<EncryptionPlan> {
  const tester = await EncryptionTester.create(deps, [], context);
  const folder = await surveyFolder(deps, tester, context);
  const plan: Replacements = { files: [], copies: [], left: folder.left };
  const add = (into: OutdatedFile[], { outdated }: SurveyedBackup, isPossible: boolean) => {
    for (const { shown, obstacle } of outdated) {
      if (isPossible) into.push(shown);
      else plan.left.push(leftFile(shown, obstacle));
    }
  };
  for (const one of folder.backups) add(plan.files, one, hasOwnWay(one));
  const replacedIds = new Set(folder.backups.filter(hasOwnWay).flatMap(({ ids }) => ids));
  const planLocation = async (to: string) => {
    const store = await deps.open(to);
    try {
      const location = { ...deps, to, store };
      const {
        backups,
        left,
        replacedIds: earlier,
      } = await surveyLocation(location, tester, context);
      for (const one of backups) {
        const isPossible =
          hasOwnWay(one) ||
          one.ids.some((id) => replacedIds.has(id)) ||
          (await hasCurrentSource(deps, one, tester));
        add(plan.copies, one, isPossible);
      }
      plan.left.push(...left, ...(await keptVersions(location, earlier, context.signal)));
    } finally {
      store.close();
    }
  };
  await forEachLocation(deps.locations, plan.left, context, planLocation);
  return {
    ...plan,
    isIndexOutdated: await isIndexOutdated(deps, tester),
    hasRepositories: ((await deps.passwords?.names()) ?? []).length > 0,
    warnings: (await deps.encryptor.warnings?.(deps.encryption)) ?? [],
    current: [...tester.current],
  };
}

function hasOwnWay(backup: SurveyedBackup): boolean {
  return backup.current.length > 0 || readableFiles(backup).length > 0;
}

/** Runs work for all locations in parallel. A location that fails is added to `left`. */
export async function forEachLocation(
  locations: readonly string[],
  left: LeftFile[],
  { signal }: RunContext,
  work: (to: string) => Promise<void>,
): Promise<void> {
  const results = await Promise.allSettled(locations.map(work));
  throwIfCancelled(signal);
  for (const [index, at] of locations.entries()) {
    const result = results[index];
    if (result?.status === 'rejected')
      left.push(leftFile({ at, encryption: 'unknown' }, result.reason));
  }
}

/** Whether the index may open with anything but a file that has the configured encryption. */
export async function isIndexOutdated(
  { backupFolder, cluster }: EncryptionDependencies,
  tester: EncryptionTester,
): Promise<boolean> {
  const index = await backupFolder.records.index.read(cluster);
  if (index === undefined) return false;
  const currentIds = new Set(
    (await backupFolder.list(cluster)).flatMap(({ manifest }) =>
      tester.current.has(manifest.sha256.stored) ? manifest.id : [],
    ),
  );
  return readIndexHeader(index)?.keys.every(({ id }) => currentIds.has(id)) !== true;
}

/**
 * Refuses a passphrase that is too weak or probably mistyped, unless the plan writes nothing. A weak passphrase that is
 * in use may encrypt unencrypted files, but never replaces another encryption.
 *
 * @param isKnown the user has just entered the passphrase, so it need not open an earlier backup
 * @throws `config.weakPassphrase`, `config.otherPassphrase`
 */
export async function assertSafePassphrase(
  deps: EncryptionDependencies,
  { files, copies }: Replacements,
  isKnown: boolean,
): Promise<void> {
  const { encryption, cluster: name } = deps;
  const replaced = [...files, ...copies];
  if (encryption.kind !== 'passphrase' || replaced.length === 0) return;
  const problem = newPassphraseProblem(encryption.passphrase);
  if (problem !== undefined && replaced.some((one) => one.encryption !== 'none')) {
    throw configErrors.weakPassphrase({
      message: `The passphrase of "${name}" can't be used to re-encrypt backups. ${problem}`,
    });
  }
  await assertPassphraseFollowsRule({ ...deps, name });
  if (!isKnown) await assertPassphraseOpensNewest({ ...deps, name }, 'Nothing was encrypted.');
}
