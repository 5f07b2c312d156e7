import type { ShownPlan } from '../../runtime/messages/planMessages';
import type { ShownProblem } from '../../runtime/messages/shownProblem';
import type { ErrorInfo } from '../../core/errors';
import type {
  UndoAction,
  UndoChange,
  UndoChoices,
  UndoPlan,
  UndoResult,
  UndoVersion,
} from '../../core/operations/undo/undoPlan';
import { withAnswer, withBlockerAccepted } from '../../core/restoreChoices';
import { applicableEntries, errorNotice } from '../../core/sheet';
import type { Fact, Notice, Row, Section, Sheet, Table } from '../../core/sheet';
import { defined } from '../../core/util/defined';
import { planNotice, planNotices } from '../../sheets/planLines';
import { safetyBackupText } from '../../sheets/restore';
import {
  UNDO_STATUSES,
  UNDO_VERSIONS,
  undoAcceptQuestion,
  undoFacts,
  undoVerdict,
  undoVersionLines,
} from '../../sheets/undo';
import { pageText } from '../../text/escape';
import { counted, countText, truncatedListText } from '../../text/figures';
import { PLAN_AGAIN, resultNotices, resultVerdict } from '../commands/restore/undoResult';

export interface UndoPageState extends Pick<ShownPlan, 'reverts'> {
  plan: UndoPlan;
  /** The earlier backup first. There is only one if the later side is the cluster as it is now. */
  backupNames: readonly string[];
  /** The latest choices. The plan has older ones while it is being updated. */
  choices: UndoChoices;
  busy?: 'planning' | 'asked' | 'running';
  /** Why the plan could not be updated. */
  problem?: ShownProblem;
  /** Why the undo ended without a result. */
  stopped?: ErrorInfo;
  result?: UndoResult;
}

const MAX_CONFLICTS = 200;
const MAX_KEPT_NAMES = 200;
const MAX_PREVIEW_LINES = 6;
const MAX_PREVIEW_LENGTH = 300;

const DONE_WORDS: Partial<Record<UndoAction, string>> = {
  update: 'Reverted',
  create: 'Restored',
  delete: 'Deleted',
};

/** What needs attention comes first. */
const STATUS_ORDER = ['failed', 'notReached', 'conflict', 'delete', 'update', 'create', 'done'];

/** Whether the plan on the page is up to date, and has something to write. */
export function canStartUndo({ plan, busy, problem, stopped, result }: UndoPageState): boolean {
  return plan.possible && (busy ?? problem ?? stopped ?? result) === undefined;
}

/** Returns the choices after a question of the page was answered. The key of a conflict's question is its path. */
export function withUndoAnswer(state: UndoPageState, key: string, value: unknown): UndoChoices {
  const { choices } = state;
  const [, kind, name = ''] = /^(accept|answer):(.*)/.exec(key) ?? [];
  if (kind === undefined) return withOverwrite(state, key, value === true);
  const { accept = [], answers = {} } = choices;
  const answered =
    kind === 'accept'
      ? withBlockerAccepted({ accept }, name, value === true)
      : withAnswer({ answers }, name, typeof value === 'string' ? value : '');
  return { ...choices, ...defined({ accept: answered.accept, answers: answered.answers }) };
}

/** Returns the choices after a conflict's checkbox was changed. They overwrite nothing else. */
export function withOverwrite(
  { plan, choices }: UndoPageState,
  path: string,
  isOn: boolean,
): UndoChoices {
  const selected = typeof choices.overwrite === 'object' ? choices.overwrite : [];
  const others = selected.filter((one) => one !== path);
  const overwrite = isOn ? [...others, path] : others;
  const folders = overwrite.filter((one) => one.endsWith('/'));
  const keep = plan.changes
    .map((change) => change.path)
    .filter((one) => folders.some((folder) => one.startsWith(folder)) && !overwrite.includes(one));
  return { ...choices, overwrite, keep };
}

/** Returns the objects to overwrite whose version in a newer plan is not the one that the page showed. */
export function unseenOverwrites({ plan, choices }: UndoPageState, newer: UndoPlan): string[] {
  const seen = new Map(plan.changes.map(({ path, version }) => [path, version]));
  const selected = new Set(typeof choices.overwrite === 'object' ? choices.overwrite : []);
  return newer.changes
    .filter(({ path, version }) => selected.has(path) && seen.get(path) !== version)
    .map(({ path }) => path);
}

function afterCancelText({ safetyBackup }: UndoPlan): string {
  const previous = ' If so, the previous state is in the newest "Safety backup (before undo)".';
  return `Some changes may already be undone.${safetyBackup ? previous : ''} ${PLAN_AGAIN}`;
}

