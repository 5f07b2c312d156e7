import { dirname, join } from 'node:path';
import { decodeTime } from 'ulid';
import { backupFolderError } from '../host/fs/errors';
import { makeFolder, shareContents } from '../host/fs/files';
import { isUsableFile } from '../core/backups/backup';
import { locationText } from '../core/copies/copyAddress';
import { hasCode, messageOf, throwIfCancelled } from '../core/errors';
import type { DataContent, RepositoryRef } from '../core/model/incrementalData';
import type { NodeRepository, Repositories, RunContext, ClusterDependencies } from '../core/ports';
import { missingObjectsOf } from '../core/backups/halfRestored';
import { resticErrors } from './errors';
import { withFiles, withStore } from './files';
import { removeDeadLocks } from './locks';
import { newPassword, readPassword, storePassword } from './passwords';
import {
  addressIn,
  listRepositories,
  newRef,
  placeOf,
  readRecord,
  type RepositoryPlace,
  writeRecord,
} from './places';
import { assertResticInstalled } from './program';
import { Repository } from './repository';
import { ResticNodeRepository } from './save/nodeRepository';
import type { Manifest } from '../core/model/model';
import type { NodeRename } from '../core/model/inventory';
import { namingBetween, renamedId } from '../core/model/nodeRenames';
import { isPartialScope } from '../core/backups/policyBackup';
import type { ReadingOptions } from './read/openRepository';
import { review } from './upkeep/verifyData';
import { freeSpace } from './upkeep/freeSpace';
import { takeInventory } from './upkeep/inventory';
import { claimNamedSnapshots, newTag } from './upkeep/ownSnapshots';
import { lastFindings } from './upkeep/records';
import { isSuspect, repair } from './upkeep/repair';
import { configChecksum, removeUnfinished } from './storedFiles';
import { EXPOSED_TEXT, newRepositoryAdvice } from '../core/incremental/advice';
import { advise, terminalCommand } from '../core/advice';

type Cluster = Pick<
  ClusterDependencies,
  'name' | 'backupFolder' | 'encryptor' | 'encryption' | 'decryption'
>;

/** Returns what went wrong in a backup, if damage in its repository may be the cause. */
function failureOf(outcome: Parameters<Repositories['finish']>[0]): string | undefined {
  if ('error' in outcome)
    return hasCode(outcome.error, 'restic.failed') ? messageOf(outcome.error) : undefined;
  const { notes = [] } = outcome.made;
  return missingObjectsOf(outcome.made) === undefined ? undefined : notes.join(' ');
}

/** Chooses, creates and opens the repositories for a cluster's new backups. */
export class ClusterRepositories implements Repositories {
  private readonly backups: string;
  /** The existing repositories that the running backup adds to. */
  private opened = new Set<string>();
  /** Those, and the new ones. */
  private written: Repository[] = [];

  /** @param state the user's state folder */
  constructor(
    private readonly cluster: Cluster,
    private readonly state: string,
    private readonly verifiesData = false,
    private readonly renames: readonly NodeRename[] = [],
  ) {
    this.backups = join(cluster.backupFolder.location, cluster.name);
  }

  withEncryption(encryption: Cluster['encryption']): Repositories {
    // No other secret, so that a previous passphrase gets no access to a newer repository.
    const decryption =
      encryption.kind === 'passphrase' ? { passphrase: encryption.passphrase } : {};
    return new ClusterRepositories({ ...this.cluster, encryption, decryption }, this.state);
  }

  forSafetyBackup(): Repositories {
    return new ClusterRepositories(this.cluster, this.state, true);
  }

  withRenames(renames: readonly NodeRename[]): Repositories {
    const renamed = new ClusterRepositories(this.cluster, this.state, this.verifiesData, renames);
    // It works for the same backup, which this object finishes.
    renamed.opened = this.opened;
    renamed.written = this.written;
    return renamed;
  }

  async assertReady(bucket: string | undefined, signal: AbortSignal): Promise<void> {
    this.passphrase();
    await assertResticInstalled(signal);
    if (bucket === undefined) return;
    if (await withStore(bucket, async (store) => store.hasObjectLock?.(signal))) {
      throw resticErrors.lockedBucket({
        message: `${locationText(bucket)} has Object Lock, so it can't be the repository of incremental backups.`,
      });
    }
  }

  async earlier(node: string, bucket: string | undefined, signal: AbortSignal) {
    const ref = await this.current(node, bucket);
    return ref === undefined ? [] : this.contentsIn(ref, signal);
  }

  async open(node: string, bucket: string | undefined, context: RunContext) {
    const ref = await this.current(node, bucket);
    try {
      if (ref !== undefined) return await this.openExisting(ref, context);
    } catch (error) {
      if (!hasCode(error, /^(openpgp\.|restic\.(noRepository|damaged))/)) throw error;
      if (ref && hasCode(error, 'restic.noRepository')) await this.review(ref.name, '', context);
      context.log.warn(
        `The repository of ${node} can't be opened, so a new one is started. ${messageOf(error)}`,
      );
    }
    return this.create(newRef(node, bucket), context);
  }

