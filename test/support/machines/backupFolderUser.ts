import { randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { clock, readAll, sha256, writeBackup } from '../../unit/backupFolder/fixtures';

/**
 * A child process that uses a backup folder at the same time as others.
 * Arguments: the backup folder, a role, and a writer's rounds. Readers and watchers run until a file `done` exists.
 */
const [folder = '', role = '', rounds = '0'] = process.argv.slice(2);
const backupFolder = openBackupFolder({ folder, clock, settleMs: 0 });
const isDone = () => existsSync(join(folder, '..', 'done'));

/** Whether another process deleted the backup after it was listed. */
function wasDeleted(error: unknown): boolean {
  const { code } = error as { code?: string };
  return code === 'core.unknownBackup' || code === 'vault.missingFile';
}

const roles: Record<string, () => Promise<void>> = {
  /** Updates every backup twice, and deletes every third. Prints the IDs of those that are kept. */
  write: async () => {
    for (let round = 0; round < Number(rounds); round++) {
      const { manifest } = await writeBackup(backupFolder, randomBytes(50_000));
      const { id } = manifest;
      await backupFolder.update(id, (before) => ({ ...before, pin: true }));
      await backupFolder.update(id, (before) => ({ ...before, notes: [`round ${round}`] }));
      if (round % 3 === 0) await backupFolder.remove(id);
      else writeFileSync(1, `${id}\n`);
    }
  },
  /** Reads every backup repeatedly, as a virus scanner would. */
  read: async () => {
    let read = 0;
    while (!isDone()) {
      for (const backup of await backupFolder.list()) {
        try {
          const content = await readAll(await backupFolder.read(backup));
          if (sha256(content) !== backup.manifest.sha256.stored) throw new Error(backup.path);
          read += 1;
        } catch (error) {
          if (!wasDeleted(error)) throw error;
        }
      }
    }
    writeFileSync(1, `${read}\n`);
  },
  /** Lists the backup folder on every change, as an editor does. */
  watch: async () => {
    let changes = 0;
    const lists: Promise<unknown>[] = [];
    const watch = backupFolder.watch(() => {
      changes += 1;
      lists.push(backupFolder.list());
    });
    while (!isDone()) await delay(50);
    watch.dispose();
    await Promise.all(lists);
    if (backupFolder.problems().length > 0)
      throw new Error(JSON.stringify(backupFolder.problems()));
    writeFileSync(1, `${changes}\n`);
  },
};

roles[role]?.().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
