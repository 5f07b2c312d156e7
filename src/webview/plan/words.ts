import { defined } from '../../core/defined';
import { isHosted } from '../../core/plan';
import type { AnyPlan, PlannedChange, RestoreComparison } from '../../core/plan';
import { countActions, destructiveChanges } from '../../core/restoreChoices';
import type { PlanOutcome } from '../../app/messages/planMessages';
import type { Told } from '../shared/told';
import { counted } from '../../text/figures';

/** The plan in one sentence. */
export function verdict(plan: AnyPlan): Told {
  const { changes } = plan;
  const blockers = plan.items.filter((i) => i.severity === 'blocker').length;
  const warnings = plan.items.filter((i) => i.severity === 'warning').length;
  if (!plan.possible && blockers === 0 && changes !== undefined) {
    return nothingVerdict(changes);
  }
  if (!plan.possible) {
    return {
      tone: 'bad',
      icon: 'error',
      title: 'This restore is not possible',
      text:
        blockers === 1
          ? 'There is 1 blocker; see below.'
          : `There are ${counted(blockers, 'blocker')}; see below.`,
    };
  }
  const will = changes === undefined ? '' : `${willText(changes)} `;
  if (warnings > 0) {
    return {
      tone: 'notice',
      icon: 'warning',
      title: `Possible, with ${counted(warnings, 'warning')}`,
      text: `${will}${warnings === 1 ? 'Read it before you go on.' : 'Read them before you go on.'}`,
    };
  }
  const { conflict, cannot } = countActions(changes ?? []);
  if (conflict + cannot > 0) {
    return {
      tone: 'notice',
      icon: 'warning',
      title: `Possible, except for ${counted(conflict + cannot, 'object')}`,
      text: `${will}The list below shows the reason and your options for each object.`,
    };
  }
  return {
    tone: 'good',
    icon: 'pass-filled',
    title: 'Ready to restore',
    text: isHosted(plan)
      ? 'The platform can restore this backup. There are no blockers.'
      : `${will}The backup is intact. There are no blockers.`,
  };
}

/** `This restore will create 12 objects and change 1 object. 2 objects will lose existing data.` */
function willText(changes: readonly PlannedChange[]): string {
  const { create, update, conflict, cannot } = countActions(changes);
  const lost = destructiveChanges(changes).length;
  const told = [
    create > 0 ? `create ${counted(create, 'object')}` : undefined,
    update > 0 ? `change ${counted(update, 'object')}` : undefined,
  ].filter((part) => part !== undefined);
  const left = conflict + cannot;
  return [
    `This restore will ${told.join(' and ')}.`,
    lost > 0 ? `${counted(lost, 'object')} will lose existing data.` : undefined,
    left > 0
      ? `${counted(left, 'chosen object')} can’t be restored until you resolve a conflict or blocker.`
      : undefined,
  ]
    .filter((part) => part !== undefined)
    .join(' ');
}

function nothingVerdict(changes: readonly PlannedChange[]): Told {
  const chosen = changes.filter((change) => change.chosen);
  if (chosen.length === 0) {
    return {
      tone: 'info',
      icon: 'info',
      title: 'Nothing is chosen',
      text: 'Choose what to restore below.',
    };
  }
  if (chosen.every(({ action }) => action === 'leave')) {
    return {
      tone: 'good',
      icon: 'pass-filled',
      title: 'Nothing to do',
      text: 'Everything you chose already matches the backup.',
    };
  }
  const differing = chosen.filter(({ action }) => action === 'conflict').length;
  if (differing > 0) {
    return {
      tone: 'info',
      icon: 'question',
      title: `${counted(differing, 'object')} ${differing === 1 ? 'differs' : 'differ'} from the backup`,
      text: 'Choose what to replace.',
    };
  }
  return {
    tone: 'bad',
    icon: 'error',
    title: 'None of the chosen objects can be restored',
    text: 'The list below shows the reason and your options for each object.',
  };
}

const OUTCOMES: Readonly<Record<PlanOutcome['kind'], Told>> = {
  asked: {
    tone: 'info',
    icon: 'question',
    title: 'Waiting for your confirmation',
    text: 'Nothing has been changed yet. Confirm the restore in the dialog.',
  },
  running: {
    tone: 'info',
    icon: 'sync',
    title: 'Being restored',
    text: 'You can follow or cancel the restore in the notification. The plan stays open here.',
  },
  done: { tone: 'good', icon: 'pass-filled', title: 'Restored', text: 'The restore is complete.' },
  failed: {
    tone: 'bad',
    icon: 'error',
    title: 'The restore failed',
    text: 'See the log for details.',
  },
  cancelled: {
    tone: 'notice',
    icon: 'circle-slash',
    title: 'Cancelled',
    text: 'The restore did not finish.',
  },
};

/** How it went, with the caller's own words where there are any. */
export function outcome({ kind, message }: PlanOutcome): Told {
  return { ...OUTCOMES[kind], ...defined({ text: message }) };
}

const NAMES: Readonly<Record<string, string>> = {
  KVS: 'Keys',
  Service: 'Service instances',
  ServiceName: 'Services',
  Node: 'Nodes',
  Check: 'Health checks',
  Session: 'Sessions',
  ACLToken: 'ACL tokens',
  ACLPolicy: 'ACL policies',
  ACLRole: 'ACL roles',
  PreparedQuery: 'Prepared queries',
  ConfigEntry: 'Config entries',
  Intention: 'Intentions',
  Peering: 'Peerings',
  ConnectCA: 'CA roots',
  Volume: 'Volumes',
};

/** A record type in words, where it has common ones. */
export function rowName(name: string): string {
  return NAMES[name] ?? name;
}

/** What happens to a row: in a word, so that no colour has to say it. */
export function rowChange({
  now,
  after,
}: RestoreComparison): 'same' | 'more' | 'fewer' | 'unknown' {
  if (now === undefined) return 'unknown';
  return after === now ? 'same' : after > now ? 'more' : 'fewer';
}

/** The rows, those that change first, largest change first. */
export function orderedRows(rows: readonly RestoreComparison[]): RestoreComparison[] {
  const size = ({ now, after }: RestoreComparison) => Math.abs(after - (now ?? 0));
  return [...rows].sort(
    (a, b) => size(b) - size(a) || (rowName(a.name) < rowName(b.name) ? -1 : 1),
  );
}

/** What was answered, in words: the plan does not ask it any more. @param titles as `Capabilities.answers` */
export function answerTitle(
  answer: string,
  titles: Readonly<Record<string, string>> = {},
): string | undefined {
  const [kind, name] = answer.split(/(?<=^[^:]*:)/);
  const title = titles[kind ?? ''];
  return title === undefined || name === undefined ? title : `${title} ${name}`;
}
