import { parentFolders, type RawName, rawToShown } from '../../../../core/util/fileName';
import type { ConflictPolicy, RestoreChoices } from '../../../../core/model/model';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import {
  conflictPolicyOf,
  isFolderTime,
  REPLACE_BY_DEFAULT,
  SKIP_BY_DEFAULT,
} from '../../../../core/model/restoreChoices';
import { bytesText, counted } from '../../../../text/figures';
import { isHardwareDevice } from '../../../../archives/tar/entryChecker';
import {
  describeEntryDifferences,
  entryTypeText,
  type EntryState,
} from '../../../../archives/tar/entryStates';
import type { LiveFile, LiveFiles } from './liveFiles';
import { cannotRestore, BLOCKER_CODES, decideOverwrite, type Decision } from '../../changes/model';
import { fileId, type SavedFiles } from './savedFiles';

const LOST_TIME_REASON =
  'Its time of change becomes 1 January 1970: Docker can only set times from 1970 to 2262.';

/** The name of a restored or existing file that its other hard links point to. */
interface FirstName {
  path: RawName;
  /** Whether the file is written, and so gets a new inode. */
  isWritten: boolean;
}

/** A volume's file that differs is replaced, because the user selected it. A machine's file stays, like its folder. */
export function policiesOf(id: string): ConflictPolicy[] {
  return id.startsWith('folder/') ? SKIP_BY_DEFAULT : REPLACE_BY_DEFAULT;
}

/**
 * Decides how to restore each chosen file of a volume. A folder replaces a non-folder, or the reverse, only if the user
 * chose "replace".
 *
 * @param volume the ID of the volume or mounted folder
 */
export function decideFiles(
  volume: string,
  saved: SavedFiles,
  live: LiveFiles,
  choices: RestoreChoices,
): EngineFileChange[] {
  return new FilePlan(volume, saved, live, choices).changes;
}

class FilePlan {
  readonly changes: EngineFileChange[] = [];
  /** The paths that will not be folders after the restore, with their types. */
  private readonly nonFolders = new Map<RawName, string>();
  /** By the path that hard links point to in the backup. */
  private readonly firstNames = new Map<RawName, FirstName>();

  constructor(
    private readonly volume: string,
    private readonly saved: SavedFiles,
    private readonly live: LiveFiles,
    private readonly choices: RestoreChoices,
  ) {
    for (const [path, state] of saved.files) this.decide(path, state);
  }

  private decide(path: RawName, entry: EntryState): void {
    const { volume, saved, live, choices } = this;
    const isLink = entry.type === 'hardlink';
    const state = isLink
      ? (saved.files.get(entry.link) ?? saved.origins.get(entry.link) ?? entry)
      : entry;
    const isFolder = state.type === 'directory';
    const id = fileId(volume, path, isFolder);
    const chosen = choices.except?.includes(id) !== true;
    const liveFile = live.files.get(path);
    // A parent folder of the chosen files was only inspected, and is not changed.
    if (isFolder && liveFile?.type === 'directory' && liveFile.inode === undefined) return;
    const restored = isLink ? this.firstNames.get(entry.link) : undefined;
    const first = restored ?? (isLink ? this.existingName(entry.link) : undefined);
    const decision =
      this.findBlocker(path, state) ?? this.compare(id, path, state, liveFile, first);
    const { action } = decision;
    const isWritten = chosen && (action === 'create' || action === 'update');
    const isAlone = isLink && restored === undefined && isWritten;
    const linkDecision = isAlone ? this.decideOrphanLink(entry.link, first !== undefined) : {};
    const lost = isWritten && state.hasLostTime ? { reason: LOST_TIME_REASON } : {};
    if (isWritten || (chosen && action === 'leave' && !isLink)) {
      if (first === undefined) this.firstNames.set(isLink ? entry.link : path, { path, isWritten });
    }
    const willBe = isWritten || liveFile === undefined ? state.type : liveFile.type;
    if (isFolder && willBe !== 'directory') this.nonFolders.set(path, entryTypeText(willBe));
    const name = id.slice(id.indexOf('/') + 1);
    const size = isFolder ? {} : { bytes: state.size };
    this.changes.push({
      id,
      kind: volume.slice(0, volume.indexOf('/')),
      name,
      chosen,
      ...size,
      ...lost,
      ...decision,
      ...linkDecision,
    });
  }

