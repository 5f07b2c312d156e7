import type { PolicyBackup } from '../core/backups/policyBackup';
import { type OffSetting, settingName, settingText } from '../core/config/offSettings';
import { applicableEntries, type Table } from '../core/model/sheet';
import { MASK } from '../core/util/redact';
import { capitalised, bytesText, listText } from '../text/figures';
import { shortIdText } from '../text/terminal';
import type { StoredCopy } from '../core/ports';

const MAX_ROWS = 5;

/** Returns one line for each field: `host: "ssh://root@10.0.0.1"`. */
export function settingLines(fields: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(fields).map(
    ([field, value]) =>
      `${field}: ${field === 'incremental' && settingText(value) === '{}' ? 'on' : settingText(value)}`,
  );
}

export function offLines(off: readonly OffSetting[]): string[] {
  return off.map((one) => `${settingName(one)}: ${settingText(one.value)}`);
}

/** The address is complete, because without its endpoint it would be one at Amazon. */
export const furtherDownText = (at: string): string => `Using the backups further down, at ${at}`;

/** Says which settings are off, and how to turn them on. */
export function offText(off: readonly OffSetting[]): string | undefined {
  if (off.length === 0) return undefined;
  const names = listText([...new Set(off.map(settingName))]);
  const isMasked = off.some(({ value }) => settingText(value).includes(MASK));
  return `These settings are off: ${names}. They can run programs or send data elsewhere, and whoever can write to the location may have changed them. To turn one on, check its line in the configuration${isMasked ? `, replace each ${MASK},` : ''} and remove the "//". Delete the lines that you don't want.`;
}

/** Says what follows for a recovery if several backup folders have copied backups under one name. */
export function rivalsWarning({
  rivals,
  sample,
}: {
  rivals: string | undefined;
  sample: StoredCopy;
}): string | undefined {
  return (
    rivals &&
    `${rivals} The settings are those of backup ${sample.backup.manifest.id}. Choose the backup to restore by its ID.`
  );
}

export function remarkOf(backup: PolicyBackup, restorable: string | undefined): string {
  return applicableEntries([
    backup.id === restorable && 'to restore',
    backup.safety && 'safety backup',
    backup.part && 'partial',
    backup.incomplete && 'incomplete',
    backup.missing && 'missing',
    backup.check === 'damaged' && 'damaged',
  ]).join(', ');
}

export const sizeText = ({ incremental, bytes }: PolicyBackup): string =>
  bytesText(incremental?.size ?? bytes);

/** The newest backups, and the one to restore from. */
export function newestBackupsTable(
  backups: readonly PolicyBackup[],
  restorable: string | undefined,
): Table {
  const shown = backups.filter(({ id }, at) => at < MAX_ROWS || id === restorable);
  return {
    id: 'backups',
    title: shown.length < backups.length ? `Newest of ${backups.length} backups` : 'Backups',
    noun: ['backup', 'backups'],
    columns: [{ title: 'ID' }, { title: 'Made' }, { title: 'Size' }, { title: 'Remarks' }],
    rows: shown.map((backup) => ({
      cells: [
        { text: backup.id, short: shortIdText(backup.id) },
        { text: new Date(backup.created).toISOString(), as: 'time' },
        sizeText(backup),
        remarkOf(backup, restorable),
      ],
    })),
  };
}

/** Returns a line for each field, without the syntax of JSON: "Exclude volumes: cache, tmp". */
export function fieldLines(fields: object): string[] {
  return Object.entries(fields).map(([field, value]) => {
    const name = field.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
    return `${capitalised(valueText(name))}: ${valueText(value)}`;
  });
}

function valueText(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'on' : 'off';
  // The text is from the location, so characters that could hide a part of it are escaped.
  if (typeof value === 'string') return settingText(value).slice(1, -1);
  if (Array.isArray(value)) return value.map(valueText).join(', ') || 'none';
  if (typeof value !== 'object' || value === null) return String(value);
  const members = Object.entries(value).map((member) => member.map(valueText).join(' '));
  return members.join('; ') || 'default';
}
