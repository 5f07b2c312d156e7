import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { UpsunMock } from '../../mocks/upsun/contract';
import { SHOP } from '../../mocks/upsun/sample';
import { startUpsunMock } from '../../mocks/upsun/server';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';

describe('Upsun: going back on the command line', function () {
  this.timeout(120_000);
  let upsun: UpsunMock;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    upsun = await startUpsunMock();
    folder = await temporaryFolder('upsun-go-back');
  });
  after(async () => {
    await upsun.stop();
    await folder.remove();
  });

  it('advises a backup of the restored environment, and not of production', async () => {
    const project = upsun.project(SHOP);
    project.settings.data_retention = {
      staging: { max_backups: 20, default_config: { manual_count: 9, schedule: [] } },
    };
    const { apiAddress, authAddress } = upsun;
    const workspace = new CliWorkspace(join(folder.path, 'work'), { TOKEN: upsun.apiToken });
    await workspace.configure({
      shop: { system: 'upsun', project: SHOP, apiAddress, authAddress, token: { env: 'TOKEN' } },
    });
    const runAndReadAdvice = async (words: string[]) => {
      const { code, out, err } = await workspace.run([...words, '--yes']);
      assert.equal(code, 0, out + err);
      const [, advised = ''] = /"cluster-backup\s([^"]+)"[^"]*$/.exec(out) ?? [];
      return advised.split(/\s+/);
    };
    const id = project.backups.find(({ environment }) => environment === 'staging')?.id ?? '';
    const goBack = await runAndReadAdvice(['restore', id, '--to', 'shop']);
    assert.ok(goBack.includes('--go-back'), goBack.join(' '));
    const backUp = await runAndReadAdvice([...goBack, '--no-safety-backup']);
    assert.deepEqual(backUp.slice(0, 4), ['backup', 'shop', '--on', 'staging']);
  });
});