  /** Returns a decision if a parent is not a folder, or the entry must not be created. */
  private findBlocker(path: RawName, state: EntryState): Decision | undefined {
    const above = parentFolders(path).find((folder) => this.nonFolders.has(folder));
    if (above !== undefined) {
      const reason = `"${rawToShown(above)}" is ${this.nonFolders.get(above) ?? 'no folder'} now.`;
      return { action: 'conflict', code: BLOCKER_CODES.otherKind, reason };
    }
    if (!isHardwareDevice(state)) return undefined;
    const reason = 'It is a device that gives access to the machine’s hardware. Create it by hand.';
    return cannotRestore(BLOCKER_CODES.unsafeContent, reason);
  }

  private compare(
    id: string,
    path: RawName,
    state: EntryState,
    liveFile: LiveFile | undefined,
    first: FirstName | undefined,
  ): Decision {
    if (liveFile === undefined) return { action: 'create' };
    const { choices } = this;
    const differences = describeEntryDifferences(state, liveFile);
    if (first !== undefined && !this.isLinked(first, liveFile)) differences.push('hard link');
    if (differences.length === 0) return { action: 'leave' };
    const wasFolder = state.type === 'directory';
    const isFolderNow = liveFile.type === 'directory';
    if (wasFolder !== isFolderNow) {
      const lost = this.deletionText(path, liveFile);
      return conflictPolicyOf(choices, id) === 'replace'
        ? {
            ...decideOverwrite(differences, `${lost} will be deleted.`),
            code: BLOCKER_CODES.otherKind,
          }
        : {
            action: 'conflict',
            code: BLOCKER_CODES.otherKind,
            differences,
            reason: `${lost} would be deleted. Choose "replace" to do this.`,
          };
    }
    if (conflictPolicyOf(choices, id, policiesOf(id)) !== 'replace') {
      if (isFolderTime({ id, differences })) return { action: 'leave' };
      return { action: 'conflict', code: BLOCKER_CODES.differs, differences };
    }
    // Updating a folder keeps its contents.
    return { action: 'update', differences, ...(!isFolderNow && { destructive: true }) };
  }

  /** Describes what replacing a path would delete. */
  private deletionText(path: RawName, liveFile: LiveFile): string {
    if (liveFile.type !== 'directory') {
      return `There is ${entryTypeText(liveFile.type)} of this name (${bytesText(liveFile.size)}), which`;
    }
    const { files, bytes } = this.live.inFolders.get(path) ?? { files: 0, bytes: 0 };
    return `There is a folder of this name with ${counted(files, 'file')} (${bytesText(bytes)}), which`;
  }

  private isLinked({ path, isWritten }: FirstName, liveFile: LiveFile): boolean {
    if (isWritten) return false;
    const inode = this.live.files.get(path)?.inode;
    const isKnown = inode?.split('\0')[0] === liveFile.inode?.split('\0')[0];
    return !isKnown || inode === liveFile.inode;
  }

  /** Returns the first name of a hard-linked file that is not restored, if it exists and matches the backup. */
  private existingName(path: RawName): FirstName | undefined {
    const state = this.saved.files.get(path) ?? this.saved.origins.get(path);
    const liveFile = this.live.files.get(path);
    if (state === undefined || liveFile === undefined) return undefined;
    return describeEntryDifferences(state, liveFile).length === 0
      ? { path, isWritten: false }
      : undefined;
  }

  /**
   * Decides on a hard link whose first name is not restored: it is linked to the existing file, or gets the content.
   */
  private decideOrphanLink(
    path: RawName,
    exists: boolean,
  ): Pick<EngineFileChange, 'linkTo' | 'contentOf' | 'reason'> {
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
