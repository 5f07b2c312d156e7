import { locationText } from '../core/copies/copyAddress';
import type {
  LeftFile,
  OutdatedFile,
  Replacements,
} from '../core/operations/encrypt/encryptionTypes';
import { applicableEntries, type Table } from '../core/model/sheet';
import { counted, listText } from '../text/figures';

const ENCRYPTION_LABELS = {
  none: 'not encrypted',
  old: 'old encryption',
  unknown: 'not known',
} as const;

export const REPLACEMENT_TEXT =
  'Each old file is deleted when its new file is complete. The old IDs keep working.';

/** Lists the files that re-encrypting replaces. */
export function replacementsTable({ files, copies }: Replacements): Table {
  const columns = ['File to replace', 'Now', 'Where'].map((title) => ({ title }));
  const rows = [...files, ...copies].map(({ file, encryption, at }) => ({
    cells: [file, ENCRYPTION_LABELS[encryption], locationText(at)],
  }));
  return { id: 'replacements', title: '', noun: ['file', 'files'], columns, rows };
}

/** Returns "2 backups and 3 copies". */
export function replacementsText({ files, copies }: Replacements, noun = 'backup'): string {
  return applicableEntries([
    (files.length > 0 || copies.length === 0) && counted(files.length, noun),
    copies.length > 0 && counted(copies.length, 'copy', 'copies'),
  ]).join(' and ');
}

/** Whether any of the files is encrypted already. */
export function isReencryption({ files, copies }: Replacements): boolean {
  return [...files, ...copies].some(({ encryption }) => encryption !== 'none');
}

export function copyLocationsText(copies: readonly OutdatedFile[]): string {
  return listText([...new Set(copies.map(({ at }) => locationText(at)))]);
}

/** Names a file that keeps its encryption, with the reason and the next step. */
export function leftFileText({ file, at, encryption, error }: LeftFile): string {
  const where = locationText(at);
  const state = {
    none: 'is not encrypted',
    old: 'has the old encryption',
    unknown: 'may have the old encryption',
  }[encryption];
  const subject =
    file === undefined
      ? `The copies at ${where} may be unencrypted, or have the old encryption`
      : `${file} at ${where} ${state}`;
  return `${subject}. ${error.message} ${error.next}`;
}

export function notFinishedText(cluster: string, left: readonly LeftFile[]): string {
  const files = left.filter(({ file }) => file !== undefined).length;
  const locations = left.length - files;
  const parts = applicableEntries([
    files > 0 && counted(files, 'file'),
    locations > 0 && `the copies at ${counted(locations, 'location')}`,
  ]);
  return `Encrypting is not finished for ${parts.join(' and ')} of "${cluster}".`;
}

/** Replaces the next step of the files that need a secret, because each caller has its own way to enter one. */
export function withSecretAdvice(
  left: readonly LeftFile[],
  advice: Partial<Record<LeftFile['reason'], string>>,
): LeftFile[] {
  return left.map((one) => ({
    ...one,
    error: {
      ...one.error,
      ...(advice[one.reason] && { advice: undefined }),
      next: advice[one.reason] ?? one.error.next,
    },
  }));
}
