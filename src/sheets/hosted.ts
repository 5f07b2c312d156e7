import { halfRestoredText } from '../core/backups/halfRestored';
import { SAFETY_LABEL } from '../core/backups/hostedPolicy';
import { SAFETY_BACKUP } from '../core/backups/safetyName';
import type { ErrorInfo } from '../core/errors';
import type { HostedBackup, HostedPart, HostedState } from '../core/model';
import { parseScheduledLabel } from '../core/backups/hostedPolicy';
import type { SystemDefinition } from '../core/ports';
import type { RetentionDecision } from '../core/retention/decide';
import { applicableEntries } from '../core/sheet';
import type { Fact, Notice, Sheet, Table, Tone } from '../core/sheet';
import { ageText, bytesText } from '../text/figures';
import { timeText } from '../text/localTime';
import { utcTimeText } from '../text/terminal';

/** A backup on a platform, and its cluster. */
export interface HostedSubject {
  entry: { definition: SystemDefinition; config: { name: string } };
  hosted: HostedBackup;
  /** What the policy decided, if it prunes on the platform. */
  decision?: RetentionDecision | undefined;
}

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
 * Returns how a state is shown. `text` adds the platform's own term.
 *
 * @param successLabel the word for the state `ready`
 */
export function hostedStateDisplay({ state, stateText, error }: WithState, successLabel = 'ready') {
  const display = HOSTED_STATES[state];
  const word =
    state === 'ready' ? successLabel : (state === 'unknown' && stateText) || display.word;
  const text = stateText === '' || stateText === word ? word : `${word} (${stateText})`;
  const noReason = state === 'failed' ? 'The platform does not say why it failed.' : undefined;
  return { ...display, word, text, reason: error ?? noReason };
}

const booleanText = (value: boolean | undefined, yes = 'yes', no = 'no') =>
  value === undefined ? undefined : value ? yes : no;

const hostedOriginText = ({ automated, scheduledAt }: HostedBackup) =>
  scheduledAt !== undefined ? 'scheduled' : booleanText(automated, 'automated', 'manual');

/** A platform that reports whether a backup can be restored may not report when it finished. */
export const isUnfinished = ({ finished, restore }: HostedBackup) =>
  finished === undefined && restore === undefined;

export const isUnusable = ({ state, restore }: HostedBackup) =>
  state === 'ready' && typeof restore === 'string';

/** The end of a name that was generated for a backup: its time, and perhaps its label. */
const GENERATED_NAME = /-\d{8}T\d{6}Z(?:-(?<label>.+?))?(?:\.tar)?$/;

/** Returns the label, else the time, which is a better title than an ID or a generated name. */
export function hostedLabel({ entry, hosted }: HostedSubject): string {
  const { created, name } = hosted;
  if (name === SAFETY_LABEL) return SAFETY_BACKUP;
  if (created === undefined) return name;
  const isNameless = entry.definition.capabilities.modes.every(
    (mode) => !mode.hosted || mode.unlabelled,
  );
  if (isNameless || parseScheduledLabel(hosted)) return timeText(created);
  const generated = GENERATED_NAME.exec(name);
  return generated ? (generated.groups?.['label'] ?? timeText(created)) : name;
}

/**
 * Returns everything that the platform reports.
 *
 * @param options.group the platform's term for its groups
 */
export function hostedFacts(
  backup: HostedBackup,
  { group, decision }: Pick<HostedSubject, 'decision'> & { group?: string | undefined },
): Fact[] {
  const { id, name, finished, encrypted, where, restore, expires } = backup;
  const { text } = hostedStateDisplay(backup);
  const reported = new Map(backup.facts);
  const possibilityText = (can?: true | string) =>
    can === true ? 'possible' : can && `not possible: ${can}`;
  return [
    ['ID', id, { as: 'code' }],
    ['Name', name !== id && name],
    [group ?? 'Group', backup.group],
    ['State', text],
    ['Finished', isUnfinished(backup) && 'not finished'],
    decision?.keep === false ? ['To be deleted', decision.why] : ['Kept', decision?.why],
    ['Created', backup.created, { as: 'time' }],
    ['Finished', finished, { as: 'time' }],
    ['Size', backup.bytes, { as: 'bytes' }],
    ['Encrypted', booleanText(encrypted)],
    ['Origin', hostedOriginText(backup)],
    ['Mode', reported.get('Mode') ?? backup.mode],
    ['Expires', reported.get('Expires') ?? expires],
    ['Location', where],
    ['Restore', possibilityText(restore)],
    ['Download', possibilityText(backup.fetch)],
    ...backup.facts.filter(([fact]) => fact !== 'Mode' && fact !== 'Expires'),
  ];
}

