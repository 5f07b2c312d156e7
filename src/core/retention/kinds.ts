import type { PolicyBackup } from '../backups/policyBackup';

type Origin = Pick<
  PolicyBackup,
  'scheduled' | 'safety' | 'imported' | 'hosted' | 'part' | 'parts' | 'incomplete' | 'halfRestored'
>;

/** Backups compete only with those of the same origin and the same scope (whole or partial). */
interface BackupKind<T> {
  /** `made by hand, of a part`. */
  text: string;
  scheduled: boolean;
  backups: T[];
}

/** Groups backups by kind, and keeps their order. */
export function byKind<T extends Origin>(
  backups: readonly T[],
  scopeOf: (backup: T) => string = () => '',
): BackupKind<T>[] {
  const kinds = new Map<string, BackupKind<T>>();
  for (const backup of backups) {
    const text = kindText(backup);
    // A safety backup of definitions must not displace one with data.
    const key = `${text} ${backup.safety ? String(backup.parts) : ''} ${scopeOf(backup)}`;
    const kind = kinds.get(key) ?? { text, scheduled: backup.scheduled, backups: [] };
    kind.backups.push(backup);
    kinds.set(key, kind);
  }
  return [...kinds.values()];
}

function kindText(origin: Origin): string {
  return origin.part === true
    ? `made ${purposeText(origin)}, of ${origin.hosted ? 'another environment' : 'a part'}`
    : `made ${purposeText(origin)}`;
}

/** An import may be of another cluster, so it must not displace a backup that was made here. */
function purposeText({ scheduled, safety, imported, incomplete, halfRestored }: Origin): string {
  if (scheduled) return 'by a schedule';
  // Repeated attempts at a restore must not displace the state from before the first one.
  if (halfRestored) return 'during an unfinished restore';
  if (safety && incomplete) return 'as an incomplete safety backup';
  if (safety) return 'as a safety backup';
  return imported ? 'elsewhere' : 'by hand';
}
