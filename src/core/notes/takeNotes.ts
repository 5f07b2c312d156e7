import { toErrorInfo } from '../errors';
import type { Backup } from '../model';
import type { ClusterParts } from '../operations/clusterParts';
import type { BackupSource, Lister, Log } from '../ports';
import { MAX_OBJECTS_ON_THE_WAY } from './listing';
import { Notes } from './notes';
import type { NotesParts } from './notes';
import { readNotesHeader } from './sealedNotes';

/**
 * Returns the secrets that open the cluster's new backups. Undefined if it takes a private key that is not here.
 */
function secretsOfNewBackups({
  encryption,
  decryption,
}: Pick<ClusterParts, 'encryption' | 'decryption'>): NotesParts['decryption'] | undefined {
  if (encryption.kind === 'passphrase') return { passphrase: encryption.passphrase };
  return encryption.kind === 'none' || decryption.privateKeys ? decryption : undefined;
}

export function noNotesWithoutKeyText(cluster: string): string {
  return `Only a private key opens the backups of "${cluster}", so there are no notes without that key.`;
}

/** Takes the notes of a backup that is being made. */
export interface NoteTaker {
  /** Returns undefined if no notes are taken. */
  openLister(source: Promise<BackupSource>): Promise<Lister | undefined>;
  /** Call this when the backup is committed. It does not fail. */
  save(backup: Backup, lister: Lister | undefined): Promise<void>;
}

/** Prepares the notes while the cluster is busy. The caller has the cluster's lock, which keeps the list of backups valid. */
export function noteTakerOf(cluster: ClusterParts, log: Log): NoteTaker {
  const { format, vault, name } = cluster;
  const { lister: open } = format;
  const decryption = secretsOfNewBackups(cluster);
  if (decryption === undefined || open === undefined) {
    return {
      openLister: () => Promise.resolve(undefined),
      save() {
        if (open !== undefined) log.info(noNotesWithoutKeyText(name));
        return Promise.resolve();
      },
    };
  }
  const parts = { ...cluster, decryption };
  const earlier = vault.list(name);
  earlier.catch(() => undefined);
  const notedBlocks = async () => {
    const notes = await Notes.open(parts, log, await earlier);
    // Pruned backups are removed from the notes now, while there is time.
    await notes.save();
    return notes.table.blocks;
  };
  return {
    async openLister(source) {
      const limit = MAX_OBJECTS_ON_THE_WAY;
      // Only some formats save time if the source verifies its own bytes. The others need not wait for it.
      if (format.unchangedChecker && (await source).report)
        return open({ limit, isVerified: true });
      return open({ limit, notedBlocks: await notedBlocks().catch(() => undefined) });
    },
    save: async (backup, lister) => lister && saveNotesOf(backup, lister, parts, log, earlier),
  };
}

/**
 * Saves what a lister has seen while it verified a backup. A failure is only logged.
 *
 * @param earlier for a new backup: the cluster's other backups, newest first
 */
export async function saveNotesOf(
  backup: Backup,
  lister: Lister,
  parts: NotesParts,
  log: Log,
  earlier?: Promise<Backup[]>,
): Promise<void> {
  try {
    const listing = lister.listing();
    // A slow listing may already have seen the new backup.
    const others = (await earlier)?.filter(({ manifest }) => manifest.id !== backup.manifest.id);
    const all = others && [backup, ...others];
    const notes = await Notes.open(parts, log, all);
    await notes.add(backup, listing);
    await notes.save();
  } catch (error) {
    log.info(`${backup.manifest.file} has no notes yet. ${toErrorInfo(error).message}`);
  }
}

/** Whether the notes say that they have this backup. It needs no secret. */
export async function isNoted({ manifest }: Backup, vault: NotesParts['vault']): Promise<boolean> {
  const file = await vault.notes?.read(manifest.cluster).catch(() => undefined);
  return file !== undefined && readNotesHeader(file)?.noted.includes(manifest.id) === true;
}

/** Removes deleted backups from the notes. Without the secrets, this happens when the notes are next saved. */
export async function forgetDeletedBackups(parts: NotesParts, log: Log): Promise<void> {
  try {
    await (await Notes.open(parts, log)).save();
  } catch (error) {
    log.debug(`The notes of "${parts.name}" were not updated: ${toErrorInfo(error).message}`);
  }
}
