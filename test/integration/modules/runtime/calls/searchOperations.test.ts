import assert from 'node:assert/strict';
import syncFs from 'node:fs';
import fs from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { mock } from 'node:test';
import { createOperations } from '../../../../../src/runtime/operations';
import type { SearchedCluster } from '../../../../../src/runtime/calls/searchOperations';
import type { HistoryQuery } from '../../../../../src/core/search/historySearch';
import type { HistoryMatch, NotSearched } from '../../../../../src/core/search/searchResults';
import type { PolicyConfig } from '../../../../../src/core/config/policy';
import { notSearchedNames } from '../../../../../src/sheets/search';
import { createSwarmArchive } from '../../../../../src/systems/docker/archive/archiveWriter';
import { dumpFolder, dumpId } from '../../../../../src/systems/docker/archive/layout';
import { temporaryFolder } from '../../../../programs/folders';
import { SeededRandom } from '../../../../support/random/seededRandom';
import { firstSeed } from '../../../../support/seed';
import { keysContent, writeBackupOfDay } from '../../../../support/snapshots/inBackupFolder';
import {
  CREATED,
  manifestOf,
  swarmArchive,
  tarWith,
  type TestArchive,
} from '../../../../support/snapshots/swarm';
import { ucpArchive } from '../../../../support/snapshots/ucp';
import { coreContext } from '../../../../unit/core/mocks';

const KEY = '-----BEGIN PRIVATE KEY-----\nneedle\n-----END PRIVATE KEY-----\n';

