import { halfRestoredText } from '../core/backups/halfRestored';
import { SAFETY_BACKUP } from '../core/backups/safetyName';
import type { ErrorInfo } from '../core/errors';
import type { HostedBackup, HostedPart, HostedState } from '../core/model/model';
import { originOf, parseScheduledLabel } from '../core/backups/hostedPolicy';
import { isRefused } from '../core/backups/platformBackups';
import {
  applicableEntries,
  type Fact,
  type Notice,
  type Sheet,
  type Table,
  type Tone,
} from '../core/model/sheet';
import { FACT } from '../core/model/backupFacts';
import { ageText, bytesText, capitalised } from '../text/figures';
import { timeText } from '../text/localTime';
import { utcTimeText } from '../text/terminal';
import { type BackupContext, modeFact, ORIGIN_TEXTS, retentionFacts } from './backup';

/** A backup, a component or a restore. */
type WithState = Omit<HostedPart, 'name'>;

export const HOSTED_STATES: Record<HostedState, { word: string; icon: string; tone: Tone }> = {
  inProgress: { word: 'in progress', icon: 'sync', tone: 'info' },
  ready: { word: 'ready', icon: 'pass', tone: 'good' },
  failed: { word: 'failed', icon: 'error', tone: 'bad' },
  restoring: { word: 'being restored', icon: 'history', tone: 'info' },
  deleting: { word: 'being deleted', icon: 'trash', tone: 'info' },
  unknown: { word: 'state unknown', icon: 'question', tone: 'warning' },
};

/**
 * Returns how a state is shown.
 *
 * @param successLabel the word for the state `ready`
 */
export function hostedStateDisplay({ state, stateText, error }: WithState, successLabel = 'ready') {
  const display = HOSTED_STATES[state];
  const word =
    state === 'ready' ? successLabel : (state === 'unknown' && stateText) || display.word;
  const noReason = state === 'failed' ? 'The platform does not say why it failed.' : undefined;
  return { ...display, word, reason: error ?? noReason };
}

const booleanText = (value: boolean | undefined, yes = 'yes', no = 'no') =>
  value === undefined ? undefined : value ? yes : no;

function originText(backup: HostedBackup): string | undefined {
  const origin = originOf(backup);
  if (origin !== undefined) return ORIGIN_TEXTS[origin];
  return booleanText(backup.automated, 'automated', 'manual');
}

/** The end of a name that was generated for a backup: its time, and perhaps its label. */
const GENERATED_NAME = /-\d{8}T\d{6}Z(?:-(?<label>.+?))?(?:\.tar)?$/;

/** Returns the label, else the time, which is a better title than an ID or a generated name. */
export function hostedLabel(
  backup: HostedBackup,
  time: (iso: string) => string = timeText,
): string {
  const { id, created, name } = backup;
  if (originOf(backup) === 'safety') return SAFETY_BACKUP;
  if (created === undefined) return name;
  if (name === id || parseScheduledLabel(backup)) return time(created);
  const generated = GENERATED_NAME.exec(name);
  return generated ? (generated.groups?.['label'] ?? time(created)) : name;
}

/** Returns enough facts to recognize a backup on a platform, under the names that those of any backup have. */
export function hostedFacts(backup: HostedBackup): Fact[] {
  return [
    ['ID', backup.id, { as: 'code' }],
    [FACT.source, backup.group],
    [FACT.origin, originText(backup), { row: originOf(backup) !== 'safety' }],
    [FACT.created, backup.created, { as: 'time', row: true }],
    [FACT.size, backup.bytes, { as: 'bytes', row: true }],
  ];
}

export function hostedVerdict(backup: HostedBackup): Notice & { icon: string } {
  const { state, restore, halfRestored } = backup;
  const { tone, icon, word, reason } = hostedStateDisplay(backup);
  if (state === 'unknown')
    return { tone, icon, title: 'State not known', text: `The platform reports “${word}”.` };
  if (state !== 'ready') return { tone, icon, title: capitalised(word), text: reason };
  if (isRefused(backup))
    return { tone: 'bad', icon: 'error', title: 'Not restorable', text: String(restore) };
  const next = 'Restore another backup, unless you need exactly this data.';
  if (halfRestored)
    return {
      tone: 'warning',
      icon: 'warning',
      title: 'Half-restored data',
      text: halfRestoredText(halfRestored),
      next,
    };
  const text =
    originOf(backup) === 'safety'
      ? 'It has the state from before a restore. Restore it only to go back.'
      : `The platform reports that this backup ${restore === true ? 'can be restored' : 'is complete'}.`;
  return { tone, icon, title: 'Ready', text, next: reason };
}

/** The state of the last request to the platform. */
export interface ListingState {
  /** The platform no longer lists the backup. */
  gone?: boolean;
  asking?: boolean;
  error?: ErrorInfo | undefined;
}

