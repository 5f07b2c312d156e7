import assert from 'node:assert/strict';
import { stepsFor } from '../../../../src/cli/doctor/steps';
import { backupsOf, deletedFromFolder } from '../../../../src/core/backups/backup';
import { DATA_DAMAGE } from '../../../../src/core/incremental/dataDamage';
import type { BackupFile } from '../../../../src/core/model/model';
import { policyStatusOf } from '../../../../src/core/policy/policyStatus';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { commands } from '../../../../src/ids';
import { clusterState } from '../../../../src/sheets/clusterState';
import { fixesOf } from '../../../../src/vscode/ui/fixes';
import { sampleEntry } from '../../../support/editor/entries';
import { backup, cluster } from '../../cli/mocks';
import { remedyFor } from '../../../../src/vscode/ui/messages/fixButtons';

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
  const steps = stepsFor(config, reason.fixes);
  const refills = [
    reason.next.includes('--refill'),
    steps.some(({ args }) => args.includes('--refill')),
    remedyFor(reason)?.command === commands.refillFolder,
  ];
  return { text: reason.text, label: reason.label, refills };
}

describe('A backup that is only intact as a copy', () => {
  it('is called damaged, with its time as lists show it', () => {
    assert.match(
      judge(damaged('verify.storedHash')).text,
      /^The file of backup \w+ from 2026-11-21 10:00:00Z is damaged\. Its copy at \/copies is intact/,
    );
  });

  it('gets a refill everywhere for what is missing or damaged, and otherwise nowhere', () => {
    const missing = { ...backup({ created }), state: 'missing' } as const;
    assert.deepEqual(judge(missing).refills, [true, true, true]);
    assert.deepEqual(judge(damaged(DATA_DAMAGE)).refills, [true, true, true]);
    assert.deepEqual(judge(damaged('verify.storedHash')).refills, [true, true, true]);
    const { manifest } = damaged('verify.storedHash');
    const other = backup({ ...manifest, sha256: { ...manifest.sha256, stored: 'f'.repeat(64) } });
    assert.deepEqual(judge(other).refills, [false, false, false]);
    const imported = backup({ ...manifest, origin: { kind: 'adopted' } });
    assert.deepEqual(judge(imported).refills, [false, false, false]);
    assert.deepEqual(judge().refills, [false, false, false]);
  });

  it('has a label that is about the backups, not the cluster', () => {
    assert.equal(judge().label, 'no backup on this machine');
    const missing = { ...backup({ created }), state: 'missing' } as const;
    assert.equal(judge(missing).label, 'restorable only from a copy');
  });

  it('leads to a restore, not to a backup, while a recovered cluster may be empty', () => {
    const backups = backupsOf([{ ...backup({ created }), location: '/copies' }]);
    const list = { backups, vanished: [], unknown: [], observed: { awaitsRestore: true } };
    const verdict = verdictOf(list, { name: 'prod', key: '' }, new Date('2026-11-21T11:00:00Z'));
    const [reason = assert.fail()] = verdict.reasons;
    const [step] = stepsFor(cluster(), reason.fixes);
    assert.match(reason.next, /If it has lost its data, run "cluster-backup restore \w{26}"/);
    assert.deepEqual(step?.args, ['restore', 'prod']);
    assert.equal(remedyFor(reason)?.command, commands.restoreBackup);
  });

  const now = new Date('2026-11-21T12:00:00Z');
  const policy = { schedules: [{ interval: '1d', count: 7 }] };
  const copyOf = ({ manifest }: BackupFile, vault = 'own') => ({
    ...backup({ ...manifest, verification: backup().manifest.verification, vault }),
    location: '/copies',
  });

  it('leads to no restore, backup or agent while another machine makes the backups', () => {
    const backups = backupsOf([{ ...backup({ created }), location: '/copies' }]);
    const list = {
      backups,
      vanished: [],
      unknown: [],
      observed: { awaitsRestore: true, madeElsewhere: true, runners: [] },
    };
    const verdictAt = (time: Date) => verdictOf(list, { name: 'prod', key: '', policy }, time);
    const verdict = verdictAt(now);
    const [reason = assert.fail(), ...others] = verdict.reasons;
    assert.deepEqual([reason.label, others], ['backed up by another machine', []]);
    assert.deepEqual(stepsFor(cluster(), reason.fixes), []);
    assert.equal(remedyFor(reason), undefined);
    assert.equal(verdictAt(new Date('2026-11-25')).reasons[0]?.label, 'not restored yet');
  });

  it('is one problem with one button in the editor, also if a newer backup is intact', () => {
    const file = damaged('snapshot.badGzip');
    for (const newer of [[], [backup({ id: 'NEWER', created: '2026-11-21T11:00:00Z' })]]) {
      const backups = backupsOf([file, copyOf(file), ...newer]);
      const entry = { ...sampleEntry('consul'), backups };
      const state = clusterState(entry, {
        verdict: verdictOf({ backups, vanished: [], unknown: [] }, { name: 'prod', key: '' }, now),
        policyStatus: policyStatusOf({}, '', backups, now),
      });
      assert.deepEqual(
        state.lines.map((line) => [line.label, fixesOf(entry, line)[0]?.title]),
        [['backup damaged', 'Replace from Copy…']],
      );
    }
  });

  it('has not missed its schedule because it was deleted, unless another backup folder made it', () => {
    const origin = { kind: 'schedule', schedule: '1d' } as const;
    const kept = backup({ id: 'KEPT', created: '2026-11-20T10:00:00Z', origin });
    const isMissed = (vault: string) => {
      const all = backupsOf([kept, copyOf(kept), copyOf(backup({ created, origin }), vault)]);
      const run = { deleted: deletedFromFolder(all) };
      const { lines } = policyStatusOf(policy, '', backupsOf([kept]), now, run);
      return lines.some(({ code }) => code === 'missed');
    };
    assert.deepEqual([isMissed('own'), isMissed('other')], [false, true]);
  });
});
