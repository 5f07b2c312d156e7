import assert from 'node:assert/strict';
import { readdir, stat, writeFile } from 'node:fs/promises';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { actions, changeOf } from '../swarm/support/swarmFixture';
import {
  type BackedUpSite,
  DATA,
  DESCRIBE,
  makeBackedUpSite,
  ODD,
  only,
} from './support/backedUpSite';

describe('Restoring an incremental backup', () => {
  useQuickResticKeys();
  let made: BackedUpSite;

  before(async () => (made = await makeBackedUpSite({ hasDefaults: true })));
  after(() => made.site.remove());

  it('brings back every kind of entry, and then has nothing to do', async () => {
    const { site, original, plan, restore } = made;
    await site.engine.docker('volume', 'rm', 'odd');
    await restore(only(ODD));
    assert.equal(await site.inVolume('odd', DESCRIBE), original);
    assert.deepEqual(actions(await plan(only(ODD))), [`${ODD} leave`]);
  });

  it('replaces a mounted folder and file, and keeps what is excluded', async () => {
    const { machine, onMachine, restore } = made;
    await onMachine('rm app/page one.conf; echo new | tee app/newer > app/cache/x');
    await restore(only(`folder/node1${machine}/app`, `folder/node1${machine}/one.conf`));
    assert.equal(
      await onMachine('grep -r . | sort'),
      'app/cache/x:new\napp/page:page\none.conf:conf\n',
    );
  });

  it('loads a dump', async () => {
    const { site, restore } = made;
    await restore(only('dump/db/dump'));
    assert.match(await site.engine.docker('exec', 'db', 'cat', '/loaded'), /^dumped/);
  });

  it('sees a change that keeps size and time', async () => {
    const { site, plan } = made;
    await site.inVolume('data', 'echo two > rows; touch -d 2020-01-01 rows');
    assert.deepEqual(changeOf(await plan(only(DATA)), DATA).differences, ['content']);
  });

  it('finds damage before it stops or replaces anything, and exports nothing then', async () => {
    const { site, at, backup, machine, plan, inRepository } = made;
    const processOfDb = () => site.engine.docker('inspect', '-f', '{{.State.Pid}}', 'db');
    await site.inVolume('data', 'echo precious > rows');
    const before = await processOfDb();
    const names = await readdir(inRepository('data'), { recursive: true });
    for (const path of names.map((name) => inRepository(`data/${name}`))) {
      const { size } = await stat(path);
      // Only the bytes of the files: restic stores listings separately.
      if (size > 300_000) await writeFile(path, Buffer.alloc(size));
    }
    await assert.rejects(site.fixture.runPlan(backup.ref, site.cluster, await plan(only(DATA))), {
      code: 'restic.failed',
      message: /Nothing was changed/,
    });
    assert.equal(await site.inVolume('data', 'cat rows'), 'precious\n');
    assert.equal(await processOfDb(), before);
    const { code, err } = await at.run(['export', backup.manifest.id, machine]);
    assert.notEqual(code, 0);
    assert.match(err, /restic could not read/);
    assert.deepEqual(await readdir(machine), ['app', 'one.conf']);
  });

  it('shows no plan if a comparison meets that damage', async () => {
    const { machine, plan } = made;
    await assert.rejects(plan(only(`folder/node1${machine}/one.conf`)), { code: 'restic.failed' });
  });
});
