import { takenAtOf, toPolicyBackup } from '../core/backups/policyBackup';
import { isOtherFileCode } from '../core/backups/otherFiles';
import { notUnderstoodNotice } from '../core/contents/errors';
import { safetyBackupName } from '../core/backups/safetyName';
import { locationText } from '../core/copies/copyAddress';
import { copyStateText } from './copyState';
import {
  type BackupFile,
  type Differences,
  type Manifest,
  readLiveText,
} from '../core/model/model';
import { flawsOf, type Flaw } from '../core/protection/flaws';
import type { Selection } from '../core/protection/selection';
import type { SystemDefinition } from '../core/ports';
import {
  applicableEntries,
  type Fact,
  type List,
  type Notice,
  type Section,
  type Sheet,
} from '../core/model/sheet';
import { formatIntervalText } from '../core/time/interval';
import { counted, countText, pluralOf } from '../text/figures';
import { contentsSummaryText, utcTimeText } from '../text/terminal';
import { missingObjectsOf } from '../core/backups/halfRestored';
import { startedText } from './databases';
import { TO_BE_PRUNED } from './row';
import { sizeFacts } from './rows/sizeFacts';
import { dataReadText } from './rows/dataVerification';
import { needTitle } from '../core/model/restoreNeeds';
import { FACT, indexTitle, type Position, unpackedFact } from '../core/model/backupFacts';

/** The decision of a cluster's policy about a backup. Part of the `--json` output. */
export interface PolicyFacts {
  keep: boolean;
  /** `RetentionDecision.keptBy`, under its documented name. */
  holds: readonly string[];
  why: string;
  checkOverdue: boolean;
}

/** What is known about a backup besides its manifest, and how to show it. */
export interface BackupContext {
  /** Formats an ISO time within a sentence. Default: UTC. */
  time?: (iso: string) => string;
  /** Shows the addresses of copies with their options. */
  fullAddresses?: boolean;
  backupFolder?: string;
  system?: SystemDefinition | undefined;
  selection?: Selection | undefined;
  policy?: Partial<PolicyFacts> | undefined;
  /** The changes since the previous backup. */
  changes?: Differences | undefined;
}

/** `cell` is the short form for the table of backups. */
export const STATES = {
  missing: { tone: 'bad', icon: 'error', title: 'File missing', cell: 'FILE MISSING' },
  damaged: { tone: 'bad', icon: 'error', title: 'Damaged', cell: 'DAMAGED' },
  mayLackData: {
    tone: 'warning',
    icon: 'warning',
    title: 'Data may be missing',
    cell: 'DATA MAY BE MISSING',
  },
  incomplete: { tone: 'warning', icon: 'warning', title: 'Incomplete', cell: 'INCOMPLETE' },
  halfRestored: {
    tone: 'warning',
    icon: 'warning',
    title: 'Half-restored data',
    cell: 'HALF RESTORED',
  },
  unverified: { tone: 'info', icon: 'circle-outline', title: 'Not verified', cell: 'never' },
  stored: { tone: 'good', icon: 'pass', title: 'Stored bytes verified', cell: 'checksum only' },
  verified: { tone: 'good', icon: 'pass', title: 'Verified', cell: 'ok' },
} as const;

const MAY_LACK_DATA_TEXT =
  'It is not known whether this backup is intact, because files of its repository are missing or incomplete. Verify the backup to find out.';

/** Returns the worst state that applies. */
export function backupState({ state, manifest, mayLackData }: BackupFile): keyof typeof STATES {
  const { verification, halfRestored } = manifest;
  if (state === 'missing') return 'missing';
  if (verification?.result === 'damaged') return 'damaged';
  if (mayLackData) return 'mayLackData';
  if (missingObjectsOf(manifest) !== undefined) return 'incomplete';
  if (halfRestored !== undefined) return 'halfRestored';
  return verification === undefined ? 'unverified' : (verification.of ?? 'verified');
}

/** An import that is no backup counts as little as a damaged one, but is not called so. */
export function stateTexts(backup: BackupFile) {
  const state = backupState(backup);
  const { origin, verification, incremental } = backup.manifest;
  if (state === 'verified' && incremental && verification?.dataRead === undefined)
    return { ...STATES.verified, title: 'Verified, data not read', cell: 'data not read' };
  const isOther =
    state === 'damaged' && origin.kind === 'adopted' && isOtherFileCode(verification?.code);
  return isOther
    ? { ...STATES.damaged, title: 'Not a backup', cell: 'NOT A BACKUP' }
    : STATES[state];
}

