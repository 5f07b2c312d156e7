import assert from 'node:assert/strict';
import { makeBackup, platformTimestamp } from '../../mocks/upsun/factories';
import { recordFailedRestore } from '../../mocks/upsun/failedRestore';
import { storeVariable } from '../../mocks/upsun/variables';
import { waitFor } from '../../programs/wait';
import { exportWorkspace, type ExportWorkspace } from './exportWorkspace';
import { UpsunFixture } from './fixture';

describe('Upsun (mock): a backup on the platform of half-restored data', () => {
  let site: UpsunFixture;
  let shop: ExportWorkspace;
  let good: string;
  const project = () => site.mockServer.project();
  const marked = async () => (await site.list()).flatMap((one) => (one.halfRestored ? one.id : []));

  function add(minutesAgo: number, environment = 'main') {
    const created = platformTimestamp(Date.now() - minutesAgo * 60_000);
    const backup = makeBackup({ environment, created_at: created, automated: true });
    project().backups.push(backup);
    return backup.id;
  }
  const fail = (fields = {}) => recordFailedRestore(project(), Date.now() - 600_000, fields);

  beforeEach(async () => {
    site = await UpsunFixture.start();
    project().backups.length = 0;
    good = add(11);
    const platform = { mock: site.mockServer, main: { project: project().project.id }, env: {} };
    shop = await exportWorkspace(platform, { fields: { policy: undefined } });
  });
  afterEach(async () => {
    await shop.remove();
    await site.finish();
  });

  it('is named as such and not proposed, also after the data was kept', async () => {
    fail();
    const mixed = add(9);
    add(9, 'staging');
    assert.deepEqual(await marked(), [mixed]);
    await shop.run('repair shop --keep --yes');
    assert.match(await shop.run('status shop', 4), /made during an unfinished restore/);
    assert.match(await shop.run('list shop'), new RegExp(`${mixed} HALF RESTORED`));
    assert.match(await shop.run(`show ${mixed}`), /Half restored.*dump\/db\/main/);
    assert.match(await shop.run('restore shop --dry-run'), new RegExp(`Using backup ${good}`));
    assert.match(await shop.run(`restore ${mixed} --dry-run`), /mix of two states/);
    assert.match(await shop.run(`manage delete ${good} --dry-run`), /last backup of main/);
    await shop.run('backup shop --yes');
    assert.deepEqual(await marked(), [mixed]);
    await shop.run('status shop');
  });

  it('is marked if it is still being made when the restore ends', async () => {
    fail();
    site.mockServer.hold(true);
    const making = site.operations.backup({ cluster: await site.cluster() }, site.context());
    await waitFor('the request', () => site.sent(/^POST .*backup/)[0], { timeoutMs: 60_000 });
    await shop.run('repair shop --keep --yes');
    site.mockServer.hold(false);
    assert.deepEqual((await making).hosted?.halfRestored, ['dump/db/main']);
    assert.equal((await marked()).length, 1);
  });

  it('does not end the unfinished restore, as a good backup does', async () => {
    fail();
    const mixed = add(9);
    await shop.run(`restore ${mixed} --yes`);
    await shop.run(`restore ${good} --yes --answer target=staging`);
    assert.match(await shop.run('repair shop', 4), /Half restored: /);
    await shop.run(`restore ${good} --yes`);
    await shop.run('backup shop --yes');
    await shop.run('repair shop');
    assert.equal((await marked()).length, 3, 'with both safety backups of main');
  });

  it('stays possible while the restore may run on another machine', async () => {
    fail({ hasEnded: false });
    const output = await shop.run(`restore ${good} --yes`);
    assert.match(output, /The new backup: Half restored when/);
    assert.match(await shop.run('repair shop', 4), /Half restored: /);
    const [, printed] = /began, run "cluster-backup (.+?)"/.exec(output) ?? assert.fail(output);
    assert.match(await shop.run(`${printed} --yes`), /Later backups count as good/);
    await shop.run('backup shop --yes');
    await shop.run('repair shop');
  });

  it('is only one of the environment that was written', async () => {
    fail({ marks: [{ id: 'dump/db/main@staging' }] });
    add(9);
    const mixed = add(9, 'staging');
    assert.deepEqual(await marked(), [mixed]);
    project().environments = project().environments.filter(({ id }) => id !== 'staging');
    await shop.run('repair shop --keep --yes');
    assert.deepEqual(project().variables, []);
  });

  it('is not ruled out if a record is damaged, which prevents no restore', async () => {
    storeVariable(project(), undefined, { name: 'cluster-backup:restore-1', value: '{' });
    assert.match(await shop.run('status shop', 4), /can't be read/);
    assert.match(await shop.run(`restore ${good} --yes`), /not known whether/);
  });
});
