import { shellWord } from '../../text/escape';
import { bytesText, counted, truncatedListText } from '../../text/figures';
import { advise, cliOnly, commandPart, nextStep } from '../advice';
import type { Advice, AdvicePart, NextStep } from '../advice';
import type { Lack, LackCause, Loss } from '../inventory';
import { isDumpId } from '../dumpId';

export type ProtectionCode =
  | 'incomplete'
  | 'partial'
  | 'gap'
  | 'stopped'
  | 'foldersUndecided'
  | 'foldersPending'
  | 'selectionWider'
  | 'newPlace'
  | 'emptied'
  | 'unmounted'
  | LackCause;

/** Why something is not protected, and the action that ends it. Several places can share one. */
export interface ProtectionReason extends NextStep {
  code: ProtectionCode;
  /** A few words for a row. */
  label: string;
  text: string;
}

/** With more IDs, a command uses a pattern or refers to `status`. */
const MAX_NAMED = 5;

/** The command that says "this is intended". */
export function acknowledgeAdvice(cluster: string, ids: readonly string[]): Advice {
  const name = shellWord(cluster);
  if (ids.length <= MAX_NAMED)
    return [
      commandPart('acknowledge', `repair ${name} --acknowledge ${ids.map(shellWord).join(' ')}`),
    ];
  const listed = { text: ` with the IDs from "cluster-backup status ${name}"`, editorText: '' };
  return advise`${commandPart('acknowledge', `repair ${name} --acknowledge ID…`)}${listed}`;
}

/** The command that turns dumps on. */
export function dumpsPart(cluster: string): AdvicePart {
  return commandPart('dumpDatabases', `manage databases ${shellWord(cluster)} --dump`);
}

/** The arguments that make a backup as the policy does. */
export function backUpArguments(cluster: string, mode: string | undefined): string[] {
  return ['backup', cluster, ...(mode === undefined ? [] : ['--mode', mode])];
}

export function backUpAgain(cluster: string, mode: string | undefined): Advice {
  const command = backUpArguments(cluster, mode).map(shellWord).join(' ');
  return advise`back up again${cliOnly(` with "cluster-backup ${command}"`)}`;
}

interface Words {
  label: string;
  /** What comes before the list of IDs. */
  text: string;
  /** Without a full stop, a new backup has to follow it. */
  fix: string;
}

const LACK_WORDS: Readonly<Record<LackCause, Words>> = {
  liveDatabase: {
    label: 'database without a dump',
    text: 'The files of these databases were read while they could change, so a restore may give damaged data',
    fix: 'Turn dumps on',
  },
  databaseNotDumped: {
    label: 'database not dumped',
    text: 'These databases were not dumped, and their files were read while they could change',
    fix: 'Fix that, or give them a dump command of your own',
  },
  dumpOnly: {
    label: 'dump not rehearsed',
    text: 'The files of these databases were not read safely, so a restore loads their dumps, which no rehearsal has proved',
    fix: 'Fix that',
  },
  rewritten: {
    label: 'files changed while read',
    text: 'Files in these places were rewritten while they were read, so a restore may give damaged data',
    fix: 'Stop their programs during the backup',
  },
  databaseCrashed: {
    label: 'database has crashed',
    text: 'The servers of these databases have failed, so they were not dumped, and their files may be damaged',
    fix: 'Start the servers, or restore an earlier backup',
  },
  dumpInexact: {
    label: 'dump not exact',
    text: 'The dumps of these databases do not keep all values exactly',
    fix: 'Change the type of such columns to DOUBLE, or use the mode "consistent"',
  },
  notReached: {
    label: 'node not reached',
    text: 'Data on nodes without a configured engine is not backed up',
    fix: 'Add the engines of these nodes to "engines"',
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
    label: 'container misses its disk',
    text: 'Containers were started before the disks of these folders were mounted, so they write where no backup reads',
    fix: 'Copy the new files out of the running containers, restart them',
  },
  noFiles: {
    label: 'volume without files',
    text: 'These are in use, but have no files, so their programs may write elsewhere',
    fix: 'Mount them at the path where the programs write',
  },
  imageNotSaved: {
    label: 'image not backed up',
    text: 'These images are not in the backup, and no registry is known to have them',
    fix: 'Back up with the part "images", also in the "parts" of the policy.',
  },
  unusedExclusion: {
    label: 'exclusion matches nothing',
    text: 'These patterns of the configuration match nothing',
    fix: 'Correct or remove them.',
  },
};

