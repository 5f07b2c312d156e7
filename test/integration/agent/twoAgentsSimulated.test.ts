import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { createAgent } from '../../../src/core/agent/agent';
import type { AgentCluster, AgentWork } from '../../../src/core/agent/ports';
import { toErrorInfo } from '../../../src/core/errors';
import { prune } from '../../../src/core/operations/prune/prune';
import { scheduledBackup } from '../../../src/core/operations/scheduledRuns';
import { listOf } from '../../support/backupList';
import { toPolicyBackup } from '../../../src/core/backups/policyBackup';
import type { RunContext } from '../../../src/core/ports';
import { backupDueOf } from '../../../src/core/schedule/backupDue';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { CLUSTER, clusterDependencies } from './year/cluster';
import { seededRandom } from './year/seededRandom';
import { Disk, folderInMemory } from './year/disk';
import { Machine } from './year/machine';
import { simulateDeadOwner } from './year/deadProcess';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const START = Date.parse('2027-03-01T00:00:00Z');
const silent = { debug() {}, info() {}, warn() {}, error() {} };

const cluster: AgentCluster = {
  key: 'backup folder prod',
  name: CLUSTER,
  policy: { schedules: [{ interval: '6h', count: 500 }], jitter: '20m' },
};

interface SimulatedAgent {
  number: number;
  stop: AbortController;
  work: { begun: number; ended: number; frozen: number };
  disk: Disk;
}

/** A clock and any number of agents, each with its own backup folder instance on the same folder. */
class AgentGroup {
  readonly machine = new Machine(START);
  readonly living = new Map<string, SimulatedAgent>();
  /** How runs ended: `made`, `there already`, or an error's code. */
  readonly ends = new Map<string, string[]>();
  private readonly dead: SimulatedAgent[] = [];
  private readonly chance = seededRandom(2);
  private agents = 0;

  constructor(readonly folder: string) {}

  start(name: string): void {
    const number = ++this.agents;
    const work = { begun: 0, ended: 0, frozen: 0 };
    const isAlive = () => this.living.get(name)?.number === number;
    const disk = new Disk(
      this.chance,
      () => this.kill(name),
      () => undefined,
      () => (work.frozen += 1),
    );
    const living = { number, stop: new AbortController(), work, disk };
    this.living.set(name, living);
    const nothing = () => Promise.resolve();
    createAgent({
      work: this.workOf(name, living, isAlive),
      hooks: { before: nothing, after: nothing, notice: nothing },
      clock: this.machine.clockOf(number, isAlive),
      log: silent,
      random: () => this.chance.roll(),
    })
      .run(living.stop.signal)
      .catch((error: unknown) => this.ended(name, `ended: ${String(error)}`));
  }

  /** Kills the agent immediately, at whatever step it is. */
  kill(name: string): void {
    const living = this.living.get(name);
    if (living === undefined) return;
    this.living.delete(name);
    this.machine.removeSleepers(living.number);
    this.dead.push(living);
  }

  async runUntil(time: number): Promise<void> {
    for (;;) {
      await this.settle();
      await markDeadAgents(this);
      const next = Math.min(this.machine.nextWaking(), time);
      this.machine.advance(next);
      if (this.machine.real >= time && this.machine.nextWaking() > time) return;
      this.machine.wakeSleepers();
    }
  }

  async end(): Promise<void> {
    for (const { stop } of [...this.living.values(), ...this.dead]) stop.abort();
    for (const { disk } of this.dead) disk.thaw();
    await turn();
  }

  private async settle(): Promise<void> {
    const giveUp = Date.now() + 60_000;
    for (let quiet = 0; quiet < 4;) {
      await turn();
      const rests = [...this.living.values()].every(
        ({ number, work }) => work.begun === work.ended && this.machine.isAsleep(number),
      );
      const lie = this.dead.every(({ work }) => work.begun <= work.ended + work.frozen);
      quiet = rests && lie ? quiet + 1 : 0;
      if (Date.now() > giveUp) throw new Error('The agents neither rest nor work.');
    }
  }

  private ended(name: string, how: string): void {
    this.ends.set(name, [...(this.ends.get(name) ?? []), how]);
  }

  private workOf(name: string, { work, disk }: SimulatedAgent, isAlive: () => boolean): AgentWork {
    const { machine, folder } = this;
    const clock = { now: () => new Date(machine.now()) };
    const backupFolder = openBackupFolder({ folder, clock, onStep: disk.hookOf(isAlive) });
    const deps = clusterDependencies(backupFolder, { reachable: () => true, size: () => 100 });
    const context = (signal: AbortSignal): RunContext => {
      return { signal, clock, log: silent, progress: () => undefined };
    };
    const counted = async <T>(run: () => Promise<T>): Promise<T> => {
      work.begun += 1;
      try {
        return await run();
      } finally {
        work.ended += 1;
        if (!isAlive()) await new Promise(() => undefined);
      }
    };
    return {
      clusters: () => counted(() => Promise.resolve([cluster])),
      copy: () => Promise.resolve(true),
      verifyCopies: (_, { to }) => Promise.resolve({ to, results: [], remarks: [] }),
      rehearse: () => Promise.resolve(true),
      backups: () =>
        counted(async () => listOf((await backupFolder.list(CLUSTER)).map(toPolicyBackup))),
      backUp: (_, { schedule, since, before }, signal) =>
        counted(async () => {
          try {
            const run = { schedule, since: since.toISOString(), before };
            const made = await scheduledBackup(deps, run, (c, make) => make(c), context(signal));
            this.ended(name, made === undefined ? 'there already' : 'made');
            return made;
          } catch (error) {
            this.ended(name, toErrorInfo(error).code);
            throw error;
          }
        }),
      prune: (_, signal) =>
        counted(() =>
          prune({ backupFolder, cluster: CLUSTER, policy: cluster.policy }, context(signal)),
        ),
      check: () => Promise.resolve(undefined),
      cleanUp: () =>
        counted(async () => {
          await backupFolder.cleanUp();
        }),
    };
  }
}

