import { PassThrough } from 'node:stream';
import { defined } from '../../../core/defined';
import { pathBytes } from '../../../core/contents/pathName';
import { toErrorInfo } from '../../../core/errors';
import type { RestoreChoices, ChangeResult } from '../../../core/model';
import type { PlannedChange } from '../../../core/plan';
import { isActive } from '../../../core/restoreChoices';
import { MOUNT } from '../../shared/docker/cluster/helperContainers';
import { EntryPicker } from '../../shared/tar/entryPicker';
import { EntryStates, plainPath } from '../../shared/tar/entryStates';
import type { EntryNames } from '../../shared/tar/renamedEntry';
import type { TarEntry } from '../../shared/tar/tarHeaders';
import type { ContentSummary } from '../archive/layout';
import type { ContentSink } from '../archive/walkArchive';
import { decideFiles } from './decideFiles';
import type { VolumeFiles } from './liveFiles';
import { CODES, type SourceContent } from './model';
import { fileId, FileSelection, type SavedFiles } from './savedFiles';
import { refuseOther } from './source';
import { TopFolderRenamer } from './topFolder';

interface FilesWork {
  /** Its id. */
  volume: string;
  /** Those of this volume that were chosen. */
  changes: readonly PlannedChange[];
  choices: RestoreChoices;
  checked: SourceContent | undefined;
  files: VolumeFiles;
}

/** Seconds that an engine may take to put away what it was given last, once the stream has ended. */
const SETTLE_SECONDS = 600;

/**
 * Takes the content of a volume, and sends those of its entries to the engine that are to be restored, with the headers that
 * they have. Then it reads them back: a file that differs has failed.
 */
export class FilesFill implements ContentSink {
  private readonly body = new PassThrough({ highWaterMark: 1 << 18 });
  private readonly picker: EntryPicker;
  private readonly renamer: TopFolderRenamer;
  private readonly states: EntryStates;
  private readonly saved: SavedFiles = { files: new Map(), origins: new Map() };
  private readonly changes: ReadonlyMap<string, PlannedChange>;
  /** By the id of a file that is not restored: the other name that gets its content. */
  private readonly heirs: ReadonlyMap<string, string>;
  /** Ids of existing files that get other names. */
  private readonly linked: ReadonlySet<string>;
  private readonly sending: Promise<void>;
  private failure: unknown;
  /** Called when there is room in the body, or nobody takes it any more. */
  private goOn = (): void => undefined;

  /** @param told gets the result of each change that has something to do */
  constructor(
    private readonly work: FilesWork,
    private readonly told: (result: ChangeResult) => void,
  ) {
    const { volume, changes, files } = work;
    const what = `The content of ${volume}`;
    this.changes = new Map(changes.map((change) => [change.id, change]));
    this.heirs = new Map(
      changes.flatMap(({ id, contentOf }) => (contentOf === undefined ? [] : [[contentOf, id]])),
    );
    this.linked = new Set(changes.flatMap(({ linkTo }) => linkTo ?? []));
    this.picker = new EntryPicker((entry) => this.choose(entry), what);
    this.renamer = new TopFolderRenamer(MOUNT, what);
    this.states = new EntryStates(
      (path, state) => {
        const isOwn = this.changes.has(fileId(volume, path, state.type === 'directory'));
        (isOwn ? this.saved.files : this.saved.origins).set(path, state);
      },
      {
        what,
        isWanted: (path, { type }) => {
          const id = fileId(volume, path, type === 'directory');
          return this.changes.has(id) || this.heirs.has(id) || this.linked.has(id);
        },
      },
    );
    for (const event of ['drain', 'close']) this.body.on(event, () => this.goOn());
    // Told by the one who sends it.
    this.body.on('error', () => undefined);
    const replacesKinds = changes.some((one) => isActive(one) && one.code === CODES.otherKind);
    this.sending = files.write(this.body, { replacesKinds, timeout: SETTLE_SECONDS });
    this.sending.catch((error: unknown) => this.fail(error));
  }

  async write(chunk: Buffer): Promise<void> {
    this.states.push(chunk);
    const picked = this.picker.push(chunk);
    if (picked.length > 0) await this.send(picked);
  }

  async end(summary: ContentSummary): Promise<void> {
    const { volume, checked } = this.work;
    try {
      refuseOther(volume, summary, checked);
    } catch (error) {
      this.fail(error);
      await this.abort(error as Error);
      return;
    }
    await this.send(this.picker.end());
    this.body.end();
    await this.sending.catch((error: unknown) => this.fail(error));
    await this.readBack();
  }

  async abort(error: Error): Promise<void> {
    this.fail(error);
    await this.sending.catch(() => undefined);
    for (const { id } of this.work.changes.filter(isActive)) this.failed(id, error);
  }

  /** Links lead to the first name that is restored, and folders keep their times when something in them is replaced. */
  private choose({ rawPath, rawLink, type }: TarEntry): boolean | EntryNames {
    const { volume } = this.work;
    const path = plainPath(rawPath);
    const id = fileId(volume, path, type === 'directory');
    const heir = this.heirs.get(id);
    if (heir !== undefined) return { path: this.pathOf(heir) };
    const change = this.changes.get(id);
    if (change === undefined || change.contentOf !== undefined) return false;
    if (type === 'directory') return isActive(change) || change.action === 'leave';
    if (!isActive(change)) return false;
    const first =
      type === 'hardlink' ? this.heirs.get(fileId(volume, plainPath(rawLink), false)) : undefined;
    return first === undefined ? true : { link: this.pathOf(first) };
  }

  /** As the engine names it in a tar; one character a byte. */
  private pathOf(id: string): string {
    return `./${pathBytes(id.slice(this.work.volume.length + 1)).toString('latin1')}`;
  }

  private async send(bytes: Buffer): Promise<void> {
    if (this.failure !== undefined || this.body.destroyed) return;
    const moved = Buffer.concat(this.renamer.push(bytes));
    if (!this.body.write(moved)) await new Promise<void>((resolve) => (this.goOn = resolve));
  }

  private fail(error: unknown): void {
    this.failure ??= error;
    this.body.destroy();
  }

  /** Plans once more: where a change is still to be made, the restore has failed. */
  private async readBack(): Promise<void> {
    const { volume, changes, choices, files } = this.work;
    const active = changes.filter(isActive);
    try {
      const { paths } = new FileSelection(volume, choices.only);
      const live = await files.look(this.saved, paths.keys());
      const left = new Map(
        decideFiles(volume, this.saved, live, choices).map((change) => [change.id, change]),
      );
      for (const { id, reason } of active) {
        const { action = 'leave', differences = [], reason: why } = left.get(id) ?? {};
        // Whoever works in a folder changes its time.
        const isSame = id.endsWith('/') && differences.join() === 'time';
        if (action === 'leave' || (action === 'update' && isSame)) {
          this.told({ id, result: 'done', ...defined({ message: reason }) });
          continue;
        }
        const found =
          differences.length === 0 ? (why ?? 'it does not exist') : differences.join(', ');
        this.failed(
          id,
          this.failure ?? new Error(`After the restore, it differs from the backup: ${found}.`),
        );
      }
    } catch (error) {
      for (const { id } of active) this.failed(id, this.failure ?? error);
    }
  }

  private failed(id: string, error: unknown): void {
    const message = error instanceof Error ? error.message : toErrorInfo(error).message;
    this.told({ id, result: 'failed', message });
  }
}
