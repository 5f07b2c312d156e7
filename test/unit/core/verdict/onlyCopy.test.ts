import assert from 'node:assert/strict';
import { stepsOfReason } from '../../../../src/cli/doctor/steps';
import { backupsOf } from '../../../../src/core/backups/backup';
import { DATA_DAMAGE } from '../../../../src/core/incremental/dataDamage';
import type { BackupFile } from '../../../../src/core/model';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { commands } from '../../../../src/ids';
import { remedyFor } from '../../../../src/vscode/ui/remedies';
import { backup, cluster } from '../../cli/mocks';

const created = '2026-11-21T10:00:00.786Z';
const damaged = (code: string) =>
  backup({ created, verification: { at: created, by: '1', result: 'damaged', code } });

/** The reason, and whether its next step, `repair` and the editor each offer a refill. */
function judge(...inFolder: BackupFile[]) {
  const copy = { ...backup({ created }), location: '/copies' };
  const list = { backups: backupsOf([...inFolder, copy]), vanished: [], unknown: [] };
  const config = cluster({ policy: { copies: [{ to: '/copies' }] } });
  const verdict = verdictOf(list, { name: 'prod', key: '' }, new Date('2026-11-21T11:00:00Z'));
  const reason = verdict.reasons.find(({ code }) => code === 'onlyCopy') ?? assert.fail();
  const steps = stepsOfReason(reason, { config, list, verdict } as never);
  const refills = [
    reason.next.includes('--refill'),
    steps.some(({ args }) => args.includes('--refill')),
    remedyFor('onlyCopy', verdict, list)?.command === commands.refillFolder,
  ];
  return { text: reason.text, refills };
}

describe('A backup that is only intact as a copy', () => {
  it('is called damaged, with its time as lists show it', () => {
    assert.match(
      judge(damaged('verify.storedHash')).text,
      /^The file of backup \w+ from 2026-11-21 10:00:00Z is damaged\. Its copy at \/copies is intact/,
    );
  });

  it('gets a refill everywhere for a missing file or damaged data, and otherwise nowhere', () => {
    const missing = { ...backup({ created }), state: 'missing' } as const;
    assert.deepEqual(judge(missing).refills, [true, true, true]);
    assert.deepEqual(judge(damaged(DATA_DAMAGE)).refills, [true, true, true]);
    assert.deepEqual(judge(damaged('verify.storedHash')).refills, [false, false, false]);
    assert.deepEqual(judge().refills, [false, false, false]);
  });
});