async function markDeadAgents({ folder, living }: AgentGroup): Promise<void> {
  if (living.size < 2) await simulateDeadOwner(join(folder, CLUSTER), 'killed');
}

/** Returns the scheduled times in a range: every six hours in UTC, plus jitter. */
function momentsBetween(from: number, to: number): number[] {
  const moments: number[] = [];
  for (let time = START - DAY; time < to; time += HOUR) {
    if (new Date(time).getUTCHours() % 6 !== 0) continue;
    const due = backupDueOf(cluster.policy, cluster.key, [], new Date(time + 20 * MINUTE));
    const moment = due?.since.getTime() ?? NaN;
    assert.ok(moment >= time && moment <= time + 20 * MINUTE, 'the jitter is up to 20 minutes');
    if (moment > from && moment <= to) moments.push(moment);
  }
  return moments;
}

describe('two agents on one backup folder for a simulated month', function () {
  this.timeout(180_000);
  let top: string;
  let town: AgentGroup;

  beforeEach(async () => {
    top = await folderInMemory('two-agents-');
    town = new AgentGroup(join(top, 'vault'));
    await mkdir(join(town.folder, CLUSTER), { recursive: true });
  });
  afterEach(async () => {
    await town.end();
    await rm(top, { recursive: true, force: true });
  });

  it('make exactly one backup per scheduled time while at least one of them runs', async () => {
    const at = (day: number) => START + day * DAY + 3 * HOUR;
    town.start('left');
    town.start('right');
    await town.runUntil(at(5));
    // An agent dies while writing, and the other one takes over.
    for (const living of town.living.values()) living.disk.dies = { of: 'commit:', after: 1 };
    await town.runUntil(at(5) + 12 * HOUR);
    assert.equal(town.living.size, 0, 'each died at its next backup');
    town.start('left');
    await town.runUntil(at(9));
    town.start('right');
    await town.runUntil(at(12));
    town.kill('left');
    await town.runUntil(at(16));
    town.start('left');
    await town.runUntil(at(20));
    town.kill('left');
    town.kill('right');
    await town.runUntil(at(22));
    town.start('right');
    town.start('left');
    await town.runUntil(at(31));

    const clock = { now: () => new Date(town.machine.now()) };
    const backups = await openBackupFolder({ folder: town.folder, clock }).list(CLUSTER);
    const made = backups.map(({ manifest }) => Date.parse(manifest.created)).reverse();

    const ends = [...town.ends.values()].flat();
    for (const name of ['left', 'right']) {
      const own = town.ends.get(name) ?? [];
      assert.ok(own.includes('made'), `${name} made some: ${own.join(', ')}`);
    }
    assert.ok(
      ends.some((how) => how === 'there already' || how === 'vault.locked'),
      'they did meet at a moment',
    );
    const expected = [
      ...momentsBetween(START, at(5)),
      // Both died at the next backup. The next agent catches up on it, and also after the two-day outage.
      at(5) + 12 * HOUR,
      ...momentsBetween(at(5) + 12 * HOUR, at(20)),
      at(22),
      ...momentsBetween(at(22), at(31)),
    ];
    const late = expected.map((moment, index) => (made[index] ?? NaN) - moment);
    assert.equal(made.length, expected.length);
    assert.deepEqual(
      late.filter((ms) => !(ms >= 0 && ms <= 2 * MINUTE)),
      [],
      'each in its time',
    );
  });

  it('do not repeat a backup after a restart, even if it was deleted or is dated in the future', async () => {
    const at = (day: number) => START + day * DAY + 3 * HOUR;
    const clock = { now: () => new Date(town.machine.now()) };
    const backupFolder = openBackupFolder({ folder: town.folder, clock });
    const count = async () => (await backupFolder.list(CLUSTER)).length;
    town.start('left');
    await town.runUntil(at(2));
    const all = await count();
    town.kill('left');
    const [newest] = await backupFolder.list(CLUSTER);
    await backupFolder.remove(newest?.manifest.id ?? '');
    town.start('left');
    await town.runUntil(at(2) + 5 * MINUTE);
    assert.equal(await count(), all - 1);
    assert.equal(town.ends.get('left')?.at(-1), 'there already');

    town.kill('left');
    await town.runUntil(at(3));
    town.start('right');
    await town.runUntil(at(3) + 5 * MINUTE);
    assert.equal(await count(), all, 'what was slept through is made up for');
    town.kill('right');
    town.machine.set(-30 * MINUTE);
    town.start('left');
    await town.runUntil(at(3) + 10 * MINUTE);
    assert.equal(await count(), all, 'nor does another agent make one');
    await town.runUntil(at(3) + 6 * HOUR);
    assert.equal(await count(), all + 1, 'the next moment gets its own');
  });
});
