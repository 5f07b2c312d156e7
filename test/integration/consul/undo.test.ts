import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { generateKey } from 'openpgp';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import type { BackupFile } from '../../../src/core/model/model';
import type { UndoResult } from '../../../src/core/operations/undo/undoResult';
import type { UndoPlan } from '../../../src/core/model/plan';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { expectStored } from '../../support/expectResult';
import { seedsOf } from '../../support/random/rounds';
import {
  emptyTally,
  type HistoryCluster,
  playHistory,
  type Turns,
} from '../../support/random/undoHistory';
import { snapOf } from '../../support/snapshots/archives';
import { kv, stateBin } from '../../support/snapshots/records';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { onTerminal } from '../cli/support/onTerminal';
import { outputSchemas } from '../cli/support/outputSchemas';
import { clusterAt, createTestFolders, type TestFolders } from '../operations/support';
import { context, MASTER_TOKEN, requestOk } from './support';

/** By path. */
const KEYS: Record<string, string> = {
  'kv/h/': 'h/',
  'kv/h/a': 'h/a',
  'kv/h/a//../b?c#d': 'h/a//../b?c#d',
  'kv/h/größe %2541%0A': 'h/größe %41\n',
  'kv//h': '/h',
};
/** Two of the values differ only in their flags. */
const KEY_VALUES = ['', '0 AP8=', '7 AP8=', '0 '];
const PATHS = [
  'config/service-defaults/h1',
  'config/service-defaults/h2',
  'config/service-resolver/h3',
  'intention/h1/h2',
  'intention/*/h2',
  'intention/h2/h1',
  ...Object.keys(KEYS),
] as const;

type Json = Record<string, unknown>;
const INTENTIONS = '/v1/connect/intentions';