/** Whether all of the backup was read, and is intact. */
export const isFullyVerified = (backup: BackupFile) => stateTexts(backup) === STATES.verified;

/** Returns the label, else the time, because scheduled backups differ only in their time. */
export function backupDisplayName(
  { label, origin, file, created }: Manifest,
  time: (iso: string) => string = utcTimeText,
): string {
  if (origin.kind === 'safety') return safetyBackupName(label);
  if (label !== undefined) return label;
  return origin.kind === 'adopted' ? file : time(created);
}

/** Builds the sheet of a backup in a backup folder from its manifest. */
export function backupSheet(
  backup: BackupFile,
  context: BackupContext = {},
): Sheet & { verdict: Notice & { icon: string } } {
  const { verification, readLive, notes = [], counts = {} } = backup.manifest;
  const { tone, icon, title } = stateTexts(backup);
  const text = backup.mayLackData ? MAY_LACK_DATA_TEXT : (verification?.message ?? '');
  const state = { tone, icon, title, text, code: verification?.code };
  const remarks = applicableEntries([readLive && readLiveText(readLive), ...notes]);
  return {
    title: backupDisplayName(backup.manifest, context.time),
    verdict:
      backup.hidden && (tone === 'good' || tone === 'info')
        ? hiddenNotice(backup.hidden.how)
        : withFlaws(state, flawsOf(toPolicyBackup(backup), context.selection)),
    facts: backupFacts(backup, context),
    notices: [
      notUnderstoodNotice(verification?.notUnderstood),
      ...startedNotices(backup),
      ...needNotices(backup.manifest),
      ...remarks.map((remark): Notice => ({ tone: 'info', badge: 'Note', title: remark })),
    ],
    sections: [
      storageSection(backup, context),
      {
        id: 'counts',
        title: 'Contents',
        facts: Object.entries(counts).map(([name, count]) => [
          context.system?.countTitles?.[name] ?? name,
          count,
        ]),
      },
    ],
  };
}

/** That a backup is intact does not mean that it has everything. */
export function withFlaws<N extends Notice>(state: N, flaws: readonly Flaw[]): N {
  if (flaws.length === 0) return state;
  const text = [state, ...flaws]
    .map((one) => one.text)
    .join(' ')
    .trim();
  if (state.tone === 'bad' || state.tone === 'warning') return { ...state, text };
  const title = `${state.title}, with ${counted(flaws.length, 'warning')}`;
  return { ...state, tone: 'warning', icon: 'warning', title, text, coversFact: undefined };
}

function hiddenNotice(how: string): Notice & { icon: string } {
  const text = `Someone has ${how} this copy. The bucket has kept a version, which can be restored.`;
  return { tone: 'warning', icon: 'warning', title: 'Hidden version', text };
}

export function startedNotices(backup: BackupFile | undefined): Notice[] {
  const started = backup?.manifest.drill?.databases ?? [];
  return started.map((one) => ({ tone: 'good', icon: 'database', title: `${startedText(one)}.` }));
}

export function needNotices({ needs = [] }: Pick<Manifest, 'needs'> = {}): Notice[] {
  return needs.map((need) => ({ tone: 'info', title: `${needTitle(need)}.`, text: need.detail }));
}

export function damagedCopyNotices(backup: BackupFile | undefined): Notice[] {
  return (backup?.manifest.copies ?? [])
    .filter(({ damaged }) => damaged !== undefined)
    .map(({ at }) => ({ tone: 'warning', title: `The copy at ${locationText(at)} is damaged.` }));
}

export const ORIGIN_TEXTS = {
  manual: 'manual',
  schedule: 'scheduled',
  safety: 'safety backup',
  adopted: 'imported file',
};

/** The facts about a backup's retention, wherever it is stored. */
export function retentionFacts(
  isPinned: boolean | undefined,
  { policy = {} }: BackupContext,
): Fact[] {
  return [
    ['Pinned', isPinned && 'yes', { row: 'pinned' }],
    policy.keep ? [FACT.kept, policy.why] : ['To be deleted', policy.why, { row: TO_BE_PRUNED }],
  ];
}

