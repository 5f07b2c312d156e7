import { createHash } from 'node:crypto';
import * as z from 'zod';
import { coreErrors } from '../../../core/errors';
import type { SnapshotReport } from '../../../core/ports';
import { VERSION } from '../../../core/version';
import { assertKnownVersion, snapshotErrors } from '../../../archives/snapshotErrors';
import { isAtLeast } from '../../../core/util/versions';
import {
  countMismatchError,
  missingMemberError,
  memberOrderError,
  definitionFromMember,
  type Member,
} from './members';
import { fromJson } from '../../shared/jsonValues';
import {
  DEFINITION_KINDS,
  dumpFolder,
  dumpId,
  imageFolder,
  MANIFEST_MEMBER,
  mountedFolderFolder,
  RAFT_FOLDER,
  secretMember,
  swarmManifestSchema,
  volumeFolder,
  type Definition,
  type SwarmManifest,
  streamsOf,
} from './layout';
import { NEWEST_VERSION } from './versions';

/** Everything in an archive that comes before the contents. */
export interface SwarmHead {
  manifest: SwarmManifest;
  definitions: Definition[];
  /** Values of secrets by the secret's ID. */
  secrets: ReadonlyMap<string, Buffer>;
  stacks: { name: string; yaml: string }[];
  /** The checksum of these members, in order. Archives with the same head have the same checksum. */
  sha256: string;
}

/** Receives each definition, with its text as stored in the archive. */
export type OnDefinition = (definition: Definition, text: Buffer) => void;

/** Reads the members before the contents, and validates their schema, order and path. */
export class HeadReader {
  manifest: SwarmManifest | undefined;
  /** The number and total size of the definitions, by kind. */
  readonly counts = new Map<string, { count: number; bytes: number }>();
  /** Values of secrets by the secret's ID. */
  readonly secrets = new Map<string, Buffer>();
  /** In hex. Set when the head ends. */
  sha256: string | undefined;
  private readonly hash = createHash('sha256');
  private stage = 0;

  constructor(
    private readonly onDefinition?: OnDefinition,
    private readonly onStack?: (name: string, yaml: string) => void,
  ) {}

  /** Checks that the member may come next. Throws `snapshot.badOrder`, `snapshot.missingMember`. */
  enter(member: Member, name: string): void {
    const stage = ['manifest', 'definition', 'secret', 'stack'].indexOf(member.kind);
    if (this.manifest === undefined && stage > 0) throw missingMemberError(MANIFEST_MEMBER);
    if (this.sha256 !== undefined || stage < this.stage) throw memberOrderError(name);
    this.stage = stage;
  }

  /** Reads a complete member. Throws `snapshot.badManifest`, `snapshot.badDefinition`. */
  readMember(member: Member, name: string, bytes: Buffer): void {
    this.hash.update(bytes);
    if (member.kind === 'manifest') this.manifest = parseManifest(bytes);
    else if (member.kind === 'definition') this.definition(member, name, bytes);
    else if (member.kind === 'secret') this.secrets.set(member.id, Buffer.from(bytes));
    else if (member.kind === 'stack') this.onStack?.(member.name, bytes.toString('utf8'));
  }

  /** Ends the head. Throws `snapshot.missingMember`, `snapshot.countMismatch`. */
  end(): void {
    if (this.sha256 !== undefined) return;
    if (this.manifest === undefined) throw missingMemberError(MANIFEST_MEMBER);
    this.sha256 = this.hash.digest('hex');
    const missingSecret = this.manifest.secrets?.find((id) => !this.secrets.has(id));
    if (missingSecret !== undefined) throw missingMemberError(secretMember(missingSecret));
    if (this.secrets.size !== (this.manifest.secrets?.length ?? 0)) {
      throw countMismatchError(
        'The archive holds values of secrets that its manifest does not name',
      );
    }
    for (const kind of DEFINITION_KINDS) {
      const stated = this.manifest.definitions[kind] ?? 0;
      const found = this.counts.get(kind)?.count ?? 0;
      if (stated !== found) {
        throw countMismatchError(
          `The manifest states ${stated} definitions of the kind ${kind}, the archive holds ${found}`,
        );
      }
    }
  }

