import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Progress } from '../../../../src/core/ports';
import { openRepository } from '../../../../src/restic/read/openRepository';
import { run, startProcess } from '../../../programs/processes';
import { testsAllCrashes } from '../../../support/crash/points';
import { expectError } from '../../../support/expectError';
import {
  IncrementalSite,
  NEVER,
  SETTLING_MS,
  type MadeIncremental,
} from '../support/incrementalSite';
import { snapshotsAround } from '../support/snapshots';
import { whileCounting } from '../support/whileCounting';

const DATA = 'volume/node1/data';

describe('A live incremental backup', () => {
  let site: IncrementalSite;
  let first: MadeIncremental;
  let inspected = '';
  const dockerNow = (...args: string[]) =>
    execFileSync(site.engine.cli, ['--host', site.engine.host, ...args], {
      encoding: 'utf8',
    }).trim();
  const helpers = () => dockerNow('ps', '-aq', '--filter', 'label=cluster-backup.run');
  const runningHelper = () => dockerNow('ps', '-q', '--filter', 'label=cluster-backup.run');
  /** The helper runs, and restic is about to start. */
  const beforeRestic = (act: () => unknown): { progress: Progress } => ({
    progress: ({ phase, done }) => {
      if (/^Reading .* on node1$/.test(phase) && done === undefined) act();
    },
  });

  before(async () => {
    site = await IncrementalSite.make();
    await run('mkdir', ['-m', '2770', join(site.fixture.folder, 'vault')]);
    await site.inVolume(
      'data',
      'head -c 20M /dev/urandom > big; printf old > small; touch -d @9 small',
    );
    await sleep(SETTLING_MS);
    first = await site.backUp(
      {},
      beforeRestic(() => (inspected = dockerNow('inspect', runningHelper()))),
    );
  });
  afterEach(() => site.configure({}));
  after(() => site.remove());

  it('runs restic without network, log, write access or a visible password, and leaves no container', async () => {
    const [{ HostConfig, Mounts }] = JSON.parse(inspected);
    assert.deepEqual(
      [HostConfig.NetworkMode, HostConfig.LogConfig.Type, Mounts[0].RW],
      ['none', 'none', false],
    );
    const name = first.data.repositories[0]?.name ?? '';
    const { password } = await openRepository(name, await site.readingOptions(), NEVER);
    const events = dockerNow('events', '--since', '1', '--until', String(Date.now() / 1000));
    assert.match(events, /exec restic/);
    assert.match(password, /^[0-9a-f]{64}$/);
    assert.ok(
      ![inspected, events, site.engine.output(), ...site.fixture.log.all].join().includes(password),
    );
    await assert.rejects(run('grep', ['-rq', password, site.fixture.folder]), /ended with 1/);
    assert.equal(helpers(), '');
  });

  it('reads only a changed file in a new helper, also if its size and time are the same', async () => {
    await site.inVolume('data', 'printf new > small; touch -d @9 small');

    const second = await site.backUp();

    assert.equal(await site.read(second, DATA, 'small'), 'new');
    assert.ok(first.data.added > 20e6 && second.data.added < 20e3 && second.manifest.bytes < 20e3);
    const [older, newer] = await snapshotsAround(site, second);
    assert.deepEqual(
      [newer?.parent, newer?.hostname, newer?.summary.files_unmodified],
      [older?.id, 'node1', 1],
    );
  });

  it('misses no write to a memory-mapped file, and reads no other file again for it', async () => {
    const { count } = await whileCounting(site, (progress) => site.backUp({}, { progress }));

    const next = await site.backUp();

    await site.inVolume('data', 'rm mapped');
    assert.equal(await site.read(next, DATA, 'mapped'), count);
    const snapshots = await snapshotsAround(site, next);
    assert.equal(snapshots.length, 4);
    assert.ok((snapshots.at(-1)?.summary.files_unmodified ?? 0) >= 1);
  });

  it('is incomplete for an unreadable file or a failed dump, but not for files that vanish or are excluded', async () => {
    // No program can open a path of over 4,096 bytes.
    await site.inVolume('deep', 'n=$(printf %0200d 1); for i in {1..22}; do mkdir $n; cd $n; done');
    const folder = join(site.fixture.folder, 'my [files]');
    await mkdir(join(folder, 'cache'), { recursive: true });
    await run('sh', ['-c', 'printf kept > a; echo no > cache/b; echo no > c.log'], { cwd: folder });
    site.configure({ folders: { include: [folder], exclude: ['cache/', '*.log', 'small'] } });
    const dump = `cluster-backup.dump=head -c ${testsAllCrashes() ? 300e6 : 3e6} /dev/zero; exit 7`;
    dockerNow(
      'run',
      '-d',
      '--name=db',
      '--label',
      dump,
      '-v',
      `${folder}:/f`,
      'shell:1',
      'sleep',
      '999',
    );
    const churn = startProcess(
      'bash',
      ['-c', 'while :; do mkdir t; touch t/{1..99}; rm -r t; done'],
      { cwd: folder },
    );

    const made = await site.backUp().finally(() => churn.stop('SIGKILL'));
    dockerNow('rm', '-f', 'db');
    dockerNow('volume', 'rm', 'deep');

    assert.deepEqual(made.manifest.incomplete, ['dump/db/dump', 'volume/node1/deep']);
    assert.match(String(made.manifest.notes), /exit code 7[^]*file name too long/);
    const contentOf = (id: string) => made.data.contents.find((one) => one.id === id);
    assert.deepEqual([contentOf(`folder/node1${folder}`)?.bytes, contentOf(DATA)?.files], [4, 2]);
    assert.equal((await snapshotsAround(site, made)).length, 5);
  });

  it('lets the group of a shared backup folder use the repository', async () => {
    const closed = ['!', '-perm', '-g=r', '-o', '-type', 'd', '!', '-perm', '-g=wx'];
    assert.equal(await run('find', [join(site.backups, 'restic'), ...closed]), '');
  });

  it('names the memory limit that ends restic', async () => {
    const limit = beforeRestic(() =>
      dockerNow('update', '--memory=14m', '--memory-swap=14m', runningHelper()),
    );
    const { message } = await expectError(site.backUp({}, limit), 'restic.failed');
    assert.match(message, /memory limit/);
  });

  it('does not trust a restic that exits with 0 and stores nothing', async () => {
    const summary = {
      message_type: 'summary',
      snapshot_id: 'a'.repeat(64),
      backup_start: new Date(),
    };
    const script = `#!/bin/sh\necho '${JSON.stringify(summary)}'`;
    const lie = beforeRestic(() =>
      dockerNow(
        'exec',
        runningHelper(),
        'sh',
        '-c',
        'cp /bin/busybox /tmp/r; echo "$0" > /tmp/r; mv /tmp/r /usr/bin/restic',
        script,
      ),
    );
    const { message } = await expectError(site.backUp({}, lie), 'restic.failed');
    assert.match(message, /snapshot aaaaaaaa/);
  });

  it('leaves no container and no backup if it is cancelled', async () => {
    const files = await readdir(site.backups);
    const stop = new AbortController();
    const later = beforeRestic(() => setTimeout(() => stop.abort(), 100));
    await expectError(site.backUp({}, { ...later, signal: stop.signal }), 'core.cancelled');
    assert.deepEqual([helpers(), await readdir(site.backups)], ['', files]);
  });

  it('says how to get a missing image, restic or passphrase', async () => {
    for (const image of ['shell:1', 'localhost:1/restic:1']) {
      site.configure({ incremental: { image } });
      assert.ok((await expectError(site.backUp(), 'restic.noHelper')).message.includes(image));
    }
    const tested = site.withDependencies(async ({ adapter }) =>
      adapter.testAccess?.(undefined, site.fixture.context({})),
    );
    await expectError(tested, 'restic.noHelper');
    const { PATH } = process.env;
    process.env['PATH'] = site.fixture.folder;
    await expectError(site.backUp(), 'restic.missing').finally(() => (process.env['PATH'] = PATH));
    site.cluster.isEncrypted = false;
    assert.match(
      (await expectError(site.backUp(), 'restic.needsPassphrase')).next,
      /passphrase prod --turn-on/,
    );
  });
});
