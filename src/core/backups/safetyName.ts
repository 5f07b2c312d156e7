export const SAFETY_BACKUP = 'Safety backup';

/** The labels that safety backups are stored with, and what they add to the name. */
const OCCASIONS = new Map([
  ['before-restore', ''],
  ['before-undo', 'before undo'],
  ['after-undo', 'after undo'],
  ['before-undo-data', 'deleted data'],
]);

/** What tells a safety backup from one of a restore, or the label that the user gave it. */
export function safetyOccasion(label: string | undefined): string {
  return label === undefined ? '' : (OCCASIONS.get(label) ?? label);
}

/** `Safety backup`, `Safety backup (before undo)`. */
export function safetyBackupName(label: string | undefined): string {
  const occasion = safetyOccasion(label);
  return occasion === '' ? SAFETY_BACKUP : `${SAFETY_BACKUP} (${occasion})`;
}

/** For lists that know only a backup's label, and not its origin. */
export function labelText(label: string): string {
  return OCCASIONS.has(label) ? safetyBackupName(label) : label;
}
