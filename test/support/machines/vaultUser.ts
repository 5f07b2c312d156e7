import { randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { openFolderVault } from '../../../src/vault/folderVault';
import { clock, readAll, sha256, writeBackup } from '../../unit/vault/fixtures';

/**
 * A child process that uses a vault at the same time as others.
 * Arguments: the vault's folder, a role, and a writer's rounds. Readers and watchers run until a file `done` exists.
 */
const [folder = '', role = '', rounds = '0'] = process.argv.slice(2);
const vault = openFolderVault({ folder, clock, settleMs: 0 });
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
      const { manifest } = await writeBackup(vault, randomBytes(50_000));
      const { id } = manifest;
      await vault.update(id, (before) => ({ ...before, pin: true }));
      await vault.update(id, (before) => ({ ...before, notes: [`round ${round}`] }));
      if (round % 3 === 0) await vault.remove(id);
      else writeFileSync(1, `${id}\n`);
    }
  },
  /** Reads every backup repeatedly, as a virus scanner would. */
  read: async () => {
    let read = 0;
    while (!isDone()) {
      for (const backup of await vault.list()) {
        try {
          const content = await readAll(await vault.read(backup));
          if (sha256(content) !== backup.manifest.sha256.stored) throw new Error(backup.path);
          read += 1;
        } catch (error) {
          if (!wasDeleted(error)) throw error;
        }
      }
    }
    writeFileSync(1, `${read}\n`);
  },
  /** Lists the vault on every change, as an editor does. */
  watch: async () => {
    let changes = 0;
    const lists: Promise<unknown>[] = [];
    const watch = vault.watch(() => {
      changes += 1;
      lists.push(vault.list());
    });
    while (!isDone()) await delay(50);
    watch.dispose();
    await Promise.all(lists);
    if (vault.problems().length > 0) throw new Error(JSON.stringify(vault.problems()));
    writeFileSync(1, `${changes}\n`);
  },
};

roles[role]?.().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
