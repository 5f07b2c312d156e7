import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { writeFileAtomic } from '../../host/fs/retryingFs';
import { readSmallFile } from '../../host/fs/smallFile';
import { locationsOf } from '../../core/copies/copyAddress';
import { messageOf } from '../../core/errors';
import type { Log } from '../../core/ports';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { UserFolders } from '../../host/environment/userFolders';
import { MAX_MESSAGE_BYTES, decodeMessage, encodeMessage } from '../../servers/messageText';
import {
  readLastContact,
  recordContact,
  type Server,
  serverStateFolder,
} from '../../servers/serverList';
import { type MachineUpdate, listingKeyOf, toSentBackup } from '../../runtime/watch/updates';

/** Of each cluster. More would slow down the start of a window with many servers. */
const REMEMBERED_BACKUPS = 30;
/** Changes come in bursts. */
const SAVE_DELAY_MS = 500;

/** What a server last reported, kept on this machine for the time when it does not respond. */
export class ServerMemory {
  readonly #file: string;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly folders: UserFolders,
    private readonly server: Server,
    private readonly log: Log,
  ) {
    this.#file = join(serverStateFolder(folders, server), 'clusters.json-seq');
  }

  /** Returns the updates that rebuild a mirror. They are not checked yet. `missing`: since when, by cluster name. */
  async read(): Promise<{
    since: number | undefined;
    missing: Map<unknown, unknown>;
    updates: unknown[];
  }> {
    const [contact, updates] = await Promise.all([
      readLastContact(this.folders, this.server),
      readSmallFile(this.#file, MAX_MESSAGE_BYTES)
        .then((bytes) => decodeMessage(bytes.toString()))
        .catch(() => []),
    ]);
    const [since, ...rest] = Array.isArray(updates) ? (updates as unknown[]) : [];
    // The command line records its contacts too, but not what the backups were then.
    return {
      since: typeof since === 'number' ? since : contact && Date.parse(contact.at),
      missing: rest.find((one) => one instanceof Map) ?? new Map(),
      updates: rest.filter((one) => !(one instanceof Map)),
    };
  }

  /**
   * @param entries those with a `silence` are missing on the server
   * @param isComplete no mistake in the configuration may hide a cluster
   */
  saveSoon(entries: readonly ClusterEntry[], isComplete: boolean): void {
    clearTimeout(this.#timer);
    const missing = new Map(
      entries.flatMap(({ config, silence }) =>
        silence ? [[config.name, silence.since] as const] : [],
      ),
    );
    this.#timer = setTimeout(() => {
      this.#save(entries, missing, isComplete).catch((error: unknown) =>
        this.log.warn(
          `The clusters of ${this.server.name} could not be stored: ${messageOf(error)}`,
        ),
      );
    }, SAVE_DELAY_MS);
  }

  dispose(): void {
    clearTimeout(this.#timer);
  }

  async #save(
    entries: readonly ClusterEntry[],
    missing: Map<string, unknown>,
    isComplete: boolean,
  ): Promise<void> {
    const clusters = entries.map(({ config }) => config);
    const updates: MachineUpdate[] = [
      { type: 'configuration', clusters, problems: [], usesLastValid: false },
      ...entries.map(({ config, backups }) => ({
        type: 'backups' as const,
        cluster: listingKeyOf(config),
        changed: backups.slice(0, REMEMBERED_BACKUPS).map(toSentBackup),
        facts: { vanished: [], unknown: [], awaitsCopies: false },
      })),
    ];
    await mkdir(dirname(this.#file), { recursive: true, mode: 0o700 });
    await writeFileAtomic(this.#file, encodeMessage([Date.now(), missing, ...updates]), {
      mode: 0o600,
    });
    const located = clusters.map((config) => ({
      name: config.name,
      system: config.system,
      locations: [...locationsOf(config)],
    }));
    await recordContact(this.folders, this.server, isComplete ? located : undefined);
  }
}
