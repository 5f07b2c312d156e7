/** What each cluster type promises about a restore that is killed, or that others interfere with. */
import assert from 'node:assert/strict';
import { waitFor } from '../../programs/wait';
import { testsAllCrashes } from '../crash/points';
import { BACKED_UP, type KillPoint, RestoreScene } from './scene';
import { type RestoreKind, type State, type Subject, type WayOut, WAYS_OUT } from './subject';
import { assertClean, assertUnfinished, restoredFrom, takeWayOut } from './waysOut';

const REFUSED = 3;
const INCOMPLETE = 4;
const LOST = { lost: undefined };

/** Declares the tests for one kind of restore. */
export function killedRestores(start: () => Promise<Subject>, kind: RestoreKind): void {
  let scene: RestoreScene;

  before(async () => {
    scene = await RestoreScene.make(await start(), kind);
    await scene.backUp();
  });
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') await scene.endUnfinished();
  });
  after(() => scene.remove());

  sampleOfSteps(() => scene, kind);
  if (testsAllCrashes()) everyStep(() => scene);
  if (kind.replaces === 'objects') comparisons(() => scene, kind);
}

async function kill(scene: RestoreScene, point: KillPoint): Promise<void> {
  assert.ok(await scene.killRestore(point), 'The restore has ended before that step.');
}

/** Some ways get a restore that creates nothing, because a type with an undo then goes back by a restore instead. */
function changeFor(scene: RestoreScene, way: WayOut): Promise<State> {
  const creates =
    way === 'repair --go-back' ? !scene.kind.leavesCreatedUnfinished : way.startsWith('repair');
  return scene.change(creates ? LOST : {});
}

function sampleOfSteps(scene: () => RestoreScene, kind: RestoreKind): void {
  const { saves = /./, writes, replaces, sample = WAYS_OUT } = kind;
  const firstWrite: KillPoint = {
    moment: 'after',
    matches: (line, record) => record?.state === 'writing' && writes.test(line),
  };

  it('has changed nothing if it is killed during the safety backup', async () => {
    const live = await scene().change(LOST);
    await kill(scene(), {
      moment: 'after',
      matches: (line, record) => record !== undefined && !record.safetyBackup && saves.test(line),
    });
    assert.deepEqual(await scene().read(), live);
    const { isUnfinished, text } = await scene().status();
    assert.ok(!isUnfinished, text);
    assert.equal(await scene().newestRestorable(), scene().backupId);
    await scene().run(['repair', 'prod', '--clean-up', '--yes']);
    await assertClean(scene());
  });

  if (replaces === 'onPlatform')
    it('is not unfinished if the platform completes it after the kill', async () => {
      await scene().change(LOST);
      await kill(scene(), firstWrite);
      assert.deepEqual(await scene().read(), BACKED_UP);
      await assertClean(scene());
      assert.equal(await scene().newestRestorable(), scene().backupId);
    });

  if (kind.testsMixedBackup)
    it('does not take a backup of its half-restored state for a good one', async () => {
      const live = await scene().change();
      await kill(scene(), firstWrite);
      const printed = await scene().run(['backup', 'prod', '--yes'], INCOMPLETE);
      assert.match(printed, /Half restored/);
      assert.equal(await scene().newestRestorable(), scene().backupId);
      const mixed = /\b[0-9A-Z]{26}\b/.exec(printed)?.[0] ?? assert.fail(printed);
      const plan = await scene().run(['restore', mixed, '--dry-run'], REFUSED);
      assert.match(plan, /core\.halfRestoredBackup/);
      await scene().run(['manage', 'delete', mixed, '--yes']);
      await takeWayOut(scene(), 'repair --go-back', live);
    });

  for (const way of testsAllCrashes() ? WAYS_OUT : sample)
    it(`is unfinished if it is killed at its first write, until ${way} ends it`, async () => {
      const live = await changeFor(scene(), way);
      const { failRestores } = scene().subject;
      failRestores?.(true);
      await kill(scene(), firstWrite).finally(() => failRestores?.(false));
      if (failRestores) await scene().set({ first: 'damaged' });
      await assertUnfinished(scene());
      if (way === 'repair --finish')
        assert.equal(await scene().newestRestorable(), scene().backupId);
      await takeWayOut(scene(), way, live);
    });
}

