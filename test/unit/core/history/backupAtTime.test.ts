import assert from 'node:assert/strict';
import { type Backup, backupsOf, newerFirst } from '../../../../src/core/backups/backup';
import { platformBackupsOf } from '../../../../src/core/backups/platformBackups';
import { chooseBackupAtTime, type Wanted } from '../../../../src/core/history/backupAtTime';
import type { HostedBackup, HostedState, Manifest } from '../../../../src/core/model/model';
import { systemById } from '../../../../src/systems/registry';
import { backup } from '../../cli/mocks';

const iso = (time: string) => `2026-12-15T${time}Z`;
const made = (id: string, time: string, changes: Partial<Manifest> = {}) =>
  backup({ id, created: iso(time), sha256: { stored: id }, ...changes });
const choose = (backups: Backup[], time: string, wanted: Wanted = {}) =>
  chooseBackupAtTime([...backups].sort(newerFirst), {
    ...wanted,
    cluster: 'prod',
    time: Date.parse(iso(time)),
    zone: 'Europe/Berlin',
  });
const damaged = { verification: { at: iso('20:00:00'), by: '1', result: 'damaged' } } as const;

describe('The backup for a time', () => {
  const good = backupsOf([made('B', '12:00:05.400'), made('C', '14:00:00'), made('A', '10:00:00')]);

  it('is the newest at or before that second, in any order of the list', () => {
    for (const [time, id, seconds] of [
      ['10:00:00', 'A', 0],
      ['12:00:04', 'A', 7204],
      ['12:00:05', 'B', 0],
      ['23:00:00', 'C', 32_400],
    ] as const) {
      const choice = choose(good, time);
      assert.ok('used' in choice);
      assert.deepEqual([choice.used.id, choice.olderBySeconds], [id, seconds]);
    }
  });

  it('is described with its age, and with the next backup if that is closer', () => {
    const messages = ['10:30:00', '12:00:00'].map((time) => {
      const choice = choose(good, time);
      return 'used' in choice && choice.message;
    });
    assert.deepEqual(messages, [
      'Using backup A of "prod" from 2026-12-15 10:00:00Z, 30 minutes before 2026-12-15 11:30:00 (Europe/Berlin).',
      'Using backup A of "prod" from 2026-12-15 10:00:00Z, 2 hours before 2026-12-15 13:00:00 (Europe/Berlin). The next backup is from 2026-12-15 12:00:05Z.',
    ]);
  });

  it('is never damaged, missing, partial or incomplete', () => {
    const backups = [
      made('older', '09:00:00', damaged),
      made('A', '10:00:00', { scope: { parts: ['raft'], whole: true } }),
      made('D', '10:01:00', damaged),
      { ...made('M', '10:02:00'), state: 'missing' as const },
      made('P', '10:03:00', { scope: { only: [{ kind: 'stack', name: 'web' }] } }),
      made('I', '10:04:00', { incomplete: ['volume/node1/data'] }),
    ];
    const choice = choose(backupsOf(backups), '11:00:00');
    assert.ok('used' in choice);
    assert.equal(choice.used.id, 'A');
    assert.equal(
      choice.warning,
      'Skipped 4 backups: I (incomplete), P (partial), M (missing), D (damaged).',
    );
  });

  it('has what the policy asks for, or covers the path that is read', () => {
    const backups = backupsOf([
      made('complete', '09:00:00'),
      made('definitions', '10:00:00', { scope: { parts: ['definitions'] } }),
    ]);
    const usedFor = (wanted: Wanted) => {
      const choice = choose(backups, '11:00:00', { definition: systemById('swarm'), ...wanted });
      return 'used' in choice && choice.used.id;
    };
    const policy = { parts: ['definitions'] };
    assert.equal(usedFor({}), 'complete');
    assert.equal(usedFor({ policy }), 'definitions');
    assert.equal(usedFor({ paths: ['service/web'] }), 'definitions');
    assert.equal(usedFor({ policy, paths: ['volume/node1/data/'] }), 'complete');
  });

  it('on a platform is finished and has a time', () => {
    const hosted = (id: string, state: HostedState, time?: string): HostedBackup => ({
      id,
      name: id,
      state,
      stateText: state,
      facts: [],
      ...(time !== undefined && { created: iso(time) }),
    });
    const choice = choose(
      platformBackupsOf({
        warnings: [],
        backups: [
          hosted('undated', 'ready'),
          hosted('running', 'inProgress', '10:02:00'),
          hosted('broken', 'failed', '10:01:00'),
          hosted('A', 'ready', '10:00:00'),
        ],
      }),
      '11:00:00',
    );
    assert.ok('used' in choice);
    assert.equal(choice.used.id, 'A');
    assert.equal(choice.warning, 'Skipped 2 backups: running (unavailable), broken (failed).');
  });

  it('does not exist before the oldest usable backup', () => {
    const choice = choose([...good, ...backupsOf([made('D', '08:00:00', damaged)])], '09:00:00');
    assert.ok('problem' in choice);
    const { message, next } = choice.problem;
    assert.match(message, /no usable .*"prod".* before 2026-12-15 10:00:00 \(Europe\/Berlin\)/);
    assert.match(message, /Skipped 1 .* D \(damaged\)/);
    assert.match(next, /2026-12-15 10:00:00Z or later.* oldest usable/);
    assert.match(JSON.stringify(choose([], '09:00:00')), /no backup of .*Make a backup/);
  });

  it('is an imported file only by the time of its content, not of its import', () => {
    const origin = { kind: 'adopted' } as const;
    const backups = backupsOf([
      made('A', '10:00:00'),
      made('verified', '10:30:00', { origin, snapshot: { time: iso('08:00:00') } }),
      made('encrypted', '10:31:00', { origin, snapshot: undefined }),
    ]);
    const late = choose(backups, '11:00:00');
    const early = choose(backups, '09:00:00');
    assert.ok('used' in late && 'used' in early);
    assert.deepEqual([late.used.id, early.used.id], ['A', 'verified']);
    assert.equal(late.warning, 'Skipped 1 backup: encrypted (undated).');
  });

  it('must be selected by its ID if all candidates were skipped', () => {
    const choice = choose(backupsOf([made('P', '10:00:00', { incomplete: ['a'] })]), '11:00:00');
    assert.match(JSON.stringify(choice), /select it by its ID/);
  });
});
