import { adviceOf, adviceText, type NextStep } from '../../core/advice';
import { canAcknowledge, CLUSTER_ID } from '../../core/protection/protection';
import {
  applicableEntries,
  type Action,
  type Fact,
  type List,
  type Notice,
  type Sheet,
} from '../../core/model/sheet';
import { reasonsByCause } from '../../core/verdict/reasonsByCause';
import type { Verdict, VerdictReason } from '../../core/verdict/verdict';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { entryKey, protectionSheet } from '../../sheets/protection';
import { verdictDisplay } from '../../sheets/clusterState';
import { editorAdvice } from '../ui/messages/errorMessage';
import { fixesOf, type Fix, silenceFixes } from '../ui/fixes';
import { CHANGE_CONNECTION, FIX_BUTTONS } from '../ui/messages/fixButtons';
import { clusterWarnings } from '../../sheets/cluster';
import { PERMISSIONS } from '../../core/config/permissions';
import { commands } from '../../ids';
import { withLocalTimes } from '../../text/localTime';
import { PALETTE_CAPABILITIES as CAN } from '../commands/paletteCapabilities';
import { isConnectionError } from './connectionError';
import { settingRows, type ShownCluster } from './clusterSettings';
import type { SettingButton } from './settingRow';

/** What a button does, where its title has no room for that. */
const HINTS: Readonly<Record<string, string>> = {
  [commands.allowRelay]: PERMISSIONS.relay.effect,
  [commands.dumpDatabases]:
    'Makes backups use the programs of each database, because files that are copied while it writes may be unusable.',
  [commands.chooseFolders]: 'Selects which of the folders that containers mount are backed up.',
  [commands.encryptBackups]: 'Encrypts future backups, and offers to encrypt the existing ones.',
  [commands.pruneCluster]:
    'Lists the backups that retention no longer keeps, and deletes them if you confirm.',
  [commands.removeLocation]: 'Stops copying backups to a location. The copies there are kept.',
  [commands.removeCluster]:
    'Stops making backups of this cluster. The cluster itself is not changed, and its backups are kept.',
  [commands.saveRecoverySheet]:
    'Saves a page to print, with the commands that restore this cluster even without Cluster Backup.',
};

const ACKNOWLEDGE = 'Acknowledge as Intended…';

/** Runs a command, or acknowledges places. */
export type PageButton = Fix | { title: string; places: string[] };

/** Returns the page of a cluster, with buttons for each problem and setting, and what the buttons do by their key. */
export function clusterPage(context: ShownCluster, now: Date) {
  const { verdict, lines } = context.state;
  const name = entryTitle(context.entry);
  const buttons = new Map<string, PageButton>();
  if (verdict === undefined) {
    const sheet: Sheet = { title: name, verdict: { tone: 'info', title: 'Listing the backups…' } };
    return { sheet, buttons };
  }
  const actionsOf = ({ text }: { text: string }, all: PageButton[]) =>
    all.map((button, at): Action => {
      // A click on a page that is out of date must not run the button of another reason.
      const on = `${button.title} ${text}`;
      buttons.set(on, button);
      return { id: 'fix', on, title: button.title, primary: at === 0 };
    });
  const reasons = verdict.reasons.map((reason) => ({
    ...reason,
    next: stepOnPage(reason, buttonsOf(context, reason)),
  }));
  const plain = protectionSheet(name, { ...verdict, reasons }, now, context.entry.definition);
  // The first notices are the reasons.
  const shown = reasonsByCause(verdict);
  const notices = applicableEntries(plain.notices).map((notice, at) => {
    const reason = shown[at];
    return reason === undefined
      ? notice
      : { ...notice, actions: actionsOf(reason, buttonsOf(context, reason)) };
  });
  const others = lines
    .filter(({ isReason }) => !isReason)
    .map((line): Notice => {
      // That button would open this page.
      const fixes = line.fixes.filter(({ type }) => type !== 'correct');
      const actions = actionsOf(line, fixesOnPage(context.entry, { ...line, fixes }));
      return { tone: line.severity, title: line.text, next: editorAdvice(line), actions };
    });
  const { entry } = context;
  const commandActions = (subject: string, all: List<SettingButton>) =>
    // All that these do needs the cluster's machine.
    applicableEntries(entry.silence ? [] : all).map(([title, command]): Action => {
      const on = `${title} ${subject}`;
      buttons.set(on, { title, command, argument: { entry } });
      return { id: 'fix', on, title, label: on, hint: HINTS[command] };
    });
  const settings = settingRows(context, now).map(
    ({ name: setting, value, details, tone, buttons: own }): Fact => [
      setting,
      value,
      { detail: applicableEntries(details).join(' '), tone, actions: commandActions(setting, own) },
    ],
  );
  const { tone } = verdictDisplay(context.state, now);
  const sheet: Sheet = {
    ...plain,
    ...(plain.verdict && { verdict: { ...plain.verdict, tone } }),
    notices: notices.toSpliced(shown.length, 0, ...others, ...furtherProblems(context)),
    sections: [{ id: 'settings', title: 'Settings', facts: settings }],
    // The settings already say so.
    ...(isOneSnapshot(verdict) && { tables: [] }),
    actions: commandActions(name, [
      ['Back Up Now', commands.createBackup],
      CAN.restore(entry) && ['Restore…', commands.restoreBackup],
      ['Save Recovery Sheet (Emergency Steps)…', commands.saveRecoverySheet],
    ]),
  };
  return { sheet, buttons };
}

