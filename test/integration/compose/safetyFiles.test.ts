import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import type { RestoreChoices } from '../../../src/core/model/model';
import { findNeededData } from '../../../src/core/operations/prune/neededData';
import type { BackupRef } from '../../../src/runtime/storage/sourceRef';
import { run } from '../../programs/processes';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { DATA, only } from '../incremental/support/backedUpSite';
import { IncrementalSite } from '../incremental/support/incrementalSite';
import { flipByte } from '../incremental/support/upkeep';
import { PASSPHRASE } from '../swarm/support/swarmFixture';

const FILL = `rm -rf ./*; mkdir -p app/pages; head -c 2M /dev/urandom > large
  echo saved | tee rows app/conf app/pages/first app/pages/second other; ln -s rows link`;
const DESCRIBE = `export LC_ALL=C; find . -exec stat -c '%N %F %a %u:%g' {} + | sort
  find . -type f -exec stat -c '%n %Y %h' {} + -exec md5sum {} + | sort`;

describe('The safety backup of a restore of single files', () => {
  let site: IncrementalSite;
  let cli: CliWorkspace;
  let backup: BackupRef;
  let mounted: string;
  const inData = (script: string) => site.inVolume('data', script);
  const inFolder = (script: string) => run('bash', ['-ec', script], { cwd: mounted });
  const files = (...paths: string[]) => only(...paths.map((path) => `${DATA}/${path}`));
  const restore = (source: BackupRef, choices: RestoreChoices) =>
    site.fixture.restore(source, site.cluster, { choices, safetyBackup: true });

  const openFolder = () =>
    openBackupFolder({ folder: dirname(site.backups), clock: site.fixture.context({}).clock });

  async function newestBackup() {
    const [newest] = await openFolder().list('prod');
    assert.ok(newest);
    return { ...newest, ref: { ...backup, id: newest.manifest.id } };
  }

  before(async () => {
    site = await IncrementalSite.make();
    mounted = join(site.fixture.folder, 'uploads');
    await mkdir(mounted);
    site.cluster.fields = { folders: { include: [mounted] } };
    await inData(FILL);
    await inFolder(FILL);
    await site.engine.docker('create', `-v${mounted}:/uploads`, 'shell:1', 'true');
    backup = (await site.fixture.backUp(site.cluster)) as BackupRef;
    cli = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
    const encryption = { passphrase: { env: 'KEY' } };
    await cli.configure({
      prod: { system: 'swarm', host: site.engine.host, encryption, ...site.cluster.fields },
    });
  });
  beforeEach(() => inData(FILL));
  after(() => site.remove());

  const cases: [string, string, string[]][] = [
    ['a replaced file', 'echo newer > rows; chown 7:8 rows; chmod 600 rows', ['rows']],
    ['files in a created folder', 'rm -r app/pages; echo newer > app/conf', ['app/']],
    ['a folder in the place of a file', 'rm rows; mkdir -p rows/a; echo x > rows/a/b', ['rows']],
    ['a file in the place of a folder', 'rm -r app; echo newer > app', ['app/']],
    ['a link in the place of a folder', 'mv app moved; ln -s moved app', ['app/']],
    ['a file in the place of a link', 'rm link; echo newer > link', ['link']],
    ["a database's deleted log", 'echo newer | tee rows rows-wal', ['rows']],
  ];
  for (const [title, change, paths] of cases) {
    it(`brings back the state before ${title}, and has no other file`, async () => {
      const before = await inData(`{ ${change}; } > /dev/null; ${DESCRIBE}`);
      await restore(backup, files(...paths));
      assert.notEqual(await inData(DESCRIBE), before);
      const { manifest, ref } = await newestBackup();
      assert.deepEqual([manifest.origin.kind, manifest.version], ['safety', 11]);
      assert.ok(manifest.bytes < 50_000, `${manifest.bytes} bytes`);
      await restore(ref, { conflict: 'replace' });
      assert.equal(await inData(DESCRIBE), before);
    });
  }

  for (const kind of ['volume', 'folder']) {
    it(`gives the earlier state of a ${kind} with the command that the restore has printed`, async () => {
      const [inPlace, id] =
        kind === 'volume' ? [inData, DATA] : [inFolder, `folder/node1${mounted}`];
      const change = 'rm -r app other; echo newer > app; echo newer > rows';
      const before = await inPlace(`${change}; ${DESCRIBE}`);
      const paths = ['rows', 'other', 'app/pages/first'].map((path) => `--only=${id}/${path}`);
      const restored = await cli.run([
        'restore',
        backup.id,
        ...paths,
        '--conflict=replace',
        '--yes',
      ]);
      assert.equal(await inPlace('cat other app/pages/first'), 'saved\nsaved\n', restored.err);
      assert.match((await cli.run(['list', 'prod', '--limit=1'])).out, /Safety backup \(files\)/);
      const [, printed = ''] =
        /"cluster-backup (restore \w+ --go-back)/.exec(restored.out + restored.err) ?? [];
      const { code, err } = await cli.run([...printed.split(' '), '--yes']);
      assert.equal(code, 0, err);
      assert.doesNotMatch(err, /\bstays?\. /);
      assert.equal(await inPlace(DESCRIBE), before);
    });
  }

  it('does not keep space from being freed in repositories', async () => {
    await inData('echo newer > rows');
    await restore(backup, files('rows'));
    assert.deepEqual(await findNeededData(openFolder(), 'prod'), new Map());
  });

  it('changes only its own files if their whole volume is selected', async () => {
    await inData('echo newer > rows; rm -r app/pages');
    await restore(backup, files('rows', 'app/pages/'));
    const { ref } = await newestBackup();
    await inData('echo later | tee other added app/pages/third');
    await restore(ref, only(DATA));
    assert.equal(await inData('cat rows other added'), 'newer\nlater\nlater\n');
    assert.equal(await inData('ls app/pages; ls large'), 'third\nlarge\n');
  });

  it('has the whole volume if two names in a restored folder are one file', async () => {
    const before = await inData(
      `echo newer > app/conf; ln -f app/conf app/pages/first; ${DESCRIBE}`,
    );
    await restore(backup, files('app/'));
    const { manifest, ref } = await newestBackup();
    assert.equal(manifest.version, 12);
    await restore(ref, { conflict: 'replace' });
    assert.equal(await inData(DESCRIBE), before);
  });

  it('loses no bytes of a replaced file that has another name', async () => {
    await inData('echo newer > rows; ln rows twin');
    await restore(backup, files('rows'));
    assert.equal(await inData('cat rows twin'), 'saved\nnewer\n');
    await restore((await newestBackup()).ref, { conflict: 'replace' });
    assert.equal(await inData('cat rows twin'), 'newer\nnewer\n');
  });

  it('opens with gpg and tar, and is not rehearsed', async () => {
    await inData('echo newer > rows');
    await restore(backup, files('rows'));
    const { manifest, path } = await newestBackup();
    const script = `gpg --homedir "$1" --batch --no-autostart --pinentry-mode loopback --passphrase "$2" -qd "$0" |
      tar -xO --wildcards '*.gz' | tar -xzO ./rows`;
    assert.equal(await run('sh', ['-c', script, path, site.fixture.folder, PASSPHRASE]), 'newer\n');
    const { code, err } = await cli.run(['verify', manifest.id, '--restore']);
    assert.notEqual(code, 0);
    assert.match(err, /has only the files that a restore has changed/);
  });

  it('is followed by the right bytes if those that the plan has kept are damaged', async () => {
    await inData('echo newer > rows');
    const kept = join(site.fixture.state, 'extracts');
    const plan = await site.fixture.plan(backup, site.cluster, { choices: files('rows') });
    const [folder = ''] = await readdir(kept);
    await flipByte(join(kept, folder, 'tar'));
    await site.fixture.runPlan(backup, site.cluster, plan);
    assert.equal(await inData('cat rows'), 'saved\n');
    assert.deepEqual(await readdir(kept), []);
  });
});
