import type { StoredBackup } from '../core/backups/backup';
import { safetyBackupName } from '../core/backups/safetyName';
import type { Manifest } from '../core/model/model';
import { applicableEntries, type Column, type Table } from '../core/model/sheet';
import { ageText } from '../text/figures';
import { encryptionText, shortIdText, utcTimeText } from '../text/terminal';
import { addedBytesOf, sizeOf } from '../core/backups/sizes';
import { FACT } from '../core/model/backupFacts';
import { keptByText } from './keepReasons';
import { machinesOf, machineText } from '../core/backups/lines';
import { backupState, type PolicyFacts, raftIndexOf, STATES, stateTexts } from './backup';

/**
 * Builds the table of `list`.
 *
 * @param policies by backup ID
 */
export function backupsTable(
  backups: readonly StoredBackup[],
  now: Date,
  policies: ReadonlyMap<string, PolicyFacts> = new Map(),
): Table {
  const showsKept = policies.size > 0 || backups.some(({ pinned }) => pinned);
  const showsAdded = backups.some(({ files }) => files[0].manifest.incremental);
  const showsIndex = backups.some(
    ({ files }) => raftIndexOf(files[0].manifest.snapshot) !== undefined,
  );
  const machines = machinesOf(backups.map(({ files }) => files[0]));
  const showsMachine = machines.length > 1;
  const showsMode = backups.some(({ files }) => files[0].manifest.mode !== undefined);
  const rows = backups.map(({ files: [backup], created, undated, pinned }) => {
    const { manifest } = backup;
    const policy = policies.get(manifest.id);
    const state = backupState(backup);
    const verified = applicableEntries([
      state === 'incomplete' && !manifest.verification && STATES.unverified.cell,
      stateTexts(backup).cell,
      backup.hidden && 'hidden',
      policy?.checkOverdue && STATES[state].tone !== 'bad' && 'overdue',
    ]);
    const keptBy = policy && (policy.keep ? keptByText(policy.holds) : 'nothing');
    const cells = applicableEntries([
      { text: manifest.id, short: shortIdText(manifest.id) },
      manifest.cluster,
      showsMachine && (manifest.machine ? machineText([manifest.machine], machines) : '-'),
      undated ? 'not known' : utcTimeText(new Date(created).toISOString()),
      undated ? 'not known' : ageText(created, now),
      sizeOf(manifest),
      showsAdded && addedBytesOf(manifest),
      showsIndex && (raftIndexOf(manifest.snapshot) ?? '-'),
      showsMode && (manifest.mode ?? '-'),
      encryptionText(manifest.encryption),
      verified.join(', '),
      showsKept && (keptBy ?? (pinned ? 'pin' : '-')),
      labelCell(manifest),
    ]);
    return { cells };
  });
  const columns = applicableEntries<Column>([
    { title: 'ID' },
    { title: 'Cluster' },
    showsMachine && { title: 'Machine' },
    { title: 'Created', dropOrder: 3 },
    { title: 'Age' },
    { title: 'Size', figures: 'bytes' },
    showsAdded && { title: 'Added', figures: 'bytes' },
    showsIndex && { title: FACT.raftIndex, figures: 'count', dropOrder: 1 },
    showsMode && { title: 'Mode', dropOrder: 2 },
    { title: 'Encrypted', dropOrder: 4 },
    { title: 'Verified' },
    showsKept && { title: 'Kept by' },
    { title: 'Label' },
  ]);
  return { id: 'backups', title: '', noun: ['backup', 'backups'], columns, rows };
}

function labelCell({ label, origin: { kind } }: Manifest): string {
  if (kind === 'safety') return safetyBackupName(label);
  return label ?? (kind === 'manual' ? '' : `(${kind})`);
}
