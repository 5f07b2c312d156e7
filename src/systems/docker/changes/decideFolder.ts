import { conflictPolicyOf } from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import { INCOMPLETE_CODE, refusalText } from '../archive/refusals';
import type { Definition } from '../archive/layout';
import { isRehearsal } from './rehearsal';
import { machinePathOf } from '../objects/folders/folder';
import { isLeftOutOf } from '../objects/folders/pathRules';
import {
  acceptsBlocker,
  BLOCKER_CODES,
  cannotRestore,
  decideMissingNode,
  decideOverwrite,
  type Decision,
  type FolderFacts,
  type ObjectBlocker,
  type Planning,
  type TargetNode,
} from './model';
import { shortListText } from './decideNetwork';
import { bindDeviceOf, projectFolderOf } from '../data/folders/write/pathsInUse';
import { savedFolderOf } from './savedFolder';
import { foldersMountedBy } from '../objects/folders/mounts';
import { isWithin } from '../../../core/util/posixPaths';
import { isWanted, storageOf } from './shares';
import { isRenamedNode } from './targetNode';

const CONTENT = ['content'];

/** Decides how to restore a mounted folder or file. Before its place has been looked at, it counts as equal. */
export function decideFolder(definition: Definition, planning: Planning): Decision {
  const { id } = definition;
  const { source, choices } = planning;
  const node = planning.nodeFor(definition.node ?? '');
  if (node?.reached !== true) return decideMissingNode(definition, node);
  const content = source.contents.get(id);
  if (content === undefined || content.refused?.code === INCOMPLETE_CODE)
    return cannotRestore(
      BLOCKER_CODES.noContent,
      'The backup lacks its content. Restore it from another backup, or leave it out.',
    );
  const facts = planning.facts.folders?.get(id) ?? { state: 'same' };
  const saved = savedFolderOf(definition, source);
  const refusal = content.refused ? refusalText(content.refused) : facts.refusal;
  if (refusal !== undefined || saved === undefined)
    return cannotRestore(BLOCKER_CODES.unsafeContent, refusal ?? 'Its definition is not valid.');
  const taken = decideTakenPath(definition, node, planning);
  if (taken !== undefined) return taken;
  const place = placeText(saved.path, holderText(definition, planning), facts);
  const replaces = conflictPolicyOf(choices, id) === 'replace';
  const isFile = saved.folder.Type === 'file';
  return {
    ...defined({ bytes: content.fileBytes ?? content.bytes }),
    ...decideContent(facts, place, isFile, replaces),
  };
}

/** Lists the folders of the backup that have this folder's path and node on the target, including itself. */
function foldersAtPathOf({ name, node = '' }: Definition, planning: Planning): Definition[] {
  return planning.source.definitions.filter(
    (other) =>
      other.kind === 'folder' &&
      other.name === name &&
      planning.nodeFor(other.node ?? '') === planning.nodeFor(node),
  );
}

/** Decides on a folder whose path goes to another folder of the backup. A node's own folder comes first. */
function decideTakenPath(
  folder: Definition,
  node: TargetNode,
  planning: Planning,
): Decision | undefined {
  const { source, target, choices } = planning;
  if (storageOf(folder, source).kind === 'share') return undefined;
  const rivals = foldersAtPathOf(folder, planning).filter(
    (other) => other.id === folder.id || isWanted(other, planning),
  );
  const isOwn = ({ node: savedNode = '' }: Definition) =>
    source.manifest.swarm?.id === target.swarmId &&
    (savedNode === node.name || isRenamedNode(savedNode, planning));
  const first = rivals.find(isOwn) ?? rivals[0];
  if (first === undefined || first.id === folder.id) return undefined;
  const code = BLOCKER_CODES.nameTaken;
  if (!isOwn(first) || isOwn(folder))
    return cannotRestore(code, `${first.id} is restored to the same path. Leave one of them out.`);
  const reason = `${node.name} has its own ${machinePathOf(folder)}. Restore ${folder.id} alone, to another folder or node.`;
  if (conflictPolicyOf(choices, folder.id) === 'replace') return cannotRestore(code, reason);
  return { action: 'conflict', code, differences: CONTENT, reason };
}

function holderText(place: Definition, planning: Planning): string {
  if (storageOf(place, planning.source).kind === 'share') return 'the share';
  return planning.nodeFor(place.node ?? '')?.name ?? '';
}

function placeText(path: string, node: string, { realPath = path }: FolderFacts): string {
  return realPath === path ? `${path} on ${node}` : `${path} (a link to ${realPath}) on ${node}`;
}

const DIFFERENCE_TEXTS: Partial<Record<FolderFacts['state'], string>> = {
  unknown: 'exists, and was not compared, because it is large or can’t be read',
  restored: 'was restored earlier. It has changed since, or was not compared',
};

