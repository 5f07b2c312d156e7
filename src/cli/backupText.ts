import { defined } from '../core/defined';
import { copyState } from '../core/copyText';
import { lacksText, readLiveText } from '../core/model';
import type { Backup, Manifest } from '../core/model';
import type { SystemDefinition, VaultProblem } from '../core/ports';
import { ageText, bytesText } from '../text/figures';
import type { FoundBackup } from './backups';
import type { Cli } from './cli';
import { EXIT } from './cliErrors';
import { heldBy } from './policyFacts';
import type { PolicyFacts } from './policyFacts';
import { fields, table, encryptionText, holdsText, timeText } from '../text/terminal';

/** A backup as `--json` has it. Fields may be added, never changed. */
export interface BackupDocument {
  manifest: Manifest;
  path: string;
  vault: string;
  state: Backup['state'];
  /** What the policy of its cluster says of it, where it has one. */
  policy?: PolicyFacts;
}

export function backupDocument(
  { backup, vault }: FoundBackup,
  policy?: PolicyFacts,
): BackupDocument {
  const { manifest, path, state } = backup;
  return { manifest, path, vault, state, ...defined({ policy }) };
}

/** What can't be read, as `--json` has it: a member of its own, which is missing if there is nothing. */
export function unreadableDocument(problems: readonly VaultProblem[]) {
  const unreadable = problems.map(({ path, error: { code, category, message, next } }) => ({
    path,
    error: { code, category, message, next },
  }));
  return unreadable.length === 0 ? {} : { unreadable };
}

/**
 * The table of `list`.
 *
 * @param facts by id; where a policy or a pin holds any of them, a column says so
 */
export function backupTable(
  found: readonly FoundBackup[],
  now: Date,
  facts: ReadonlyMap<string, PolicyFacts> = new Map(),
): string {
  const isHeld = facts.size > 0 || found.some(({ backup }) => backup.manifest.pin === true);
  return table(
    [
      { title: 'ID' },
      { title: 'CLUSTER' },
      { title: 'CREATED' },
      { title: 'AGE' },
      { title: 'SIZE', align: 'right' },
      { title: 'INDEX', align: 'right' },
      { title: 'MODE' },
      { title: 'ENCRYPTED' },
      { title: 'VERIFIED' },
      ...(isHeld ? [{ title: 'KEPT BY' }] : []),
      { title: 'LABEL' },
    ],
    found.map(({ backup }) => {
      const m = backup.manifest;
      return [
        m.id,
        m.cluster,
        timeText(m.created),
        ageText(m.created, now),
        bytesText(m.bytes),
        m.snapshot?.index === undefined ? '-' : String(m.snapshot.index),
        m.mode ?? '-',
        encryptionText(m.encryption),
        backup.state === 'missing' ? 'FILE MISSING' : verifiedText(m, facts.get(m.id)),
        ...(isHeld ? [heldBy(backup, facts.get(m.id))] : []),
        m.label ?? (m.origin.kind === 'manual' ? '' : `(${m.origin.kind})`),
      ];
    }),
  );
}

/**
 * All that is known of one backup.
 *
 * @param system its own, which may have no rehearsals
 */
export function backupDetails(
  { backup, vault }: FoundBackup,
  now: Date,
  policy?: PolicyFacts,
  system?: SystemDefinition,
): string {
  const m = backup.manifest;
  const { schedule, kind } = m.origin;
  return fields([
    ['ID', m.id],
    ['Cluster', m.cluster],
    ['System', [m.system.kind, m.system.version].filter(Boolean).join(' ')],
    ['File', backup.path + (backup.state === 'missing' ? '  (MISSING)' : '')],
    ['Vault', vault],
    ['Label', m.label],
    ['Origin', schedule === undefined ? kind : `${kind} "${schedule}"`],
    ['Mode', m.mode],
    ['Created', `${timeText(m.created)} (${ageText(m.created, now)})`],
    ['Finished', timeText(m.finished)],
    ['Size', `${bytesText(m.bytes)} (${m.bytes} bytes)`],
    [
      'Encrypted',
      encryptionText(m.encryption) +
        (m.encryption.keyIds ? ` for ${m.encryption.keyIds.join(', ')}` : ''),
    ],
    ['SHA-256', m.sha256.stored],
    ['SHA-256 of content', m.sha256.content === m.sha256.stored ? undefined : m.sha256.content],
    ['Snapshot', m.snapshot?.id],
    ['Index', numberText(m.snapshot?.index)],
    ['Term', numberText(m.snapshot?.term)],
    ['Content', m.snapshot?.size === undefined ? undefined : bytesText(m.snapshot.size)],
    ['Verified', m.verification === undefined ? 'never' : verificationText(m.verification, now)],
    ['Rehearsal', m.drill === undefined ? noDrillText(m, system) : drillText(m.drill, now)],
    ['Verification', policy?.checkOverdue === true ? 'OVERDUE' : undefined],
    ...(m.copies ?? []).map(
      (copy) =>
        ['Copy', `${copy.at}, made ${timeText(copy.made)}, ${copyState(copy, timeText)}`] as const,
    ),
    ['Pinned', m.pin ? 'yes' : undefined],
    ['Policy', policy === undefined ? undefined : policyText(policy)],
    ...(m.incomplete ?? []).map((id) => ['INCOMPLETE', `without ${id}`] as const),
    ...(m.readLive ?? []).map((id) => ['Read live', id] as const),
    ['Restored', m.restored === undefined ? undefined : timeText(m.restored)],
    ...(m.notes ?? []).map((note) => ['Note', note] as const),
    ...Object.entries(m.counts ?? {}).map(([name, n]) => [name, String(n)] as const),
  ]);
}

