import { basename } from 'node:path';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import { hasCode, messageOf } from '../../core/errors';
import { writeIfPossible } from '../../core/operations/optionalWrite';
import type { RunContext } from '../../core/ports';
import { resticErrors } from '../errors';
import { withFiles, type RepositoryFiles } from '../files';
import { placeOf, readRecord, type RepositoryPlace } from '../places';
import { openRepository, type ReadingOptions } from '../read/openRepository';
import type { Repository } from '../repository';
import { findAffected } from './affectedSnapshots';
import { duringPhase } from './commands';
import { chooseFiles, readFiles, type Portion } from './readFiles';
import { lastFindings, readTimes, type Findings } from './records';
import {
  configChecksum,
  idsIn,
  isDamagedFile,
  listingChecksum,
  listLasting,
  namesOf,
  type StampedFile,
  withStamps,
} from '../storedFiles';

const MAX_ATTEMPTS = 3;
const MAX_ERRORS_LENGTH = 1 << 20;
const NO_ACCESS_CODES = /^(restic\.missing|core\.needs|openpgp\.)/;

export interface ExamineRequest extends Portion {
  /** An error of restic. With it, the packs that it names and all other kinds of files are read in any case. */
  failure?: string | undefined;
}

export interface Examined {
  findings: Findings;
  /** Every file was read at this time or later. Undefined if some are left for another portion. */
  oldestRead: number | undefined;
  /** False without restic or the password: then missing files are not noticed. */
  hasAccess: boolean;
}

/**
 * Looks for damage in a repository, and records the findings unless it is a copy. It takes no lock. Instead, damage
 * counts only if no file was deleted and no snapshot was added in the meantime.
 *
 * @throws if the repository can't be read, which is no damage
 */
export async function examine(
  name: string,
  options: ReadingOptions,
  request: ExamineRequest,
  context: RunContext,
): Promise<Examined> {
  const { backups } = options;
  const record = isRemote(backups) ? undefined : await readRecord(backups, name);
  const place = placeOf(backups, record ?? { name });
  const open = () => openRepository(name, options, context.signal);
  return withFiles(place.address, (files) =>
    new Examination({ place, files, open, isOwn: record !== undefined }, request, context).run(),
  );
}

interface Subject {
  place: RepositoryPlace;
  files: RepositoryFiles;
  open: () => Promise<Repository>;
  isOwn: boolean;
}

class Examination {
  private before: Findings = { files: [], snapshots: [] };
  private listed: StampedFile[] = [];
  private times = new Map<string, number>();
  /** By the stamps of the files that this examination has read. */
  private readonly isDamaged = new Map<string, boolean>();
  private hasAccess = true;

  constructor(
    private readonly subject: Subject,
    private readonly request: ExamineRequest,
    private readonly context: RunContext,
  ) {}

