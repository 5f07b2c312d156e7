/** The labels for the reasons to keep a backup, other than a schedule. */
export const KEEP_REASON_LABELS: Readonly<Record<string, string>> = {
  manual: 'manual or safety backup',
  pin: 'pinned',
  scheduled: 'no limit set',
  newestVerified: 'newest intact backup',
  lastOfPlace: 'last with data that is gone',
  unfinishedRestore: 'needed by an unfinished restore',
  restored: 'last used for a restore',
  damaged: 'not counted: damaged',
  missing: 'not counted: its file is missing',
  undated: 'not counted: its time is not known',
  future: 'not counted: dated in the future',
};

/** Lists reasons for a column. Those that are one word or an interval stay as they are. */
export function keptByText(reasons: readonly string[]): string {
  return reasons
    .map((reason) => (/[a-z][A-Z]/.test(reason) ? KEEP_REASON_LABELS[reason] : reason))
    .join(', ');
}