  private definition(member: Member & { kind: 'definition' }, name: string, bytes: Buffer): void {
    let definition: Definition | undefined;
    try {
      definition = definitionFromMember(member, fromJson(bytes.toString('utf8')));
    } catch (cause) {
      throw snapshotErrors.badDefinition({ message: `${name} is not valid JSON.`, cause });
    }
    if (definition === undefined) {
      throw snapshotErrors.badDefinition({
        message: `${name} does not describe the object that its path names.`,
      });
    }
    const counted = this.counts.get(member.of) ?? { count: 0, bytes: 0 };
    counted.count++;
    counted.bytes += bytes.length;
    this.counts.set(member.of, counted);
    this.onDefinition?.(definition, bytes);
  }
}

/**
 * Call this at something unknown in an archive. A newer version may have added it without raising the format's version.
 *
 * @throws `snapshot.unknownFormat` if the manifest says that a newer version wrote the archive
 */
export function assertNotNewer(manifest: unknown): void {
  const by = z.object({ by: z.string().regex(/^\d+\.\d+\.\d+[\w.+-]{0,40}$/) }).safeParse(manifest)
    .data?.by;
  if (by === undefined || isAtLeast(VERSION, by)) return;
  throw snapshotErrors.unknownFormat({
    message: `Cluster Backup ${by} made this backup. It has parts that version ${VERSION} does not know.`,
  });
}

function parseManifest(bytes: Buffer): SwarmManifest {
  let value: unknown;
  try {
    value = JSON.parse(bytes.toString('utf8'));
  } catch (cause) {
    throw snapshotErrors.badManifest({ message: 'manifest.json is not valid JSON.', cause });
  }
  assertKnownVersion(value, swarmManifestSchema.shape.format.value, NEWEST_VERSION);
  const parsed = swarmManifestSchema.safeParse(value);
  if (!parsed.success) {
    assertNotNewer(value);
    const where = parsed.error.issues[0]?.path.join('.') ?? '';
    throw snapshotErrors.badManifest({
      message: `manifest.json is not that of a Docker backup${where === '' ? '' : `: "${where}" is wrong`}.`,
      cause: parsed.error,
    });
  }
  const manifest = parsed.data;
  const folders = new Set<string>([RAFT_FOLDER]);
  const claim = (subject: string, folder: string, isExpectedFolder: boolean): void => {
    if (!isExpectedFolder || folders.has(folder)) {
      throw snapshotErrors.badManifest({
        message: `manifest.json states a wrong path for ${subject}: ${JSON.stringify(folder)}.`,
      });
    }
    folders.add(folder);
  };
  for (const { id, node, name, folder } of manifest.volumes) {
    const isExpectedFolder = folder === volumeFolder(node, name) && id === `volume/${node}/${name}`;
    claim('a volume', folder, isExpectedFolder);
  }
  for (const { id, node, name, folder } of manifest.folders ?? []) {
    const isExpectedFolder =
      folder === mountedFolderFolder(node, name) && id === `folder/${node}/${name}`;
    claim('a folder', folder, isExpectedFolder);
  }
  for (const { id, service, name, folder } of streamsOf(manifest)) {
    claim('a dump', folder, folder === dumpFolder(service, name) && id === dumpId(service, name));
  }
  for (const { name, folder } of manifest.images ?? []) {
    claim('an image', folder, folder === imageFolder(name));
  }
  return manifest;
}

/** @throws `core.planChanged` unless it is the head that the verification has read */
export function assertHeadUnchanged({ sha256 }: SwarmHead, facts: SnapshotReport['facts']): void {
  if (sha256 === facts['headSha256']) return;
  throw coreErrors.planChanged({ message: 'The backup has changed since it was verified.' });
}
