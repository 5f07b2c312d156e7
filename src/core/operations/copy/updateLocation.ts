import type { CopyTarget, FolderRetention } from '../../config/policy';
import { copyFolders, copyName } from '../../copies/copyNames';
import { defined } from '../../util/defined';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { ErrorInfo } from '../../errors';
import type { BackupFile, Manifest } from '../../model';
import { toPolicyBackup } from '../../policy/policyBackup';
import type { CopyStore, RunContext, BackupFolder } from '../../ports';
import { decideRetention } from '../../retention/decide';
import { forgetCopy, recordCopy } from './copyRecords';
import { isUnwritable, runWithLock } from '../optionalWrite';

const MANIFEST_SUFFIX = '.manifest.json';

/** Updates the copies at one location. `report` is filled step by step, so that it is also valid after a failure. */
export async function updateLocation(
  deps: CopyDependencies,
  target: CopyTarget,
  report: CopyReport,
  context: RunContext,
): Promise<void> {
  context.progress({ phase: `Checking ${target.to}` });
  const store = await deps.open(target.to);
  try {
    const lock = await store.lock?.(deps.cluster).catch((error: unknown) => {
      // A read-only location may already have all copies.
      if (!isUnwritable(error)) throw error;
    });
    const run = (c: RunContext) => new LocationUpdate({ ...deps, store }, target, report, c).run();
    await (lock === undefined ? run(context) : runWithLock(lock, context, run));
  } finally {
    store.close();
  }
}

class LocationUpdate {
  private readonly backupFolder: BackupFolder;
  private readonly store: CopyStore;

  constructor(
    private readonly deps: CopyDependencies & { store: CopyStore },
    private readonly target: CopyTarget,
    private readonly report: CopyReport,
    private readonly context: RunContext,
  ) {
    ({ backupFolder: this.backupFolder, store: this.store } = deps);
  }

  async run(): Promise<void> {
    const { deps, target, report, context, backupFolder, store } = this;
    const all = await backupFolder.list(deps.cluster);
    const folders = copyFolders(deps.cluster, all);
    const listing = await deps.list(store, { to: target.to, folders }, context);
    const copiesById = groupById(await this.ownCopies(listing.copies, all));
    const hasIntactCopy = (id: string): boolean => copiesById.get(id)?.some(isIntactCopy) === true;
    const unreadable = this.matchToBackups(listing.unreadable, all);
    if (unreadable.length > 0) report.unreadable = unreadable;
    const unreadableCopies = new Map(
      unreadable.flatMap((one) =>
        one.id === undefined || hasIntactCopy(one.id) ? [] : [[one.id, one]],
      ),
    );
    const local = all.filter(isUsableBackup);
    const readable = [...copiesById.values()].flatMap(
      (copies) => copies.find(isIntactCopy)?.backup ?? [],
    );
    const missing = local.filter(
      ({ manifest: { id } }) => !hasIntactCopy(id) && !unreadableCopies.has(id),
    );
    // An unreadable copy may be intact, so it needs no replacement. It may also be damaged, so no deletion relies on
    // it.
    const possiblyCopied = local.filter(({ manifest }) => unreadableCopies.has(manifest.id));
    const wanted = this.keptByPolicy([...readable, ...missing, ...possiblyCopied], local);
    const copied = missing.filter(({ manifest }) => wanted.has(manifest.id));
    const kept = this.keptByPolicy([...readable, ...copied], local);
    report.stored = local.length - missing.length;
    for (const { manifest } of local) {
      const { id, copies } = manifest;
      if (hasIntactCopy(id) || unreadableCopies.has(id))
        await this.recordReadability(manifest, unreadableCopies.get(id));
      else if (wanted.has(id)) await this.copy(id);
      else if (!copiesById.has(id) && copies?.some(({ at }) => at === target.to) === true)
        await forgetCopy(backupFolder, id, target.to, context);
    }
    await this.removeExpired(copiesById, kept, local);
    const keptIds = local.flatMap(({ manifest: { id } }) => (kept.has(id) ? id : []));
    await this.moveRenamed(copiesById, keptIds, listing.unreadable);
    // Only a deletion shows whether the location keeps old versions.
    const rule = await store.rule?.(context.signal);
    if (rule !== undefined) report.rule = rule;
  }