/** Shown in the tooltip, on the page, and by `show`; with `row` also in the tree and in picks. */
export function backupFacts(backup: BackupFile, context: BackupContext): List<Fact> {
  const { time = utcTimeText, policy = {}, changes } = context;
  const { manifest } = backup;
  const { origin, verification, snapshot = {} } = manifest;
  const takenAt = takenAtOf(manifest);
  const state = backupState(backup);
  const unverifiedText =
    (state === 'unverified' || state === 'stored') && STATES[state].title.toLowerCase();
  const interval = origin.schedule && formatIntervalText(origin.schedule).toLowerCase();
  const okText =
    manifest.incremental && verification ? `ok: ${dataReadText(verification, time)}` : 'ok';
  const successText = verification?.of === 'stored' ? 'checksum ok (contents not read)' : okText;
  const result = verification?.result === 'damaged' ? stateTexts(backup).cell : successText;
  return [
    ['ID', manifest.id, { as: 'code' }],
    [FACT.cluster, manifest.cluster],
    [
      FACT.clusterType,
      applicableEntries([manifest.system.kind, manifest.system.version]).join(' '),
    ],
    [FACT.machine, manifest.machine?.name],
    [FACT.label, origin.kind === 'safety' ? safetyBackupName(manifest.label) : manifest.label],
    verification === undefined
      ? [FACT.verified, 'never', { row: unverifiedText }]
      : [FACT.verified, verification.at, { as: 'time', detail: result, row: unverifiedText }],
    ['Verification', policy.checkOverdue && 'OVERDUE'],
    [FACT.origin, ORIGIN_TEXTS[origin.kind], { detail: interval, row: origin.kind === 'schedule' }],
    ...retentionFacts(manifest.pin, context),
    takenAt === undefined
      ? [
          FACT.created,
          'not known',
          { detail: `imported ${time(manifest.created)}`, row: 'age not known' },
        ]
      : [FACT.created, takenAt, { as: 'time', row: true }],
    changes && [FACT.sincePreviousBackup, changesText(changes, 'object'), { row: true }],
    ...sizeFacts(manifest),
    [FACT.raftIndex, raftIndexOf(snapshot)],
    [FACT.raftTerm, snapshot.term],
    // Only Raft gives a snapshot its own ID. Other formats record the swarm, engine or cluster.
    snapshot.term === undefined
      ? [FACT.source, snapshot.id, { as: 'code', detail: 'the ID that the cluster reported' }]
      : [FACT.snapshot, snapshot.id, { as: 'code' }],
    unpackedFact(manifest.incremental ? undefined : snapshot.size),
    modeFact(manifest.mode, context),
    encryptionFact(manifest.encryption),
    rehearsalFact(manifest, context),
    ['Needed to restore', manifest.neededBy?.join(', ')],
    ['Restored', manifest.restored, { as: 'time' }],
    ['File', backup.path, { as: 'code' }],
    backup.hidden && [
      'Hidden since',
      backup.hidden.at,
      {
        as: 'time',
        detail: `someone has ${backup.hidden.how} this copy, and the bucket has kept a version of it`,
        row: 'hidden version',
      },
    ],
    ...(manifest.copies ?? []).map((copy): Fact => {
      const address = context.fullAddresses ? copy.at : locationText(copy.at);
      return [
        FACT.copy,
        address,
        { detail: `made ${time(copy.made)}, ${copyStateText(copy, time)}` },
      ];
    }),
  ];
}

/** The facts that are too long for a tooltip. */
function storageSection({ manifest }: BackupFile, { backupFolder }: BackupContext): Section {
  const { finished, sha256, halfRestored = [], readLive = [] } = manifest;
  const incomplete = missingObjectsOf(manifest) ?? [];
  const facts: Fact[] = [
    ['Backup folder', backupFolder, { as: 'code' }],
    ['Finished', finished, { as: 'time' }],
    ['SHA-256', sha256.stored, { as: 'code' }],
    ['SHA-256 of content', sha256.content !== sha256.stored && sha256.content, { as: 'code' }],
    ...incomplete.map((id): Fact => ['INCOMPLETE', `without ${id}`]),
    ...halfRestored.map((id): Fact => ['Half restored', id]),
    ...readLive.map((id): Fact => ['Read live', id]),
  ];
  return { id: 'storage', title: 'Storage', facts };
}

