import assert from 'node:assert/strict';
import { messageOf } from '../../../src/core/errors';
import { repeatText } from '../random/rounds';
import { isMix, isWhole, PLACES, versionOf, writesIn } from './files';
import { stepsOf, stepText, type Step } from './steps';
import type { Command, ListedBackup, Observation, World } from './world';

/**
 * Plays the sequence of a seed, and checks after each step:
 *
 * 1. Every acknowledged write is in its place, or in a listed backup.
 * 2. Only the user starts the application on a mix of two states.
 *
 * A product that does nothing keeps both rules, so undisturbed commands must also have their effect.
 *
 * @returns the situations that occurred, such as `resume on a mix`
 */
export async function playSequence(seed: number, world: World): Promise<Set<string>> {
  const player = new Player(world, await world.observe());
  try {
    for (const step of stepsOf(seed)) await player.play(step);
  } catch (cause) {
    const lines = [`Seed ${seed}: ${messageOf(cause)}`, ...player.trace, repeatText(seed)];
    throw new Error(lines.join('\n'), { cause });
  }
  return player.reached;
}

interface Played {
  step: Step;
  source: ListedBackup | undefined;
  error: string | undefined;
  before: Observation;
  after: Observation;
}

/** What is expected while data is half restored. */
interface Interruption {
  /** The version before the first of the restores. 0 if there were no files. */
  back: number;
  /** The versions that finishing may bring. It is open whether a restore counts that changed no file. */
  finish: number[];
  /** The writes that have been in the places since just before it. */
  writes: Set<string>;
}

const isHalfRestored = ({ unfinished }: Observation) =>
  unfinished.some(({ halfRestored }) => halfRestored.length > 0);
const pathsOf = (write: string) => PLACES.map((place) => `${place}/${write}`);

class Player {
  readonly trace: string[] = [];
  readonly reached = new Set<string>();
  private readonly acknowledged = new Set<string>();
  /** The backups of a running application, and those that must be refused. */
  private readonly sources: string[] = [];
  private interruption: Interruption | undefined;
  private lastVersion = 0;
  /** The application has not run since the user removed it. */
  private isRemoved = true;

  constructor(
    private readonly world: World,
    private now: Observation,
  ) {}

  async play(step: Step): Promise<void> {
    this.trace.push(stepText(step));
    const before = this.now;
    const sources = this.sources.flatMap((id) => before.backups.filter((one) => one.id === id));
    const source = step.source === undefined ? undefined : sources[step.source % sources.length];
    const error = await this.carryOut(step, source);
    if (error !== undefined) this.trace.push(`    ${error}`);
    const after = await this.world.observe();
    const state = `${after.isRunning ? 'running' : 'stopped'}${isHalfRestored(after) ? ', half restored' : ''}`;
    this.trace.push(`    ${state}: ${JSON.stringify(after.files)}`);
    this.now = after;
    this.isRemoved = step.kind.startsWith('remove') || (this.isRemoved && !after.isRunning);

    const played = { step, source, error, before, after };
    this.checkWrites(played);
    checkStarts(played);
    this.checkBackups(played);
    if (step.fault === undefined) this.checkEffect(played);
    this.followInterruption(played);
    for (const situation of situationsOf(played)) this.reached.add(situation);
  }

  private async carryOut(
    step: Step,
    source: ListedBackup | undefined,
  ): Promise<string | undefined> {
    const { kind } = step;
    switch (kind) {
      case 'start':
        await this.world.start();
        await this.write();
        return undefined;
      case 'write':
        if (this.now.isRunning) await this.write();
        return undefined;
      case 'remove':
      case 'removeWithPlaces':
        await this.world.remove(kind === 'removeWithPlaces');
        return undefined;
      case 'restartEngine':
        await this.world.restartEngine();
        return undefined;
      case 'restore':
      case 'replace':
        return (
          source &&
          this.run({ kind: 'restore', backup: source.id, replaces: kind === 'replace' }, step)
        );
      default:
        return this.run({ kind }, step);
    }
  }

  private async run(command: Command, { fault, isDiskFull }: Step): Promise<string | undefined> {
    if (isDiskFull) await this.world.setDiskFull(true);
    const error = await this.world.run(command, fault);
    await this.world.setDiskFull(false);
    return error;
  }

