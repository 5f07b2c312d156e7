import assert from 'node:assert/strict';
import { createWriteStream } from 'node:fs';
import { mkdir, open as openFile, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createOperations, type Operations } from '../../../../../src/runtime/operations';
import { MAX_FILE_BYTES } from '../../../../../src/core/contents/storedFile';
import { FILE_BLOCK_BYTES } from '../../../../../src/core/search/searchFiles';
import type { DecryptionSecrets } from '../../../../../src/core/ports';
import { createEncryptor } from '../../../../../src/openpgp/encryptor';
import { PIECE_BYTES } from '../../../../../src/archives/tar/gzipPiece';
import { temporaryFolder } from '../../../../programs/folders';
import { exportText } from '../../../../../src/systems/dcos/marathon/tree';
import { snapOf } from '../../../../support/snapshots/archives';
import { kv, stateBin } from '../../../../support/snapshots/records';
import {
  smallCluster,
  swarmArchive,
  tarWith,
  type TestArchive,
} from '../../../../support/snapshots/swarm';
import {
  KEY as UCP_KEY,
  certificate,
  ucpArchive,
  ucpMembers,
} from '../../../../support/snapshots/ucp';
import { coreContext } from '../../../../unit/core/mocks';

/** A key file as openssl writes it, with nothing in it. */
const KEY = '-----BEGIN PRIVATE KEY-----\nMC4C\n-----END PRIVATE KEY-----\n';

