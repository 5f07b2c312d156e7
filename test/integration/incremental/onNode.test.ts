import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import type { RestoreChoices } from '../../../src/core/model/model';
import { selectorOfId } from '../../../src/core/model/restoreChoices';
import { ensureDebianPackage } from '../../programs/debian';
import { runInNode } from '../../programs/docker/labNode';
import { noLog } from '../../programs/log';
import { startMinio } from '../../programs/storage/minio';
import { ensureRestic, useQuickResticKeys } from '../../programs/storage/restic';
import { actions } from '../swarm/support/swarmFixture';
import { forwardInto } from './support/bucket';
import { IncrementalSite } from './support/incrementalSite';

const VOLUME = 'volume/node1/data';
const SUMS = 'find . -type f -exec md5sum {} + | sort';
/** The disk stays 95% full, and what is written first has no room. */
const SHIFT = 'mv a renamed; : > b; head -c 6M /dev/urandom >> c';

describe('Restoring next to the data', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let disk: string;
  let folder: string;
  let original: string;
  let incremental: SourceRef;
  let oneFile: SourceRef;
  const onDisk = (script: string) =>
    runInNode(site.engine.node, 'bash', '-ec', `cd ${disk}/app; ${script}`);
  const configure = (setting: unknown) =>
    site.configure({ incremental: setting, folders: { include: [disk], exclude: ['*.log'] } });
  const given = (id: string, more: RestoreChoices = {}) => ({
    choices: { only: [selectorOfId(id)], conflict: 'replace' as const, ...more },
  });
  const plan = (ref: SourceRef, id: string) => site.fixture.plan(ref, site.cluster, given(id));
  const restore = (ref: SourceRef, id: string, more?: RestoreChoices) =>
    site.fixture.restore(ref, site.cluster, given(id, more));
  const codesOf = async (ref: SourceRef) => (await plan(ref, folder)).items.map(({ code }) => code);
  const isSparse = async (volume: string) =>
    Number(await site.inVolume(volume, 'stat -c %b sparse')) < 2048;

  before(async () => {
    site = await IncrementalSite.make();
    disk = join(site.fixture.folder, 'disk');
    folder = `folder/node1${disk}/app`;
    await mkdir(disk);
    await runInNode(
      site.engine.node,
      'sh',
      '-ec',
      `mount -t tmpfs -o size=20m,nr_inodes=100 none ${disk}; mkdir ${disk}/app`,
    );
    original = await onDisk(`for name in a b c; do head -c 6500K /dev/urandom > $name; done
      mkdir nested; mount -t tmpfs none nested; echo saved > nested/file; ${SUMS}`);
    await site.inVolume('data', 'echo saved > rows; truncate -s 8M sparse; chown 70 .');
    await site.engine.docker(
      'create',
      '--name=app',
      '--network=none',
      '-v',
      `${disk}/app:/app`,
      'shell:1',
      'true',
    );
    configure(false);
    oneFile = await site.fixture.backUp(site.cluster);
    configure(true);
    incremental = (await site.backUp({ mode: 'live' })).ref;
  });
  beforeEach(() => configure(true));
  after(async () => {
    await runInNode(site.engine.node, 'umount', '-l', disk);
    await site.remove();
  });

  for (const [kind, ref] of [
    ['an incremental backup', () => incremental],
    ['a backup in one file', () => oneFile],
  ] as const) {
    it(`refuses ${kind} that does not fit, and restores it into a disk that is 95% full`, async () => {
      await onDisk('mv a a.log');
      assert.ok((await codesOf(ref())).includes('core.noSpace'));
      const { items } = await plan(ref(), `${folder}/a`);
      assert.ok(items.some(({ code }) => code === 'core.noSpace'));
      await onDisk(`mv a.log a; ${SHIFT}; mkdir new; mknod new/disk b 240 0
        echo newer | tee new/x new/x.log nested/file nested/new`);
      await restore(ref(), folder);
      assert.equal(await onDisk(`rm new/x.log new/disk nested/new; rmdir new; ${SUMS}`), original);
    });

    it(`refuses ${kind} if the disk lacks inodes, and counts those that are freed`, async () => {
      const shortage = async () =>
        (await plan(ref(), folder)).items.find(({ code }) => code === 'core.noSpace')?.detail;
      await onDisk(
        'mv a b ..; mkdir many; touch many/{1..100} || true; mount -o remount,size=40m ..',
      );
      const withOwnFiles = await shortage();
      await onDisk('mv many ..');
      const withOtherFiles = await shortage();
      await onDisk('rm -r ../many; mv ../a ../b .; mount -o remount,size=20m ..');
      assert.equal(withOwnFiles, undefined);
      assert.match(withOtherFiles ?? '', /adds \d files, and the disk has 0 free inodes/);
    });
  }

  it('restores a volume in which only a capability has changed', async () => {
    await ensureDebianPackage('libcap2-bin', 'setcap', noLog);
    const rows = join(site.engine.dataRoot, 'volumes/data/_data/rows');
    await onDisk(`sleep 1; setcap cap_net_raw+ep ${rows}`);
    await restore(incremental, VOLUME);
    assert.equal(await onDisk(`getcap ${rows}`), '');
    assert.deepEqual(actions(await plan(incremental, VOLUME)), [`${VOLUME} leave`]);
  });

  it('is blocked by excluded files in a folder that was a file', async () => {
    await onDisk('mv a ../a; mkdir a; : > a/x.log');
    const codes = await codesOf(incremental);
    await onDisk('rm -r a; mv ../a a');
    assert.ok(codes.includes('swarm.pathInTheWay'));
  });

  it('restores under another name and path, also if the node does not see the backup folder', async () => {
    const { node } = site.engine;
    await runInNode(node, 'mount', '-t', 'tmpfs', 'none', site.backups);
    await restore(incremental, VOLUME, { rename: { [VOLUME]: 'other' } }).finally(() =>
      runInNode(node, 'umount', site.backups),
    );
    assert.equal(await site.inVolume('other', 'cat rows; stat -c %u .'), 'saved\n70\n');
    assert.ok(await isSparse('other'));
    const moved = join(site.fixture.folder, 'new', 'place');
    await restore(incremental, folder, { answers: { [`folder:${disk}/app`]: moved } });
    assert.equal(await onDisk(`cd ${moved}; ${SUMS}`), original);
  });

  it('restores through the engine without the image', async () => {
    configure({ image: 'missing:1' });
    await onDisk(SHIFT);
    const made = await plan(incremental, folder);
    assert.match(
      made.items.find(({ code }) => code === 'core.spaceUnknown')?.detail ?? '',
      /lacks the image missing:1/,
    );
    await site.fixture.runPlan(incremental, site.cluster, made);
    assert.equal(await onDisk(SUMS), original);
  });

  it('reads a bucket on this machine only if the node does not reach it', async () => {
    const minio = await startMinio();
    const disconnect = await forwardInto(site.engine, minio.endpoint);
    const calls = join(site.fixture.folder, 'calls');
    const script = `#!/bin/sh\necho "$@" >> ${calls}\nexec ${await ensureRestic()} "$@"\n`;
    await writeFile(join(site.fixture.folder, 'restic'), script, { mode: 0o755 });
    const before = { ...process.env };
    const PATH = [site.fixture.folder, before['PATH']].join(delimiter);
    const added = { ...minio.env, PATH, CLUSTER_BACKUP_HOME: site.fixture.state };
    Object.assign(process.env, added);
    try {
      configure({ repository: `s3://backups/x?endpoint=${minio.endpoint}` });
      const { ref } = await site.backUp({ mode: 'live', scope: { only: [selectorOfId(VOLUME)] } });
      assert.deepEqual(actions(await plan(ref, VOLUME)), [`${VOLUME} leave`]);
      for (const isReached of [true, false]) {
        if (!isReached) await disconnect();
        await site.inVolume('data', 'echo "much newer" > rows');
        await restore(ref, VOLUME);
        assert.equal(await site.inVolume('data', 'cat rows'), 'saved\n');
        assert.equal((await readFile(calls, 'utf8')).includes(' dump '), !isReached);
      }
    } finally {
      for (const name of Object.keys(added)) Reflect.deleteProperty(process.env, name);
      Object.assign(process.env, before);
      await Promise.all([disconnect(), minio.stop()]);
    }
  });
});