/** A step is a request that may change something, or the first request after the record has changed. */
function nthStep(n: number, moment: KillPoint['moment']): KillPoint {
  let left = n;
  let seen: string | undefined;
  return {
    moment,
    matches(line, record) {
      if (record === undefined) return false;
      const isStep = !/^(GET|HEAD) /.test(line) || seen !== JSON.stringify(record);
      seen = JSON.stringify(record);
      return isStep && --left === 0;
    },
  };
}

function everyStep(scene: () => RestoreScene): void {
  for (const way of ['repair --finish', 'repair --go-back'] as const)
    for (const moment of ['before', 'after'] as const)
      it(`can be killed ${moment} each step, and ended with ${way}`, async function () {
        this.timeout(0);
        for (let step = 1; ; step++) {
          const live = await changeFor(scene(), way);
          const line = await scene().killRestore(nthStep(step, moment));
          if (line === undefined) return assert.ok(step > 1, 'The restore has no step.');
          console.log(`      ${step}: ${line.slice(0, 100)}`);
          const { safetyBackup } = (await scene().newestRecord()) ?? {};
          if ((await scene().status()).isUnfinished) {
            assert.ok(safetyBackup, 'It is unfinished before its safety backup is complete.');
            await takeWayOut(scene(), way, live);
            continue;
          }
          const expected = safetyBackup === undefined ? live : restoredFrom(scene(), live);
          assert.deepEqual(await scene().read(), expected);
          await scene().run(['repair', 'prod', '--clean-up', '--yes']);
          await assertClean(scene());
        }
      });
}

function comparisons(scene: () => RestoreScene, kind: RestoreKind): void {
  const { writes, acknowledgement, missesLaterWrites, replacesByDefault } = kind;

  /** Returns a hook that acts at the nth write. */
  function atWrite<T>(n: number, act: () => Promise<T>) {
    let left = n;
    return async (line: string) => {
      const isWrite = writes.test(line) && (await scene().newestRecord())?.state === 'writing';
      return isWrite && --left === 0 ? act() : undefined;
    };
  }

  for (const [what, steady] of Object.entries({ changed: 'behind', deleted: undefined }))
    it(`ends with 4 if an object that was equal is ${what} behind its back`, async () => {
      const live = await scene().change({ first: BACKED_UP.first });
      const before = atWrite(1, async () => void (await scene().set({ steady })));
      const printed = await scene().run(scene().restoreArgs(), INCOMPLETE, { before });
      assert.match(printed, /Not known to be as in the backup[^]*steady/);
      assert.deepEqual(await scene().read(), { ...restoredFrom(scene(), live), steady });
    });

  if (acknowledgement !== undefined)
    it('ends with 4 if an acknowledged write has no effect', async () => {
      const live = await scene().change({ first: BACKED_UP.first });
      const before = atWrite(1, () => Promise.resolve(acknowledgement));
      const printed = await scene().run(scene().restoreArgs(), INCOMPLETE, { before });
      assert.match(printed, /Not known to be as in the backup[^]*second/);
      assert.deepEqual(await scene().read(), live);
    });

  if (!missesLaterWrites)
    it('ends with 0 if a program rewrites an object afterwards', async () => {
      const live = await scene().change();
      let rewritten: Partial<State> = {};
      const before = atWrite(2, async () => {
        // Some types write several objects at a time.
        const name = await waitFor(
          'the first write',
          async () => {
            const state = await scene().read();
            return (['first', 'second'] as const).find((one) => state[one] === BACKED_UP[one]);
          },
          { timeoutMs: 30_000 },
        );
        rewritten = { [name]: 'newer' };
        return void (await scene().set(rewritten));
      });
      await scene().run(scene().restoreArgs(), 0, { before });
      assert.notDeepEqual(rewritten, {});
      assert.deepEqual(await scene().read(), { ...restoredFrom(scene(), live), ...rewritten });
    });

  for (const conflict of replacesByDefault ? ['skip'] : ['skip', null])
    it(
      conflict
        ? 'ends with 0 if the user skips the conflicts'
        : 'ends with 4 if it skips a conflict only by default',
      async () => {
        const live = await scene().change(LOST);
        const printed = await scene().run(scene().restoreArgs(conflict), conflict ? 0 : INCOMPLETE);
        if (conflict === null) assert.match(printed, /--conflict/);
        assert.deepEqual(await scene().read(), { ...live, lost: BACKED_UP.lost });
      },
    );
}
