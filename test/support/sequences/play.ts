import assert from 'node:assert/strict';
import { messageOf } from '../../../src/core/errors';
import type {} from '../../../src/core/model/restoreRecord';
import { needsWayOut } from '../../../src/core/model/needsWayOut';
import { repeatText } from '../random/rounds';
import { kindOfAdvice } from './advice';
import { isMix, isWhole, versionOf, writesIn } from './files';
import { checkStarts, isHalfRestored, situationsOf, type Played } from './played';
import { stepText, type Sequence, type Step } from './steps';
import type { Command, ListedBackup, Observation, Outcome, Setting, World } from './world';
import { pathsOf, Writes } from './writes';

const DAY_MS = 86_400_000;
const REMOVALS = {
  remove: 'nothing',
  removeVolumes: 'volumes',
  removeWithPlaces: 'files',
} as const;

/**
 * Plays a sequence, and checks after each step:
 *
 * 1. Every acknowledged write is in its place, or was shown in a plan and is in a safety backup.
 * 2. Only the user starts the application on a mix of two states.
 * 3. Finishing ends as the uninterrupted restore would have. What that keeps is never called half restored.
 * 4. No restore is advised before data is gone, and a wrong clock deletes no backup.
 *
 * A product that does nothing keeps these rules, so undisturbed commands must also have their effect.
 *
 * @returns the situations that occurred, such as `resume on a mix`
 */
export async function playSequence(
  { seed, setting, steps }: Sequence,
  world: World,
): Promise<Set<string>> {
  const player = new Player(world, setting, await world.observe());
  try {
    for (const step of steps) await player.play(step);
  } catch (cause) {
    const lines = [
      `Seed ${seed}: ${messageOf(cause)}`,
      JSON.stringify(setting),
      ...player.trace,
      repeatText(seed),
    ];
    throw new Error(lines.join('\n'), { cause });
  }
  return player.reached;
}

/** What is expected while data is half restored. */
interface Interruption {
  /** The version before the first of the restores. 0 if there were no files. */
  back: number;
  /** The versions that finishing may bring. It is open whether a restore counts that changed no file. */
  finish: number[];
  /** The writes that have been in the places since just before it. */
  writes: Set<string>;
  /** The places have files, and the user has never asked to replace them. */
  keepsFiles: boolean;
}

class Player {
  readonly trace: string[] = [];
  readonly reached = new Set<string>();
  private readonly writes = new Writes();
  /** The backups of a running application, and those that must be refused. */
  private readonly sources: string[] = [];
  private interruption: Interruption | undefined;
  private lastVersion = 0;
  /** The application has not run since the user removed it. */
  private isRemoved = true;
  /** The same for the volumes of its shares. */
  private isDetached = false;
  private wasDetached = false;

  constructor(
    private readonly world: World,
    private readonly setting: Setting,
    private now: Observation,
  ) {}

  async play(step: Step): Promise<void> {
    if (step.kind === 'advice') return this.followAdvice(step);
    // Finishing could not tell what the application writes from what the storage had before.
    const hasUnseen = this.now.unfinished.some(({ unseen }) => unseen !== undefined);
    if (step.kind === 'start' && hasUnseen && isHalfRestored(this.now)) return;
    const sources = this.sources.flatMap((id) => this.backupOf(id) ?? []);
    return this.take(
      step,
      step.source === undefined ? undefined : sources[step.source % sources.length],
    );
  }

  private async followAdvice({ source = 0 }: Step): Promise<void> {
    const advice = await this.world.advice();
    this.trace.push(`advice: ${advice.map((args) => args.join(' ')).join('; ')}`);
    // The volume of a share may be restored, but its files were never gone.
    const isHarmless = (args: string[]) =>
      this.wasDetached ? kindOfAdvice(args) !== 'replace' : args[0] !== 'restore';
    assert.ok(
      this.writes.hasLostAny || advice.every(isHarmless),
      'A restore is advised, although no data is gone.',
    );
    const advised = advice[source % advice.length];
    const kind = advised && kindOfAdvice(advised);
    if (advised === undefined || kind === undefined) return;
    const isRestore = advised[0] === 'restore';
    const backup = isRestore ? this.backupOf(advised[1]) : undefined;
    assert.ok(backup !== undefined || !isRestore, 'The advised backup does not exist.');
    await this.take({ kind }, backup, advised);
    this.reached.add(`advised ${kind}`);
  }

