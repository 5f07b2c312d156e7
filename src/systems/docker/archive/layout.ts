import * as z from 'zod';
import { incrementalDataSchema } from '../../../core/model/incrementalData';
import { maskSharePasswords } from '../../../core/util/redact';
import {
  dumpContentsSchema,
  isLogOf,
  storedDatabaseSchema,
  type StoredDatabase,
  countedTablesSchema,
} from '../../../databases/record';
import { hasUnloggedRows } from '../../../databases/unloggedRows';
import { PIECE_BYTES } from '../../../archives/tar/gzipPiece';
import { ARCHIVE_VERSIONS, isIncremental, layoutOf } from './versions';

/*
 * A `.swarm.tar` is a plain POSIX tar with these members, in this order:
 *
 *   manifest.json                       what the backup contains, and what it leaves out
 *   definitions/swarm.json              the engine's own JSON, one file per object
 *   definitions/nodes/<node>.json       likewise networks/, secrets/, configs/, services/
 *   definitions/volumes/<node>/<volume>.json
 *   definitions/containers/<node>/<container>.json   standalone containers; likewise other objects of one engine
 *   secrets/<name>                      values of secrets, if requested
 *   stacks/<stack>.compose.yaml         if the stack can be converted without loss
 *   volumes/<node>/<volume>/tar.000001.gz   the volume's tar as the engine sent it, in pieces, because a tar
 *                                       needs each size in advance and the engine does not report it
 *   folders/<node>/<path>/tar.000001.gz     a mounted folder, likewise
 *   dumps/<service>/<name>/data.000001.gz   the output of a dump command, in pieces
 *   images/<name>/tar.000001.gz         an image for `docker load`, in pieces
 *   raft/tar.000001.gz                  the `swarm` folder of a manager's data root, in pieces
 *   summary.json                        counts made while writing, and the SHA-256 of each volume
 *   SHA256SUMS                          of all earlier members except pieces, for `sha256sum -c`
 *
 * To extract by hand:
 *   tar -xOf FILE --wildcards 'volumes/node1/data/tar.*' | gzip -dc | tar -x -C /where/to
 *   tar -xOf FILE --wildcards 'dumps/shop_db/all/data.*' | gzip -dc > all.sql
 *
 * An incremental backup has no pieces of volumes, folders and dumps, and its summary names their snapshots. `layoutOf`
 * says where the images are.
 */

/** The manifest's `by` of an archive that was converted from the output of this command. */
export const SERVICE_LIST = 'docker service inspect';

export function isServiceList(manifest: Pick<SwarmManifest, 'by'> | undefined): boolean {
  return manifest?.by === SERVICE_LIST;
}

export const SWARM_EXTENSION = '.swarm.tar';
export const MANIFEST_MEMBER = 'manifest.json';
export const SUMMARY_MEMBER = 'summary.json';
export const SUMS_MEMBER = 'SHA256SUMS';
/** Version 1 can store a piece of zeros as a sparse member with this body: the map of one hole (GNU tar, format 1.0). */
export const HOLE_MAP = Buffer.concat([Buffer.from(`1\n${PIECE_BYTES}\n0\n`)], 512);
/** The bytes that `HOLE_MAP` stands for. */
export const HOLE = Buffer.alloc(PIECE_BYTES);
/** The maximum total size of the definitions, stacks and manifest, which are kept in memory. */
export const MAX_HEAD_BYTES = 256 << 20;

/** Kinds of definitions, in the order in which a restore creates them. */
export const DEFINITION_KINDS = [
  'swarm',
  'node',
  'network',
  'secret',
  'config',
  'volume',
  'folder',
  'service',
  'container',
] as const;
export type DefinitionKind = (typeof DEFINITION_KINDS)[number];

/**
 * The kinds that can belong to a single engine. Networks, configs and secrets without a node belong to the swarm.
 * Configs and secrets with a node are files that Compose projects mount.
 */
export const PER_NODE_KINDS: ReadonlySet<DefinitionKind> = new Set([
  ...(['network', 'secret', 'config', 'volume', 'folder', 'container'] as const),
]);

