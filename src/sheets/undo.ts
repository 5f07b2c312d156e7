import { isWritten } from '../core/operations/undo/undoPlan';
import type {
  UndoAction,
  UndoChange,
  UndoChoices,
  UndoPlan,
  UndoResult,
  UndoSide,
  UndoVersion,
} from '../core/operations/undo/undoPlan';
import type { UndoOutcome } from '../core/ports';
import { applicableEntries } from '../core/sheet';
import type { Fact, Notice, Section, Sheet } from '../core/sheet';
import { defined } from '../core/util/defined';
import { shellWord } from '../text/escape';
import { bytesText, counted, countText, listText, truncatedListText } from '../text/figures';
import { acceptQuestion, planNotice, planNotices } from './planLines';
import { CHANGE_STATUSES } from './restoreChanges';

/** What an undo will do with an object, or has done. */
export const UNDO_STATUSES = {
  update: { badge: 'Revert', tone: 'info', icon: 'discard' },
  create: { badge: 'Restore', tone: 'good', icon: 'add' },
  delete: { badge: 'Delete', tone: 'info', icon: 'trash' },
  leave: { badge: 'Already undone', tone: 'info', icon: 'check' },
  conflict: CHANGE_STATUSES.conflict,
  cannot: { badge: 'Not undone', tone: 'warning', icon: 'circle-slash' },
  done: CHANGE_STATUSES.done,
  failed: CHANGE_STATUSES.failed,
  notReached: CHANGE_STATUSES.notReached,
  notChosen: CHANGE_STATUSES.notChosen,
} as const;

/** The three versions of a conflict, with their titles. */
export const UNDO_VERSIONS = [
  ['from', 'Before the change'],
  ['to', 'After the change'],
  ['now', 'Now'],
] as const;

const MAX_VALUE_LINES = 40;

function chosenWith({ changes }: UndoPlan, ...actions: UndoAction[]): UndoChange[] {
  return changes.filter(({ chosen, action }) => chosen && actions.includes(action));
}

/** Builds the sheet of an undo plan. It names every chosen object. */
export function undoSheet(plan: UndoPlan): Sheet {
  const section = (id: string, title: string, changes: UndoChange[]): Section => ({
    id,
    title: `${title} (${countText(changes.length)})`,
    notices: changes.map((change) => undoChangeNotice(change, plan.choices)),
  });
  return {
    title: `Undo plan: ${plan.cluster}`,
    verdict: undoVerdict(plan),
    facts: undoFacts(plan),
    sections: [
      section('leave', 'Nothing to do', chosenWith(plan, 'leave')),
      section('writes', 'Changes to undo', plan.changes.filter(isWritten)),
      section('cannot', "Changes that can't be undone", chosenWith(plan, 'cannot')),
      section('conflicts', 'Conflicts', chosenWith(plan, 'conflict')),
    ],
    notices: undoNotices(plan),
  };
}

export function undoFacts(plan: UndoPlan): Fact[] {
  const side = (title: string, { name, time }: UndoSide): Fact =>
    time === undefined ? [title, name] : [title, time, { as: 'time', detail: name }];
  const notChosen = plan.changes.filter(({ chosen }) => !chosen).length;
  return [
    side('Before the change', plan.from),
    plan.to.live
      ? ['After the change', 'The cluster as it is now']
      : side('After the change', plan.to),
    ['Not chosen', notChosen > 0 && counted(notChosen, 'object')],
  ];
}

export function undoNotices(plan: UndoPlan, { accept, answers } = plan.choices): Notice[] {
  const lines = planNotices(plan.items, (line) => planNotice(line, defined({ accept, answers })));
  return applicableEntries([...lines, plan.possible && safetyNotice(plan)]);
}

