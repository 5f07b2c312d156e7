import { openLister } from '../../core/contents/openReader';
import { fromErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import type { Backup } from '../../core/model';
import { listingOf } from '../../core/notes/listing';
import { Notes } from '../../core/notes/notes';
import type { NotesTable } from '../../core/notes/table';
import { noNotesWithoutKeyText } from '../../core/notes/takeNotes';
import type { StoredSource } from '../../core/operations/storedSource';
import type { Contents, DecryptionSecrets, Listing, RunContext } from '../../core/ports';
import { counted } from '../../text/figures';
import { formatOfSource, loadEncryptor, openSource } from '../createClusterParts';
import { openVault } from '../openVault';
import { readToEnd } from '../readToEnd';

/** While many backups are read, the notes are saved this often, so that a crash loses little. */
const SAVE_INTERVAL_MS = 10_000;

export interface NotesLocation {
  vault: string;
  /** The name of the cluster's folder in the vault. */
  cluster: string;
  decryption: DecryptionSecrets;
}

/** A backup that could not be read, and why. */
export interface UnreadBackup {
  id: string;
  error: ErrorInfo;
}

/** @throws if the vault can't be listed */
export async function openClusterNotes(
  location: NotesLocation,
  context: RunContext,
): Promise<ClusterNotes> {
  const { cluster: name, decryption } = location;
  const vault = await openVault(location.vault, context.log);
  const parts = { vault, name, decryption, encryptor: await loadEncryptor() };
  return new ClusterNotes(await Notes.open(parts, context.log), location, context);
}

/** The notes of a cluster, and the means to make those that are missing. */
export class ClusterNotes {
  /** The backups whose notes can't be kept, since this was last reported. */
  #notKept: Backup[] = [];

  constructor(
    private readonly notes: Notes,
    private readonly location: NotesLocation,
    private readonly context: RunContext,
  ) {}

  /** The backups that have a file, oldest first. */
  get backups(): readonly Backup[] {
    return this.notes.backups;
  }

  get table(): NotesTable {
    return this.notes.table;
  }

  /** Notes a backup that the caller has read. */
  async add(backup: Backup, read: Contents | Listing): Promise<void> {
    const listing = 'walk' in read ? await listingOf(read, this.context.signal) : read;
    if (!(await this.notes.add(backup, listing))) this.#notKept.push(backup);
  }

  /** Reads the backups that have no notes, and saves the notes, also if it is cancelled. */
  async complete(backups = this.backups): Promise<{ unread: UnreadBackup[] }> {
    const { context, location } = this;
    const missing = backups.filter(({ manifest }) => !this.table.has(manifest.id));
    const unread: UnreadBackup[] = [];
    let saved = performance.now();
    try {
      for (const [done, backup] of missing.entries()) {
        const { id, file } = backup.manifest;
        const isOne = missing.length === 1;
        if (!isOne) context.progress({ phase: `Reading ${file}`, done, total: missing.length });
        const reading = isOne ? context : { ...context, progress: () => undefined };
        try {
          const stored = await openSource(
            { kind: 'backup', vault: location.vault, id },
            context.log,
          );
          await this.add(backup, await readListing(stored, location.decryption, reading));
        } catch (error) {
          throwIfCancelled(context.signal);
          unread.push({ id, error: toErrorInfo(error) });
        }
        if (performance.now() - saved < SAVE_INTERVAL_MS) continue;
        await this.notes.save();
        saved = performance.now();
      }
    } finally {
      await this.save();
    }
    if (unread.some(({ error }) => error.code === 'core.needsKey')) {
      context.log.warn(noNotesWithoutKeyText(location.cluster));
    }
    return { unread };
  }

  async save(): Promise<void> {
    await this.notes.save();
    const others = this.#notKept
      .splice(0)
      .filter(({ manifest }) => manifest.verification?.result !== 'damaged');
    // For one or two backups, the notes would save little time.
    if (others.length <= 2 || !this.notes.isUnlocked) return;
    this.context.log.warn(
      `${counted(others.length, 'backup')} of "${this.location.cluster}" are encrypted differently from the newest, so they have no notes and are read each time. To avoid this, re-encrypt them.`,
    );
  }
}

/**
 * Reads a backup to its end, and lists its objects.
 *
 * @throws its damage, `core.unsupported`, and the errors of `readToEnd`
 */
export async function readListing(
  stored: StoredSource,
  decryption: DecryptionSecrets,
  context: RunContext,
): Promise<Listing> {
  const lister = await openLister(await formatOfSource(stored));
  const reading = readToEnd(stored, decryption, lister, context);
  const { error } = await reading.finally(() => lister.destroy());
  if (error !== undefined) throw fromErrorInfo(error);
  return lister.listing();
}
