import type { Readable } from 'node:stream';
import { isUsableFile } from '../../backups/backup';
import { locationText } from '../../copies/copyAddress';
import { type CopyCheckRemark, copyCheckRemarks, copyFileText, repairText } from './copyCheckText';
import { copyName } from '../../copies/copyNames';
import { type ErrorInfo, hasCode, throwIfCancelled, toErrorInfo } from '../../errors';
import type { BackupFile, Verification } from '../../model/model';
import type { BackupFolder, BackupFolderProblem, RunContext } from '../../ports';
import {
  type CopyChecks,
  type CopySchedule,
  isLasting,
  type KnownCopy,
  leftOfLimit,
  planCopyVerification,
  withDownload,
} from '../../schedule/copyVerificationDue';
import { defined } from '../../util/defined';
import { VERSION } from '../../version';
import { lockIfPossible, runWithLock, writeIfPossible } from '../optionalWrite';
import { throttleSource } from '../streams';
import { knownCopyOf, type ListedCopy, matchCopies } from './knownCopies';
import { verificationOfDamage } from './recordDamage';
import { DataVerification, type NeededData } from './verifyCopiedData';
import { findStoredDamage } from '../verifySource';

type Failure = Pick<ErrorInfo, 'code' | 'message' | 'next'>;

/** What was found out about one copy. */
export interface CopyResult {
  /** Absent if the copy's manifest can't be read. */
  id?: string;
  file: string;
  result: 'ok' | 'damaged' | 'missing' | 'notVerified';
  /** Unless the result is `ok`. */
  error?: Failure;
}

/** The result for one location. */
export interface CopyVerificationReport {
  to: string;
  results: CopyResult[];
  remarks: CopyCheckRemark[];
  /** Why the location, or a copy, could not be read. Credentials that may not read and archived copies are only remarks. */
  error?: Failure;
  /** The oldest time at which a copy was last verified, or made if it never was. In milliseconds since 1970. */
  oldestCheck?: number;
  /** When there is something to do again. */
  nextAt?: number;
}

export interface CopyVerification {
  backupFolder: Pick<BackupFolder, 'list' | 'lock'>;
  cluster: string;
  to: string;
  /** Without it, all copies are verified now, and no limit applies. */
  schedule?: CopySchedule | undefined;
  checks: { read(): Promise<CopyChecks>; write(checks: CopyChecks): Promise<void> };
  list(
    inFolder: readonly BackupFile[],
    signal: AbortSignal,
  ): Promise<{ files: BackupFile[]; problems: BackupFolderProblem[] }>;
  open(copy: BackupFile): Promise<Readable>;
  /** Called if there are incremental copies. */
  listData?(copies: readonly BackupFile[], signal: AbortSignal): Promise<NeededData>;
  /** Records a result where all other readers look for it. */
  record(copy: ListedCopy, verification: Verification, context: RunContext): Promise<void>;
  /** Called with each result as soon as it is recorded. */
  onResult?: ((result: CopyResult) => void | Promise<void>) | undefined;
}

/**
 * Downloads a cluster's copies from one location, and compares them with their checksums, which needs no secret. Its lock
 * blocks neither backups nor copying.
 *
 * @throws `vault.locked`, and the errors of the backup folder and of listing the location
 */
export async function verifyCopies(
  deps: CopyVerification,
  context: RunContext,
): Promise<CopyVerificationReport> {
  const { backupFolder, cluster, to, schedule } = deps;
  const lock = () => backupFolder.lock(cluster, 'verify', 'check', to);
  // A limit can be kept only in a backup folder that can be written.
  const held = await (schedule ? lock() : lockIfPossible({ lock }, cluster, '', context.log));
  return runWithLock(held, context, async (locked) => {
    const run = await LocationRun.list(deps, locked);
    await run.verify();
    return run.report();
  });
}

/** Returns the state of the verification at a location. It downloads no copy, and changes nothing. */
export async function inspectCopyVerification(deps: CopyVerification, context: RunContext) {
  return (await LocationRun.list(deps, context)).report();
}

