import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { constants, openSync, promises, writeSync } from 'node:fs';
import { appendFile, mkdir, symlink, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { rootCertificates } from 'node:tls';
import { ulid } from 'ulid';
import * as z from 'zod';
import { readConfigFile } from '../../../src/runtime/setup/configFiles';
import { readEnvironmentSecret } from '../../../src/runtime/secrets/environmentSecret';
import { readKeyFile } from '../../../src/runtime/cluster/resolvedCluster';
import { openActivityFolder } from '../../../src/host/state/activityFolder';
import { openKnownBackupFolders } from '../../../src/runtime/storage/knownBackupFolders';
import { ListingBuilder } from '../../../src/core/index/listing';
import { encryptIndex, decryptIndex } from '../../../src/core/index/encryptedIndex';
import { IndexTable } from '../../../src/core/index/table';
import { openpgpErrors } from '../../../src/openpgp/errors';
import { readKeys } from '../../../src/openpgp/keyFiles';
import { loadHttpSettings, resolveTarget } from '../../../src/systems/consul/api/connection';
import { readTls } from '../../../src/systems/shared/http/tlsFiles';
import { readInterruptedJournals } from '../../../src/systems/shared/journal';
import { readCurrentContext, readBundleHost } from '../../../src/systems/docker/engine/dockerFiles';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { readIndexFile } from '../../../src/backupFolder/indexFile';
import { enforceMinimumRate } from '../../../src/backupFolder/reader';
import { faulty, type Reader, type Trial } from './reader';

const clock = { now: () => new Date() };
const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));

/** Writes a file with the trial's fault. An endless file is a device, a slow one a pipe, an oversized one has a hole. */
export async function faultyFile(
  trial: Trial,
  name: string,
  valid: string | Buffer,
): Promise<string> {
  const path = join(trial.folder, name);
  await mkdir(dirname(path), { recursive: true });
  if (trial.fault === 'endless') await symlink('/dev/zero', path);
  else if (trial.fault === 'slow') {
    execFileSync('mkfifo', [path]);
    const pipe = openSync(path, constants.O_RDWR);
    setInterval(() => writeSync(pipe, ' '), trial.draw.between(50, 400));
  } else if (trial.fault === 'oversized') {
    await writeFile(path, valid);
    await truncate(path, 2 ** trial.draw.between(30, 40));
  } else await writeFile(path, faulty(Buffer.from(valid), trial, 0));
  return path;
}

/** A mock of a share that responds slowly: each call of that name takes an hour. */
function slowShare({ folder }: Trial, call: 'open' | 'opendir'): void {
  const real = promises[call] as (...args: unknown[]) => Promise<unknown>;
  Object.assign(promises, {
    [call]: async (path: string, ...rest: unknown[]) => {
      if (path.startsWith(folder)) await sleep(3_600_000);
      return real(path, ...rest);
    },
  });
}

/** What every reader of a small file reports under its own code. */
export const refused = (code: string) => ({
  endless: new RegExp(`^${code}: .*(has more than|too large)`),
  oversized: new RegExp(`^${code}: .*(has more than|too large)`),
  slow: new RegExp(`^${code}: .*did not respond within 20 seconds`),
});

const configuration = (name: string, usual: string, members: (scale: number) => string[]) =>
  ({
    name,
    usual,
    timeFactor: 50,
    expected: {
      ...refused(String.raw`config\.\w+`),
      truncated: /^read: .*not valid JSON/,
      duplicated: /^read: .*text after the end/,
    },
    async prepare(trial) {
      const text = `{"clusters": {\n${members(trial.scale).join(',\n')}\n}}`;
      const file = await faultyFile(trial, 'cluster-backup.jsonc', text);
      return async () =>
        (await readConfigFile(file, trial.folder))?.problems[0]?.message ?? 'valid';
    },
  }) satisfies Reader;

const consulFile = (name: string, field: string, valid: string, truncated: RegExp): Reader => ({
  name,
  usual: `${valid.length} bytes`,
  timeFactor: 50,
  expected: { ...refused('consul.badConnection'), truncated, duplicated: /^read/ },
  async prepare(trial) {
    const file = await faultyFile(trial, 'file', valid.repeat(trial.scale));
    const path = field === 'caPath' ? trial.folder : file;
    const connection = { address: 'https://127.0.0.1:1', [field]: path };
    const target = resolveTarget({ name: 'prod', system: 'consul', connection, secrets: {} }, {});
    return async () => (await loadHttpSettings(target, {})).where;
  },
});

const CERTIFICATE = `${rootCertificates[0] ?? ''}\n`;