/** Builds the page of an undo. Unlike a terminal, it has a table that can be filtered, and checkboxes. */
export function undoPageSheet(state: UndoPageState): Sheet {
  const { plan, backupNames, busy, stopped, result, reverts } = state;
  const subject = reverts
    ? 'Reverts a restore.'
    : `Changes ${plan.to.live ? 'since' : 'between'} "${backupNames.join('" and "')}".`;
  const isOver = (stopped ?? result) !== undefined;
  const status =
    busy === 'planning'
      ? 'Updating the plan…'
      : !isOver && busy !== 'running' && 'Nothing has been changed yet.';
  const { accept, answers } = state.choices;
  const lines = planNotices(applicableEntries([...plan.items, reverts?.stays]), (line) =>
    planNotice(line, defined({ accept, answers })),
  );
  const having = (wanted: Notice['tone']) =>
    (isOver ? [] : lines).filter(({ tone }) => tone === wanted);
  const isAsking = ({ questions }: Notice) => applicableEntries(questions).length > 0;
  const notes = having('info').filter((note) => !isAsking(note));
  const kept = plan.changes.filter(({ chosen, action }) => chosen && action === 'leave');
  return {
    title: `${result ? 'Undo result' : 'Undo plan'}: ${plan.cluster}`,
    subtitle: applicableEntries([subject, status]).join(' '),
    verdict: verdictOf(state),
    actions: actionsOf(state, isOver),
    notices: result ? resultNotices(result) : having('bad'),
    tables: [!stopped && changesTable(state)],
    sections: [
      !isOver && conflictsSection(state),
      !isOver && {
        id: 'items',
        title: 'Before you undo',
        notices: [...blockerNotices(state), ...having('warning')],
      },
      {
        id: 'choices',
        title: 'Choices',
        questions: having('info').flatMap(({ title, text = '', questions }) =>
          applicableEntries(questions).map((one) => ({ ...one, effect: `${title}. ${text}` })),
        ),
      },
      {
        id: 'kept',
        title: `${counted(kept.length, 'change is', 'changes are')} already undone`,
        text:
          truncatedListText(
            kept.map(({ path }) => pageText(path)),
            MAX_KEPT_NAMES,
          ) || undefined,
        folded: true,
      },
      {
        id: 'notes',
        title: counted(notes.length, 'note'),
        notices: notes.map((note) => ({ ...note, badge: undefined })),
        folded: true,
      },
      {
        id: 'facts',
        title: 'Details',
        facts: [
          ...undoFacts(plan),
          ['Safety backup', result?.safetyBackup, { as: 'code' }],
          ['Safety backup of the deleted data', result?.dataBackup, { as: 'code' }],
        ],
        folded: true,
      },
    ],
  };
}

function verdictOf({ plan, busy, problem, stopped, result, reverts }: UndoPageState): Notice {
  if (result) return resultVerdict(plan, result);
  if (stopped?.category === 'cancelled')
    return { ...errorNotice(stopped), title: 'Cancelled', next: afterCancelText(plan) };
  if (stopped) return { ...errorNotice(stopped), title: 'The undo failed', text: stopped.message };
  if (problem)
    return {
      ...errorNotice(problem),
      title: 'The plan could not be updated',
      text: problem.message,
    };
  if (busy === 'running')
    return { tone: 'info', title: 'Undoing the changes', text: 'Follow it in the notification.' };
  const verdict = undoVerdict({
    ...plan,
    items: applicableEntries([...plan.items, reverts?.stays]),
  });
  return plan.possible
    ? { ...verdict, text: `${verdict.text ?? ''} ${safetyBackupText(plan)}` }
    : verdict;
}

function actionsOf(state: UndoPageState, isOver: boolean): Sheet['actions'] {
  const { plan, busy, problem } = state;
  if (busy === 'running') return [{ id: 'cancel', title: 'Cancel' }];
  const isBusy = busy !== undefined;
  return [
    !isOver && {
      id: 'undo',
      title: 'Undo…',
      icon: 'discard',
      primary: plan.possible,
      disabled: !plan.possible || problem !== undefined,
      busy: isBusy,
      hint: 'Asks you to confirm before anything is changed',
    },
    !isOver && plan.changes.length > 1 && { id: 'choose', title: 'Choose Changes…' },
    {
      id: 'replan',
      title: 'Plan Again',
      icon: 'refresh',
      busy: isBusy,
      hint: 'Reads the cluster again, and shows what is left to undo',
    },
  ];
}

