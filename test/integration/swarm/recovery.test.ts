import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { RunningEngine } from '../../programs/docker/engine';
import type { SwarmOptions } from '../../programs/docker/swarm';
import { createService, untilRunning } from './support/adapterFixture';
import { stepOf, RecoveryFixture } from './support/recoveryFixture';

type Trio = [RunningEngine, RunningEngine, RunningEngine];

/** Locks a manager's Raft files for three seconds once it releases them, as its own shutdown sometimes does. */
async function holdRaft({ dataRoot }: RunningEngine): Promise<string> {
  const folder = join(dataRoot, 'swarm/raft/wal-v3-encrypted');
  const file = (await readdir(folder)).find((name) => name.endsWith('.wal')) ?? '';
  // F_OFD_SETLKW, which etcd locks its log with: Node has no call for it.
  const script = `
    open(F, "+<", $ARGV[0]) or die;
    my $whole = pack("ssx4qqlx4", 1, 0, 0, 0, 0);
    fcntl(F, 38, $whole) or die;
    sleep 3;
    print "held";`;
  return (await promisify(execFile)('perl', ['-e', script, join(folder, file)])).stdout;
}

const AUTOLOCK: SwarmOptions = { initArgs: ['--autolock'] };

describe('Docker Swarm: recovery from lost quorum', function () {
  this.timeout(600_000);

  // Engines repeatedly take 10 to 20 seconds to notice a lost leader, so all scenarios run in parallel.
  const walks: Promise<void>[] = [];
  const starts: (() => Promise<void>)[] = [];
  before(() => {
    walks.push(...starts.map((start) => start()));
    for (const walk of walks) walk.catch(() => undefined);
  });
  after(() => Promise.allSettled(walks));

  function scenario(
    title: string,
    count: number,
    options: SwarmOptions,
    story: Parameters<typeof RecoveryFixture.on>[2],
  ): void {
    const index = starts.push(() => RecoveryFixture.on(count, options, story)) - 1;
    it(title, () => walks[index]);
  }

  scenario(
    'restores the services on the remaining manager, and rejoins the other managers',
    3,
    {},
    all,
  );
  scenario(
    'also works with autolock on, where force-new-cluster alone loses the manager',
    ...([3, AUTOLOCK, withAutolock] as const),
  );
  scenario(
    'rebuilds an autolocked manager that was not restarted without stopping its engine',
    3,
    AUTOLOCK,
    async ({ take, until }, ...engines) => {
      const [one, two, three] = engines as Trio;
      const unlockKey = (await one.docker('swarm', 'unlock-key', '-q')).trim();
      await two.kill();
      await three.kill();
      await until((r) => r.state === 'lost');
      const daemon = one.pid();
      await take('openKey', { unlockKey });
      const rebuilt = await take('forceNewCluster');
      assert.match(rebuilt.summary, /1 of 1 manager reachable/);
      assert.equal(stepOf(rebuilt, 'autolockOn').state, 'optional');
      assert.equal(one.pid(), daemon);
    },
  );
  scenario(
    'unlocks managers that were all restarted, and rebuilds nothing',
    3,
    AUTOLOCK,
    async ({ read, take, until }, ...engines) => {
      const [one] = engines as Trio;
      const unlockKey = (await one.docker('swarm', 'unlock-key', '-q')).trim();
      await Promise.all(engines.map((e) => e.stopDaemon()));
      await Promise.all(engines.map((e) => e.startDaemon()));
      let walk = await read();
      assert.equal(walk.state, 'lost');
      for (let left = 3; left > 0; left--) {
        const step = stepOf(walk, 'unlock');
        assert.equal(step.state, 'next', walk.summary);
        assert.equal(step.facts?.length, left);
        assert.equal(
          stepOf(walk, 'forceNewCluster').state,
          left > 1 || walk.state === 'lost' ? 'waiting' : 'done',
        );
        const engine = step.questions?.find((q) => q.field === 'engine')?.options?.[0]?.value;
        walk = await take('unlock', { unlockKey, ...(engine === undefined ? {} : { engine }) });
      }
      await until((r) => r.state === 'healthy');
    },
  );
  scenario(
    'does not use a worker for the rebuild',
    2,
    { workers: 1 },
    async ({ read, take, swarm }) => {
      const worker = swarm.workers[0] as RunningEngine;
      const walk = await read([worker]);
      assert.equal(walk.state, 'lost');
      assert.equal(stepOf(walk, 'forceNewCluster').state, 'waiting');
      assert.match(stepOf(walk, 'forceNewCluster').reason ?? '', /A worker can’t be used/);
      assert.match(JSON.stringify(stepOf(walk, 'look').facts), /"worker, /);
      await assert.rejects(take('forceNewCluster', { engine: worker.host }, [worker]), {
        code: 'recovery.notNow',
      });
      const both = await read();
      assert.equal(both.state, 'healthy', both.summary);
    },
  );
});

async function all(
  { read, take, until, logged }: RecoveryFixture,
  ...engines: RunningEngine[]
): Promise<void> {
  const [one, two, three] = engines as Trio;
  await one.docker('node', 'update', '--label-add', 'disk=fast', two.hostname);
  await startService(engines);

  const well = await read();
  assert.equal(well.state, 'healthy', well.summary);
  assert.equal(stepOf(well, 'forceNewCluster').state, 'done');
  await assert.rejects(take('forceNewCluster'), { code: 'recovery.quorumExists' });
  assert.equal((await one.docker('node', 'ls', '-q')).trim().split('\n').length, 3);

  await two.kill();
  await three.kill();
  const lost = await until((r) => r.state === 'lost');
  assert.equal(stepOf(lost, 'forceNewCluster').state, 'next');
  assert.deepEqual(
    lost.steps.filter((s) => s.state === 'next').map((s) => s.id),
    ['forceNewCluster'],
  );
  for (const id of ['removeOld', 'joinOthers', 'healthy', 'rotate']) {
    await assert.rejects(take(id), { code: 'recovery.notNow' }, id);
  }
  await assert.rejects(take('copyRaft'), { code: 'recovery.byHand' });
  await assert.rejects(take('nothing'), { code: 'recovery.unknownStep' });

  const held = holdRaft(one);
  const rebuilt = await take('forceNewCluster');
  assert.equal(rebuilt.state, 'degraded', rebuilt.summary);
  assert.equal(await held, 'held');
  assert.deepEqual(await services(one), ['web']);
  await assert.rejects(take('forceNewCluster'), { code: 'recovery.quorumExists' });

  // One dead machine comes back with its old data, and is no longer a member.
  await two.startDaemon();
  await until((r) => stepOf(r, 'joinOthers').state === 'next');
  const removing = await until((r) => stepOf(r, 'removeOld').state === 'next');
  // Its old node entry is kept until it has rejoined, because the entry describes the machine.
  assert.deepEqual(
    stepOf(removing, 'removeOld').facts?.map(([name]) => name),
    [three.hostname],
  );
  const without = await take('removeOld');
  assert.equal(stepOf(without, 'removeOld').state, 'done', JSON.stringify(without));

  const joined = await take('joinOthers');
  assert.match(joined.summary, /2 of 2 managers reachable/);
  assert.equal((await one.docker('node', 'ls', '-q')).trim().split('\n').length, 2);
  const format = ['--format', '{{json .Spec.Labels}}'];
  const labels = await one.docker('node', 'inspect', ...format, two.hostname);
  assert.equal(labels.trim(), '{"disk":"fast"}');
  await three.startDaemon();
  const last = await until((r) => stepOf(r, 'joinOthers').state === 'next');
  assert.match(JSON.stringify(stepOf(last, 'joinOthers').facts), new RegExp(three.hostname));
  await take('joinOthers');
  const healed = await take('healthy');
  assert.match(healed.summary, /3 of 3 managers reachable, all services run/);
  assert.equal(healed.state, 'healthy');
  await untilRunning(one, 'web', 3);

  const token = (await one.docker('swarm', 'join-token', '-q', 'manager')).trim();
  await take('rotate');
  assert.notEqual((await one.docker('swarm', 'join-token', '-q', 'manager')).trim(), token);
  assert.ok(!logged.join('\n').includes(token) && !JSON.stringify(healed).includes(token));
}

async function withAutolock(
  { read, take, until, logged }: RecoveryFixture,
  ...engines: RunningEngine[]
): Promise<void> {
  const [one, two, three] = engines as Trio;
  const unlockKey = (await one.docker('swarm', 'unlock-key', '-q')).trim();
  await startService(engines);
  await two.kill();
  await three.kill();
  await until((r) => r.state === 'lost');
  await assert.rejects(take('forceNewCluster'), { code: 'recovery.autolocked' });
  assert.match(await one.docker('info', '--format', '{{.Swarm.LocalNodeState}}'), /active/);

  // Makes the mistake that a user could make by hand, and then recovers from it.
  await assert.rejects(one.docker('swarm', 'init', '--force-new-cluster'));
  const trapped = await read();
  assert.equal(stepOf(trapped, 'cold').state, 'next', trapped.summary);
  await one.stopDaemon();
  await one.startDaemon();
  const locked = await read();
  assert.equal(stepOf(locked, 'unlock').state, 'next', locked.summary);
  assert.equal(stepOf(locked, 'forceNewCluster').state, 'waiting');
  const other = `SWMKEY-1-${Buffer.alloc(32, 7).toString('base64').replace('=', '')}`;
  await assert.rejects(take('unlock', { unlockKey: other }), { code: 'recovery.wrongUnlockKey' });
  const unlocked = await take('unlock', { unlockKey });
  assert.equal(stepOf(unlocked, 'forceNewCluster').state, 'next', unlocked.summary);

  await assert.rejects(take('openKey', { unlockKey: other }), { code: 'recovery.wrongUnlockKey' });
  await assert.rejects(take('forceNewCluster'), { code: 'recovery.autolocked' });
  await take('openKey', { unlockKey });
  // After the unlock, the engine waits for a leader, which would block a rebuild.
  await assert.rejects(take('forceNewCluster'), { code: 'recovery.engineBusy' });
  // Kills the engine, because a normal shutdown would also wait for the leader.
  await one.kill();
  await one.startDaemon();
  await until((r) => stepOf(r, 'forceNewCluster').state === 'next');
  await take('forceNewCluster');
  assert.deepEqual(await services(one), ['web']);
  assert.equal((await one.docker('images', '-q', 'cluster-backup-recovery')).trim(), '');
  const images = await one.docker('ps', '-a', '--format', '{{.Image}} {{.Command}}');
  assert.doesNotMatch(images, /cluster-backup|none/);

  // The key is unlocked again, so the engine starts without asking for it.
  await one.stopDaemon();
  await one.startDaemon();
  await until((r) => r.state !== 'lost');
  await two.startDaemon();
  await until((r) => stepOf(r, 'joinOthers').state === 'next');
  const joined = await take('joinOthers');
  assert.match(joined.summary, /2 of 2 managers reachable/);
  const journal = logged.join('\n');
  assert.ok(!journal.includes(unlockKey) && !journal.includes(other));
  const key = join(one.dataRoot, 'swarm/certificates/swarm-node.key.locked');
  assert.match(await readFile(key, 'utf8'), /ENCRYPTED PRIVATE KEY/);
}

async function startService(engines: readonly RunningEngine[]): Promise<void> {
  const [manager] = engines;
  assert.ok(manager);
  for (const engine of engines) await engine.importBusybox('shell:1');
  await createService(manager, 'web', ['--replicas', '3', '--network', 'host']);
}

async function services(manager: RunningEngine): Promise<string[]> {
  return (await manager.docker('service', 'ls', '--format', '{{.Name}}')).trim().split('\n');
}