export function hostedVerdict({ entry, hosted }: HostedSubject): Notice {
  const { state, restore } = hosted;
  const { tone, icon, word, reason } = hostedStateDisplay(hosted);
  const restores = entry.definition.capabilities.hosted?.restore !== undefined;
  if (state === 'failed') return { tone, title: 'This backup failed', text: reason };
  if (tone === 'info') return { tone, icon, title: `This backup is ${word}`, text: reason };
  if (restores && restore !== true) {
    const text = restore ?? 'The platform does not report whether this backup can be restored.';
    return { tone: 'warning', title: 'This backup can’t be restored now', text, next: reason };
  }
  if (state === 'unknown') {
    return { tone, icon, title: `Unknown state: the platform reports “${word}”`, text: reason };
  }
  if (hosted.halfRestored)
    return {
      tone: 'warning',
      title: 'Half-restored data',
      text: halfRestoredText(hosted.halfRestored),
      next: 'Restore another backup, unless you need exactly this data.',
    };
  const text = `This backup ${restores ? 'can be restored' : 'is stored on the platform'}.`;
  return { tone, title: 'Ready', text, next: reason };
}

/** The state of the last request to the platform. */
export interface ListingState {
  /** The platform no longer lists the backup. */
  gone?: boolean;
  asking?: boolean;
  error?: ErrorInfo | undefined;
  /** The sheet is shown on a page that polls the platform. */
  updates?: boolean;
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

/** Builds the sheet of a backup on a platform, for its page and for `show`. */
export function hostedSheet(subject: HostedSubject & ListingState): Sheet {
  const { entry, hosted, gone = false } = subject;
  const { parts = [], restores = [], restore } = hosted;
  const platform = entry.definition.capabilities.hosted;
  const platformTitle = platform?.title.toLowerCase() ?? '';
  const restorable = !gone && restore === true;
  const partFact = (part: HostedPart): Fact => {
    const { text, reason, tone } = hostedStateDisplay(part);
    return [part.name, text, { detail: reason, tone }];
  };
  const restoreNotices = restores.map((one, at): Notice => {
    const { tone, icon, text, reason } = hostedStateDisplay(one, 'done');
    const facts: Fact[] = [['Time', one.at, { as: 'time' }], ...one.parts.map(partFact)];
    return { tone, icon, title: `Restore ${restores.length - at}: ${text}`, text: reason, facts };
  });
  const verdict = outdatedNotice(subject) ?? hostedVerdict(subject);
  const isUpdating = subject.updates === true && verdict.tone === 'info';
  return {
    title: hostedLabel(subject),
    subtitle: `${entry.definition.title}, cluster ${entry.config.name} · ${platformTitle}`,
    verdict: isUpdating ? { ...verdict, next: 'This page updates automatically.' } : verdict,
    facts: [['Covers', platform?.covers], ...hostedFacts(hosted, platform ?? {})],
    sections: [
      { id: 'parts', title: 'Components', facts: parts.map(partFact) },
      { id: 'restores', title: 'Restores of this backup', notices: restoreNotices },
    ],
    actions: [
      platform?.restore && {
        id: 'restore',
        title: 'Restore…',
        icon: 'history',
        primary: restorable && !hosted.halfRestored,
        disabled: !restorable,
        hint: restore === true ? 'Shows a plan and asks before anything is changed' : restore,
      },
      platform?.restore && {
        id: 'plan',
        title: 'Show Plan',
        icon: 'beaker',
        disabled: gone,
        hint: 'Shows what a restore would do. Nothing is changed',
      },
      platform?.download && {
        id: 'fetch',
        title: 'Download to Backup Folder…',
        icon: 'desktop-download',
        disabled: gone || hosted.fetch !== true,
      },
      { id: 'copyId', title: 'Copy ID', icon: 'copy' },
      { id: 'refresh', title: 'Refresh', icon: 'refresh', busy: subject.asking },
      platform?.remove && {
        id: 'remove',
        title: 'Delete…',
        icon: 'trash',
        disabled: gone || hosted.state === 'deleting',
        hint: 'Deletes the backup permanently from the platform, after you confirm',
      },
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
      ['Origin', hostedOriginText(backup)],
      ['Created', created ? utcTimeText(created) : '-'],
      ['Age', created ? ageText(created, now) : '-'],
      ['Size', bytes === undefined ? '-' : bytesText(bytes)],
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
    columns: titles.map((title) => (title === 'Size' ? { title, figures: 'bytes' } : { title })),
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
