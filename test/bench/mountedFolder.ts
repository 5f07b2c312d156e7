import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspectOperations } from '../../src/runtime/calls/inspectOperations';
import { silentLog } from '../integration/operations/support';
import { backUpAsEditor, planAsEditor } from './editorCalls';
import { type BenchRow, measure, runMeasuredTask } from './measure';
import { GPG, rowsAgainstScripts } from './scripts';
import { PASSPHRASE, type Site, withSite } from './site';

const FILES_PER_FOLDER = 100;
const FILE_BYTES = 4000;

/** Each gets the mounted folder, and the beginning of the names of its own files. */
const save = (name: string) => `tar -C "$0" -cf - . | gzip -1 | ${GPG} -z 0 -o "$1.${name}" -c`;
const UNPACK = `${GPG} -d "$1.good" | gzip -d`;
const SCRIPTS = {
  backup: `${save('good')} && sync "$1.good"`,
  list: `${UNPACK} | tar -tf - > /dev/null`,
  compare: `${UNPACK} | tar -C "$0" -df - | wc -l`,
  restore: `${save('safety')} && find "$0" -mindepth 1 -delete && ${UNPACK} | tar -C "$0" -xf - && sync`,
  // In each folder, one file changes and one is new.
  damage: 'cd "$0" && for folder in *; do echo >> "$folder/0.txt"; echo > "$folder/new"; done',
  checksum: 'cd "$0" && find . -type f -print0 | sort -z | xargs -0 cksum | cksum',
};

export const bench = (): Promise<BenchRow[]> => compareWithScripts(5000);
export const parts = { large: () => compareWithScripts(50_000) };

const uploadsOf = ({ at }: Site) => join(at.folder, 'srv', 'uploads');

/** Compares the backup of a container's mounted folder, its page, its plan and its rollback with scripts. */
function compareWithScripts(files: number): Promise<BenchRow[]> {
  return withSite(compare, (site) => fill(site, files));
}

async function fill(site: Site, files: number): Promise<void> {
  for (let file = 0; file < files; file++) {
    const folder = join(uploadsOf(site), String(Math.floor(file / FILES_PER_FOLDER)));
    mkdirSync(folder, { recursive: true });
    const text = randomBytes(FILE_BYTES / 2).toString('hex');
    writeFileSync(join(folder, `${file % FILES_PER_FOLDER}.txt`), text);
  }
  await site.engine.importBusybox('shell:1');
  const options = ['--network=none', '--stop-timeout=0', '-v', `${uploadsOf(site)}:/uploads`];
  await site.engine.docker('run', '-d', '--name=web', ...options, 'shell:1', 'sleep', '100000');
}

async function compare(site: Site): Promise<BenchRow[]> {
  const own = join(site.at.folder, 'by-hand');
  const script = (name: keyof typeof SCRIPTS) =>
    site.measure('sh', ['-c', SCRIPTS[name], uploadsOf(site), own]);
  await site.cli('manage', 'folders', 'whole', '--include', uploadsOf(site));
  const saved = (await script('checksum')).out;
  const backupByHand = await script('backup');
  const backup = await site.cli('backup', 'whole', '--no-part', 'images');
  const backups = join(site.at.backupFolder, 'whole');
  const [file = ''] = readdirSync(backups).filter((name) => /^[^.].*\.gpg$/.test(name));
  const page = await measure(__filename, 'page', join(backups, file));
  const editor = { at: site.at, name: 'whole', passphrase: PASSPHRASE };
  const backupInEditor = await backUpAsEditor(editor, { scope: { declined: ['images'] } });

  await script('damage');
  const restoring = ['restore', backup.out.trim(), '--conflict', 'replace'];
  const compareByHand = await script('compare');
  const plan = await site.cli(...restoring, '--dry-run');
  const planInEditor = await planAsEditor(editor, backup.out.trim());
  const restore = await site.cli(...restoring, '--yes');
  assert.equal((await script('checksum')).out, saved);
  await script('damage');
  return rowsAgainstScripts(
    'a script with tar, gzip and gpg',
    {
      'Back up a mounted folder': [backup, backupByHand, 1.5],
      'Back up a mounted folder as the editor does': [backupInEditor, backupByHand, 1.5],
      "The page of a folder's backup": [page, await script('list'), 1.5],
      "Plan a folder's rollback": [plan, compareByHand, 2],
      "Plan a folder's rollback as the editor does": [planInEditor, compareByHand, 2],
      'Roll back a mounted folder': [restore, await script('restore'), 2],
    },
    'Memory for a mounted folder',
  );
}

void runMeasuredTask({
  /** The call that the editor makes for a backup's page. */
  async page(path = '') {
    const { signal } = new AbortController();
    const clock = { now: () => new Date() };
    const { verification } = await inspectOperations.inspect(
      {
        source: { kind: 'file', path },
        decryption: { passphrase: PASSPHRASE },
        editor: 'clusterBackup.swarmArchive',
      },
      { signal, clock, log: silentLog, progress: () => undefined },
    );
    assert.equal(verification?.result, 'ok');
  },
});
