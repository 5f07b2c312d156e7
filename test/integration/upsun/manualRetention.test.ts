import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { UpsunMock } from '../../mocks/upsun/contract';
import { SHOP } from '../../mocks/upsun/sample';
import { startUpsunMock } from '../../mocks/upsun/server';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';

describe('Upsun: keepManual on the command line', function () {
  this.timeout(120_000);
  let upsun: UpsunMock;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let workspace: CliWorkspace;

  before(async () => {
    upsun = await startUpsunMock();
    upsun.project(SHOP).settings.data_retention = {
      production: { max_backups: 20, default_config: { manual_count: 9, schedule: [] } },
    };
    folder = await temporaryFolder('upsun-manual');
    const { apiAddress, authAddress } = upsun;
    const token = { env: 'SHOP_TOKEN' };
    workspace = new CliWorkspace(join(folder.path, 'work'));
    await workspace.configure({
      shop: {
        system: 'upsun',
        project: SHOP,
        apiAddress,
        authAddress,
        token,
        policy: { keepManual: 1 },
      },
    });
  });
  after(async () => {
    await upsun.stop();
    await folder.remove();
  });

  const ids = () =>
    upsun
      .project(SHOP)
      .backups.map(({ id }) => id)
      .sort();
  const run = async (...words: string[]) => {
    const { code, out, err } = await workspace.run(words, { SHOP_TOKEN: upsun.apiToken });
    assert.equal(code, 0, out + err);
    return out.trim();
  };

  it('deletes only its own older backup, and says how long the new one stays', async () => {
    const ofOthers = ids();
    await run('backup', 'shop', '--yes');
    const id = await run('backup', 'shop', '--yes', '--quiet');
    assert.deepEqual(ids(), [...ofOthers, id].sort());
    assert.match(await run('show', id), /^Kept +Until 1 more manual backup is made$/m);
    const plan = await run('prune', 'shop', '--dry-run');
    assert.match(plan, /platform +not made by Cluster Backup/);
    assert.doesNotMatch(plan, /no backups to prune/);
  });

  it('does not let the agent fail for an unrestorable backup of others', async () => {
    await run('agent', '--once');
  });
});
