import { writeFileSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { prune } from '../../../src/core/operations/prune/prune';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { manifestFor, someManifest } from '../../unit/backupFolder/fixtures';

/**
 * Runs one action on a backup folder, and kills itself before a step. Prints each step on a line.
 * Arguments: folder, action, number of the step (0 for never), argument of the action.
 */
const [folder = '', action = '', dieAt = '0', argument = ''] = process.argv.slice(2);
let steps = 0;

const backupFolder = openBackupFolder({
  folder,
  clock: { now: () => new Date() },
  settleMs: 0,
  onStep: async (name) => {
    writeFileSync(1, `${name}\n`);
    if (++steps !== Number(dieAt)) return;
    process.kill(process.pid, 'SIGKILL');
    await new Promise(() => undefined);
  },
});

const actions: Record<string, () => Promise<unknown>> = {
  backup: async () => {
    const lock = await backupFolder.lock('prod', 'backup');
    const manifest = { ...someManifest(), label: 'crashed' };
    const writer = await backupFolder.create({ ...manifest, created: new Date(), ending: '.snap' });
    for (let i = 0; i < 3; i++) await writer.write(Buffer.alloc(1_500_000, i + 1));
    await writer.commit({ ...manifest, sha256: {} });
    await lock.release();
  },
  update: () => backupFolder.update(argument, (manifest) => ({ ...manifest, label: 'changed' })),
  delete: () => backupFolder.remove(argument),
  trash: () =>
    backupFolder.remove(argument, (path) => rename(path, join(dirname(folder), basename(path)))),
  adopt: async () => {
    for (const { path, previous } of await backupFolder.findUnmanagedFiles())
      await backupFolder.importFile(path, manifestFor(Buffer.alloc(7)), previous?.id);
  },
  /** Keeps only the newest manual backups. */
  prune: () =>
    prune(
      { backupFolder, cluster: 'prod', policy: { manualCount: Number(argument) } },
      {
        signal: new AbortController().signal,
        progress: () => undefined,
        log: { debug() {}, info() {}, warn() {}, error() {} },
        clock: { now: () => new Date() },
      },
    ),
  recover: async () => {
    for (const line of await backupFolder.cleanUp()) writeFileSync(1, `${line}\n`);
  },
  lock: async () => {
    await backupFolder.lock('prod', 'backup');
    writeFileSync(1, 'locked\n');
    await new Promise((resolve) => setTimeout(resolve, Number(argument)));
  },
  append: async () => {
    const [id = '', name = '', count = '0'] = argument.split(' ');
    for (let i = 0; i < Number(count); i++) {
      await backupFolder.update(id, (m) => ({ ...m, notes: [...(m.notes ?? []), `${name} ${i}`] }));
    }
  },
  /** Takes the lock repeatedly, and creates a marker file while it has the lock. */
  contend: async () => {
    for (let won = 0; won < Number(argument);) {
      const lock = await backupFolder.lock('prod', 'backup').catch(() => undefined);
      if (lock === undefined) {
        await new Promise((resolve) => setTimeout(resolve, 5));
        continue;
      }
      // Fails if another process has the lock at the same time.
      writeFileSync(join(folder, 'prod', 'held'), String(process.pid), { flag: 'wx' });
      await new Promise((resolve) => setTimeout(resolve, 10));
      await rm(join(folder, 'prod', 'held'));
      await lock.release();
      won++;
    }
  },
};

actions[action]?.().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