describe('Consul: undo', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let proxy: Server;
  let folders: TestFolders;
  let cluster: ResolvedCluster;
  let operations: Operations;
  let cli: CliWorkspace;
  let prod: Json;
  /** Runs when Consul has carried out a transaction, before the response is sent. */
  let afterTransaction: (() => Promise<unknown>) | undefined;
  /** An undo reads three snapshots: the current state, and the two safety backups. */
  let secondWriter: Partial<Turns> & { snapshots: number } = { snapshots: 0 };

  const send = (method: string, path: string, body?: unknown) =>
    requestOk(consul, method, path, body);
  const transact = (...steps: Json[]) =>
    send(
      'PUT',
      '/v1/txn',
      steps.map((KV) => ({ KV })),
    );
  const set = (Key: string, value: string) => transact({ Verb: 'set', Key, Value: btoa(value) });
  const keysBelow = async (Key: string) =>
    (
      ((await transact({ Verb: 'get-tree', Key })) as { Results: { KV: Json }[] | null }).Results ??
      []
    ).map(({ KV }) => KV as { Key: string; Value: string | null; Flags: number });
  const valuesBelow = async (folder: string) =>
    Object.fromEntries((await keysBelow(folder)).map(({ Key, Value }) => [Key, atob(Value ?? '')]));
  const backUp = async () =>
    (await expectStored(operations.backup({ cluster }, context()))).manifest.id;
  const targetOf = ([from, to]: [string, string]) => {
    const backup = (id: string) => ({
      source: { kind: 'backup', backupFolder: cluster.backupFolder, id } as const,
    });
    return { cluster, from: backup(from), to: backup(to) };
  };

  async function findRecord(path: string): Promise<Json | undefined> {
    const [folder, first, second] = path.split('/');
    if (folder === 'intention') {
      const all = (await send('GET', INTENTIONS)) as Json[];
      return all.find((one) => one['SourceName'] === first && one['DestinationName'] === second);
    }
    const { status, body } = await consul.request('GET', `/v1/${path}`);
    return status === 404 ? undefined : (JSON.parse(body.toString()) as Json);
  }

  const history: HistoryCluster = {
    paths: PATHS,
    backUp,
    async write(path, value) {
      const [folder, first, second] = path.split('/');
      if (folder === 'kv') {
        const [flags, Value] = (KEY_VALUES[value] ?? '').split(' ');
        await transact({
          Verb: value ? 'set' : 'delete',
          Key: KEYS[path],
          Flags: Number(flags),
          Value,
        });
      } else if (folder === 'intention') {
        const id = (await findRecord(path))?.['ID'] as string | undefined;
        const ends = { SourceName: first, DestinationName: second };
        const body = { ...ends, Action: value === 1 ? 'allow' : 'deny', Meta: { v: `${value}` } };
        if (id === undefined) await send('POST', INTENTIONS, body);
        else await send(value ? 'PUT' : 'DELETE', `${INTENTIONS}/${id}`, value ? body : undefined);
      } else if (value === 0) await send('DELETE', `/v1/${path}`);
      else {
        const field = first === 'service-resolver' ? 'ConnectTimeout' : 'ExternalSNI';
        await send('PUT', '/v1/config', { Kind: first, Name: second, [field]: `${value}s` });
      }
    },
    async read() {
      const keys = [...(await keysBelow('h/')), ...(await keysBelow('/h'))];
      const valueOf = async (path: string) => {
        if (path in KEYS) {
          const key = keys.find(({ Key }) => Key === KEYS[path]);
          return KEY_VALUES.indexOf(key ? `${key.Flags} ${key.Value ?? ''}` : '');
        }
        const { ConnectTimeout, ExternalSNI, Meta } = (await findRecord(path)) ?? {};
        const text = ConnectTimeout ?? ExternalSNI ?? (Meta as Json | undefined)?.['v'] ?? '0';
        return parseInt(text as string);
      };
      const values = PATHS.map(async (path) => [path, await valueOf(path)] as const);
      return Object.fromEntries(await Promise.all(values));
    },
    plan: (backups, choices) =>
      operations.planUndo({ ...targetOf(backups), choices, safetyBackup: true }, context()),
    undo(backups, plan, turns) {
      secondWriter = { ...turns, snapshots: 0 };
      return operations.undo({ ...targetOf(backups), plan }, context()).finally(() => {
        secondWriter = { snapshots: 0 };
      });
    },
  };

  /** Forwards a request, and gives the second writer its turns. */
  async function forward(request: IncomingMessage) {
    const { method = 'GET', url = '' } = request;
    const snapshot = url.startsWith('/v1/snapshot') && ++secondWriter.snapshots;
    if (snapshot === 3) await secondWriter.afterWriting?.();
    const body = await buffer(request);
    const token = String(request.headers['x-consul-token']);
    const reply = await consul.request(method, url, { token, ...(body.length > 0 && { body }) });
    if (snapshot === 2) await secondWriter.beforeWriting?.();
    if (url.startsWith('/v1/txn')) await afterTransaction?.();
    return reply;
  }

  before(async () => {
    consul = await startConsul({
      acl: { masterToken: MASTER_TOKEN },
      config: { connect: { enabled: true } },
    });
    proxy = createServer((request, response) => {
      forward(request).then(
        ({ status, headers, body }) => response.writeHead(status, headers).end(body),
        (error: unknown) => response.writeHead(500).end(String(error)),
      );
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    folders = await createTestFolders();
    cluster = await clusterAt(
      folders,
      address,
      { token: { secret: 't' } },
      { token: MASTER_TOKEN },
    );
    const { activities, folder } = folders;
    const state = join(folder, 'state');
    operations = createOperations({ activities, state, by: 'test', env: {} });
    cli = new CliWorkspace(join(folder, 'cli'), { TOKEN: MASTER_TOKEN });
    prod = { system: 'consul', address, token: { env: 'TOKEN' } };
    await cli.configure({ prod: { ...prod, backupFolder: cluster.backupFolder } });
  });

  after(async () => {
    proxy.closeAllConnections();
    proxy.close();
    await consul.stop();
    await folders.remove();
  });

  it('matches a model in random histories with a second writer', async function () {
    const seeds = seedsOf(10);
    this.timeout(seeds.length * 30_000);
    const tally = emptyTally();
    for (const seed of seeds) await playHistory(history, seed, tally);
    if (process.env['CLUSTER_BACKUP_TEST_ROUNDS'] !== undefined) console.log(tally);
    if (seeds.length >= 10) assert.ok(tally.written > 0 && tally.lateConflicts > 0);
  });

  it('overwrites no object of any kind that is changed just before the write', async () => {
    // By position: the values before the change, after it, and from the second writer.
    const values = [
      [1, 2, 3],
      [0, 2, 3],
      [1, 0, 3],
    ];
    const writeAll = async (step: number) => {
      const state = await history.read();
      for (const [at, path] of PATHS.entries()) {
        const value = values[at % values.length]?.[step] ?? 0;
        if (state[path] !== value) await history.write(path, value);
      }
    };
    await writeAll(0);
    const from = await backUp();
    await writeAll(1);
    const backups: [string, string] = [from, await backUp()];
    const { outcomes } = await history.undo(backups, await history.plan(backups, {}), {
      beforeWriting: () => writeAll(2),
      afterWriting: () => Promise.resolve(),
    });
    assert.deepEqual(
      outcomes.map(({ result }) => result),
      PATHS.map(() => 'conflict'),
    );
    assert.deepEqual(new Set(Object.values(await history.read())), new Set([3]));
  });

  /** Backs up around a change, and undoes it. */
  async function undoChange(
    change: () => Promise<unknown>,
    only: string[],
    later?: () => Promise<unknown>,
  ) {
    const from = await backUp();
    await change();
    const backups: [string, string] = [from, await backUp()];
    await later?.();
    const plan = await history.plan(backups, { only });
    return { plan, ...(await operations.undo({ ...targetOf(backups), plan }, context())) };
  }

  it('writes and deletes configuration entries in an order that Consul accepts', async () => {
    const entry = (Kind: string, Name: string, fields: Json) =>
      send('PUT', '/v1/config', { Kind: `service-${Kind}`, Name, ...fields });
    const routeTo = (Name: string, ServiceSubset: string) =>
      entry('router', Name, { Routes: [{ Destination: { ServiceSubset } }] });
    const create = async (Name: string) => {
      await entry('defaults', Name, { Protocol: 'http' });
      await entry('resolver', Name, { Subsets: { v1: {} } });
      await entry('splitter', Name, { Splits: [{ Weight: 100 }] });
      await routeTo(Name, 'v1');
    };
    const kinds = ['router', 'splitter', 'resolver', 'defaults'];
    const read = async () =>
      JSON.stringify(
        await Promise.all(kinds.map((kind) => send('GET', `/v1/config/service-${kind}`))),
        (name, value: unknown) => (name.endsWith('Index') ? undefined : value),
      );
    await create('deleted');
    await create('changed');
    const before = await read();
    const { plan, error } = await undoChange(async () => {
      for (const kind of kinds) await send('DELETE', `/v1/config/service-${kind}/deleted`);
      await create('added');
      // To revert this, the router must be written before the resolver.
      await entry('resolver', 'changed', { Subsets: { v1: {}, v2: {} } });
      await routeTo('changed', 'v2');
    }, ['config/']);
    assert.equal(error, undefined);
    assert.equal(await read(), before);
    assert.ok(plan.items.some(({ code }) => code === 'consul.entriesReadAgain'));

    const blocked = await undoChange(
      async () => {
        await entry('defaults', 'needed', { Protocol: 'http' });
        await set('rest', 'added');
      },
      ['config/', 'kv/'],
      () => routeTo('needed', ''),
    );
    assert.deepEqual(
      blocked.outcomes.map(({ result }) => result),
      ['failed', 'done'],
    );
    assert.match(blocked.error?.message ?? '', /service-defaults\/needed .*protocol/);
    assert.deepEqual(blocked.revert?.only, ['kv/rest']);
  });

  it('restores thousands of keys, large values and flags, and keeps locked keys', async () => {
    for (let start = 0; start < 2000; start += 50) {
      const keys = Array.from({ length: 50 }, (_, at) => `big/${start + at}`);
      await transact(...keys.map((Key) => ({ Verb: 'set', Key, Value: btoa(Key) })));
    }
    await send('PUT', '/v1/kv/big/large?flags=18446744073709551615', Buffer.alloc(500_000, 'x'));
    const before = await valuesBelow('big/');
    const { plan, error, revert } = await undoChange(async () => {
      await send('DELETE', '/v1/kv/big/?recurse');
      const { ID } = (await send('PUT', '/v1/session/create', { Checks: [] })) as { ID: string };
      await send('PUT', `/v1/kv/big/leader?acquire=${ID}`, Buffer.from('me'));
    }, ['kv/big/']);
    assert.equal(error, undefined);
    assert.deepEqual(await valuesBelow('big/'), { ...before, 'big/leader': 'me' });
    const { body } = await consul.request('GET', '/v1/kv/big/large');
    assert.match(body.toString(), /"Flags":\s*18446744073709551615/);
    assert.match(plan.changes.find(({ path }) => path === 'kv/big/leader')?.reason ?? '', /locked/);
    assert.deepEqual([revert?.only, revert?.except], [['kv/big/'], []]);
    await send('DELETE', '/v1/kv/big/?recurse');
  });

  /** Runs the command that an undo has printed, on a terminal and in another folder. */
  async function runPrinted(at: CliWorkspace, output: string, env?: Record<string, string>) {
    const [command] = /cluster-backup undo .*/.exec(stripVTControlCharacters(output)) ?? [];
    assert.ok(command, output);
    const { code, text } = await onTerminal(at, `cd bin; ${command}`, [[/confirm: /, 'prod']], env);
    assert.equal(code, 0, text);
    return text;
  }

  it('prints commands that work for a deleted key and for a conflict', async () => {
    const runNext = async ({ err }: { err: string }, answers: [RegExp, string][] = []) => {
      const [command] = /(?<=^ {2})cluster-backup .*/m.exec(err) ?? [];
      assert.ok(command, err);
      const { code, text } = await onTerminal(cli, command, answers);
      assert.equal(code, 0, text);
    };
    const path = "kv/gone/it's $HOME";
    await set(path.slice(3), 'one');
    const from = await backUp();
    await send('DELETE', '/v1/kv/gone/?recurse');
    const to = await backUp();
    assert.match(
      (await cli.run(['history', 'prod', `${path}x`])).err,
      /Did you mean "kv\/gone\/it/,
    );
    assert.ok((await cli.run(['cat', 'prod', path])).err.includes(`cat ${from} `));
    await runNext(await cli.run(['restore', 'prod', '--only', 'kv/gone', '--yes']));
    assert.deepEqual(await valuesBelow('gone/'), { [path.slice(3)]: 'one' });
    for (const args of [
      ['history', 'prod', path],
      ['find', '--all', 'gone/it'],
      ['restore', to.slice(-6).toLowerCase(), '--only', path],
    ]) {
      await send('DELETE', '/v1/kv/gone/?recurse');
      const isRestore = args[0] === 'restore';
      const result = await cli.run(isRestore ? [...args, '--yes'] : args);
      await runNext(result, isRestore ? [] : [[/confirm: /, 'prod']]);
      assert.deepEqual(await valuesBelow('gone/'), { [path.slice(3)]: 'one' }, args[0]);
    }
    for (const id of [from, to]) {
      const { err } = await cli.run(['restore', id, '--only', path.slice(3), '--dry-run']);
      assert.ok(err.includes(`Did you mean "${path}"?`), err);
    }
    const undo = ['undo', from, to, '--only', `${path}/`];
    await set(path.slice(3), 'two');
    await runNext(await cli.run([...undo, '--yes']));
    assert.deepEqual(await valuesBelow('gone/'), { [path.slice(3)]: 'one' });
    await set(path.slice(3), 'three');
    await runNext({ err: `  cluster-backup undo ${from} ${to} --only kv/gone` }, [
      [/Replace what differs.*: /, 'y'],
      [/confirm: /, 'prod'],
    ]);
    assert.deepEqual(await valuesBelow('gone/'), { [path.slice(3)]: 'one' });
    await set(path.slice(3), 'four');
    assert.equal((await cli.run([...undo, '--conflict', `${path}=replace`, '--yes'])).code, 0);
    assert.equal((await cli.run(['diff', from, to, '--only', `${path}/`])).code, 1);
    await send('DELETE', '/v1/kv/gone/?recurse');
  });

  it('shows conflicts on the command line, and prints the command that undoes the undo', async () => {
    const setAll = async (value: string, ...keys: string[]) => {
      for (const key of keys) await set(`app/${key}`, value);
    };
    await setAll('value-one', "it's $HOME", 'limit', 'password', 'overtaken');
    const from = await backUp();
    await setAll('value-two', "it's $HOME", 'limit', 'password', 'overtaken', 'added');
    const to = await backUp();
    await setAll('value-three', 'limit');
    await setAll('hunter2', 'password');
    const args = ['undo', from, to, '--only', 'kv/app/'];

    const dry = await cli.run([...args, '--dry-run']);
    assert.equal(dry.code, 0, dry.err);
    assert.match(
      dry.out,
      /CONFLICT: kv\/app\/limit\n[^]*value-one\n.*\n.*value-two\n.*\n.*value-three/,
    );
    const json = (await cli.json([...args, '--dry-run'])) as { plan: UndoPlan };
    assert.equal(json.plan.changes.at(-1)?.conflict?.now?.masked, true);
    assert.doesNotMatch(dry.out + JSON.stringify(json), /hunter2/);
    assert.equal((await cli.run(args)).code, 2);
    assert.match(
      (await cli.run([...args, '--except', 'kv/apq', '--yes'])).err,
      /Did you mean "kv\/app\/"/,
    );
    const damaged = join(cli.folder, 'damaged.snap');
    const { backup } = (await cli.json(['show', from])) as { backup: { path: string } };
    await writeFile(damaged, (await readFile(backup.path)).subarray(0, -100));
    assert.equal((await cli.run(['undo', damaged, to, '--to', 'prod', '--yes'])).code, 3);

    secondWriter = {
      // The plan reads one more snapshot.
      snapshots: -1,
      beforeWriting: () => setAll('theirs', 'new'),
      afterWriting: () => setAll('theirs', 'overtaken'),
    };
    const overwrite = ['--conflict', 'kv/app/limit/=replace', '--config', 'clusters.jsonc'];
    const done = await cli.run([...args, ...overwrite, '--yes']);
    assert.equal(done.code, 4, done.err);
    const kept = { 'app/password': 'hunter2', 'app/new': 'theirs', 'app/overtaken': 'theirs' };
    assert.deepEqual(await valuesBelow('app/'), {
      ...kept,
      "app/it's $HOME": 'value-one',
      'app/limit': 'value-one',
    });

    await runPrinted(cli, done.out, { CLUSTER_BACKUP_CONFIG: '' });
    assert.deepEqual(await valuesBelow('app/'), {
      ...kept,
      "app/it's $HOME": 'value-two',
      'app/limit': 'value-three',
      'app/added': 'value-two',
    });
  });

  it('names a missing permission for intentions, and undoes the changes up to now', async () => {
    const Rules = 'acl = "write" key_prefix "" { policy = "write" }';
    await send('PUT', '/v1/acl/policy', { Name: 'keys', Rules });
    const token = (await send('PUT', '/v1/acl/token', { Policies: [{ Name: 'keys' }] })) as Json;
    const from = await backUp();
    await history.write('intention/web/db', 1);
    const args = ['undo', from, 'now', '--only', 'intention/', '--yes'];
    const narrow = new CliWorkspace(cli.folder, { TOKEN: String(token['SecretID']) });
    const denied = await narrow.run(args);
    assert.equal(denied.code, 3, denied.out);
    assert.match(denied.err, /token may not write the intentions of the service "db"/);
    assert.match((await cli.run(['undo', from, '--yes'])).err, /"now"/);
    const done = await cli.run(args);
    assert.equal(done.code, 0, done.err);
    assert.match(done.out, /Undo this undo: cluster-backup undo/);
    assert.equal(await findRecord('intention/web/db'), undefined);
  });

  it('warns of a backup of another cluster', async () => {
    const file = join(cli.folder, 'other.snap');
    await writeFile(file, await snapOf(stateBin([kv('other', 'value')])));
    const { out } = await cli.run(['undo', file, await backUp(), '--to', 'prod', '--dry-run']);
    assert.match(out, /backup is from another cluster/);
    assert.match(out, /not known which backup is the earlier one/);
  });

  it('reports exactly what it has written before Ctrl+C, and prints the command that undoes it', async () => {
    const keys = Array.from({ length: 100 }, (_, at) => `stop/${at}`);
    const from = await backUp();
    for (const half of [keys.slice(0, 50), keys.slice(50)])
      await transact(...half.map((Key) => ({ Verb: 'set', Key, Value: btoa(Key) })));
    const before = await valuesBelow('stop/');
    const args = ['undo', from, await backUp(), '--only', 'kv/stop/', '--yes'];
    const { child, result } = cli.start(args);
    afterTransaction = () => {
      afterTransaction = undefined;
      child.kill('SIGINT');
      return sleep(200);
    };
    const { code, out, err } = await result;
    assert.equal(code, 130, err);
    const left = await valuesBelow('stop/');
    const deleted = keys.filter((key) => !(key in left)).sort();
    const reported = [...out.matchAll(/done: kv\/(.*)/g)].map(([, key]) => key);
    assert.deepEqual(reported, deleted, out + err);
    assert.match(err, /cancelled after 32 of 100 changes/);
    const { activities } = outputSchemas.activities.parse(await cli.json(['manage', 'activities']));
    assert.equal(activities[0]?.state, 'cancelled');

    await runPrinted(cli, out);
    assert.deepEqual(await valuesBelow('stop/'), before);
  });

  it('goes back after a restore, whose encrypted record names no key', async () => {
    const at = new CliWorkspace(join(folders.folder, 'going-back'), cli.env);
    await at.configure({ prod: { ...prod, encryption: { passphrase: { env: 'TOKEN' } } } });
    await set('private/url', 'db.old');
    await at.json(['backup', 'prod']);
    await send('DELETE', '/v1/kv/private/url');
    const restored = await at.json(['restore', 'prod', '--only', 'kv/private/', '--yes']);
    const { safetyBackup } = restored as { safetyBackup: string };
    await set('private/later', 'kept');

    const files = await readdir(at.folder, { recursive: true });
    const record = files.filter((file) => /\.restore-|\.restores$/.test(file));
    assert.equal(record.length, 2, files.join());
    for (const file of record)
      assert.doesNotMatch(await readFile(join(at.folder, file), 'latin1'), /private/);
    await at.json(['restore', safetyBackup, '--go-back', '--yes']);
    assert.deepEqual(await valuesBelow('private/'), { 'private/later': 'kept' });
  });

  for (const restore of ['created keys', 'replaced keys', 'replaced everything'] as const) {
    it(`names the keys that were written after a restore that ${restore}, before it goes back`, async () => {
      const at = new CliWorkspace(join(folders.folder, `written-later ${restore}`), cli.env);
      await at.configure({ prod });
      const keys = ['later/a', 'later/b'];
      for (const key of keys) await set(key, 'old');
      const { backup } = outputSchemas.create.parse(await at.json(['backup', 'prod']));
      if (restore === 'created keys') await send('DELETE', '/v1/kv/later/?recurse');
      else for (const key of keys) await set(key, 'new');
      const only = restore === 'replaced everything' ? [] : ['--only', 'kv/later/'];
      const restored = await at.json(['restore', 'prod', ...only, '--yes']);
      const { safetyBackup } = restored as { safetyBackup: string };
      /** Undefined if the plan has no such warning. */
      const namedKeys = async () => {
        const shown = await at.json(['restore', safetyBackup, '--go-back', '--dry-run']);
        const { items } = (shown as { plan: Pick<UndoPlan, 'items'> }).plan;
        const line = items.find(({ code }) => code === 'core.undoNewer');
        return line && (line.detail?.match(/kv\/later\/\w/g) ?? []);
      };
      assert.equal(await namedKeys(), undefined);
      await set('later/a', 'written later');
      assert.deepEqual(await namedKeys(), ['kv/later/a']);

      // Without the restored backup, it is not known which keys are newer.
      const files = await readdir(at.folder, { recursive: true });
      const ofBackup = files.filter((file) => file.includes(backup.manifest.file));
      assert.notEqual(ofBackup.length, 0);
      for (const file of ofBackup) await rm(join(at.folder, file));
      assert.deepEqual(await namedKeys(), []);
    });
  }

  it('encrypts its safety backups on a machine without encryption, as a restore does', async () => {
    const at = new CliWorkspace(join(folders.folder, 'new-machine'), cli.env);
    await at.configure({ prod: { ...prod, encryption: { passphrase: { env: 'TOKEN' } } } });
    await set('moved/url', 'db.old');
    const { id } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest;
    await set('moved/url', 'db.new');
    await at.configure({ prod });
    const given = ['--yes', '--passphrase-env', 'TOKEN'];

    const dryRun = ['undo', id, 'now', '--dry-run', '--passphrase-env', 'TOKEN'];
    assert.match(JSON.stringify(await at.json(dryRun)), /"code":"core\.safetyEncrypted"/);
    const undone = (await at.json([
      'undo',
      id,
      'now',
      '--only',
      'kv/moved/',
      ...given,
    ])) as UndoResult;
    assert.ok(undone.revert);
    await at.json(['restore', undone.safetyBackup ?? '', ...given]);
    await at.json(['backup', 'prod']);

    const { backups } = outputSchemas.list.parse(await at.json(['list']));
    assert.deepEqual(
      backups.map(({ manifest }) => `${manifest.origin.kind} ${manifest.encryption.kind}`),
      ['manual none', ...Array<string>(3).fill('safety passphrase'), 'manual passphrase'],
    );
  });

  it('works by time and with a private key, and copies its two labelled safety backups', async () => {
    const at = new CliWorkspace(join(folders.folder, 'keys'), cli.env);
    const backUpValue = async (value: string) => {
      await set('locked/url', value);
      const { manifest } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
      // A time selects a backup to the second.
      await sleep(Math.max(0, 1000 - (Date.now() - Date.parse(manifest.created))));
      return ['--at', manifest.created];
    };
    // The oldest backup is from a time when the cluster had a passphrase.
    await at.configure({ prod: { ...prod, encryption: { passphrase: { env: 'TOKEN' } } } });
    await backUpValue('db.oldest');
    const { publicKey, privateKey } = await generateKey({ userIDs: [{ name: 'Operator' }] });
    await writeFile(join(at.folder, 'public.asc'), publicKey);
    await writeFile(join(at.folder, 'private.asc'), privateKey);
    const copies = join(at.folder, 'copies');
    await mkdir(copies);
    await at.configure({
      prod: { ...prod, encryption: { publicKeys: ['./public.asc'] }, copies: [copies] },
    });
    const early = await backUpValue('db.old');
    const late = await backUpValue('db.new');
    const undo = ['undo', 'prod', ...early, ...late, '--only', 'kv/locked/', '--yes'];
    const find = ['find', '--all', 'db.old'];
    const history = ['history', 'prod', 'kv/locked/url'];
    const key = ['--private-key', 'private.asc'];

    for (const args of [find, history, ['diff', 'prod', ...early, ...late]]) {
      const { code, err } = await at.run(args);
      assert.notEqual(code, 0);
      assert.match(err, /no index without that key.*--private-key/s, err);
    }
    assert.match((await at.run(undo)).err, /no private key was given.*--private-key/s);
    const found = await at.run([...find, ...key]);
    assert.match(found.out, /kv\/locked\/url {2}\(in its value; not in the newest/, found.err);
    assert.match(found.err, /1 locked backup.*passphrase/);
    const older = await at.run([...find, '--passphrase-env', 'TOKEN']);
    assert.match(older.out, /kv\/locked\/url/, older.err);
    assert.match((await at.run(find)).err, /1 locked backup.*no passphrase was given/);
    assert.match((await at.run([...history, ...key])).out, /first seen.*\n.*changed/);
    const same = await at.run(['undo', 'prod', ...late, ...late, '--yes', ...key]);
    assert.equal(same.code, 2, same.out);
    assert.match(same.err, /same backup/);

    const { revert, usedBackups } = (await at.json([...undo, ...key])) as UndoResult & {
      revert: { command: string };
      usedBackups: { created: string }[];
    };
    assert.deepEqual(
      usedBackups.map(({ created }) => created),
      [early[1], late[1]],
    );
    assert.deepEqual(await valuesBelow('locked/'), { 'locked/url': 'db.old' });
    const copied = await readdir(join(copies, 'prod'));
    for (const [id, label] of [
      [revert.from, 'before-undo'],
      [revert.to, 'after-undo'],
    ] as const) {
      const { manifest } = ((await at.json(['show', id])) as { backup: BackupFile }).backup;
      assert.equal(manifest.label, label);
      assert.ok(copied.includes(manifest.file), label);
    }
    await runPrinted(at, revert.command);
    assert.deepEqual(await valuesBelow('locked/'), { 'locked/url': 'db.new' });
  });
});
