import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { selectorOfId } from '../../../src/core/model/restoreChoices';
import type { DockerConnections } from '../../../src/systems/docker/cluster/connections';
import { PathReader } from '../../../src/systems/docker/data/folders/pathReader';
import { PodmanAwareEngine } from '../../../src/systems/docker/podman/podmanEngine';
import { run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { leftoverIds } from '../swarm/support/adapterFixture';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { PASSPHRASE } from '../swarm/support/swarmFixture';
import {
  IncrementalSite,
  NEVER,
  SETTLING_MS,
  type MadeIncremental,
} from './support/incrementalSite';
import { startRequestRelay, type RequestRelay } from './support/requestRelay';

type Counts = Record<'requests' | 'images' | 'helpers' | 'runningHelpers' | 'resticStarts', number>;

describe('The work on a Docker engine', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let relay: RequestRelay;
  let cli: CliWorkspace;
  let backup: MadeIncremental;

  /** The commands in helpers during the last `count`. */
  let commands: string[];
  /** The arguments of each restic that it has started on this machine. */
  let localStarts: string[];
  /** How often it has looked at the newest files. There is a wait between two looks. */
  let looks: number;

  async function count(work: () => Promise<unknown>): Promise<Counts> {
    const requests: string[] = [];
    relay.onRequest = (request) => void requests.push(request);
    const processes: ChildProcess[] = [];
    const onProcess = (message: unknown) =>
      processes.push((message as { process: ChildProcess }).process);
    subscribe('child_process', onProcess);
    const spy = mock.method(PodmanAwareEngine.prototype, 'json').mock;
    try {
      await work();
    } finally {
      unsubscribe('child_process', onProcess);
      spy.restore();
    }
    const sent = (end: string) => requests.filter((one) => one.endsWith(end)).length;
    const bodies = spy.calls.map((call) => JSON.stringify(call.arguments[1].body ?? ''));
    commands = bodies.filter((body) => body.includes('exec restic'));
    looks = bodies.filter((body) => body.includes('head_bytes')).length;
    localStarts = processes
      .filter(({ spawnfile }) => basename(spawnfile) === 'restic')
      .flatMap(({ spawnargs }) => (spawnargs.includes('version') ? [] : spawnargs.join(' ')));
    return {
      requests: requests.length,
      images: sent('/images/create'),
      helpers: sent('/containers/create'),
      runningHelpers: sent('/attach'),
      resticStarts: localStarts.length + commands.length,
    };
  }

  /** @param expected `requests` is a limit, because a started program is polled for some time */
  async function assertCounts(expected: Counts, work: () => Promise<unknown>) {
    const found = await count(work);
    if (found.resticStarts !== expected.resticStarts) console.log(localStarts, commands);
    assert.deepEqual({ ...found, requests: Math.max(found.requests, expected.requests) }, expected);
    assert.equal(await leftoverIds(site.engine), '');
  }

  /** The plan that the user confirms is an operation of its own, and is not counted. */
  async function assertRestore(safetyBackup: boolean, expected: Counts) {
    const { fixture, cluster } = site;
    const only = [{ kind: 'volume', name: 'data' }];
    const given = { choices: { only, conflict: 'replace' as const }, safetyBackup };
    const plan = await fixture.plan(backup.ref, cluster, given);
    await assertCounts(expected, () => fixture.runPlan(backup.ref, cluster, plan, given));
    assert.equal(await site.inVolume('data', 'cat *'), 'saved\n');
  }

  before(async () => {
    site = await IncrementalSite.make();
    const path = join(site.fixture.folder, 'relay.sock');
    relay = await startRequestRelay({ path }, { path: site.engine.socket });
    site.cluster.host = `unix://${path}`;
    await site.inVolume('data', 'echo saved > rows');
    await sleep(SETTLING_MS);
    backup = await site.backUp();
  });
  after(async () => {
    relay.stop();
    await site.remove();
  });

  it('is one request for each further look at a path, which shows what has changed', () =>
    site.withDependencies(async ({ adapter }) => {
      const connections = adapter.connections as DockerConnections;
      const run = connections.helpersFor('plan', site.fixture.log);
      const helpers = await run.on(await connections.engine());
      const path = join(site.fixture.folder, 'changing');
      const assertSeen = async (expected: string) => {
        const seen = await new PathReader(helpers, NEVER).status(path);
        assert.equal(seen.state === 'exists' ? `${seen.type} ${seen.size}` : seen.state, expected);
      };
      await writeFile(path, 'a');
      await assertSeen('file 1');
      await rm(path);
      await writeFile(path, 'ab');
      assert.equal((await count(() => assertSeen('file 2'))).requests, 1);
      await rm(path);
      await assertSeen('missing');
      await mkdir(path);
      await assertSeen('folder 0');
    }));

  it('is one helper and two starts of restic for a backup of a volume', async () => {
    const expected = { requests: 24, images: 0, helpers: 1, runningHelpers: 1, resticStarts: 2 };
    await assertCounts(expected, () => site.backUp());
    assert.match(String(commands), /--no-scan/);
  });

  it('is one helper and one start of restic for a restore into a new, empty volume', async () => {
    await site.engine.docker('volume', 'rm', 'data');
    await assertRestore(false, {
      requests: 60,
      images: 0,
      helpers: 1,
      runningHelpers: 1,
      resticStarts: 1,
    });
  });

  it('is one helper for replacing a used volume, with its safety backup @repeatable', async () => {
    await site.inVolume('data', 'echo changed later > rows');
    await site.engine.docker(
      'run',
      '-d',
      '--stop-timeout=0',
      '-vdata:/data',
      'shell:1',
      'sleep',
      '999',
    );
    // A file that has just changed is read again, which takes further starts.
    await sleep(3000);
    await assertRestore(true, {
      requests: 122,
      images: 0,
      helpers: 1,
      runningHelpers: 1,
      resticStarts: 6,
    });
    assert.doesNotMatch(String(commands), /--verbose/);
  });

  it('is one helper that reads for the plan, and one that restores two volumes, with --yes', async () => {
    await site.inVolume('second', 'echo saved > rows');
    await sleep(SETTLING_MS);
    backup = await site.backUp({ mode: 'live' });
    await site.inVolume('second', 'echo changed > rows');
    await site.inVolume('data', 'echo changed again > rows');
    cli = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
    const encryption = { passphrase: { env: 'KEY' } };
    await cli.configure({
      prod: { system: 'swarm', host: site.cluster.host, incremental: true, encryption },
    });
    const { images, helpers } = await count(() =>
      cli.json(['restore', backup.ref.id, '--conflict=replace', '--yes']),
    );
    assert.deepEqual({ images, helpers }, { images: 0, helpers: 2 });
    assert.equal(await site.inVolume('data', 'cat *'), 'saved\n');
    assert.equal(await leftoverIds(site.engine), '');
  });

  it('is one further helper for both plans if this machine does not see the disk', async () => {
    await site.engine.docker('volume', 'rm', 'second');
    const proof = join(site.engine.dataRoot, 'engine-id');
    await rename(proof, `${proof}.hidden`);
    const { helpers } = await count(() =>
      cli.json(['restore', backup.ref.id, '--only=volume/node1/second', '--yes']),
    ).finally(() => rename(`${proof}.hidden`, proof));
    assert.equal(helpers, 2);
    assert.equal(await leftoverIds(site.engine), '');
  });

  describe('for a new file that a container could write to', () => {
    /** @param script runs when restic has read the file */
    async function countLooks(script: string): Promise<number> {
      await site.inVolume('uploads', 'head -c 8192 /dev/urandom > new');
      // Times are compared in whole seconds.
      await sleep(2100);
      let hasRead = false;
      let delay: Promise<unknown> | undefined;
      const progress = ({ phase }: { phase: string }) =>
        void (hasRead ||= phase.startsWith('Listing the new data'));
      await count(() => {
        // With real keys, restic takes this time.
        relay.onRequest = async () => {
          if (hasRead) await (delay ??= site.inVolume('uploads', `${script}; sleep 2.2`));
        };
        return site.backUp({ mode: 'live' }, { progress });
      });
      return looks;
    }

    before(() =>
      site.engine.docker('run', '-d', '--name=web', '-vuploads:/data', 'shell:1', 'sleep', '999'),
    );
    after(async () => {
      await site.engine.docker('rm', '-f', 'web');
      await site.engine.docker('volume', 'rm', 'uploads');
    });

    it('is one look and no wait on a local disk if it has not changed since the flush', async () => {
      const fileSystem = await site.inVolume('uploads', 'stat -f -c %T .');
      assert.equal(await countLooks('true'), /^(ext|xfs|btrfs)/.test(fileSystem) ? 1 : 2);
    });

    it('is two looks if it has changed, even with its old size and time', async () => {
      assert.equal(await countLooks('touch -r new old; echo other 1<> new; touch -r old new'), 2);
    });
  });

  for (const kind of ['volume', 'folder'])
    describe(`for a large ${kind}`, () => {
      const HIDDEN_WRITE = 'echo other > rows; touch -r large rows';
      let folder: string;
      const inPlace = (script: string) =>
        kind === 'volume'
          ? site.inVolume('large', script)
          : run('sh', ['-ec', script], { cwd: folder });

      /** Returns which files restic has read after the stop. */
      async function restoreAfter(script: string) {
        const { fixture, cluster } = site;
        const only = [
          selectorOfId(kind === 'volume' ? 'volume/node1/large' : `folder/node1${folder}`),
        ];
        const given = { choices: { only, conflict: 'replace' as const }, safetyBackup: false };
        await inPlace(script);
        // A file that has just changed is not compared ahead.
        await sleep(2100);
        await count(() => fixture.restore(backup.ref, cluster, given));
        assert.equal(await inPlace('cat rows log'), 'saved\nsaved\n');
        assert.equal(commands.filter((one) => one.includes('--verify')).length, 1);
        return /--overwrite=([\w-]+)/.exec(String(commands))?.[1];
      }

      before(async () => {
        if (kind === 'folder') {
          folder = join(site.fixture.folder, 'large');
          await mkdir(folder);
          await site.engine.docker('create', `-v${folder}:/data`, 'shell:1', 'true');
          site.configure({ folders: { include: [folder] } });
        }
        await inPlace('truncate -s 64M large; echo saved | tee rows log; touch -r large rows');
        await inPlace('mkdir -p idle/below used; echo saved | tee idle/below/file used/file');
        // A folder that has just changed is never skipped.
        await sleep(2100);
        backup = await site.backUp({ mode: 'live' });
      });

      it('reads the unchanged files once, and before the stop', async () => {
        assert.equal(await restoreAfter('echo more >> log'), 'if-changed');
        assert.equal(commands.filter((one) => one.includes('--dry-run')).length, 1);
      });

      it('leaves unchanged folders alone, so that the next backup need not read them', async () => {
        const changeTimes = () => inPlace('stat -c %z idle idle/below/file');
        const before = await changeTimes();
        await restoreAfter('echo more >> used/file');
        assert.equal(await inPlace('cat used/file'), 'saved\n');
        assert.equal(await changeTimes(), before);
      });

      it('reads all files again if one has other bytes with the same size and time', async () => {
        assert.equal(await restoreAfter(`echo more >> log; ${HIDDEN_WRITE}`), 'always');
      });
    });
});
