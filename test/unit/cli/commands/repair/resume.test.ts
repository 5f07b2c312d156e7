import assert from 'node:assert/strict';
import { coreErrors } from '../../../../../src/core/errors';
import type { UnfinishedRestore } from '../../../../../src/core/model/restoreRecord';
import { backup, ID, paramsOfCall, plan, run } from '../../mocks';

const step = (gone: string) => ({ backup: ID, choices: { except: [`volume/node1/${gone}`] } });
const unfinished: UnfinishedRestore = {
  since: '2026-11-20T12:00:00.000Z',
  halfRestored: ['volume/node1/data'],
  stopped: ['service db'],
  mayBeRunning: false,
  finish: ['a', 'b', 'c', 'c'].map(step),
  back: [],
};

/** The first step has nothing to do, the second ends with `error`, and the third completes the restore. */
async function resume(flags: string, error = coreErrors.restoreUnfinished) {
  let plans = 0;
  let restores = 0;
  const outcome = await run(['repair', 'prod', '--clean-up', ...flags.split(' ')], {
    backups: [backup()],
    operations: {
      resume: () => Promise.resolve([]),
      unfinished: () => Promise.resolve(restores < 2 ? [unfinished] : []),
      planRestore: () => Promise.resolve(plan({ possible: ++plans > 1 })),
      restore: () =>
        ++restores === 1
          ? Promise.reject(error({ message: 'Not all.' }))
          : Promise.resolve({ checks: [] }),
    },
  });
  return { ...outcome, restores };
}

describe('repair with an unfinished restore', () => {
  it('runs all steps, and prints one document', async () => {
    const { code, out, err, restores } = await resume('--finish --yes --json');
    assert.deepEqual([code, restores], [0, 2], err);
    assert.deepEqual((JSON.parse(out) as { unfinished: unknown }).unfinished, []);
  });

  it('stops at a step that fails', async () => {
    const { code, restores } = await resume('--finish --yes', coreErrors.restoreIncomplete);
    assert.deepEqual([code, restores], [1, 1]);
  });

  it('fails if there is no way back', async () => {
    const { code, err } = await resume('--go-back --yes');
    assert.equal(code, 1);
    assert.match(err, /No safety backup has an earlier state/);
  });

  it('warns of an empty database also if --keep asks nothing', async () => {
    for (const flags of ['--keep --dry-run', '--keep --yes --quiet'])
      assert.match((await resume(flags)).err, /a database can start empty/, flags);
  });

  it('changes nothing in a dry run, without a confirmation, or with two ways', async () => {
    const codes = {
      '--finish --dry-run': 0,
      '--keep --dry-run': 0,
      '--keep': 2,
      '--finish --go-back --yes': 2,
    };
    for (const [flags, code] of Object.entries(codes)) {
      const outcome = await resume(flags);
      assert.deepEqual(
        [outcome.code, outcome.restores, paramsOfCall(outcome, 'resume')],
        [code, 0, undefined],
        flags,
      );
    }
  });
});
