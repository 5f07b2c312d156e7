import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { INDEX_FILE } from '../../src/backupFolder/names';
import { CLI, CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { temporaryFolder } from '../programs/folders';
import { writeSampleBackup } from '../support/editor/folderBackups';
import { snapOf } from '../support/snapshots/archives';
import { encodeRecord, kv, stateBin } from '../support/snapshots/records';
import { timeEditorCalls } from './editorCalls';
import { type BenchRow, measureCommand } from './measure';
import { GPG, rowsAgainstScripts } from './scripts';

const BACKUPS = 200;
const CHANGES = 10;
const HOUR_MS = 3_600_000;
const PASSPHRASE = 'a passphrase for the bench';
const BY_HAND = `for file in "$0"/*.snap; do ${GPG} -d "$file" | gzip -d | grep -aic "$1" || true; done`;

export const bench = (): Promise<BenchRow[]> => compare(1000);
export const parts = { large: () => compare(10_000) };

const keyName = (key: number) => `teams/${key % 50}/services/config-${key}`;
const revision = (key: number, round: number) => hash('sha1', `${key} ${round}`);

function keyRecord(key: number, round: number): Buffer {
  const settings = { Host: `App-${key}.internal`, Port: 8080, Revision: revision(key, round) };
  return encodeRecord(kv(keyName(key), JSON.stringify({ ...settings, Replicas: 3, Debug: false })));
}

/** Each backup changes some keys, and always the first. */
async function writeBackups(backupFolder: string, keys: number): Promise<void> {
  const records = Array.from({ length: keys }, (_, key) => keyRecord(key, 0));
  for (let round = 0; round < BACKUPS; round++) {
    for (let change = 0; change < CHANGES; change++) {
      const key = change && ((round * CHANGES + change) * 7919) % keys;
      records[key] = keyRecord(key, round);
    }
    await writeSampleBackup(backupFolder, 'prod', {
      created: new Date(Date.now() - (BACKUPS - round) * HOUR_MS),
      snapshot: await snapOf(Buffer.concat([stateBin([]), ...records])),
      passphrase: PASSPHRASE,
      check: 'ok',
    });
  }
}

/** Compares `history` and `find` over 200 encrypted backups of Consul, with and without the index, with a loop. */
async function compare(keys: number): Promise<BenchRow[]> {
  const folder = await temporaryFolder('bench');
  try {
    const at = new CliWorkspace(folder.path);
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    const address = `unix://${folder.path}/unused.sock`;
    await at.configure({ prod: { system: 'consul', address, encryption } });
    await writeBackups(at.backupFolder, keys);

    const backups = join(at.backupFolder, 'prod');
    const env = { HOME: at.folder, CLUSTER_BACKUP_CONFIG: at.config, PASSPHRASE };
    const cli = async (expected: string, ...args: string[]) => {
      const measured = await measureCommand(process.execPath, [CLI, ...args], env);
      assert.ok(measured.out.includes(expected), measured.out);
      return measured;
    };
    const text = revision(0, BACKUPS / 2).toUpperCase();
    const history = () => cli('changed', 'history', 'prod', `kv/${keyName(0)}`);
    const find = () => cli(keyName(0), 'find', '--all', text);

    const byHand = await measureCommand('sh', ['-c', BY_HAND, backups, text], env);
    const firstHistory = await history();
    const laterHistory = await history();
    const inPaths = await cli(keyName(0), 'find', '--all', '--by', 'path', keyName(0));
    const editor = { at, passphrase: PASSPHRASE };
    const historyInEditor = await timeEditorCalls(editor, (client, { backupFolder, decryption }) =>
      client.call('listVersions', {
        backupFolder,
        cluster: 'prod',
        decryption,
        path: `kv/${keyName(0)}`,
      }),
    );
    await rm(join(backups, INDEX_FILE));
    return rowsAgainstScripts(
      'a loop with gpg, gzip and grep',
      {
        'The first history of 200 backups': [firstHistory, byHand, 1],
        'A later history of 200 backups': [laterHistory, byHand, 0.1],
        'A later history as the editor does': [historyInEditor, byHand, 0.1],
        'A later find in the paths of 200 backups': [inPaths, byHand, 0.1],
        'The first find in 200 backups': [await find(), byHand, 1],
        'A later find in 200 backups': [await find(), byHand, 1],
      },
      'Memory to search 200 backups',
    );
  } finally {
    await folder.remove();
  }
}
