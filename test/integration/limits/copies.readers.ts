import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs, { mkdir, symlink, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { rootCertificates } from 'node:tls';
import { fromErrorInfo } from '../../../src/core/errors';
import type { CopyStore, Log } from '../../../src/core/ports';
import { copiesReader } from '../../../src/backupFolder/copies/copiesReader';
import { listCopies } from '../../../src/backupFolder/copies/listCopies';
import { withCopyTimeouts } from '../../../src/backupFolder/copies/timeouts';
import { openCopies } from '../../../src/backupFolder/copies/openCopies';
import { manifestFor } from '../../unit/backupFolder/fixtures';
import { faulty, type Reader, type Trial } from './reader';

const { signal } = new AbortController();
const ignore = (): void => undefined;
const log: Log = { debug: ignore, info: ignore, warn: ignore, error: ignore };
const SILENT = /^copies.unreachable: .* did not respond for 5 minutes/;

const names = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `prod-${at}.snap`);
const manifestOf = (file: string, content: Buffer): Buffer =>
  Buffer.from(JSON.stringify({ ...manifestFor(content), file }));

/** Replaces all AWS settings of this machine with files in the folder, and mock keys. */
function useAwsFolder(folder: string): void {
  for (const name of Object.keys(process.env)) {
    if (name.startsWith('AWS_')) Reflect.deleteProperty(process.env, name);
  }
  Object.assign(process.env, {
    AWS_CONFIG_FILE: join(folder, 'config'),
    AWS_SHARED_CREDENTIALS_FILE: join(folder, 'credentials'),
    AWS_CA_BUNDLE: join(folder, 'ca.pem'),
    AWS_ACCESS_KEY_ID: 'mock',
    AWS_SECRET_ACCESS_KEY: 'mock',
    AWS_EC2_METADATA_DISABLED: 'true',
  });
}

