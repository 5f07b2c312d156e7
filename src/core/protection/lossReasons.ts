import { bytesText, counted, truncatedListText } from '../../text/figures';
import { advise, type Advice, fixedBy, perCaller, commandPart, terminalCommand } from '../advice';
import type { FixAction } from '../fixAction';
import { isDumpId, isInDump, pathInDump } from '../model/dumpId';
import type { Inventory, Loss } from '../model/inventory';
import type { Alarm } from '../model/lossCauses';
import { renamedId, type NodeNaming } from '../model/nodeRenames';
import { tablesCanBeLoaded } from '../model/tablePaths';
import { groupBy } from '../util/groups';
import { isObjectsId } from './lostObjects';
import { placeOf } from './movedServices';
import { canBeNormal } from './normalLosses';
import {
  acknowledgeAdvice,
  acknowledgeCause,
  type AdvisedCluster,
  backUpAgain,
  type ProtectionReason,
  type Words,
} from './reasons';

const LOSS_WORDS = {
  unmounted: {
    label: 'disk not mounted',
    text: 'No longer found on their disks',
    fix: 'Stop its containers, mount the disk, start them',
  },
  emptied: {
    label: 'data was emptied',
    text: 'Emptied or replaced',
    fix: 'If this is a loss, restore the contents',
  },
  replaced: {
    label: 'data was replaced',
    text: 'Created again, with other contents',
    fix: 'Restore the contents',
  },
  dropped: {
    label: 'database is gone',
    text: 'These databases are no longer on their servers',
    fix: 'Restore the database',
  },
  tablesLost: {
    label: 'tables are gone',
    text: 'These databases have lost most of their tables',
    fix: 'Restore the database',
  },
  allGone: {
    label: 'all data is gone',
    text: 'The cluster no longer has any of its data',
    fix: 'Restore it',
  },
  moved: {
    label: 'read on another node',
    text: 'Read on another node, which has other files',
    fix: 'Run its pods on the earlier node',
  },
  unlabelled: {
    label: 'no longer selected',
    text: 'No longer backed up, because their labels have changed',
    fix: 'Set the labels again',
  },
} satisfies Record<Alarm, Words>;

const UNSEEN_WORDS: Words = {
  label: 'data not found',
  text: 'Not found, but these may exist on a node that was not read, or under another name',
  fix: 'Check whether they exist, and restore only what is lost. Start or connect a missing node',
};

const OBJECT_WORDS: Words = {
  label: 'most objects are gone',
  text: 'Most or all of these are gone',
  fix: 'If this is a loss, restore the cluster',
};

/** A plan with a line for each file gets slow with more. */
const MAX_SINGLE_FILES = 20_000;

/** For the other causes, the contents still exist, and may be newer than any backup. */
const NEEDS_RESTORE: readonly Alarm[] = ['emptied', 'replaced', 'dropped', 'tablesLost', 'allGone'];

/** A place that has lost its contents, and the ID of the last backup that has them. */
export interface KeptLoss {
  loss: Loss;
  keptIn: string | undefined;
  /** Returns the name that a node has in that backup. */
  naming?: NodeNaming | undefined;
  /** What that backup has stored, if that is known. */
  stored?: Inventory['stored'] | undefined;
  /** There may be backups that could not be listed. */
  hasUnlisted?: boolean | undefined;
  /** That backup was restored after the last one that shows the loss. */
  isRestoredSince?: boolean | undefined;
}