/** The label that Docker puts on every object of a stack. */
export const STACK_LABEL = 'com.docker.stack.namespace';
/** The label that Compose puts on every object of a project, which is like a stack without a swarm. */
export const PROJECT_LABEL = 'com.docker.compose.project';

/** The stack or Compose project that an object belongs to, by its labels. */
export function stackFromLabels(labels: unknown): string | undefined {
  const values = labels as Record<string, unknown> | null | undefined;
  return [values?.[STACK_LABEL], values?.[PROJECT_LABEL]].find(
    (name): name is string => typeof name === 'string' && name !== '',
  );
}

/**
 * The label that identifies a volume created by a restore among volumes of the same name. The engine's creation time
 * cannot do that: it changes whenever a file is added to or deleted from the volume's folder. On a secret, it has the
 * ID of the secret whose value it has. The label is not part of a definition.
 */
export const RESTORED_LABEL = 'cluster-backup.restored';

/** One object as an engine describes it. */
export interface Definition {
  /** `swarm`, `service/web_api`, `volume/node1/data`: stable between clusters, used in plans and on the command line. */
  id: string;
  kind: DefinitionKind;
  name: string;
  /** The host name of the node, for volumes, containers and networks of a single engine. */
  node?: string;
  stack?: string;
  /** The engine's complete JSON, without secret values and join tokens. Integers beyond 2^53 are bigints. */
  value: Record<string, unknown>;
}

export function definitionId(kind: DefinitionKind, name: string, node?: string): string {
  if (kind === 'swarm') return 'swarm';
  return node === undefined || !PER_NODE_KINDS.has(kind)
    ? `${kind}/${name}`
    : `${kind}/${node}/${name}`;
}

/** Finds the first definition with this kind and name, on any node. */
export function findDefinition(
  definitions: readonly Definition[],
  kind: DefinitionKind,
  name: string,
) {
  return definitions.find((one) => one.kind === kind && one.name === name);
}

const encodeSegment = (name: string): string =>
  encodeURIComponent(name).replace(/^\.+$/, (dots) => dots.replaceAll('.', '%2E'));

/** Returns the path of a definition in the archive. */
export function definitionMember(definition: Pick<Definition, 'kind' | 'name' | 'node'>): string {
  const { kind, name, node } = definition;
  if (kind === 'swarm') return 'definitions/swarm.json';
  const folder = node === undefined || !PER_NODE_KINDS.has(kind) ? '' : `${encodeSegment(node)}/`;
  return `definitions/${kind}s/${folder}${encodeSegment(name)}.json`;
}

/** Folder of a volume's pieces in the archive. */
export function volumeFolder(node: string, name: string): string {
  return `volumes/${encodeSegment(node)}/${encodeSegment(name)}`;
}

/** Folder of a mounted folder's pieces in the archive. @param name its path without the leading slash */
export function mountedFolderFolder(node: string, name: string): string {
  return `folders/${encodeSegment(node)}/${encodeSegment(name)}`;
}

export const RAFT_FOLDER = 'raft';

/** The ID of a dump: `dump/shop_db/all`. */
export function dumpId(service: string, name: string): string {
  return `dump/${service}/${name}`;
}

/** Folder of a dump's pieces in the archive. */
export function dumpFolder(service: string, name: string): string {
  return `${DUMPS_PREFIX}${encodeSegment(service)}/${encodeSegment(name)}`;
}

const DUMPS_PREFIX = 'dumps/';

export function imageId(name: string): string {
  return `image/${name}`;
}

/** Whether a repository has a content as one file, with the bytes that its pieces would have. */
export function isStreamed(folder: string): boolean {
  return isPlainContent(folder) || folder.startsWith(imageFolder(''));
}

/** Folder of an image's pieces in the archive. */
export function imageFolder(name: string): string {
  return `images/${encodeSegment(name)}`;
}

/** Whether a content is a plain file instead of a tar. */
export function isPlainContent(folder: string): boolean {
  return folder.startsWith(DUMPS_PREFIX);
}

/** Returns the path of a content's piece. Pieces are numbered from 1. */
export function chunkMember(folder: string, piece: number, isGzip = true): string {
  const kind = isPlainContent(folder) ? 'data' : 'tar';
  return `${folder}/${kind}.${String(piece).padStart(6, '0')}${isGzip ? '.gz' : ''}`;
}

