import assert from 'node:assert/strict';
import { watch } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { waitFor } from '../../../programs/wait';
import { pickScenarios } from '../../../support/crash/points';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { PASSPHRASE } from '../../swarm/support/swarmFixture';
import { IncrementalSite, type MadeIncremental } from '../support/incrementalSite';
import { startRequestRelay, type RequestRelay } from '../support/requestRelay';

describe('An incremental backup that is killed', function () {
  this.timeout(1_800_000);
  let site: IncrementalSite;
  let cli: CliWorkspace;
  let relay: RequestRelay;
  let first: MadeIncremental;
  let repository: string;
  /** The changes of a complete backup, on the engine and in the repository. */
  const steps: string[] = [];

  /** @returns the exit code, or null if it was killed */
  async function create(shouldKill: (step: string) => boolean): Promise<number | null> {
    await site.inVolume('data', 'head -c 1M /dev/urandom > changing');
    const { child, result } = cli.start(['backup', 'prod', '--mode', 'consistent']);
    const step = (name: string) => (shouldKill(name) && child.kill('SIGKILL') ? result : undefined);
    relay.onRequest = (request) => (/^(GET|HEAD)/.test(request) ? undefined : step(request));
    const watchers = ['locks', 'index', 'snapshots'].map((name) =>
      watch(join(repository, name), () => void step(name)),
    );
    const { code } = await result;
    for (const watcher of watchers) watcher.close();
    relay.onRequest = () => undefined;
    return code;
  }

  /** Without any further run, the writer runs again and the helper has ended. */
  const untilOnlyWriterRuns = () =>
    waitFor(
      'only the writer to run',
      async () =>
        (await site.engine.docker('ps', '--format={{.Names}} {{.State}}')) === 'writer running\n' ||
        undefined,
      { timeoutMs: 120_000, everyMs: 200 },
    );

  before(async () => {
    site = await IncrementalSite.make();
    await site.inVolume('data', 'printf first > changing');
    await site.engine.docker(
      'run',
      '-d',
      '--name=writer',
      '-v',
      'data:/data',
      'shell:1',
      'sleep',
      '9999',
    );
    first = await site.backUp();
    repository = join(site.backups, 'restic', first.data.repositories[0]?.name ?? '');
    const path = join(site.fixture.folder, 'relay.sock');
    relay = await startRequestRelay({ path }, { path: site.engine.socket });
    cli = new CliWorkspace(site.fixture.folder, { PASSPHRASE });
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    const policy = { manualCount: 100 };
    await cli.configure({
      prod: {
        system: 'docker',
        host: `unix://${path}`,
        encryption,
        policy,
        ...site.cluster.fields,
      },
    });
  });

  after(async () => {
    relay.stop();
    await site.remove();
  });

  it('in its pause lets the containers run again, and does not stop the next backup', async () => {
    assert.equal(await create((step) => step.endsWith('/unpause')), null);
    await untilOnlyWriterRuns();
    const code = await create((step) => {
      steps.push(step);
      return false;
    });
    assert.equal(code, 0);
  });

  it('at any step loses no earlier backup, and leaves no container, lock or snapshot after a prune', async () => {
    const all = steps.map((_, at) => at);
    for (const at of [...pickScenarios(all), steps.indexOf('snapshots')]) {
      let seen = 0;
      await create(() => seen++ === at);
      await untilOnlyWriterRuns();
    }

    await cli.json(['prune', 'prod', '--yes']);
    await cli.json(['repair', 'prod', '--clean-up']);

    const backups = await site.withDependencies(({ backupFolder }) => backupFolder.list('prod'));
    const named = backups.map(({ manifest }) => manifest.incremental?.contents[0]?.snapshot);
    assert.deepEqual((await readdir(join(repository, 'snapshots'))).sort(), named.sort());
    assert.deepEqual(await readdir(join(repository, 'locks')), []);
    assert.equal(await site.engine.docker('ps', '-a', '--format={{.Names}}'), 'writer\n');
    await cli.json(['verify', first.manifest.id]);
    assert.equal(await site.read(first, 'volume/node1/data', 'changing'), 'first');
  });
});
