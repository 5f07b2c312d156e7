import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { scheduledLabel } from '../../../../src/core/backups/hostedPolicy';
import { platformBackupsOf } from '../../../../src/core/backups/platformBackups';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import type { FolderRetention } from '../../../../src/core/config/policy';
import type { HostedBackup } from '../../../../src/core/model/model';
import { decideInStorages, prunedStorages } from '../../../../src/core/policy/prunedStorages';
import { backups, moments, policies } from './policies';
import { slowDecide } from './slowDecide';

const MODES = [{ id: 'file' }, { id: 'platform', hosted: true as const }];

const listings = fc
  .array(
    fc.record({
      time: moments.map((time) => time - (time % 1000) + 999),
      maker: fc.constantFrom('schedule', 'schedule', 'schedule', 'manual', 'safety', 'other'),
      state: fc.constantFrom(
        'ready',
        'ready',
        'ready',
        'ready',
        'ready',
        'failed',
        'inProgress',
        'restoring',
        'deleting',
      ),
      restore: fc.constantFrom<(true | string)[]>(true, true, true, 'It is too old'),
      bytes: fc.constantFrom(40, 100, 100),
    }),
    { maxLength: 20, size: 'max' },
  )
  .map((rows) =>
    rows.map(({ time, maker, ...rest }, at): HostedBackup => ({
      ...rest,
      id: `h${at}`,
      name: maker === 'schedule' ? scheduledLabel('1d', new Date(time)) : maker,
      ...((maker === 'manual' || maker === 'safety') && { origin: maker }),
      created: new Date(time).toISOString(),
      stateText: '',
      facts: [],
    })),
  );

/** What the releases before `keepManual` deleted on a platform. */
function deletedOnPlatform(policy: FolderRetention, listed: HostedBackup[], now: number): string[] {
  const scheduled = listed
    .filter(({ name }) => name.startsWith('auto-'))
    .map(({ id, state, restore, created = '', bytes = 0 }) => {
      const isDamaged = state === 'failed' || (state === 'ready' && restore !== true);
      const check: PolicyBackup['check'] = isDamaged
        ? 'damaged'
        : state === 'ready'
          ? 'ok'
          : 'none';
      return {
        id,
        state,
        check,
        bytes,
        created: Date.parse(created),
        scheduled: true,
        pinned: false,
        missing: false,
        alike: '',
      };
    });
  const { kept, stopped } = slowDecide({ ...policy, manualCount: undefined }, scheduled, now);
  const hasNewerReady = (time: number) =>
    scheduled.some(({ check, created }) => check === 'ok' && created > time);
  return scheduled
    .filter(({ id, state, created }) =>
      state === 'failed'
        ? !stopped && hasNewerReady(created)
        : state === 'ready' && !kept.includes(id),
    )
    .map(({ id }) => id);
}

function deletedInFolder(policy: FolderRetention, files: PolicyBackup[], now: number): string[] {
  const { kept } = slowDecide(policy, files, now);
  return files.flatMap(({ id }) => (kept.includes(id) ? [] : id));
}

describe('Retention: a policy of an earlier release', () => {
  for (const { id: mode, hosted } of MODES) {
    it(`deletes the same backups ${hosted ? 'on a platform' : 'in the backup folder'}, and none elsewhere`, async () => {
      let deletions = 0;
      const property = fc.property(
        policies,
        backups,
        listings,
        moments,
        (policy, files, listed, now) => {
          const all = [...files, ...platformBackupsOf({ backups: listed, warnings: [] })];
          const { decisions } = decideInStorages(
            prunedStorages(MODES, { ...policy, mode }),
            all,
            new Date(now),
          );
          const expected = hosted
            ? deletedOnPlatform(policy, listed, now)
            : deletedInFolder(policy, files, now);
          assert.deepEqual(
            decisions.flatMap(({ id, keep }) => (keep ? [] : id)),
            expected,
          );
          deletions += expected.length;
        },
      );
      await fc.assert(property, { numRuns: 1000 });
      assert.ok(deletions > 20, `only ${deletions} deletions were compared`);
    });
  }
});
