import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { createAgent } from '../../../../src/core/agent/agent';
import type { PolicyConfig } from '../../../../src/core/config/policy';
import type { BackupFile } from '../../../../src/core/model/model';
import { Accidents, ACCIDENT_KINDS, type AccidentKind } from './accidents';
import { CLUSTER } from './cluster';
import { seededRandom } from './seededRandom';
import { folderInMemory } from './disk';
import { iso } from './model';
import { World } from './world';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/** The maximum wall-clock time until the agent is idle. */
const IDLE_TIMEOUT_MS = 60_000;
/** Files allowed next to the backups: locks of a dead process, and the records of earlier runs. */
const ALLOWED_EXTRA_FILES = [
  '.schedule.json',
  '.schedule.json.times',
  '.lock',
  '.lock.json',
  '.verify.lock',
  '.verify.lock.json',
];
const silent = { debug() {}, info() {}, warn() {}, error() {} };

export interface Year {
  policy: PolicyConfig;
  /** ISO 8601, midnight of UTC. */
  start: string;
  days: number;
  seed: number;
}

/** What happened in a year, so that a test can check that it was not uneventful. */
export interface SimulationResult {
  counts: ReadonlyMap<AccidentKind, number>;
  /** The steps before which the agent died. */
  deaths: readonly string[];
  story: readonly string[];
}

/** Simulates the period, and compares the backup folder with the model at the end of each day. */
export async function simulateYear({ policy, start, days, seed }: Year): Promise<SimulationResult> {
  const folder = await folderInMemory('agent-year-');
  const life = new Simulation(folder, policy, Date.parse(start), days, seed);
  try {
    return await life.run();
  } finally {
    await life.end();
    // Retries, because released work may still be cleaning up.
    await rm(folder, { recursive: true, force: true, maxRetries: 20, retryDelay: 50 });
  }
}

class Simulation {
  private readonly world: World;
  private readonly accidents: Accidents;
  private isDying = false;
  private readonly stops: AbortController[] = [];
  private day = 0;

  constructor(
    folder: string,
    policy: PolicyConfig,
    private readonly start: number,
    private readonly days: number,
    private readonly seed: number,
  ) {
    this.world = new World(folder, policy, seededRandom(seed), start, () => (this.isDying = true));
    this.accidents = new Accidents(this.world, start, days);
  }

  async run(): Promise<SimulationResult> {
    try {
      await this.world.begin();
      this.startAgent();
      for (this.day = 1; this.day <= this.days; this.day += 1) {
        await this.runUntil(this.start + this.day * DAY);
        this.world.model.assertCaughtUp();
        await this.compare();
      }
    } catch (error) {
      throw this.told(error);
    }
    const { story } = this.world;
    const deaths = story.flatMap((line) => /died before (\S+)/.exec(line)?.[1] ?? []);
    return { counts: this.accidents.counts, deaths, story };
  }

  async end(): Promise<void> {
    for (const stop of this.stops) stop.abort();
    this.world.disk.thaw();
    await turn();
  }

  private startAgent(): void {
    const { world } = this;
    const { number, isAlive, work } = world.newAgent();
    const stop = new AbortController();
    this.stops.push(stop);
    const nothing = () => Promise.resolve();
    const agent = createAgent({
      work,
      hooks: { before: nothing, after: nothing, notice: nothing },
      clock: world.machine.clockOf(number, isAlive),
      log: silent,
      random: () => world.dice.roll(),
    });
    world.tell('the agent starts');
    world.model.restarted();
    agent.run(stop.signal).catch((error: unknown) => {
      world.broken ??= new Error(`The agent ended: ${String(error)}`);
    });
  }

  private async runUntil(end: number): Promise<void> {
    const { machine } = this.world;
    for (;;) {
      await this.settle();
      const next = Math.min(this.accidents.next(), machine.nextWaking(), end);
      machine.advance(next);
      if (machine.real >= end && next >= end) return;
      if (!(await this.accidents.runDue(machine.real))) machine.wakeSleepers();
    }
  }

  /** Waits until the agent is idle, or is dead and its work is frozen. */
  private async settle(): Promise<void> {
    const { world } = this;
    const giveUp = Date.now() + IDLE_TIMEOUT_MS;
    for (let quiet = 0; quiet < 4;) {
      // Spinning while the agent waits for its files would take most of the test's CPU time.
      await (world.work.begun > world.work.ended + world.work.frozen ? sleep(1) : turn());
      if (world.broken !== undefined) throw world.broken;
      const { begun, ended, frozen } = world.work;
      const rests =
        begun === ended && world.agent !== undefined && world.machine.isAsleep(world.agent);
      const isDead = world.agent === undefined && begun <= ended + frozen;
      quiet = rests || isDead ? quiet + 1 : 0;
      if (Date.now() > giveUp) throw new Error('The agent neither rests nor works.');
    }
    if (this.isDying) await this.bury();
  }