export function modeFact(mode: string | undefined, { system }: BackupContext): Fact {
  return [FACT.mode, system?.capabilities.modes.find(({ id }) => id === mode)?.title ?? mode];
}

export const raftIndexOf = (position: Position = {}): number | undefined =>
  indexTitle(position) === FACT.raftIndex ? position.index : undefined;

export function encryptionFact(
  { kind, keyIds = [] }: Manifest['encryption'],
  exposes = 'the secrets in it.',
): Fact {
  const risk = `anyone who can read this file can read ${exposes}`;
  if (kind === 'none') return [FACT.encryption, 'Not encrypted', { detail: risk }];
  const keys = keyIds.length === 0 ? 'OpenPGP keys' : counted(keyIds.length, 'OpenPGP key');
  const secret = kind === 'passphrase' ? 'a passphrase (OpenPGP)' : keys;
  return [
    FACT.encryption,
    `With ${secret}`,
    { detail: keyIds.join(', ') || undefined, row: 'encrypted' },
  ];
}

/** The result of the last rehearsal; for a cluster type without rehearsals, what was verified instead. */
function rehearsalFact(manifest: Manifest, { system, time = utcTimeText }: BackupContext): Fact {
  const { drill, verification, counts, sha256 } = manifest;
  if (drill !== undefined) {
    const { seconds, message = '', code = '' } = drill;
    const took = seconds === undefined ? 'ok' : `ok, restored in ${seconds} s`;
    const passed = applicableEntries([
      took,
      system && contentsSummaryText(drill.restored, system.countTitles),
    ]).join(': ');
    const proved = drill.partial ? 'partial' : passed;
    const withNotes = message === '' ? proved : `${proved}. ${message}`;
    const detail = drill.result === 'ok' ? withNotes : `FAILED: ${message} [${code}]`;
    return [FACT.rehearsal, drill.at, { as: 'time', detail }];
  }
  if (
    !system?.noRehearsalAdvice ||
    system.capabilities.exports ||
    verification?.result === 'damaged'
  ) {
    return [FACT.rehearsal, undefined];
  }
  let alternative = 'To check this backup, run "cluster-backup verify".';
  if (verification?.of === 'stored') {
    alternative = 'Only the checksum of the stored file was verified, not its contents.';
  } else if (verification !== undefined && manifest.incremental !== undefined) {
    alternative = `The backup was verified instead: ${dataReadText(verification, time)}.`;
  } else if (verification !== undefined) {
    const objects = contentsSummaryText(counts);
    const checksumText = sha256.content && 'and the checksums match';
    const successText = applicableEntries([
      time(verification.at),
      objects && `(${objects})`,
      checksumText,
    ]).join(' ');
    alternative = `The backup was verified instead: all data was read at ${successText}.`;
  }
  return [
    FACT.rehearsal,
    `not available for ${system.title}. ${alternative} ${system.noRehearsalAdvice}`,
  ];
}

const changeKindsOf = (changes: Differences) =>
  (['added', 'removed', 'changed'] as const).filter((kind) => changes[kind] > 0);

/** `12 added, 3 removed`, or with a noun `12 keys added, 1 key removed`. */
export function changesText(changes: Differences, noun?: string): string {
  const amount = (count: number) =>
    noun ? counted(count, noun, pluralOf(noun)) : countText(count);
  const parts = changeKindsOf(changes).map((kind) => `${amount(changes[kind])} ${kind}`);
  return parts.join(', ') || 'unchanged';
}

/** `3 objects removed, 12 added`. A narrow tree cuts off the end, so what users look for comes first. */
export function shortChangesText(changes: Differences): string {
  const parts = (['removed', 'added', 'changed'] as const)
    .filter((kind) => changes[kind] > 0)
    .map(
      (kind, at) =>
        `${at === 0 ? counted(changes[kind], 'object') : countText(changes[kind])} ${kind}`,
    );
  return parts.join(', ') || 'unchanged';
}