describe('Searching all backups', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let backupFolder: string;
  beforeEach(async () => {
    folder = await temporaryFolder('search');
    backupFolder = join(folder.path, 'vault');
  });
  afterEach(() => folder.remove());

  const writeKeys = async (
    cluster: string,
    day: number,
    keys: Record<string, string>,
    options = {},
  ) => writeBackupOfDay([backupFolder, cluster], day, await keysContent(keys), options);

  /**
   * Also counts how often each backup's file is opened, and fails if that is more than once. The notes' look at the first
   * bytes, for their key, does not count, nor the checksum that tells a wrong passphrase from damage.
   */
  async function search(
    clusters: (string | (Partial<SearchedCluster> & { cluster: string }))[],
    query: Partial<HistoryQuery> = {},
    abort?: AbortController,
  ) {
    const places = {
      activities: join(folder.path, 'activities'),
      state: join(folder.path, 'state'),
    };
    const spy = mock.method(fs, 'open');
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 30;
    const opened = () =>
      spy.mock.calls
        .filter(({ stack }) => !/readBackupSecret|findStoredDamage/.test(stack.stack ?? ''))
        .map((call) => String(call.arguments[0]))
        .filter((path) => /\.(snap|tar|gpg)$/.test(path));
    const found: HistoryMatch[] = [];
    const notSearched: (NotSearched & { at: number })[] = [];
    /** How many backups had been opened when a path was first reported. */
    const firstSeen = new Map<string, number>();
    const context = coreContext(abort?.signal);
    await createOperations({ ...places, by: 'a test', env: {} })
      .searchAllBackups(
        {
          text: 'needle',
          secrets: false,
          ...query,
          clusters: clusters.map((one) => ({
            backupFolder,
            system: 'consul',
            decryption: {},
            ...(typeof one === 'string' ? { cluster: one } : one),
          })),
          onFound(_, { matches, isFinal }) {
            for (const { path } of matches)
              firstSeen.set(path, firstSeen.get(path) ?? opened().length);
            if (isFinal) found.push(...matches);
            abort?.abort();
            return Promise.resolve();
          },
          onNotSearched(at, parts) {
            notSearched.push(...parts.map((part) => ({ at, ...part })));
            return Promise.resolve();
          },
        },
        context,
      )
      .finally(() => {
        spy.mock.restore();
        Error.stackTraceLimit = stackTraceLimit;
      });
    assert.deepEqual(opened(), [...new Set(opened())], 'a backup was opened twice');
    assert.doesNotMatch(JSON.stringify([context.logged, context.updates]), /needle/);
    const day = ({ created }: { created: string }) => new Date(created).getUTCDate();
    const lines = found.map(({ path, by, periods, inNewest }) =>
      [
        path,
        by,
        ...periods.map(({ first, last }) => `${day(first)}-${day(last)}`),
        String(inNewest),
      ].join(' '),
    );
    return { lines: lines.sort(), notSearched, opened: opened(), firstSeen };
  }

  interface State {
    keys: Record<string, string>;
    isPartial: boolean;
  }

  /** Looks at every key of every backup. */
  function bruteForce(states: State[], { by, secrets }: Partial<HistoryQuery>): string[] {
    const lines = [...new Set(states.flatMap(({ keys }) => Object.keys(keys)))].flatMap((key) => {
      const isPath = by !== 'value' && /needle/i.test(key);
      if (!isPath && (by === 'path' || (key.includes('password') && secrets !== true))) return [];
      const periods: [number, number][] = [];
      let open: [number, number] | undefined;
      for (const [at, { keys, isPartial }] of states.entries()) {
        const value = keys[key];
        if (value === undefined && isPartial) continue;
        if (value === undefined || !(isPath || /needle/i.test(value))) open = undefined;
        else if (open === undefined) periods.push((open = [at + 1, at + 1]));
        else open[1] = at + 1;
      }
      if (periods.length === 0) return [];
      const words = [
        `kv/${key}`,
        isPath ? 'path' : 'value',
        ...periods.map((one) => one.join('-')),
      ];
      return [[...words, String(open !== undefined)].join(' ')];
    });
    return lines.sort();
  }

  it('finds the same as reading every backup, with and without the index', async function () {
    this.timeout(60_000);
    const names = ['a', 'b', 'b/c', 'db/password', 'NeeDle/x', 'y/needle'];
    for (let round = 0; round < 15; round++) {
      const seed = firstSeed() * 1000 + round;
      const random = new SeededRandom(seed);
      const cluster = `c${round}`;
      let live: Record<string, string> = {};
      const states = random.times(1, 9, (): State => {
        const values = names.map((name) => [
          name,
          random.chance(0.3)
            ? random.pick([undefined, '', 'hay', 'NEEDLE', 'needle', 'a needle'])
            : live[name],
        ]);
        live = Object.fromEntries(values.filter(([, value]) => value !== undefined)) as typeof live;
        const isPartial = random.chance(0.25);
        return {
          keys: Object.fromEntries(random.subset(Object.entries(live), isPartial ? 0.5 : 1)),
          isPartial,
        };
      });
      // Some backups get their notes before the others exist.
      const early = random.subset(states, 0.5);
      for (const isEarly of [true, false]) {
        for (const [at, state] of states.entries()) {
          if (early.includes(state) === isEarly)
            await writeKeys(cluster, at + 1, state.keys, state);
        }
        if (isEarly) await search([cluster], { by: 'path' });
      }
      for (let again = 0; again < 3; again++) {
        const query = {
          by: random.pick([undefined, undefined, 'path', 'value'] as const),
          secrets: random.chance(0.5),
        };
        const { lines } = await search([cluster], query);
        assert.deepEqual(lines, bruteForce(states, query), `seed ${seed}, search ${again}`);
      }
    }
  });

  it('reads no backup for paths, and each backup once for values', async () => {
    for (let day = 1; day <= 6; day++) {
      await writeKeys('prod', day, {
        a: day <= 3 ? 'needle' : 'a needle',
        b: day === 3 ? 'x' : 'y',
        needle: String(day),
      });
    }
    assert.equal((await search(['prod'])).opened.length, 6);
    assert.deepEqual((await search(['prod'], { by: 'path' })).opened, []);
    const { lines, opened } = await search(['prod']);
    assert.deepEqual(lines, ['kv/a value 1-6 true', 'kv/needle path 1-6 true']);
    assert.equal(opened.length, 6);
  });

  it('stores a value that does not change only once while it searches indexed backups', async () => {
    const large = 'x'.repeat(100_000);
    for (let day = 1; day <= 6; day++) await writeKeys('prod', day, { a: `needle ${day}`, large });
    await search(['prod'], { by: 'path' });
    const writes = mock.method(syncFs, 'writeSync');
    const { lines } = await search(['prod']).finally(() => writes.mock.restore());
    assert.deepEqual(lines, ['kv/a value 1-6 true']);
    const bytes = writes.mock.calls.reduce((sum, { result = 0 }) => sum + result, 0);
    assert.equal(Math.floor(bytes / large.length), 1);
  });

  it('does not report a raw record for what its unchanged object shows', async () => {
    const Spec = { Name: 'web', TaskTemplate: { ContainerSpec: { Env: ['A=needle'] } } };
    const other = { kind: 'service', name: 'z', value: { Spec: { Name: 'z' } } } as const;
    const definitions = [{ kind: 'service', name: 'web', value: { Spec } } as const, other];
    for (const day of [1, 2]) await writeSwarm(day, { definitions });
    await search(['swarm'], { by: 'path' });
    assert.deepEqual((await search(['swarm'])).lines, ['service/web value 1-2 true']);
  });

  it('finds a text that only raw records have, also if no object has changed', async () => {
    const envs = [
      ['A=needle', 'A=old'],
      ['A=new', 'A=needle'],
      ['A=new', 'A=new'],
      ['A=new', 'PASSWORD=needle'],
    ];
    for (const [at, [now, previous]] of envs.entries()) {
      const specOf = (Env: unknown[]) => ({
        Name: 'web',
        TaskTemplate: { ContainerSpec: { Env } },
      });
      const value = { Spec: specOf([now]), PreviousSpec: specOf([previous]) };
      const raft = await tarWith([{ name: 'swarm/state.json', content: '{}' }]);
      await writeSwarm(at + 1, { definitions: [{ kind: 'service', name: 'web', value }], raft });
    }
    await search(['swarm'], { by: 'path' });
    const { lines, notSearched } = await search(['swarm']);
    assert.deepEqual(lines, ['raw/service/web value 1-2 null', 'service/web value 1-1 false']);
    assert.deepEqual(notSearched, [
      { at: 0, reason: 'masked', paths: ['raw/service/web'] },
      { at: 0, reason: 'undecoded', paths: ['raft'] },
    ]);
    const withSecrets = await search(['swarm'], { secrets: true });
    assert.equal(withSecrets.lines[0], 'raw/service/web value 1-2 4-4 true');
  });

  it('reports the paths of all clusters before it reads a backup, and values as it finds them', async () => {
    for (const day of [1, 2, 3]) await writeKeys('one', day, { a: `needle ${day}` });
    await writeKeys('two', 1, { needle: '' });
    await search(['one', 'two'], { by: 'path' });
    await writeKeys('two', 2, { needle: '' });
    const { firstSeen, opened } = await search(['one', 'two']);
    assert.deepEqual(
      [...firstSeen],
      [
        ['kv/needle', 0],
        ['kv/a', 1],
      ],
    );
    assert.equal(opened.length, 5);
  });

  it('searches a backup with too many new values to look each one up', async () => {
    const hay = Array.from({ length: 5001 }, (_, at): [string, string] => [`k${at}`, 'hay']);
    await writeKeys('prod', 1, { ...Object.fromEntries(hay), z: 'needle' });
    assert.deepEqual((await search(['prod'])).lines, ['kv/z value 1-1 true']);
  });

  it('keeps the index entries that it wrote before it was cancelled', async () => {
    for (const day of [1, 2, 3]) await writeKeys('prod', day, { a: 'needle' });
    await assert.rejects(search(['prod'], {}, new AbortController()), { code: 'core.cancelled' });
    assert.equal((await search(['prod'], { by: 'path' })).opened.length, 2);
  });

  it('reads a value from another backup if one is damaged, and reports the rest as unknown', async () => {
    await writeKeys('prod', 1, { a: 'needle', b: 'needle' });
    const { id, path } = await writeKeys('prod', 2, { a: 'needle', b: 'other' });
    await search(['prod']);
    await fs.writeFile(path, (await fs.readFile(path)).fill(0, 40));
    const { lines, notSearched } = await search(['prod']);
    assert.deepEqual(lines, ['kv/a value 1-2 true', 'kv/b value 1-1 null']);
    await writeKeys('prod', 3, { a: 'needle', b: 'third' });
    await search(['prod'], { by: 'path' });
    const later = await search(['prod']);
    assert.deepEqual(later.lines, ['kv/a value 1-3 true', 'kv/b value 1-1 false']);
    for (const parts of [notSearched, later.notSearched]) {
      assert.deepEqual(
        parts.map((part) => 'backups' in part && [part.reason, ...part.backups]),
        [['unreadable', id]],
      );
    }
  });

  it('names the clusters and backups that it leaves out, and searches the others', async () => {
    const locked = await writeKeys('locked', 1, { a: 'needle' }, { passphrase: 'open sesame' });
    const wrong = await writeKeys('wrong', 1, { a: 'needle' }, { passphrase: 'open sesame' });
    await writeKeys('prod', 1, { a: 'needle', password: 'needle' });
    const missing = await writeKeys('prod', 2, {});
    await fs.rm(missing.path);
    await fs.writeFile(`${(await writeKeys('prod', 3, {})).path}.manifest.json`, '{');
    const { lines, notSearched } = await search([
      'locked',
      { cluster: 'wrong', decryption: { passphrase: 'not this one' } },
      { cluster: 'hosted', system: 'upsun' },
      { cluster: 'opaque', system: 'unknown' },
      'empty',
      'prod',
    ]);
    assert.deepEqual(lines, ['kv/a value 1-1 true']);
    const names = notSearched.map((part) =>
      [
        part.at,
        part.reason,
        ...('paths' in part ? part.paths : 'backups' in part ? part.backups : []),
      ].join(' '),
    );
    assert.deepEqual(names.sort(), [
      `0 locked ${locked.id}`,
      `1 locked ${wrong.id}`,
      '2 onPlatform',
      '3 notBrowsable',
      '4 noBackups',
      '5 masked kv/password',
      '5 unreadable',
      `5 unreadable ${missing.id}`,
    ]);
  });

  it('searches the files of volumes in the same pass, and private keys on request', async () => {
    for (const day of [1, 2]) {
      const tar = await tarWith([
        { name: './app.conf', content: `${'x'.repeat(1_500_000)} needle` },
        { name: './data.bin', content: '\0needle' },
        { name: './key.pem', content: KEY },
        ...(day === 2 ? [{ name: './link', type: 'link', linkname: './app.conf' } as const] : []),
      ]);
      const bytes = await swarmArchive({ volumes: [{ node: 'n', name: 'v', tar }] });
      await writeBackupOfDay([backupFolder, 'swarm'], day, { format: 'swarm', bytes });
    }
    const plain = ['volume/n/v/app.conf value 1-2 true', 'volume/n/v/link value 2-2 true'];
    const { lines, notSearched, opened } = await search(['swarm']);
    assert.deepEqual([lines, opened.length], [plain, 2]);
    assert.deepEqual(notSearched, [
      { at: 0, reason: 'masked', paths: ['volume/n/v/key.pem'] },
      { at: 0, reason: 'binary', paths: ['volume/n/v/data.bin'] },
    ]);
    const withSecrets = await search(['swarm'], { secrets: true });
    assert.deepEqual(withSecrets.lines, [...plain, 'volume/n/v/key.pem value 1-2 true'].sort());
  });

  it('searches dumps, and the files of UCP', async () => {
    const writer = createSwarmArchive();
    const archive = buffer(writer.stream);
    const dump = {
      id: dumpId('db', 'all'),
      service: 'db',
      name: 'all',
      folder: dumpFolder('db', 'all'),
    };
    await writer.manifest({ ...manifestOf({}), parts: ['dumps'], dumps: [dump] });
    const content = writer.content(dump.folder);
    await content.write(Buffer.from('insert BEGIN CERTIFICATE'));
    await content.end();
    await writer.finish(new Date(CREATED));
    await writeBackupOfDay([backupFolder, 'swarm'], 1, { format: 'swarm', bytes: await archive });
    await writeBackupOfDay([backupFolder, 'ucp'], 1, {
      format: 'ucp',
      bytes: await ucpArchive(),
    });
    const query = { text: 'BEGIN CERTIFICATE' };
    assert.deepEqual((await search(['swarm'], query)).lines, ['dump/db/all value 1-1 true']);
    assert.match((await search(['ucp'], query)).lines.join('\n'), /\.pem value 1-1 true/);
  });

  const writeSwarm = async (day: number, archive: TestArchive) =>
    writeBackupOfDay([backupFolder, 'swarm'], day, {
      format: 'swarm',
      bytes: await swarmArchive(archive),
    });

  it('judges each path by the backups that cover it', async () => {
    const service = (name: string) =>
      ({ kind: 'service', name, value: { Spec: { Name: name } } }) as const;
    const volumes = [{ node: 'n', name: 'v', tar: await tarWith([{ name: './needle' }]) }];
    await writeSwarm(1, { definitions: [service('needle')], volumes });
    await writeSwarm(2, { change: (manifest) => void (manifest.parts = ['definitions']) });
    assert.deepEqual((await search(['swarm'])).lines, [
      'service/needle path 1-1 false',
      'volume/n/v/needle path 1-1 true',
    ]);
    const node = { kind: 'node', name: 'n', reason: 'notKept', message: '' } as const;
    await writeSwarm(3, { change: ({ left }) => void left.push(node) });
    assert.equal((await search(['swarm'])).lines[1], 'volume/n/v/needle path 1-1 true');
    await writeSwarm(4, {});
    assert.equal((await search(['swarm'])).lines[1], 'volume/n/v/needle path 1-1 false');
  });

  it('does not take a secret without its value for a changed one', async () => {
    const definitions: TestArchive['definitions'] = [
      { kind: 'secret', name: 'db', value: { Spec: { Name: 'db' } } },
    ];
    for (const day of [1, 2, 3, 4]) {
      await writeSwarm(day, {
        definitions,
        ...(day % 2 === 1 && { secrets: { 'secret/db': 'needle' } }),
      });
    }
    // The second search uses the saved index.
    for (let round = 0; round < 2; round++) {
      const { lines, notSearched } = await search(['swarm'], { secrets: true });
      assert.deepEqual(lines, ['secret/db value 1-3 null']);
      assert.deepEqual(notSearched, [{ at: 0, reason: 'noValue', paths: ['secret/db'] }]);
    }
  });

  it('counts twins once, and sorts an import by its content, if that has a time', async () => {
    const change = async ({ path }: { path: string }, members: object) => {
      const file = `${path}.manifest.json`;
      const manifest = JSON.parse(await fs.readFile(file, 'utf8')) as object;
      // A file that is newer than its import counts as overwritten.
      await fs.utimes(path, 1, 1);
      await fs.writeFile(file, JSON.stringify({ ...manifest, ...members }));
    };
    const origin = { kind: 'adopted' };
    const verification = { at: CREATED, by: '1', result: 'ok' };
    const twin = await keysContent({ a: 'needle', b: '2' });
    for (let count = 0; count < 2; count++) await writeBackupOfDay([backupFolder, 'prod'], 2, twin);
    const snapshot = { time: '2026-03-01T12:00:00Z' };
    await change(await writeKeys('prod', 8, { a: 'needle', b: 'needle' }), {
      origin,
      verification,
      snapshot,
    });
    await change(await writeKeys('prod', 9, { b: 'a needle' }), {
      origin,
      verification,
      snapshot: undefined,
    });
    const { lines, notSearched, opened } = await search(['prod']);
    assert.equal(opened.length, 3);
    assert.deepEqual(lines, ['kv/a value 1-2 true', 'kv/b value 9-9 1-1 false']);
    assert.deepEqual(notSearched, []);
  });

  it('names copies without a file in the backup folder, and files that wait for import', async () => {
    const to = join(folder.path, 'copies');
    const copy = await writeBackupOfDay([to, 'prod'], 1, await keysContent({ old: 'needle' }));
    await writeKeys('prod', 2, {});
    const waiting = join(backupFolder, 'prod', 'cron.snap');
    await fs.copyFile(copy.path, waiting);
    const policy = { copies: [{ to }] } as PolicyConfig;
    const { notSearched } = await search([{ cluster: 'prod', policy }]);
    assert.deepEqual(
      notSearched.map((part) => [part.reason, ...notSearchedNames(part)]),
      [
        ['notImported', waiting],
        ['onlyCopies', copy.id],
      ],
    );
  });

  it('finds a password that JSON escapes', async () => {
    const text = 'a"b\\c';
    const TaskTemplate = { ContainerSpec: { Env: [`DB_PASSWORD=${text}`] } };
    const value = { Spec: { Name: 'db', TaskTemplate } };
    const bytes = await swarmArchive({ definitions: [{ kind: 'service', name: 'db', value }] });
    await writeBackupOfDay([backupFolder, 'swarm'], 1, { format: 'swarm', bytes });
    assert.deepEqual((await search(['swarm'], { text })).lines, []);
    assert.deepEqual((await search(['swarm'], { text, secrets: true })).lines, [
      'service/db value 1-1 true',
    ]);
  });
});