/** Returns the part of a report that needs no listing. */
export function statusOfChecks(
  schedule: CopySchedule | undefined,
  checks: CopyChecks,
  now: Date,
): Pick<CopyVerificationReport, 'error' | 'oldestCheck' | 'nextAt'> {
  const copies = checks.copies.filter(({ id }) => id !== undefined);
  const failed = copies.find(({ problem }) => problem && !isLasting(problem))?.problem;
  const times = copies.flatMap(({ damage, verified, created }) =>
    damage ? [] : (verified ?? created),
  );
  return defined({
    error: failed && failureOf(failed),
    oldestCheck: times.sort((a, b) => a - b)[0],
    nextAt: schedule && planCopyVerification(schedule, checks, now).nextAt,
  });
}

const failureOf = ({ code, message, next }: Failure): Failure => ({ code, message, next });

/** One pass over a location. */
class LocationRun {
  private readonly results: CopyResult[] = [];
  private readonly concluded = new Set<KnownCopy>();
  private data: DataVerification | undefined;

  private constructor(
    private readonly deps: CopyVerification,
    private readonly context: RunContext,
    private readonly checks: CopyChecks,
    private readonly listed: ReturnType<typeof matchCopies>,
  ) {}

  static async list(deps: CopyVerification, context: RunContext): Promise<LocationRun> {
    const { backupFolder, cluster, to } = deps;
    context.progress({ phase: `Listing ${locationText(to)}` });
    const { copies: earlier, ...kept } = await deps.checks.read();
    const inFolder = await backupFolder.list(cluster);
    const listing = await deps.list(inFolder, context.signal);
    const matched = matchCopies(to, inFolder, listing);
    const byPath = new Map(earlier.map((copy) => [copy.path, copy]));
    const at = context.clock.now().getTime();
    const copies = [
      ...Array.from(matched.copies, ([path, copy]) => knownCopyOf(to, copy, byPath.get(path))),
      ...listing.problems.map(({ path, error }) => ({
        path,
        bytes: 0,
        created: at,
        problem: { at, ...failureOf(error) },
      })),
    ];
    const run = new LocationRun(deps, context, { ...kept, listed: at, copies }, matched);
    await run.listData();
    return run;
  }

  private async listData(): Promise<void> {
    const { deps, checks, context, listed } = this;
    const files = [...listed.copies.values()].flatMap(({ file }) =>
      file.manifest.incremental ? file : [],
    );
    const needed = files.length === 0 ? undefined : await deps.listData?.(files, context.signal);
    if (needed === undefined) {
      delete checks.repositories;
      return;
    }
    const run = {
      phase: `Verifying a repository at ${locationText(deps.to)}`,
      schedule: deps.schedule,
      count: (bytes: number) => this.count(bytes, context.clock.now()),
      onDamage: async (path: string, damage: ErrorInfo) => {
        const known = checks.copies.find((one) => one.path === path);
        const copy = listed.copies.get(path);
        if (known && copy && !(this.concluded.has(known) && known.damage))
          await this.conclude(known, copy, damage);
      },
    };
    this.data = new DataVerification(needed, checks, run, context);
  }

  async verify(): Promise<void> {
    const { cluster, to, schedule } = this.deps;
    for (const file of this.listed.missing) {
      const name = copyName(file.manifest);
      const message = `The copy of ${name} at ${locationText(to)} is missing.`;
      const next = repairText(cluster, isUsableFile(file));
      const error = { code: 'copies.notThere', message, next };
      await this.add({ id: file.manifest.id, file: name, result: 'missing', error });
    }
    const toRead: KnownCopy[] = [];
    for (const known of this.checks.copies) {
      const copy = this.listed.copies.get(known.path);
      const {
        result,
        code = 'verify.storedHash',
        message = '',
      } = copy?.file.manifest.verification ?? {};
      if (copy === undefined) {
        if (!schedule) await this.addResultOf(known);
      } else if (result !== 'damaged' || (!schedule && code.startsWith('verify.'))) {
        toRead.push(known);
      } else if (!schedule || known.damage === undefined) {
        // The listing shows a wrong size, and what other readers found. A checksum can't disprove damage inside a file.
        await this.conclude(known, copy, { code, message, next: '', category: 'refused' });
      }
    }
    await this.save();
    const now = this.context.clock.now();
    for (const known of schedule ? planCopyVerification(schedule, this.checks, now).due : toRead) {
      const copy = this.listed.copies.get(known.path);
      if (copy !== undefined && !this.concluded.has(known)) await this.verifyOne(known, copy);
      if (known.problem?.code === 'copies.unreachable') return;
    }
  }

