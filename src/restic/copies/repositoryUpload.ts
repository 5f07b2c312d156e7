import { type CopiedRepository, isComplete } from '../../backupFolder/copies/data/copiedRepository';
import {
  type DataFile,
  formatList,
  kindOf,
  LISTS_FOLDER,
  ofKind,
  snapshotsOf,
} from '../../backupFolder/copies/data/fileLists';
import { copyErrors } from '../../backupFolder/copies/errors';
import { hasCode, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { Manifest } from '../../core/model/model';
import { isRefusal } from '../../core/operations/copy/copyFiles';
import type { RunContext } from '../../core/ports';
import { PASSWORDS_FOLDER } from '../passwords';
import { transferInOrder } from './inOrder';
import type { LiveRepository } from './liveRepository';
import { recordSuspect } from '../upkeep/records';

const MAX_ATTEMPTS = 5;

export function unlessRefused(error: unknown): undefined {
  if (!isRefusal(toErrorInfo(error))) throw error;
}

const namesOf = (files: readonly DataFile[]) => new Set(files.map(({ name }) => name));

/** Sends the files of one repository that a location lacks. It takes no lock in the repository. */
export class RepositoryUpload {
  /** @param location `suspects` are the paths of files that are read before a copy relies on them */
  constructor(
    private readonly live: LiveRepository,
    private readonly copied: CopiedRepository,
    private readonly location: { where: string; folderId: string; suspects: Set<string> },
    private readonly context: RunContext,
  ) {}

  /** Gives the location all files that a backup needs, and then their list. */
  async copy(manifest: Manifest): Promise<void> {
    const { copied, context } = this;
    await this.sendPasswords();
    const needs = await copied.needsOf(manifest, context.signal).catch(unlessRefused);
    const isThere = needs && isComplete(needs) && (await this.lacking(needs.files)).length === 0;
    if (!isThere) await this.writeList(manifest, await this.sendCurrent([manifest]));
    await this.removeUseless();
    if (copied.passwords().length === 0) throw this.damagedError('its password is missing');
  }

  /** Sends those of a copy's lost files that the repository still has. @returns whether there were any */
  async repair(manifest: Manifest): Promise<boolean> {
    const { signal } = this.context;
    const needs = await this.copied.needsOf(manifest, signal);
    const lacking = await this.lacking(needs?.files ?? []);
    const present = namesOf(lacking.length === 0 ? [] : await this.live.listAll(signal));
    const sent = await this.send(lacking.filter(({ name }) => present.has(name)));
    return sent + (await this.sendPasswords()) + (await this.removeUseless()) > 0;
  }

  async sendPasswords(): Promise<number> {
    const { signal } = this.context;
    const intact: DataFile[] = [];
    // Readers skip a damaged password file, so it is left out instead of failing the copy.
    for (const file of await this.live.list(PASSWORDS_FOLDER, signal))
      if ((await this.live.checksumOf(file, signal)) === file.sha256) intact.push(file);
    return this.send(intact);
  }

  /** Sends the repository as it is now, with the snapshots of these backups. @returns its files */
  async sendCurrent(manifests: readonly Manifest[]): Promise<DataFile[]> {
    const { signal } = this.context;
    const snapshots = manifests.flatMap((one) => snapshotsOf(one, this.copied.name));
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const files = await this.listCurrent(snapshots);
      if (files === undefined) continue;
      try {
        await this.send(files);
        return files;
      } catch (error) {
        throwIfCancelled(signal);
        const left = namesOf(await this.live.listAll(signal));
        if (files.every(({ name }) => left.has(name))) throw error;
      }
    }
    throw copyErrors.failed({
      message: `The repository ${this.live.where} kept changing while it was copied.`,
      next: 'Try again when pruning has ended. The files that have arrived are not sent again.',
    });
  }

  /**
   * restic writes a pack before its index, and deletes it after its index. So while the indexes stay the same, a
   * listing has all of their packs.
   *
   * @returns undefined if the indexes have changed
   */
  private async listCurrent(snapshots: readonly string[]): Promise<DataFile[] | undefined> {
    const { signal } = this.context;
    const before = await this.live.list('index', signal);
    const all = await this.live.listAll(signal);
    const after = await this.live.list('index', signal);
    const states = [before, ofKind(all, 'index'), after].map((one) => [...namesOf(one)].sort());
    if (new Set(states.map(String)).size > 1) return undefined;
    const names = namesOf(all);
    const missing =
      ['config', 'keys', 'index', 'data'].find((kind) => ofKind(all, kind).length === 0) ??
      snapshots.find((name) => !names.has(name));
    if (missing !== undefined) throw this.damagedError(`"${missing}" is missing`);
    return all.filter(({ name }) =>
      kindOf(name) === 'snapshots' ? snapshots.includes(name) : kindOf(name) !== PASSWORDS_FOLDER,
    );
  }

  private async writeList(manifest: Manifest, files: readonly DataFile[]): Promise<void> {
    const { copied } = this;
    const { signal } = this.context;
    const lost = (await this.lostPacks(files).catch(unlessRefused)) ?? [];
    const { name, text } = formatList([...files, ...lost], this.location.folderId);
    await copied.store.write(copied.pathOf(name), text, signal);
    copied.add({ name, bytes: text.length });
    for (const old of copied.listsOf(manifest))
      if (old !== name) await copied.remove(old, signal).catch(unlessRefused);
  }

  /** A pack that is gone while its index is still there was not pruned, and the location may have its last copy. */
  private async lostPacks(files: readonly DataFile[]): Promise<DataFile[]> {
    const present = namesOf(files);
    const lost = new Set<DataFile>();
    for (const name of this.copied.namesOf(LISTS_FOLDER)) {
      const list = await this.copied.readList(name, this.context.signal);
      const gone = list?.files.filter((file) => !present.has(file.name)) ?? [];
      if (ofKind(gone, 'index').length === 0) ofKind(gone, 'data').forEach((one) => lost.add(one));
    }
    const lacking = new Set(await this.lacking([...lost]));
    return [...lost].filter((file) => !lacking.has(file));
  }

  /** Deletes damaged indexes and passwords that can't be sent again. restic loads every index, so one spoils all copies. */
  private async removeUseless(): Promise<number> {
    const { copied } = this;
    const { signal } = this.context;
    const cut = namesOf(copied.cutIndexes());
    let removed = 0;
    for (const name of [...copied.namesOf('index'), ...copied.namesOf(PASSWORDS_FOLDER)]) {
      if (!cut.has(name) && !this.location.suspects.has(copied.pathOf(name))) continue;
      const bytes = copied.current(name)?.content.bytes;
      // An older version may be intact.
      if (bytes === undefined || copied.files.get(name)?.length !== 1) continue;
      if (await copied.hasChecksum({ name, bytes, sha256: name.slice(-64) }, signal)) continue;
      await copied.remove(name, signal);
      removed++;
    }
    return removed;
  }

  private async lacking(files: readonly DataFile[]): Promise<DataFile[]> {
    const { copied } = this;
    const { suspects, where } = this.location;
    const lacking: DataFile[] = [];
    for (const [done, file] of files.entries()) {
      if (copied.isVisible(file) && !suspects.has(copied.pathOf(file.name))) continue;
      const isIntact =
        copied.current(file.name)?.content.bytes === file.bytes &&
        (await copied.hasChecksum(file, this.context.signal).catch(unlessRefused));
      if (isIntact === true) {
        this.confirm(file);
        this.context.progress({
          phase: `Verifying a repository at ${where}`,
          done,
          total: files.length,
        });
      } else lacking.push(file);
    }
    return lacking;
  }

  /** @returns how many of the files the location lacked */
  private async send(files: readonly DataFile[]): Promise<number> {
    const { copied, context } = this;
    const { signal } = context;
    await this.assertSameConfig(files);
    const lacking = await this.lacking(files);
    await transferInOrder(lacking, `Copying to ${this.location.where}`, context, async (file) => {
      try {
        await this.live.withLocal(file, signal, (local) =>
          copied.store.put(copied.pathOf(file.name), local, { signal, progress: () => undefined }),
        );
      } catch (error) {
        if (!hasCode(error, /^verify\./)) throw error;
        // The damage matters more than a failure to record it.
        await recordSuspect(this.live.place, file.name).catch(() => undefined);
        throw this.damagedError(`${file.name} does not match its checksum`);
      }
      this.confirm(file);
    });
    return lacking.length;
  }

  /** `config` never changes, but its name has no checksum. A damaged one must not replace that of earlier copies. */
  private async assertSameConfig(files: readonly DataFile[]): Promise<void> {
    const [config] = ofKind(files, 'config');
    if (config === undefined) return;
    let isOther = false;
    for (const name of this.copied.namesOf(LISTS_FOLDER)) {
      const list = await this.copied.readList(name, this.context.signal).catch(unlessRefused);
      const [earlier] = ofKind(list?.files ?? [], 'config');
      if (earlier?.sha256 === config.sha256) return;
      isOther ||= earlier !== undefined;
    }
    if (isOther) throw this.damagedError('"config" has changed');
  }

  private confirm(file: DataFile): void {
    this.copied.add(file);
    this.location.suspects.delete(this.copied.pathOf(file.name));
  }

  /** Not a `verify` error, because only restic can tell which backups need the file. */
  private damagedError(reason: string): Error {
    return copyErrors.damagedRepository({
      message: `The repository ${this.live.where} was not copied, because ${reason}.`,
    });
  }
}