  /** Returns this cluster's copies, without those of other backup folders or other clusters. */
  private async ownCopies(
    copies: readonly StoredCopy[],
    all: readonly BackupFile[],
  ): Promise<StoredCopy[]> {
    const { cluster } = this.deps;
    const ids = new Set(all.map(({ manifest }) => manifest.id));
    const folderId = await this.backupFolder.id?.();
    const isKnown = ({ backup }: StoredCopy) => ids.has(backup.manifest.id);
    // Another cluster may now have this cluster's previous name.
    const orphans = copies.filter(
      (one) =>
        !isKnown(one) &&
        one.name.startsWith(`${cluster}/`) &&
        [undefined, folderId].includes(one.backup.manifest.vault),
    );
    const others = orphans.length === 0 ? [] : await this.backupFolder.list();
    const otherClusterIds = new Set(others.map(({ manifest }) => manifest.id));
    const own = new Set(orphans.filter(({ backup }) => !otherClusterIds.has(backup.manifest.id)));
    return copies.filter((one) => isKnown(one) || own.has(one));
  }

  /** Matches unreadable copies to their backups by name and size. */
  private matchToBackups(
    found: readonly UnreadableCopy[],
    all: readonly BackupFile[],
  ): UnreadableCopy[] {
    const backups = new Map(all.map(({ manifest }) => [copyName(manifest), manifest]));
    return found.flatMap((one) => {
      const manifest = backups.get(one.name.slice(one.name.lastIndexOf('/') + 1));
      if (manifest !== undefined && manifest.bytes === one.bytes)
        return { ...one, id: manifest.id };
      return one.name.startsWith(`${this.deps.cluster}/`) ? one : [];
    });
  }

  /** Returns the IDs of the backups whose copies the policy keeps. */
  private keptByPolicy(
    backups: readonly BackupFile[],
    local: readonly BackupFile[],
  ): ReadonlySet<string> {
    const { target, deps, context } = this;
    const pins = new Set(local.flatMap(({ manifest: { id, pin } }) => (pin === true ? id : [])));
    const judged = backups
      .map(toPolicyBackup)
      .map((one) => ({ ...one, pinned: one.pinned || pins.has(one.id) }));
    const { decisions } = decideRetention(target.keep ?? deps.policy, judged, context.clock.now());
    return new Set(decisions.flatMap((one) => (one.keep ? one.id : [])));
  }

  /** Records in the backup folder whether the copy can be read, if that has changed. */
  private async recordReadability(
    { id, copies }: BackupFile['manifest'],
    unreadable: UnreadableCopy | undefined,
  ): Promise<void> {
    const { to } = this.target;
    const before = copies?.find(({ at }) => at === to);
    const code = unreadable?.error.code;
    if (before !== undefined && before.unreadable?.code === code) return;
    await recordCopy(
      this.backupFolder,
      id,
      to,
      (now, known) => {
        const { unreadable: _, ...rest } = known ?? {};
        if (unreadable === undefined) return rest;
        const { message } = unreadable.error;
        return { ...rest, unreadable: { at: now, code: unreadable.error.code, message } };
      },
      this.context,
    );
  }

  private async copy(id: string): Promise<void> {
    const { backupFolder, store, target, deps, context, report } = this;
    const backup = await backupFolder.get(id);
    // Deleted meanwhile.
    if (backup === undefined) return;
    const { path, manifest } = backup;
    const name = copyName(manifest);
    const at = `${deps.cluster}/${name}`;
    const file = { path, bytes: manifest.bytes, sha256: manifest.sha256.stored };
    let verified;
    try {
      verified = await store.put(at, file, context);
    } catch (error) {
      if ((await backupFolder.get(id)) === undefined) return;
      throw error;
    }
    const { copies: _, ...rest } = manifest;
    const from = await backupFolder.id?.();
    const copy = { ...rest, file: name, ...defined({ vault: from }) };
    await this.writeManifest(at, copy);
    await recordCopy(
      backupFolder,
      id,
      target.to,
      (made) => ({ made, ...defined({ verified }) }),
      context,
    );
    report.copied.push(id);
    report.stored = (report.stored ?? 0) + 1;
    context.log.info(`${deps.cluster}: copied ${manifest.file} to ${target.to}.`);
  }

