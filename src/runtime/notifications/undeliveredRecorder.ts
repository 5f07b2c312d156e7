import { hostname, userInfo } from 'node:os';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import type { ClusterConfig } from '../../core/config/parse';
import { messageOf } from '../../core/errors';
import type { Log } from '../../core/ports';
import type { Undelivered } from '../../core/ports/folderRecords';
import type { ListingGuard } from '../storage/listingGuard';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import type { Delivery } from './delivery';
import { hashOf } from './recipients';

export interface RecorderOptions {
  /** This user's state folder. */
  state: string;
  log: Log;
  /** Shared with the agent's work, so that only one call hangs on a backup folder that does not respond. */
  listings?: ListingGuard;
  /** Never removes the stale entries of other senders, because this process does not take over their schedules. */
  keepsOthers?: boolean;
}

const RENEW_MS = 10 * 60_000;
/** After this time without a renewal, a sender may be gone, as with a replaced machine or container. */
const STALE_MS = 60 * 60_000;

/** Records undelivered notifications in the backup folder, where the verdict of each user and machine finds them. */
export class UndeliveredRecorder {
  private readonly recorded = new Map<string, { text: string; at: number }>();
  /** One write at a time for each backup folder, so that an unresponsive share blocks only one thread. */
  private readonly queues = new Map<string, Promise<void>>();

  constructor(private readonly options: RecorderOptions) {}

  /**
   * Never throws. After a failure, the next call tries again.
   *
   * @param outbox the folder of the waiting messages
   */
  record(cluster: ClusterConfig, outbox: string, deliveries: readonly Delivery[]): Promise<void> {
    const { backupFolder, name } = cluster;
    const sender = hashOf([hostname(), outbox]);
    const own = summaryOf(deliveries);
    const text = JSON.stringify([backupFolder, own]);
    const last = this.recorded.get(sender);
    if (last?.text === text && performance.now() - last.at < RENEW_MS) return Promise.resolve();
    this.recorded.set(sender, { text, at: performance.now() });
    const written = Promise.resolve(this.queues.get(backupFolder))
      .then(() => this.write(cluster, sender, own))
      .catch((error: unknown) => {
        this.recorded.delete(sender);
        this.options.log.debug(`${name}: ${messageOf(error)}`);
      });
    this.queues.set(backupFolder, written);
    return written;
  }

  private async write(
    { backupFolder, name }: ClusterConfig,
    sender: string,
    own: Summary | undefined,
  ): Promise<void> {
    const { state, log, listings, keepsOthers = false } = this.options;
    await listings?.probe(backupFolder);
    const folder = openBackupFolder(backupFolderOptions(backupFolder, log, { state }));
    // Throws if the folder is not mounted, where a missing record would say nothing.
    await folder.clusters();
    const now = new Date();
    const before = await folder.records.undelivered.read(name);
    const senders = before.filter(
      (one) =>
        one.sender !== sender && (keepsOthers || now.getTime() - Date.parse(one.at) < STALE_MS),
    );
    if (own)
      senders.push({ ...own, sender, user: userName(), host: hostname(), at: now.toISOString() });
    if (own || senders.length < before.length)
      await folder.records.undelivered.write(name, senders);
  }
}

type Summary = Pick<Undelivered, 'count' | 'fields' | 'since'>;

function summaryOf(deliveries: readonly Delivery[]): Summary | undefined {
  const failed = deliveries.filter(({ waiting }) => waiting.length > 0);
  const times = failed.flatMap(({ waiting }) => waiting.map(({ event }) => event.at));
  const [since] = times.sort();
  if (since === undefined) return undefined;
  return { count: times.length, fields: failed.map(recipientText), since };
}

/** The address of a webhook may be a secret, so it stays out of the backup folder. */
function recipientText({ recipient: { field, hook } }: Delivery): string {
  return 'mail' in hook ? `${field} (${hook.mail})` : field;
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // The user of a container may have no name.
    return String(process.getuid?.());
  }
}