  private backupOf(id: string | undefined): ListedBackup | undefined {
    return this.now.backups.find((backup) => backup.id === id);
  }

  private async take(
    step: Step,
    source: ListedBackup | undefined,
    advised?: string[],
  ): Promise<void> {
    this.trace.push(stepText(step));
    const before = this.now;
    const { error, shown = [] } = (await this.carryOut(step, source, advised)) ?? {};
    if (error !== undefined) this.trace.push(`    ${error}`);
    const after = await this.world.observe();
    const state = `${after.isRunning ? 'running' : 'stopped'}${needsWayOut(after.unfinished) ? ', unfinished' : ''}`;
    this.trace.push(`    ${state}: ${JSON.stringify(after.files)}`);
    this.now = after;
    this.isRemoved = step.kind in REMOVALS || (this.isRemoved && !after.isRunning);
    this.isDetached = step.kind === 'removeVolumes' || (this.isDetached && !after.isRunning);
    this.wasDetached ||= this.isDetached;

    for (const write of after.ownWrites.slice(before.ownWrites.length))
      this.writes.acknowledge(write);
    const replaced = this.writes.follow(step, shown, after, this.interruption?.writes);
    const keptFiles = this.interruption?.keepsFiles === true;
    const played = { step, source, error, before, after, replaced, keptFiles };
    if (replaced.length > 0) {
      assert.ok(
        step.kind === 'replace' || (step.kind !== 'restore' && !keptFiles),
        'Files were replaced that the restore would have kept.',
      );
    }
    checkStarts(played);
    this.checkBackups(played);
    if (step.fault === undefined) this.checkEffect(played, advised !== undefined);
    this.followInterruption(played);
    for (const situation of situationsOf(played)) this.reached.add(situation);
  }

  private async carryOut(
    step: Step,
    source: ListedBackup | undefined,
    advised: string[] | undefined,
  ): Promise<Outcome | undefined> {
    const { kind } = step;
    const given = { ...(advised && { advised }), clockOffsetMs: (step.clockDays ?? 0) * DAY_MS };
    switch (kind) {
      case 'start':
        await this.world.start();
        return void (await this.write());
      case 'write':
        if (this.now.isRunning) await this.write();
        return undefined;
      case 'remove':
      case 'removeVolumes':
      case 'removeWithPlaces':
        return void (await this.world.remove(REMOVALS[kind]));
      case 'restartEngine':
      case 'renameHost':
        return void (await this.world[kind]());
      case 'restore':
      case 'replace': {
        const replaces = kind === 'replace';
        return source && this.run({ kind: 'restore', backup: source.id, replaces, ...given }, step);
      }
      case 'advice':
        return assert.fail('Advice is followed as another step.');
      default:
        return this.run({ kind, ...given }, step);
    }
  }

  private async run(command: Command, { fault, isDiskFull }: Step): Promise<Outcome> {
    if (isDiskFull) await this.world.setDiskFull(true);
    const outcome = await this.world.run(command, fault);
    await this.world.setDiskFull(false);
    return outcome;
  }

  private async write(): Promise<void> {
    const name = `w${++this.lastVersion}`;
    await this.world.write(name);
    this.writes.acknowledge(name);
  }

  private checkBackups({ before, after }: Played): void {
    if (this.setting.policy.keepManual !== undefined) {
      const deleted = before.backups.find(({ id }) => !this.backupOf(id));
      assert.ok(deleted === undefined, 'A backup was deleted before its time.');
    }
    for (const backup of after.backups) {
      if (before.backups.some(({ id }) => id === backup.id)) continue;
      assert.ok(
        backup.isHalfRestored || !isMix(backup.files),
        'A backup does not say that it has a mix.',
      );
      if (!backup.isSafety && (backup.isHalfRestored ? isMix(backup.files) : after.isRunning))
        this.sources.push(backup.id);
    }
  }

