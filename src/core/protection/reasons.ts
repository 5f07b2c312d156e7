import { shellWord } from '../../text/escape';
import { truncatedListText } from '../../text/figures';
import {
  type Advice,
  advise,
  commandPart,
  type Fixable,
  fixedBy,
  perCaller,
  terminalCommand,
} from '../advice';
import { PERMISSION_FIELDS, PERMISSIONS } from '../config/permissions';
import type { Inventory, Lack, LackCause, Loss } from '../model/inventory';
import { isDumpId } from '../model/dumpId';
import { commandText, type FixAction } from '../fixAction';

export type ProtectionCode =
  | 'incomplete'
  | 'partial'
  | 'gap'
  | 'stopped'
  | 'foldersUndecided'
  | 'foldersPending'
  | 'selectionWider'
  | 'newPlace'
  | 'empty'
  | 'emptied'
  | 'unmounted'
  | LackCause;

/** Why something is not protected, and the action that ends it. Several places can share one. */
export interface ProtectionReason extends Fixable {
  code: ProtectionCode;
  /** A few words for a row. */
  label: string;
  text: string;
}

export interface AdvisedCluster {
  name: string;
  /** The mode of its policy. */
  mode?: string | undefined;
  inventory?: Inventory | undefined;
}

/** With more IDs, a command uses a pattern or refers to `status`. */
const MAX_NAMED = 5;

/** The command that says "this is intended". */
export function acknowledgeAdvice(cluster: string, fix: FixAction<'acknowledge'>): Advice {
  if (fix.ids.length <= MAX_NAMED) return [commandPart(fix, cluster)];
  const option = fix.cause === undefined ? '' : ` --cause ${shellWord(fix.cause)}`;
  const text = `${commandText(['repair', cluster])} --acknowledge ID…${option}`;
  return [
    { text, action: fix.type, isCommand: true },
    ...perCaller(' with the IDs from '),
    { ...terminalCommand('status', cluster), editorText: '' },
  ];
}

/** Names the cause if a place has another one, so that the command does not accept both. */
export function acknowledgeCause(
  { inventory }: AdvisedCluster,
  ids: readonly string[],
  cause: string,
): FixAction<'acknowledge'> {
  const all = [...(inventory?.lost ?? []), ...(inventory?.lacking ?? [])];
  const hasOther = all.some((other) => other.cause !== cause && ids.includes(other.id));
  return { type: 'acknowledge', ids, cause: hasOther ? cause : undefined };
}

export function backUpAgain(cluster: string, mode: string | undefined): Advice {
  return advise`back up again with ${commandPart({ type: 'backUp', mode }, cluster)}`;
}

export interface Words {
  label: string;
  /** What comes before the list of IDs. */
  text: string;
  /** What the user does before a new backup. */
  fix: string;
}

/** `next` is the whole step, where no plain backup follows. */
type LackWords = Words | (Omit<Words, 'fix'> & { next: string });