const SECRET_ID_PREFIX = 'secret/';

/** Returns the path of the member with a secret's value. @param id `secret/db_password` */
export function secretMember(id: string): string {
  return `secrets/${encodeSegment(id.slice(SECRET_ID_PREFIX.length))}`;
}

export function secretId(name: string): string {
  return SECRET_ID_PREFIX + name;
}

export function stackMember(stack: string): string {
  return `stacks/${encodeSegment(stack)}.compose.yaml`;
}

const text = z.string().max(4096);
/** Text that may quote an engine. Earlier versions stored the passwords of shares in it. */
const maskedText = text.overwrite(maskSharePasswords);
const isoTime = z.iso.datetime({ offset: true });
const count = z.number().int().nonnegative();

const leftOutSchema = z.object({
  kind: z.string(),
  name: text,
  node: text.optional(),
  /**
   * `notReached`: none of the configured engines has it. `notChosen`: the request or the configuration leaves it out.
   * `notKept`: it was requested but could not be read, so the backup is incomplete.
   */
  reason: z.enum(['notReached', 'notChosen', 'notKept']),
  message: maskedText,
  /** Why a mounted folder needs the user's decision: `outside` or `large`. */
  undecided: text.optional(),
});

/** Set for a share, whose `node` has only read it: the other nodes that have it under the same name. */
const sharedWith = z.array(text).optional();

const dumpSchema = z.object({
  /** `dump/<service>/<name>`. */
  id: text,
  service: text,
  name: text,
  folder: text,
  /** The command that loads the dump from standard input, in a task of the service. */
  load: text.optional(),
  /** Set for a database that the backup has found by itself. */
  database: storedDatabaseSchema.optional(),
});