  report(): CopyVerificationReport {
    const { cluster, to, schedule } = this.deps;
    const { checks, results } = this;
    const now = this.context.clock.now();
    const isRepairable = ({ path }: KnownCopy) =>
      this.listed.copies.get(path)?.canBeMadeAgain === true;
    const remarks = schedule
      ? copyCheckRemarks({ cluster, to, schedule }, checks, isRepairable, now)
      : [];
    return { to, results, remarks, ...statusOfChecks(schedule, checks, now) };
  }

  private async verifyOne(known: KnownCopy, copy: ListedCopy): Promise<void> {
    const { deps, context } = this;
    const started = context.clock.now();
    const bytes = known.bytes - (this.data?.largestFile(known) ?? 0);
    // The files of a repository may have used up what was planned for this copy.
    if (deps.schedule && bytes > leftOfLimit(deps.schedule, this.checks, started)) return;
    // In advance, so that a process that is killed again and again keeps to the limit.
    await this.count(bytes, started);
    let read = 0;
    const progress: RunContext['progress'] = (update) => {
      read = update.done ?? read;
      context.progress(update);
    };
    try {
      const data = await this.data?.verify(known);
      if (this.data && (data === undefined || this.concluded.has(known))) return;
      const damage = await this.findDamage(copy.file, { ...context, progress });
      await this.conclude(known, copy, damage ?? data?.damage, data?.since);
    } catch (error) {
      throwIfCancelled(context.signal);
      if (hasCode(error, /^(copies\.notThere|vault\.missingFile)$/)) {
        // It has expired since the listing. If not, the next listing shows that it is missing.
        this.checks.copies = this.checks.copies.filter((one) => one !== known);
        return;
      }
      known.problem = { at: started.getTime(), ...failureOf(toErrorInfo(error)) };
      await this.addResultOf(known);
    } finally {
      await this.count(read - copy.file.manifest.bytes, started);
    }
  }

  private count(bytes: number, date: Date): Promise<void> {
    if (this.deps.schedule) this.checks.downloaded = withDownload(this.checks, bytes, date);
    return this.save();
  }

  private async findDamage(file: BackupFile, context: RunContext): Promise<ErrorInfo | undefined> {
    const { to, schedule } = this.deps;
    const { file: name, bytes: size } = file.manifest;
    const source = { name, size, backup: file, open: () => this.deps.open(file) };
    const slowed = schedule ? throttleSource(source, schedule.rate, context.signal) : source;
    const phase = `Verifying the copy of ${name} at ${locationText(to)}`;
    return findStoredDamage(slowed, phase, context).catch((error: unknown) => {
      if (hasCode(error, /^verify\./)) return toErrorInfo(error);
      throw error;
    });
  }

  /** @param since when the reading of its repositories began */
  private async conclude(
    known: KnownCopy,
    copy: ListedCopy,
    damage: ErrorInfo | undefined,
    since = Infinity,
  ) {
    const { cluster, to } = this.deps;
    const now = this.context.clock.now();
    const verified = new Date(Math.min(since, now.getTime()));
    this.concluded.add(known);
    const intact = { at: verified.toISOString(), by: VERSION, result: 'ok', of: 'stored' } as const;
    await this.deps.record(copy, damage ? verificationOfDamage(damage, now) : intact, this.context);
    delete known.problem;
    delete known.damage;
    if (damage === undefined) known.verified = verified.getTime();
    else {
      known.damage = {
        at: now.getTime(),
        code: damage.code,
        message: `The copy at ${locationText(to)} is damaged: ${damage.message}`,
        next: repairText(cluster, copy.canBeMadeAgain),
        isRepairable: copy.canBeMadeAgain,
      };
    }
    await this.addResultOf(known);
  }

  private addResultOf({ id, path, damage, problem }: KnownCopy): Promise<void> {
    const finding = problem ?? damage;
    const result = problem ? 'notVerified' : damage ? 'damaged' : 'ok';
    const more = defined({ id, error: finding && failureOf(finding) });
    return this.add({ file: copyFileText(path), result, ...more });
  }

  private async add(result: CopyResult): Promise<void> {
    this.results.push(result);
    await this.deps.onResult?.(result);
  }

  private async save(): Promise<void> {
    const writing = this.deps.checks.write(this.checks);
    if (this.deps.schedule) await writing;
    else await writeIfPossible(writing, 'The verification was not recorded.', this.context.log);
  }
}