async function mockBucket(
  { folder }: Trial,
  body: (url: URL, response: ServerResponse) => AsyncIterable<Buffer> | Buffer[],
): Promise<CopyStore> {
  useAwsFolder(folder);
  const server = createServer(({ url = '' }, response) => {
    pipeline(Readable.from(body(new URL(url, 'http://127.0.0.1'), response)), response, ignore);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return openCopies(`s3://box?endpoint=http://127.0.0.1:${port}`);
}

function page(keys: readonly string[], size: number, next?: number): Buffer {
  const files = keys.map(
    (key) => `<Contents><Key>prod/${key}</Key><Size>${size}</Size></Contents>`,
  );
  const token = next === undefined ? '' : `<NextContinuationToken>${next}</NextContinuationToken>`;
  return Buffer.from(
    `<ListBucketResult>${files.join('')}<IsTruncated>${String(token !== '')}</IsTruncated>${token}</ListBucketResult>`,
  );
}

function versionPage(keys: readonly string[], next?: number): Buffer {
  const versions = keys.map(
    (key) => `<Version><Key>prod/${key}</Key><VersionId>1</VersionId><Size>1</Size></Version>`,
  );
  const marker = next === undefined ? '' : `<NextKeyMarker>${next}</NextKeyMarker>`;
  return Buffer.from(
    `<ListVersionsResult>${versions.join('')}<IsTruncated>${String(marker !== '')}</IsTruncated>${marker}</ListVersionsResult>`,
  );
}

/** A program that prints the trial's input, and exits with 1 if that is its error output. */
async function mockRclone(
  trial: Trial,
  valid: string,
  to: 'stdout' | 'stderr',
): Promise<CopyStore> {
  const { folder, fault } = trial;
  let print = 'cat "$0.out"';
  if (fault === 'slow') print = 'while printf x; do sleep 0.1; done';
  // Endless error output ends with the time limit, as slow output does. This much does not fit into the memory.
  else if (fault === 'endless') print = to === 'stdout' ? 'yes' : 'head -c 540000000 /dev/zero';
  else await writeFile(join(folder, 'rclone.out'), faulty(Buffer.from(valid), trial, 64 << 20));
  const script = `#!/bin/sh\n${print}${to === 'stdout' ? '' : ' >&2; exit 1'}\n`;
  await writeFile(join(folder, 'rclone'), script, { mode: 0o755 });
  process.env['PATH'] = folder + delimiter + (process.env['PATH'] ?? '');
  return openCopies('rclone:mock:box');
}

/** Lists the location as "copy" does. */
function listing(store: CopyStore): () => Promise<string> {
  let files = 0;
  const list: CopyStore['list'] = async (...args) => {
    const found = await store.list(...args);
    files = found.length;
    return found;
  };
  return async () => {
    await listCopies(withCopyTimeouts({ ...store, list }, 'box'), { address: 'box', signal });
    return `${files} files`;
  };
}

/** Replaces the file system with a mock share: a million real files would take minutes. */
function mockShare({ fault, draw }: Trial): void {
  const entry = (name: string, isFile = true) => ({
    name,
    isFile: () => isFile,
    isDirectory: () => !isFile,
  });
  const files = (count: number) => Array.from({ length: count }).fill(entry('x'));
  const lost = Object.assign(new Error('i/o error'), { code: 'EIO' });
  let left = fault === 'truncated' ? draw.between(1, 900) : Infinity;
  Object.assign(fs, {
    readdir() {
      if (fault === 'endless')
        return Promise.resolve([...files(10_000), entry('d'.repeat(250), false)]);
      return Promise.resolve(files(fault === 'oversized' ? 1_000_001 : 1000));
    },
    async stat() {
      if (fault === 'slow') await sleep(draw.between(50, 400));
      if (left-- === 0) throw lost;
      return { size: 1 };
    },
  });
}

/** The settings are only read: nothing connects to the endpoint. */
function awsFile(
  file: string,
  usual: string,
  text: (scale: number) => string,
  mebibytes: number,
): Reader {
  const tooLarge = new RegExp(`^copies.badAddress: .*${file}.* has more than ${mebibytes} MiB`);
  return {
    name: `AWS file "${file}"`,
    usual,
    timeFactor: 100,
    expected: {
      truncated: /^read/,
      endless: tooLarge,
      slow: /^copies.badAddress: .* did not respond within 20 seconds/,
      duplicated: /^read/,
      oversized: tooLarge,
    },
    async prepare(trial) {
      const { readAwsSettings } = await import('../../../src/backupFolder/copies/s3/awsSettings');
      useAwsFolder(trial.folder);
      const path = join(trial.folder, file);
      if (trial.fault === 'endless') await symlink('/dev/zero', path);
      else if (trial.fault === 'slow') execFileSync('mkfifo', [path]);
      else await writeFile(path, faulty(Buffer.from(text(trial.scale)), trial, mebibytes << 20));
      const endpoint = `${file === 'ca.pem' ? 'https' : 'http'}://127.0.0.1`;
      return () => readAwsSettings({ endpoint }).then(() => 'settings');
    },
  };
}

const profiles = (prefix: string) => (scale: number) =>
  names(100 * scale)
    .map((name) => `[${prefix}${name}]\nregion = eu-west-1\n`)
    .join('');

export const readers: Reader[] = [
  {
    name: 'listing of a bucket',
    usual: '20,000 files',
    timeFactor: 300,
    expected: {
      truncated: /^copies.(failed|incompleteList)/,
      endless: /^copies.incompleteList: .* more than 128 MiB of file names/,
      slow: /^copies.unreachable/,
      duplicated: /^copies.incompleteList: .* the same page/,
      oversized: /^copies.failed: .* more than 16 MB/,
    },
    async prepare(trial) {
      const { fault, scale } = trial;
      const keys = names(1000);
      const store = await mockBucket(trial, ({ searchParams }) => {
        const next = Number(searchParams.get('continuation-token')) + 1;
        if (fault === 'duplicated') return [page(keys, 1, 1)];
        const own = keys.map((key) => `${next}-${key}`.padEnd(fault === 'endless' ? 1000 : 0, 'x'));
        if (fault === 'endless') return [page(own, 1, next)];
        return faulty(page(own, 1, next < 20 * scale ? next : undefined), trial, 16 << 20);
      });
      return listing(store);
    },
  },
  {
    name: 'versions in a bucket',
    usual: '20,000 versions',
    timeFactor: 300,
    expected: {
      truncated: /^copies.(failed|incompleteList)/,
      endless: /^copies.incompleteList: .* more than 128 MiB of file names/,
      slow: /^copies.unreachable/,
      duplicated: /^copies.incompleteList: .* cut off a list of versions/,
      oversized: /^copies.failed: .* more than 16 MB/,
    },
    async prepare(trial) {
      const { fault, scale } = trial;
      const keys = names(1000);
      const store = await mockBucket(trial, ({ searchParams }) => {
        const next = Number(searchParams.get('key-marker')) + 1;
        if (fault === 'duplicated') return [versionPage(keys, 1)];
        const own = keys.map((key) => `${next}-${key}`.padEnd(fault === 'endless' ? 1000 : 0, 'x'));
        if (fault === 'endless') return [versionPage(own, next)];
        return faulty(versionPage(own, next < 20 * scale ? next : undefined), trial, 16 << 20);
      });
      const limited = withCopyTimeouts(store, 'box');
      const { signal } = new AbortController();
      return async () => `${(await limited.listVersions?.('', signal))?.length} versions`;
    },
  },
  {
    name: 'manifests of copies',
    usual: '500 copies',
    timeFactor: 600,
    expected: {
      truncated: /^vault.damagedManifest: .* is not JSON/,
      endless: /^vault.damagedManifest: .* too large/,
      slow: SILENT,
      duplicated: /^vault.damagedManifest: .* is not JSON/,
      oversized: /^vault.damagedManifest: .* too large/,
    },
    async prepare(trial) {
      const files = names(trial.fault === undefined ? 500 * trial.scale : 10);
      const texts = new Map(
        files.map((file) => [`prod/${file}.manifest.json`, manifestOf(file, Buffer.of(1))]),
      );
      const mock: CopyStore = {
        ...(await openCopies(trial.folder)),
        list: () =>
          Promise.resolve([...texts].map(([name, text]) => ({ name, bytes: text.length }))),
        read: (name) =>
          Promise.resolve(Readable.from(faulty(texts.get(name) ?? Buffer.of(), trial, 4 << 20))),
      };
      const backupFolder = copiesReader(mock, 's3://box', log);
      return async () => {
        const { length } = await backupFolder.list();
        const [problem] = backupFolder.problems();
        if (problem !== undefined) throw fromErrorInfo(problem.error);
        return `${length} copies`;
      };
    },
  },
  {
    name: 'contents of a copy',
    usual: '10 MB',
    timeFactor: 400,
    expected: {
      truncated: /^copies.(unreachable|failed)/,
      endless: /^verify.storedSize/,
      slow: /^copies.unreachable/,
      duplicated: /^verify.storedSize/,
      oversized: /^verify.storedSize/,
    },
    async prepare(trial) {
      const content = Buffer.alloc(1e7 * trial.scale);
      const store = await mockBucket(trial, ({ pathname }, response) => {
        if (pathname.endsWith('.json')) return [manifestOf('a.snap', content)];
        if (!pathname.endsWith('.snap')) return [page(['a.snap', 'a.snap.manifest.json'], 1)];
        if (response.req.headers.range !== undefined) return [];
        if (trial.fault === 'truncated')
          response.writeHead(200, { 'content-length': content.length, connection: 'close' });
        return faulty(trial.fault === 'slow' ? content.subarray(0, 9) : content, trial, 1);
      });
      const backupFolder = copiesReader(store, 's3://box', log);
      const backups = await backupFolder.list();
      return async () => {
        let bytes = 0;
        for (const backup of backups) {
          for await (const chunk of (await backupFolder.read(backup)) as AsyncIterable<Buffer>)
            bytes += chunk.length;
        }
        return `${bytes} bytes`;
      };
    },
  },
  {
    name: 'listing of rclone',
    usual: '20,000 files',
    timeFactor: 600,
    expected: {
      truncated: /^copies.failed: .* incomplete or not valid/,
      endless: /^copies.incompleteList: .* more than 64 MiB/,
      slow: SILENT,
      duplicated: /^copies.failed: .* incomplete or not valid/,
      oversized: /^copies.incompleteList: .* more than 64 MiB/,
    },
    async prepare(trial) {
      const files = names(20_000 * trial.scale).map((Name) => ({
        Path: `prod/${Name}`,
        Name,
        Size: 1,
        ModTime: '',
        IsDir: false,
      }));
      return listing(await mockRclone(trial, JSON.stringify(files), 'stdout'));
    },
  },
  {
    name: 'error output of rclone',
    usual: '10,000 lines',
    timeFactor: 600,
    expected: {
      truncated: /^copies.(denied|failed): rclone failed/,
      endless: /^copies.failed: rclone failed.{1,30000}$/,
      slow: SILENT,
      duplicated: /^copies.denied: .*: access denied$/,
      oversized: /^copies.denied: .{1,5000}$/,
    },
    async prepare(trial) {
      const lines = '2026/01/02 03:04:05 ERROR : access denied\n'.repeat(10_000 * trial.scale);
      const list = listing(await mockRclone(trial, lines, 'stderr'));
      return trial.fault === undefined ? () => list().catch(String) : list;
    },
  },
  {
    name: 'listing of a folder',
    usual: '1,000 files',
    timeFactor: 600,
    expected: {
      truncated: /^vault.\w+: Listing copies/,
      endless: /^copies.incompleteList: .* more than 128 MiB of file names/,
      slow: SILENT,
      duplicated: /^read: 1000 files/,
      oversized: /^copies.incompleteList: .* more than 1000000 files/,
    },
    async prepare(trial) {
      const folder = join(trial.folder, 'prod');
      await mkdir(folder);
      if (trial.fault !== undefined) mockShare(trial);
      else for (const name of names(1000 * trial.scale)) await writeFile(join(folder, name), '');
      return listing(await openCopies(trial.folder));
    },
  },
  awsFile('config', '100 profiles', profiles('profile '), 4),
  awsFile('credentials', '100 profiles', profiles(''), 4),
  awsFile(
    'ca.pem',
    '20 certificates',
    (scale) => `${rootCertificates.slice(0, 20).join('\n')}\n`.repeat(scale),
    16,
  ),
];