describe('The contents tree of a backup', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let operations: Operations;
  const run = coreContext();
  let files = 0;
  const sessions: number[] = [];

  before(async () => {
    folder = await temporaryFolder('contents');
    const at = (name: string) => join(folder.path, name);
    const places = { activities: at('activities'), state: at('state') };
    operations = createOperations({ ...places, by: 'a test', env: {} });
  });
  after(async () => {
    // Windows can't delete a folder while a file in it is open.
    for (const session of sessions) await operations.contentsClose({ session }, run);
    await folder.remove();
  });

  const open = async (archive: TestArchive | Buffer, passphrase?: string) => {
    const path = join(folder.path, String(++files));
    const bytes = Buffer.isBuffer(archive) ? archive : await swarmArchive(archive);
    if (passphrase === undefined) await writeFile(path, bytes);
    else {
      const request = { kind: 'passphrase' as const, passphrase };
      const { stream } = await createEncryptor().encrypt(Readable.from([bytes]), request);
      await pipeline(stream, createWriteStream(path));
    }
    const decryption: DecryptionSecrets = passphrase === undefined ? {} : { passphrase };
    const session = await operations.contentsOpen(
      { source: { kind: 'file', path }, decryption },
      run,
    );
    sessions.push(session);
    return session;
  };
  const read = (session: number, path: string, secrets = false) =>
    operations.contentsRead({ session, path, secrets }, run);
  const text = async (session: number, path: string, secrets = false) =>
    (await read(session, path, secrets)).bytes.toString();

  const all = async (session: number) => {
    const query = { session, text: '', limit: 1000, secrets: false };
    const { found } = await operations.contentsFind(query, run);
    return found.map(({ path, kind }) => `${kind} ${path}`);
  };

  it('lists the objects of a swarm by their IDs, with the files below their volumes', async () => {
    const session = await open(await smallCluster());
    assert.deepEqual(await all(session), [
      'config config/site',
      'network network/shop_net',
      'node node/node1',
      'secret secret/key',
      'service service/shop_web',
      'swarm swarm',
      'volume volume/node1/data',
      'file volume/node1/data/a.txt',
      'hardlink volume/node1/data/hard',
      'file volume/node1/data/sub/b.bin',
      'symlink volume/node1/data/sub/link',
      'directory volume/node1/empty/',
    ]);
    assert.equal(await text(session, 'config/site'), 'hello');
    assert.match(await text(session, 'service/shop_web'), /"SecretName": "key"/);
    const file = await read(session, 'volume/node1/data/a.txt');
    assert.equal(file.bytes.toString(), 'hello');
    const { mode, owner } = file.facts;
    assert.deepEqual({ mode, owner }, { mode: '0640', owner: '33:34' });
    assert.equal((await read(session, 'volume/node1/data/sub/link')).facts['link'], '/etc/hosts');
    await operations.contentsClose({ session }, run);
    await assert.rejects(read(session, 'config/site'), { code: 'core.unknownBackup' });
  });

  it('reads files that are split into several pieces, also from an encrypted backup', async () => {
    const large = Buffer.alloc(3_500_000);
    for (let i = 0; i < large.length; i += 4) large.writeUInt32LE(i, i);
    const tar = await tarWith([
      { name: './first', content: 'x' },
      { name: './large', content: large },
    ]);
    for (const passphrase of [undefined, 'open sesame']) {
      const session = await open({ volumes: [{ node: 'n', name: 'v', tar }] }, passphrase);
      assert.ok((await read(session, 'volume/n/v/large')).bytes.equals(large));
      await operations.contentsClose({ session }, run);
    }
  });

  it('reads sparse files', async () => {
    const empty = Buffer.alloc(5 * PIECE_BYTES);
    empty.write('end', empty.length - 3);
    const tar = await tarWith([{ name: './mostly-empty', content: empty }]);
    const session = await open({ volumes: [{ node: 'n', name: 'v', tar }] });
    assert.ok((await read(session, 'volume/n/v/mostly-empty')).bytes.equals(empty));
  });

  it('writes a file that is too large to be shown', async () => {
    const size = MAX_FILE_BYTES + 3;
    const content = Buffer.alloc(size);
    content.write('end', size - 3);
    const tar = await tarWith([{ name: './large', content }]);
    const session = await open({ volumes: [{ node: 'n', name: 'v', tar }] });
    const path = 'volume/n/v/large';
    await assert.rejects(read(session, path), { next: /export --only/ });
    const into = join(folder.path, 'large');
    const { left } = await operations.contentsSave({ session, path, into }, run);
    assert.deepEqual(left, []);
    const file = await openFile(join(into, 'large'));
    const end = await file.read(Buffer.alloc(10), 0, 10, size - 3);
    await file.close();
    assert.equal(end.buffer.toString('utf8', 0, end.bytesRead), 'end');
  });

  it('saves a folder without links, without leaving the target, and without overwriting', async () => {
    const tar = await tarWith([
      { name: './etc/app.conf', content: 'a=1' },
      { name: './etc/old.conf', content: 'new' },
      { name: './etc/passwd', type: 'symlink', linkname: '/etc/passwd' },
      { name: './etc/empty/', type: 'directory' },
      { name: './other', content: 'x' },
    ]);
    const session = await open({ volumes: [{ node: 'n', name: 'v', tar }] }, 'a passphrase');
    const into = join(folder.path, 'out');
    await mkdir(join(into, 'etc'), { recursive: true });
    await writeFile(join(into, 'etc', 'old.conf'), 'old');
    const saved = await operations.contentsSave({ session, path: 'volume/n/v/etc', into }, run);
    assert.equal(saved.saved, 2);
    assert.deepEqual(
      saved.left.map(({ path }) => path),
      ['volume/n/v/etc/old.conf', 'volume/n/v/etc/passwd'],
    );
    const names = await readdir(into, { recursive: true });
    assert.deepEqual(names.map((name) => name.replaceAll('\\', '/')).sort(), [
      'etc',
      'etc/app.conf',
      'etc/empty',
      'etc/old.conf',
    ]);
    assert.equal(await readFile(join(into, 'etc/app.conf'), 'utf8'), 'a=1');
    assert.equal(await readFile(join(into, 'etc/old.conf'), 'utf8'), 'old');
  });

  it('saves each Consul key as a file inside the target, even if its name contains ".."', async () => {
    const keys = ['app/a', 'app/../../../evil', 'app/b/c'];
    const session = await open(await snapOf(stateBin(keys.map((key) => kv(key, 'x')))));
    const into = join(folder.path, 'keys');
    const { saved, left } = await operations.contentsSave({ session, path: 'kv/app/', into }, run);
    assert.deepEqual([saved, left], [3, []]);
    assert.deepEqual(
      (await readdir(into, { recursive: true, withFileTypes: true }))
        .filter((entry) => entry.isFile())
        .map(({ name }) => name)
        .sort(),
      ['a', 'c', 'evil'],
    );
    assert.equal(await stat(join(folder.path, 'evil')).catch(() => undefined), undefined);
  });

  it('masks values that look like secrets, unless they are requested', async () => {
    const TaskTemplate = { ContainerSpec: { Env: ['DB_PASSWORD=hunter2', 'MODE=fast'] } };
    const session = await open({
      definitions: [{ kind: 'service', name: 'db', value: { Spec: { Name: 'db', TaskTemplate } } }],
      volumes: [
        { node: 'n', name: 'v', tar: await tarWith([{ name: './key.pem', content: KEY }]) },
      ],
    });
    const masked = await text(session, 'service/db');
    assert.match(masked, /"DB_PASSWORD=\*+"/);
    assert.match(masked, /"MODE=fast"/);
    assert.match(await text(session, 'service/db', true), /"DB_PASSWORD=hunter2"/);
    assert.doesNotMatch(await text(session, 'volume/n/v/key.pem'), /MC4C/);
    assert.equal(await text(session, 'volume/n/v/key.pem', true), KEY);
  });

  it('sorts a folder by name, size and time', async () => {
    const file = (name: string, length: number, minute: number) => ({
      name,
      content: 'x'.repeat(length),
      mtime: new Date(Date.UTC(2026, 1, 3, 4, minute)),
    });
    const files = [file('./a', 3, 2), file('./b', 1, 3), file('./c', 2, 1), file('./d/e', 9, 9)];
    const session = await open({ volumes: [{ node: 'n', name: 'v', tar: await tarWith(files) }] });
    const sorted = async (by: 'name' | 'size' | 'time', descending: boolean) => {
      const names: string[] = [];
      let from: string | undefined;
      do {
        const query = { session, path: 'volume/n/v/', sort: { by, descending }, from, limit: 3 };
        const page = await operations.contentsList(query, run);
        names.push(...page.entries.map(({ path }) => path.slice('volume/n/v/'.length)));
        from = page.next;
      } while (from !== undefined);
      return names.join(' ');
    };
    assert.equal(await sorted('name', false), 'a b c d/');
    assert.equal(await sorted('name', true), 'd/ c b a');
    assert.equal(await sorted('size', true), 'd/ a c b');
    assert.equal(await sorted('size', false), 'b c a d/');
    assert.equal(await sorted('time', true), 'd/ b a c');
    assert.equal(await sorted('time', false), 'd/ c a b');
  });

  it('compares objects by meaning and files by content', async () => {
    const before = await smallCluster();
    const after = await smallCluster();
    for (const definition of after.definitions ?? []) definition.value['ID'] = 'another';
    const [data] = after.volumes ?? [];
    assert.ok(data);
    data.tar = await tarWith([
      { name: './a.txt', content: 'hallo', mode: 0o640, uid: 33, gid: 34 },
      { name: './new', content: '' },
      { name: './sub/', type: 'directory' },
    ]);
    const { differences } = await operations.contentsCompare(
      { before: await open(before), after: await open(after), limit: 100 },
      run,
    );
    assert.deepEqual(
      differences.map(({ change, path }) => `${change} ${path.replace('volume/node1/data/', '')}`),
      [
        'changed a.txt',
        'removed hard',
        'added new',
        'added sub/',
        'removed sub/b.bin',
        'removed sub/link',
      ],
    );
  });

  it('returns the content of a hard-linked file under all its names', async () => {
    const volume = async (content: string) => ({
      node: 'n',
      name: 'v',
      tar: await tarWith([
        { name: './a', content },
        { name: './b/c', type: 'link', linkname: './a' },
        { name: './d', content: 'another' },
      ]),
    });
    const session = await open({ volumes: [await volume('needle')] });
    const names = ['volume/n/v/a', 'volume/n/v/b/c'];
    for (const name of names) assert.equal(await text(session, name), 'needle');
    assert.deepEqual((await findByValue(session, 'needle')).paths, names);
    const below = { session, text: 'needle', by: 'value', secrets: false, limit: 9 } as const;
    const inside = await operations.contentsFindInFiles({ ...below, below: 'volume/n/v/b/' }, run);
    assert.deepEqual(
      inside.found.map(({ path }) => path),
      ['volume/n/v/b/c'],
    );
    const after = await open({ volumes: [await volume('other')] });
    const { differences } = await operations.contentsCompare(
      { before: session, after, limit: 9 },
      run,
    );
    assert.deepEqual(
      differences.map(({ change, path }) => `${change} ${path}`),
      names.map((name) => `changed ${name}`),
    );
  });

  it('saves the files of a volume, with and without a trailing slash in the path', async () => {
    const value = { Name: 'v', Driver: 'local' };
    const tar = await tarWith([{ name: './etc/app.conf', content: 'a=1' }]);
    const session = await open({
      definitions: [{ kind: 'volume', name: 'v', node: 'n', value }],
      volumes: [{ node: 'n', name: 'v', tar }],
    });
    for (const path of ['volume/n/v', 'volume/n/v/', 'volume/n/']) {
      const into = join(folder.path, `out${++files}`);
      const { left } = await operations.contentsSave({ session, path, into }, run);
      assert.deepEqual(left, []);
      const at = path === 'volume/n/' ? 'n/v' : 'v';
      assert.equal(await readFile(join(into, at, 'etc/app.conf'), 'utf8'), 'a=1');
    }
  });

  it('does not report objects outside a partial backup as removed or added', async () => {
    const whole = await open(await smallCluster());
    const archive = await smallCluster();
    const definitions = archive.definitions?.filter(({ kind }) => kind !== 'service') ?? [];
    const part = await open({
      definitions,
      change: (manifest) => void (manifest.parts = ['definitions']),
    });
    for (const [before, after, change] of [
      [whole, part, 'removed'],
      [part, whole, 'added'],
    ] as const) {
      const found = await operations.contentsCompare({ before, after, limit: 100 }, run);
      assert.deepEqual(
        found.differences.map((one) => `${one.change} ${one.path}`),
        [`${change} service/shop_web`],
      );
      assert.equal(found.notCompared, 5);
    }
  });

  it('lists the files of a UCP backup under their own paths, with keys masked', async () => {
    const session = await open(await ucpArchive());
    const files = ucpMembers().filter(({ type }) => type !== 'directory');
    assert.deepEqual(
      await all(session),
      files.map(({ name }) => name.replace('./', 'file ')).sort(),
    );
    const key = 'ucp-client-root-ca/key.pem';
    assert.equal(await text(session, key, true), UCP_KEY);
    const masked = await read(session, key);
    assert.ok(masked.masked && !masked.bytes.includes('bm8ga2V5'));
    const server = 'ucp-controller-server-certs/cert.pem';
    assert.equal(await text(session, server), certificate('server'));
  });

  /** Searches by value: first in stored texts, then in files. */
  const findByValue = async (session: number, text: string, secrets = false) => {
    const query = { session, text, by: 'value', limit: 1000, secrets } as const;
    const kept = await operations.contentsFind(query, run);
    const inFiles = await operations.contentsFindInFiles(query, run);
    const paths = [...kept.found, ...inFiles.found].map(({ path }) => path);
    return { paths, left: inFiles.left };
  };

  it('finds a text in files, even across block boundaries', async () => {
    const config = Buffer.alloc(2_500_000, 'a line of a log\n');
    // The first chunk also contains the tar header.
    const piece = PIECE_BYTES - 512;
    const ends = [
      FILE_BLOCK_BYTES,
      3 * FILE_BLOCK_BYTES,
      piece,
      piece + PIECE_BYTES,
      config.length - 6,
    ];
    for (const [at, end] of ends.entries()) config.write(`needle-${at}.`, end - 4);
    const tar = await tarWith([
      { name: './etc/log', content: config },
      { name: './etc/small', content: 'needle-0.' },
      { name: './lib/db', content: Buffer.concat([Buffer.alloc(9), Buffer.from('needle-0.')]) },
    ]);
    const volumes = [
      { node: 'n', name: 'v', tar: await tarWith([{ name: './other', content: 'needle-1.' }]) },
      { node: 'n', name: 'w', tar },
    ];
    const log = 'volume/n/w/etc/log';
    for (const passphrase of [undefined, 'open sesame']) {
      const session = await open({ volumes }, passphrase);
      assert.deepEqual(await findByValue(session, 'needle-0.'), {
        paths: [log, 'volume/n/w/etc/small'],
        left: { binary: 1, large: 0 },
      });
      assert.deepEqual((await findByValue(session, 'needle-1.')).paths, ['volume/n/v/other', log]);
      for (const text of ['needle-2.', 'needle-3.', 'needle-4.']) {
        assert.deepEqual((await findByValue(session, text)).paths, [log], text);
      }
      assert.deepEqual((await findByValue(session, 'NEEDLE-2.')).paths, [log]);
      await operations.contentsClose({ session }, run);
    }
  });

  it('searches files page by page and below a folder, and skips masked private keys', async () => {
    const files = ['a', 'b', 'c'].map((name) => ({ name: `./${name}`, content: 'the same' }));
    // A name occurs twice, and only the last entry is restored.
    const tar = await tarWith([
      ...files,
      { name: './key', content: KEY },
      { name: './b', content: '' },
    ]);
    const session = await open({ volumes: [{ node: 'n', name: 'v', tar }] });
    const query = { session, text: 'the same', secrets: false };
    const found: string[] = [];
    for (let from: string | undefined, page = 0; page === 0 || from !== undefined; page++) {
      const some = await operations.contentsFindInFiles({ ...query, from, limit: 1 }, run);
      assert.ok(some.found.length <= 1);
      found.push(...some.found.map(({ path }) => path));
      from = some.next;
    }
    assert.deepEqual(found, ['volume/n/v/a', 'volume/n/v/c']);
    const below = { ...query, below: 'volume/n/v/c', limit: 9 };
    assert.equal((await operations.contentsFindInFiles(below, run)).found.length, 1);
    assert.deepEqual((await findByValue(session, 'MC4C')).paths, []);
    assert.deepEqual((await findByValue(session, 'MC4C', true)).paths, ['volume/n/v/key']);
    assert.deepEqual((await findByValue(session, 'BEGIN PRIVATE')).paths, ['volume/n/v/key']);
    const stopped = { ...run, signal: AbortSignal.abort() };
    const stopping = operations.contentsFindInFiles({ ...query, limit: 9 }, stopped);
    await assert.rejects(stopping, { code: 'core.cancelled' });
  });

  it('searches the files of a UCP backup', async () => {
    for (const passphrase of [undefined, 'a passphrase']) {
      const session = await open(await ucpArchive(), passphrase);
      const { paths } = await findByValue(session, 'ucp-kv 2');
      assert.deepEqual(paths, ['ucp-kv/data/2']);
      assert.deepEqual((await findByValue(session, 'bm8ga2V5')).paths, []);
      await operations.contentsClose({ session }, run);
    }
  });

  it('lists each group, app and pod of a Marathon export separately', async () => {
    const env = { DB_PASSWORD: 'hunter2', MODE: 'fast' };
    const tree = {
      id: '/',
      groups: [{ id: '/shop', apps: [{ id: '/shop/web', env }], pods: [{ id: '/shop/db' }] }],
    };
    const session = await open(Buffer.from(exportText(tree, { takenAt: '2026-03-02T21:04:11Z' })));
    const paths = (await all(session)).map((one) => one.split(' ')[1] ?? '');
    assert.equal(paths.length, 4);
    const web = paths.find((path) => path.endsWith('/shop/web')) ?? '';
    assert.match(await text(session, web), /"DB_PASSWORD": "\*+",\n.*"MODE": "fast"/);
    assert.match(await text(session, web, true), /"DB_PASSWORD": "hunter2"/);
    const group = paths.find((path) => path.endsWith('/shop')) ?? '';
    assert.doesNotMatch(await text(session, group), /web|db/);
  });
});
