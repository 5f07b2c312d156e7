import type { Readable } from 'node:stream';
import { hasCode, toErrorInfo, type ErrorInfo } from '../../errors';
import type { RunContext } from '../../ports';
import {
  type CopyChecks,
  type CopySchedule,
  type KnownCopy,
  type KnownRepository,
  leftOfLimit,
} from '../../schedule/copyVerificationDue';
import { sha256Of, throttleSource } from '../streams';
import { verifyErrors } from '../verifySource';

interface NeededFile {
  name: string;
  bytes: number;
  sha256: string;
}

/** A repository at a location. */
export interface NeededRepository {
  folder: string;
  /** No file is older. In milliseconds since 1970. */
  created: number;
  /** The files of each copy, by the copy's address. */
  needs: Map<string, readonly NeededFile[]>;
  open(file: NeededFile, signal: AbortSignal): Promise<Readable>;
}

/** What the incremental copies at a location need. */
export interface NeededData {
  repositories: NeededRepository[];
  /** What the listing shows to be wrong, by the address of the copy. */
  damage: Map<string, string>;
}

interface DataRun {
  phase: string;
  schedule: CopySchedule | undefined;
  /** Adds to the downloads, and saves the checks. */
  count(bytes: number): Promise<void>;
  /** Gets each copy that needs a damaged file. */
  onDamage(path: string, damage: ErrorInfo): Promise<void>;
}

interface Repository extends NeededRepository {
  known: KnownRepository;
  /** Of all copies, by name. */
  files: NeededFile[];
  /** The names of the files that this run has read, with the error if one is gone. */
  read: Map<string, unknown>;
}

/** Reads the files that incremental copies share, each once for all of them. */
export class DataVerification {
  private readonly repositories: Repository[];
  private readonly started: number;

  /** Changes `checks`: no copy counts as verified later than its repositories. */
  constructor(
    private readonly data: NeededData,
    private readonly checks: CopyChecks,
    private readonly run: DataRun,
    private readonly context: RunContext,
  ) {
    this.started = context.clock.now().getTime();
    this.repositories = data.repositories.map((repository) => {
      const { folder, created, needs } = repository;
      const byName = new Map<string, NeededFile>();
      for (const ofCopy of needs.values()) for (const file of ofCopy) byName.set(file.name, file);
      const files = [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
      const earlier = checks.repositories?.find((one) => one.folder === folder);
      const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
      const known = { folder, verified: created, damaged: [], ...earlier, bytes };
      // A time in the future is from a wrong clock.
      if (known.verified > this.started) known.verified = 0;
      return { ...repository, known, files, read: new Map() };
    });
    checks.repositories = this.repositories.map(({ known }) => known);
    for (const copy of checks.copies) {
      const own = this.of(copy);
      if (own.length === 0) continue;
      // So a copy is due as long as the limit has room for one more file.
      copy.bytes += this.largestFile(copy);
      const since = Math.min(...own.map(({ known }) => known.verified));
      if (copy.verified !== undefined) copy.verified = Math.min(copy.verified, since);
    }
  }

  largestFile(copy: KnownCopy): number {
    const sizes = this.of(copy).map(({ files }) =>
      files.reduce((most, { bytes }) => Math.max(most, bytes), 0),
    );
    return Math.max(0, ...sizes);
  }

  /**
   * Reads what is left to read for a copy.
   *
   * @returns since when all of its files were read, or undefined if the limit is used up first
   * @throws `copies.notThere` if one of its files was deleted after the listing
   */
  async verify(copy: KnownCopy): Promise<{ since: number; damage?: ErrorInfo } | undefined> {
    const message = this.data.damage.get(copy.path);
    if (message !== undefined)
      return { since: Infinity, damage: toErrorInfo(verifyErrors.storedSize({ message })) };
    let since = Infinity;
    for (const repository of this.of(copy)) {
      const { known, needs, read, folder } = repository;
      const isDue = !this.run.schedule || known.verified <= (copy.verified ?? copy.created);
      if (isDue && !(await this.continuePass(repository))) return undefined;
      for (const file of needs.get(copy.path) ?? []) {
        const isSuspect = () => known.damaged.includes(`${folder}/${file.name}`);
        if (isSuspect() && !(await this.read(repository, file))) return undefined;
        if (isSuspect()) return { since: Infinity, damage: damageOf(repository, file) };
        if (read.get(file.name) !== undefined) throw read.get(file.name);
      }
      since = Math.min(since, known.verified);
    }
    return { since };
  }

  private of({ path }: KnownCopy): Repository[] {
    return this.repositories.filter(({ needs }) => needs.has(path));
  }

  /** Files that were added since the pass began were verified while they were copied. */
  private async continuePass(repository: Repository): Promise<boolean> {
    const { known, files } = repository;
    const { schedule, phase } = this.run;
    const fresh = { started: this.started, after: '' };
    const pass = schedule ? (known.pass ??= fresh) : fresh;
    let done = 0;
    for (const file of files) {
      done += file.bytes;
      if (file.name <= pass.after || repository.read.has(file.name)) continue;
      if (!(await this.read(repository, file))) return false;
      pass.after = file.name;
      this.context.progress({ phase, done, total: known.bytes, unit: 'bytes' });
    }
    known.verified = pass.started;
    delete known.pass;
    return true;
  }

  /** @returns false if the limit has no room for the file */
  private async read(repository: Repository, file: NeededFile): Promise<boolean> {
    const { known, needs, read, folder } = repository;
    const { schedule } = this.run;
    if (read.has(file.name)) return true;
    if (schedule !== undefined) {
      if (file.bytes > leftOfLimit(schedule, this.checks, this.context.clock.now())) return false;
      await this.run.count(file.bytes);
    }
    let isIntact = false;
    try {
      isIntact = (await this.checksumOf(repository, file)) === file.sha256;
    } catch (error) {
      if (hasCode(error, 'copies.notThere')) {
        read.set(file.name, error);
        return true;
      }
      if (!hasCode(error, /^verify\./)) throw error;
    }
    read.set(file.name, undefined);
    const path = `${folder}/${file.name}`;
    known.damaged = known.damaged.filter((one) => one !== path);
    if (isIntact) return true;
    known.damaged.push(path);
    // The repair, which a result may start, reads which file it is.
    await this.run.count(0);
    for (const [copy, files] of needs)
      if (files.some(({ name }) => name === file.name))
        await this.run.onDamage(copy, damageOf(repository, file));
    return true;
  }

  private async checksumOf(repository: Repository, file: NeededFile): Promise<string> {
    const { schedule } = this.run;
    const { signal } = this.context;
    const source = { name: file.name, size: file.bytes, open: () => repository.open(file, signal) };
    const slowed = schedule ? throttleSource(source, schedule.rate, signal) : source;
    return sha256Of(await slowed.open(), signal);
  }
}

function damageOf({ folder }: Repository, { name }: NeededFile): ErrorInfo {
  const message = `${folder}/${name} does not match its checksum.`;
  return toErrorInfo(verifyErrors.storedHash({ message }));
}
