import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { tmpdir } from 'node:os';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { mock } from 'node:test';
import { DockerConnections } from '../../../../../../../src/systems/docker/cluster/connections';
import {
  findAbandonedPauses,
  pauseRecordLabel,
} from '../../../../../../../src/systems/docker/data/pause/pauseRecords';
import {
  PausingReader,
  type PausingReaderOptions,
} from '../../../../../../../src/systems/docker/data/pause/pausingReader';
import type { VolumeGroup } from '../../../../../../../src/systems/docker/data/pause/volumeGroups';
import type { ReachedEngines } from '../../../../../../../src/systems/docker/cluster/engines';
import type { EngineRequest } from '../../../../../../../src/systems/docker/engine/engine';
import { EngineStatusError } from '../../../../../../../src/systems/docker/engine/errors';
import { RUN_LABEL } from '../../../../../../../src/systems/docker/helperContainers/helperContainers';
import { type MockEngine, startMockEngine } from '../../../../../../mocks/dockerEngine';

const WRITERS = ['a1', 'a2'];
const GROUP = { volumes: [{ id: 'data', kind: 'volume', name: 'data' }] } as unknown as VolumeGroup;
const LIMIT_SECONDS = 60;

/** An engine with two containers that write to one volume. */
class TwoWriters {
  readonly where = 'node1';
  readonly paused = new Set<string>();
  readonly records = new Map<string, object>();
  readonly #subscribers: PassThrough[] = [];
  #created = 0;
  /** What others do just before each of the next requests for a list. */
  readonly beforeLists: (() => void)[] = [];
  /** False if its events are late. */
  sendsEvents = true;

  async json(path: string, { query }: EngineRequest): Promise<unknown> {
    const [, , id = '', action] = path.split('/');
    if (id === 'json' && this.beforeLists.length > 0) {
      this.beforeLists.shift()?.();
      await nextTurn();
    }
    if (action === 'pause' && this.paused.has(id))
      throw new EngineStatusError(409, 'already paused', 'already paused');
    if (action === 'pause') this.paused.add(id);
    else if (action === 'unpause') this.resume(id);
    else if (id !== 'json') this.records.delete(id);
    const records = [...this.records].map(([Id, Labels]) => ({ Id, Labels }));
    const writers = WRITERS.map((Id) => ({
      Id,
      Names: [`/${Id}`],
      State: this.paused.has(Id) ? 'paused' : 'running',
      Mounts: [{ Type: 'volume', Name: 'data' }],
    }));
    return JSON.stringify(query ?? {}).includes('label') ? records : writers;
  }

  stream() {
    const body = new PassThrough();
    this.#subscribers.push(body);
    return Promise.resolve({ body });
  }

  resume(ID: string): void {
    if (!this.paused.delete(ID) || !this.sendsEvents) return;
    this.report({ Type: 'container', Action: 'unpause', Actor: { ID } });
  }

