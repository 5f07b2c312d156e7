import * as z from 'zod';
import { maskSharePasswords } from '../../../core/redact';

/*
 * A `.swarm.tar` is a plain POSIX tar, its members in this order:
 *
 *   manifest.json                       what it is, what is in it and what is not
 *   definitions/swarm.json              the engine's own JSON, an object a file
 *   definitions/nodes/<node>.json       networks/, secrets/, configs/, services/ alike
 *   definitions/volumes/<node>/<volume>.json
 *   definitions/containers/<node>/<container>.json   those of no service; what else one engine has, alike
 *   secrets/<name>                      values of secrets, where they were asked for
 *   stacks/<stack>.compose.yaml         where the stack can be written so without loss
 *   volumes/<node>/<volume>/tar.000001  the volume's tar as the engine gave it, in pieces:
 *                                       a tar states sizes beforehand, and the engine does not know them
 *   dumps/<service>/<name>/data.000001  what a dump command wrote, in pieces
 *   images/<name>/tar.000001            an image as `docker load` takes it, in pieces
 *   raft/tar.000001                     the `swarm` folder of a manager's data root, alike
 *   summary.json                        what was counted while it was written, with the SHA-256 of each volume
 *   SHA256SUMS                          of every member before it but the pieces, as `sha256sum -c` reads it
 *
 * By hand: tar -xOf FILE --wildcards 'volumes/node1/data/tar.*' | tar -x -C /where/to
 *          tar -xOf FILE --wildcards 'dumps/shop_db/all/data.*' > all.sql
 */

/** File ending of a swarm backup. */
export const SWARM_ENDING = '.swarm.tar';
export const MANIFEST_MEMBER = 'manifest.json';
export const SUMMARY_MEMBER = 'summary.json';
export const SUMS_MEMBER = 'SHA256SUMS';
/** Bytes of a piece; the last one of a content is shorter. */
export const PIECE_BYTES = 1 << 20;
/**
 * Pieces of nothing but zeros that an archive has in full; further ones are members of GNU's sparse form. `tar` fills
 * them up again; the first versions of this project do not read them, so what is common stays as it was.
 */
export const FULL_EMPTY_PIECES = 64;
/** What such a member has in place of its bytes: the map of a file that is one hole (GNU tar, sparse format 1.0). */
export const HOLE_MAP = Buffer.concat([Buffer.from(`1\n${PIECE_BYTES}\n0\n`)], 512);
/** The bytes that it stands for. */
export const HOLE = Buffer.alloc(PIECE_BYTES);
/** Definitions, stacks and the manifest together: they are held in memory. */
export const MAX_HEAD_BYTES = 256 << 20;

/** Kinds of definitions, in the order in which a restore creates them. */
export const DEFINITION_KINDS = [
  'swarm',
  'node',
  'network',
  'secret',
  'config',
  'volume',
  'service',
  'container',
] as const;
export type DefinitionKind = (typeof DEFINITION_KINDS)[number];

/**
 * Kinds of which each engine has its own. Networks, configs and secrets are the swarm's when they name no node; configs
 * and secrets of a node are files that Compose projects mount.
 */
const OF_NODES: ReadonlySet<DefinitionKind> = new Set([
  ...(['network', 'secret', 'config', 'volume', 'container'] as const),
]);

/** The label that Docker gives to all that belongs to a stack. */
export const STACK_LABEL = 'com.docker.stack.namespace';
/** The label that Compose gives to all that belongs to a project: a stack on an engine in no swarm. */
export const PROJECT_LABEL = 'com.docker.compose.project';

/** The stack or Compose project that an object belongs to, by its labels. */
export function stackIn(labels: unknown): string | undefined {
  const values = labels as Record<string, unknown> | null | undefined;
  return [values?.[STACK_LABEL], values?.[PROJECT_LABEL]].find(
    (name): name is string => typeof name === 'string' && name !== '',
  );
}

/**
 * Label of a volume that a restore of ours made: tells it from every other one of its name. An engine's own time of
 * creation does not: it changes with every file that comes or goes in the volume's folder. No part of a definition.
 */
export const RESTORED_LABEL = 'cluster-backup.restored';