  async run(): Promise<Examined> {
    const { place } = this.subject;
    const recorded = Object.entries(await readTimes.read(place));
    // A time in the future is from a wrong clock.
    this.times = new Map(recorded.filter(([, time]) => time <= this.now()));
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        const examined = await this.attempt();
        const { findings } = examined;
        const isIntact = findings.needs === undefined && findings.snapshots.length === 0;
        if (!isIntact && (await this.hasChanged())) continue;
        // Another process may have found damage in a file that was not read here.
        const { files } = await lastFindings.read(place);
        if (files.some((name) => !this.before.files.includes(name))) continue;
        await this.save(() => lastFindings.write(place, findings));
        return examined;
      } catch (error) {
        if (!hasCode(error, /^restic\./) || !(await this.hasChanged())) throw error;
      }
    }
    throw resticErrors.failed({
      message: `The repository ${locationText(place.address)} kept changing while it was verified.`,
      next: 'Verify again when the running backup or prune has ended.',
    });
  }

  private async attempt(): Promise<Examined> {
    const { place, files } = this.subject;
    const { failure } = this.request;
    this.before = await lastFindings.read(place);
    this.listed = await withStamps(place.address, await listLasting(files, this.context.signal));
    const { chosen, isAll } = chooseFiles(this.listed, this.times, this.request);
    const known = new Set([...this.before.files, ...(this.before.suspects ?? [])]);
    await this.read([...this.listed.filter(({ name }) => known.has(name)), ...chosen]);
    if (failure !== undefined) await this.readSuspects(failure);
    const findings = await duringPhase('Verifying the snapshots', this.context, () => this.judge());
    const oldest = this.listed.reduce(
      (time, { stamp }) => Math.min(time, this.times.get(stamp) ?? time),
      this.now(),
    );
    return { findings, oldestRead: isAll ? oldest : undefined, hasAccess: this.hasAccess };
  }

  private async judge(): Promise<Findings> {
    const intact = this.names(false);
    if (!intact.includes('config') || idsIn('keys', intact).length === 0)
      return this.allAffected('replacement');
    try {
      return await this.askRestic(await this.subject.open());
    } catch (error) {
      const isBroken = /config or key \S+ is damaged/.test(messageOf(error));
      if (isBroken || hasCode(error, 'restic.noRepository')) return this.allAffected('replacement');
      if (!hasCode(error, NO_ACCESS_CODES)) throw error;
      this.hasAccess = false;
      this.context.log.warn(`${messageOf(error)} Only the checksums of the data are verified.`);
      const isKnown = this.names(true).every((name) => this.before.files.includes(name));
      return isKnown ? this.before : { ...this.allAffected('repair'), isAssumed: true };
    }
  }

  private async askRestic(repository: Repository): Promise<Findings> {
    const { before } = this;
    const { signal } = this.context;
    if (before.listing === this.listing()) return before;
    const errors = this.names(true).length > 0 ? '' : await errorsOfCheck(repository, signal);
    if (errors === undefined) {
      const config = await configChecksum(repository.place, signal);
      return { config, files: [], snapshots: [], listing: this.listing() };
    }
    await this.readSuspects(errors);
    const files = this.names(true);
    if (files.includes('config') || idsIn('keys', files).length > 0)
      return this.allAffected('replacement');
    // restic reads nothing while one index is damaged.
    if (idsIn('index', files).length > 0) return this.allAffected('repair');
    const found = await findAffected(repository, this.names(false), before.snapshots, signal);
    const snapshots = [...idsIn('snapshots', files), ...found.snapshots];
    const isUnrepaired = (id: string) =>
      before.needs === 'repair' || !before.snapshots.includes(id);
    const needsRepair = files.length > 0 || found.hasLostPacks || snapshots.some(isUnrepaired);
    const needs = needsRepair ? 'repair' : before.needs === 'review' ? 'review' : undefined;
    return { config: before.config, files, snapshots, needs, listing: this.listing() };
  }

  private allAffected(needs: Findings['needs']): Findings {
    const snapshots = idsIn('snapshots', namesOf(this.listed));
    return { config: this.before.config, files: this.names(true), snapshots, needs };
  }

  /** restic names a pack by at least 8 digits. */
  private readSuspects(errors: string): Promise<void> {
    const named = new Set(errors.match(/\b[0-9a-f]{8}/g));
    const isSuspect = ({ name }: StampedFile) =>
      !name.startsWith('data/') || named.has(basename(name).slice(0, 8));
    return this.read(this.listed.filter(isSuspect));
  }

  private read(wanted: readonly StampedFile[]): Promise<void> {
    const { place, files } = this.subject;
    const { rate } = this.request;
    const read = async (file: StampedFile) => {
      const options = { rate, config: this.before.config };
      const isDamaged = await isDamagedFile(files, file, options, this.context.signal);
      this.isDamaged.set(file.stamp, isDamaged);
      if (isDamaged) this.times.delete(file.stamp);
      else this.times.set(file.stamp, this.now());
    };
    const write = () => {
      const stamps = new Set(this.listed.map(({ stamp }) => stamp));
      const current = [...this.times].filter(([stamp]) => stamps.has(stamp));
      return readTimes.write(place, Object.fromEntries(current));
    };
    const unread = [...new Set(wanted)].filter(({ stamp }) => !this.isDamaged.has(stamp));
    return readFiles(unread, { read, save: () => this.save(write), rate }, this.context);
  }

  private async hasChanged(): Promise<boolean> {
    const now = new Set(namesOf(await listLasting(this.subject.files, this.context.signal)));
    const isDeleted = namesOf(this.listed).some((name) => !now.delete(name));
    return isDeleted || idsIn('snapshots', [...now]).length > 0;
  }

  private async save(write: () => Promise<void>): Promise<void> {
    if (this.subject.isOwn)
      await writeIfPossible(write(), 'What was verified is not recorded.', this.context.log);
  }

  private names(isDamaged: boolean): string[] {
    return namesOf(
      this.listed.filter(({ stamp }) => (this.isDamaged.get(stamp) ?? false) === isDamaged),
    );
  }

  private listing(): string {
    return listingChecksum(this.listed, this.names(true));
  }

  private now(): number {
    return this.context.clock.now().getTime();
  }
}

/** Runs `restic check`, which finds what is missing, but reads no data. @returns undefined if it reports no error */
async function errorsOfCheck(repository: Repository, signal: AbortSignal) {
  const output = { errors: '', isClean: false };
  const onErrorLine = (line: string) => {
    if (output.errors.length < MAX_ERRORS_LENGTH) output.errors += `${line}\n`;
  };
  try {
    const options = { purpose: 'verify', onErrorLine, signal };
    await repository.run(['check', '--no-lock'], options, (line) => {
      output.isClean ||= /"num_errors":0\b/.test(line);
    });
    return output.isClean ? undefined : output.errors;
  } catch (error) {
    if (!hasCode(error, 'restic.failed')) throw error;
    return output.errors;
  }
}
