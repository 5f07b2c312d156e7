import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RestoreChoices } from '../../../src/core/model/model';
import { selectorOfId } from '../../../src/core/model/restoreChoices';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { runInNode } from '../../programs/docker/labNode';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { IncrementalSite } from './support/incrementalSite';

const VOLUME = 'volume/node1/data';
const PUT =
  'put() { head -c $2 /dev/urandom | dd of="$1" bs=1k seek=$3 conv=notrunc status=none; }';
const FILL_VOLUME = String.raw`${PUT}
  mkdir -p a/b z; echo first > a/b/a; echo last | tee a/b/z a/z > z/z
  put a/b/disk 70001 9000; put a/b/disk 4500K 12000; put a/b/disk 3 30000; ln a/b/disk z/link
  truncate -s 17000001 $'a/-odd\xff %s\\\n'; chown 70:71 a/b/disk a/b; chmod 440 a/b/disk
  find . -exec touch -d @1600000000 {} +`;
const DESCRIBE = `{ find . -printf '%p %y %m %U:%G %Ts %n\\n'; find . -type f -exec cksum {} +; } | sort | cat -v`;

describe('Restoring sparse files through the engine', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  /** 8 MiB, with a folder and a file that a container mounts. */
  let disk: string;
  let folder: string;
  let original: string;
  let oneFile: SourceRef;
  let incremental: SourceRef;
  const onDisk = (script: string) =>
    runInNode(site.engine.node, 'bash', '-ec', `cd ${disk}/app; ${PUT}\n${script}`);
  const configure = (setting: unknown) =>
    site.configure({ incremental: setting, folders: { include: [disk] } });
  const given = (id: string, more: RestoreChoices = {}) => ({
    choices: { only: [selectorOfId(id)], conflict: 'replace' as const, ...more },
    safetyBackup: false,
  });
  const restore = (ref: SourceRef, id: string, more?: RestoreChoices) =>
    site.fixture.restore(ref, site.cluster, given(id, more));
  const lacksSpace = async (ref: SourceRef, id: string) =>
    (await site.fixture.plan(ref, site.cluster, given(id))).items.some(
      ({ code }) => code === 'core.noSpace',
    );
  const mebibytesOf = async (volume: string) =>
    parseInt(await site.inVolume(volume, 'du -sm .'), 10);
  const assertCopied = async (volume: string) => {
    await restore(oneFile, VOLUME, { rename: { [VOLUME]: volume } });
    assert.equal(await site.inVolume(volume, DESCRIBE), await site.inVolume('data', DESCRIBE));
  };

  before(async () => {
    site = await IncrementalSite.make();
    disk = join(site.fixture.folder, 'disk');
    folder = `folder/node1${disk}/app`;
    await mkdir(disk);
    const mount = `mount -t tmpfs -o size=8m none ${disk}; mkdir ${disk}/app`;
    await runInNode(site.engine.node, 'sh', '-ec', mount);
    original = await onDisk(`put a 5M 0; put disk 1M 20000; put ../file 1M 20000
      touch -d @1600000000 . * ../file; ${DESCRIBE}`);
    await site.inVolume('data', FILL_VOLUME);
    const mounts = ['-v', `${disk}/app:/app`, '-v', `${disk}/file:/file`];
    await site.engine.docker(
      'create',
      '--name=app',
      '--network=none',
      ...mounts,
      'shell:1',
      'true',
    );
    configure(false);
    oneFile = await site.fixture.backUp(site.cluster);
    configure(true);
    incremental = (await site.backUp({ mode: 'live', scope: { only: [selectorOfId(folder)] } }))
      .ref;
  });
  beforeEach(() => configure(false));
  after(async () => {
    await runInNode(site.engine.node, 'umount', '-l', disk);
    await site.remove();
  });

  it('keeps the holes of a volume, with its owners, times, links and odd names', async () => {
    await assertCopied('copy');
    assert.ok((await mebibytesOf('copy')) <= 5);
    assert.equal(await site.engine.docker('ps', '-aq', '-f', 'label=cluster-backup.run'), '');
  });

  it('frees the space of a file that becomes sparse before it writes a folder', async () => {
    await onDisk(': > a; put disk 5M 0');
    await restore(oneFile, folder);
    assert.equal(await onDisk(DESCRIBE), original);
  });

  it('keeps the holes of a mounted file', async () => {
    const before = await onDisk('cksum ../file; put ../file 1 20000');
    await restore(oneFile, `folder/node1${disk}/file`);
    assert.equal(await onDisk('cksum ../file'), before);
  });

  it('keeps the holes of a chosen file of an incremental backup', async () => {
    await onDisk('put disk 1 0');
    await restore(incremental, `${folder}/disk`);
    assert.equal(await onDisk(`touch -r a .; ${DESCRIBE}`), original);
  });

  it('does not count the holes of an existing file as space that is freed', async () => {
    const ids = [folder, `${folder}/disk`, `folder/node1${disk}/file`];
    await onDisk(`for name in disk ../file; do : > $name; truncate -s 30M $name; done
      put ../other 2600K 0`);
    const found = [];
    for (const id of ids) found.push(await lacksSpace(oneFile, id));
    await onDisk('rm ../other');
    assert.deepEqual(found, [true, true, true]);
  });

  it('does not count a chosen file as freed while it has another name', async () => {
    await onDisk('put a 100 0');
    const fits = !(await lacksSpace(oneFile, `${folder}/a`));
    await onDisk('ln a second');
    const found = await lacksSpace(oneFile, `${folder}/a`);
    await onDisk('rm second');
    assert.deepEqual([fits, found], [true, true]);
  });

  it('fills the holes if the node can’t run the image, and says so in the plan', async () => {
    configure({ image: 'shell:1' });
    const copy = given(VOLUME, { rename: { [VOLUME]: 'filled' } });
    const { items } = await site.fixture.plan(oneFile, site.cluster, copy);
    assert.match(items.find(({ code }) => code === 'swarm.holesFilled')?.detail ?? '', /shell:1/);
    await assertCopied('filled');
    assert.ok((await mebibytesOf('filled')) > 40);
  });

  it('reports a disk that gets full after the plan, and leaves no helper', async () => {
    const { cli, host } = site.engine;
    const run = ['-H', host, 'run', '--rm', '--network=none', '-v', `${disk}:/disk`, 'shell:1'];
    await onDisk('rm disk');
    const restoring = site.fixture.restore(oneFile, site.cluster, {
      ...given(`${folder}/disk`),
      progress({ phase }) {
        if (phase.startsWith('Restoring files'))
          execFileSync(cli, [...run, 'sh', '-c', 'cat /dev/zero > /disk/other 2>&- || :']);
      },
    });
    await assert.rejects(restoring, /sparse file.*No space left/);
    assert.equal(await site.engine.docker('ps', '-aq', '-f', 'label=cluster-backup.run'), '');
  });
});