function safetyNotice({ safetyBackup }: UndoPlan): Notice {
  return safetyBackup
    ? {
        tone: 'info',
        icon: 'shield',
        title: 'Safety backups are made before and after the undo, so that you can undo it too.',
      }
    : { tone: 'warning', badge: 'Warning', title: "No safety backup: you can't undo this undo." };
}

/** Describes one object of a plan, with the three versions of a conflict. */
export function undoChangeNotice(change: UndoChange, choices: UndoChoices): Notice {
  const { path, chosen, action, target, reason, affects = [], deletes = [], conflict } = change;
  if (!chosen) return { ...UNDO_STATUSES.notChosen, title: path };
  const overwrites = conflict !== undefined && isWritten(change);
  return {
    ...UNDO_STATUSES[action],
    ...(overwrites && { tone: 'warning' }),
    title: `${path}${target ? ` as ${target}` : ''}${overwrites ? ' (overwrites a later change)' : ''}`,
    text: reason,
    questions: [undoAcceptQuestion(change, choices)],
    groups: [
      affects.length > 0 && { title: 'Also changes', lines: affects },
      deletes.length > 0 && { title: 'Also deletes', lines: deletes },
      ...(conflict ? UNDO_VERSIONS : []).map(([side, title]) => ({
        title,
        lines: undoVersionLines(conflict?.[side]),
      })),
    ],
    actions: [
      action === 'conflict' && {
        id: 'overwrite',
        on: path,
        title: 'Overwrite',
        command: `--overwrite ${shellWord(path)}`,
      },
    ],
  };
}

/** Returns the question whether to write an object despite its blocker, if that can be accepted. */
export function undoAcceptQuestion(
  { blocker, acceptable }: UndoChange,
  { accept = [] }: UndoChoices,
) {
  return acceptable && blocker !== undefined ? acceptQuestion(blocker, { accept }) : undefined;
}

/** Shows a version of a conflict. Remarks are in parentheses. */
export function undoVersionLines(version: UndoVersion | undefined): string[] {
  if (version === undefined) return ['(does not exist)'];
  const { text, size, truncated, facts } = version;
  const lines = text ? text.replace(/\n$/, '').split('\n') : [];
  const isCut = truncated === true || lines.length > MAX_VALUE_LINES;
  return applicableEntries([
    ...lines.slice(0, MAX_VALUE_LINES),
    text === '' && '(empty)',
    text === undefined && `(${bytesText(size)}, not shown)`,
    isCut && `(shortened from ${bytesText(size)})`,
    facts['Flags'] !== undefined && `(flags: ${facts['Flags']})`,
  ]);
}

/** `This undo will revert 2 objects and delete 1 object.` */
export function undoEffectText(plan: UndoPlan): string {
  const parts = (['update', 'create', 'delete'] as const).flatMap((action) => {
    const { length } = chosenWith(plan, action);
    const verb = UNDO_STATUSES[action].badge.toLowerCase();
    return length === 0 ? [] : `${verb} ${counted(length, 'object')}`;
  });
  return `This undo will ${listText(parts)}.`;
}

/** Says what an undo does not write. */
export function remainderTexts(conflicts: number, cannot: number): string[] {
  return applicableEntries([
    conflicts > 0 &&
      `${counted(conflicts, 'object was', 'objects were')} changed again, and ${conflicts === 1 ? 'is' : 'are'} kept.`,
    cannot > 0 && `${counted(cannot, 'change')} can't be undone.`,
  ]);
}