/** The codes of the reasons that last until the user changes the cluster or its configuration. */
export const LASTING: ReadonlySet<string> = new Set(['gap', ...Object.keys(LACK_WORDS)]);

const UNKNOWN_LACK: Words = {
  label: 'not backed up',
  text: 'A newer version of Cluster Backup could not back up',
  fix: 'Use that version to see the reason.',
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
  cluster: string,
  lost: readonly Loss[] = [],
  mode?: string,
): ProtectionReason {
  const isKnown = Object.hasOwn(LACK_WORDS, cause);
  const { label, text, fix } = isKnown ? LACK_WORDS[cause as LackCause] : UNKNOWN_LACK;
  const names = lacks.map(({ id, detail }) => {
    if (cause === 'unusedExclusion') return detail ?? id;
    return detail === undefined ? id : `${id} (${detail})`;
  });
  const ids = lacks.map(({ id }) => id);
  const problems = [...new Set(lacks.flatMap(({ problem }) => problem ?? []))];
  const whose = (problem: string) =>
    `${truncatedListText(lacks.flatMap((one) => (one.problem === problem ? one.id : [])))}: ${problem}`;
  const explained = problems.length > 1 ? problems.slice(0, MAX_NAMED).map(whose) : problems;
  const dumps = UNDUMPED.includes(cause) ? lastDumpsText(lost) : undefined;
  const first = cause === 'liveDatabase' ? advise`${fix} with ${dumpsPart(cluster)}` : fix;
  const step = fix.endsWith('.') ? fix : advise`${first}, and ${backUpAgain(cluster, mode)}.`;
  return {
    code: isKnown ? (cause as LackCause) : 'gap',
    label,
    text: [`${text}: ${truncatedListText(names)}.`, ...explained, dumps].filter(Boolean).join(' '),
    ...nextStep(advise`${step} If this is intended, run ${acknowledgeAdvice(cluster, ids)}.`),
  };
}

/** Replaces the reason `liveDatabase` once dumps are on. */
export function dumpsPendingReason(lacks: readonly Lack[], backUp: Advice): ProtectionReason {
  return {
    code: 'selectionWider',
    label: 'databases not dumped yet',
    text: `The backup was made before you turned dumps on, so it has only the files of the databases in ${truncatedListText(lacks.map(({ id }) => id))}.`,
    ...nextStep(backUp),
  };
}

const LOSS_WORDS = {
  unmounted: {
    label: 'disk not mounted',
    text: 'No longer found on their disks',
    fix: 'Stop its containers, mount the disk, start them',
  },
  emptied: {
    label: 'data was emptied',
    text: 'Emptied or replaced',
    fix: 'Mount the disk or restore the contents',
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
} satisfies Record<string, Words>;

/** A place that has lost its contents, and the ID of the last backup that has them. */
export interface KeptLoss {
  loss: Loss;
  keptIn: string | undefined;
  /** There may be backups that could not be listed. */
  hasUnlisted?: boolean | undefined;
}

export function lossReason(
  cause: keyof typeof LOSS_WORDS,
  losses: readonly KeptLoss[],
  cluster: string,
  mode?: string,
): ProtectionReason {
  const names = losses.map(({ loss: { id, mount = '/', inner = [], node, files, bytes } }) => {
    if (cause === 'moved') return `${id} (was on ${node ?? 'another node'})`;
    const had = bytes > 0 ? ` (had ${counted(files, 'file')}, ${bytesText(bytes)})` : '';
    return (
      id +
      (cause === 'unmounted'
        ? ` (had disks at ${[mount, ...inner].filter((one) => one !== '/').join(', ')})`
        : had)
    );
  });
  const backups = [...new Set(losses.flatMap(({ keptIn }) => keptIn ?? []))];
  const kept =
    backups.length === 0
      ? losses.some(({ hasUnlisted }) => hasUnlisted)
        ? 'It is not known whether a backup with the earlier contents is left.'
        : 'No backup with the earlier contents is left.'
      : `The earlier contents are kept in backup ${truncatedListText(backups, 3)}.`;
  const { label, text, fix } = LOSS_WORDS[cause];
  const ids = [...new Set(losses.map(({ loss }) => loss.id))];
  return {
    code: cause === 'unmounted' ? cause : 'emptied',
    label,
    text: `${text}: ${truncatedListText(names)}. ${kept}`,
    ...nextStep(
      advise`${fix}, and ${backUpAgain(cluster, mode)}. If this was intended, run ${acknowledgeAdvice(cluster, ids)}.`,
    ),
  };
}
