import { createHash } from 'node:crypto';
import { mkdir, readdir, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { ulid } from 'ulid';
import * as z from 'zod';
import { messageOf } from '../../../../core/errors';
import type { Log } from '../../../../core/ports';
import { syncFolder } from '../../../../vault/files';
import { STALE_MS, startHeartbeat } from '../../../../vault/heartbeat';
import { rm, writeFileAtomic } from '../../../../vault/patient';
import { FileLimitError, readText, whyUnreadable } from '../../../../vault/smallFile';
import { configErrors } from '../../../../core/config/configErrors';

/** What every journal says of its run. */
export const journalFields = {
  version: z.literal(1),
  run: z.string().regex(/^[0-9a-z]{26}$/),
  since: z.string(),
  pid: z.number().int(),
};

/** A journal that a run left behind. */
export type LeftRun<C> = C & {
  path: string;
  /** Its run goes on, as far as can be told. */
  alive: boolean;
};

/**
 * What a run is about to change in a cluster, written to disk before it does: a file a run. A run that is cut off leaves
 * its file, and the next one finishes it. Where nothing can be written, the run goes on without.
 */
export abstract class RunJournal<E extends { id: string }> {
  readonly run = ulid().toLowerCase();
  readonly since = new Date().toISOString();
  readonly #path: string;
  #entries: readonly E[] = [];
  #heartbeat: ReturnType<typeof startHeartbeat> | undefined;
  #isWritable = true;

  protected constructor(private readonly folder: string) {
    this.#path = join(folder, `${this.run}.json`);
  }

  /** What is written besides the common fields. */
  protected abstract content(entries: readonly E[]): Record<string, unknown>;

  /** It is on the disk when this resolves, unless the log says that it can't be. */
  protected async begun(log: Pick<Log, 'warn'>): Promise<this> {
    try {
      await mkdir(this.folder, { recursive: true, mode: 0o700 });
      await this.#write();
      this.#heartbeat = startHeartbeat(this.#path);
    } catch (error) {
      this.#isWritable = false;
      log.warn(
        `The state folder can't be written: ${messageOf(error)}. If this run is killed, the next one can't clean up after it. To avoid this, set CLUSTER_BACKUP_HOME to a folder that this user can write to.`,
      );
    }
    return this;
  }

  get entries(): readonly E[] {
    return this.#entries;
  }

  /** To be called before what they name is touched. */
  async add(...entries: E[]): Promise<void> {
    const ids = new Set(entries.map(({ id }) => id));
    this.#entries = [...this.#entries.filter(({ id }) => !ids.has(id)), ...entries];
    await this.#write();
  }

  /** To be called once it is as it was. */
  async drop(id: string): Promise<void> {
    this.#entries = this.#entries.filter((entry) => entry.id !== id);
    await this.#write();
  }

  /** The run is over, and nothing is left to do. */
  async clear(): Promise<void> {
    this.#heartbeat?.stop();
    if (this.#isWritable) await removeJournal(this.#path, this.folder);
  }

  /** The run is over, and the next one has to finish what stands here. */
  leave(): void {
    this.#heartbeat?.stop();
    // At once: nobody has to wait until it looks dead.
    const past = new Date(0);
    utimes(this.#path, past, past).catch(() => undefined);
  }

  async #write(): Promise<void> {
    if (!this.#isWritable) return;
    const { run, since } = this;
    const content = { version: 1, run, since, pid: process.pid, ...this.content(this.#entries) };
    // Synced before it is renamed.
    await writeFileAtomic(this.#path, `${JSON.stringify(content)}\n`, { mode: 0o600 });
    await syncFolder(this.folder).catch(() => undefined);
  }
}

/** The journals there are, oldest first. */
export async function readRuns<C extends { pid: number }>(
  folder: string,
  schema: z.ZodType<C>,
): Promise<LeftRun<C>[]> {
  const names = await readdir(folder).catch((): string[] => []);
  const found: LeftRun<C>[] = [];
  for (const name of names.filter((one) => /^[0-9a-z]{26}\.json$/.test(one)).sort()) {
    const path = join(folder, name);
    try {
      const [text, { mtimeMs }] = await Promise.all([readText(path), stat(path)]);
      const content = schema.parse(JSON.parse(text));
      const fresh = Math.abs(Date.now() - mtimeMs) < STALE_MS;
      found.push({ ...content, path, alive: fresh && isRunning(content.pid) });
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      // Its run has just ended.
      if (code === 'ENOENT') continue;
      const isDamaged = code === undefined && !(cause instanceof FileLimitError);
      throw configErrors.unreadable({
        message: `${path}, the record of an interrupted operation, ${isDamaged ? 'is damaged' : whyUnreadable(cause)}.`,
        next: 'Check that your services are running, then move the file away.',
        cause,
      });
    }
  }
  return found;
}

/** Removes one whose work is done. */
export async function removeJournal(path: string, folder: string): Promise<void> {
  await rm(path, { force: true });
  await syncFolder(folder).catch(() => undefined);
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

const entrySchema = z.object({
  /** Id of the service. */
  id: z.string(),
  name: z.string(),
  /** Replicas it had; null for a global service. */
  replicas: z.number().int().nonnegative().nullable(),
});
/** A service that is held at zero, and what it was. */
export type HeldEntry = z.infer<typeof entrySchema>;

/** What a run does. */
const kindSchema = z.enum(['backup', 'restore', 'plan']);
export type RunKind = z.infer<typeof kindSchema>;

const journalSchema = z.object({
  ...journalFields,
  kind: kindSchema.default('backup'),
  services: z.array(entrySchema),
});

/** A journal that a run left behind. */
export type LeftJournal = LeftRun<z.infer<typeof journalSchema>>;

/** What a run makes on engines, and the services that it has scaled to zero. */
export class Journal extends RunJournal<HeldEntry> {
  private constructor(
    folder: string,
    private readonly kind: RunKind,
  ) {
    super(folder);
  }

  /** Begins a run's journal; it is on the disk when this resolves. */
  static begin(folder: string, kind: RunKind, log: Pick<Log, 'warn'>): Promise<Journal> {
    return new Journal(folder, kind).begun(log);
  }

  get services(): readonly HeldEntry[] {
    return this.entries;
  }

  protected override content(services: readonly HeldEntry[]): Record<string, unknown> {
    return { kind: this.kind, services };
  }
}

/** Folder of one cluster's journals: another address is another cluster, whatever its name. */
export function journalFolder(state: string, cluster: string, address: string): string {
  const mark = createHash('sha256').update(address).digest('hex').slice(0, 12);
  return join(state, 'swarm', `${cluster}-${mark}`);
}

/** The journals there are, oldest first. */
export function readJournals(folder: string): Promise<LeftJournal[]> {
  return readRuns(folder, journalSchema);
}