export function outdatedNotice({ gone, asking, error }: ListingState): Notice | undefined {
  const outdated = { tone: 'warning', next: 'The last known details are shown below.' } as const;
  if (gone) {
    const text = 'It was deleted, or it has expired.';
    return { ...outdated, icon: 'trash', title: 'No longer listed by the platform', text };
  }
  const title = asking ? 'Loading from the platform…' : 'Could not load from the platform';
  return error && { ...outdated, title, text: `${error.message} ${error.next}`, code: error.code };
}

/** Like `backupSheet`, from what a platform reports instead of a manifest. */
export function hostedSheet(
  backup: HostedBackup,
  context: BackupContext,
): Sheet & { verdict: Notice & { icon: string } } {
  const { id, name, parts = [], restores = [], fetch, encrypted } = backup;
  const platform = context.system?.capabilities.hosted;
  const partFact = (part: HostedPart): Fact => {
    const { word, reason, tone } = hostedStateDisplay(part);
    return [part.name, word, { detail: reason, tone }];
  };
  const restoreNotices = restores.map((restore, at): Notice => {
    const { tone, icon, word, reason } = hostedStateDisplay(restore, 'done');
    const facts: Fact[] = [['Time', restore.at, { as: 'time' }], ...restore.parts.map(partFact)];
    return {
      tone,
      icon,
      title: `Restore ${restores.length - at} from this backup: ${word}`,
      text: reason,
      facts,
    };
  });
  const instead = context.system?.capabilities.exports
    ? ' An export is a separate file, made from the running cluster.'
    : '';
  const noDownload = platform?.download ? fetch : `The platform offers no download.${instead}`;
  return {
    title: hostedLabel(backup, context.time),
    verdict: hostedVerdict(backup),
    facts: [
      ...hostedFacts(backup),
      ['Name', !id.startsWith(name) && name, { as: 'code' }],
      ...retentionFacts(backup.pinned, context),
      [FACT.stored, platform?.title.toLowerCase(), { detail: backup.where }],
      [FACT.copy, typeof noDownload === 'string' && `Not possible. ${noDownload}`],
      [FACT.encryption, booleanText(encrypted, 'With a passphrase', 'Not encrypted')],
      ['Covers', platform?.covers],
      modeFact(backup.mode, context),
      ...backup.facts.filter(([fact]) => platform?.shownFacts?.includes(fact)),
    ],
    sections: [
      { id: 'parts', title: 'Components', facts: parts.map(partFact) },
      { id: 'restores', title: 'Restores of this backup', notices: restoreNotices },
    ],
  };
}

/**
 * Builds a table of backups. Columns without any value are omitted.
 *
 * @param options.wide adds the platform's own facts
 */
export function hostedTable(
  backups: readonly HostedBackup[],
  { group, wide }: { group?: string | undefined; wide?: boolean | undefined },
  now: Date,
): Table {
  const stateLabel = (of: WithState) =>
    of.state === 'failed' ? 'FAILED' : hostedStateDisplay(of).word;
  const records = backups.map((backup) => {
    const { id, name, created, bytes, restore, restores: [last, ...earlier] = [] } = backup;
    return new Map<string, string | undefined>([
      [group ?? 'Group', group && (backup.group ?? '-')],
      ['ID', id],
      ['Name', name === id ? undefined : name],
      [
        'State',
        backup.halfRestored && backup.state === 'ready' ? 'HALF RESTORED' : stateLabel(backup),
      ],
      ['Components', backup.parts?.map((part) => `${part.name}: ${stateLabel(part)}`).join(', ')],
      [
        'Restores',
        last && stateLabel(last) + (earlier.length > 0 ? `, ${earlier.length} before` : ''),
      ],
      [FACT.origin, originText(backup)],
      ['Pinned', backup.pinned && 'yes'],
      [FACT.created, created ? utcTimeText(created) : '-'],
      ['Age', created ? ageText(created, now) : '-'],
      [FACT.size, bytes === undefined ? '-' : bytesText(bytes)],
      ['Encrypted', booleanText(backup.encrypted)],
      ['Restorable', restore && booleanText(restore === true)],
      ['Location', backup.where],
      ...(wide ? backup.facts : []),
    ]);
  });
  const all = new Set(records.flatMap((record) => [...record.keys()]));
  const titles = [...all].filter((title) => records.some((record) => record.get(title)));
  return {
    id: 'hosted',
    title: '',
    noun: ['backup', 'backups'],
    columns: titles.map((title) => (title === FACT.size ? { title, figures: 'bytes' } : { title })),
    rows: records.map((record) => ({ cells: titles.map((title) => record.get(title) || '-') })),
  };
}

/** Returns the errors of a backup and of its components, one sentence each. */
export function hostedProblems({ name, error, parts = [] }: HostedBackup): string[] {
  return applicableEntries([
    error && `${name} failed: ${error}`,
    ...parts.map((part) => part.error && `${part.name} of ${name} failed: ${part.error}`),
  ]);
}
