import { newestRestorable } from '../../core/backups/restorable';
import {
  type ClusterEntry,
  entryTitle,
  type OnMachine,
  type Silence,
} from '../../runtime/cluster/clusterEntry';
import type { RowButton, ShownCluster } from '../../runtime/messages/overviewMessages';
import type { Backup } from '../../core/backups/backup';
import { locationText } from '../../core/copies/copyAddress';
import { applicableEntries } from '../../core/model/sheet';
import { commands } from '../../ids';
import {
  type ClusterState,
  otherProblemLabels,
  SCHEDULES_NOT_RUNNING,
  silentState,
  verdictDisplay,
} from '../../sheets/clusterState';
import { machineTitle } from '../../sheets/silence';
import { RESTORE_UNFINISHED } from '../../sheets/unfinished';
import { ageText, counted } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { copyTargets } from '../store/copyLocations';
import { type Fix, fixesOf, silenceFixes } from '../ui/fixes';
import { isPlatformUnread } from '../ui/setupSteps';

/** A cluster, and all that is known about it. */
export interface ClusterFindings {
  entry: ClusterEntry;
  state: ClusterState;
  /** In the backup folder, at locations and on the platform; newest first. */
  backups: readonly Backup[];
  /** The platform has a schedule of its own. */
  isAutomated?: boolean;
}

type Action = Fix & RowButton;
type Fact = ShownCluster['facts'][number];

/** The page gets no command, and sends back only the title. */
const buttonOf = ({ title, isFix }: Action): RowButton => ({ title, isFix });

/** Returns a cluster as the overview shows it, and its actions by title. */
export function clusterSummary(findings: ClusterFindings, now: Date) {
  const { entry, state } = findings;
  const { definition, key } = entry;
  const step = nextStepOf(findings);
  const needsBackup = step?.command === commands.createBackup;
  const nextStep = needsBackup ? undefined : step;
  const argument = { entry };
  const verbs = applicableEntries<Action>([
    !state.silence && {
      title: 'Back Up',
      command: commands.createBackup,
      argument,
      isFix: needsBackup,
    },
    !state.silence && { title: 'Restore…', command: commands.restoreBackup, argument },
    { title: 'Details', command: commands.showProtection, argument },
  ]);
  // One line. All else is on the cluster's page.
  const facts = state.silence
    ? lastSeenFacts(entry, now)
    : applicableEntries([
        countFact(findings, now),
        scheduleFact(findings, now),
        copiesFact(findings),
      ]);
  const shown: ShownCluster = {
    key,
    name: entryTitle(entry),
    type: { title: definition.title, icon: definition.icon },
    state: state.verdict?.state ?? 'unchecked',
    verdict: verdictDisplay(state, now),
    problems: state.silence ? silenceTexts(state.silence) : otherProblemLabels(state),
    ...(state.silence && { isRemembered: true }),
    explanation: state.lines
      .slice(0, 3)
      .map(({ text }) => text)
      .join(' '),
    verbs: verbs.map(buttonOf),
    nextStep: nextStep && buttonOf(nextStep),
    facts,
    canCompare: definition.capabilities.inside !== undefined,
  };
  const actions = applicableEntries([...verbs, nextStep]);
  return { shown, actions: new Map(actions.map((action) => [action.title, action])) };
}

function nextStepOf({ entry, state }: ClusterFindings): Action | undefined {
  const argument = { entry };
  // An unfinished restore comes first, because programs are stopped.
  if (state.lines.some(({ code }) => code === RESTORE_UNFINISHED))
    return {
      title: 'Show Unfinished Restore',
      command: commands.resolveRestore,
      argument,
      isFix: true,
    };
  const [fix] = state.lines.flatMap((problem) => fixesOf(entry, problem));
  return fix && { ...fix, isFix: true };
}