  /**
   * Deletes the copies that the policy does not keep, oldest first. Some credentials may add copies, but not delete
   * them.
   */
  private async removeExpired(
    copiesById: ReadonlyMap<string, readonly StoredCopy[]>,
    kept: ReadonlySet<string>,
    local: readonly BackupFile[],
  ): Promise<void> {
    const { context, report, target, deps, backupFolder } = this;
    const expired = [...copiesById].filter(([id, copies]) =>
      kept.has(id) ? false : copies.every(isManifestOnly) || copies.some(isIntactCopy),
    );
    const localIds = new Set(local.map(({ manifest }) => manifest.id));
    for (const [id, copies] of expired.reverse()) {
      try {
        for (const copy of copies) await this.remove(copy);
      } catch (error) {
        throwIfCancelled(context.signal);
        const { detail: _, ...info } = toErrorInfo(error);
        if (!['copies.denied', 'vault.notWritable'].includes(info.code)) throw error;
        const removed = new Set(report.removed);
        const ids = expired.flatMap(([one, of]) =>
          removed.has(one) || of.every(isManifestOnly) ? [] : one,
        );
        report.notRemoved = { ids, error: info };
        context.log.info(
          `${deps.cluster}: expired copies at ${target.to} were not deleted: ${info.message}`,
        );
        return;
      }
      if (copies.every(isManifestOnly)) continue;
      report.removed.push(id);
      const file = copies[0]?.backup.manifest.file ?? id;
      context.log.info(
        `${deps.cluster}: deleted the copy of ${file} at ${target.to}, according to the policy.`,
      );
      if (!localIds.has(id)) continue;
      report.stored = (report.stored ?? 1) - 1;
      await forgetCopy(backupFolder, id, target.to, context);
    }
  }

  /**
   * Moves copies out of the folders of the cluster's previous names, newest first. The new manifest is written before
   * the file is moved, so that a complete copy exists at all times. If the location refuses the move, the copies are
   * used in their old folder.
   */
  private async moveRenamed(
    copiesById: ReadonlyMap<string, readonly StoredCopy[]>,
    ids: readonly string[],
    unreadable: readonly UnreadableCopy[],
  ): Promise<void> {
    const { store, backupFolder, target } = this;
    const { cluster } = this.deps;
    const { signal, progress, log } = this.context;
    const isOld = ({ name }: StoredCopy) => !name.startsWith(`${cluster}/`);
    const old = ids.flatMap((id) => copiesById.get(id)?.filter(isOld) ?? []);
    if (store.move === undefined || old.length === 0) return;
    progress({ phase: `Moving copies at ${target.to}` });
    const folderIds = [undefined, await backupFolder.id?.()];
    // If a folder of the backup folder was copied instead of renamed, two clusters have the same backups.
    const others = (await backupFolder.list()).filter(
      ({ manifest }) => manifest.cluster !== cluster,
    );
    const otherClusterIds = new Set(others.map(({ manifest }) => manifest.id));
    const unreadableCopies = new Set(unreadable.map(({ name }) => name));
    const intactNames = new Set(
      [...copiesById.values()].flat().flatMap((one) => (isIntactCopy(one) ? one.name : [])),
    );
    try {
      for (const copy of old) {
        const { manifest } = copy.backup;
        const name = `${cluster}/${manifest.file}`;
        if (
          otherClusterIds.has(manifest.id) ||
          !folderIds.includes(manifest.vault) ||
          unreadableCopies.has(name)
        )
          continue;
        const moved = { ...manifest, cluster };
        if (!intactNames.has(name)) {
          if (!isIntactCopy(copy)) continue;
          // Test deleting first, so that nothing is written to a location that forbids it.
          await store.remove(name, signal);
          await this.writeManifest(name, moved);
          await store.move(copy.name, name, signal).catch(async (error: unknown) => {
            const files = await store.list(cluster, signal);
            if (!files.some((file) => file.name === name))
              await store.remove(name + MANIFEST_SUFFIX, signal);
            throw error;
          });
          intactNames.add(name);
        } else if (!isManifestOnly(copy)) {
          // Both folders may be the same, through a link or because letter case is ignored.
          await this.writeManifest(name, moved);
          const other = await store.read(copy.name + MANIFEST_SUFFIX, signal);
          if (await hasText(other, manifestText(moved))) return;
          await store.remove(copy.name, signal);
        }
        await store.remove(copy.name + MANIFEST_SUFFIX, signal);
      }
    } catch (error) {
      throwIfCancelled(signal);
      const { code, message } = toErrorInfo(error);
      const isRefused = code.startsWith('copies.') && code !== 'copies.unreachable';
      if (!isRefused && code !== 'vault.notWritable') throw error;
      log.info(
        `${cluster}: copies at ${target.to} stay in the folder with the old name: ${message}`,
      );
    }
  }