const LACK_WORDS: Readonly<Record<LackCause, LackWords>> = {
  liveDatabase: {
    label: 'database read live',
    text: 'The files of these databases were read while they could change, so a restore may give damaged data',
    fix: 'Turn database backups on',
  },
  databaseNotDumped: {
    label: 'database not protected',
    text: 'These databases have no dump, and their files may be damaged or out of date',
    fix: 'Fix that, or give them a dump command of your own',
  },
  dumpOnly: {
    label: 'dump not rehearsed',
    text: 'These databases can be restored only from their dumps, which no rehearsal has proved',
    fix: 'Rehearse a restore',
  },
  rewritten: {
    label: 'files changed while read',
    text: 'Files in these volumes, folders or claims were rewritten while they were read, so a restore may give damaged data',
    fix: 'Let backups pause or stop their programs',
  },
  databaseCrashed: {
    label: 'database has crashed',
    text: 'The servers of these databases have failed, so their files may be damaged',
    fix: 'Find the cause in their logs, start the servers',
  },
  dumpInexact: {
    label: 'dump not exact',
    text: 'The dumps of these databases do not keep all values exactly',
    fix: 'Change the type of such columns to DOUBLE',
  },
  notReached: {
    label: 'node not reached',
    text: 'Data on nodes that were not reached is not backed up',
    fix: 'Fix that, or list these nodes under "engines"',
  },
  writtenOutside: {
    label: 'data outside of volumes',
    text: 'Programs write files outside of their volumes and mounted folders, which are not backed up',
    fix: 'Copy the files into a volume, mount it at their path',
  },
  mountedOver: {
    label: 'data outside of volumes',
    text: 'Other volumes are mounted inside these, and their files are not backed up',
    fix: 'Copy the files into a volume that is backed up, mount it at their path',
  },
  staleMount: {
    label: 'disk not in use',
    text: 'Containers were started before the disks of these folders were mounted, so they write where no backup reads',
    fix: 'Copy the new files out of the running containers, restart them',
  },
  noFiles: {
    label: 'volume without files',
    text: 'These are in use, but have no files, so their programs may write elsewhere',
    fix: 'Mount them at the path where the programs write',
  },
  folderSkipped: {
    label: 'folder not backed up',
    text: 'Containers mount these folders, which backups skip',
    fix: 'Move their data into a volume or another folder',
  },
  projectFilesMissing: {
    label: 'project files missing',
    text: 'The backup lacks project files',
    fix: 'Put the files back, or deploy from files on the engine’s machine',
  },
  imageNotSaved: {
    label: 'image not backed up',
    text: 'These images are not in the backup, and no registry is known to have them',
    next: 'Back up with the part "images", also in the "parts" of the policy.',
  },
  imageGone: {
    label: 'image gone',
    text: 'These images are in use, but could not be saved, and no registry is known to have them',
    fix: 'Create their containers or services again from an image that exists',
  },
  notExported: {
    label: 'not fully exported',
    text: 'The export lacks these, or a part of them',
    next: 'Save them in another way. If an app only lacks access to them, give it access, and export again.',
  },
  secretNotStored: {
    label: 'secrets not stored',
    text: 'The backup is not encrypted, so it lacks the values of these secrets',
    next: 'Turn encryption on, and export again.',
  },
  noSecretValue: {
    label: 'secret without its value',
    text: 'The backup lacks the values of these secrets, so a restore into a new cluster asks for them',
    next: 'Store these values elsewhere.',
  },
  changedWhileRead: {
    label: 'files changed while read',
    text: 'These files changed while they were read, so they may be damaged in the backup',
    next: 'Export again when no program writes to them.',
  },
  unusedExclusion: {
    label: 'unused exclusion',
    text: 'These patterns of the configuration match nothing',
    next: 'Correct or remove them.',
  },
};

/** The codes of the reasons that last until the user changes the cluster or its configuration. */
export const LASTING: ReadonlySet<string> = new Set(['gap', 'empty', ...Object.keys(LACK_WORDS)]);

/** A new backup alone does not end these. */
const OWN_FIXES: Readonly<Record<string, 'rehearse' | 'dumpDatabases'>> = {
  dumpOnly: 'rehearse',
  liveDatabase: 'dumpDatabases',
};

const UNKNOWN_LACK: LackWords = {
  label: 'not backed up',
  text: 'A newer version of Cluster Backup could not back up',
  next: 'Use that version to see the reason.',
};

/** The causes for which a server's files may be damaged, so that its last dump may be its last good state. */
export const UNDUMPED: readonly string[] = ['databaseCrashed', 'databaseNotDumped'];

function lastDumpsText(lost: readonly Loss[]): string | undefined {
  const dumps = lost.flatMap(({ id, of, at }) =>
    isDumpId(id) ? `${id} in backup ${of ?? at}` : [],
  );
  return dumps.length > 0 ? `Last dumped: ${truncatedListText(dumps)}.` : undefined;
}

/** @param lacks all have this cause */
export function lackReason(
  cause: string,
  lacks: readonly Lack[],
  cluster: AdvisedCluster,
  allowed: readonly string[] = [],
): ProtectionReason {
  const isKnown = Object.hasOwn(LACK_WORDS, cause);
  const words = isKnown ? LACK_WORDS[cause as LackCause] : UNKNOWN_LACK;
  const { label, text } = words;
  const named = cause === 'notReached' ? groupedByNode(lacks) : lacks;
  const names = named.map(({ id, detail }) => {
    if (cause === 'unusedExclusion') return detail ?? id;
    return detail === undefined ? id : `${id} (${detail})`;
  });
  const ids = lacks.map(({ id }) => id);
  const problems = [...new Set(lacks.flatMap(({ problem }) => problem ?? []))];
  const whose = (problem: string) =>
    `${truncatedListText(lacks.flatMap((one) => (one.problem === problem ? one.id : [])))}: ${problem}`;
  const explained = problems.length > 1 ? problems.slice(0, MAX_NAMED).map(whose) : problems;
  const dumps = UNDUMPED.includes(cause) ? lastDumpsText(cluster.inventory?.lost ?? []) : undefined;
  const needsPause = lacks.some((lack) => lack.needsPause);
  const fields = neededFields(lacks)?.filter((field) => !allowed.includes(field));
  const permission = PERMISSION_FIELDS.find((field) => field === fields?.[0]);
  const acknowledge = acknowledgeCause(cluster, ids, cause);
  const step = fields ? fieldsStep(fields, cluster) : lackStep(cause, words, needsPause, cluster);
  return {
    code: isKnown ? (cause as LackCause) : 'gap',
    label,
    text: [`${text}: ${truncatedListText(names)}.`, ...explained, dumps].filter(Boolean).join(' '),
    ...fixedBy(
      advise`${step} If this is intended, run ${acknowledgeAdvice(cluster.name, acknowledge)}.`,
      needsPause && 'allowPause',
      permission !== undefined && PERMISSIONS[permission].action,
      (isKnown && OWN_FIXES[cause]) || 'correct',
      acknowledge,
    ),
  };
}

