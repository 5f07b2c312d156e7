import { join } from 'node:path';
import { openCopyChecks } from '../../backupFolder/copies/copyChecksFile';
import type { CopiedRepositories } from '../../backupFolder/copies/data/copiedRepositories';
import type { CopiedRepository } from '../../backupFolder/copies/data/copiedRepository';
import {
  checksumOf,
  isListFrom,
  LISTS_FOLDER,
  repositoriesOf,
} from '../../backupFolder/copies/data/fileLists';
import { listCopiedRepositories, listCopyFiles } from '../../backupFolder/copies/listCopies';
import { locationText } from '../../core/copies/copyAddress';
import { weakerLock, type CopyLock } from '../../core/model/copyLock';
import { copyFolders } from '../../core/copies/copyNames';
import { formerIdentities } from '../../core/backups/ownMachine';
import { areOtherMachines } from '../../core/model/machineNames';
import type { Manifest } from '../../core/model/model';
import type { CopiedData, DataCopy, OpenLocation } from '../../core/operations/copy/copyTypes';
import type { RunContext } from '../../core/ports';
import { mapConcurrently } from '../../core/util/concurrent';
import { findPlace } from '../places';
import { PARALLEL_REQUESTS } from './inOrder';
import { withLiveRepository, type LiveRepository } from './liveRepository';
import { RepositoryUpload, unlessRefused } from './repositoryUpload';
import { removeUnneededFiles } from './unneededFiles';

/** A cluster's repositories at one location, for one run that has the location's lock. */
export class DataAtLocation implements CopiedData {
  private listing: CopiedRepositories | undefined;
  private suspects: Set<string> | undefined;
  private hasRecordedDamage = false;
  private readonly distrusted = new Set<string>();
  private readonly locks = new Map<string, CopyLock>();

  constructor(
    private readonly location: OpenLocation,
    private readonly context: RunContext,
  ) {}

  async copy(copy: DataCopy): Promise<void> {
    for (const copied of (await this.list()).of(copy))
      await this.withUpload(copied, (upload) => upload.copy(copy.backup.manifest));
  }

  async distrust(copy: DataCopy): Promise<void> {
    const suspects = await this.readSuspects();
    const { code = '' } = copy.backup.manifest.verification ?? {};
    // The listing shows wrong sizes, and the verification of copies records which files are damaged.
    if (code === 'verify.storedSize' || (code === 'verify.storedHash' && this.hasRecordedDamage))
      return;
    for (const copied of (await this.list()).of(copy)) {
      if (this.distrusted.has(copied.folder)) continue;
      this.distrusted.add(copied.folder);
      for (const name of copied.files.keys()) suspects.add(copied.pathOf(name));
    }
  }

  async repair(copy: DataCopy): Promise<boolean> {
    const changes: boolean[] = [];
    for (const copied of (await this.list()).of(copy))
      changes.push(await this.withUpload(copied, (upload) => upload.repair(copy.backup.manifest)));
    return changes.includes(true);
  }

  async refresh(readable: readonly DataCopy[], unreadable: readonly DataCopy[]): Promise<void> {
    const listing = await this.list();
    for (const copied of new Set([...readable, ...unreadable].flatMap((one) => listing.of(one)))) {
      const unknown = manifestsIn(copied, listing, unreadable);
      await this.withUpload(copied, async (upload) => {
        await upload.sendPasswords();
        if (unknown.length > 0) await upload.sendCurrent(unknown);
        for (const manifest of unknown)
          if (!copied.listsOf(manifest).some((name) => copied.current(name)))
            await upload.copy(manifest);
      });
    }
  }

  async lock(copy: DataCopy, wanted: CopyLock): Promise<CopyLock> {
    const { store, to } = this.location;
    const { signal, progress } = this.context;
    const phase = `Extending locks at ${locationText(to)}`;
    let weakest = wanted;
    for (const copied of (await this.list()).of(copy)) {
      const needs = await copied.needsOf(copy.backup.manifest, signal).catch(unlessRefused);
      // For a key that may not read the list, any file may be needed.
      const names = needs
        ? [...needs.files, ...copied.passwords()].map(({ name }) => name)
        : [...copied.files.keys()];
      const paths = names.filter((name) => copied.current(name)).map((name) => copied.pathOf(name));
      let done = 0;
      await mapConcurrently(paths, PARALLEL_REQUESTS, async (path) => {
        let lock = this.locks.get(path);
        if (lock === undefined || lock.until < wanted.until)
          lock = (await store.ensureLock?.(path, wanted, signal, 'exact')) ?? wanted;
        this.locks.set(path, lock);
        weakest = weakerLock(weakest, lock);
        progress({ phase, done: ++done, total: paths.length });
      });
    }
    return weakest;
  }

