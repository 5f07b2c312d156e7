import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { UndoResult } from '../../../src/core/operations/undo/undoResult';
import type { UndoPlan } from '../../../src/core/model/plan';
import type { RunningEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { repeatText, seedsOf } from '../../support/random/rounds';
import { SeededRandom } from '../../support/random/seededRandom';
import { engineRequest } from '../../support/swarm/engineApi';
import { untilRunning } from '../../support/swarm/services';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import {
  type EngineProxy,
  type SimpleState,
  SimpleSwarm,
  startEngineProxy,
} from './support/simpleSwarm';
import { changeRandomly, modelUndo } from './support/undoModel';
import { sharedSwarm } from './support/sharedSwarm';
import { wipeEngine } from './support/swarmFixture';

type UndoDocument = Partial<UndoResult> & { plan: UndoPlan; revert?: { command: string } };

const EMPTY: SimpleState = { configs: {}, services: {} };

describe('Docker Swarm: undo', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let engine: RunningEngine;
  let proxy: EngineProxy;
  let swarm: SimpleSwarm;
  let at: CliWorkspace;

  before(async () => {
    folder = await temporaryFolder('swarm-undo');
    engine = await sharedSwarm('node1');
    swarm = new SimpleSwarm(engine.socket);
    const socket = join(folder.path, 'proxy.sock');
    proxy = await startEngineProxy(socket, engine.socket);
    at = new CliWorkspace(folder.path);
    await at.configure({ prod: { system: 'swarm', host: `unix://${socket}` } });
  });
  afterEach(async () => {
    proxy.before = undefined;
    await swarm.write(EMPTY);
  });
  after(async () => {
    proxy.close();
    await wipeEngine(engine);
    await folder.remove();
  });

  async function backUp(state?: SimpleState, ...options: string[]): Promise<string> {
    if (state !== undefined) await swarm.write(state);
    const created = await at.json(['backup', 'prod', '--no-part', 'volumes', ...options]);
    return outputSchemas.create.parse(created).backup.manifest.id;
  }

  async function undo(...args: string[]) {
    const { code, out, err } = await at.run(['undo', ...args, '--yes', '--json']);
    const document = JSON.parse(out) as Partial<UndoDocument>;
    const { plan, outcomes = [] } = document;
    assert.ok(plan, `${out}${err}`);
    const results = Object.fromEntries(outcomes.map(({ path, result }) => [path, result]));
    const having = (wanted: string) =>
      plan.changes.flatMap(({ path, action }) => (action === wanted ? path : []));
    const change = (path: string) => plan.changes.find((one) => one.path === path);
    return { ...document, code, plan, outcomes, results, having, change };
  }

  /** Runs a command that an undo has printed. */
  const undoAgain = (command = '') => undo(...command.split(' ').slice(2));

  async function fileOfTask(service: string, file: string, wanted: string): Promise<void> {
    const hasIt = async () => {
      const [id = ''] = (await engine.docker('ps', '-qf', `name=${service}.`)).split('\n');
      const text = await engine.docker('exec', id, 'cat', file).catch(() => undefined);
      return text === wanted || undefined;
    };
    await waitFor(`"${wanted}" in ${file}`, hasIt, { timeoutMs: 60_000, everyMs: 100 });
  }

  it('reverts a change, keeps the later ones, and can be undone', async () => {
    const web = { value: '1', configs: { site: 'site' }, replicas: 1 };
    const from = await backUp({
      configs: {
        site: { data: 'listen 80' },
        motd: { data: 'hello', label: 'x' },
        lost: { data: 'lost' },
        tagged: { data: 'same', label: 'x' },
      },
      services: {
        web: { ...web, replicas: 0 },
        api: { value: '1', configs: { tagged: 'tagged' } },
        old: { value: '1', configs: { lost: 'lost' } },
        both: { value: '1' },
      },
    });
    const after: SimpleState = {
      configs: {
        site: { data: 'listen 81' },
        motd: { data: 'bye' },
        tagged: { data: 'same', label: 'y' },
        extra: { data: 'extra' },
        shared: { data: 'shared' },
      },
      services: {
        web: { ...web, replicas: 0 },
        api: { value: '2', configs: { tagged: 'tagged', extra: 'extra' } },
        fresh: { value: '1' },
        both: { value: '2' },
      },
    };
    const to = await backUp(after);
    const later = { both: { value: '3' }, late: { value: '1', configs: { shared: 'shared' } } };
    const now = { ...after, services: { ...after.services, ...later, web } };
    await swarm.write(now);

    const plan = await at.run(['undo', from, to, '--dry-run', '--verbose']);
    const text = plan.out.replace(/\s+/g, ' ');
    const [, site = ''] = /config\/site \(as (site-[0-9a-f]{8})/.exec(text) ?? [];
    assert.ok(text.includes(`The service web restarts and uses ${site}.`), plan.out);
    assert.match(text, /Stops service\/fresh Restarts service\/web /);
    assert.match(text, /config\/shared.*it is used by the service late/);
    assert.match(text, /service\/both.*VALUE=1.*VALUE=2.*VALUE=3/);
    assert.match(text, /read again just before it is deleted/);
    assert.deepEqual(await swarm.read(), now);

    const calls: string[] = [];
    proxy.before = (call) => Promise.resolve(void calls.push(call));
    const done = await undo(from, to);
    assert.equal(done.code, 4);
    assert.deepEqual(await swarm.read(), {
      configs: {
        site: { data: 'listen 81' },
        [site]: { data: 'listen 80' },
        motd: { data: 'hello', label: 'x' },
        lost: { data: 'lost' },
        tagged: { data: 'same', label: 'x' },
        shared: { data: 'shared' },
      },
      services: {
        web: { ...web, configs: { site } },
        api: { value: '1', configs: { tagged: 'tagged' } },
        old: { value: '1', configs: { lost: 'lost' } },
        ...later,
      },
    });
    const { message = '' } = done.outcomes.find(({ path }) => path === 'config/site') ?? {};
    assert.ok(message.includes(`The service web restarts and uses ${site}.`), message);
    assert.match(text, /Stops service\/fresh Restarts service\/web /);
    const touchesTasks = (call: string) => call.startsWith('POST /containers');
    assert.deepEqual(calls.filter(touchesTasks), [], 'the safety backups pause and read nothing');
    await fileOfTask('web', '/site', 'listen 80');

    assert.equal((await undoAgain(done.revert?.command)).code, 0);
    assert.deepEqual(await swarm.read(), now);

    await undo(from, to, '--only', 'service/both', '--conflict', 'replace', '--no-safety-backup');
    assert.deepEqual(await swarm.read(), {
      ...now,
      services: { ...now.services, both: { value: '1' } },
    });
  });

  it('keeps what a second writer changes at the last moment, and ignores a rolling update', async () => {
    const state = (value: string): SimpleState['services'] => ({
      raced: { value },
      rolling: { value, replicas: 1 },
    });
    const from = await backUp({ configs: {}, services: { ...state('1'), taken: { value: '1' } } });
    await untilRunning(engine, 'rolling', 1);
    const added = { value: '2' };
    const to = await backUp({
      configs: { wanted: { data: 'a' } },
      services: { ...state('2'), added },
    });
    const idOf = async (name: string) => (await swarm.service(name))?.ID ?? '';
    const mine = { value: 'mine' };
    const user = { ...mine, configs: { wanted: 'wanted' } };
    const roll = async () => {
      await swarm.restart('rolling');
      const isRolling = async () => (await swarm.service('rolling'))?.UpdateStatus?.State;
      await waitFor('the rolling update', isRolling, { timeoutMs: 60_000, everyMs: 20 });
    };
    const actions = new Map([
      // The first list is that of the plan.
      ['GET /services', [() => Promise.resolve(), roll]],
      [`POST /services/${await idOf('rolling')}/update`, [roll]],
      [`POST /services/${await idOf('raced')}/update`, [() => swarm.writeService('raced', mine)]],
      [`GET /services/${await idOf('added')}`, [() => swarm.writeService('added', mine)]],
      ['POST /services/create', [() => swarm.writeService('taken', user)]],
    ]);
    proxy.before = async (call) => {
      await actions.get(call)?.shift()?.();
      return undefined;
    };

    const { code, results, revert } = await undo(from, to);
    assert.deepEqual([...actions.values()].flat(), []);
    assert.deepEqual(results, {
      'config/wanted': 'conflict',
      'service/added': 'conflict',
      'service/raced': 'conflict',
      'service/rolling': 'done',
      'service/taken': 'conflict',
    });
    assert.equal(code, 4);
    const kept = { raced: mine, added: mine, taken: user };
    assert.deepEqual((await swarm.read()).services, { ...state('1'), ...kept });
    assert.equal((await undoAgain(revert?.command)).code, 0);
    assert.deepEqual((await swarm.read()).services, { ...state('2'), ...kept });
  });

  it('loses no config if it fails or is killed while the config is replaced', async () => {
    const state = (data: string) => ({ configs: { motd: { data, label: 'x' } }, services: {} });
    const from = await backUp(state('hello'));
    const to = await backUp(state('bye'));
    const args = ['undo', from, to, '--yes', '--no-safety-backup'];
    const interruptOnce = (act?: () => void) => {
      proxy.before = async (call) => {
        if (call !== 'POST /configs/create' || 'motd' in (await swarm.read()).configs) return;
        proxy.before = undefined;
        act?.();
        return 'drop';
      };
    };
    interruptOnce();
    assert.match((await at.run(args)).err, /not complete.*config\/motd/s);
    assert.deepEqual(await swarm.read(), state('bye'));

    const { child, result } = at.start(args);
    interruptOnce(() => child.kill('SIGKILL'));
    assert.equal((await result).code, null);
    assert.deepEqual(Object.values((await swarm.read()).configs), [{ data: 'bye', label: 'x' }]);
    const plan = await at.run(['undo', from, to, '--dry-run']);
    assert.match(plan.out, /undo was interrupted .*replaced .*config motd/);

    await backUp();
    assert.deepEqual(await swarm.read(), state('bye'));
    assert.equal((await at.run(args)).code, 0);
    assert.deepEqual(await swarm.read(), state('hello'));
  });

  it('restores swapped ports of two services, or keeps their current ports on a conflict', async () => {
    const state = (a: number, b: number): SimpleState => ({
      configs: {},
      services: { a: { value: '1', port: a }, b: { value: '1', port: b } },
    });
    const from = await backUp(state(8081, 8082));
    await swarm.write(EMPTY);
    const to = await backUp(state(8082, 8081));

    const { code, outcomes, change, revert } = await undo(from, to);
    assert.equal(code, 0, JSON.stringify(outcomes));
    assert.deepEqual(await swarm.read(), state(8081, 8082));
    assert.match(change('service/a')?.reason ?? '', /first gives up port 8082\/tcp.*service b/);
    assert.equal((await undoAgain(revert?.command)).code, 0);
    assert.deepEqual(await swarm.read(), state(8082, 8081));

    const theirs = { value: 'theirs', port: 8081 };
    const updateOfB = `POST /services/${(await swarm.service('b'))?.ID ?? ''}/update`;
    proxy.before = async (call) => {
      if (call === updateOfB) await swarm.writeService('b', theirs);
      return undefined;
    };
    const raced = await undo(from, to, '--no-safety-backup');
    assert.deepEqual(raced.results, { 'service/a': 'failed', 'service/b': 'conflict' });
    assert.deepEqual((await swarm.read()).services, { ...state(8082, 8081).services, b: theirs });
  });

  it('reports a config that only some services use after Ctrl+C, and can undo that', async () => {
    const user = { value: '1', configs: { site: 'site' } };
    const state = (data: string) => ({
      configs: { site: { data } },
      services: { a: user, b: user },
    });
    const from = await backUp(state('old'));
    const to = await backUp(state('new'));
    const { child, result } = at.start(['undo', from, to, '--yes', '--json']);
    proxy.before = async (call) => {
      if (!/^POST \/services\/.*\/update/.test(call)) return;
      proxy.before = undefined;
      child.kill('SIGINT');
      return sleep(200, undefined);
    };
    const { code, out, err } = await result;
    assert.equal(code, 130, err);
    const { outcomes: [outcome] = [], revert } = JSON.parse(out || '{}') as UndoDocument;
    const { services } = await swarm.read();
    const moved = ['a', 'b'].filter((name) => services[name]?.configs?.['site'] !== 'site');
    assert.equal(moved.length, 1);
    assert.match(
      outcome?.message ?? err,
      new RegExp(`service ${moved.join()} restarts.*cancelled`),
    );
    assert.equal((await undoAgain(revert?.command)).code, 0);
    assert.deepEqual(await swarm.read(), state('new'));
  });

  it('undoes what a partial backup covers, and reports a missing network', async () => {
    const [node = ''] = (await engine.docker('node', 'ls', '-q')).split('\n');
    const create = ['service', 'create', '-d', '--no-resolve-image', '--replicas=0', '-e=VALUE=1'];
    const service = (name: string, option: string) =>
      engine.docker(...create, `--name=${name}`, option, 'shell:1');
    const network = (name: string) => engine.docker('network', 'create', '-d', 'overlay', name);
    await Promise.all([network('back'), network('front')]);
    await Promise.all([
      service('db', '--network=back'),
      service('web', '--network=front'),
      service('placed', `--constraint=node.id==${node}`),
    ]);
    const only = ['db', 'web', 'placed'].flatMap((name) => ['--only', `service/${name}`]);
    const from = await backUp(undefined, ...only);
    await engine.docker('service', 'rm', 'db', 'web');
    // A network is in use until the manager has shut down its tasks.
    for (const name of ['back', 'front'])
      await waitFor(`no network ${name}`, () => engine.docker('network', 'rm', name), {
        timeoutMs: 120_000,
      });
    const front = await network('front');
    await swarm.writeService('other', { value: '1' });

    const { results, change } = await undo(from, await backUp(), '--no-safety-backup');
    assert.deepEqual(results, { 'service/web': 'done' });
    assert.match(await engine.docker('service', 'inspect', 'web'), new RegExp(front.trim()));
    assert.match(
      change('service/db')?.reason ?? '',
      /needs the network back.*--only network\/back/,
    );
    assert.equal(change('service/other')?.code, 'notCovered');
    assert.equal(change('service/placed')?.action, 'leave');
  });

  it('undoes up to now, names a replaced secret, and backs up the unnamed volume that it deletes', async () => {
    const createSecret = (value: string) =>
      engineRequest(engine.socket, 'POST', '/secrets/create', { Name: 'db', Data: btoa(value) });
    await createSecret('old');
    const from = await backUp();
    await engine.docker('secret', 'rm', 'db');
    await createSecret('wrong');
    const options = [
      '--name=shop',
      '-e=VALUE=1',
      '--mount=type=volume,dst=/data',
      '--stop-signal=TERM',
    ];
    const script = `trap 'printf ,last >> /data/orders; exit' TERM; sleep 999 & wait`;
    await engine.docker(
      'service',
      'create',
      '-d',
      '--no-resolve-image',
      ...options,
      'shell:1',
      'sh',
      '-c',
      script,
    );
    await untilRunning(engine, 'shop', 1);
    const task = (await engine.docker('ps', '-qf', 'name=shop.')).trim();
    await engine.docker('exec', task, 'sh', '-c', 'printf order-4711 > /data/orders');

    const { plan, results, change, dataBackup = '', revert } = await undo(from, 'now');
    await engine.docker('secret', 'rm', 'db');
    assert.deepEqual(results, { 'service/shop': 'done' });
    assert.match(change('secret/db')?.reason ?? '', /deleted and created again/);
    const warning = plan.items.find(({ code }) => code === 'swarm.unnamedDeleted');
    assert.match(warning?.detail ?? '', /shop at \/data/);
    assert.deepEqual(revert?.only, ['service/shop']);
    const restored = await at.run(['restore', dataBackup, '--to', 'prod', '--yes']);
    assert.equal(restored.code, 0, restored.out + restored.err);
    await fileOfTask('shop', '/data/orders', 'order-4711,last');
  });

  it("writes a service despite a restore's blocker only if that is accepted", async () => {
    const options = [
      '--name=ssd',
      '-e=VALUE=1',
      '--replicas=0',
      '--constraint=node.labels.disk==ssd',
    ];
    await engine.docker('service', 'create', '-d', '--no-resolve-image', ...options, 'shell:1');
    const args = [await backUp(), 'now', '--only', 'service/ssd', '--no-safety-backup'];
    await engine.docker('service', 'rm', 'ssd');
    const blocked = await at.run(['undo', ...args, '--yes']);
    assert.equal(blocked.code, 3);
    assert.match(blocked.out, /--accept nodeLabelGone/);
    const { results } = await undo(...args, '--accept', 'nodeLabelGone');
    assert.deepEqual(results, { 'service/ssd': 'done' });
  });

  for (const seed of seedsOf(1)) {
    it(`matches a model, with a second writer (seed ${seed})`, async () => {
      const draw = new SeededRandom(seed);
      const before = changeRandomly(EMPTY, draw, 0.9);
      const after = changeRandomly(before, draw, 0.7);
      const now = changeRandomly(after, draw, 0.2);
      const from = await backUp(before);
      const to = await backUp(after);
      await swarm.write(now);
      let writes = 0;
      const write = () => swarm.writeService('busy', { value: String(++writes) });
      await write();
      proxy.before = async (call) => {
        if (!call.startsWith('GET')) await write();
        return undefined;
      };
      const assertState = async ({ configs, services }: SimpleState) => {
        const busy = { value: String(writes) };
        const expected = { configs, services: { ...services, busy } };
        assert.deepEqual(await swarm.read(), expected, repeatText(seed));
      };

      const { plan, having, revert } = await undo(from, to);
      const newNames = Object.fromEntries(
        plan.changes.flatMap(({ path, target }) =>
          target === undefined ? [] : [[path.slice('config/'.length), target] as const],
        ),
      );
      const { state, ...reported } = modelUndo([before, after, now], newNames);
      await assertState(state);
      assert.deepEqual(
        { conflicts: having('conflict'), cannot: having('cannot'), renamed: Object.keys(newNames) },
        reported,
        repeatText(seed),
      );
      if (revert !== undefined) assert.equal((await undoAgain(revert.command)).code, 0);
      await assertState(now);
    });
  }
});