function decideContent(
  facts: FolderFacts,
  place: string,
  isFile: boolean,
  replaces: boolean,
): Decision {
  const { state, otherKind } = facts;
  if (state === 'same') return { action: 'leave' };
  if (state === 'missing') return { action: 'create', reason: `It is written to ${place}.` };
  if (state === 'empty') {
    const reason = `${place} is an empty folder, and ${isFile ? 'is replaced by the file' : 'gets its content'}.`;
    return { action: 'update', differences: CONTENT, reason };
  }
  const differences = otherKind === undefined ? CONTENT : ['type'];
  if (!replaces) {
    const found = otherKind === undefined ? DIFFERENCE_TEXTS[state] : `is a ${otherKind}`;
    const reason = `${place} ${found ?? 'has other content'}. It stays as it is, unless you choose "replace".`;
    return { action: 'conflict', code: BLOCKER_CODES.differs, differences, reason };
  }
  if (facts.isExcluded === true) {
    const reason = `${place} is excluded, so it is not replaced. Remove its pattern from \`folders.exclude\`.`;
    return cannotRestore(BLOCKER_CODES.differs, reason, { differences });
  }
  return decideOverwrite(differences, replacementText(facts, place, isFile));
}

function replacementText({ otherKind }: FolderFacts, place: string, isFile: boolean) {
  if (otherKind !== undefined) return `The ${otherKind} ${place} is deleted and replaced.`;
  if (isFile) return `The file ${place} is overwritten.`;
  return `The files in ${place} are overwritten, and newer files are deleted. Secrets and excluded files stay. In a file system that is mounted inside it, files are overwritten, but not deleted.`;
}

/** Whether a volume with `o: bind` has its folder inside the folder of a Compose project. Never in a rehearsal. */
export function isBoundInProject(volume: Definition, { source, choices }: Planning): boolean {
  if (isRehearsal(choices)) return false;
  const device = bindDeviceOf(volume);
  return source.definitions.some((one) => {
    const folder = one.node === volume.node ? projectFolderOf(one) : undefined;
    return device !== undefined && folder !== undefined && isWithin(device, folder);
  });
}

/** Corrects the decision on a volume with `o: bind`, whose folder neither appears nor disappears with the volume. */
export function withBoundFolder(
  decision: Decision,
  volume: Definition,
  planning: Planning,
): Decision {
  const { choices, source } = planning;
  const { action, differences = [] } = decision;
  const facts = planning.facts.folders?.get(volume.id);
  const device = bindDeviceOf(volume);
  if (facts === undefined || device === undefined) return decision;
  if (action === 'leave' || action === 'cannot') return decision;
  if (facts.refusal !== undefined) return cannotRestore(BLOCKER_CODES.unsafeContent, facts.refusal);
  if (decision.code === BLOCKER_CODES.volumeInUse) return decision;
  const place = placeText(device, holderText(volume, planning), facts);
  const isChosen = conflictPolicyOf(choices, volume.id) === 'replace';
  // Accepting storage outside Docker does not ask for the files of other nodes to be replaced.
  const mayBeShared = (source.storage?.get(volume.id)?.kind ?? 'own') !== 'own';
  const isAccepted = !mayBeShared && acceptsBlocker(choices, BLOCKER_CODES.mountedElsewhere);
  const replaces = isChosen || isAccepted;
  const content = decideContent(facts, place, false, action === 'create' ? replaces : isChosen);
  const isOnlyContent = differences.every((path) => path === 'content');
  if (content.action === 'cannot') return content;
  if (content.action === 'leave') {
    if (action !== 'create' && isOnlyContent) return content;
    const { bytes: _, ...withoutContent } = decision;
    return { ...withoutContent, reason: `Its data in ${place} is the same, and is kept.` };
  }
  if (content.action === 'conflict') {
    if (action !== 'create') return { ...decision, ...content, differences };
    // The log of a database would be loaded into the files that stay.
    if (mayBeShared && source.contents.get(volume.id)?.loads) return content;
    if (mayBeShared)
      return { action, reason: `The files in ${place} are kept, unless you choose "replace".` };
    const reason = `Its data is stored in ${place}, which has other files. They would be deleted.`;
    return cannotRestore(BLOCKER_CODES.mountedElsewhere, reason, { acceptable: true });
  }
  if (action === 'conflict' && !isOnlyContent) return decision;
  const { code: _, ...rest } = decision;
  return { ...rest, ...content, action: action === 'create' ? action : 'update' };
}

/** Whether a path that a container mounts comes back with a folder. */
export function isInRestoredFolder(path: string, user: Definition, planning: Planning): boolean {
  return foldersMountedBy(user, planning.source.definitions).some((one) => {
    const saved = savedFolderOf(one, planning.source);
    if (saved === undefined || !isWithin(path, saved.path)) return false;
    const pathInBackup = `/${saved.folder.Name}${path.slice(saved.path.length)}`;
    return isRestored(one, planning) && !isLeftOutOf(saved.folder)(pathInBackup, true);
  });
}

/** Finds the backup's folders that a service mounts, and that neither exist nor are restored. */
export function missingServiceFolders(service: Definition, planning: Planning): ObjectBlocker[] {
  const paths = foldersMountedBy(service, planning.source.definitions)
    .filter((one) => planning.facts.folders?.get(one.id)?.state === 'missing')
    .filter(
      (folder) => !foldersAtPathOf(folder, planning).some((other) => isRestored(other, planning)),
    )
    .map(machinePathOf);
  if (paths.length === 0) return [];
  const reason = `It mounts ${shortListText(paths)}, not found and not restored: its tasks would not start.`;
  return [{ code: BLOCKER_CODES.pathMissing, acceptable: true, reason }];
}

function isRestored({ name, node }: Definition, planning: Planning): boolean {
  return planning.targetNameOf('folder', name, node) !== undefined;
}