/** @param losses all have this cause, and agree in `isUnseen` and `hasConflicts` */
export function lossReason(
  cause: Alarm,
  losses: readonly KeptLoss[],
  cluster: AdvisedCluster,
): ProtectionReason {
  if (cause === 'moved' && losses.every(({ loss }) => loss.services))
    return movedServicesReason(losses, cluster);
  const { name, mode } = cluster;
  const isUnseen = NEEDS_RESTORE.includes(cause) && losses.some(({ loss }) => loss.isUnseen);
  const words = areObjects(losses) ? OBJECT_WORDS : LOSS_WORDS[cause];
  const { label, text, fix } = isUnseen ? UNSEEN_WORDS : words;
  const names = losses.map(({ loss }) => lossText(loss));
  const ids = [...new Set(losses.map(({ loss }) => loss.id))];
  const acknowledge = acknowledgeCause(cluster, ids, cause);
  if (NEEDS_RESTORE.includes(cause) && losses.every(({ isRestoredSince }) => isRestoredSince)) {
    // A second restore could overwrite newer data.
    return {
      code: 'emptied',
      label: 'no backup since the restore',
      text: `These were lost at the last backup: ${truncatedListText(names)}. Since then, you have restored backup ${truncatedListText(keptBackups(losses), 3)}.`,
      ...fixedBy(advise`To see whether they are back, ${backUpAgain(name, mode)}.`, {
        type: 'backUp',
        mode,
      }),
    };
  }
  const restores = NEEDS_RESTORE.includes(cause) && !isUnseen ? restoresOf(cause, losses) : [];
  const mayBeNormal = canBeNormal(cause) && !isUnseen;
  const keeps = restores.some(({ only }) => only)
    ? perCaller(
        ' Newer data is kept. If a conflict remains, change the command to --conflict replace, or acknowledge the loss.',
        ' Newer data is kept. If a conflict remains, select "Replace" in the plan, or acknowledge the loss.',
      )
    : '';
  const normal = mayBeNormal
    ? perCaller(
        ' If it is normal for this data, add --always.',
        ' If it is normal for this data, select "Always Acknowledge".',
      )
    : '';
  const hasConflicts = restores.length > 0 && losses.every(({ loss }) => loss.hasConflicts);
  const steps = hasConflicts
    ? advise`${conflictsAdvice(restores, name)}, and ${backUpAgain(name, mode)}. To keep the newer files`
    : advise`${fix}${restoreAdvice(restores, losses, name)}, and ${backUpAgain(name, mode)}.${keeps}${tablesAdvice(cause, restores)} If this was intended`;
  return {
    code: cause === 'unmounted' ? cause : 'emptied',
    label,
    text: `${text}: ${truncatedListText(names)}. ${keptText(losses)}`,
    ...fixedBy(
      advise`${steps}, run ${acknowledgeAdvice(name, acknowledge)}.${normal}`,
      acknowledge,
      mayBeNormal && { ...acknowledge, type: 'acceptAsNormal' },
      ...restores,
    ),
  };
}

const areObjects = (losses: readonly KeptLoss[]) =>
  losses.every(({ loss }) => isObjectsId(loss.id));

/** The same restore would change nothing, and only the user can tell which version of a file matters. */
function conflictsAdvice(restores: readonly FixAction<'restore'>[], cluster: string): Advice {
  const dryRuns = restores.flatMap(({ id = '', only = [] }, at) => {
    const paths = only.flatMap((path) => ['--only', path]);
    const options = ['--to', cluster, ...paths, '--conflict', 'replace', '--dry-run'];
    return advise`${at === 0 ? '' : ' and '}${terminalCommand('restore', id, ...options)}`;
  });
  const replace = perCaller('run that without --dry-run', 'restore them with "Replace"');
  return advise`The missing files are back, but others were created again with other contents. List those with ${dryRuns}. To get their earlier contents, ${replace}`;
}

/** The tables that are left may have newer rows, which a restore of their database would delete. */
function tablesAdvice(cause: Alarm, restores: readonly FixAction<'restore'>[]): Advice {
  const restore = restores.find(({ only }) => only?.some(isDumpId));
  const path = restore?.only?.find(isDumpId);
  if (restore?.id === undefined || path === undefined) return [];
  if (!tablesCanBeLoaded(path.slice(0, path.lastIndexOf('/')))) return [];
  if (cause === 'dropped')
    return advise` The server keeps running, and its other databases stay as they are.`;
  return advise` To keep the other tables, restore only the lost tables: ${terminalCommand('ls', restore.id, path)} shows their paths.`;
}

