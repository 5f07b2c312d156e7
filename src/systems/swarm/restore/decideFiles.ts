import type { RestoreChoices } from '../../../core/model';
import type { PlannedChange } from '../../../core/plan';
import { bytesText, counted } from '../../../text/figures';
import { isHardware } from '../../shared/tar/entryChecker';
import { differingStates, typeText, type EntryState } from '../../shared/tar/entryStates';
import type { LiveFile, LiveFiles } from './liveFiles';
import { cannot, CODES, overwrite, type Decision } from './model';
import { fileId, foldersAbove, type SavedFiles } from './savedFiles';

const LOST_TIME =
  'Its time of change becomes 1 January 1970: Docker can only set times from 1970 to 2262.';

/** A further name of a file that is restored or there already: others are linked to it. */
interface FirstName {
  path: string;
  /** It is written, and so gets a new inode. */
  isWritten: boolean;
}

/**
 * Decides what happens to each chosen file of a volume. Files that differ are replaced, since whoever names a file wants it
 * back. A folder is replaced by something else, or the other way round, only if the person chose to replace.
 *
 * @param volume its id
 */
export function decideFiles(
  volume: string,
  saved: SavedFiles,
  live: LiveFiles,
  choices: RestoreChoices,
): PlannedChange[] {
  return new FilePlan(volume, saved, live, choices).changes;
}

class FilePlan {
  readonly changes: PlannedChange[] = [];
  /** Paths that will not be folders, with what they are. */
  private readonly noFolders = new Map<string, string>();
  /** By the path that hard links lead to in the backup. */
  private readonly firstNames = new Map<string, FirstName>();

  constructor(
    private readonly volume: string,
    private readonly saved: SavedFiles,
    private readonly live: LiveFiles,
    private readonly choices: RestoreChoices,
  ) {
    for (const [path, state] of saved.files) this.decide(path, state);
  }

  private decide(path: string, entry: EntryState): void {
    const { volume, saved, live, choices } = this;
    const isLink = entry.type === 'hardlink';
    const state = isLink
      ? (saved.files.get(entry.link) ?? saved.origins.get(entry.link) ?? entry)
      : entry;
    const isFolder = state.type === 'directory';
    const id = fileId(volume, path, isFolder);
    const chosen = choices.except?.includes(id) !== true;
    const now = live.files.get(path);
    // A folder above the chosen ones stays as it is, and was only looked at.
    if (isFolder && now?.type === 'directory' && now.inode === undefined) return;
    const restored = isLink ? this.firstNames.get(entry.link) : undefined;
    const first = restored ?? (isLink ? this.existingName(entry.link) : undefined);
    const decision = this.blocked(path, state) ?? this.compare(id, path, state, now, first);
    const { action } = decision;
    const isWritten = chosen && (action === 'create' || action === 'update');
    const isAlone = isLink && restored === undefined && isWritten;
    const own = isAlone ? this.withoutFirst(entry.link, first !== undefined) : {};
    const lost = isWritten && state.hasLostTime ? { reason: LOST_TIME } : {};
    if (isWritten || (chosen && action === 'leave' && !isLink)) {
      if (first === undefined) this.firstNames.set(isLink ? entry.link : path, { path, isWritten });
    }
    const willBe = isWritten || now === undefined ? state.type : now.type;
    if (isFolder && willBe !== 'directory') this.noFolders.set(path, typeText(willBe));
    const name = id.slice(id.indexOf('/') + 1);
    const size = isFolder ? {} : { bytes: state.size };
    this.changes.push({ id, kind: 'volume', name, chosen, ...size, ...lost, ...decision, ...own });
  }

  /** Where something above it is no folder, or it may not be made at all. */
  private blocked(path: string, state: EntryState): Decision | undefined {
    const above = foldersAbove(path).find((folder) => this.noFolders.has(folder));
    if (above !== undefined) {
      const reason = `"${above}" is ${this.noFolders.get(above) ?? 'no folder'} now.`;
      return { action: 'conflict', code: CODES.otherKind, reason };
    }
    if (!isHardware(state)) return undefined;
    const reason = 'It is a device that gives access to the node’s hardware. Create it by hand.';
    return cannot(CODES.unsafeContent, reason);
  }

  private compare(
    id: string,
    path: string,
    state: EntryState,
    now: LiveFile | undefined,
    first: FirstName | undefined,
  ): Decision {
    if (now === undefined) return { action: 'create' };
    const { conflicts, conflict } = this.choices;
    const differences = differingStates(state, now);
    if (first !== undefined && !this.isLinked(first, now)) differences.push('hard link');
    if (differences.length === 0) return { action: 'leave' };
    const policy = conflicts?.[id] ?? conflict;
    const [was, is] = [state.type === 'directory', now.type === 'directory'];
    if (was !== is) {
      const lost = this.lostText(path, now);
      return policy === 'replace'
        ? { ...overwrite(differences, `${lost} will be deleted.`), code: CODES.otherKind }
        : {
            ...{ action: 'conflict', code: CODES.otherKind, differences },
            reason: `${lost} would be deleted. Choose "replace" to do this.`,
          };
    }
    if ((policy ?? 'replace') !== 'replace') {
      return { action: 'conflict', code: CODES.differs, differences };
    }
    // What is in a folder stays.
    return { action: 'update', differences, ...(!is && { destructive: true }) };
  }

  /** `The folder of this name with 3 files (12 kB)`. */
  private lostText(path: string, now: LiveFile): string {
    if (now.type !== 'directory') {
      return `There is ${typeText(now.type)} of this name (${bytesText(now.size)}), which`;
    }
    const { files, bytes } = this.live.inFolders.get(path) ?? { files: 0, bytes: 0 };
    return `There is a folder of this name with ${counted(files, 'file')} (${bytesText(bytes)}), which`;
  }

  private isLinked({ path, isWritten }: FirstName, now: LiveFile): boolean {
    if (isWritten) return false;
    const inode = this.live.files.get(path)?.inode;
    const isKnown = inode?.split('\0')[0] === now.inode?.split('\0')[0];
    return !isKnown || inode === now.inode;
  }

  /** The first name of a hard-linked file that is not restored, if the file exists and is as in the backup. */
  private existingName(path: string): FirstName | undefined {
    const state = this.saved.files.get(path) ?? this.saved.origins.get(path);
    const now = this.live.files.get(path);
    if (state === undefined || now === undefined) return undefined;
    return differingStates(state, now).length === 0 ? { path, isWritten: false } : undefined;
  }

  /** A further name whose first one is not restored is linked to the existing file, or gets the content itself. */
  private withoutFirst(path: string, exists: boolean): Partial<Decision> {
    const first = fileId(this.volume, path, false);
    if (exists) {
      return { linkTo: first, reason: `It becomes another name of the existing file ${first}.` };
    }
    return {
      contentOf: first,
      reason:
        `It becomes a separate file. In the backup, it is another name of ${first}, which is not restored and was not ` +
        'found as it was.',
    };
  }
}