  async finish(outcome: { made: Manifest } | { error: unknown }, context: RunContext) {
    const opened = [...this.opened];
    this.opened.clear();
    const written = this.written.splice(0);
    const failure = failureOf(outcome);
    try {
      throwIfCancelled(context.signal);
      for (const name of opened) {
        const place = placeOf(this.backups, { name });
        // A verification may have found damage while this backup was running.
        if (failure === undefined && (await lastFindings.read(place)).needs === undefined) continue;
        const findings = await this.review(name, failure, context);
        if (findings.needs === 'review' && 'made' in outcome && !isPartialScope(outcome.made.scope))
          await lastFindings.write(place, { ...findings, needs: undefined });
      }
      // A helper that was killed has left its lock.
      for (const repository of failure === undefined ? [] : written)
        await removeDeadLocks({ place: repository.place, open: () => repository }, context.signal);
      if ('error' in outcome) return;
      for (const ref of outcome.made.incremental?.repositories ?? [])
        await takeInventory(placeOf(this.backups, ref), context.signal);
      if (written.length > 0) await claimNamedSnapshots(this.cluster, context.signal);
      // A restore must not wait for this.
      if (outcome.made.origin.kind === 'safety') return;
      if ((await listRepositories(this.backups)).length > 0)
        await freeSpace(this.cluster, this.readingOptions(), context);
    } catch (error) {
      if (!context.signal.aborted)
        context.log.warn(`The repositories were not verified and cleaned up. ${messageOf(error)}`);
    }
  }

  private review(name: string, failure: string | undefined, context: RunContext) {
    return review(this.cluster, name, this.readingOptions(), failure, context);
  }

  private readingOptions(): ReadingOptions {
    const { encryptor, decryption } = this.cluster;
    return { backups: this.backups, state: this.state, encryptor, decryption };
  }

  private async current(node: string, bucket: string | undefined) {
    for (const name of await listRepositories(this.backups)) {
      const record = await readRecord(this.backups, name);
      if (record === undefined || record.retired === true) continue;
      const created = decodeTime(name.slice(name.lastIndexOf('-') + 1));
      if (namingBetween(this.renames, created)(record.node) !== node) continue;
      const { version: _, retired: __, ...ref } = record;
      if (ref.address === addressIn(bucket, name)) return { ...ref, node };
    }
    return undefined;
  }

  private async openExisting(ref: RepositoryRef, context: RunContext): Promise<NodeRepository> {
    const { signal } = context;
    const place = placeOf(this.backups, ref);
    const repository = new Repository(place, await this.passwordOf(place, context), this.state);
    await removeUnfinished(place, signal);
    // Each backup begins by cleaning up after interrupted runs.
    await removeDeadLocks({ place, open: () => repository }, signal, true);
    if (await isSuspect(place, signal))
      await repair(repository, await this.review(ref.name, '', context), context);
    this.opened.add(ref.name);
    this.written.push(repository);
    const earlier = await this.contentsIn(ref, signal);
    return new ResticNodeRepository(
      ref,
      earlier,
      repository,
      await newTag(place),
      this.verifiesData,
    );
  }

  /** The passphrase of a backup must also open its repository, so the password is stored again after a change. */
  private async passwordOf(place: RepositoryPlace, { signal, log }: RunContext): Promise<string> {
    const { encryptor } = this.cluster;
    const passphrase = this.passphrase();
    try {
      return await readPassword(place.folder, { encryptor, decryption: { passphrase } }, signal);
    } catch (error) {
      if (!hasCode(error, /^openpgp\./)) throw error;
      const password = await readPassword(place.folder, this.cluster, signal);
      await storePassword(place, password, { encryptor, passphrase }, signal);
      log.warn(`${EXPOSED_TEXT} ${newRepositoryAdvice(this.cluster.name)}`);
      return password;
    }
  }

  private async create(ref: RepositoryRef, context: RunContext): Promise<NodeRepository> {
    const { signal, progress } = context;
    progress({ phase: `Creating a repository for ${ref.node}` });
    const place = placeOf(this.backups, ref);
    for (const folder of [dirname(place.folder), place.folder]) {
      await makeFolder(folder).catch((error: unknown) => {
        throw backupFolderError(error, 'Creating the repository', folder, 'write');
      });
    }
    const repository = new Repository(place, newPassword(), this.state);
    const keys = { encryptor: this.cluster.encryptor, passphrase: this.passphrase() };
    await storePassword(place, repository.password, keys, signal);
    await repository.run(['init', '--repository-version=2'], { purpose: 'create', signal });
    // restic gives later files the group's rights if its configuration has them.
    await shareContents(place.folder);
    const config = await configChecksum(place, signal);
    await lastFindings.write(place, { config, files: [], snapshots: [] });
    await writeRecord(this.backups, ref);
    this.written.push(repository);
    return new ResticNodeRepository(ref, [], repository, await newTag(place));
  }

  private async contentsIn(ref: RepositoryRef, signal: AbortSignal): Promise<DataContent[]> {
    const { backupFolder, name: cluster } = this.cluster;
    const { address } = placeOf(this.backups, ref);
    const stored = await withFiles(address, (files) => files.list('snapshots', signal));
    const names = new Set(stored.map(({ name }) => name));
    return (await backupFolder.list(cluster))
      .filter(isUsableFile)
      .flatMap(({ manifest: { incremental, created } }) => {
        const naming = namingBetween(this.renames, Date.parse(created));
        return (incremental?.contents ?? []).map((content) => ({
          ...content,
          id: renamedId(content.id, naming),
        }));
      })
      .filter(({ snapshot }) => names.has(`snapshots/${snapshot}`));
  }

  private passphrase(): string {
    const { encryption, name } = this.cluster;
    if (encryption.kind === 'passphrase') return encryption.passphrase;
    const isPlain = encryption.kind === 'none';
    throw resticErrors.needsPassphrase({
      message: `Incremental backups need a passphrase, and the backups of "${name}" are ${isPlain ? 'not encrypted' : 'encrypted for public keys'}.`,
      ...(isPlain && {
        next: advise`To turn encryption on, run ${terminalCommand('manage', 'passphrase', name, '--turn-on')}.`,
      }),
    });
  }
}
