import assert from 'node:assert/strict';
import { stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { PlanLine } from '../../../../src/core/model/plan';
import {
  type RecordRun,
  scheduledBackup,
  type ScheduledRun,
} from '../../../../src/core/operations/scheduledRuns';
import type { BackupFolder, ClusterDependencies } from '../../../../src/core/ports';
import type { LocalBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { createEncryptor } from '../../../../src/openpgp/encryptor';
import { temporaryBackupFolder, writeBackup } from '../../backupFolder/fixtures';
import { coreContext, assertFails, lettersFormat, lettersSystem } from '../mocks';
import { notCalled } from '../../../support/capabilities';

const NOW = new Date('2026-11-22T12:00:00.000Z');
const SINCE = '2026-11-22T11:00:00.000Z';

describe('a scheduled backup', () => {
  let backupFolder: LocalBackupFolder;
  let remove: () => Promise<void>;
  let story: string[];
  let items: PlanLine[];

  beforeEach(async () => {
    ({ backupFolder, remove } = await temporaryBackupFolder());
    [story, items] = [[], []];
  });
  afterEach(() => remove());

  const deps = (
    over: Partial<BackupFolder> = {},
    definition = lettersSystem(),
  ): ClusterDependencies => ({
    name: 'prod',
    definition,
    adapter: {
      backup: () => {
        story.push('asked');
        const stream = Readable.from([Buffer.from('to the end')]);
        return Promise.resolve({ stream, notes: [] });
      },
      interrupted: () => Promise.resolve(['a service']),
      resume: () => {
        story.push('resumed');
        return Promise.resolve([]);
      },
    } as never,
    backupFolder: { ...backupFolder, ...over },
    format: lettersFormat,
    encryptor: createEncryptor(),
    encryption: { kind: 'none' },
    decryption: {},
  });
  const record: RecordRun = (c, run) => {
    story.push('recorded');
    return run(c);
  };
  const run = (of = deps(), more: Partial<ScheduledRun> = {}, now = NOW) =>
    scheduledBackup(of, { schedule: '1h', since: SINCE, ...more }, record, {
      ...coreContext(),
      clock: { now: () => now },
    });
  const made = async () => (await backupFolder.list('prod')).map(({ manifest }) => manifest.id);
  async function addBackup(created: string, kind: 'schedule' | 'manual' = 'schedule') {
    const { manifest } = await writeBackup(backupFolder, Buffer.from('x'), {
      created: new Date(created),
    });
    const origin = kind === 'schedule' ? { kind, schedule: '1h' } : { kind };
    await backupFolder.update(manifest.id, (before) => ({ ...before, origin }));
  }

  it('runs the before hook and the cleanup first, and records its schedule', async () => {
    const before = () => Promise.resolve(void story.push('hook'));
    const { id } = (await run(deps(), { before })) ?? {};
    assert.deepEqual(story, ['recorded', 'hook', 'resumed', 'asked']);
    const { origin, created } = (await backupFolder.get(id ?? ''))?.manifest ?? {};
    assert.deepEqual(origin, { kind: 'schedule', schedule: '1h' });
    assert.equal(created, NOW.toISOString(), 'the moment it was begun');
    await (await backupFolder.lock('prod', 'test')).release();
  });

  it('deletes the partial file of a killed backup once it has the lock', async () => {
    const lock = await backupFolder.lock('prod', 'backup');
    const left = join(backupFolder.location, 'prod', 'killed.snap.partial');
    await writeFile(left, 'half');
    await lock.release();
    assert.ok((await run()) !== undefined);
    await assert.rejects(stat(left), /ENOENT/);
  });

  it('is not made if a before hook fails', async () => {
    const before = () => Promise.reject(new Error('No.'));
    await assert.rejects(run(deps(), { before }), /No\./);
    assert.deepEqual([story, await made()], [['recorded'], []]);
    await (await backupFolder.lock('prod', 'test')).release();
  });

  it('is not made if one was started at or after the scheduled time', async () => {
    await addBackup(SINCE);
    assert.equal(await run(), undefined);
    assert.deepEqual(story, []);
  });

  it('is made if the existing backups are older, manual or dated in the future', async () => {
    await addBackup('2026-11-22T10:59:59.999Z');
    await addBackup('2026-11-22T11:30:00.000Z', 'manual');
    await addBackup('2026-11-22T12:00:00.001Z');
    assert.ok((await run()) !== undefined);
    assert.equal((await made()).length, 4);
  });

  it('is not repeated for its scheduled time, even if it was deleted', async () => {
    await addBackup('2026-11-22T09:00:00.000Z');
    const { id } = (await run()) ?? {};
    await backupFolder.remove(id ?? '');
    assert.equal(await run(), undefined);
    assert.deepEqual(
      story,
      ['recorded', 'resumed', 'asked'],
      'nothing was begun for the second one',
    );
    const next = '2026-11-22T13:00:00.000Z';
    assert.ok((await run(deps(), { since: next }, new Date(next))) !== undefined);
  });

  it('is repeated if it was deleted and no good backup is left', async () => {
    await addBackup('2026-11-22T09:00:00.000Z');
    const { id } = (await run()) ?? {};
    await backupFolder.remove(id ?? '');
    const [other] = await backupFolder.list('prod');
    const verification = { result: 'damaged' as const, at: NOW.toISOString(), by: '1.0.0' };
    await backupFolder.update(other?.manifest.id ?? '', (before) => ({ ...before, verification }));
    assert.ok((await run()) !== undefined);
  });

  it('is not repeated if the clock is set back by up to an hour, but is if it is set back more', async () => {
    assert.ok((await run(deps(), {}, new Date('2026-11-22T12:30:00Z'))) !== undefined);
    assert.equal(await run(deps(), {}, new Date('2026-11-22T11:30:00Z')), undefined);
    assert.ok((await run(deps(), {}, new Date('2026-11-22T11:29:59Z'))) !== undefined);
  });

  it('is made even if its scheduled time cannot be recorded', async () => {
    const full = () => Promise.reject(new Error('There is no room.'));
    const lastScheduled = { ...backupFolder.records.lastScheduled, write: full };
    const records = { ...backupFolder.records, lastScheduled };
    assert.ok((await run(deps({ records }))) !== undefined);
    assert.equal((await made()).length, 1);
  });

  it('has its scheduled time recorded only after it is made', async () => {
    const before = () => Promise.reject(new Error('No.'));
    await assert.rejects(run(deps(), { before }));
    assert.equal(await backupFolder.records.lastScheduled.read('prod'), undefined);
    await run();
    const served = { moment: Date.parse(SINCE), at: NOW.getTime() };
    assert.deepEqual(await backupFolder.records.lastScheduled.read('prod'), served);
  });

  it('is not made twice, because the check for an existing backup comes after the lock', async () => {
    let release: () => void = () => undefined;
    const first = new Promise<void>((done) => (release = done));
    // The second run requests the lock before the first has started, and gets it when the first has finished.
    const lock: BackupFolder['lock'] = async (...args) => {
      await first;
      return backupFolder.lock(...args);
    };
    const second = run(deps({ lock }));
    assert.ok((await run()) !== undefined);
    release();
    assert.equal(await second, undefined);
    assert.equal((await made()).length, 1);
  });

  it('fails at once if the cluster is locked', async () => {
    const held = await backupFolder.lock('prod', 'restore');
    await assertFails(run(), 'vault.locked');
    await held.release();
    assert.deepEqual([story, await made()], [[], []]);
  });

  it('fails instead of asking if the plan has a blocker or a destructive step', async () => {
    const announcing = lettersSystem({ backupPlan: { plan: () => Promise.resolve({ items }) } });
    items = [{ severity: 'blocker', code: 'x.stop', title: 'It is broken', detail: 'Mend it' }];
    const blocked = await assertFails(
      run(deps({}, announcing)),
      'core.backupBlocked',
      /It is broken/,
    );
    assert.equal(blocked.next, 'Mend it.');
    items = [{ severity: 'warning', code: 'x.off', title: 'Services stop', destructive: true }];
    await assertFails(
      run(deps({}, announcing)),
      'core.backupBlocked',
      /can't run automatically.*Services stop/,
    );
    assert.deepEqual(await made(), []);
    items = [{ severity: 'warning', code: 'x.slow', title: 'It is slow' }];
    assert.ok((await run(deps({}, announcing))) !== undefined);
  });

  it('also runs if the platform has its own schedules', async () => {
    const own = lettersSystem({ retention: { open: notCalled } });
    assert.ok((await run(deps({}, own))) !== undefined);
  });
});
