import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import type { RestoreChoices } from '../../../src/core/model/model';
import type { BackupRef } from '../../../src/runtime/cluster/createClusterDependencies';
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
  const inData = (script: string) => site.inVolume('data', script);
  const files = (...paths: string[]) => only(...paths.map((path) => `${DATA}/${path}`));
  const restore = (source: BackupRef, choices: RestoreChoices) =>
    site.fixture.restore(source, site.cluster, { choices, safetyBackup: true });

  async function newestBackup() {
    const { clock } = site.fixture.context({});
    const [newest] = await openBackupFolder({ folder: dirname(site.backups), clock }).list('prod');
    assert.ok(newest);
    return { ...newest, ref: { ...backup, id: newest.manifest.id } };
  }

  before(async () => {
    site = await IncrementalSite.make();
    site.cluster.fields = {};
    await inData(FILL);
    backup = (await site.fixture.backUp(site.cluster)) as BackupRef;
    cli = new CliWorkspace(site.fixture.folder, { KEY: PASSPHRASE });
    const encryption = { passphrase: { env: 'KEY' } };
    await cli.configure({ prod: { system: 'swarm', host: site.engine.host, encryption } });
  });
  beforeEach(() => inData(FILL));
  after(() => site.remove());

  const cases: [string, string, string[]][] = [
    ['a replaced file', 'echo newer > rows; chown 7:8 rows; chmod 600 rows', ['rows']],
    ['files in a created folder', 'rm -r app/pages; echo newer > app/conf', ['app/']],
    ['a folder in the place of a file', 'rm rows; mkdir -p rows/a; echo x > rows/a/b', ['rows']],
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
    assert.equal(manifest.version, 2);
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
    const { code, err } = await cli.run(['rehearse', manifest.id]);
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