/** One object as an engine describes it. */
export interface Definition {
  /** `swarm`, `service/web_api`, `volume/node1/data`: stable between clusters, used in plans and on the command line. */
  id: string;
  kind: DefinitionKind;
  name: string;
  /** Host name of the node that has it: of volumes, containers and networks of one engine. */
  node?: string;
  stack?: string;
  /**
   * The engine's own JSON, whole; integers beyond 2^53 are bigints. A secret's has no payload, the swarm's no join
   * tokens.
   */
  value: Record<string, unknown>;
}

/** The id of a definition. */
export function definitionId(kind: DefinitionKind, name: string, node?: string): string {
  if (kind === 'swarm') return 'swarm';
  return node === undefined || !OF_NODES.has(kind) ? `${kind}/${name}` : `${kind}/${node}/${name}`;
}

/** The first definition of a kind with this name, on whichever node. */
export function findDefinition(
  definitions: readonly Definition[],
  kind: DefinitionKind,
  name: string,
) {
  return definitions.find((one) => one.kind === kind && one.name === name);
}

const safe = (name: string): string =>
  encodeURIComponent(name).replace(/^\.+$/, (dots) => dots.replaceAll('.', '%2E'));

/** Where a definition stands in the archive. */
export function definitionMember(definition: Pick<Definition, 'kind' | 'name' | 'node'>): string {
  const { kind, name, node } = definition;
  if (kind === 'swarm') return 'definitions/swarm.json';
  const folder = node === undefined || !OF_NODES.has(kind) ? '' : `${safe(node)}/`;
  return `definitions/${kind}s/${folder}${safe(name)}.json`;
}

/** Folder of a volume's pieces in the archive. */
export function volumeFolder(node: string, name: string): string {
  return `volumes/${safe(node)}/${safe(name)}`;
}

export const RAFT_FOLDER = 'raft';

/** The ID of a dump: `dump/shop_db/all`. */
export function dumpId(service: string, name: string): string {
  return `dump/${service}/${name}`;
}

/** Folder of a dump's pieces in the archive. */
export function dumpFolder(service: string, name: string): string {
  return `${DUMPS}${safe(service)}/${safe(name)}`;
}

const DUMPS = 'dumps/';

/** Folder of an image's pieces in the archive. */
export function imageFolder(name: string): string {
  return `images/${safe(name)}`;
}

/** Whether a content is a plain file, and no tar. */
export function isPlainContent(folder: string): boolean {
  return folder.startsWith(DUMPS);
}

/** Member of the n-th piece (from 1) of a content. */
export function pieceMember(folder: string, piece: number): string {
  const kind = isPlainContent(folder) ? 'data' : 'tar';
  return `${folder}/${kind}.${String(piece).padStart(6, '0')}`;
}

const SECRET = 'secret/';

/** Member with the value of a secret, as tasks have it. @param id `secret/db_password` */
export function secretMember(id: string): string {
  return `secrets/${safe(id.slice(SECRET.length))}`;
}

/** The ID of the secret in such a member. */
export function secretId(name: string): string {
  return SECRET + name;
}

export function stackMember(stack: string): string {
  return `stacks/${safe(stack)}.compose.yaml`;
}

const text = z.string().max(4096);
/** May repeat what an engine said; earlier versions stored the passwords of shares in it. */
const remark = text.overwrite(maskSharePasswords);
const isoTime = z.iso.datetime({ offset: true });
const count = z.number().int().nonnegative();

const left = z.object({
  kind: z.string(),
  name: text,
  node: text.optional(),
  /**
   * `notReached`: no given engine has it. `notChosen`: left out by the request or the configuration. `notKept`: it was
   * asked for and could not be read, so the backup is incomplete.
   */
  reason: z.enum(['notReached', 'notChosen', 'notKept']),
  message: remark,
});

