import assert from 'node:assert/strict';
import { consul } from '../../../../src/systems/consul/definition';
import { mockSetup, USER_FILE } from './mockSetup';

const DAY_MS = 86_400_000;

describe('adding a cluster that has backups', () => {
  const backups = Array.from({ length: 20 }, (_, days) => ({
    id: `day${days}`,
    created: Date.now() - days * DAY_MS,
    scheduled: true,
    check: 'ok',
    bytes: 1,
    ...(days > 9 && { copyOnly: 'vanished' }),
  }));

  async function add(list: object, file: object = {}) {
    const setup = mockSetup({
      system: consul,
      fields: { address: 'http://127.0.0.1:8500' },
      answers: ['Add without a Backup'],
      files: { [USER_FILE]: { encryption: { publicKeys: ['key.asc'] }, ...file } },
      operations: { clusterBackups: () => ({ backups: [], unknown: [], ...list }) },
    });
    await setup.run();
    const [{ policy } = {}] = Object.values(setup.clusters());
    const { schedules } = policy as { schedules: { interval: string; count: number }[] };
    return { schedules, shown: setup.summaries[0]?.['Schedule'], notes: setup.shown.join('\n') };
  }

  it('proposes schedules that keep them, also those that are only copies', async () => {
    const { schedules, shown } = await add({ backups });
    assert.ok((schedules.find(({ interval }) => interval === '1d')?.count ?? 0) > 14);
    assert.doesNotMatch(shown ?? '', /up to 14 backups/);
  });

  it('says how much room it has', async () => {
    const { notes } = await add({ backups });
    assert.match(
      notes,
      /has 20 backups\. Its policy has room for them, and for as many new ones\./,
    );
  });

  it("overrides the file's schedules if those would delete some", async () => {
    const policy = { schedules: [{ interval: '1d', count: 2 }] };
    const { schedules } = await add({ backups }, { policy });
    assert.ok((schedules[0]?.count ?? 0) > 14);
  });

  it('sets no schedule while its backups are not known', async () => {
    const error = { message: 'It is not mounted.' };
    const { schedules } = await add({ unknown: [{ what: 'backupFolder', error }] });
    assert.deepEqual(schedules, []);
  });
});
