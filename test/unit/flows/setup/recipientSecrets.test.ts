import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SetupCaller } from '../../../../src/flows/setup/caller';
import { giveToSchedules } from '../../../../src/flows/setup/recipientSecrets';
import { readAgentSecrets } from '../../../../src/servers/agentSecrets';
import { temporaryFolder } from '../../../programs/folders';
import { sampleEntry } from '../../../support/editor/entries';
import { installSchedulers } from '../../../support/machines/schedulers';

const AGENT = 'cluster-backup agent --config /prod.jsonc --once --quiet';

describe('The secret of a recipient that the editor adds, with a stand-in for crontab', () => {
  const { PATH = '' } = process.env;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  beforeEach(async () => {
    folder = await temporaryFolder('recipient');
    await installSchedulers(folder.path, join(folder.path, 'table'));
    process.env['PATH'] = `${folder.path}:${PATH}`;
  });
  afterEach(async () => {
    process.env['PATH'] = PATH;
    await folder.remove();
  });

  async function add(crontab: string, runners: object[] = []) {
    await writeFile(join(folder.path, 'table'), crontab);
    const userConfigFile = join(folder.path, 'cluster-backup.jsonc');
    const tones: unknown[] = [];
    const mockCaller = {
      schedules: () => Promise.resolve({ userConfigFile, isOnlyStore: false }),
      dialog: { note: (_: string, tone: unknown) => tones.push(tone) },
      machine: { call: () => Promise.resolve({ backups: [], unknown: [], observed: { runners } }) },
    } as unknown as SetupCaller;
    const policy = { schedules: [{ interval: '1d', count: 4 }] };
    const cluster = { ...sampleEntry('consul').config, file: '/prod.jsonc', policy };
    await giveToSchedules(mockCaller, cluster, 'chat', 'address');
    const isStored = 'CLUSTER_BACKUP_SECRET_CHAT' in (await readAgentSecrets(userConfigFile));
    return { isStored, warns: tones.includes('warning') };
  }

  it('reaches the schedules that run in the background', async () => {
    const line = `* * * * * ${AGENT}`;
    assert.deepEqual(await add(line), { isStored: true, warns: false });
  });

  it('is written to no file without such schedules', async () => {
    assert.deepEqual(await add(''), { isStored: false, warns: false });
  });

  it('causes a warning if the agent does not read that file', async () => {
    assert.ok((await add('', [{ kind: 'agent', at: Date.now(), isRunning: true }])).warns);
  });
});
