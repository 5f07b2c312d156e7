import assert from 'node:assert/strict';
import { BACKED_UP, type RestoreScene } from './scene';
import type { State, WayOut } from './subject';

/** Returns the state after a complete restore. */
export function restoredFrom({ kind }: RestoreScene, live: State): State {
  const { added, other } = live;
  return kind.replaces === 'objects' ? { ...BACKED_UP, added, other } : BACKED_UP;
}

export async function assertUnfinished(scene: RestoreScene): Promise<void> {
  const { isUnfinished, code, text } = await scene.status();
  assert.ok(isUnfinished, `The status shows no unfinished restore:\n${text}`);
  assert.notEqual(code, 0, text);
}

export async function assertClean(scene: RestoreScene): Promise<void> {
  const { isUnfinished, code, text } = await scene.status();
  assert.ok(!isUnfinished, `The status shows an unfinished restore:\n${text}`);
  assert.equal(code, 0, text);
}

/**
 * Ends an unfinished restore, and compares the cluster with what that way promises.
 *
 * @param live the state before the restore
 */
export async function takeWayOut(scene: RestoreScene, way: WayOut, live: State): Promise<void> {
  const { replaces, wayOutArgs = [], args = [] } = scene.kind;
  const answers = [...(replaces === 'objects' ? [] : args), ...wayOutArgs, '--yes'];
  const killed = await scene.read();
  const { safetyBackup } = (await scene.newestRecord()) ?? {};

  async function goBack(command: readonly string[]): Promise<void> {
    // The restore has not written these, so going back must keep their newer values.
    const later = replaces === 'objects' ? { steady: 'later', added: 'later' } : {};
    await scene.set(later);
    const printed = await scene.run([...command, ...answers]);
    const now = await scene.read();
    const stays = scene.kind.keepsCreated && live.lost === undefined && now.lost !== undefined;
    if (stays) assert.match(printed, /lost/, 'There is no warning of the created object.');
    assert.deepEqual(now, { ...live, ...later, ...(stays && { lost: BACKED_UP.lost }) }, printed);
    await assertClean(scene);
  }

  async function finish(command: readonly string[]): Promise<void> {
    const printed = await scene.run(command);
    assert.deepEqual(await scene.read(), restoredFrom(scene, live), printed);
    await assertClean(scene);
    const back = /cluster-backup (restore [^"\n]*--go-back[^"\n]*)/.exec(printed)?.[1];
    // If the killed try had written everything, there is no second restore that could print it.
    const wasComplete = JSON.stringify(killed) === JSON.stringify(restoredFrom(scene, live));
    if (back === undefined) assert.ok(wasComplete, `No way back is printed:\n${printed}`);
    await goBack(back?.split(' ') ?? ['restore', safetyBackup ?? '', '--go-back']);
  }

  switch (way) {
    case 'repair --finish':
      return finish(['repair', 'prod', '--finish', ...answers]);
    case 'the same restore':
      return finish(scene.restoreArgs());
    case 'repair --go-back':
      return goBack(['repair', 'prod', '--go-back']);
    case 'restore --go-back': {
      const platform = replaces === 'onPlatform' ? ['--to', 'prod', '--platform'] : [];
      return goBack(['restore', safetyBackup ?? '', '--go-back', ...platform]);
    }
    case 'repair --keep':
      await scene.run(['repair', 'prod', '--keep', '--yes']);
      assert.deepEqual(await scene.read(), killed);
      return assertClean(scene);
  }
}
