/** The main path of each operation on backups that a platform stores. */
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import type { HostedBackup } from '../../../src/core/model/model';
import type { HostedRestorePlan } from '../../../src/core/model/plan';
import { Scene, type Subject } from './scene';

/** Its recorder lists each backup as `platform/ID`, and the data that a backup replaces as `group/NAME`. */
export interface PlatformSubject extends Subject {
  /** Changes the data of each group. */
  write: (value: string) => void;
}

/** The paths of what the product stores on the platform. */
interface OwnRecords {
  /** A restore may write those that its plan names. */
  marks?: readonly string[];
  pinOf?: (id: string) => string;
}

/**
 * Declares the tests. They run in this order.
 *
 * @returns the scene, for further tests
 */
export function everyPlatformOperation(
  start: () => Promise<PlatformSubject>,
  { marks = [], pinOf }: OwnRecords = {},
): () => Scene {
  let subject: PlatformSubject;
  let scene: Scene;
  let first: HostedBackup;

  async function backUp(): Promise<HostedBackup> {
    const args = ['backup', 'prod', '--yes'];
    const shown = { additions: ['platform'] };
    return (await scene.watch<{ hosted: HostedBackup }>(shown, args)).printed.hosted;
  }

  before(async () => {
    subject = await start();
    scene = await Scene.make({ ...subject, isPlatform: true });
  });
  after(() => scene.remove());

  it('backs up and reports, and changes nothing else', async () => {
    subject.write('first');
    await scene.dryRun(['backup', 'prod']);
    first = await backUp();
    subject.write('second');
    await scene.watch({}, ['list', 'prod']);
    for (const command of ['status', 'repair'])
      await scene.watch({}, [command, 'prod'], [0, 1, 3, 4]);
  });

  it('restores only the group of the backup', async () => {
    const args = ['restore', first.id, '--to', 'prod', '--platform'];
    const { plan } = await scene.dryRun<{ plan: HostedRestorePlan }>(args);
    const group = `group/${plan.backup.group ?? ''}`;
    const isNamed = (path: string) => JSON.stringify(plan.items).includes(basename(path));
    const changes = [group, ...marks.filter(isNamed)];
    const shown = { changes, additions: plan.safetyBackup ? ['platform'] : [] };
    const { changed } = await scene.watch(shown, [...args, '--yes']);
    assert.ok(changed.some((path) => path.startsWith('platform/')));
  });

  it('prunes and deletes only the backups that it has listed, and keeps a pinned one', async () => {
    await scene.watch({ additions: pinOf ? [pinOf(first.id)] : [] }, ['manage', 'pin', first.id]);
    await backUp();
    const newest = await backUp();
    await scene.configure({ policy: { keepManual: 1 } });
    const { prunes } = await scene.dryRun<{
      prunes: { plan: { items: { id: string; keep: boolean }[] } }[];
    }>(['prune', 'prod']);
    const listed = prunes.flatMap(({ plan }) => plan.items.filter(({ keep }) => !keep));
    const changes = listed.map(({ id }) => `platform/${id}`);
    const { changed } = await scene.watch({ changes }, ['prune', 'prod', '--yes']);
    assert.notDeepEqual(changed, []);
    assert.ok(!changed.includes(`platform/${first.id}`));

    const args = ['manage', 'delete', newest.id, '--cluster', 'prod', '--yes'];
    await scene.watch({ changes: [`platform/${newest.id}`] }, args);
  });

  return () => scene;
}
