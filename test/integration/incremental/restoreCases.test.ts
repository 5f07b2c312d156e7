import assert from 'node:assert/strict';
import { readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { revertOf } from '../../../src/core/operations/restore/revert';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { actions } from '../swarm/support/swarmFixture';
import {
  type BackedUpSite,
  DATA,
  DESCRIBE,
  makeBackedUpSite,
  ODD,
  only,
} from './support/backedUpSite';

async function withoutRestic(work: () => Promise<void>): Promise<void> {
  const { PATH } = process.env;
  process.env['PATH'] = '/nowhere';
  await work().finally(() => (process.env['PATH'] = PATH));
}

describe('An incremental backup', () => {
  useQuickResticKeys();
  let made: BackedUpSite;

  before(async () => (made = await makeBackedUpSite()));
  after(() => made.site.remove());

  it('restores single files with their folders, capabilities and hard links', async () => {
    const { site, original, restore } = made;
    await site.inVolume('odd', 'rm -r a/b tool second');
    await restore(only(`${ODD}/a/b/c/`, `${ODD}/tool`));
    await restore(only(`${ODD}/second`));
    assert.equal(await site.inVolume('odd', 'find a/b'), 'a/b\na/b/c\na/b/c/file\n');
    const now = (await site.inVolume('odd', DESCRIBE)).split('\n');
    const lost = original.split('\n').filter((line) => !now.includes(line));
    assert.deepEqual(
      lost.filter((line) => !/a\/b\/other|^'\.(\/a)?' /.test(line)),
      [],
    );
  });

  it('is reverted from its safety backup', async () => {
    const { site, backup, restore } = made;
    const { fixture, cluster } = site;
    await site.inVolume('data', 'echo newer > rows');
    const plan = await fixture.plan(backup.ref, cluster, {
      choices: only(`${DATA}/rows`),
      safetyBackup: true,
    });
    const revert = revertOf(plan, await fixture.runPlan(backup.ref, cluster, plan), {});
    assert.equal(await site.inVolume('data', 'cat rows'), 'one\n');
    assert.ok(typeof revert === 'object' && revert.by === 'restore');
    await restore(revert.choices ?? {}, { ...backup.ref, id: revert.safetyBackup });
    assert.equal(await site.inVolume('data', 'cat rows'), 'newer\n');
  });

  it('needs restic and the snapshot only for data', async () => {
    const { backup, plan, inRepository } = made;
    await withoutRestic(async () => {
      await assert.rejects(plan(only(DATA)), { code: 'restic.missing' });
      const except = backup.data.contents.map(({ id }) => id);
      assert.ok(actions(await plan({ except })).includes('container/node1/db leave'));
    });
    await rename(inRepository('snapshots'), inRepository('away'));
    await assert
      .rejects(plan(only(DATA)), { code: 'restic.noRepository' })
      .finally(() => rename(inRepository('away'), inRepository('snapshots')));
  });

  it('exports one file that restores without restic', async () => {
    const { site, at, backup, original, plan, restore } = made;
    const file = { kind: 'file', path: join(site.fixture.folder, 'one.swarm.tar.gpg') } as const;
    const { code, err } = await at.run(['export', backup.manifest.id, file.path]);
    assert.equal(code, 0, err);
    assert.ok(!(await readFile(file.path)).includes('manifest.json'));
    await site.engine.docker('volume', 'rm', 'odd');
    await withoutRestic(async () => {
      await restore(only(ODD), file);
      const again = await plan(only(ODD), file);
      assert.deepEqual([again.content.manifestVersion, actions(again)], [2, [`${ODD} leave`]]);
    });
    assert.equal(await site.inVolume('odd', DESCRIBE), original);
  });

  it('is rehearsed', async () => {
    const { at, backup } = made;
    assert.match(
      JSON.stringify(await at.json(['verify', backup.manifest.id, '--restore'])),
      /"volume":2/,
    );
  });
});