  report(event: object): void {
    for (const subscriber of this.#subscribers) subscriber.write(`${JSON.stringify(event)}\n`);
  }

  addRecord(run: string, labels: object): string {
    const id = `f${++this.#created}`;
    this.records.set(id, { [RUN_LABEL]: run, ...labels });
    return id;
  }

  readonly beginOtherPause = (): void => {
    const since = new Date().toISOString();
    const until = new Date(Date.now() + LIMIT_SECONDS * 1000).toISOString();
    const containers = WRITERS.map((id) => ({ id, name: id }));
    this.addRecord('other', pauseRecordLabel({ since, until, containers }));
    for (const id of WRITERS) this.paused.add(id);
  };

  readonly endOtherPause = (): void => {
    for (const id of WRITERS) this.resume(id);
    this.records.clear();
  };
}

describe('Docker: a read in a pause, while others pause the same containers', function () {
  this.timeout(60_000);
  /** Only the guards connect to it. */
  let server: MockEngine;
  let connections: DockerConnections;
  let engine: TwoWriters;
  const readers: PausingReader[] = [];
  const phases = new EventEmitter();
  const { signal } = new AbortController();
  const untilOneWaits = () => once(phases, 'Waiting for another backup of this cluster');

  before(async () => {
    server = await startMockEngine(0);
    const connection = { host: server.host };
    const cluster = { name: 'prod', system: 'swarm', connection, secrets: {} };
    connections = new DockerConnections(cluster, {}, tmpdir());
  });
  after(async () => {
    await connections.close();
    await server.close();
  });
  beforeEach(() => {
    engine = new TwoWriters();
  });
  afterEach(async () => {
    mock.restoreAll();
    await Promise.all(readers.splice(0).map((reader) => reader.close()));
  });

  /** @param beforeRecord delays the creation of a record */
  async function startBackup(
    beforeRecord: () => unknown = () => undefined,
    sizes: object = Promise.resolve(new Map()),
  ): Promise<PausingReader> {
    const target = connections.targetOf(await connections.engine());
    const run = `run${readers.length}`;
    const helpers = {
      createLabelContainer: async (labels: object) => {
        await beforeRecord();
        return engine.addRecord(run, labels);
      },
      createRunnable: () => Promise.reject(new Error('This mock runs no containers.')),
      remove: (id: string) => Promise.resolve(engine.records.delete(id)),
    };
    const nothing = () => undefined;
    const options = {
      connections: { env: {}, targetOf: () => target },
      rules: {
        ownContainerIds: [],
        sockets: [],
        ports: new Map(),
        published: new Map(),
        names: [],
      },
      engineOf: () => engine,
      helpers: () => helpers,
      sizes,
      limitSeconds: LIMIT_SECONDS,
      note: nothing,
    };
    const reader = new PausingReader(options as unknown as PausingReaderOptions, {
      signal,
      progress: ({ phase }) => void phases.emit(phase),
      log: { debug: nothing, info: nothing, warn: nothing, error: nothing },
      clock: { now: () => new Date() },
    });
    readers.push(reader);
    return reader;
  }

  const assertPaused = async () => {
    await nextTurn();
    assert.deepEqual([...engine.paused].sort(), WRITERS);
  };

  it('gets a pause of its own if two backups begin at once', async () => {
    const backups = [await startBackup(), await startBackup()];
    const steps = new EventEmitter();
    const overlapsOrWaits = Promise.race([once(steps, 'second'), untilOneWaits()]);
    let firstRead: Promise<unknown> | undefined;
    // The second read outlasts the first pause.
    const reasons = backups.map((backup) =>
      backup.read(GROUP, async (done) => {
        if (firstRead === undefined) firstRead = overlapsOrWaits.then(done);
        else steps.emit('second');
        await firstRead;
      }),
    );
    assert.deepEqual(await Promise.all(reasons), [undefined, undefined]);
    assert.deepEqual([engine.paused.size, engine.records.size], [0, 0]);
  });

  it('is not disturbed by a pause that has ended before its own', async () => {
    const quick = await startBackup();
    const slow = await startBackup(() => quick.read(GROUP, assertPaused));
    assert.equal(await slow.read(GROUP, assertPaused), undefined);
  });

  it('gets a pause of its own if another ends between the lists of containers and of records', async () => {
    const backup = await startBackup();
    const { beginOtherPause: begin, endOtherPause: end } = engine;
    engine.sendsEvents = false;
    // Containers and records are listed in turn, so each list of containers finds them paused.
    engine.beforeLists.push(begin, end, begin, end);
    assert.equal(await backup.read(GROUP, assertPaused), undefined);
  });

  it('gets a pause of its own if the next pause begins just after the list of records', async () => {
    const backup = await startBackup();
    const { beginOtherPause: begin, endOtherPause: end } = engine;
    engine.beforeLists.push(begin, end, begin, end, begin, end);
    assert.equal(await backup.read(GROUP, assertPaused), undefined);
  });

  it('counts as live if a container that another had paused runs for a while', async () => {
    engine.paused.add('a1');
    const slowSizes = {
      then: (resolve: (sizes: unknown) => void) => {
        engine.resume('a1');
        setImmediate(resolve, new Map());
      },
    };
    const backup = await startBackup(undefined, slowSizes);
    const reason = await backup.read(GROUP, () => Promise.resolve(void engine.paused.add('a1')));
    assert.match(reason ?? 'consistent', /a1 was resumed by another program/);
  });

  it('is not disturbed by a look into a paused container, but by a copy into it', async () => {
    const backup = await startBackup();
    const readDuring = (event: object) =>
      backup.read(GROUP, () => {
        engine.report(event);
        return nextTurn();
      });
    const Actor = { ID: 'data', Attributes: { container: 'a1' } };
    assert.equal(await readDuring({ Type: 'volume', Action: 'mount', Actor }), undefined);
    const copy = { Type: 'container', Action: 'extract-to-dir', Actor: { ID: 'a1' } };
    assert.match((await readDuring(copy)) ?? '', /copied into it/);
  });

  it('does not count as abandoned within its limit, after a slow start', async () => {
    let now = Date.now();
    mock.method(Date, 'now', () => now);
    const backup = await startBackup(() => (now += 10_000));
    await backup.read(GROUP, async () => {
      now += (LIMIT_SECONDS - 1) * 1000;
      const reached = { all: [{ engine, node: 'node1' }] } as unknown as ReachedEngines;
      assert.equal((await findAbandonedPauses(reached, signal)).length, 0);
    });
  });

  it('is not ended by a backup that finds an old record of the same containers', async () => {
    const since = new Date(0).toISOString();
    const containers = WRITERS.map((id) => ({ id, name: id }));
    engine.addRecord('lost', pauseRecordLabel({ since, until: since, containers }));
    const [first, second] = [await startBackup(), await startBackup()];
    let later: Promise<string | undefined> | undefined;
    const reason = await first.read(GROUP, async () => {
      const waits = untilOneWaits();
      later = second.read(GROUP, assertPaused);
      await waits;
    });
    assert.deepEqual([reason, await later], [undefined, undefined]);
  });
});
