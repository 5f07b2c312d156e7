import * as z from 'zod';
import { DATA_ROOT, type SaveRequest } from '../../core/ports';
import { parseJson } from '../../core/util/parseJson';
import { reasonOf } from '../output';
import { FLUSHING } from '../helper/helperScripts';

const count = z.number().int().nonnegative().default(0);

const summarySchema = z.object({
  message_type: z.literal('summary'),
  snapshot_id: z.string().regex(/^[0-9a-f]{64}$/),
  backup_start: z.iso.datetime({ offset: true }),
  data_added_packed: count,
  total_files_processed: count,
  total_bytes_processed: count,
  dirs_new: count,
  dirs_changed: count,
  dirs_unmodified: count,
});
export type BackupSummary = z.infer<typeof summarySchema>;

const statusSchema = z.object({
  message_type: z.literal('status'),
  files_done: count,
  bytes_done: count,
  total_bytes: count,
});

/** From restic's doc/075_scripting.rst. */
const messageSchema = z.discriminatedUnion('message_type', [
  summarySchema,
  statusSchema,
  z.object({ message_type: z.literal('verbose_status'), item: z.string() }),
  z.object({
    message_type: z.literal('error'),
    error: z.object({ message: z.string() }),
    during: z.string(),
    item: z.string(),
  }),
]);

/** A file that is deleted or replaced while it is read is not missing from the backup. */
const VANISHED = /no such file or directory$|changed type, refusing to archive$/;

const MAX_UNREAD = 20;

interface Listener {
  status?(status: z.infer<typeof statusSchema>): void;
  /** Needs `--verbose=2`. The upload may go on. */
  allRead?(): void;
  /** Gets the lines that are no known message. */
  text?(line: string): void;
}

/** Collects what `restic backup --json` reports. */
export class BackupOutput {
  summary: BackupSummary | undefined;
  /** The first error of each content, by its ID. */
  readonly problems = new Map<string, string>();
  /** As `SavedSnapshot.unread`. */
  readonly unread = new Map<string, Set<string>>();
  hasErrors = false;
  /** When the flush before restic began, in milliseconds by the node's clock. 0 if that is not known. */
  flushedAt = 0;
  /** What restic said last. */
  reason = '';

  constructor(
    private readonly contents: SaveRequest['contents'],
    private readonly listener: Listener = {},
  ) {}

  readonly read = (line: string): void => {
    // One such line comes for each file, while programs are paused or stopped.
    if (line.startsWith('{"message_type":"verbose_status"') && !line.includes(`"${DATA_ROOT}/"`))
      return;
    const data = parseJson(line, messageSchema);
    if (line.startsWith(FLUSHING))
      this.flushedAt ||= Number(line.slice(FLUSHING.length)) * 1000 || 0;
    else if (data === undefined) {
      this.reason = reasonOf(line);
      this.listener.text?.(line);
    } else if (data.message_type === 'summary') this.summary = data;
    else if (data.message_type === 'status') this.listener.status?.(data);
    else if (data.message_type === 'verbose_status') {
      if (data.item === `${DATA_ROOT}/`) this.listener.allRead?.();
    } else if (data.during !== 'scan') this.addError(data.item, data.error.message);
  };

  /** An error outside of all contents counts for each. */
  addError(item: string, message: string): void {
    this.hasErrors = true;
    if (VANISHED.test(message)) return;
    const owners = this.contents.filter(({ path }) => `${item}/`.startsWith(`${path}/`));
    for (const { id, path } of owners.length > 0 ? owners : this.contents) {
      const reason = reasonOf(message.replaceAll(`${path}/`, ''));
      const names = this.unread.get(id) ?? new Set();
      const isNamed = owners.length > 0 && names.size < MAX_UNREAD && !item.includes('\uFFFD');
      this.unread.set(id, names.add(isNamed ? item.slice(path.length + 1) : ''));
      if (!this.problems.has(id))
        this.problems.set(id, `restic could not read all of it: ${reason}.`);
    }
  }
}
