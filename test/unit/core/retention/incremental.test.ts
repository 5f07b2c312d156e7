import assert from 'node:assert/strict';
import { backupsOf } from '../../../../src/core/backups/backup';
import type { FolderRetention } from '../../../../src/core/config/policy';
import type { Manifest } from '../../../../src/core/model/model';
import { keptAtLocation } from '../../../../src/core/operations/copy/copyRetention';
import { decideRetention } from '../../../../src/core/retention/decide';
import { backup } from '../../cli/mocks';

const NOW = new Date('2026-11-09T12:00:00Z');
const at = NOW.toISOString();
const intact = { at, by: '1', result: 'ok' } as const;

const ofDay = (day: number, more: Partial<Manifest> = {}) =>
  backup({
    id: `01M7ZEBK3TDFBQDZW6BKEAYA3${day}`,
    created: `2026-11-0${day}T12:00:00.000Z`,
    sha256: { stored: String(day).repeat(64) },
    incremental: { repositories: [], contents: [], added: 0 },
    verification: intact,
    ...more,
  });

describe('The retention of incremental backups', () => {
  it('keeps the newest backup whose data was read, while a newer one waits for its verification', () => {
    const read = { verification: { ...intact, dataRead: at } };
    const kept = (policy: FolderRetention, newest = {}) =>
      decideRetention(
        policy,
        backupsOf([ofDay(3, newest), ofDay(2, read), ofDay(1, read)]),
        NOW,
      ).decisions.map(({ keep }) => keep);
    const policy = { manualCount: 1, verify: { every: '1d' } };

    assert.deepEqual(kept(policy), [true, true, false]);
    assert.deepEqual(kept(policy, read), [true, false, false]);
    assert.deepEqual(kept({ manualCount: 1 }), [true, true, false]);
  });

  it('keeps the copy of the last restored backup if that is damaged in the backup folder', () => {
    const damaged = ofDay(1, { restored: at, verification: { ...intact, result: 'damaged' } });
    const located = backupsOf([ofDay(2), damaged, { ...ofDay(1), location: '/copies' }]).map(
      (one) => ({
        backup: one,
        source: undefined,
        copies: [],
        unreadable: undefined,
        hasVanished: false,
      }),
    );
    assert.equal(
      keptAtLocation({ policy: { manualCount: 1 }, keep: undefined }, located, {
        trusted: NOW.getTime(),
        misdated: [],
      }).byPolicy.size,
      2,
    );
  });
});
