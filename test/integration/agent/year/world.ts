import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { AgentCluster, AgentWork } from '../../../../src/core/agent/ports';
import type { PolicyConfig } from '../../../../src/core/config/policy';
import { itemsToDelete, planPrune, prune } from '../../../../src/core/operations/prune/prune';
import { readTrustedTime } from '../../../../src/core/operations/prune/runTimes';
import {
  scheduledBackup,
  scheduledVerification,
} from '../../../../src/core/operations/scheduledRuns';
import { verifyUnattended } from '../../../../src/core/operations/verify/verifyBackup';
import { listOf } from '../../../support/backupList';
import { toPolicyBackup } from '../../../../src/core/backups/policyBackup';
import type { BackupFile } from '../../../../src/core/model/model';
import type { RunContext } from '../../../../src/core/ports';
import { backupDueOf } from '../../../../src/core/schedule/backupDue';
import {
  openBackupFolder,
  type LocalBackupFolder,
} from '../../../../src/backupFolder/backupFolder';
import { CLUSTER, clusterDependencies, type MockClusterState } from './cluster';
import type { SeededRandom } from './seededRandom';
import { Disk } from './disk';
import { Machine } from './machine';
import { iso, Model } from './model';
import type { ModelBackup } from './retentionRules';
import { simulateDeadOwner, type CrashKind } from './deadProcess';

/** Steps after which a new backup's file exists, but its manifest does not. */
const HALF_DONE = ['commit:renamed', 'manifest:rename'];
const NORMAL_SIZE = 400;
const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** The operation that a step belongs to, so that the model can predict what a crash leaves. */
type CurrentOperation =
  | { kind: 'backup'; created: number }
  | { kind: 'prune'; left: ModelBackup[]; at?: ModelBackup | undefined }
  | { kind: 'check'; backup: ModelBackup };

/** The agent's environment: a backup folder on disk, a cluster, users and accidents, and the model that checks it. */
export class World {
  readonly machine: Machine;
  readonly disk: Disk;
  readonly model: Model;
  /** What happened, for a failure's report. */
  readonly story: string[] = [];
  /** Set when the agent does something that the model forbids. */
  broken: Error | undefined;
  reachable = true;
  size = NORMAL_SIZE;
  /** The living agent's number; undefined while none runs. */
  agent: number | undefined;
  /** Counts of the agent's work: started, finished, and frozen by its death. */
  work = { begun: 0, ended: 0, frozen: 0 };
  private agents = 0;
  private readonly doing = new AsyncLocalStorage<CurrentOperation>();
  private readonly cluster: AgentCluster;

  constructor(
    readonly folder: string,
    readonly policy: PolicyConfig,
    readonly dice: SeededRandom,
    start: number,
    private readonly crashed: () => void,
  ) {
    this.machine = new Machine(start);
    // The jitter must not depend on the path of the test's folder.
    this.cluster = { key: CLUSTER, name: CLUSTER, policy };
    this.disk = new Disk(
      dice,
      (step) => this.dies(step),
      (step) => this.passed(step),
      () => (this.work.frozen += 1),
    );
    this.model = new Model({
      policy,
      real: () => this.machine.real,
      now: () => this.machine.now(),
      isWell: () => this.isWell(),
      jitterOf: (moment) => this.jitterOf(moment),
    });
  }

  isWell(): boolean {
    return this.agent !== undefined && this.machine.isAwake && this.reachable && !this.disk.isFull;
  }

  tell(what: string): void {
    const off = this.machine.offset === 0 ? '' : ` (its clock: ${iso(this.machine.now())})`;
    this.story.push(`${iso(this.machine.real)}${off} ${what}`);
  }

  /** Starts a new agent process, which inherits only the files on disk. */
  newAgent(): { number: number; isAlive: () => boolean; work: AgentWork } {
    const number = ++this.agents;
    this.agent = number;
    this.work = { begun: 0, ended: 0, frozen: 0 };
    const isAlive = () => this.agent === number;
    return { number, isAlive, work: this.workOf(isAlive) };
  }

  /** The agent's process ends between two steps. */
  kill(why: string): void {
    const { agent } = this;
    if (agent === undefined) return;
    this.agent = undefined;
    this.machine.removeSleepers(agent);
    this.tell(`the agent died ${why}`);
    this.model.disturbed();
    this.crashed();
  }

  /** Makes the dead agent's files look like those of a dead process. */
  async markFilesAsDead(death: CrashKind): Promise<void> {
    await simulateDeadOwner(join(this.folder, CLUSTER), death);
  }

  backupFolderOf(onStep: (step: string) => void | Promise<void>): LocalBackupFolder {
    const clock = { now: () => new Date(this.machine.now()) };
    return openBackupFolder({ folder: this.folder, clock, settleMs: 0, onStep });
  }

