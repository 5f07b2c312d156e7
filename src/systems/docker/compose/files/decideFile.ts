import type { PlannedChange, PlanLine } from '../../../../core/model/plan';
import { warning } from '../../../../core/model/planLines';
import { conflictPolicyOf, isActiveChange } from '../../../../core/model/restoreChoices';
import { listText } from '../../../../text/figures';
import { textAt } from '../../../shared/jsonValues';
import { definitionId, type Definition } from '../../archive/layout';
import { machinePathOf } from '../../objects/folders/folder';
import { pathMountsOf } from '../../objects/folders/mounts';
import {
  cannotRestore,
  BLOCKER_CODES,
  decideMissingNode,
  decideOverwrite,
  type ObjectDecision,
  type ObjectBlocker,
  type PlanInput,
  type Planning,
  type RestoreSource,
} from '../../changes/model';
import { missingInlineText } from './inlineFiles';
import {
  isMountedFile,
  isPlainPath,
  mountedFileName,
  mountedFileSchema,
} from '../../objects/mountedFiles';

/** Returns the key of a path on a node, for the plan's facts. */
export function nodePathKey(node: string, path: string): string {
  return `${node}:${path}`;
}

/** Returns undefined for a secret whose value the backup lacks. */
export function contentInBackup(
  { id, value }: Definition,
  { secrets }: Pick<RestoreSource, 'secrets'>,
): Buffer | undefined {
  const content = textAt(value, 'Spec', 'Data') ?? secrets[id];
  return content === undefined ? undefined : Buffer.from(content, 'base64');
}

/** Returns what is written to a file: the value that the user gave, or else the backup's. */
export function contentToWrite(
  definition: Definition,
  { source, payloads }: Pick<PlanInput, 'source' | 'payloads'>,
): Buffer | undefined {
  const given = payloads[definition.id] ?? '';
  return given === '' ? contentInBackup(definition, source) : Buffer.from(given, 'base64');
}

/** Decides how to restore a project's file. It is written only if it is missing or chosen to be replaced. */
export function decideMountedFile(definition: Definition, planning: Planning): ObjectDecision {
  const path = machinePathOf(definition);
  const node = planning.nodeFor(definition.node ?? '');
  if (node?.reached !== true) return decideMissingNode(definition, node);
  if (!isPlainPath(path) || !mountedFileSchema.safeParse(definition.value).success) {
    const reason = 'Its path or description is not safe, so nothing is written.';
    return cannotRestore(BLOCKER_CODES.unsafeContent, reason);
  }
  const fact = planning.facts.files?.get(nodePathKey(node.name, path)) ?? { state: 'same' };
  const { state, differences = [], problem = '', realPath = path } = fact;
  if (state === 'unknown') return cannotRestore(BLOCKER_CODES.pathMissing, problem);
  if (state === 'otherKind') {
    return cannotRestore(BLOCKER_CODES.otherKind, `${problem} Move it away, and restore again.`);
  }
  if (state === 'same') {
    return contentInBackup(definition, planning.source) === undefined
      ? { action: 'leave', reason: `The file ${path} exists, and is kept.` }
      : { action: 'leave' };
  }
  if (state === 'differs' && conflictPolicyOf(planning.choices, definition.id) !== 'replace') {
    const reason = `The file ${path} on ${node.name} differs in its ${listText(differences)}.`;
    return { action: 'conflict', code: BLOCKER_CODES.differs, differences, reason };
  }
  if (fact.isSkipped === true) {
    const reason = `A restore never writes to ${realPath}. Put the file there yourself.`;
    return cannotRestore(BLOCKER_CODES.unsafeContent, reason);
  }
  const link = realPath === path ? '' : `, as ${realPath}`;
  const reason = `The file ${path} is written on ${node.name}${link}.`;
  if (state === 'missing') return decideMissingFile(definition, planning, node.name, reason);
  return fact.unsaved === undefined
    ? decideOverwrite(differences, reason)
    : cannotRestore(BLOCKER_CODES.notInSafetyBackup, fact.unsaved, { differences });
}