/** Names a node once, with the places that are known to be on it. */
function groupedByNode(lacks: readonly Lack[]): Lack[] {
  const nodeOf = ({ id }: Lack) => `node/${id.split('/')[1] ?? ''}`;
  return lacks.flatMap((lack) => {
    if (nodeOf(lack) !== lack.id) return lacks.some(({ id }) => id === nodeOf(lack)) ? [] : lack;
    const places = lacks.filter((other) => other !== lack && nodeOf(other) === lack.id);
    const ids = places.map(({ id }) => id);
    const detail = ids.length > 0 ? `with ${truncatedListText(ids)}` : 'its data is not known';
    return { ...lack, detail };
  });
}

/** Lists the fields that were off during the backup, in the order to set them. Undefined if the cause is another. */
function neededFields(lacks: readonly Lack[]): string[] | undefined {
  // With the relay, a backup records why it has not reached a node.
  if (lacks.every(({ cause, problem }) => cause === 'notReached' && !problem)) return ['relay'];
  return lacks.find(({ needsFields }) => needsFields)?.needsFields;
}

function fieldsStep(fields: readonly string[], { name, mode }: AdvisedCluster): Advice {
  const backUp = backUpAgain(name, mode);
  const field = PERMISSION_FIELDS.find((known) => fields.includes(known));
  if (fields.includes('encryption')) {
    const encrypt = commandPart('encrypt', name);
    const allow = field ? advise`, run ${commandPart(PERMISSIONS[field].action, name)}` : '';
    return advise`Turn encryption on with ${encrypt}${allow}, and ${backUp}.`;
  }
  if (field === undefined) return advise`The configuration includes them, so ${backUp}.`;
  const { title, action } = PERMISSIONS[field];
  const otherWay = field === 'relay' ? ' Or list the nodes under "engines".' : '';
  return advise`${title} with ${commandPart(action, name)}, and ${backUp}.${otherWay}`;
}

function lackStep(
  cause: string,
  words: LackWords,
  needsPause: boolean,
  { name, mode }: AdvisedCluster,
): Advice {
  const backUp = backUpAgain(name, mode);
  const pause = advise`a short pause with ${commandPart('allowPause', name)}, and ${backUp}`;
  if (needsPause) return advise`Allow ${pause}.`;
  if ('next' in words) return advise`${words.next}`;
  const { fix } = words;
  if (cause === 'dumpOnly') return advise`${fix} with ${commandPart('rehearse', name)}.`;
  if (cause === 'liveDatabase')
    return advise`${fix} with ${commandPart('dumpDatabases', name)}, and ${backUp}.`;
  return advise`${fix}, and ${backUp}.`;
}

/** Replaces the reason `liveDatabase` once dumps are on. */
export function dumpsPendingReason(lacks: readonly Lack[], backUp: Advice): ProtectionReason {
  return {
    code: 'selectionWider',
    label: 'databases pending',
    text: `The backup was made while database backups were off, so it may have damaged files of the databases in ${truncatedListText(lacks.map(({ id }) => id))}.`,
    ...fixedBy(backUp, 'backUp'),
  };
}

export function emptyReason({ name, mode }: AdvisedCluster): ProtectionReason {
  return {
    code: 'empty',
    label: 'backup is empty',
    text: 'The backup has found no container, volume or other object.',
    ...fixedBy(
      advise`Check that the cluster's "host" is the engine that your programs run on. Correct it, or start them, and ${backUpAgain(name, mode)}.`,
      'correct',
      'openConfiguration',
    ),
  };
}