/** The archive's `manifest.json`, written before any content. */
export const swarmManifestSchema = z.object({
  format: z.literal('cluster-backup/swarm'),
  version: z.literal(ARCHIVE_VERSIONS),
  /** Exported from an incremental backup: its tars have the engine's entries, but not its exact bytes. */
  rebuilt: z.boolean().optional(),
  created: isoTime,
  /** The version of this project that wrote the backup. */
  by: text,
  /** The cluster's name in the configuration. */
  cluster: text,
  engine: z.object({
    name: text,
    version: text,
    apiVersion: text,
    os: text.optional(),
    architecture: text.optional(),
    podman: z.boolean().optional(),
  }),
  /** The IDs of all nodes in the swarm, or else of their engines, by their names. */
  nodeIds: z.record(z.string(), text).optional(),
  /** Absent if the engine is not in a swarm. */
  swarm: z
    .object({
      id: text,
      created: text.optional(),
      nodes: count,
      managers: count,
      autolock: z.boolean(),
    })
    .optional(),
  mode: z.enum(['live', 'consistent', 'cold']),
  parts: z.array(z.enum(['definitions', 'secrets', 'volumes', 'dumps', 'images', 'raft'])),
  only: z.array(z.object({ kind: text, name: text })).optional(),
  /** The only paths that were read of the volumes and folders, as `ls` prints them. One that is not stored did not exist. */
  files: z.array(z.string()).optional(),
  countedTables: countedTablesSchema.optional(),
  /** How many definitions of each kind follow. */
  definitions: z.partialRecord(z.enum(DEFINITION_KINDS), count),
  /** IDs of the secrets whose values follow. */
  secrets: z.array(text).optional(),
  /** IDs of the volumes of slots that had no task, as after scaling down. */
  idleVolumes: z.array(text).optional(),
  /** Volumes whose content follows. */
  volumes: z.array(
    z.object({
      /** `volume/<node>/<name>`. */
      id: text,
      node: text,
      name: text,
      driver: text,
      folder: text,
      stack: text.optional(),
      sharedWith,
      /** The patterns for `leftOutTest`. A restore neither writes nor deletes these paths. */
      excluded: z.array(z.string()).optional(),
      /** Services that mount it. */
      services: z.array(text),
      /** Services that earlier releases scaled to zero while the volume was read. */
      stopped: z.array(text).optional(),
      /**
       * For an unnamed volume: the service whose task mounted it at `path`. `slot` identifies the task of a replicated
       * service.
       */
      mountedBy: z.object({ service: text, path: text, slot: count.optional() }).optional(),
    }),
  ),
  /** Mounted folders and files whose content follows. Absent if the backup did not look for any. */
  folders: z
    .array(
      z.object({
        /** `folder/<node>/<name>`. */
        id: text,
        node: text,
        /** The path without its leading slash. */
        name: text,
        folder: text,
        stack: text.optional(),
        sharedWith,
      }),
    )
    .optional(),
  /** The patterns of `folders.exclude`. */
  excludedPaths: z.array(text).optional(),
  /** The `folder` of contents, in their order. By default, volumes come first, then mounted folders, then dumps. */
  order: z.array(text).optional(),
  /** The output of dump commands. */
  dumps: z.array(dumpSchema).optional(),
  /** What completes the places of PostgreSQL and MariaDB. Each is stored like a dump, but can't be restored alone. */
  logs: z.array(dumpSchema.required({ database: true })).optional(),
  /** The servers of which no dump was made, for rehearsals. Their `folder` has no content. */
  servers: z.array(dumpSchema.required({ database: true })).optional(),
  /** Images that are in no registry. */
  images: z
    .array(
      z.object({
        /** The name that services or containers use. */
        name: text,
        /** The ID by which an image of containers was saved. Without it, the image was saved by its name. */
        id: text.optional(),
        folder: text,
        /** Nodes that have it. */
        nodes: z.array(text),
      }),
    )
    .optional(),
  /** Objects of the cluster that are not in the backup. */
  left: z.array(leftOutSchema),
  /** The IDs of the data that an unfinished restore had begun to write. */
  halfRestored: z.array(text).min(1).optional(),
  raft: z
    .object({
      folder: z.literal(RAFT_FOLDER),
      node: text,
      /** The manager's address. A restore needs the same address and engine version. */
      address: text.optional(),
      engineVersion: text.optional(),
      /** `hot`: read while the engine was running, which Docker does not promise to be readable. */
      taken: z.enum(['hot', 'cold']),
      /** If true, reading the state needs the unlock key, which is not in the backup. */
      autolock: z.boolean(),
    })
    .optional(),
  notes: z.array(maskedText),
  /** What some of the notes are about, by their index. Older backups lack it. */
  noteSubjects: z
    .array(z.object({ index: z.number(), kind: z.string(), object: z.string() }))
    .optional(),
});
export type SwarmManifest = z.infer<typeof swarmManifestSchema>;
export type StoredDump = NonNullable<SwarmManifest['dumps']>[number];
export type DatabaseDump = StoredDump & { database: StoredDatabase };

/** Lists the shares, each with its IDs on the nodes that have not read it. */
export function sharesOf({ volumes, folders = [] }: Pick<SwarmManifest, 'volumes' | 'folders'>) {
  const among = (kind: DefinitionKind, entries: typeof folders) =>
    entries.flatMap(({ id, node, name, sharedWith: others }) => {
      if (others === undefined) return [];
      const otherIds = others.map((other) => definitionId(kind, name, other));
      return { id, kind, node, name, sharedWith: others, otherIds };
    });
  return [...among('volume', volumes), ...among('folder', folders)];
}

/** Returns the patterns for what a volume's content lacks on purpose, if it has any. @param folder in the archive */
export function excludedIn(
  { volumes }: Pick<SwarmManifest, 'volumes'>,
  folder: string | undefined,
) {
  return volumes.find((volume) => volume.folder === folder)?.excluded;
}

export function databaseDumpsOf({ dumps = [] }: Pick<SwarmManifest, 'dumps'>): DatabaseDump[] {
  return dumps.filter((one): one is DatabaseDump => one.database !== undefined);
}

/** Lists each server that the backup has found, with or without a dump. */
export function serversOf(manifest: SwarmManifest): DatabaseDump[] {
  return [...databaseDumpsOf(manifest), ...(manifest.servers ?? [])];
}

