import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mock } from 'node:test';
import { backUp } from '../../../src/core/operations/backup/backup';
import { HelperContainers } from '../../../src/systems/docker/helperContainers/helperContainers';
import type { BackupRef } from '../../../src/runtime/storage/sourceRef';
import { COUNTED_BYTES, countPasses } from '../../support/countPasses';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { IncrementalSite } from '../incremental/support/incrementalSite';
import { PASSPHRASE } from '../swarm/support/swarmFixture';

describe('A Docker backup in one file', () => {
  let site: IncrementalSite;
  let cli: CliWorkspace;
  let folder: string;
  let backup: BackupRef;
  const file = 'volume/node1/data/rows';
  const restore = (path: string) =>
    cli.json([
      'restore',
      backup.id,
      '--only',
      path,
      '--conflict=replace',
      '--no-safety-backup',
      '--yes',
    ]);

  before(async () => {
    site = await IncrementalSite.make();
    folder = join(site.fixture.folder, 'uploads');
    await mkdir(folder);
    await writeFile(join(folder, 'picture'), 'saved');
    await site.inVolume('data', `head -c ${COUNTED_BYTES} /dev/urandom > large; echo saved > rows`);
    await site.engine.docker('create', '-vdata:/data', `-v${folder}:/uploads`, 'shell:1', 'true');
    site.cluster.fields = { folders: { include: [folder] } };
    backup = (await site.fixture.backUp(site.cluster)) as BackupRef;
    cli = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
    cli.usesProcesses = false;
    const encryption = { passphrase: { env: 'KEY' } };
    await cli.configure({
      prod: { system: 'swarm', host: site.engine.host, encryption, ...site.cluster.fields },
    });
  });
  after(() => site.remove());

  it('is read once to restore one file, whose listing is not printed', async () => {
    await site.inVolume('data', 'echo changed > rows');
    const passes = await countPasses(async () =>
      assert.doesNotMatch(JSON.stringify(await restore(file)), /listings/),
    );
    assert.equal(passes, 1);
    assert.equal(await site.inVolume('data', 'cat rows'), 'saved\n');
  });

  it('is read twice to replace a folder', async () => {
    await writeFile(join(folder, 'newer'), '');
    assert.equal(await countPasses(() => restore(`folder/node1${folder}`)), 2);
    assert.deepEqual(await readdir(folder), ['picture']);
  });

  it('is read twice if a conflict is decided in a second plan, as in the editor', async () => {
    const { fixture, cluster } = site;
    await writeFile(join(folder, 'picture'), 'other');
    const passes = await countPasses(async () => {
      const known = structuredClone(await fixture.plan(backup, cluster));
      await fixture.restore(backup, cluster, { known, choices: { conflict: 'replace' } });
    });
    assert.equal(passes, 2);
    assert.equal(await readFile(join(folder, 'picture'), 'utf8'), 'saved');
  });

  it('replaces a volume through one helper, and only that can write', async () => {
    await site.inVolume('data', 'echo changed > rows');
    const spy = mock.method(HelperContainers.prototype, 'createWithMounts').mock;
    await restore('volume/node1/data').finally(() => spy.restore());
    // A helper with a target measures a disk that this machine does not see.
    const mounts = spy.calls
      .flatMap((call) => call.arguments[0])
      .filter((mount) => 'volume' in mount && mount.target === undefined);
    assert.deepEqual(mounts, [{ volume: 'data' }, { volume: 'data', writable: true }]);
    assert.equal(await site.inVolume('data', 'cat rows'), 'saved\n');
  });

  it('is read once to print or export one file', async () => {
    const into = join(site.fixture.folder, 'exported');
    for (const args of [
      ['cat', backup.id, file],
      ['export', backup.id, into, '--only', file],
    ]) {
      const passes = await countPasses(async () => {
        const { code, err } = await cli.run(args);
        assert.equal(code, 0, err);
      });
      assert.equal(passes, 1);
    }
  });

  it('is not exported in part if two paths are given', async () => {
    const paths = [`--only=${file}`, '--only=volume/node1/data/large'];
    const { code, err } = await cli.run(['export', backup.id, 'two', ...paths]);
    assert.equal(code, 2);
    assert.match(err, /one path at a time/);
  });

  it('is made with an estimate of its size, although its mounted folder is not measured', async () => {
    const totals = new Set<number | undefined>();
    const context = site.fixture.context({ progress: ({ total }) => totals.add(total) });
    await site.withDependencies((deps) => backUp(deps, { mode: 'live' }, context));
    assert.ok(
      [...totals].some((total = 0) => total >= COUNTED_BYTES),
      [...totals].join(),
    );
  });
});