  /** Returns a backup folder for reading only. */
  observer(): LocalBackupFolder {
    return this.backupFolderOf(() => undefined);
  }

  context(signal: AbortSignal): RunContext {
    return {
      signal,
      progress: () => undefined,
      log: silent,
      clock: { now: () => new Date(this.machine.now()) },
    };
  }

  private workOf(isAlive: () => boolean): AgentWork {
    const backupFolder = this.backupFolderOf(this.disk.hookOf(isAlive));
    const deps = clusterDependencies(backupFolder, this.clusterNow());
    /** The work of a dead agent never resolves. */
    const work = async <T>(run: () => Promise<T>): Promise<T> => {
      if (!isAlive()) return new Promise<never>(() => undefined);
      const count = this.work;
      count.begun += 1;
      try {
        return await run();
      } catch (error) {
        if (error instanceof ModelViolation) this.broken ??= error;
        throw error;
      } finally {
        count.ended += 1;
        if (!isAlive()) await new Promise<never>(() => undefined);
      }
    };
    const allowed = (judge: () => void) => {
      try {
        judge();
      } catch (error) {
        throw new ModelViolation(error instanceof Error ? error.message : String(error));
      }
    };
    return {
      clusters: () => work(() => Promise.resolve([this.cluster])),
      copy: () => Promise.resolve(true),
      verifyCopies: (_, { to }) => Promise.resolve({ to, results: [], remarks: [] }),
      rehearse: () => Promise.resolve(true),
      backups: () =>
        work(async () => listOf((await backupFolder.list(CLUSTER)).map(toPolicyBackup))),
      backUp: (_, run, signal) =>
        work(async () => {
          const created = this.machine.now();
          // A new process may request a backup that the previous one made. This is detected under the lock.
          const isServed = this.model.isServed(created);
          if (!isServed) allowed(() => this.model.begins(run));
          const bytes = this.size;
          const doing: CurrentOperation = { kind: 'backup', created };
          const fails = !this.reachable || this.disk.isFull;
          let made: { id: string } | undefined;
          try {
            const { schedule } = run;
            made = await this.doing.run(doing, () =>
              scheduledBackup(
                deps,
                { schedule, since: run.since.toISOString(), before: run.before },
                (context, make) => make(context),
                this.context(signal),
              ),
            );
          } catch (error) {
            this.tell(`a backup fails: ${String(error)}`);
            this.model.failed();
            if (!fails) this.broken ??= error instanceof Error ? error : new Error(String(error));
            throw error;
          }
          allowed(() => {
            if (made === undefined && isServed) {
              this.model.hearsOfServed();
              return;
            }
            if (made === undefined) throw new Error('a backup was due, and none was made');
            if (isServed) throw new Error('a second backup was made for a moment');
            if (fails) throw new Error('a backup was made where none can be');
            this.model.made({ created, byHand: false, bytes, checked: created });
            this.model.serves(run.since, created);
          });
          if (made === undefined) return made;
          this.tell('a backup is made');
          return made;
        }),
      prune: (_, signal) =>
        work(async () => {
          const left = await this.dueAfterClockChanges(this.model.prunes(), signal);
          const going = left.length;
          const { policy } = this;
          try {
            const pruned = await this.doing.run({ kind: 'prune', left }, () =>
              prune({ backupFolder, cluster: CLUSTER, policy }, this.context(signal)),
            );
            for (const backup of left.splice(0)) this.model.gone(backup);
            if (pruned.removed.length !== going) {
              this.tell(`it pruned ${pruned.removed.length}, the model ${going}`);
            }
            this.model.pruneEnded();
            return pruned;
          } catch (error) {
            this.tell(`a prune fails: ${String(error)}`);
            if (!this.disk.isFull) this.broken ??= new Error(String(error));
            throw error;
          }
        }),
      check: (_, id, signal) =>
        work(async () => {
          const listed = await backupFolder.get(id);
          if (listed === undefined)
            throw new ModelViolation(`It checks ${id}, which there is not.`);
          const backup = this.model.find(Date.parse(listed.manifest.created));
          const at = this.machine.now();
          try {
            const result = await this.doing.run({ kind: 'check', backup }, () =>
              scheduledVerification(
                { backupFolder, cluster: CLUSTER, id, schedule: this.policy.verify },
                (found, context) => this.verify(found, backupFolder, context),
                this.context(signal),
              ),
            );
            if (result !== undefined) this.model.checked(backup, at);
            if (result?.verification.result === 'damaged') {
              this.tell(`a check finds ${iso(backup.created)} damaged`);
            }
            return result?.verification;
          } catch (error) {
            this.tell(`a check fails: ${String(error)}`);
            if (!this.disk.isFull) this.broken ??= new Error(String(error));
            throw error;
          }
        }),
      cleanUp: () =>
        work(async () => {
          const done = await backupFolder.cleanUp();
          for (const line of done) this.tell(`cleaned up: ${line}`);
          this.model.cleanedUp();
        }),
    };
  }