function decideMissingFile(
  definition: Definition,
  planning: Planning,
  node: string,
  reason: string,
): ObjectDecision {
  if (textAt(definition.value, 'Spec', 'Data') !== undefined) return { action: 'create', reason };
  const path = machinePathOf(definition);
  const given = contentToWrite(definition, planning) !== undefined;
  const stored = given && (planning.payloads[definition.id] ?? '') === '';
  const asks = { title: `Content of the file ${path}`, given, ...(stored && { stored }) };
  if (given) return { action: 'create', reason, asks };
  const isMounted = planning.source.definitions.some(
    (one) =>
      one.node === definition.node && pathMountsOf(one).some(({ source }) => source === path),
  );
  // Containers have the variables of an env file in their own settings.
  return {
    action: isMounted ? 'cannot' : 'leave',
    code: BLOCKER_CODES.payloadMissing,
    reason: `${path} is missing on ${node}, and the backup lacks its content. Give it to the restore, or create the file.`,
    asks,
  };
}

/** Lists the IDs that the files which a container mounts have, if they are configs or secrets of the backup. */
export function filesMountedBy(container: Definition): string[] {
  return pathMountsOf(container).flatMap(({ source }) =>
    (['config', 'secret'] as const).map((kind) =>
      definitionId(kind, mountedFileName(source), container.node),
    ),
  );
}

/** Finds the files that a container mounts, and that can't be restored because a folder or the like is in their place. */
export function blockedFiles(container: Definition, planning: Planning): ObjectBlocker[] {
  const node = planning.nodeFor(container.node ?? '')?.name ?? '';
  const isBlocked = (path: string) => {
    const key = nodePathKey(node, path);
    const changes = (['config', 'secret'] as const).map((kind) =>
      planning.changeOf(definitionId(kind, mountedFileName(path), container.node)),
    );
    const state = planning.facts.files?.get(key)?.state;
    // An empty folder counts as a missing file.
    const isInTheWay =
      state === 'otherKind' || (state === 'missing' && planning.facts.paths?.get(key) === 'found');
    return isInTheWay && changes.some((change) => change?.action === 'cannot');
  };
  const paths = [...new Set(pathMountsOf(container).map(({ source }) => source))].filter(isBlocked);
  if (paths.length === 0) return [];
  const reason = `It mounts ${listText(paths)}, which can't be restored. Resolve that first.`;
  return [{ code: BLOCKER_CODES.dependencyMissing, reason }];
}

/** Warns of the files that projects will lack after the restore, and of those that may not fit it. */
export function* projectFileNotices(
  { source }: Pick<PlanInput, 'source'>,
  changes: readonly PlannedChange[],
): Iterable<PlanLine> {
  const definitionsOf = (some: readonly PlannedChange[]) => {
    const ids = new Set(some.map(({ id }) => id));
    return source.definitions.filter(({ id }) => ids.has(id));
  };
  const unknown = changes.filter(
    ({ chosen, code }) => chosen && code === BLOCKER_CODES.payloadMissing,
  );
  const files = definitionsOf(unknown).filter(isMountedFile);
  if (files[0] !== undefined) {
    yield warning(
      'swarm.secretFilesNeeded',
      `The backup lacks ${listText(files.map(machinePathOf))}`,
      'Compose needs these files, and so does a container that mounts one. Put them there, or give each to the restore, ' +
        `as in --secret ${files[0].id.slice('secret/'.length)}=FILE.`,
    );
  }
  const kept = changes.filter(({ chosen, action, code }) => chosen && action === 'leave' && !code);
  const uncompared = definitionsOf(kept).filter(
    (one) => isMountedFile(one) && contentInBackup(one, source) === undefined,
  );
  if (uncompared.length > 0 && changes.some(isActiveChange)) {
    yield warning(
      'swarm.secretFilesKept',
      `Kept, but not compared: ${listText(uncompared.map(machinePathOf))}`,
      'The backup lacks the values of these secrets. If one has changed since, it may not fit the restored data ' +
        'and containers: put its earlier value back before the next `docker compose up -d`.',
    );
  }
  for (const container of definitionsOf(changes.filter(isActiveChange))) {
    const detail = missingInlineText(container, source);
    if (detail === undefined) continue;
    yield warning(
      'swarm.inlineFiles',
      `${container.name} starts without some of its files`,
      detail,
      { breaks: container.id },
    );
  }
}
