import type { PolicyBackup } from '../policy/policyBackup';

type Origin = Pick<PolicyBackup, 'scheduled' | 'safety' | 'part'>;

/** Backups compete only with those of the same origin and the same scope (whole or partial). */
export interface BackupKind<T> {
  /** `made by hand, of a part`. */
  text: string;
  scheduled: boolean;
  backups: T[];
}

/** Groups backups by kind, and keeps their order. */
export function byKind<T extends Origin>(backups: readonly T[]): BackupKind<T>[] {
  const kinds = new Map<string, BackupKind<T>>();
  for (const backup of backups) {
    const text = kindText(backup);
    const kind = kinds.get(text) ?? { text, scheduled: backup.scheduled, backups: [] };
    kind.backups.push(backup);
    kinds.set(text, kind);
  }
  return [...kinds.values()];
}

function kindText({ scheduled, safety, part }: Origin): string {
  const origin = scheduled ? 'by a schedule' : safety === true ? 'before a restore' : 'by hand';
  return part === true ? `made ${origin}, of a part` : `made ${origin}`;
}
