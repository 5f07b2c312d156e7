import { defined } from '../../../../core/util/defined';
import {
  concatRaw,
  parentFolders,
  type RawName,
  type ShownPath,
  shownToRaw,
} from '../../../../core/util/fileName';
import type { RestoreChoices, ChangeResult } from '../../../../core/model/model';
import type { EngineFileChange } from '../../../../core/model/changeTypes';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { mainFileOf } from '../../../../core/operations/replace/relatedFiles';
import { failedWrite } from '../../../shared/objects/outcomes';
import { EntryStateReader, normalizeEntryPath } from '../../../../archives/tar/entryStates';
import type { EntryNames } from '../../../../archives/tar/renamedEntry';
import type { TarEntry } from '../../../../archives/tar/tarHeaders';
import { stopsUsers } from './filesPlace';
import { decideFiles } from './decideFiles';
import { newerLogs } from './filesTogether';
import type { VolumeFiles } from './liveFiles';
import { BLOCKER_CODES } from '../../changes/model';
import { fileId, FileSelection, type SavedFiles } from './savedFiles';
import type { Selection } from '../contents/placeWriter';
import { isDeletion } from './fromSafetyBackup';

interface FilesTask {
  /** The volume's ID. */
  volume: string;
  /** The chosen changes for this volume. */
  changes: readonly EngineFileChange[];
  choices: RestoreChoices;
  files: VolumeFiles;
  /** Set if files are replaced. Only then does the safety backup have them. */
  deleteFiles: ((paths: RawName[]) => Promise<void>) | undefined;
}

/** Selects the chosen entries that differ, and reads them back: a file that still differs counts as failed. */
export class ChosenEntries implements Selection {
  readonly replacesKinds: boolean;
  private readonly states: EntryStateReader;
  private readonly saved: SavedFiles = { files: new Map(), origins: new Map() };
  private readonly changes: ReadonlyMap<string, EngineFileChange>;
  /** Maps the ID of a file that is not restored to the hard link that gets its content. */
  private readonly contentTargets: ReadonlyMap<string, string>;
  /** The IDs of existing files that get new hard links. */
  private readonly linked: ReadonlySet<string>;

  /** @param onResult receives the result of each active change */
  constructor(
    private readonly work: FilesTask,
    private readonly onResult: (result: ChangeResult) => void,
  ) {
    const { volume, changes } = work;
    this.changes = new Map(changes.map((change) => [change.id, change]));
    this.contentTargets = new Map(
      changes.flatMap(({ id, contentOf }) => (contentOf === undefined ? [] : [[contentOf, id]])),
    );
    this.linked = new Set(changes.flatMap(({ linkTo }) => linkTo ?? []));
    this.states = new EntryStateReader(
      (path, state) => {
        const isChosen = this.changes.has(fileId(volume, path, state.type === 'directory'));
        (isChosen ? this.saved.files : this.saved.origins).set(path, state);
      },
      {
        what: `The content of ${volume}`,
        isWanted: (path, { type }) => {
          const id = fileId(volume, path, type === 'directory');
          return this.changes.has(id) || this.contentTargets.has(id) || this.linked.has(id);
        },
      },
    );
    this.replacesKinds = changes.some(
      (change) => isActiveChange(change) && change.code === BLOCKER_CODES.otherKind,
    );
  }

  observe(chunk: Buffer): void {
    this.states.push(chunk);
  }

  /**
   * Selects the entries to send. Links point to the first restored name, and folders are included to keep their times.
   */
  pick({ rawPath, rawLink, type }: TarEntry): boolean | EntryNames {
    const { volume } = this.work;
    const path = normalizeEntryPath(rawPath);
    const id = fileId(volume, path, type === 'directory');
    const contentTarget = this.contentTargets.get(id);
    if (contentTarget !== undefined) return { path: this.pathOf(contentTarget) };
    const change = this.changes.get(id);
    if (change === undefined || change.contentOf !== undefined) return false;
    if (type === 'directory') return isActiveChange(change) || change.action === 'leave';
    if (!isActiveChange(change)) return false;
    const first =
      type === 'hardlink'
        ? this.contentTargets.get(fileId(volume, normalizeEntryPath(rawLink), false))
        : undefined;
    return first === undefined ? true : { link: this.pathOf(first) };
  }

  /** Returns the path as the engine writes it in a tar. */
  private pathOf(id: ShownPath): RawName {
    return concatRaw('./', shownToRaw(id.slice(this.work.volume.length + 1)));
  }

  /** Plans again. Any change that is still needed means that its restore failed. */
  async readBack(failure: Error | undefined, isVerified: boolean): Promise<void> {
    const { volume, changes, choices, files, deleteFiles } = this.work;
    const active = changes.filter(isActiveChange);
    try {
      if (failure && !isVerified) throw failure;
      await this.deleteLacking(active.filter(isDeletion));
      const live = await files.readCurrent(
        this.saved,
        new FileSelection(volume, choices.only).rawPaths,
      );
      const written = new Set(active.map(({ id }) => id));
      const isOfWritten = (log: RawName) => written.has(fileId(volume, mainFileOf(log), false));
      await deleteFiles?.(newerLogs(this.saved, live).filter(isOfWritten));
      const remaining = new Map(
        decideFiles(volume, this.saved, live, choices).map((change) => [change.id, change]),
      );
      // These matched the backup when the plan was made, but their program could write until it had stopped.
      const left = stopsUsers(active, choices)
        ? changes.filter(({ action }) => action === 'leave')
        : [];
      const changed = left.find(
        ({ id, code }) => !id.endsWith('/') && !code && remaining.get(id)?.action !== 'leave',
      );
      if (changed) throw new Error(`${changed.id} has changed since the plan was made.`);
      for (const { id, reason } of active) {
        const {
          action = 'leave',
          differences = [],
          reason: remainingReason,
        } = remaining.get(id) ?? {};
        // A folder's time changes whenever a program works in it.
        const isSame = id.endsWith('/') && differences.join() === 'time';
        if (action === 'leave' || (action === 'update' && isSame)) {
          this.onResult({ id, result: 'done', ...defined({ message: reason }) });
          continue;
        }
        const found =
          differences.length === 0
            ? (remainingReason ?? 'it does not exist')
            : differences.join(', ');
        this.failed(
          id,
          failure ?? new Error(`After the restore, it differs from the backup: ${found}.`),
        );
      }
    } catch (error) {
      for (const { id } of active) this.failed(id, failure ?? error);
    }
  }

  private async deleteLacking(deletions: readonly EngineFileChange[]): Promise<void> {
    const { volume, files, deleteFiles } = this.work;
    const paths = deletions.map(({ id }) => shownToRaw(id.slice(volume.length + 1)));
    const isGone = (folder: RawName) =>
      paths.includes(folder) || (this.saved.files.get(folder)?.type ?? 'directory') !== 'directory';
    const existing: RawName[] = [];
    for (const path of paths) {
      // To delete a path in such a folder, the engine would create it again, or follow the link that has replaced it.
      if (!parentFolders(path).some(isGone) && (await files.exists(path))) existing.push(path);
    }
    await deleteFiles?.(existing);
  }

  private failed(id: string, error: unknown): void {
    this.onResult({ id, ...failedWrite(error) });
  }
}