export function undoVerdict(plan: UndoPlan): Notice {
  const count = (wanted: string) => plan.items.filter(({ severity }) => severity === wanted).length;
  const rest = remainderTexts(
    chosenWith(plan, 'conflict').length,
    chosenWith(plan, 'cannot').length,
  );
  if (count('blocker') > 0) {
    const text = `The plan has ${counted(count('blocker'), 'blocker')}.`;
    return { tone: 'bad', title: 'This undo is not possible', text };
  }
  if (plan.possible) {
    const text = [undoEffectText(plan), ...rest].join(' ');
    const warnings = count('warning') > 0 ? `, with ${counted(count('warning'), 'warning')}` : '';
    if (rest.length > 0) return { tone: 'warning', title: `Ready to undo a part${warnings}`, text };
    return warnings
      ? { tone: 'warning', title: `Possible${warnings}`, text }
      : { tone: 'good', title: 'Ready to undo', text };
  }
  if (rest.length > 0) return { tone: 'warning', title: 'Nothing to write', text: rest.join(' ') };
  if (plan.changes.length === 0) {
    const text = `Nothing changed ${plan.to.live ? 'since the backup' : 'between the backups'}.`;
    return { tone: 'good', title: 'Nothing to do', text };
  }
  return plan.changes.some(({ chosen }) => chosen)
    ? { tone: 'good', title: 'Nothing to do', text: 'Everything you chose is already undone.' }
    : { tone: 'info', title: 'Nothing is chosen', text: 'Choose what to undo.' };
}

/** Builds the final confirmation in a terminal. `losses` are repeated even directly below the plan. */
export function undoConfirmation(plan: UndoPlan) {
  const overwritten = plan.changes.filter((one) => one.conflict && isWritten(one));
  const paths = overwritten.map(({ path }) => path);
  return {
    question: `Undo the changes in cluster "${plan.cluster}"? ${undoEffectText(plan)}`,
    losses: applicableEntries([
      safetyNotice(plan).title,
      ...plan.items.map(({ destructive, title }) => destructive && `${title}.`),
      paths.length > 0 && `Later changes will be lost from: ${truncatedListText(paths, 8)}.`,
    ]),
  };
}

/**
 * Returns the command that undoes an undo.
 *
 * @param options further words that the command needs, such as `--config` and its file
 */
export function revertCommand(
  { cluster }: UndoPlan,
  { from, to, only, except }: NonNullable<UndoResult['revert']>,
  options: readonly string[] = [],
): string {
  const choices = [
    ...only.flatMap((path) => ['--only', path]),
    ...except.flatMap((path) => ['--except', path]),
  ];
  const words = ['cluster-backup', 'undo', from, to, '--to', cluster, ...options, ...choices];
  return words.map(shellWord).join(' ');
}

/**
 * Builds the sheet of a finished undo. Problems come last, because a terminal shows the end of a long output.
 *
 * @param options as in `revertCommand`
 */
export function undoResultSheet(
  plan: UndoPlan,
  { outcomes, revert, safetyBackup, dataBackup, error }: UndoResult,
  options?: readonly string[],
): Partial<Sheet> & { verdict: Notice } {
  const having = (wanted: UndoOutcome['result']) =>
    outcomes.filter(({ result }) => result === wanted);
  const notices = (['done', 'conflict', 'notReached', 'failed'] as const)
    .flatMap(having)
    .map(({ path, result, message }) => ({ ...UNDO_STATUSES[result], title: path, text: message }));
  const rest = remainderTexts(
    chosenWith(plan, 'conflict').length + having('conflict').length,
    chosenWith(plan, 'cannot').length,
  );
  const sentences = applicableEntries([
    ...rest,
    having('conflict').length > 0 && 'To see the new conflicts, plan the undo again.',
    safetyBackup && `The previous state is in safety backup ${safetyBackup}.`,
    dataBackup &&
      `The deleted data is in safety backup ${dataBackup}. To get it back, restore that backup.`,
  ]);
  return {
    sections: [{ id: 'results', title: 'Results', notices }],
    verdict: {
      tone: error ? 'bad' : rest.length > 0 ? 'warning' : 'good',
      title: `Undid ${counted(having('done').length, 'change')} in "${plan.cluster}".`,
      text: sentences.join(' ') || undefined,
      actions: [
        revert && {
          id: 'revert',
          title: 'Undo This Undo…',
          command: revertCommand(plan, revert, options),
        },
      ],
    },
  };
}