/** The volumes are intact, and may be newer than any backup. So the advice is never a restore. */
function movedServicesReason(
  losses: readonly KeptLoss[],
  cluster: AdvisedCluster,
): ProtectionReason {
  const ids = [...new Set(losses.map(({ loss }) => loss.id))];
  const acknowledge = acknowledgeCause(cluster, ids, 'moved');
  const moves = losses.flatMap(({ loss: { id, services = [] } }) =>
    services.map((service) => ({ ...service, id, node: placeOf(id).node })),
  );
  const texts = moves.map(
    ({ name, node, runsOn, id }) =>
      `The service ${name} has moved to ${runsOn}, but its data is still on ${node}, in ${id}.`,
  );
  const steps = moves.map(({ name, node, moveBack, moveSteps }) =>
    moveBack === undefined
      ? (moveSteps ??
        `Move the replica of ${name} back to ${node}, or copy its files to the new node.`)
      : `To move ${name} back, run "${moveBack}" on a manager.`,
  );
  return {
    code: 'emptied',
    label: 'service moved away from data',
    text: texts.join(' '),
    ...fixedBy(
      advise`${[...new Set(steps)].join(' ')} Then ${backUpAgain(cluster.name, cluster.mode)}. If the move was intended, run ${acknowledgeAdvice(cluster.name, acknowledge)}.`,
      acknowledge,
    ),
  };
}

function lossText({
  id,
  cause,
  mount = '/',
  inner = [],
  node,
  files,
  tables,
  bytes,
}: Loss): string {
  if (isObjectsId(id)) return `${id} (had ${files})`;
  if (cause === 'moved') return `${id} (was on ${node ?? 'another node'})`;
  const disks = [mount, ...inner].filter((point) => point !== '/');
  if (cause === 'unmounted' && disks.length > 0) return `${id} (had disks at ${disks.join(', ')})`;
  const count = tables === undefined ? counted(files, 'file') : counted(tables, 'table');
  return bytes > 0 ? `${id} (had ${count}, ${bytesText(bytes)})` : id;
}

function keptText(losses: readonly KeptLoss[]): string {
  const backups = keptBackups(losses);
  if (backups.length > 0)
    return `The earlier contents are kept in backup ${truncatedListText(backups, 3)}.`;
  return losses.some(({ hasUnlisted }) => hasUnlisted)
    ? 'It is not known whether a backup with the earlier contents is left.'
    : 'No backup with the earlier contents is left.';
}

/** Each names its backup, because a restore would select the newest, which lacks the contents. */
function restoresOf(cause: Alarm, losses: readonly KeptLoss[]): FixAction<'restore'>[] {
  return keptBackups(losses).flatMap((id): FixAction<'restore'>[] => {
    if (cause === 'allGone' || areObjects(losses)) return [{ type: 'restore', id }];
    const paths = new Set(losses.filter(({ keptIn }) => keptIn === id).map(pathOf));
    // Files and whole objects can't be restored together.
    const groups = groupBy([...paths], (path) => path.endsWith('/'));
    return [...groups.values()].map((only) => ({ type: 'restore', id, only }));
  });
}

function keptBackups(losses: readonly KeptLoss[]): string[] {
  return [...new Set(losses.flatMap(({ keptIn }) => keptIn ?? []))];
}

/** A database's ID is no path in a backup: it is restored from its dump, or with its server's files. */
function pathOf({ loss, stored = {}, naming = (node) => node }: KeptLoss): string {
  const id = renamedId(loss.id, naming);
  if (loss.place === undefined) return hasIndependentFiles(loss) ? `${id}/` : id;
  const dumps = Object.keys(stored).filter(isDumpId);
  return dumps.some((dump) => isInDump(id, dump)) ? pathInDump(id) : renamedId(loss.place, naming);
}

/** Whether its missing files can be put next to newer ones. The path with a final slash selects each file. */
function hasIndependentFiles({ id, files, left, hasDatabase, isIndivisible }: Loss): boolean {
  const isWhole = hasDatabase === true || isIndivisible === true;
  const exists = left !== undefined;
  return exists && /^(volume|folder)\//.test(id) && !isWhole && files <= MAX_SINGLE_FILES;
}

function restoreAdvice(
  restores: readonly FixAction<'restore'>[],
  losses: readonly KeptLoss[],
  cluster: string,
): Advice {
  const commands = restores.flatMap(
    (restore, at) => advise` ${at === 0 ? 'with' : 'and'} ${commandPart(restore, cluster)}`,
  );
  const paths = [...new Set(losses.filter(({ loss }) => loss.place).map(pathOf))];
  if (paths.length === 0 || restores[0]?.only === undefined) return commands;
  const others = paths.every(isDumpId) ? '' : ", which also has the server's other databases";
  return advise` from ${truncatedListText(paths)}${commands}${others}`;
}