  private async bury(): Promise<void> {
    const { world, accidents } = this;
    const { dice: chance, machine } = world;
    this.isDying = false;
    await world.markFilesAsDead(chance.percent(80) ? 'killed' : 'power');
    const [least, most] = chance.percent(70)
      ? [MINUTE, HOUR]
      : chance.percent(70)
        ? [HOUR, 20 * HOUR]
        : [DAY, 4 * DAY];
    const again = machine.real + chance.number(least / 1000, most / 1000) * 1000;
    const start = () => {
      // Nothing starts on a suspended machine.
      if (machine.isAwake) this.startAgent();
      else accidents.add(machine.real + HOUR, start);
    };
    accidents.add(again, start);
  }

  /** Compares the backups on disk with the model. */
  private async compare(): Promise<void> {
    const { world } = this;
    const backupFolder = world.observer();
    const backups = await backupFolder.list(CLUSTER);
    const there = backups.map(rowOf).sort();
    const said = world.model.backups
      .map(({ created, byHand, pinned, check, missing }) =>
        row(created, byHand, pinned, check, missing),
      )
      .sort();
    const tooMany = there.filter((line) => !said.includes(line));
    const tooFew = said.filter((line) => !there.includes(line));
    if (tooMany.length + tooFew.length > 0 || there.length !== said.length) {
      const lines = [...tooMany.map((l) => `  + ${l}`), ...tooFew.map((l) => `  - ${l}`)];
      throw new Error(`There is more (+) or less (-) than there should be:\n${lines.join('\n')}`);
    }
    assert.deepEqual(backupFolder.problems(), []);
    if (world.agent !== undefined && world.machine.isAwake) await this.compareFiles(backups);
    const isLast = this.day === this.days;
    if (isLast || iso(this.start + this.day * DAY).slice(8, 10) === '01') await this.read(backups);
  }

  /** Checks that crashes left no files behind. */
  private async compareFiles(backups: readonly BackupFile[]): Promise<void> {
    const { world } = this;
    const found = await readdir(join(world.folder, CLUSTER));
    const expected = backups.flatMap(({ path, state }) => {
      const name = basename(path);
      return [...(state === 'present' ? [name] : []), `${name}.manifest.json`];
    });
    const left = found.filter(
      (name) => !ALLOWED_EXTRA_FILES.includes(name) && !expected.includes(name),
    );
    assert.deepEqual(left, [], 'something is left over');
    assert.deepEqual(await world.observer().findUnmanagedFiles(), []);
  }

  /** Checks each file against its manifest's checksum, except files that were corrupted on purpose. */
  private async read(backups: readonly BackupFile[]): Promise<void> {
    for (const { manifest, path, state } of backups) {
      if (state === 'missing') continue;
      const { corrupted } = this.world.model.find(Date.parse(manifest.created));
      const sum = createHash('sha256')
        .update(await readFile(path))
        .digest('hex');
      assert.equal(sum !== manifest.sha256.stored, corrupted, `${path} is not as it should be`);
    }
  }

  private told(error: unknown): Error {
    const { machine, story } = this.world;
    const why = error instanceof Error ? error.message : String(error);
    const before = story.slice(-25).map((line) => `  ${line}`);
    return new Error(
      `Seed ${this.seed}, day ${this.day}, ${iso(machine.real)}: ${why}\nBefore that:\n${before.join('\n')}`,
      { cause: error },
    );
  }
}

function rowOf({ manifest, state }: BackupFile): string {
  const { created, origin, pin = false, verification } = manifest;
  const byHand = origin.kind !== 'schedule';
  return row(Date.parse(created), byHand, pin, verification?.result ?? 'none', state === 'missing');
}

function row(
  created: number,
  byHand: boolean,
  pinned: boolean,
  check: string,
  missing: boolean,
): string {
  const words = [iso(created), byHand ? 'by hand' : 'by schedule'];
  if (pinned) words.push('pinned');
  if (check !== 'ok') words.push(check === 'none' ? 'never checked' : check);
  if (missing) words.push('missing');
  return words.join(', ');
}

/** Returns the kinds of accidents that did not occur. */
export function missingAccidents(counts: SimulationResult['counts']): AccidentKind[] {
  return ACCIDENT_KINDS.filter((sort) => (counts.get(sort) ?? 0) === 0);
}
