import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/cluster/createClusterDependencies';
import type { RestoreChoices } from '../../../src/core/model';
import { revertOf } from '../../../src/core/operations/restore/revert';
import { ensureDebianPackage } from '../../programs/debian';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { actions, changeOf, PASSPHRASE } from '../swarm/support/swarmFixture';
import { IncrementalSite, type MadeIncremental } from './support/incrementalSite';

const FILL = String.raw`
  mkdir -p a/b/c empty $'odd\xff'; echo deep > a/b/c/file; echo other > a/b/other
  head -c 300K /dev/urandom > a/first; ln a/first second; : > none; ln -s $'to\xfe' link
  echo long > a/$(printf 'n%.0s' {1..200}); echo odd > $'odd\xff/\xe2\x82'; echo u > 'a/u "*'
  mkfifo pipe; mknod whiteout c 0 0; mknod $'null\xfd' c 1 3
  echo tool > tool; chown 3000000:7 tool; chmod 4751 tool; setfattr -n user.note -v x tool
  setfattr -n security.capability -v 0x0100000200200000000000000000000000000000 tool
  touch -d '2020-01-01 00:00:00.7' tool; chown 70:71 . a/b; chmod 2750 . a/b`;
const DESCRIBE = `export LC_ALL=C
  find . -exec stat -c '%N %F %a %u:%g %h %t:%T %Y' {} + | sort
  find . -type f -exec sha256sum {} + | sort
  getfattr -n security.capability tool`;
const ODD = 'volume/node1/odd';
const DATA = 'volume/node1/data';

const only = (...ids: string[]): RestoreChoices => ({
  only: ids.map((id) => ({ kind: id.split('/')[0] ?? '', name: id.replace(/^\w+\//, '') })),
  conflict: 'replace',
});

async function withoutRestic(work: () => Promise<void>): Promise<void> {
  const { PATH } = process.env;
  process.env['PATH'] = '/nowhere';
  await work().finally(() => (process.env['PATH'] = PATH));
}

describe('Restoring an incremental backup', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let at: CliWorkspace;
  let backup: MadeIncremental;
  let original: string;
  let machine: string;
  const onMachine = (script: string) => run('bash', ['-ec', script], { cwd: machine });
  const processOfDb = () => site.engine.docker('inspect', '-f', '{{.State.Pid}}', 'db');
  const plan = (choices: RestoreChoices, ref: SourceRef = backup.ref) =>
    site.fixture.plan(ref, site.cluster, { choices });
  const restore = (choices: RestoreChoices, ref: SourceRef = backup.ref) =>
    site.fixture.restore(ref, site.cluster, { choices });
  const inRepository = (name: string) =>
    join(site.backups, 'restic', backup.data.repositories[0]?.name ?? '', name);

  before(async () => {
    await ensureDebianPackage('attr', 'setfattr', noLog);
    site = await IncrementalSite.make();
    machine = join(site.fixture.folder, 'machine');
    await mkdir(join(machine, 'app', 'cache'), { recursive: true });
    await onMachine('echo page > app/page; echo old > app/cache/x; echo conf > one.conf');
    original = await site.inVolume('odd', `${FILL}\n${DESCRIBE}`);
    await site.inVolume('data', 'echo one > rows; touch -d 2020-01-01 rows');
    await site.engine.docker(
      ...['run', '-d', '--name=db', '--stop-timeout=0', '--network=none', '-v', 'data:/data'],
      ...['-v', `${machine}/app:/app`, '-v', `${machine}/one.conf:/one.conf`],
      ...['-l', 'cluster-backup.dump=echo dumped', '-l', 'cluster-backup.load=cat > /loaded'],
      ...['shell:1', 'sleep', '9999'],
    );
    site.configure({ folders: { include: [machine], exclude: ['cache/'] } });
    backup = await site.backUp({ mode: 'live' });
    at = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
    const encryption = { passphrase: { env: 'KEY' } };
    await at.configure({ prod: { system: 'swarm', host: site.engine.host, encryption } });
  });
  after(() => site.remove());

  it('brings back every kind of entry, and then has nothing to do', async () => {
    await site.engine.docker('volume', 'rm', 'odd');
    await restore(only(ODD));
    assert.equal(await site.inVolume('odd', DESCRIBE), original);
    assert.deepEqual(actions(await plan(only(ODD))), [`${ODD} leave`]);
  });

  it('restores single files with their folders, capabilities and hard links', async () => {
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

  it('replaces a mounted folder and file, and keeps what is excluded', async () => {
    await onMachine('rm app/page one.conf; echo new | tee app/newer > app/cache/x');
    await restore(only(`folder/node1${machine}/app`, `folder/node1${machine}/one.conf`));
    assert.equal(
      await onMachine('grep -r . | sort'),
      'app/cache/x:new\napp/page:page\none.conf:conf\n',
    );
  });

  it('loads a dump', async () => {
    await restore(only('dump/db/dump'));
    assert.match(await site.engine.docker('exec', 'db', 'cat', '/loaded'), /^dumped/);
  });

  it('sees a change that keeps size and time', async () => {
    await site.inVolume('data', 'echo two > rows; touch -d 2020-01-01 rows');
    assert.deepEqual(changeOf(await plan(only(DATA)), DATA).differences, ['content']);
  });

  it('is reverted from its safety backup', async () => {
    const { fixture, cluster } = site;
    await site.inVolume('data', 'echo newer > rows');
    const made = await fixture.plan(backup.ref, cluster, {
      choices: only(`${DATA}/rows`),
      safetyBackup: true,
    });
    const revert = revertOf(made, await fixture.runPlan(backup.ref, cluster, made), {});
    assert.equal(await site.inVolume('data', 'cat rows'), 'one\n');
    assert.ok(typeof revert === 'object' && revert.by === 'restore');
    await restore(revert.choices ?? {}, { ...backup.ref, id: revert.safetyBackup });
    assert.equal(await site.inVolume('data', 'cat rows'), 'newer\n');
  });

  it('needs restic and the snapshot only for data', async () => {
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
    const file = { kind: 'file', path: join(site.fixture.folder, 'one.swarm.tar.gpg') } as const;
    await at.json(['export', backup.manifest.id, file.path]);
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
    assert.match(JSON.stringify(await at.json(['rehearse', backup.manifest.id])), /"volume":2/);
  });

  it('finds damage before it stops or replaces anything, and exports nothing then', async () => {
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
});