  async removeUnneeded(): Promise<void> {
    const { store, backupFolder, cluster, to } = this.location;
    const { signal } = this.context;
    const files = await backupFolder.list(cluster);
    const folderId = await this.folderId();
    const lineage = await backupFolder.records.lineage.read(cluster);
    const request = { address: to, folders: copyFolders(cluster, files), signal };
    const { listing, repositories } = await listCopyFiles(store, request);
    this.listing = repositories;
    if (listing.unreadable.length > 0) return;
    const made = [...files, ...listing.copies.map(({ backup }) => backup)].map(
      ({ manifest }) => manifest,
    );
    const own = [lineage.machine, ...formerIdentities(lineage.machine, made)];
    for (const copied of repositories.all()) {
      const inFolder = files
        .map(({ manifest }) => manifest)
        .filter((manifest) => repositoriesOf(manifest).includes(copied.name));
      const isInOwnFolder = copied.folder.startsWith(`${cluster}/`);
      const hasOwnList = copied.namesOf(LISTS_FOLDER).some((name) => isListFrom(name, folderId));
      // Another backup folder or cluster may be in the middle of a copy.
      if (inFolder.length === 0 && !(isInOwnFolder && hasOwnList)) continue;
      const copies = manifestsIn(copied, repositories, listing.copies);
      const isShared = copies.some((copy) =>
        own.every((identity) => areOtherMachines(copy.machine, identity)),
      );
      const users = { copies, isShared, inFolder: isInOwnFolder ? inFolder : [] };
      await this.withLive(copied, (live) =>
        removeUnneededFiles(copied, live, users, this.context).catch(unlessRefused),
      );
    }
  }

  private async list(): Promise<CopiedRepositories> {
    const { store, backupFolder, cluster } = this.location;
    return (this.listing ??= await listCopiedRepositories(
      store,
      copyFolders(cluster, await backupFolder.list(cluster)),
      this.context.signal,
    ));
  }

  private async readSuspects(): Promise<Set<string>> {
    if (this.suspects !== undefined) return this.suspects;
    const { backupFolder, cluster, to } = this.location;
    // The verification reports a file that can't be read. That must not stop new copies.
    const checks = await openCopyChecks(backupFolder.location, cluster, to)
      .read()
      .catch(() => undefined);
    this.suspects = new Set(checks?.repositories?.flatMap(({ damaged }) => damaged));
    this.hasRecordedDamage = this.suspects.size > 0;
    return this.suspects;
  }

  private async folderId(): Promise<string> {
    const { backupFolder } = this.location;
    return (await backupFolder.id()) ?? backupFolder.location;
  }

  private async withUpload<T>(
    copied: CopiedRepository,
    work: (upload: RepositoryUpload) => Promise<T>,
  ): Promise<T> {
    const where = locationText(this.location.to);
    const target = { where, folderId: await this.folderId(), suspects: await this.readSuspects() };
    return this.withLive(copied, (live) =>
      work(new RepositoryUpload(live, copied, target, this.context)),
    );
  }

  private async withLive<T>(
    { name }: CopiedRepository,
    work: (live: LiveRepository) => Promise<T>,
  ) {
    const { backupFolder, cluster, to } = this.location;
    const job = `copy-${checksumOf(to).slice(0, 16)}`;
    return withLiveRepository(
      await findPlace(join(backupFolder.location, cluster), name),
      job,
      work,
    );
  }
}

function manifestsIn(
  copied: CopiedRepository,
  listing: CopiedRepositories,
  copies: readonly DataCopy[],
): Manifest[] {
  return copies.flatMap((copy) => (listing.of(copy).includes(copied) ? copy.backup.manifest : []));
}
