import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { UpsunMock } from '../../mocks/upsun/contract';
import { startUpsunMock } from '../../mocks/upsun/server';
import { temporaryFolder } from '../../programs/folders';
import {
  addUnnamed,
  assertHasKeptSettings,
  KEPT_SETTINGS,
  NO_AGENT,
} from '../cli/support/addAgain';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { onTerminal } from '../cli/support/onTerminal';
import { inSummary, named } from '../cli/support/setupAnswers';

describe('Upsun (mock): a cluster that is renamed or removed', function () {
  this.timeout(120_000);
  let mock: UpsunMock;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let fields: Record<string, string>;

  async function run(line: string): Promise<string> {
    const { code, out, err } = await at.run(line.split(' '));
    assert.equal(code, 0, out + err);
    return out.trim();
  }

  beforeEach(async () => {
    [mock, folder] = await Promise.all([startUpsunMock(), temporaryFolder('upsun-change')]);
    at = new CliWorkspace(folder.path, { TOKEN: mock.apiToken, PASSPHRASE: 'a long phrase' });
    const { apiAddress, authAddress } = mock;
    fields = { apiAddress, authAddress, project: mock.project().project.id };
    const token = { env: 'TOKEN' };
    await at.configure({ shop: { system: 'upsun', ...fields, token, ...KEPT_SETTINGS } });
    mock.project().backups.length = 0;
    const production = { max_backups: 50, default_config: { manual_count: 30, schedule: [] } };
    mock.project().settings.data_retention = { production };
  });
  afterEach(async () => {
    await Promise.all([mock.stop(), folder.remove()]);
    assert.deepEqual(mock.violations, []);
  });

  it('keeps its pins, policy, scheduled backups and activities under a new name and folder', async () => {
    await run('agent --once');
    const scheduled = await run('list shop --quiet');
    await run(`manage pin ${await run('backup shop --yes --quiet')}`);
    const listed = await run('list shop --json');
    assert.match(listed, /"pinned": true/);
    assert.match(listed, /"origin": "schedule"/);

    const { code, text } = await onTerminal(at, 'cluster-backup init shop', [
      ...named('store'),
      inSummary('backup folder'),
      [/Move the backups to.*: /, './moved'],
      inSummary('save without a backup'),
      NO_AGENT,
    ]);
    assert.equal(code, 0, text);

    await assertHasKeptSettings(at, 'store');
    assert.ok(!existsSync(join(at.backupFolder, 'shop')));
    assert.equal(await run('list store --json'), listed.replaceAll('"shop"', '"store"'));
    const { activities } = (await at.json(['manage', 'activities'])) as {
      activities: { cluster: string }[];
    };
    assert.deepEqual(new Set(activities.map(({ cluster }) => cluster)), new Set(['store']));
    await run('agent --once');
    assert.equal(mock.project().backups.length, 2, `${scheduled} is today's scheduled backup`);
  });

  it('gets its name and settings back, although the set-up adds its organisation', async () => {
    await run('manage remove shop --yes');
    const organization = mock.organizations[0]?.id ?? '';
    await addUnnamed(at, 'upsun', { ...fields, organization, token: 'env:TOKEN' });
    await assertHasKeptSettings(at, 'shop');
  });
});