/** One notice for each blocker that can be accepted, because the answer applies to all objects that have it. */
function blockerNotices({ plan, choices }: UndoPageState): Notice[] {
  const blocked = plan.changes.filter(({ chosen, acceptable }) => chosen && acceptable);
  const byCode = new Map(blocked.map((change) => [change.blocker, change]));
  return [...byCode].map(([code, example]) => {
    const paths = blocked.flatMap(({ path, blocker }) => (blocker === code ? pageText(path) : []));
    return {
      tone: 'warning',
      title: truncatedListText(paths),
      text: example.reason,
      questions: [undoAcceptQuestion(example, choices)],
    };
  });
}

function conflictsSection({ plan, choices, busy }: UndoPageState): Section | undefined {
  const conflicts = plan.changes.filter(({ chosen, conflict }) => chosen && conflict);
  if (conflicts.length === 0) return undefined;
  const notice = ({ path, reason, conflict }: UndoChange): Notice => ({
    ...UNDO_STATUSES.conflict,
    title: pageText(path),
    text: reason,
    facts: UNDO_VERSIONS.map(([side, title]) => versionFact(title, conflict?.[side])),
    questions: [
      {
        key: path,
        title: conflict?.from
          ? 'Overwrite with the version from before the change'
          : 'Delete it anyway',
        value: choices.overwrite?.includes(path) === true,
        disabled: busy === 'running',
      },
    ],
    actions: [
      { id: 'diff', on: path, title: 'Compare Before with Now', icon: 'diff' },
      { id: 'later', on: path, title: 'Compare After with Now', icon: 'diff' },
    ],
  });
  const more =
    conflicts.length > MAX_CONFLICTS
      ? ` The first ${MAX_CONFLICTS} are shown here. To see others, choose fewer changes.`
      : '';
  return {
    id: 'conflicts',
    title: `Conflicts (${countText(conflicts.length)})`,
    text: `Changed again since, and kept unless you overwrite them.${more}`,
    notices: conflicts.slice(0, MAX_CONFLICTS).map(notice),
  };
}

function versionFact(title: string, version: UndoVersion | undefined): Fact {
  const lines = undoVersionLines(version).map(pageText);
  if (version?.text === undefined) return [title, lines.join(' ')];
  const preview = lines.slice(0, MAX_PREVIEW_LINES).join('\n').slice(0, MAX_PREVIEW_LENGTH);
  const isCut = preview !== lines.join('\n');
  const remarks = applicableEntries([
    isCut && 'Shortened. A comparison shows the whole value.',
    version.masked && 'Secrets are masked.',
  ]);
  const detail = remarks.join(' ') || undefined;
  return [title, isCut ? `${preview}…` : preview, { as: 'code', detail }];
}

function changesTable({ plan, result, reverts }: UndoPageState): Table | undefined {
  const chosen = plan.changes.filter((change) => change.chosen);
  const listed = chosen.filter(({ action }) => action !== 'leave');
  if (listed.length === 0) return undefined;
  const outcomes = new Map(result?.outcomes.map((outcome) => [outcome.path, outcome]));
  const row = ({ path, action, target, reason, affects = [], deletes = [] }: UndoChange): Row => {
    const outcome = outcomes.get(path);
    const status = outcome?.result ?? action;
    const { badge, tone, icon } = UNDO_STATUSES[status];
    const isWritten = outcome === undefined || status === 'done';
    const order = STATUS_ORDER.indexOf(status);
    const also = outcome ? 'Also changed' : 'Also changes';
    const lines = [
      target && `New name: ${target}`,
      ...affects.map((one) => `${also} ${one}`),
      ...deletes.map((one) => `${outcome ? 'Also deleted' : 'Also deletes'} ${one}`),
    ];
    return {
      cells: [
        path,
        {
          text: (status === 'done' ? DONE_WORDS[action] : undefined) ?? badge,
          tone,
          icon,
          value: order < 0 ? STATUS_ORDER.length : order,
        },
        {
          // The plan's reason says what will happen.
          text: (outcome ? outcome.message : reason) ?? '',
          lines: isWritten ? lines.filter((line) => line !== undefined) : [],
        },
      ],
      open: { id: 'diff', on: path, title: 'Show the difference' },
      actions: [
        { id: 'history', on: path, title: `Show History of ${pageText(path)}`, icon: 'history' },
      ],
    };
  };
  const others = plan.changes.length - chosen.length;
  return {
    id: 'undone',
    title: result ? 'Result' : 'What changes',
    first: true,
    noun: ['object', 'objects'],
    about:
      others > 0 && reverts === undefined
        ? `${counted(others, 'other change is', 'other changes are')} not chosen.`
        : undefined,
    columns: [{ title: 'Object' }, { title: result ? 'Result' : 'Action' }, { title: 'Details' }],
    sortBy: 1,
    rows: listed.map(row),
  };
}
