/** A scheduled backup in the reference model. */
export interface ScheduledBackup {
  id: string;
  /** Milliseconds since 1970. */
  created: number;
}

/** Returns the IDs that a policy with intervals in seconds keeps. Shares no code with the product. */
export function keptByReference(
  made: readonly ScheduledBackup[],
  schedules: readonly { seconds: number; count: number }[],
): Set<string> {
  const held = new Set<string>();
  for (const { seconds, count } of schedules) {
    const newestOf = new Map<number, ScheduledBackup>();
    for (const backup of made) {
      const interval = Math.floor(backup.created / 1000 / seconds);
      const before = newestOf.get(interval);
      if (before === undefined || backup.created > before.created) newestOf.set(interval, backup);
    }
    const intervals = [...newestOf.keys()].sort((a, b) => b - a).slice(0, count);
    for (const interval of intervals) held.add(newestOf.get(interval)?.id ?? '');
  }
  return held;
}