/** `manifest.json` of the archive: known before the first byte of content. */
export const swarmManifestSchema = z.object({
  format: z.literal('cluster-backup/swarm'),
  version: z.literal(1),
  created: isoTime,
  /** Version of this project that wrote it. */
  by: text,
  /** Name in the configuration. */
  cluster: text,
  engine: z.object({
    name: text,
    version: text,
    apiVersion: text,
    os: text.optional(),
    architecture: text.optional(),
  }),
  /** Absent where the engine is in no swarm. */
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
  /** How many definitions of each kind follow. */
  definitions: z.partialRecord(z.enum(DEFINITION_KINDS), count),
  /** IDs of the secrets whose values follow. */
  secrets: z.array(text).optional(),
  /** Volumes whose content follows, in that order. */
  volumes: z.array(
    z.object({
      /** `volume/<node>/<name>`. */
      id: text,
      node: text,
      name: text,
      driver: text,
      folder: text,
      stack: text.optional(),
      /** Services that mount it. */
      services: z.array(text),
      /** Services that were scaled to zero while it was read, by earlier releases. */
      stopped: z.array(text).optional(),
      /**
       * Of an unnamed volume: the service whose task had it at `path`. `slot` tells the tasks of a replicated service
       * apart.
       */
      mountedBy: z.object({ service: text, path: text, slot: count.optional() }).optional(),
    }),
  ),
  /** What dump commands wrote; the contents follow those of the volumes. */
  dumps: z
    .array(
      z.object({
        /** `dump/<service>/<name>`. */
        id: text,
        service: text,
        name: text,
        folder: text,
        /** Reads the dump from its standard input, in a task of the service. */
        load: text.optional(),
      }),
    )
    .optional(),
  /** Images that are in no registry; the contents follow the dumps. */
  images: z
    .array(
      z.object({
        /** As services name it. */
        name: text,
        folder: text,
        /** Nodes that have it. */
        nodes: z.array(text),
      }),
    )
    .optional(),
  /** What belongs to the cluster and is not in here. */
  left: z.array(left),
  raft: z
    .object({
      folder: z.literal(RAFT_FOLDER),
      node: text,
      /** Of the manager: a restore needs the same address and the same engine version. */
      address: text.optional(),
      engineVersion: text.optional(),
      /** `hot`: read while the engine was running, which Docker does not promise to be readable. */
      taken: z.enum(['hot', 'cold']),
      /** When true, the unlock key is needed to read it; it is not in here. */
      autolock: z.boolean(),
    })
    .optional(),
  notes: z.array(remark),
});
export type SwarmManifest = z.infer<typeof swarmManifestSchema>;

/** Folders of the contents, in the order in which they follow. */
export function contentFolders(manifest: SwarmManifest): string[] {
  const { volumes, dumps = [], images = [], raft } = manifest;
  const folders = [...volumes, ...dumps, ...images].map(({ folder }) => folder);
  return raft === undefined ? folders : [...folders, raft.folder];
}

const contentSummarySchema = z.object({
  folder: text,
  /** Of the pieces joined: the tar as the engine gave it. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  /** Of that tar. */
  bytes: count,
  pieces: count,
  files: count,
  directories: count,
  /** Symbolic and hard links. */
  links: count,
  /** Devices, pipes, sockets. */
  special: count,
  /** Of the files' content. */
  fileBytes: count,
});
export type ContentSummary = z.infer<typeof contentSummarySchema>;

/** `summary.json` of the archive: what could only be known at the end. */
export const swarmSummarySchema = z.object({
  finished: isoTime,
  contents: z.array(contentSummarySchema),
  /**
   * Contents that could not be read to their end, though the manifest names them. Each is a sound tar all the same, with
   * what had come before and the device `INCOMPLETE_MARK`, for which versions that do not know this field refuse to
   * restore it.
   */
  incomplete: z.array(z.object({ folder: text, message: remark })).optional(),
  /**
   * Of a consistent backup: contents that were read while something may have written to them, and why. They are complete.
   */
  readLive: z.array(z.object({ folder: text, message: remark })).optional(),
});
export type SwarmSummary = z.infer<typeof swarmSummarySchema>;

export type Left = SwarmManifest['left'][number];

/** What of a cluster is not in its backup, and which of it is lacking: it was asked for, and could have been read. */
export interface LeftOut {
  left: Left[];
  /** Ids: `volume/node1/data`, `node/node2` for volumes there that nobody knows of. */
  incomplete: string[];
}
