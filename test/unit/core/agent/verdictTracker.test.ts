import assert from 'node:assert/strict';
import type { VanishedBackup } from '../../../../src/core/ports';
import { listOf } from '../../../support/backupList';
import { HOUR, HOURLY, MockAgentWorld, madeAt } from './mockAgent';

const START = '2026-11-22T09:30:00Z';
const EIGHT = madeAt('2026-11-22T08:00:00Z');
const NINE = madeAt('2026-11-22T09:00:00Z');
const WITH_COPIES = { ...HOURLY, copies: [{ to: '/nas' }] };

describe('the agent, on the verdict', () => {
  let world: MockAgentWorld;
  beforeEach(() => {
    world = new MockAgentWorld(START);
  });
  afterEach(() => world.halt());
  const told = () => world.notices.map(({ kind, verdict }) => `${kind} ${verdict?.state}`);
  const wake = () => {
    world.agent.wake();
    return world.clock.settle();
  };

  it('reports vanished backups once, keeps backing up, and recovers only when they are acknowledged', async () => {
    let vanished: VanishedBackup[] = [];
    world.add('prod', HOURLY, [NINE]);
    world.work.backups = () => Promise.resolve({ ...listOf(world.of()), vanished });
    await world.start();
    vanished = [NINE];
    world.backups.set('prod', []);
    await wake();
    await world.clock.advance(2 * HOUR);
    assert.deepEqual(told(), ['vanished notRestorable']);
    assert.match(world.notices[0]?.text ?? '', /Not restorable\. .*repair prod --acknowledge/);
    assert.equal(world.state().verdict.state, 'atRisk');
    assert.equal(world.state().verdict.backupId, world.of().at(-1)?.id);
    vanished = [];
    await wake();
    assert.deepEqual(told().slice(1), ['recovered restorable']);
  });

  it('does not recover because a damaged backup has vanished', async () => {
    let vanished: VanishedBackup[] = [];
    world.add('prod', HOURLY, [{ ...EIGHT, check: 'damaged' }, NINE]);
    world.work.backups = () => Promise.resolve({ ...listOf(world.of()), vanished });
    await world.start();
    vanished = [EIGHT];
    world.backups.set('prod', [NINE]);
    await wake();
    assert.deepEqual(told(), ['damaged restorable', 'vanished atRisk']);
  });

  it('reports an older backup whose file is gone', async () => {
    world.add('prod', HOURLY, [{ ...EIGHT, missing: true }, NINE]);
    await world.once();
    assert.deepEqual(told(), ['vanished atRisk']);
  });

  it('reports a worse verdict that no other notification covers, once', async () => {
    world.add('prod', {}, [NINE]);
    await world.start();
    world.backups.set('prod', [{ ...NINE, safety: true }]);
    await wake();
    await wake();
    world.backups.set('prod', [NINE]);
    await wake();
    assert.deepEqual(told(), ['verdictWorse notRestorable', 'recovered restorable']);
  });

  it('reports undecided folders once, also in its first verdict, and recovers when they are excluded', async () => {
    let decision: 'excluded' | undefined = undefined;
    world.add('prod', {}, [{ ...NINE, undecidedFolders: [{ path: '/mnt/media', nodes: ['a'] }] }]);
    const listClusters = world.work.clusters.bind(world.work);
    world.work.clusters = async () =>
      (await listClusters()).map((one) => ({
        ...one,
        selection: { rules: [], folders: () => decision },
      }));
    await world.start();
    await wake();
    assert.deepEqual(told(), ['verdictWorse atRisk']);
    assert.match(world.notices[0]?.text ?? '', /\/mnt\/media.*cluster-backup manage folders prod/);
    decision = 'excluded';
    await wake();
    assert.deepEqual(told().slice(1), ['recovered restorable']);
  });

  it('does not notify an undelivered notification, nor let it hide another reason', async () => {
    const undelivered = [
      { sender: 's', user: 'u', host: 'h', count: 1, fields: [], since: START, at: START },
    ];
    world.add('prod', {}, [NINE]);
    await world.start();
    world.work.backups = () => Promise.resolve({ ...listOf(world.of()), undelivered });
    await wake();
    assert.deepEqual([world.state().verdict.state, told()], ['atRisk', []]);
    world.backups.set('prod', [{ ...NINE, incomplete: ['a volume'] }]);
    await wake();
    assert.deepEqual(told(), ['verdictWorse atRisk']);
  });

  it('stays restorable while a backup takes as long as the last one', async () => {
    world.add('prod', HOURLY, [{ ...NINE, took: 0.75 * HOUR }]);
    world.takes = 0.75 * HOUR;
    await world.start();
    await world.clock.advance(1.2 * HOUR);
    assert.equal(world.state().running?.kind, 'backup');
    assert.equal(world.state().verdict.state, 'restorable');
  });

  it('lists no location while the backup folder can answer, and backs up while one hangs', async () => {
    let requests = 0;
    world.add('prod', WITH_COPIES, [NINE]);
    world.work.backups = async (_, forVerdict) => {
      if (forVerdict !== undefined) {
        requests += 1;
        await world.clock.wait(9 * HOUR, forVerdict.signal);
      }
      return listOf(world.of());
    };
    await world.start();
    await world.clock.advance(2 * HOUR);
    assert.equal(requests, 0);
    world.backups.set('prod', []);
    await world.clock.advance(HOUR);
    assert.ok(requests > 0);
    assert.equal(world.state().verdict.backupId, '2026-11-22T12:00:00.000Z');
  });

  it('names the copy in a notification, if the file is damaged', async () => {
    const damaged = { ...NINE, check: 'damaged' as const, copies: ['/nas'] };
    world.add('prod', WITH_COPIES, [EIGHT, damaged]);
    world.work.backups = (_, forVerdict) =>
      Promise.resolve(listOf([EIGHT, { ...damaged, ...(forVerdict && { intactCopy: '/nas' }) }]));
    await world.start();
    assert.deepEqual(told(), ['damaged atRisk']);
    assert.equal(world.notices[0]?.verdict?.backupId, NINE.id);
  });

  it('reports a configuration without clusters to the last ones, but not before the first', async () => {
    await world.start();
    await world.clock.advance(HOUR);
    world.add('prod');
    await wake();
    assert.deepEqual(told(), []);
    const removed = world.clusters.splice(0);
    await wake();
    assert.equal(world.agent.state().noClusters?.code, 'agent.noClusters');
    await world.clock.advance(60_000);
    world.clusters.push(...removed);
    await wake();
    assert.deepEqual(told(), ['failed restorable', 'recovered restorable']);
    assert.equal(world.agent.state().noClusters, undefined);
  });
});