/** Returns the lane of a machine whose clusters are not known, and its actions by title. */
export function machineSummary(
  machine: OnMachine & { silence: Silence },
  now: Date,
): ReturnType<typeof clusterSummary> {
  const state = silentState(machine.silence);
  const fixes = silenceFixes(machine);
  const name = machineTitle(machine);
  return {
    shown: {
      key: `machine ${name}`,
      name,
      type: { title: 'Server', icon: 'server' },
      state: state.verdict?.state ?? 'unchecked',
      verdict: verdictDisplay(state, now),
      problems: silenceTexts(machine.silence),
      explanation: machine.silence.error?.message ?? '',
      verbs: [],
      nextStep: fixes[0] && { title: fixes[0].title, isFix: true },
      facts: [],
      canCompare: false,
    },
    actions: new Map(fixes.map((fix) => [fix.title, fix])),
  };
}

/** The verdict says only since when nothing is known. */
function silenceTexts({ error }: Silence): string[] {
  return applicableEntries([error?.message]);
}

function lastSeenFacts(entry: ClusterEntry, now: Date): Fact[] {
  const newest = newestRestorable(entry.backups, entry.config, now);
  return applicableEntries([
    newest && { icon: 'archive', text: `Last seen backup: ${timeText(newest.created, now)}` },
    ...copyTargets(entry).map(({ to }) => ({
      icon: 'cloud',
      text: `Location: ${locationText(to)}`,
    })),
  ]);
}

function scheduleFact(findings: ClusterFindings, now: Date): Fact | undefined {
  const { entry, state } = findings;
  const fact = (text: string) => ({ icon: 'calendar', text });
  if (state.lines.some(({ code }) => code === SCHEDULES_NOT_RUNNING))
    return fact('Schedules are not running');
  if (state.next !== undefined) {
    const time = state.next > now.getTime() ? timeText(state.next, now) : 'now';
    if (state.needsEditor) return fact(`Next backup due ${time}, if VS Code is open`);
    return fact(
      `Next backup due ${time}${state.isRunnerUnknown ? ', if schedules are running' : ''}`,
    );
  }
  // There is a schedule, but its next time depends on backups that are not known.
  if ((entry.config.policy?.schedules ?? []).length > 0) return fact('Next backup not known');
  if (findings.isAutomated) return fact('Scheduled by the platform');
  return fact(isPlatformUnread(entry, state.verdict) ? 'Schedule not known' : 'No schedule');
}

/** Counts the copies of the backup that the verdict rests on. */
function copiesFact({ entry, state, backups }: ClusterFindings): Fact | undefined {
  if (entry.dependsOnPlatform) {
    const text = state.verdict?.onlyOnPlatform
      ? 'Stored only on the platform'
      : 'Stored on the platform';
    return { icon: 'cloud', text };
  }
  const locations = copyTargets(entry).map(({ to }) => to);
  if (locations.length === 0) return { icon: 'cloud', text: 'No second copy' };
  if (state.verdict === undefined) return undefined;
  const backup = backups.find(({ id }) => id === state.verdict?.backup?.id);
  const { length } = locations
    .filter((to) => backup?.copies?.includes(to) || backup?.intactCopy === to)
    .filter((to) => !entry.goneCopies?.get(to)?.includes(backup?.id ?? ''));
  const text = (where: string) => ({ icon: 'cloud', text: `Copied to ${where}` });
  const all = counted(locations.length, 'location');
  if (length < locations.length) return text(`${length} of ${all}`);
  const { sameDisk = [] } = entry;
  // A location on the same disk is lost with the backup folder, so it does not count.
  const elsewhere = locations.length - sameDisk.length;
  return text(elsewhere > 0 ? counted(elsewhere, 'other location') : 'the same disk');
}

function countFact({ backups, state }: ClusterFindings, now: Date): Fact | undefined {
  if (backups.length === 0) return undefined;
  const undated = backups.filter((backup) => backup.undated).length;
  // A verdict's label shows its reason in place of the age.
  const used = state.verdict?.reasons.length ? state.verdict.backup : undefined;
  const text = applicableEntries([
    counted(backups.length, 'backup'),
    used &&
      !used.undated &&
      `newest restorable ${ageText(used.created, now.getTime() + (state.clockOffsetMs ?? 0))}`,
    undated > 0 && `${undated} without a known time`,
  ]);
  return { icon: 'archive', text: text.join(', ') };
}
