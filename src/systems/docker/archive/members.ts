import { defined } from '../../../core/util/defined';
import type { ClusterBackupError } from '../../../core/errors';
import { tryParse } from '../../../core/util/catchErrors';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { isObject, valueAt } from '../../shared/jsonValues';
import {
  DEFINITION_KINDS,
  definitionId,
  definitionMember,
  MANIFEST_MEMBER,
  chunkMember,
  secretId,
  secretMember,
  stackFromLabels,
  stackMember,
  SUMMARY_MEMBER,
  SUMS_MEMBER,
  type Definition,
  type DefinitionKind,
} from './layout';
import { unpackedSnapshotError } from '../../shared/raft/unpacked';

/** The meaning of an archive member, derived from its name. */
export type Member =
  | { kind: 'manifest' | 'summary' | 'sums' }
  | { kind: 'definition'; of: DefinitionKind; name: string; node?: string }
  | { kind: 'secret'; id: string }
  | { kind: 'stack'; name: string }
  | { kind: 'piece'; folder: string; piece: number; isGzip: boolean };

/** Parses a member's name. Returns undefined for a name that the writer never produces. */
export function parseMemberName(name: string): Member | undefined {
  if (name === MANIFEST_MEMBER) return { kind: 'manifest' };
  if (name === SUMMARY_MEMBER) return { kind: 'summary' };
  if (name === SUMS_MEMBER) return { kind: 'sums' };
  const [, folder, number, ending] = /^(.+)\/(?:tar|data)\.(\d{6,})(\.gz)?$/.exec(name) ?? [];
  if (folder !== undefined && !name.startsWith('definitions/')) {
    const piece = Number(number);
    const isGzip = ending !== undefined;
    if (chunkMember(folder, piece, isGzip) === name)
      return { kind: 'piece', folder, piece, isGzip };
  }
  const secret = parseSecretMember(name);
  if (secret !== undefined) return secretMember(secret.id) === name ? secret : undefined;
  const found = parseDefinitionMember(name) ?? parseStackMember(name);
  // Each object has exactly one name, so other spellings are rejected.
  if (found?.kind === 'definition') {
    return definitionMember({ ...found, kind: found.of }) === name ? found : undefined;
  }
  return found?.kind === 'stack' && stackMember(found.name) === name ? found : undefined;
}

function parseDefinitionMember(name: string): Member | undefined {
  if (name === 'definitions/swarm.json') return { kind: 'definition', of: 'swarm', name: 'swarm' };
  const match = /^definitions\/([a-z]+)s\/(?:([^/]+)\/)?([^/]+)\.json$/.exec(name);
  const of = DEFINITION_KINDS.find((kind) => kind === match?.[1]);
  const objectName = decodeSegment(match?.[3]);
  if (of === undefined || of === 'swarm' || objectName === undefined) return undefined;
  const node = decodeSegment(match?.[2]);
  return { kind: 'definition', of, name: objectName, ...defined({ node }) };
}

function parseSecretMember(name: string): { kind: 'secret'; id: string } | undefined {
  const objectName = decodeSegment(/^secrets\/([^/]+)$/.exec(name)?.[1]);
  return objectName === undefined ? undefined : { kind: 'secret', id: secretId(objectName) };
}

function parseStackMember(name: string): { kind: 'stack'; name: string } | undefined {
  const objectName = decodeSegment(/^stacks\/([^/]+)\.compose\.yaml$/.exec(name)?.[1]);
  return objectName === undefined ? undefined : { kind: 'stack', name: objectName };
}

function decodeSegment(text: string | undefined): string | undefined {
  return text === undefined ? undefined : tryParse(() => decodeURIComponent(text));
}

/**
 * Builds the definition from a member and its parsed JSON.
 *
 * @returns undefined if the JSON describes a different object than the member's path
 */
export function definitionFromMember(
  member: Member & { kind: 'definition' },
  value: unknown,
): Definition | undefined {
  if (!isObject(value) || !hasName(member.of, value, member.name)) return undefined;
  const { of: kind, name, node } = member;
  const stack = stackOfValue(value);
  return { id: definitionId(kind, name, node), kind, name, ...defined({ node, stack }), value };
}

function hasName(kind: DefinitionKind, value: Record<string, unknown>, name: string): boolean {
  if (kind === 'swarm') return true;
  const spec = valueAt(value, 'Spec');
  if (kind === 'volume' || kind === 'network' || kind === 'folder') return value['Name'] === name;
  if (kind === 'container') return value['Name'] === `/${name}`;
  if (kind !== 'node') return valueAt(spec, 'Name') === name;
  // Two nodes can have the same host name. The second one then has a suffix.
  const host = valueAt(value, 'Description', 'Hostname');
  return typeof host === 'string' ? name.startsWith(host) : value['ID'] === name;
}

function stackOfValue(value: Record<string, unknown>): string | undefined {
  return stackFromLabels(
    valueAt(value, 'Spec', 'Labels') ?? valueAt(value, 'Config', 'Labels') ?? value['Labels'],
  );
}

/** Returns the error that explains why an entry is not allowed in an archive. */
export function forbiddenMemberError({ path, type }: TarEntry): ClusterBackupError {
  const shown = JSON.stringify(path.slice(0, 200));
  if (/^([/\\]|[A-Za-z]:)|(^|[/\\])\.\.([/\\]|$)/.test(path)) {
    return snapshotErrors.unsafeMember({
      message: `The archive holds ${shown}, a path that leads out of the folder it is unpacked in.`,
    });
  }
  if (type !== 'file') {
    return snapshotErrors.unsafeMember({ message: `${shown} in the archive is a ${type}.` });
  }
  if (path === 'meta.json') return unpackedSnapshotError();
  return snapshotErrors.unexpectedMember({
    message: `The archive holds ${shown}, which no Docker backup does.`,
  });
}

export const missingMemberError = (name: string) =>
  snapshotErrors.missingMember({ message: `The archive lacks its ${name}.` });

export const memberOrderError = (name: string) =>
  snapshotErrors.badOrder({ message: `${name} stands where it may not in the archive.` });

export const countMismatchError = (message: string) =>
  snapshotErrors.countMismatch({ message: `${message}.` });
