import assert from 'node:assert/strict';
import { toErrorInfo } from '../../../src/core/errors';
import type { ChangeResult } from '../../../src/core/model/model';
import { revertOf } from '../../../src/core/operations/restore/revert';
import { changeResultsOf } from '../../../src/core/operations/undo/undoResult';
import type { SiteBackup } from '../clusterSite';
import { startResponseTrap } from './responseTrap';
import { NAMES, TrialSite, type TrialSubject } from './trialSite';

const [FIRST, SECOND] = NAMES;

export function changeAfterPlanTrial(subject: TrialSubject, { isWhole = false } = {}): void {
  const { definition, pathOf, write } = subject;
  it(`reports what a restore of ${isWhole ? 'everything' : 'objects'} has replaced, if the cluster changed after the plan`, async () => {
    const site = await TrialSite.make(subject);
    try {
      await site.writeAll('saved');
      const backup = await site.backUp();
      await write(FIRST, 'planned');
      const plan = await site.plan(backup, { isWhole });
      await write(FIRST, 'again');
      await write(SECOND, 'unplanned');
      if (isWhole) await write('trial-new', 'unplanned');
      const before = await site.readAll();
      await assert.rejects(site.restore(backup, plan, true), {
        isPlanOutdated: true,
        message: /trial-b/,
      });
      assert.deepEqual(await site.readAll(), before);

      const result = await site.restore(backup, plan, false);

      const after = await site.readAll();
      assert.deepEqual([...after.values()], ['saved', 'saved', 'saved']);
      const differing = [...after.keys()].filter((path) => after.get(path) !== before.get(path));
      const { changes = [], replaced } = result;
      if (isWhole) {
        const ours = (paths: string[] = []) => paths.filter((path) => path.includes('trial-'));
        assert.deepEqual(ours(replaced?.differingPaths.changed), differing);
        assert.deepEqual(ours(replaced?.differingPaths.removed), [pathOf('trial-new')]);
        return;
      }
      const done = changes.filter((change) => change.result === 'done');
      assert.deepEqual(done.map(({ id }) => id).sort(), differing);
      assert.match(
        done.find(({ id }) => id === pathOf(SECOND))?.warning ?? '',
        /changed after the plan/,
      );
      assert.match(JSON.stringify(revertOf(plan, result, definition.capabilities)), /trial-b/);
    } finally {
      await site.remove();
    }
  });
}

export function lostResponseTrial(subject: TrialSubject): void {
  it('lists each object as done, not done or not known, if a write gets no response', async () => {
    const trap = await startResponseTrap(subject.address());
    const site = await TrialSite.make(subject, trap.address);
    const changeAndTrap = async (onWritten: () => void = () => undefined) => {
      await site.writeAll('later');
      const isWritten = async () => (await subject.read(SECOND)) === 'saved';
      trap.set({ name: SECOND, isWritten, onWritten });
    };
    const assertTruthful = async (results: readonly ChangeResult[] = []) => {
      const all = JSON.stringify(results);
      for (const [path, value] of await site.readAll()) {
        const {
          result,
          isUnknown,
          message = '',
        } = results.find(({ id }) => id === path) ?? assert.fail(all);
        if (path === subject.pathOf(SECOND))
          assert.deepEqual([result, isUnknown], ['failed', true], all);
        const isWritten = result === 'done' || message.includes('was written, but not finished');
        if (!isUnknown) assert.equal(value, isWritten ? 'saved' : 'later', all);
      }
    };
    try {
      await site.writeAll('saved');
      const backup = await site.backUp();
      const control = new AbortController();

      await changeAndTrap();
      const lost = await failedRestore(site, backup, control.signal);
      assert.equal(lost.code, 'core.restoreIncomplete', lost.message);
      assert.match(lost.message, /not known: .*trial-b/);
      await assertTruthful(lost.changes);

      await changeAndTrap(() => control.abort());
      const cancelled = await failedRestore(site, backup, control.signal);
      assert.equal(cancelled.code, 'core.cancelled', cancelled.message);
      await assertTruthful(cancelled.changes);

      await changeAndTrap();
      const undone = await undoSince(site, backup, NAMES.map(subject.pathOf));
      assert.match(undone.error?.message ?? '', /may have been changed: .*trial-b/);
      await assertTruthful(changeResultsOf(undone));
    } finally {
      trap.close();
      await site.remove();
    }
  });
}

async function failedRestore(site: TrialSite, backup: SiteBackup, signal: AbortSignal) {
  const plan = await site.plan(backup, { safetyBackup: false });
  return site
    .restore(backup, plan, false, { signal })
    .then(() => assert.fail('It succeeded.'), toErrorInfo);
}

async function undoSince(site: TrialSite, { ref: source }: SiteBackup, only: string[]) {
  const { cluster, operations } = site;
  const target = { cluster, from: { source } };
  const plan = await operations.planUndo(
    { ...target, choices: { only }, safetyBackup: false },
    site.context(),
  );
  return operations.undo({ ...target, plan }, site.context());
}
