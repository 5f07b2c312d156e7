import assert from 'node:assert/strict';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import type { PolicyConfig } from '../../../../src/core/config/policy';
import { verifyScheduleOf } from '../../../../src/core/schedule/verificationDue';
import type { Observations, Runner } from '../../../../src/core/backups/observations';
import { settingsOffReason } from '../../../../src/core/verdict/settingsOff';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { NOW } from '../backups/files';

const DAY = 24;
const ago = (hours: number) => NOW.getTime() - hours * 3_600_000;

function backup(hours: number, more: Partial<PolicyBackup> = {}): PolicyBackup {
  const facts = { scheduled: false, pinned: false, missing: false, bytes: 1, alike: '' };
  return { id: `b${hours}`, created: ago(hours), check: 'ok', ...facts, ...more };
}

function codesOf(backups: PolicyBackup[], policy?: PolicyConfig, observed?: Observations) {
  const list = { backups, vanished: [], unknown: [], observed };
  const { state, reasons } = verdictOf(list, { name: 'prod', key: '', policy }, NOW);
  assert.equal(state, reasons.length === 0 ? 'restorable' : 'atRisk');
  return reasons.map(({ code }) => code).join();
}

describe('The verdict after a recovery', () => {
  it('is at risk only for settings that decide what is backed up or copied', () => {
    const isAtRisk = (...path: string[]) => settingsOffReason([{ path, value: 1 }]) !== undefined;
    assert.deepEqual([isAtRisk('copies'), isAtRisk('policy', 'rehearse')], [true, false]);
  });
});

describe('The verdict of incremental data', () => {
  const unread = (hours: number, size = 1e9) => backup(hours, { incremental: { size, added: 1 } });
  const read = (hours: number, readHours = hours) => ({
    ...unread(hours),
    checked: ago(readHours),
  });

  it('has a default schedule, which the policy replaces', () => {
    assert.deepEqual(verifyScheduleOf({}, [backup(1), unread(2)]), { every: '90d' });
    assert.deepEqual(verifyScheduleOf({ verify: { every: '1y' } }, [unread(2)]), { every: '1y' });
    assert.equal(verifyScheduleOf({}, [backup(1)]), undefined);
  });

  it('is at risk if no backup was ever read, although the newest is recent', () => {
    assert.equal(codesOf([unread(0), unread(DAY)]), '');
    assert.equal(codesOf([unread(0), unread(3 * DAY)]), 'dataUnread');
    assert.equal(codesOf([read(0), unread(3 * DAY)]), '');
    assert.equal(codesOf([backup(0), unread(3 * DAY)]), '');
  });

  it('allows for the time that large data takes', () => {
    assert.equal(codesOf([unread(5 * DAY, 10e12)]), '');
    assert.equal(codesOf([unread(7 * DAY, 10e12)]), 'dataUnread');
  });

  it('is at risk once the last reading is older than the interval', () => {
    const backups = [unread(10 * DAY), read(40 * DAY)];
    assert.equal(codesOf(backups), '');
    assert.equal(codesOf(backups, { verify: { every: '30d' } }), 'dataUnread');
    assert.equal(codesOf([read(100 * DAY)]), 'dataUnread');
    assert.equal(codesOf([unread(1), read(100 * DAY)]), '');
  });

  it('does not count a reading with a future date', () => {
    assert.equal(codesOf([read(3 * DAY, -DAY)]), 'dataUnread');
  });
});

describe('The verdict of a cluster with schedules', () => {
  const daily = { schedules: [{ interval: '1d', count: 7 }] };
  const scheduled = backup(12, { scheduled: true });
  const runner = (kind: Runner['kind'], hours: number, isRunning = false): Runner => ({
    kind,
    host: 'other',
    at: ago(hours),
    isRunning,
  });
  const withRunners = (backups: PolicyBackup[], ...runners: Runner[]) =>
    codesOf(backups, daily, { runners });

  it('is at risk as soon as the agent or the editor has stopped', () => {
    assert.equal(withRunners([scheduled], runner('agent', 0, true)), '');
    assert.equal(withRunners([scheduled], runner('agent', 1)), 'notRunning');
    assert.equal(withRunners([scheduled], runner('editor', 1), runner('agent', 0, true)), '');
  });

  it('counts cron until it has missed a scheduled time', () => {
    assert.equal(withRunners([scheduled], runner('once', 12)), '');
    assert.equal(withRunners([backup(1)], runner('once', 36)), 'notRunning');
  });

  it('counts the cron line of "agent start" until it has missed four runs', () => {
    const cron = (hours: number) => ({ ...runner('once', hours), everyMinutes: 15 });
    assert.equal(withRunners([scheduled], cron(1)), '');
    assert.equal(withRunners([scheduled], cron(1.1)), 'notRunning');
  });

  it('counts an earlier release, which leaves only its backups', () => {
    assert.equal(withRunners([scheduled]), '');
    assert.equal(withRunners([scheduled], runner('editor', 30)), '');
    assert.equal(withRunners([backup(1), backup(36, { scheduled: true })]), 'notRunning');
  });

  it('leaves some minutes to set up the agent', () => {
    assert.equal(withRunners([backup(0.1)]), '');
    assert.equal(withRunners([backup(1)]), 'notRunning');
  });

  it('has no such reason without schedules, without records, or next to an overdue backup', () => {
    assert.equal(codesOf([backup(1)], { schedules: [] }, { runners: [] }), '');
    assert.equal(codesOf([backup(1)], daily, {}), '');
    assert.equal(withRunners([backup(36)]), 'overdue');
  });
});

describe('The verdict of a backup that needs other secrets', () => {
  it('is at risk until there is a newer backup', () => {
    const observed: Observations = {
      keys: { id: 'b2', ofBackup: '1 of 1', ofCluster: '2 of 3' },
      unopened: { id: 'b2', by: 'lost' },
    };
    assert.equal(codesOf([backup(2)], {}, observed), 'notOpened,keysChanged');
    assert.equal(codesOf([backup(1), backup(2)], {}, observed), '');
  });
});