/** The servers, for `tablesByServer` and `serverRules`. */
export function serversWithContents(manifest: SwarmManifest, summary: SwarmSummary | undefined) {
  return serversOf(manifest).map(({ id, database }) => ({
    id,
    database,
    contents: summary?.databases?.[id],
    isLoaded: summary?.loads?.includes(id) ?? !database.hasFiles,
    keepsUnlogged: manifest.logs?.some(
      (log) => isLogOf(log.id, id) && summary?.loads?.includes(log.id) && hasUnloggedRows(log),
    ),
  }));
}

/** Lists the dumps and the logs. */
export function streamsOf({
  dumps = [],
  logs = [],
}: Pick<SwarmManifest, 'dumps' | 'logs'>): StoredDump[] {
  return [...dumps, ...logs];
}

/** Folders of the contents, in the order in which they follow. */
export function contentFolders(manifest: SwarmManifest): string[] {
  const { volumes, folders: mounted = [], images = [], order = [], raft } = manifest;
  const ranks = new Map(order.map((folder, at) => [folder, at]));
  const rankOf = ({ folder }: { folder: string }) => ranks.get(folder) ?? order.length;
  const data = [...volumes, ...mounted, ...streamsOf(manifest)].sort(
    (a, b) => rankOf(a) - rankOf(b),
  );
  const layout = layoutOf(manifest);
  const folders = [
    ...(layout.images === 'first' ? images : []),
    ...(isIncremental(manifest) ? [] : data),
    ...(layout.images === 'last' ? images : []),
  ].map(({ folder }) => folder);
  return raft === undefined ? folders : [...folders, raft.folder];
}

/** The volumes, mounted folders and dumps of a backup, and the images that it shares. An incremental backup has them in repositories. */
export function dataOf(manifest: SwarmManifest): { id: string; folder: string }[] {
  const { volumes, folders = [] } = manifest;
  const images = layoutOf(manifest).images === 'inRepositories' ? imagesOf(manifest) : [];
  return [...images, ...volumes, ...folders, ...streamsOf(manifest)];
}

export function imagesOf({ images = [] }: SwarmManifest): { id: string; folder: string }[] {
  return images.map(({ name, folder }) => ({ id: imageId(name), folder }));
}

export const contentSummarySchema = z.object({
  folder: text,
  /** The checksum of the joined, uncompressed pieces: the tar as the engine sent it. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  /** The size of that tar. */
  bytes: count,
  pieces: count,
  files: count,
  directories: count,
  /** Symbolic and hard links. */
  links: count,
  /** Devices, pipes, sockets. */
  special: count,
  /** The total size of the files. */
  fileBytes: count,
});
export type ContentSummary = z.infer<typeof contentSummarySchema>;

/** The archive's `summary.json`, with the facts that are known only at the end. */
export const swarmSummarySchema = z.object({
  finished: isoTime,
  contents: z.array(contentSummarySchema),
  /**
   * Contents in the manifest that could not be read to their end. Each is still a valid tar, with the entries read so
   * far and the device `INCOMPLETE_MARK`. That device makes versions without this field refuse to restore it.
   */
  incomplete: z.array(z.object({ folder: text, message: maskedText })).optional(),
  /** Contents that were to be read in a pause, but may have been written to, and why. They are complete. */
  readLive: z.array(z.object({ folder: text, message: maskedText })).optional(),
  /** A volume, folder or dump of the manifest that is not among these contents is listed in `incomplete`. */
  incremental: incrementalDataSchema.optional(),
  /** The tables in each complete dump of a database, by the dump's ID. */
  databases: z.record(z.string(), dumpContentsSchema).optional(),
  /** The IDs of the dumps and logs that a restore loads into their places. */
  loads: z.array(text).optional(),
  /** The IDs of those that have failed, and that no restore of their places needs. */
  unneeded: z.array(text).optional(),
});
export type SwarmSummary = z.infer<typeof swarmSummarySchema>;

export type LeftOutObject = SwarmManifest['left'][number];

/** The objects that are not in a backup, and those among them that make it incomplete. */
export interface LeftOut {
  left: LeftOutObject[];
  /** IDs such as `volume/node1/data`, or `node/node2` for the unknown volumes of a node. */
  incomplete: string[];
}