  private writeManifest(name: string, manifest: Manifest): Promise<void> {
    return this.store.write(name + MANIFEST_SUFFIX, manifestText(manifest), this.context.signal);
  }

  private async remove(copy: StoredCopy): Promise<void> {
    const { signal } = this.context;
    const { name } = copy;
    if (!isManifestOnly(copy)) await this.store.remove(name, signal);
    await this.store.remove(name + MANIFEST_SUFFIX, signal);
  }
}

const manifestText = (manifest: Manifest): string => `${JSON.stringify(manifest, null, 2)}\n`;

/** Whether a file is exactly this text. Reading stops at the first difference. */
async function hasText(file: AsyncIterable<Buffer>, text: string): Promise<boolean> {
  let rest = Buffer.from(text);
  for await (const chunk of file) {
    if (!rest.subarray(0, chunk.length).equals(chunk)) return false;
    rest = rest.subarray(chunk.length);
  }
  return rest.length === 0;
}

/** A copy may exist twice, in the folders of a cluster's old and new name. */
function groupById(copies: readonly StoredCopy[]): Map<string, StoredCopy[]> {
  const groups = new Map<string, StoredCopy[]>();
  for (const copy of copies) {
    const { id } = copy.backup.manifest;
    const group = groups.get(id) ?? [];
    group.push(copy);
    groups.set(id, group);
  }
  return groups;
}

const isUsableBackup = ({ state, manifest }: BackupFile): boolean =>
  state === 'present' && manifest.verification?.result !== 'damaged';
const isIntactCopy = ({ backup }: StoredCopy): boolean => isUsableBackup(backup);
/** A manifest without its file is left over from an interrupted deletion. */
const isManifestOnly = ({ backup }: StoredCopy): boolean => backup.state === 'missing';

/** A copy that exists but can't be read, so it may or may not be intact. It is neither copied again nor deleted. */
export interface UnreadableCopy {
  /** The name of the file at the location: `prod/prod-20261220T090000Z-7f3k2a.snap`. */
  name: string;
  /** Undefined if there is only a manifest. */
  bytes?: number | undefined;
  /** The ID of the matching backup in the backup folder, if there is one. */
  id?: string;
  /** The storage service's message, and the permission that is needed. */
  error: ErrorInfo;
}

/** The result for one location. */
export interface CopyReport {
  to: string;
  /** The IDs of the backups that were copied, and of the copies that the policy deleted. */
  copied: string[];
  removed: string[];
  /** How many backups of the backup folder have a copy there now. Missing if the location could not be listed. */
  stored?: number;
  /** The location's own retention rule, which applies regardless of the policy. */
  rule?: string;
  /** Copies that can't be read. */
  unreadable?: UnreadableCopy[];
  /** Ids of expired copies that the location does not let us delete, and why. The new copies were made. */
  notRemoved?: { ids: string[]; error: ErrorInfo };
  /** Why some or all backups were not copied. */
  error?: ErrorInfo;
}

/** A copy at a location. */
export interface StoredCopy {
  backup: BackupFile;
  /** The name of the file at the location. */
  name: string;
}

/**
 * The copies at a location. There is no listing for a location that could not be listed, because its copies are
 * unknown.
 */
export interface CopyListing {
  /** Newest first. */
  copies: StoredCopy[];
  unreadable: UnreadableCopy[];
}

export interface CopyDependencies {
  backupFolder: BackupFolder;
  cluster: string;
  targets: readonly CopyTarget[];
  /** The retention of the backup folder. */
  policy?: FolderRetention | undefined;
  open: (to: string) => Promise<CopyStore>;
  /** @param where `folders` are the cluster's folders at the location */
  list: (
    store: CopyStore,
    where: { to: string; folders: readonly string[] },
    context: RunContext,
  ) => Promise<CopyListing>;
  /** Called with the result for each location as soon as it is known; the slowest one may take hours. */
  onReport?: ((report: CopyReport) => void | Promise<void>) | undefined;
}