  /**
   * The model believes every clock. After a jump, a prune may keep more than the model does, and may delete other
   * backups only if they were made with the wrong clock.
   */
  private async dueAfterClockChanges(
    due: ModelBackup[],
    signal: AbortSignal,
  ): Promise<ModelBackup[]> {
    const storage = { backupFolder: this.observer(), cluster: CLUSTER, policy: this.policy };
    const run = { now: this.machine.now(), schedules: this.policy.schedules };
    const { jump, misdated } = await readTrustedTime(storage, run);
    if (jump === undefined && misdated.length === 0) return due;
    const plan = await planPrune(storage, this.context(signal));
    const isMisdated = (id: string) => misdated.some((backup) => backup.id === id);
    if (jump === undefined && !plan.items.some(({ id }) => isMisdated(id))) return due;
    return itemsToDelete(plan, undefined).map(({ id, created }) => {
      const backup = this.model.find(Date.parse(created));
      if (due.includes(backup) || isMisdated(id)) return backup;
      throw new ModelViolation(`A change of the clock deletes the backup of ${created}.`);
    });
  }

  clusterNow(): MockClusterState {
    return { reachable: () => this.reachable, size: () => this.size };
  }

  verify(
    backup: BackupFile,
    backupFolder: LocalBackupFolder,
    context = this.context(new AbortController().signal),
  ) {
    const { file, bytes } = backup.manifest;
    const source = { name: file, size: bytes, backup, open: () => backupFolder.read(backup) };
    const { format, encryptor, decryption } = clusterDependencies(backupFolder, this.clusterNow());
    return verifyUnattended(source, { backupFolder, format, encryptor, decryption }, context);
  }

  /** Tracks the steps of a deletion. Backups are deleted oldest first, which identifies the backup. */
  private passed(step: string): void {
    const doing = this.doing.getStore();
    if (doing?.kind !== 'prune') return;
    if (step === 'delete:mark') doing.at = doing.left[0];
    if (step === 'delete:unmark' && doing.at !== undefined) {
      doing.left.shift();
      this.model.gone(doing.at);
    }
  }

  /** Kills the agent before a step. All earlier steps are on disk. */
  private dies(step: string): void {
    const doing = this.doing.getStore();
    if (doing?.kind === 'backup') {
      const { created } = doing;
      const made = { created, byHand: false, bytes: this.size, checked: created };
      if (HALF_DONE.includes(step)) this.model.made(made, false);
      if (['manifest:sync', 'commit:done'].includes(step)) this.model.made(made);
    }
    if (doing?.kind === 'prune' && doing.left[0] !== undefined) {
      if (['delete:manifest', 'delete:unmark'].includes(step)) this.model.gone(doing.left[0]);
    }
    if (doing?.kind === 'check' && step === 'manifest:sync') {
      this.model.checked(doing.backup, this.machine.now());
    }
    this.kill(`before ${step}${doing === undefined ? '' : ` of a ${doing.kind}`}`);
  }

  /** Gets the jitter of a scheduled time from the agent's own code, by asking once with no backups. */
  private jitterOf(moment: number): number {
    const { jitter } = this.policy;
    if (jitter === undefined) return 0;
    const minutes = Number(/^(\d+)m$/.exec(jitter)?.[1]);
    const { schedules, timeZone, at } = this.policy;
    const rhythm = { schedules, timeZone, at, jitter };
    const after = new Date(moment + minutes * 60_000);
    const part =
      (backupDueOf(rhythm, this.cluster.key, [], after)?.since.getTime() ?? NaN) - moment;
    if (part >= 0 && part <= minutes * 60_000) return part;
    throw new Error(`A jitter of ${part} ms after ${iso(moment)}, with at most ${jitter}.`);
  }

  async onDisk(backup: ModelBackup): Promise<BackupFile> {
    const found = (await this.observer().list(CLUSTER)).find(
      ({ manifest }) => Date.parse(manifest.created) === backup.created,
    );
    if (found === undefined) throw new Error(`There is no backup of ${iso(backup.created)}.`);
    return found;
  }

  /** Checks that a user action fails or succeeds as expected. */
  expect(fails: boolean, failure: string | undefined, what: string): void {
    if (fails === (failure !== undefined)) return;
    this.broken ??= new Error(`${what} ${failure === undefined ? 'went well' : failure}`);
  }

  async begin(): Promise<void> {
    await mkdir(join(this.folder, CLUSTER), { recursive: true });
  }
}

/** The agent did what the model does not allow. */
class ModelViolation extends Error {}
