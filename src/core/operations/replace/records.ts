import pLimit from 'p-limit';
import type { DataSite, RunContext } from '../../ports';
import { blockedPlaces, type RestoreRecord, type PlaceUser } from '../../model/restoreRecord';

/** Records must be written also after a cancel, or they would not match the cluster. */
const WRITE_TIMEOUT_MS = 60_000;

/** Sets `hasEnded` on the records whose process on this machine is gone. */
export async function withEndedRuns(
  { runs }: DataSite,
  records: readonly RestoreRecord[],
): Promise<RestoreRecord[]> {
  const interrupted = records.length === 0 ? [] : await runs.interrupted();
  return records.map((record) => ({
    ...record,
    hasEnded: record.hasEnded || interrupted.includes(record.id),
  }));
}

/** The records of a cluster's running and unfinished restores. Every stopped program is started through this class, so it alone decides what may start. */
export class Records {
  /** Runs changes of records one after another. Programs start at the same time, and one change would overwrite another. */
  readonly inTurn = pLimit(1);

  private constructor(
    private readonly site: DataSite,
    private readonly byId: Map<string, RestoreRecord>,
  ) {}

  static async of(site: DataSite, listed: readonly RestoreRecord[]): Promise<Records> {
    const records = await withEndedRuns(site, listed);
    return new Records(site, new Map(records.map((record) => [record.id, record])));
  }

  static async read(site: DataSite, signal: AbortSignal): Promise<Records> {
    return Records.of(site, await site.records.list(signal));
  }

  get all(): RestoreRecord[] {
    return [...this.byId.values()];
  }

  get(id: string): RestoreRecord | undefined {
    return this.byId.get(id);
  }

  /** Stores the record in the cluster, or deletes it there if nothing is stopped or half restored any more. */
  async save(record: RestoreRecord): Promise<void> {
    if (record.users.length + record.marks.length === 0) return this.delete(record.id);
    await this.site.records.save(record, AbortSignal.timeout(WRITE_TIMEOUT_MS));
    this.byId.set(record.id, record);
  }

  async delete(id: string): Promise<void> {
    await this.site.records.delete(id, AbortSignal.timeout(WRITE_TIMEOUT_MS));
    this.byId.delete(id);
  }

  /** Returns the half-restored places that keep this program from starting. */
  waitsFor(user: Pick<PlaceUser, 'id' | 'places'>): string[] {
    const held = this.all.flatMap(({ users }) => users.filter(({ id }) => id === user.id));
    const used = new Set([user, ...held].flatMap(({ places }) => places));
    return [...blockedPlaces(this.all)].filter((id) => used.has(id));
  }

  /**
   * Starts the programs that a record has stopped, unless they use a half-restored place or another running restore has stopped them too.
   *
   * @param only the IDs of the programs. Default: all
   */
  async release(
    recordId: string,
    context: RunContext,
    only?: readonly string[],
  ): Promise<{ released: PlaceUser[]; problems: Map<string, string> }> {
    const record = this.get(recordId);
    const running = this.all.filter(({ id, hasEnded }) => !hasEnded && id !== recordId);
    const heldByOthers = new Set(running.flatMap(({ users }) => users.map(({ id }) => id)));
    const wanted = (record?.users ?? []).filter(({ id }) => only?.includes(id) ?? true);
    const free = wanted.filter(
      (user) => !heldByOthers.has(user.id) && this.waitsFor(user).length === 0,
    );
    if (record === undefined || free.length === 0) return { released: [], problems: new Map() };
    // The reverse order of the stop starts a database before its clients.
    const problems = await this.site.release(free.toReversed(), context);
    const released = free.filter(({ id }) => !problems.has(id));
    await this.inTurn(async () => {
      const latest = this.get(recordId);
      if (latest === undefined) return;
      const users = latest.users.filter((user) => !released.some(({ id }) => id === user.id));
      await this.save({ ...latest, users });
    });
    return { released, problems };
  }
}

/** Returns the IDs of the backups that these records need to finish or go back. They must not be pruned. */
export function backupsOf(records: readonly RestoreRecord[]): string[] {
  const marked = records.filter(({ marks }) => marks.length > 0);
  return marked.flatMap(({ finish, back, safetyBackups = [] }) => [
    ...[...finish, ...back].map(({ backup }) => backup),
    ...safetyBackups,
  ]);
}
