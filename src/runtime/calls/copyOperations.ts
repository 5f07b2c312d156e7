import { knownRenames } from '../../core/backups/renamedClusters';
import { assertLocationResponds, listLocation } from '../storage/listLocation';
import { locationText } from '../../core/copies/copyAddress';
import { toErrorInfo, hasCode } from '../../core/errors';
import { copyBackups } from '../../core/operations/copy/copyBackups';
import type { CopyDependencies } from '../../core/operations/copy/copyTypes';
import type { RunContext } from '../../core/ports';
import { listCopies } from '../../backupFolder/copies/listCopies';
import { withKnownDamage } from '../../core/operations/verify/knownCopies';
import { openCopyChecks } from '../../backupFolder/copies/copyChecksFile';
import { openExpectedCopies } from '../../backupFolder/copies/expectedCopies';
import { leaveDefects } from '../../backupFolder/copies/unnotifiedDefects';
import { writeIfPossible } from '../../core/operations/optionalWrite';
import { copyErrors } from '../../backupFolder/copies/errors';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { openCopyLocation } from '../storage/copyLocation';
import type { Runtime, ActivityParams } from './runtime';
import type { BackupFolderLocation } from './policyOperations';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { sameDiskNote } from '../../core/verdict/notes';
import { isOnSameDisk } from '../storage/sameDisk';
import type { CopyEncryption } from '../cluster/copyEncryption';

interface CopyParams
  extends
    ActivityParams,
    BackupFolderLocation,
    Pick<CopyDependencies, 'targets' | 'policy' | 'prunesOnly' | 'onReport'> {
  encryption: CopyEncryption;
  /** A policy started the operation. */
  scheduled?: boolean | undefined;
}

const TEST_FILE = '.cluster-backup-test';

/** @throws `copies.badAddress` */
export function assertNotBackupFolder(to: string, backupFolder: string): void {
  if (to !== backupFolder) return;
  throw copyErrors.badAddress({
    message: `${to} is the backup folder itself. Use another location for copies.`,
  });
}

export const dataAt: NonNullable<CopyDependencies['dataAt']> = async (location, context) => {
  const { DataAtLocation } = await import('../../restic/copies/dataAtLocation');
  return new DataAtLocation(location, context);
};

function listWithKnownDamage(folder: string, cluster: string): CopyDependencies['list'] {
  return async (store, { to: address, folders }, { signal, log }) => {
    const listing = await listCopies(store, { address, folders, signal });
    // The verification reports a file that can't be read. That must not stop new copies.
    const checks = await openCopyChecks(folder, cluster, address)
      .read()
      .catch(() => undefined);
    if (checks?.copies.some(({ damage }) => damage) !== true) return listing;
    const inFolder = await openBackupFolder(backupFolderOptions(folder, log)).list(cluster);
    return { ...listing, copies: withKnownDamage(listing.copies, checks, inFolder) };
  };
}

export function createCopyOperations({ record }: Runtime) {
  return {
    /** Runs the core's `copyBackups`. Returns undefined if another process is already copying. */
    copyBackups: async (
      { activityId, backupFolder, scheduled, encryption, ...parts }: CopyParams,
      context: RunContext,
    ) => {
      // A location may have backups of any type.
      const { systemById } = await import('../../systems/registry');
      const { encryptingWith } = await import('../cluster/encryptedFiles');
      return record(
        { kind: 'copy', id: activityId, cluster: parts.cluster, scheduled },
        context,
        (c) => {
          const folder = openBackupFolder(backupFolderOptions(backupFolder, c.log));
          return copyBackups(
            {
              backupFolder: folder,
              ...parts,
              isEncryptionUndecided: encryption === 'undecided',
              withEncrypted:
                typeof encryption === 'string'
                  ? undefined
                  : encryptingWith(encryption, folder, parts.cluster),
              open: async (to) => {
                assertNotBackupFolder(to, backupFolder);
                const lock = parts.targets.find((target) => target.to === to)?.lock;
                return withCopyTimeouts(await openCopyLocation(to, lock), locationText(to));
              },
              list: listWithKnownDamage(backupFolder, parts.cluster),
              dataAt,
              isSameCluster: ({ system, source = {} }, other) =>
                systemById(system.kind)?.isSameCluster?.(source, other),
              onReport: async (report) => {
                if (scheduled !== true && parts.policy !== undefined) {
                  const leaving = leaveDefects(backupFolder, parts.cluster, report);
                  await writeIfPossible(leaving, 'The lost copies are not notified.', c.log);
                }
                // A caller that is gone must not keep the other locations from getting their copies.
                await Promise.resolve(parts.onReport?.(report)).catch((error: unknown) => {
                  if (!hasCode(error, /^server\.lost$/)) throw error;
                });
              },
              expectedAt: (to) => openExpectedCopies(backupFolder, parts.cluster, to),
            },
            c,
          );
        },
        undefined,
        (reports) => reports?.find(({ error }) => error !== undefined)?.error,
      );
    },

    /** Tests that a new location can be listed and written. Returns a note if it is a poor choice. */
    async testLocation(
      { backupFolder, cluster, at }: BackupFolderLocation & { at: string },
      { log, signal }: Pick<RunContext, 'log' | 'signal'>,
    ): Promise<{ note?: string }> {
      assertNotBackupFolder(at, backupFolder);
      await assertLocationResponds(at, cluster, signal);
      const store = withCopyTimeouts(await openCopyLocation(at), locationText(at));
      try {
        await store.write(TEST_FILE, 'Cluster Backup has tested this location.\n', signal);
        // A key that may not delete is enough for copies, and protects them.
        await store.remove(TEST_FILE, signal).catch((error: unknown) => {
          log.warn(`${TEST_FILE} is kept: ${toErrorInfo(error).message}`);
        });
      } finally {
        store.close();
      }
      return (await isOnSameDisk(at, backupFolder)) ? { note: sameDiskNote([at]).text } : {};
    },

    /** Returns the names of the remotes in the user's rclone configuration. */
    async rcloneRemotes(_: object, { signal }: Pick<RunContext, 'signal'>): Promise<string[]> {
      const { RcloneProgram } = await import('../../backupFolder/copies/rcloneProgram');
      const { out, error } = await new RcloneProgram('This location').run(['listremotes'], signal);
      if (error !== undefined) throw error;
      return out.match(/^.+(?=:\r?$)/gm) ?? [];
    },

    /** Lists a cluster's copies at one location. It is meant for the background, so it waits for a slow location. */
    async listLocation(
      { backupFolder, cluster, at, only }: BackupFolderLocation & { at: string; only?: string },
      { log, signal }: Pick<RunContext, 'log' | 'signal'>,
    ) {
      // The copies matter most when the backup folder can't be read, which the caller reports.
      const folder = openBackupFolder(backupFolderOptions(backupFolder, log));
      const known = await folder
        .list(cluster)
        .then(async (inFolder) => ({ inFolder, renames: await knownRenames(folder, cluster) }))
        .catch(() => ({ inFolder: [] }));
      const listed = await listLocation(at, { cluster, ...known, isNeeded: true, only }, signal);
      const problems = listed.problems.map(({ path, error }) => ({
        path,
        error: toErrorInfo(error),
      }));
      return { ...listed, problems, isOnSameDisk: await isOnSameDisk(at, backupFolder) };
    },
  };
}