/** The page stays open, because the removal can be undone. */
export function removedClusterPage(entry: ShownCluster['entry']): ReturnType<typeof clusterPage> {
  const verdict: Notice = {
    tone: 'info',
    title: 'This cluster is no longer in the configuration.',
  };
  return { sheet: { title: entryTitle(entry), verdict }, buttons: new Map() };
}

const isOneSnapshot = ({ protection = [] }: Verdict) =>
  protection.every(({ id, state }) => id === CLUSTER_ID && state === 'protected');

/** What can't be read, and what the cluster warns of. The tree has room for only one problem. */
function furtherProblems({ entry, state: { lines } }: ShownCluster): Notice[] {
  const isNamed = (message: string) => lines.some(({ text }) => text.includes(message));
  const unread = entry.unknown
    .filter(({ what, error }) => what !== 'import' && !isNamed(withLocalTimes(error.message)))
    .map(({ error }): Notice => ({
      tone: 'warning',
      title: error.message,
      next: editorAdvice(error),
    }));
  const warnings = clusterWarnings(entry).map((title): Notice => ({ tone: 'warning', title }));
  return [...unread, ...warnings];
}

function buttonsOf(context: ShownCluster, reason: VerdictReason): PageButton[] {
  const { entry, state } = context;
  if (entry.silence) return silenceFixes(entry);
  const backUp = { ...FIX_BUTTONS.backUp, argument: { entry } };
  // Acknowledging has its own button on this page.
  const others = reason.fixes.filter(
    ({ type }) => type !== 'acknowledge' && type !== 'acceptAsNormal',
  );
  // Once the cause is removed, a new backup ends such a reason.
  const fixes = fixesOnPage(entry, { ...reason, fixes: others }).map((fix) =>
    fix.command === FIX_BUTTONS.correct.command ? backUp : fix,
  );
  const places = (state.verdict?.protection ?? [])
    .filter((one) => canAcknowledge(one) && one.reason?.text === reason.text)
    .map(entryKey);
  if (places.length === 0) return fixes;
  // The next export would lack the same.
  return [...(reason.code === 'notExported' ? [] : fixes), { title: ACKNOWLEDGE, places }];
}

/** The page already shows the advice for a cluster that can't be reached, so it has the ways out instead of a review. */
const fixesOnPage: typeof fixesOf = (entry, problem) => {
  if (!isConnectionError(entry, problem.error)) return fixesOf(entry, problem);
  const tryAgain = { title: 'Try Again', command: commands.refreshClusters };
  return [CHANGE_CONNECTION, tryAgain].map(({ title, command }) => ({
    title,
    command,
    argument: { entry },
  }));
};

/** Names the buttons below the words, instead of the commands of the palette. */
function stepOnPage(step: NextStep, buttons: readonly PageButton[]): string {
  const advice = adviceOf(step).map((part) => {
    if (part.action === undefined) return part;
    const title = part.action === 'acknowledge' ? ACKNOWLEDGE : FIX_BUTTONS[part.action].title;
    return buttons.some((button) => button.title === title) ? { text: `"${title}"` } : part;
  });
  return editorAdvice({ next: adviceText(advice), advice });
}