function verifiedText(
  { verification, incomplete }: Manifest,
  policy: PolicyFacts | undefined,
): string {
  if (verification?.result === 'damaged') return 'DAMAGED';
  const word = { whole: 'ok', stored: 'checksum only' }[verification?.of ?? 'whole'];
  const facts = [
    verification === undefined ? 'never' : incomplete === undefined ? word : undefined,
    incomplete === undefined ? undefined : 'INCOMPLETE',
    policy?.checkOverdue === true ? 'overdue' : undefined,
  ];
  return facts.filter((fact) => fact !== undefined).join(', ');
}

function policyText({ keep, why }: PolicyFacts): string {
  return `${keep ? 'keep' : 'DELETE at the next prune'}: ${why}`;
}

function verificationText(v: NonNullable<Manifest['verification']>, now: Date): string {
  const when = `${timeText(v.at)} (${ageText(v.at, now)})`;
  return v.result === 'ok'
    ? `${v.of === 'stored' ? 'checksum ok (contents not read)' : 'ok'}, ${when}`
    : `DAMAGED, ${when}: ${v.message ?? ''} [${v.code ?? ''}]`;
}

/** What a rehearsal found, what it restored, and how long that took. */
function drillText(drill: NonNullable<Manifest['drill']>, now: Date): string {
  const { seconds, restored = {} } = drill;
  const objects = Object.entries(restored).map(([kind, count]) => `${kind} ${count}`);
  const what = objects.length === 0 ? '' : `: ${objects.join(', ')}`;
  const took = seconds === undefined ? '' : `, restored in ${seconds} s${what}`;
  return verificationText(drill, now) + (drill.result === 'ok' ? took : '');
}

/** What was checked of a backup whose restore can't be rehearsed, and what a person can do. */
function noDrillText(m: Manifest, system: SystemDefinition | undefined): string | undefined {
  const { verification, counts, sha256 } = m;
  if (system?.unrehearsed === undefined || verification?.result === 'damaged') return undefined;
  if (system.capabilities.exports !== undefined) return undefined;
  const holds = holdsText(undefined, counts);
  const whole = [
    `all data was read at ${timeText(verification?.at ?? m.finished)}`,
    ...(holds === undefined ? [] : [`(${holds})`]),
    ...(sha256.content === undefined ? [] : ['and the checksums match']),
  ].join(' ');
  const checked =
    verification === undefined
      ? 'To check this backup, run "cluster-backup verify".'
      : verification.of === 'stored'
        ? 'Only the checksum of the stored file was verified, not its contents.'
        : `The backup was verified instead: ${whole}.`;
  return `not available for ${system.title}. ${checked} ${system.unrehearsed}`;
}

function numberText(n: number | undefined): string | undefined {
  return n === undefined ? undefined : String(n);
}

/**
 * Says that a backup has come into the vault: its facts and where it lies. One that is incomplete, or not as
 * consistent as it was asked for, is told of as such, also with --json and --quiet: the command ends with `EXIT.incomplete`.
 */
export function tellBackup(cli: Cli, done: string, backup: Backup, vault: string): void {
  const { out } = cli;
  const { manifest } = backup;
  const { incomplete, readLive } = manifest;
  if (readLive !== undefined) {
    cli.outcome.exit = EXIT.incomplete;
    out.clear();
    out.alert(
      `The backup of "${manifest.cluster}" is not fully consistent. ${readLiveText(readLive)}`,
    );
  }
  if (incomplete !== undefined) {
    cli.outcome.exit = EXIT.incomplete;
    out.clear();
    out.alert(`The backup of "${manifest.cluster}" is incomplete. ${lacksText(incomplete)}`);
  }
  out.document({ backup: backupDocument({ backup, vault }) });
  if (out.options.quiet) {
    out.text(`${manifest.id}\n`);
    return;
  }
  const facts = [
    manifest.id,
    bytesText(manifest.bytes),
    holdsText(manifest.snapshot?.index, manifest.counts),
    incomplete === undefined ? 'verified' : 'verified, INCOMPLETE',
    `encrypted: ${encryptionText(manifest.encryption)}`,
  ];
  out.text(`${done}: ${facts.filter((fact) => fact !== undefined).join(', ')}\n${backup.path}\n`);
  for (const note of manifest.notes ?? []) out.note(`Note: ${note}`);
}