function manifestOf(file: string): string {
  const created = new Date(0).toISOString();
  const sum = '0'.repeat(64);
  return JSON.stringify({
    version: 1,
    id: ulid(),
    cluster: 'prod',
    file,
    format: 'consul',
    mode: 'consistent',
    system: { kind: 'consul' },
    source: {},
    origin: { kind: 'manual' },
    bytes: 0,
    created,
    finished: created,
    sha256: { stored: sum, content: sum },
    encryption: { kind: 'none' },
  });
}

export const readers: Reader[] = [
  configuration('configuration', '100 clusters', (scale) =>
    times(100 * scale, (at) => `"c${at}": {"system": "consul"}`),
  ),
  configuration('configuration with mistakes', '6,000 mistakes', (scale) =>
    times(3000 * scale, (at) => `"c${at}": 1, "twice": 1`),
  ),
  {
    name: 'secret in a file',
    usual: '100 bytes',
    timeFactor: 50,
    // Any text can be a secret.
    expected: { ...refused('config.unreadable'), truncated: /^read: s+$/, duplicated: /s{200}$/ },
    async prepare(trial) {
      const file = await faultyFile(trial, 'secret', 's'.repeat(100 * trial.scale));
      return async () => (await readEnvironmentSecret({ PASS_FILE: file }, 'PASS')) ?? '';
    },
  },
  {
    name: 'CA file',
    usual: '150 certificates',
    timeFactor: 50,
    expected: {
      ...refused('http.badCaFile'),
      truncated: /^http.badCaFile: .*(damaged|no) certificate/,
      duplicated: /^read: 1$/,
    },
    async prepare(trial) {
      const count = trial.fault === 'truncated' ? 1 : 150 * trial.scale;
      const file = await faultyFile(trial, 'ca.pem', CERTIFICATE.repeat(count));
      return async () => String((await readTls({ caFile: file }, 'The test')).ca?.length);
    },
  },
  consulFile('token file', 'tokenFile', 't'.repeat(36), /^read/),
  consulFile('CA folder', 'caPath', CERTIFICATE, /^consul.badConnection: .*no certificate/),
  {
    name: 'OpenPGP key file',
    usual: '10 keys',
    timeFactor: 50,
    expected: {
      ...refused('config.unreadable'),
      truncated: /^openpgp.badKey: .*cut off/,
      duplicated: /^read: 20 keys/,
    },
    async prepare(trial) {
      const { generateKey } = await import('openpgp');
      const { publicKey } = await generateKey({ userIDs: [{ name: 'test' }] });
      const file = await faultyFile(trial, 'key.asc', publicKey.repeat(10 * trial.scale));
      if (trial.fault === 'truncated')
        await appendFile(file, publicKey + publicKey.slice(0, 100).repeat(100_000));
      return async () =>
        `${(await readKeys(await readKeyFile(file), openpgpErrors.badKey)).length} keys`;
    },
  },
  {
    name: "Docker's settings",
    usual: '1,000 logins',
    timeFactor: 50,
    expected: {
      ...refused('docker.badContext'),
      truncated: /^docker.badContext: .*not a Docker configuration/,
      duplicated: /prod$/,
    },
    async prepare(trial) {
      const auths = Object.fromEntries(times(1000 * trial.scale, (at) => [`r${at}`, {}] as const));
      await faultyFile(trial, 'config.json', JSON.stringify({ auths, currentContext: 'prod' }));
      return async () => (await readCurrentContext(trial.folder)) ?? '';
    },
  },
  {
    name: 'client bundle',
    usual: '100 lines',
    timeFactor: 50,
    expected: {
      ...refused('docker.badBundle'),
      truncated: /^docker.badBundle: .*no engine address/,
      duplicated: /^read: tcp:/,
    },
    async prepare(trial) {
      const script = `${'# comment\n'.repeat(100 * trial.scale)}export DOCKER_HOST="tcp://ucp:443"\n`;
      await faultyFile(trial, 'env.sh', script);
      return () => readBundleHost(trial.folder);
    },
  },
  {
    name: 'record of an interrupted operation',
    usual: '1,000 services',
    timeFactor: 50,
    expected: {
      ...refused('config.unreadable'),
      truncated: /^config.unreadable: .*is damaged/,
      duplicated: /^config.unreadable: .*is damaged/,
    },
    async prepare(trial) {
      const text = JSON.stringify({ pid: 2 ** 30, services: times(1000 * trial.scale, String) });
      await faultyFile(trial, `${ulid().toLowerCase()}.json`, text);
      return async () =>
        `${(await readInterruptedJournals(trial.folder, z.object({ pid: z.number() }))).length}`;
    },
  },
  {
    name: 'list of known backup folders',
    usual: '50 backup folders',
    timeFactor: 50,
    expected: {
      truncated: /: 0$/,
      endless: /: 0$/,
      slow: /: 0$/,
      duplicated: /: 0$/,
      oversized: /: 0$/,
    },
    async prepare(trial) {
      const name = createHash('sha256').update('/vault').digest('hex').slice(0, 16);
      const known = {
        version: 1,
        folder: '/vault',
        backupFolders: times(50 * trial.scale, String),
      };
      await faultyFile(trial, `vaults/${name}.json`, JSON.stringify(known));
      return async () => `${(await openKnownBackupFolders(trial.folder).ids('/vault')).length}`;
    },
  },
  {
    name: 'index of a cluster',
    usual: '5,000 objects',
    timeFactor: 50,
    expected: {
      truncated: /^read: no index$/,
      endless: /^read: no index$/,
      slow: /^read: no index$/,
      duplicated: /^read: no index$/,
      oversized: /^read: no index$/,
    },
    async prepare(trial) {
      const builder = new ListingBuilder();
      for (const path of times(5000 * trial.scale, (at) => `kv/${at}`)) {
        const fingerprint = createHash('sha256').update(path).digest('base64');
        builder.add({ path, kind: 'key', size: 1, secret: false, fingerprint });
      }
      const key = Buffer.alloc(32);
      const index = encryptIndex(new IndexTable().withTemporary('a', builder.finish()), [], key);
      await faultyFile(trial, '.notes', index);
      return async () => {
        const file = await readIndexFile(trial.folder);
        const table = file && decryptIndex(file, key);
        return table ? `${[...table.objects()].length} objects` : 'no index';
      };
    },
  },
  {
    name: 'manifests of a backup folder',
    usual: '150 backups',
    timeFactor: 1000,
    expected: {
      truncated: /^read: 150 backups; .*is not JSON/,
      endless: /^read: 150 backups; .*is a link/,
      slow: /^vault.ioFailed: .*did not respond within 600 seconds/,
      duplicated: /^read: 150 backups; .*is not JSON/,
      oversized: /^read: 150 backups; .*bytes long/,
    },
    async prepare(trial) {
      await faultyFile(trial, 'prod/a.snap.manifest.json', manifestOf('a.snap'));
      for (const file of times(150 * trial.scale, (at) => `${at}.snap`)) {
        await writeFile(join(trial.folder, 'prod', `${file}.manifest.json`), manifestOf(file));
      }
      if (trial.fault === 'slow') slowShare(trial, 'opendir');
      const backupFolder = openBackupFolder({ folder: trial.folder, clock });
      return async () =>
        `${(await backupFolder.list()).length} backups; ${backupFolder.problems()[0]?.error.message ?? ''}`;
    },
  },
  {
    name: 'activity log',
    usual: '10,000 lines',
    timeFactor: 100,
    expected: {
      truncated: /^read: \d{1,4} lines$/,
      endless: /^read: 0 lines$/,
      slow: /^journal.notReadable: .*did not respond within 60 seconds/,
      duplicated: /^read: 20000 lines$/,
      oversized: /^read: \d+ lines, some left out$/,
    },
    async prepare(trial) {
      const line = `${JSON.stringify({ event: 'log', at: '', level: 'info', message: 'text' })}\n`;
      const id = ulid();
      await faultyFile(trial, `${id}.jsonl`, line.repeat(10_000 * trial.scale));
      if (trial.fault === 'slow') slowShare(trial, 'open');
      return async () => {
        const log = await openActivityFolder({ folder: trial.folder, clock }).log(id);
        const gap = log.includes('left out') ? ', some left out' : '';
        return `${log.split('text').length - 1} lines${gap}`;
      };
    },
  },
  {
    // A backup may have any size: its format's reader decides where it ends.
    name: 'bytes of a backup file or of standard input',
    usual: '100 MB',
    timeFactor: 1000,
    expected: {
      truncated: /^read: 0 MB/,
      endless: /^read: 2000 MB/,
      slow: /^vault.ioFailed: .*less than 1 KiB per second/,
      duplicated: /^read: 2 MB/,
      oversized: /^read: 100\d MB/,
    },
    prepare(trial) {
      const block = Buffer.alloc(2 ** 20);
      const pieces: AsyncIterable<Buffer> = trial.fault
        ? faulty(block, trial, 1000 * block.length)
        : Readable.from(times(100 * trial.scale, () => block));
      return Promise.resolve(async () => {
        let megabytes = 0;
        for await (const piece of enforceMinimumRate('backup.snap', pieces)) {
          megabytes += piece.length / block.length;
          if (megabytes >= 2000) break;
        }
        return `${Math.floor(megabytes)} MB`;
      });
    },
  },
];