  private async write(): Promise<void> {
    const name = `w${++this.lastVersion}`;
    await this.world.write(name);
    for (const path of pathsOf(name)) this.acknowledged.add(path);
  }

  /**
   * The first rule. Only the user gives up writes: by deleting the places, or by a policy that prunes what a
   * completed restore has replaced. No policy gives up what an unfinished restore has replaced.
   */
  private checkWrites({ step, before, after }: Played): void {
    for (const path of after.lastWrites.slice(before.lastWrites.length).flatMap(pathsOf))
      this.acknowledged.add(path);
    for (const path of this.acknowledged) {
      if ([after, ...after.backups].some(({ files }) => path in files)) continue;
      const mayBePruned = !(path in before.files) && this.interruption?.writes.has(path) !== true;
      if (step.kind !== 'removeWithPlaces' && !(step.kind === 'prune' && mayBePruned))
        assert.fail(`The write ${path} is lost.`);
      this.acknowledged.delete(path);
    }
  }

  private checkBackups({ before, after }: Played): void {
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

  private checkEffect(played: Played): void {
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
        after.isRunning || (step.kind === 'goBack' && this.isRemoved),
        'The application was not started.',
      );
    } else if (['resume', 'finish', 'goBack', 'backup'].includes(step.kind) && !step.isDiskFull) {
      assert.ok(error === undefined || step.kind === 'goBack', 'The command failed.');
      assert.ok(
        after.isRunning || this.isRemoved || isHalfRestored(after),
        'The application stays stopped without a reason.',
      );
    } else if (step.kind === 'prune') assert.ok(error === undefined, 'The command failed.');
  }

  /** Undefined if the step need not restore anything. */
  private expectedVersions({ step: { kind }, source, before }: Played): number[] | undefined {
    const { finish, back = 0 } = this.interruption ?? {};
    if (kind === 'finish') return finish;
    if (kind === 'goBack') return back > 0 ? [back] : undefined;
    if (source === undefined || source.isHalfRestored) return undefined;
    const version = versionOf(source.files);
    if (!isHalfRestored(before) && version === versionOf(before.files)) return undefined;
    const isEmpty = Object.keys(before.files).length === 0 && !isHalfRestored(before);
    return kind === 'replace' || isEmpty ? [version] : undefined;
  }

  private followInterruption({ step, source, before, after }: Played): void {
    if (!isHalfRestored(after)) {
      assert.ok(!isMix(after.files), 'Nothing says that the places are half restored.');
      this.interruption = undefined;
      return;
    }
    this.interruption ??= {
      back: versionOf(before.files),
      finish: [],
      writes: new Set(writesIn(before.files)),
    };
    const { finish, writes } = this.interruption;
    const hasDeleted = Object.keys(before.files).some((path) => !(path in after.files));
    if (source !== undefined)
      this.interruption.finish = [...(hasDeleted ? [] : finish), versionOf(source.files)];
    const isOwn = (path: string) => !before.backups.some(({ files }) => path in files);
    for (const path of this.acknowledged) if (isOwn(path)) writes.add(path);
    if (step.kind === 'removeWithPlaces')
      for (const path of writesIn(before.files)) writes.delete(path);
  }
}

/** The second rule. Empty places count as a mix here, because the application would begin anew. */
function checkStarts({ step, before, after }: Played): void {
  if (step.kind === 'start') return;
  for (const files of after.starts.slice(before.starts.length))
    if (!isWhole(files)) assert.fail(`The application was started on ${JSON.stringify(files)}.`);
  assert.ok(!after.isRunning || isWhole(after.files), 'The application runs on a mix.');
}

function situationsOf({ step, error, before, after }: Played): string[] {
  const wasMix = isMix(before.files);
  return [
    wasMix && `${step.kind} on a mix`,
    step.fault && !wasMix && isMix(after.files) && `${step.fault.kind} leaves a mix`,
    step.isDiskFull && error !== undefined && 'refused on a full disk',
    step.isDiskFull &&
      versionOf(before.files) !== versionOf(after.files) &&
      'restored on a full disk',
    after.unfinished.length > 0 && !isHalfRestored(after) && 'held on whole data',
    isHalfRestored(before) &&
      !wasMix &&
      step.kind === 'restore' &&
      'restore with an outdated record',
    isHalfRestored(before) &&
      after.backups.length < before.backups.length &&
      'pruned while half restored',
  ].filter((one) => typeof one === 'string');
}