  private checkEffect(played: Played, isAdvised: boolean): void {
    const { step, error, before, after } = played;
    const versions = this.expectedVersions(played);
    if (step.isDiskFull && error !== undefined && versions !== undefined) {
      const isKept = Object.keys(before.files).every((path) => path in after.files);
      assert.ok(
        isKept && isMix(after.files) === isMix(before.files),
        'A restore began without enough space.',
      );
    } else if (versions !== undefined) {
      assert.ok(error === undefined, 'The command failed.');
      assert.ok(
        isWhole(after.files) && versions.includes(versionOf(after.files)),
        `The places do not have version ${versions.join(' or ')}.`,
      );
      assert.ok(after.unfinished.length === 0, 'The restore is still unfinished.');
      assert.ok(
        after.isRunning || ((step.kind === 'goBack' || isAdvised) && this.isRemoved),
        'The application was not started.',
      );
    } else if (['resume', 'finish', 'goBack', 'backup'].includes(step.kind) && !step.isDiskFull) {
      assert.ok(error === undefined || step.kind === 'goBack', 'The command failed.');
      assert.ok(
        after.isRunning || this.isRemoved || needsWayOut(after.unfinished),
        'The application stays stopped without a reason.',
      );
    } else if (step.kind === 'prune' || step.kind === 'acknowledge')
      assert.ok(error === undefined || step.clockDays !== undefined, 'The command failed.');
  }

  /** Undefined if the step need not restore anything. */
  private expectedVersions({ step: { kind }, source, before }: Played): number[] | undefined {
    const { finish, back = 0, keepsFiles } = this.interruption ?? {};
    if (kind === 'finish') {
      const hasUnseen = before.unfinished.some(({ unseen }) => unseen !== undefined);
      const kept = hasUnseen && isWhole(before.files) ? [versionOf(before.files)] : [];
      return finish && (keepsFiles ? kept : [...finish, ...kept]);
    }
    if (kind === 'goBack') return back > 0 ? [back] : undefined;
    // A share that has no volume is seen, and can be replaced, only by a second restore.
    if (source === undefined || source.isHalfRestored || this.isDetached) return undefined;
    const version = versionOf(source.files);
    const isUnfinished = needsWayOut(before.unfinished);
    if (!isUnfinished && version === versionOf(before.files)) return undefined;
    const isEmpty = Object.keys(before.files).length === 0 && !isUnfinished;
    return kind === 'replace' || isEmpty ? [version] : undefined;
  }

  private followInterruption({ step, source, before, after }: Played): void {
    if (!needsWayOut(after.unfinished)) {
      assert.ok(!isMix(after.files), 'Nothing says that the places are half restored.');
      this.interruption = undefined;
      return;
    }
    const interruption = (this.interruption ??= {
      back: this.isDetached ? 0 : versionOf(before.files),
      finish: [],
      writes: new Set(writesIn(before.files)),
      keepsFiles: isWhole(before.files),
    });
    if (step.kind === 'replace' || step.kind === 'removeWithPlaces')
      interruption.keepsFiles = false;
    assert.ok(
      !interruption.keepsFiles || !isHalfRestored(after),
      'Files that the restore would have kept are called half restored.',
    );
    const { finish, writes } = interruption;
    const hasDeleted = Object.keys(before.files).some((path) => !(path in after.files));
    if (source !== undefined)
      interruption.finish = [...(hasDeleted ? [] : finish), versionOf(source.files)];
    const isOwn = (path: string) => !before.backups.some(({ files }) => path in files);
    const ownWrites = after.ownWrites.slice(before.ownWrites.length).flatMap(pathsOf);
    for (const path of [...writesIn(before.files), ...ownWrites]) if (isOwn(path)) writes.add(path);
    if (step.kind === 'removeWithPlaces')
      for (const path of writesIn(before.files)) writes.delete(path);
  }
}
